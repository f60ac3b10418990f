"""Models with the constructs that protocols are commonly written with.

An invariant whose name starts with `false_` is the broken twin of a true one. `FALSE_AT` has a size that violates it.
"""

from itertools import combinations, permutations

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Param,
    Record,
    Set,
    action,
    invariant,
    require,
)

FALSE_AT = {"false_from_five_nodes": 5, "false_for_an_even_number": 2, "false_for_four_nodes": 4}
"""The number of nodes, if three do not suffice."""


class Levels(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)
    level = Map(N, Int(0, 2), init=0)


class OrderedLevels(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes, symmetric=False)
    level = Map(N, Int(0, 2), init=0)


# -- the k-th value


class CommitIndex(Levels):
    commit = Int(0, 2, init=0)
    median = Int(0, 2, init=0)
    second = Int(0, 2, init=0)
    went_back = Bool(init=False)

    @action(n=Levels.N)
    def acknowledge(self, n):
        require(self.level[n] < 2)
        self.level[n] += 1
        commit = sorted(self.level.values(), reverse=True)[self.nodes // 2]
        self.went_back = commit < self.commit
        self.commit = commit

    @action
    def take_median(self):
        levels = [self.level[n] for n in self.N]
        levels.sort()
        self.median = levels[len(levels) // 2]

    @action
    def take_second(self):
        require(self.nodes > 1)
        self.second = sorted(self.level.values())[-2]

    def holders(self, index):
        return sum(level >= index for level in self.level.values())

    @invariant
    def a_majority_has_it(self):
        return 2 * self.holders(self.commit) > self.nodes

    @invariant
    def never_goes_back(self):
        return not self.went_back

    @invariant
    def half_have_the_median(self):
        return 2 * self.holders(self.median) >= self.nodes

    @invariant
    def two_have_the_second(self):
        return self.second == 0 or self.holders(self.second) >= 2

    @invariant
    def false_for_an_even_number(self):
        return 2 * self.holders(self.median) > self.nodes

    @invariant
    def false_by_one_rank(self):
        return self.commit == 0 or self.holders(self.commit) > self.nodes // 2 + 1

    @invariant
    def false_from_five_nodes(self):
        return self.second == 0 or 2 * self.holders(self.second) >= self.nodes


class OwnLog(Levels):
    """A leader counts its own log in place of its entry in the map."""

    length = Int(0, 2, init=0)
    commit = Int(0, 2, init=0)

    @action(n=Levels.N)
    def acknowledge(self, n):
        require(self.level[n] < 2)
        self.level[n] += 1

    @action(leader=Levels.N)
    def advance(self, leader):
        lengths = [self.level[n] for n in self.N if n != leader] + [self.level[leader]]
        self.commit = sorted(lengths)[(len(lengths) - 1) // 2]

    @invariant
    def a_majority_has_it(self):
        return sum(self.level[n] >= self.commit for n in self.N) > self.nodes // 2

    @invariant
    def false_for_all(self):
        return all(self.level[n] >= self.commit for n in self.N)


class OrderedCommitIndex(OrderedLevels):
    commit = Int(0, 2, init=0)

    @action(n=OrderedLevels.N)
    def acknowledge(self, n):
        require(self.level[n] < 2)
        self.level[n] += 1
        self.commit = sorted(self.level.values())[-(self.nodes // 2 + 1)]

    @invariant
    def a_majority_has_it(self):
        return 2 * sum(self.level[n] >= self.commit for n in self.N) > self.nodes


class SortedPair(Levels):
    """Lists whose length is known, or known but for a filter."""

    a = Int(0, 2, init=0)
    b = Int(0, 2, init=0)
    last = Int(0, 2, init=0)
    from_end = Option(Int(-1, 0), init=None)
    picked = Int(0, 2, init=0)

    @action(a=Int(0, 2), b=Int(0, 2))
    def choose(self, a, b):
        self.a = a
        self.b = b
        for number in sorted([a, b]):
            self.last = number

    @action(n=Levels.N)
    def pick(self, n):
        self.level[n] = 1
        self.from_end = -1
        self.picked = sorted(self.level.values())[self.from_end]

    @invariant
    def last_is_largest(self):
        return self.last == max(self.a, self.b)

    @invariant
    def false_as_unsorted(self):
        return self.last == self.b

    @invariant
    def false_as_never_picked(self):
        return self.picked == 0


class ReassignedList(Levels):
    up = Set(Levels.N, init=set())

    @action(n=Levels.N, level=Int(0, 1))
    def change(self, n, level):
        self.level[n] = level
        self.up ^= {n}

    def has_listed_node(self):
        for n in self.N:
            others = [k for k in self.up if k != n]
            if self.level[n] == 2:
                others = [k for k in self.up if self.level[k] == 3]
            if self.level[n] == 1:
                others.append(n)
            if len(others) > 1:
                return True
        return False

    @invariant
    def needs_a_node_that_is_up(self):
        return bool(self.up) or not self.has_listed_node()

    @invariant
    def false_as_always_the_second_list(self):
        return not self.has_listed_node()


# -- the first match


class FirstMatch(OrderedLevels):
    by_next = Option(OrderedLevels.N, init=None)
    by_loop = Option(OrderedLevels.N, init=None)

    def first_raised(self):
        for n in self.N:
            level = self.level[n]
            if level == 0:
                continue
            return n
        return None

    @action(n=OrderedLevels.N, level=Int(0, 2))
    def change(self, n, level):
        self.level[n] = level
        self.by_next = next((k for k in self.N if self.level[k] > 0), None)
        self.by_loop = self.first_raised()

    @invariant
    def both_agree(self):
        return self.by_next == self.by_loop

    @invariant
    def is_the_first(self):
        return all(self.by_next is not None and self.by_next <= n for n in self.N if self.level[n] > 0)

    @invariant
    def false_as_the_last(self):
        return all(self.by_loop is not None and self.by_loop >= n for n in self.N if self.level[n] > 0)


class AnyMatch(Levels):
    """The first of symmetric nodes."""

    taken = Int(0, 2, init=0)

    @action(n=Levels.N, level=Int(1, 2))
    def lift(self, n, level):
        require(self.taken == 0)
        self.level[n] = level

    @action
    def take(self):
        require(self.taken == 0)
        for n in self.N:
            if self.level[n] > 0:
                self.taken = self.level[n]
                break

    @invariant
    def is_some_level(self):
        return self.taken == 0 or any(level == self.taken for level in self.level.values())

    @invariant
    def false_as_the_highest(self):
        return self.taken == 0 or all(level <= self.taken for level in self.level.values())


# -- pairs


class Pairs(Levels):
    @action(n=Levels.N, level=Int(0, 2))
    def decide(self, n, level):
        require(all(other in (0, level) for other in self.level.values()))
        self.level[n] = level

    @invariant
    def agree(self):
        decided = [level for level in self.level.values() if level > 0]
        return all(a == b for a, b in combinations(decided, 2))

    @invariant
    def agree_in_a_loop(self):
        for a, b in combinations(self.N, 2):  # noqa: SIM110 - the loop is the subject
            if self.level[a] + self.level[b] == 3:
                return False
        return True

    @invariant
    def none_is_below_a_decision(self):
        return not any(a < b for a, b in permutations([level for level in self.level.values() if level > 0], 2))

    @invariant
    def false_as_distinct(self):
        return all(a != b for a, b in combinations([level for level in self.level.values() if level > 0], 2))


class OrderedPairs(OrderedLevels):
    @action(n=OrderedLevels.N)
    def lift(self, n):
        require(self.level[n] < 2 and all(self.level[k] > self.level[n] for k in self.N if k < n))
        self.level[n] += 1

    @invariant
    def descend(self):
        return all(self.level[a] >= self.level[b] for a, b in combinations(self.N, 2))

    @invariant
    def false_as_ascending(self):
        return all(self.level[a] <= self.level[b] for a, b in combinations(self.N, 2))


class Batons(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)
    Baton = Message(dst=N)
    network = Network(Baton, duplicates=False, capacity=2)

    @action(n=N)
    def send(self, n):
        require(len(self.network) < 2 and all(m.dst == n for m in self.network.of(self.Baton)))
        self.network.send(self.Baton(dst=n))

    @invariant
    def one_destination(self):
        return all(a.dst == b.dst for a in self.network.of(self.Baton) for b in self.network.of(self.Baton))

    @invariant
    def false_as_no_pair(self):
        return not any(a == b for a, b in combinations(self.network.of(self.Baton), 2))

    @invariant
    def false_as_two_pairs_at_most(self):
        return sum(1 for _a in self.network.of(self.Baton) for _b in self.network.of(self.Baton)) <= 2


# -- the best tuple


def rank(rumor):
    return rumor.version, rumor.is_dead


class Newest(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)
    Rumor = Record(version=Int(0, 1), is_dead=bool, note=Int(0, 1))
    known = Map(N, Rumor, init=Rumor(version=0, is_dead=False, note=0))
    best = Option(Rumor, init=None)

    @action(n=N, rumor=Rumor)
    def hear(self, n, rumor):
        self.known[n] = max(self.known[n], rumor, key=rank)
        self.best = max(self.known.values(), key=rank)

    @invariant
    def is_the_best(self):
        return self.best is None or all(rank(rumor) <= rank(self.best) for rumor in self.known.values())

    @invariant
    def false_in_a_tie(self):
        return self.best is None or all(r == self.best for r in self.known.values() if rank(r) == rank(self.best))

    @invariant
    def false_by_the_second_item(self):
        return self.best is None or all(self.best.is_dead for rumor in self.known.values() if rumor.is_dead)


class OrderedNewest(OrderedLevels):
    age = Map(OrderedLevels.N, Int(0, 1), init=0)
    best = Int(0, 1, init=0)

    @action(n=OrderedLevels.N, level=Int(0, 2), age=Int(0, 1))
    def change(self, n, level, age):
        self.level[n] = level
        self.age[n] = age
        self.best = max((self.level[k], self.age[k]) for k in self.N)[1]

    @invariant
    def is_some_age(self):
        return self.best in self.age.values()


# -- filtered lists, and loops that accumulate


class Tally(Levels):
    lowest = Int(0, 2, init=2)
    highest = Int(0, 2, init=0)
    has_won = Bool(init=False)
    has_lost = Bool(init=False)

    @action(n=Levels.N, level=Int(1, 2))
    def vote(self, n, level):
        require(self.level[n] == 0)
        self.level[n] = level
        self.lowest = min([self.level[k] for k in self.N if self.level[k] > 0] + [2])

    @action
    def count(self):
        ayes = 0
        noes = []
        highest = 0
        for n in self.N:
            level = self.level[n]
            highest = max(highest, level)
            if level == 0:
                continue
            if level == 1:
                ayes += 1
            else:
                noes.append(n)
        self.highest = highest
        self.has_won = ayes > self.nodes // 2
        self.has_lost = len(noes) > self.nodes - len(noes)

    def votes(self, level):
        return sum(self.level[n] == level for n in self.N)

    @invariant
    def results_are_backed(self):
        won = not self.has_won or 2 * self.votes(1) > self.nodes
        return won and (not self.has_lost or 2 * self.votes(2) > self.nodes)

    @invariant
    def one_result(self):
        return not (self.has_won and self.has_lost)

    @invariant
    def lowest_is_lowest(self):
        return all(level == 0 or level >= self.lowest for level in self.level.values())

    @invariant
    def highest_is_a_vote(self):
        return self.highest == 0 or self.highest in self.level.values()

    @invariant
    def false_as_unanimous(self):
        return not self.has_won or self.votes(2) == 0


# -- thresholds


class Register(Model):
    """A read must meet an acknowledged write. Subclasses arrange the two thresholds in different ways."""

    nodes = Param(3, minimum=1)
    w = Param(2, minimum=1)
    N = Node(nodes)
    has = Set(N, init=set())
    is_acked = Bool(init=False)
    has_missed = Bool(init=False)
    has_missed_with_one_less = Bool(init=False)

    def is_written(self):
        return len(self.has) >= self.w

    @action(n=N)
    def store(self, n):
        self.has.add(n)
        self.is_acked = self.is_written()

    @action(up=Set(N))
    def read(self, up):
        self.has_missed = self.may_read(up, 0) and self.is_acked and not up & self.has
        self.has_missed_with_one_less = self.may_read(up, 1) and self.is_acked and not up & self.has

    @invariant
    def ack_is_backed(self):
        return not self.is_acked or self.is_written()

    @invariant
    def never_misses(self):
        return not self.has_missed

    @invariant
    def false_if_the_sum_is_n(self):
        return not self.has_missed_with_one_less


class SumExceeds(Register):
    def may_read(self, up, slack):
        return len(up) + self.w + slack > self.nodes


class ExceedsDifference(Register):
    def may_read(self, up, slack):
        return len(up) >= self.nodes - self.w + 1 - slack


class FewAreMissing(Register):
    def may_read(self, up, slack):
        missing = self.nodes - len(up)
        return missing - slack < self.w


class Majority(Register):
    def is_written(self):
        return len(self.has) > self.nodes // 2


class CountsTheAbsent(Majority):
    def may_read(self, up, slack):
        return sum(n not in up for n in self.N) <= self.nodes // 2 + slack


class HalfMeetsMajority(Majority):
    def may_read(self, up, slack):
        return 2 * (len(up) + slack) >= self.nodes


class CountsItself(Majority):
    def may_read(self, up, slack):
        return any(1 + len(up - {me}) + slack > self.nodes / 2 for me in up)


class CountsInSteps(Majority):
    def may_read(self, up, slack):
        votes = len(up)
        if slack > 0 and self.has:
            votes += 1
        return votes > self.nodes - votes


class TwoIsNoMajority(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)
    ayes = Set(N, init=set())
    noes = Set(N, init=set())

    @action(n=N, is_aye=Bool())
    def vote(self, n, is_aye):
        require(n not in self.ayes | self.noes)
        if is_aye:
            self.ayes.add(n)
        else:
            self.noes.add(n)

    @invariant
    def votes_once(self):
        return not self.ayes & self.noes

    @invariant
    def false_for_four_nodes(self):
        return len(self.ayes) < 2 or len(self.noes) + 1 < 3

    @invariant
    def false_from_five_nodes(self):
        return len(self.ayes) < 3 or self.nodes - len(self.noes) > 3 or len(self.noes) < 2
