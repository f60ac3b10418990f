"""Small models with unrolled loops, distinctness, tuples and Byzantine quorums. Each `false_` invariant is violated."""

from enum import IntEnum

from quorate import (
    Int,
    Map,
    Model,
    Node,
    Param,
    Seq,
    Set,
    Var,
    action,
    checkpoint,
    constraint,
    invariant,
    require,
)


def alternating_sum(items):
    total = 0
    for item in items:
        total = item - total
    return total


class Unrolled(Model):
    nodes = Param(2)
    length = Param(2)
    N = Node(nodes)
    Digit = Int(0, 2)
    log = Map(N, Seq(Digit, length), init=[])
    kept = Seq(Digit, length, init=[])
    last = Map(Digit, Digit, init=0)

    @action(n=N, digit=Digit)
    def write(self, n, digit):
        require(len(self.log[n]) < self.length and alternating_sum(self.log[n]) <= digit)
        self.log[n].append(digit)

    @action(n=N)
    def copy(self, n):
        self.kept = [digit for digit in self.log[n] if digit]
        checkpoint(len(self.kept) <= len(self.log[n]))
        for digit in self.log[n]:
            self.last = {key: min(key, digit) for key in self.Digit}
            if digit == 1:
                break

    @constraint
    def is_small(self):
        return alternating_sum(self.kept) <= 2

    @invariant
    def ascends(self):
        return all(alternating_sum(self.log[n]) >= 0 for n in self.N)

    @invariant
    def is_filtered(self):
        return 0 not in self.kept and self.last[1] <= 1

    @invariant
    def false_last_item_is_dropped(self):
        return len(self.kept) < 2

    @invariant
    def false_loop_never_runs(self):
        return self.last[2] < 2


class Distinct(Model):
    nodes = Param(3)
    N = Node(nodes)
    Term = Int(0, 3)
    term = Map(N, Term, init=0)
    up = Set(N, init=set())
    log = Seq(Term, nodes, init=[])

    @action(n=N, term=Term)
    def join(self, n, term):
        require(all(self.term[other] != term for other in self.up))
        self.term[n] = term
        self.up.add(n)

    @action(term=Term)
    def write(self, term):
        require(term not in self.log and len(self.log) < self.nodes)
        self.log.append(term)

    @invariant
    def terms_differ(self):
        return len({self.term[n] for n in self.up}) == len(self.up)

    @invariant
    def entries_differ(self):
        return len(self.log) <= len(set(self.log))

    @invariant
    def false_all_terms_differ(self):
        return len({self.term[n] for n in self.N}) == self.nodes

    @invariant
    def false_halves_differ(self):
        return not len({term // 2 for term in self.log}) < len(self.log)

    @invariant
    def false_count_of_another_set(self):
        return len({self.term[n] for n in self.up if self.term[n]}) == len(self.up)


class Level(IntEnum):
    HIGH = 5
    LOW = 1


class Tuples(Model):
    nodes = Param(2)
    N = Node(nodes, symmetric=False)
    owner = Var(N, init=N[1])
    level = Map(N, Level, init=Level.LOW)
    term = Map(N, Int(0, 1), init=0)

    @action(n=N, level=Level, term=Int(0, 1))
    def change(self, n, level, term):
        self.level[n] = level
        self.term[n] = term

    def best(self):
        return max((self.level[n], self.term[n]) for n in self.N)

    @invariant
    def high_wins(self):
        return self.level[self.owner] == Level.LOW or self.best()[0] == Level.HIGH

    @invariant
    def tuples_are_ordered(self):
        pair = (self.term[self.owner], 1)
        return pair > (0, 0) and pair != (1, 0)

    @invariant
    def false_last_member_wins(self):
        return self.level[self.owner] == Level.HIGH or self.best()[0] == Level.LOW

    @invariant
    def false_first_node_owns(self):
        return self.owner == self.N[0]


class Byzantine(Model):
    nodes = Param(4)
    f = Param(1)
    N = Node(nodes)
    yes = Set(N, init=set())
    no = Set(N, init=set())
    faulty = Set(N, init=set())

    @action(yes=Set(N), no=Set(N))
    def vote(self, yes, no):
        self.yes, self.no, self.faulty = yes, no, yes & no

    def agrees(self, faults):
        size = (self.nodes + self.f) // 2
        is_split = len(self.yes) > size and len(self.no) > size and self.yes & self.no <= self.faulty
        return not is_split or len(self.faulty) > faults

    @invariant
    def tolerates_f(self):
        return self.agrees(self.f)

    @invariant
    def false_tolerates_one_more(self):
        return self.agrees(self.f + 1)


class Successor(Model):
    top = Param(2)
    x = Int(0, top, init=0)
    seen = Set(Int(0, top), init=set())

    @action
    def advance(self):
        require(self.x < self.top)
        self.x += 1
        self.seen.add(self.x)

    @invariant
    def has_no_gap(self):
        return self.seen == set(range(1, self.x + 1))

    @invariant
    def has_successor(self):
        return any(number > self.x for number in {self.x + 1})

    @invariant
    def false_last_is_missing(self):
        return self.seen == set(range(1, self.x))
