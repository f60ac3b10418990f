"""Single-decree Paxos as in Lamport, "Paxos Made Simple" (2001).

Names and section numbers are the paper's. Each action and handler is one atomic step. A message without `dst` is
addressed to every acceptor, or to every learner.
"""

from __future__ import annotations

from enum import Enum

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Set,
    action,
    invariant,
    milestone,
    reachable,
    receive,
    require,
)
from quorate_models.paxos_paper.lemmas import LEMMAS


class PaxosPaper(Model):
    """Paxos Made Simple: all agents restart, and messages are delayed, reordered, duplicated or lost."""

    idea = "Paxos"

    acceptors = Param(3, minimum=1, doc="acceptors; any majority is a quorum")
    proposers = Param(2, minimum=1, doc="proposers")
    learners = Param(2, minimum=1, doc="learners; each counts the acceptances itself")
    values = Param(2, minimum=1, doc="different values that proposers may select")
    ballots = Bound(3, minimum=1, doc="highest proposal number; a proposer can retry if it exceeds `proposers`")

    majority = acceptors // 2 + 1

    class Phase(Enum):
        """A proposer is preparing from its prepare request until its accept request (section 2.2)."""

        IDLE = "idle"
        PREPARING = "preparing"

    Acceptor = Node(acceptors)
    Proposer = Node(proposers, symmetric=False)
    Learner = Node(learners, prefix="l")
    Value = Node(values)
    Number = Int(1, ballots)
    Proposal = Record(number=Number, value=Value)
    Disk = Record(promised=Int(0, ballots), accepted=Proposal | None)

    # A proposer keeps only `last_tried` in stable storage (2.5). `durable` makes an injected crash keep it too.
    last_tried = Map(Proposer, Int(0, ballots), init=0, durable=True)
    phase = Map(Proposer, Phase, init=Phase.IDLE)
    promises = Map(Proposer, Set(Acceptor), init=set())
    highest = Map(Proposer, Proposal | None, init=None)
    # An acceptor works in memory, and saves to `disk`. An injected crash cannot reload its memory, and so keeps it.
    promised = Map(Acceptor, Int(0, ballots), init=0, durable=True)
    accepted = Map(Acceptor, Proposal | None, init=None, durable=True)
    disk = Map(Acceptor, Disk, init=Disk(promised=0, accepted=None), durable=True)
    # A learner has no stable storage.
    acceptances = Map(Learner, Map(Number, Set(Acceptor)), init=set())
    learned = Map(Learner, Value | None, init=None)
    # The values that proposers selected, and the acceptors that ever accepted each proposal. No agent reads them.
    proposed = Set(Value, init=set())
    accepted_by = Map(Number, Map(Value, Set(Acceptor)), init=set())

    Prepare = Message(src=Proposer, number=Number)
    Promise = Message(src=Acceptor, dst=Proposer, number=Number, accepted=Proposal | None)
    Accept = Message(number=Number, value=Value)
    Accepted = Message(src=Acceptor, number=Number, value=Value)
    # A sent message can be received at any later time, more than once or never (2.1).
    network = Network(Prepare, Promise, Accept, Accepted)

    lemmas = LEMMAS

    # -- Phase 1

    @action(p=Proposer, n=Number)
    def prepare(self, p, n):
        """A proposer abandons any earlier attempt, and sends a prepare request with a higher number (2.2, 1a)."""
        require(self.owns(p, n) and n > self.last_tried[p])
        self.last_tried[p] = n
        self.phase[p] = self.Phase.PREPARING
        self.promises[p] = set()
        self.highest[p] = None
        self.network.send(self.Prepare(p, n))

    def owns(self, p, n):
        """Return whether p may use the number n. Proposers choose their numbers from disjoint sets (2.5)."""
        return (n - 1) % self.proposers == p.index

    @receive(Prepare, a=Acceptor)
    def on_prepare(self, m, a):
        """An acceptor promises to accept no lower number, and reports its highest accepted proposal (2.2, 1b)."""
        if m.number > self.promised[a]:
            self.promised[a] = m.number
            self.save(a)
            self.network.send(self.Promise(a, m.src, m.number, self.accepted[a]))

    def save(self, a):
        """Record an acceptor's state in stable storage, before it responds (2.5)."""
        self.disk[a] = self.Disk(self.promised[a], self.accepted[a])

    @receive(Promise)
    def on_promise(self, m):
        """A proposer counts a response to its current request, and keeps the highest-numbered proposal (2.2)."""
        p = m.dst
        if self.phase[p] == self.Phase.PREPARING and self.is_current(m):
            self.promises[p].add(m.src)
            if m.accepted is not None and (self.highest[p] is None or self.outranks(m.accepted, self.highest[p])):
                self.highest[p] = m.accepted

    def is_current(self, m):
        """Return whether a response has the number of its receiver's latest request (2.5)."""
        return m.number == self.last_tried[m.dst]

    def outranks(self, proposal, other):
        """Return whether a proposal has a higher number than another."""
        return proposal.number > other.number

    # -- Phase 2

    @action(p=Proposer, value=Value)
    def propose(self, p, value):
        """With a majority of promises, a proposer issues the highest-numbered reported value, or any (2.2, 2a)."""
        require(self.phase[p] == self.Phase.PREPARING and len(self.promises[p]) >= self.majority)
        if self.highest[p] is None:
            self.proposed.add(value)
        else:
            require(value == self.highest[p].value)
        self.phase[p] = self.Phase.IDLE
        self.network.send(self.Accept(self.last_tried[p], value))

    @receive(Accept, a=Acceptor)
    def on_accept(self, m, a):
        """An acceptor accepts a proposal unless it has promised a higher number (2.2, 2b)."""
        if m.number >= self.promised[a]:
            # The acceptor may have missed the prepare request, and must not accept a lower number afterward.
            self.promised[a] = m.number
            self.accept(a, m)

    def accept(self, a, m):
        """Store a proposal, and send it to all learners (2.3)."""
        self.accepted[a] = self.Proposal(m.number, m.value)
        self.accepted_by[m.number][m.value].add(a)
        self.save(a)
        self.network.send(self.Accepted(a, m.number, m.value))

    # -- Learning a chosen value

    @receive(Accepted, k=Learner)
    def on_accepted(self, m, k):
        """A learner learns a value when a majority has accepted a single proposal (2.3)."""
        self.acceptances[k][m.number].add(m.src)
        if len(self.acceptances[k][m.number]) >= self.majority:
            self.learned[k] = m.value

    # -- Restarts

    @action(p=Proposer)
    def restart_proposer(self, p):
        """A proposer forgets its attempt (2.5). `prepare` resets its other volatile state before the next use."""
        self.phase[p] = self.Phase.IDLE

    @action(a=Acceptor)
    def restart_acceptor(self, a):
        """An acceptor reloads its state from stable storage (2.5)."""
        self.promised[a] = self.disk[a].promised
        self.accepted[a] = self.disk[a].accepted

    @action(k=Learner)
    def restart_learner(self, k):
        """A learner forgets everything, and can learn the value again."""
        self.acceptances[k] = {n: set() for n in self.Number}
        self.learned[k] = None

    # -- The safety requirements of section 2.1

    @milestone("{value} chosen in proposal {n}")
    def is_chosen(self, value):
        """Return whether a majority has accepted a single proposal with this value (2.2)."""
        return any(len(self.accepted_by[n][value]) >= self.majority for n in self.Number)

    def is_learned(self, value):
        """Return whether some learner has learned this value."""
        return any(self.learned[k] == value for k in self.Learner)

    # `uses` names the premises of a proof. This property follows from two others, and so precedes them.
    @invariant(uses=["agreement", "learned_is_chosen"])
    def learners_agree(self):
        """No two learners have learned different values."""
        return all(v == w for v in self.Value for w in self.Value if self.is_learned(v) and self.is_learned(w))

    @invariant(uses=["accepted_was_issued", "issued_was_proposed"])
    def validity(self):
        """Only a value that has been proposed is chosen (2.1)."""
        return all(v in self.proposed for v in self.Value if self.is_chosen(v))

    @invariant(uses=["accepted_was_issued", "acceptors_remember", "one_value_per_number", "proposals_are_safe"])
    def agreement(self):
        """Only a single value is chosen (2.1)."""
        return all(v == w for v in self.Value for w in self.Value if self.is_chosen(v) and self.is_chosen(w))

    @invariant(uses=["acceptances_are_real", "responses_are_real", "accepted_was_issued", "one_value_per_number"])
    def learned_is_chosen(self):
        """A learner never learns a value that has not been chosen (2.1)."""
        return all(self.is_chosen(v) for v in self.Value if self.is_learned(v))

    @reachable
    def all_learn(self):
        """In some run, every learner learns a value (2.3)."""
        return all(self.learned[k] is not None for k in self.Learner)
