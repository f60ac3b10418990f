"""Small models whose rarely taken paths use every construct of the encoder for any size.

`encoder_faults` plants faults against them. Except for the last three, only their encoding matters, not their verdict.
"""

from itertools import combinations

from quorate import (
    Assume,
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    checkpoint,
    init,
    invariant,
    receive,
    require,
    step_invariant,
)
from quorate_models.paxos import Paxos


class Cluster(Model):
    nodes = Param(3, minimum=1)
    top = Param(2, minimum=1)
    N = Node(nodes)
    Term = Int(0, top)


class Replication(Cluster):
    depth = Param(1, minimum=1)
    log = Map(Cluster.N, Seq(Cluster.Term, depth), init=[])
    cursor = Map(Cluster.N, Cluster.Term, init=0)

    @action(n=Cluster.N, leader=Cluster.N, start=Cluster.Term)
    def copy(self, n, leader, start):
        if self.log[n] != self.log[leader]:
            self.log[n] = self.log[leader][start : self.cursor[leader]]

    @action(n=Cluster.N, leader=Cluster.N)
    def extend(self, n, leader):
        require(len(self.log[n]) + len(self.log[leader]) <= self.depth)
        self.log[n] = self.log[n] + self.log[leader]

    @action(n=Cluster.N)
    def rewind(self, n):
        older = [term for term in self.log[n] if term < self.cursor[n]]
        target = 0
        if older:
            target = older[0]
        self.cursor[n] = target

    @invariant
    def last_is_below_cursor(self):
        return all(self.log[n][k] + self.log[n][-1] <= self.cursor[n] for n in self.N for k in range(len(self.log[n])))


class Election(Cluster):
    Call = Message(dst=Cluster.N, term=Cluster.Term)
    term = Map(Cluster.N, Cluster.Term, init=0)
    votes = Map(Cluster.N, Set(Cluster.N), init=set())
    leader = Map(Cluster.N, Cluster.N | None, init=None)
    is_up = Map(Cluster.N, Bool(), init=True)
    network = Network(Call)

    @action(n=Cluster.N)
    def win(self, n):
        if 2 * len(self.votes[n]) > self.nodes:
            self.leader[n] = n
        for peer in self.N:
            if self.term[peer] < self.term[n]:
                self.network.send(self.Call(dst=peer, term=self.term[n]))

    @receive(Call, peer=Cluster.N)
    def follow(self, m, peer):
        require(self.leader[peer] == self.leader[m.dst])
        if m.term < self.term[m.dst]:
            self.term[peer] = max((self.term[k] for k in self.votes[peer] if self.is_up[k] if k != peer), default=0)
            return
        if self.is_up[peer]:
            self.leader[m.dst] = peer

    @action(n=Cluster.N)
    def depose(self, n):
        if self.leader[n] is not None:
            require(1 + sum(self.is_up[k] for k in self.N) >= self.nodes)
            if all(self.term[k] == self.term[n] for k in self.votes[n]):
                for k in self.N:
                    self.is_up[k] = k not in self.votes[n]

    @invariant
    def has_a_newer_voter(self):
        return all(any(self.term[k] > self.term[n] for k in self.votes[n]) for n in self.N if not self.is_up[n])

    @step_invariant
    def voters_keep_their_term(old, new):  # noqa: N805 - a step invariant takes two states
        return all(old.term[k] == new.term[k] for n in old.N if old.is_up[n] for k in old.votes[n])


class BestCandidate(Model):
    nodes = Param(3, minimum=1)
    top = Param(2, minimum=1)
    N = Node(nodes, symmetric=False)
    epoch = Map(N, Int(0, top), init=0)
    progress = Map(N, Int(0, top), init=0)
    alive = Set(N, init=set())
    chosen = Int(0, top, init=0)

    @action
    def choose(self):
        require(2 * len(self.alive) > self.nodes)
        best = max(self.alive, key=lambda n: (self.epoch[n], self.progress[n]))
        self.chosen = self.progress[best]


class TiedCandidates(BestCandidate):
    """It picks from a copy of `alive`, which has no order even under the fixture `ascending_sets`."""

    def choose(self):
        require(2 * len(self.alive) > self.nodes)
        best = max(set(self.alive), key=lambda n: self.epoch[n])
        self.chosen = self.progress[best]


class Accounts(Cluster):
    Payment = Message(dst=Cluster.N, amount=Int(1, 2))
    reserve = Int(0, 1000, init=0)
    is_open = Bool(init=True)
    balance = Map(Cluster.N, Int(0, 1000), init=2)
    network = Network(Payment, duplicates=False, capacity=2)

    @action
    def tick(self):
        self.is_open = not self.is_open

    @receive(Payment)
    def book(self, m):
        self.balance[m.dst] += m.amount

    @action(n=Cluster.N)
    def pay_interest(self, n):
        require(self.balance[n] == 617)
        self.balance[n] += self.balance[n] // 100

    @invariant
    def money_is_conserved(self):
        in_transit = sum(m.amount for m in self.network.of(self.Payment))
        return sum(self.balance[n] for n in self.N) + in_transit == 2 * self.nodes


class Channels(Cluster):
    Item = Message(src=Cluster.N, dst=Cluster.N, number=Cluster.Term)
    network = Network(Item, order="fifo", capacity=2)
    delivered = Set(Cluster.Term, init={0})

    @receive(Item)
    def deliver(self, m):
        self.delivered.add(m.number)


class Halves(Cluster):
    yes = Set(Cluster.N, init=set())
    tally = Int(0, Cluster.nodes, init=0)

    @action(n=Cluster.N)
    def toggle(self, n):
        self.yes ^= {n}
        self.tally = len(self.yes)

    @invariant
    def has_half(self):
        return 2 * len(self.yes) >= self.nodes or len(self.yes) >= self.nodes // 3


class Survivors(Cluster):
    """Neither these thresholds nor their complements are majorities, so each gets a sort of quorums."""

    faults = Param(1, minimum=1)
    half_survives = Assume(Cluster.nodes, at_least=2 * faults)
    yes = Set(Cluster.N, init=set())

    @action(n=Cluster.N)
    def toggle(self, n):
        self.yes ^= {n}

    @invariant
    def has_enough(self):
        return len(self.yes) >= self.nodes - self.faults or len(self.yes) >= self.nodes - 2 * self.faults


class Combinations(Cluster):
    yes = Set(Cluster.N, init=set())

    @action(n=Cluster.N)
    def toggle(self, n):
        self.yes ^= {n}

    @invariant
    def has_quorum(self):
        return any(set(quorum) <= self.yes for quorum in combinations(self.N, self.nodes // 2 + 1))


class Complements(Cluster):
    yes = Set(Cluster.N, init=set())

    @action(n=Cluster.N)
    def toggle(self, n):
        self.yes ^= {n}

    @invariant
    def yes_leads(self):
        return len(self.yes) > sum(n not in self.yes for n in self.N)


class Reconfiguration(Cluster):
    members = Set(Cluster.N, init=set())
    acks = Set(Cluster.N, init=set())

    @init(founders=Set(Cluster.N))
    def found(self, founders):
        self.members = founders

    @action(n=Cluster.N)
    def admit(self, n):
        require(2 * len(self.acks & self.members) > len(self.members))
        self.members.add(n)


class Handover(Cluster):
    has_token = Map(Cluster.N, Bool(), init=False)
    count = Int(0, Cluster.top, init=0)

    @action(giver=Cluster.N, taker=Cluster.N)
    def hand_over(self, giver, taker):
        had_token = self.has_token[giver]
        self.has_token[giver] = False
        checkpoint(self.count > 0)
        self.has_token[taker] = had_token
        if had_token:
            checkpoint()
            self.count = 0


class Counting(Cluster):
    is_on = Map(Cluster.N, Bool(), init=False)
    switches = Int(0, Cluster.top, init=0)

    @action(n=Cluster.N)
    def toggle(self, n):
        require(self.switches < self.top)
        self.switches += 1
        if self.switches == self.top:
            self.is_on[n] = True

    @invariant
    def is_bounded(self):
        return self.switches <= self.top


class Roster(Cluster):
    N = Cluster.N
    waiting = Set(N, init=set(N))
    credit = Map(N, Int(0, 2), init=dict.fromkeys(N, 2))

    @action(n=Cluster.N)
    def serve(self, n):
        require(n in self.waiting)
        self.waiting.remove(n)
        self.credit[n] = 0

    @invariant
    def waiting_nodes_have_credit(self):
        return all(self.credit[n] > 0 for n in self.waiting)


class AdoptsOlderVote(Paxos):
    """Chooses two values with three ballots. Release 1.2.0 proved its agreement for any size."""

    def propose_latest(self, m, quorum):
        self.require_promises(m.bal, quorum)
        require(m.acc in quorum and m.vote is not None and self.outranks(m, quorum))
        self.network.send(self.Accept(bal=m.bal, val=self.older_value(m, quorum)))

    def older_value(self, m, quorum):
        for other in self.network.of(self.Promise):
            if other.bal == m.bal and other.acc in quorum and other.vote is not None and other.vote.bal < m.vote.bal:
                return other.vote.val
        return m.vote.val


class Backoff(Cluster):
    """A correct model with a loop that returns a number."""

    holds_lock = Map(Cluster.N, Bool(), init=False)
    pause = Int(1, 2, init=2)

    def next_pause(self):
        for n in self.N:
            if self.holds_lock[n]:
                return 1
        return 2

    @action(n=Cluster.N)
    def acquire(self, n):
        require(not any(self.holds_lock.values()))
        self.holds_lock[n] = True
        self.pause = self.next_pause()

    @action(n=Cluster.N)
    def release(self, n):
        self.holds_lock[n] = False

    @invariant
    def mutual_exclusion(self):
        return all(a == b for a in self.N if self.holds_lock[a] for b in self.N if self.holds_lock[b])
