"""Single-decree Paxos with its three roles as processes (Lamport, "Paxos Made Simple", 2001, sections 2.2 to 2.5)."""

from __future__ import annotations

from enum import Enum

from quorate import (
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
    milestone,
    receive,
    require,
    violates,
)
from quorate_invariants.consensus import agreement, validity
from quorate_invariants.learning import all_learned, learned_is_chosen, learners_agree
from quorate_invariants.roles import (
    later_proposals_agree,
    majorities_are_enough,
    numbers_are_distinct,
    promises_report_the_highest,
    value_taken_up,
)


class PaxosRoles(Model):
    """Proposers, acceptors and learners each keep local state and handle one message at a time.

    Proposer k has its own value, k, and its own proposal numbers: k, k + proposers, k + 2 * proposers, and so on
    (section 2.5). It can abandon a proposal at any time and start the next. In `paxos` a proposer reads all promises at
    once; here it receives them one by one and keeps the highest-numbered proposal reported. Learners count acceptances
    the same way. The first learner is distinguished and informs any others (section 2.3).

    A crashed proposer or learner simply takes no more steps. Restarting with lost state is not modeled.

    `acceptors=4` has 743,140 states; `proposers=3, learners=1` has 8,297,856; `attempts=2` has more than
    200 million.
    """

    idea = "Paxos"

    proposers = Param(2, minimum=1, maximum=16, doc="proposers, each with a value of its own")
    acceptors = Param(3, minimum=1, maximum=64, doc="acceptors; any majority of them is a quorum")
    learners = Param(2, minimum=1, maximum=64, doc="learners; the first is the distinguished one")
    attempts = Param(1, minimum=1, maximum=16, doc="maximum number of proposals per proposer")

    majority = acceptors // 2 + 1
    top = proposers * attempts

    class Phase(Enum):
        """The phase of a proposer (section 2.2)."""

        IDLE = "idle"
        PREPARING = "preparing"
        PROPOSING = "proposing"

    Proposer = Int(1, proposers)
    Value = Int(1, proposers)
    Number = Int(1, top)
    Acceptor = Node(acceptors)
    Learner = Node(learners, symmetric=False)
    Proposal = Record(num=Number, val=Value)

    Prepare = Message(num=Number)
    Promise = Message(acc=Acceptor, num=Number, accepted=Proposal | None)
    Accept = Message(num=Number, val=Value)
    Accepted = Message(acc=Acceptor, num=Number, val=Value)
    Learned = Message(val=Value)

    # Proposer state: its current number, the acceptors that promised, and the highest-numbered proposal they reported
    phase = Map(Proposer, Phase, init=Phase.IDLE)
    number = Map(Proposer, Int(0, top), init=0)
    promises = Map(Proposer, Set(Acceptor), init=set())
    latest = Map(Proposer, Proposal | None, init=None)
    # Acceptor state: the highest number that it has answered, and the latest proposal that it has accepted
    promised = Map(Acceptor, Int(0, top), init=0, durable=True)
    accepted = Map(Acceptor, Proposal | None, init=None, durable=True)
    # Learner state: the acceptors known to have accepted each proposal
    heard = Map(Learner, Map(Number, Set(Acceptor)), init=set())
    learned = Map(Learner, Value | None, init=None)
    network = Network(Prepare, Promise, Accept, Accepted, Learned)

    diagram_variables = ["phase", "number", "promises", "promised", "accepted", "learned"]
    properties = [
        agreement,
        validity,
        learned_is_chosen,
        learners_agree,
        all_learned,
        numbers_are_distinct,
        value_taken_up,
        majorities_are_enough,
    ]

    # -- proposers

    @action(p=Proposer)
    def prepare(self, p):
        """A proposer picks its next proposal number and sends Prepare (section 2.2, 1 (a))."""
        number = self.number[p] + (p if self.number[p] == 0 else self.proposers)
        require(number <= self.top)
        self.number[p] = number
        self.phase[p] = self.Phase.PREPARING
        self.promises[p] = set()
        self.latest[p] = None
        self.network.send(self.Prepare(num=number))

    @receive(Promise)
    def hear_promise(self, m):
        """A proposer receives a promise and keeps the highest-numbered proposal reported (section 2.2, 2 (a))."""
        p = self.owner(m.num)
        require(self.phase[p] == self.Phase.PREPARING and self.counts(m, p) and m.acc not in self.promises[p])
        self.promises[p].add(m.acc)
        if m.accepted is not None and (self.latest[p] is None or m.accepted.num > self.latest[p].num):
            self.latest[p] = m.accepted

    def counts(self, m, p):
        """Return whether promise m is for proposer p's current number."""
        return m.num == self.number[p]

    def owner(self, number):
        """Return the proposer that owns a proposal number (section 2.5)."""
        return (number - 1) % self.proposers + 1

    @action(p=Proposer)
    def propose(self, p):
        """A proposer with a majority of promises proposes the reported value, or else its own (section 2.2, 2 (a))."""
        require(self.phase[p] == self.Phase.PREPARING and len(self.promises[p]) >= self.majority)
        self.phase[p] = self.Phase.PROPOSING
        value = p if self.latest[p] is None else self.latest[p].val
        self.network.send(self.Accept(num=self.number[p], val=value))

    # -- acceptors

    @receive(Prepare, a=Acceptor)
    def promise(self, m, a):
        """An acceptor promises to reject lower numbers and reports its last accepted proposal (section 2.2, 1 (b))."""
        require(m.num > self.promised[a])
        self.promised[a] = m.num
        self.network.send(self.Promise(acc=a, num=m.num, accepted=self.accepted[a]))

    @receive(Accept, a=Acceptor)
    def accept(self, m, a):
        """An acceptor accepts unless it promised a higher number, and informs the learners (2.2, 2 (b), and 2.3)."""
        require(m.num >= self.promised[a])
        self.promised[a] = m.num
        self.accepted[a] = self.Proposal(num=m.num, val=m.val)
        self.network.send(self.Accepted(acc=a, num=m.num, val=m.val))

    # -- learners

    @receive(Accepted, k=Learner)
    def hear_accepted(self, m, k):
        """The distinguished learner records an acceptance, and learns the value at a majority (section 2.3)."""
        require(k.index == 0 and self.learned[k] is None and m.acc not in self.heard[k][m.num])
        self.heard[k][m.num].add(m.acc)
        if self.is_enough(k, m.num):
            self.learned[k] = m.val
            self.network.send(self.Learned(val=m.val))

    def is_enough(self, k, number):
        """Return whether learner k knows that a majority has accepted the proposal."""
        return len(self.heard[k][number]) >= self.majority

    @receive(Learned, k=Learner)
    def hear_learned(self, m, k):
        """A learner receives the chosen value from the distinguished learner (section 2.3)."""
        require(self.learned[k] is None)
        self.learned[k] = m.val

    # -- predicates for the properties

    @milestone("value {v} chosen in proposal {n}")
    def chosen(self, v):
        """Return whether a majority has accepted a single proposal with value v (section 2.1)."""
        return any(
            sum(1 for a in self.Acceptor if self.Accepted(acc=a, num=n, val=v) in self.network) >= self.majority
            for n in self.Number
        )

    def proposed(self, v):
        """Return whether v has been proposed."""
        return any(m.val == v for m in self.network.of(self.Accept))


class Rules(PaxosRoles):
    """Paxos with the rules that agreement rests on as invariants (section 2.2).

    A mistake breaks one of these rules with fewer acceptors and proposals than it needs to break agreement.
    """

    properties = [*PaxosRoles.properties, later_proposals_agree, promises_report_the_highest]


class CountsAllAcceptances(PaxosRoles):
    """A learner counts acceptances of different proposals toward one majority.

    It can then learn a value although no single proposal has a majority. The bug needs at least two proposals.
    """

    expected = violates(learned_is_chosen, found_at={"proposers": 2, "attempts": 1}, hidden_at={"proposers": 1})

    def is_enough(self, k, number):
        """Return whether learner k knows that a majority has accepted any proposals at all (violates section 2.3)."""
        return sum(1 for a in self.Acceptor if any(a in self.heard[k][n] for n in self.Number)) >= self.majority


class CountsStalePromises(PaxosRoles):
    """A proposer counts a promise for an abandoned proposal number toward its current one.

    The acceptor has promised less than the proposer assumes, and may still accept another proposer's proposal numbered
    in between. A proposer that makes only one attempt has no stale promises.
    """

    expected = violates(agreement, found_at={"proposers": 2, "attempts": 2}, hidden_at={"attempts": 1})

    def counts(self, m, p):
        """Count every promise to the proposer (violates section 2.2, 2 (a))."""
        return True
