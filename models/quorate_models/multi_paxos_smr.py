"""Multi-Paxos as a replicated state machine (Guanzhou Hu's PlusCal specification `MultiPaxos` in the TLA+ Examples,
MultiPaxos-SMR; the protocol is from Lamport, "Paxos Made Simple", 2001, section 3).

The actions correspond one-to-one to the PlusCal specification. TLC's published state count uses symmetry reduction over
replicas; the count here is the unreduced one.
"""

from __future__ import annotations

from enum import Enum

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Seq,
    action,
    constraint,
    init,
    receive,
    require,
    violates,
)
from quorate_invariants.linearizability import all_answered, answers_linearizable
from quorate_invariants.slots import (
    all_ended,
    committed_slots_are_chosen,
    replies_report_latest_votes,
    slot_taken_over,
    slots_keep_their_command,
)


class MultiPaxosSMR(Model):
    """Replicas keep a log of commands and apply committed ones to a register; clients observe the responses.

    Commands are reads and writes. Each write has a distinct value and returns the old one. Commands arrive in a fixed
    order, and a leader takes the first that is not in its log. Ballot 0, command 0 and value 0 mean "nil"; writes are
    numbered before reads. Unlike in `multi-paxos`, a leader proposes and votes in one step, reads all available prepare
    replies, commits slots in order, and fills a gap with the next command instead of a no-op.

    A commit notice carries no ballot, so a follower may commit a command that it accepted in an earlier ballot. With
    two ballots, clients never observe this. With `max_ballot=3`, the follower may become leader and answer a read with
    a value that was overwritten before the read was requested, so the specification is not linearizable. The
    counterexample has 20 states.

    The default is the specification's small configuration. Its recommended one is `writes=2`, which has far more
    states.
    """

    idea = "TLA+ ports"

    replicas = Param(3, minimum=1, maximum=16, doc="replicas; any majority of them is a quorum (Replicas)")
    writes = Param(1, minimum=1, maximum=16, doc="write commands (Writes)")
    reads = Param(1, minimum=0, maximum=16, doc="read commands (Reads)")
    max_ballot = Param(2, minimum=1, maximum=16, doc="the highest ballot (MaxBallot)")

    majority = replicas // 2 + 1
    commands = writes + reads
    # An upper bound on distinct messages, given one leader per ballot
    messages = max_ballot * (1 + replicas + commands + replicas * commands) + commands

    class Status(Enum):
        """The status of an instance (Statuses)."""

        EMPTY = "empty"
        PREPARING = "preparing"
        ACCEPTING = "accepting"
        COMMITTED = "committed"

    class Kind(Enum):
        """The kind of event that a client observes (ClientEvents)."""

        REQ = "req"
        ACK = "ack"

    Replica = Node(replicas)
    Command = Int(0, commands)
    Value = Int(0, writes)
    Ballot = Int(0, max_ballot)
    Slot = Int(1, commands)
    Voted = Record(bal=Ballot, cmd=Command)
    Inst = Record(status=Status, cmd=Command, voted=Voted)
    Event = Record(kind=Kind, cmd=Command, val=Value)

    Prepare = Message(src=Replica, bal=Ballot)
    PrepareReply = Message(src=Replica, bal=Ballot, votes=Map(Slot, Voted))
    Accept = Message(src=Replica, bal=Ballot, slot=Slot, cmd=Command)
    AcceptReply = Message(src=Replica, bal=Ballot, slot=Slot)
    CommitNotice = Message(upto=Slot)

    # The specification's node[r], with one variable per field
    leader = Map(Replica, Replica | None, init=None)
    kvalue = Map(Replica, Value, init=0)
    commit_up_to = Map(Replica, Int(0, commands), init=0)
    bal_prepared = Map(Replica, Ballot, init=0)
    bal_max_known = Map(Replica, Ballot, init=0)
    insts = Map(Replica, Map(Slot, Inst), init=...)
    # The unanswered commands, in order, and the events that clients have observed
    pending = Map(Slot, Bool(), init=True)
    observed = Seq(Event, 2 * commands, init=())
    # True once a replica's process has terminated: pc[r] = "Done"
    done = Map(Replica, Bool(), init=False)
    network = Network(Prepare, PrepareReply, Accept, AcceptReply, CommitNotice, capacity=messages)

    properties = [answers_linearizable, all_answered, slot_taken_over, all_ended]

    @init()
    def start(self):
        """Every replica starts with an empty log (NullNode)."""
        self.insts = {r: {s: self.nothing() for s in self.Slot} for r in self.Replica}

    def nothing(self):
        """Return an empty instance (NullInst)."""
        return self.Inst(status=self.Status.EMPTY, cmd=0, voted=self.Voted(bal=0, cmd=0))

    @action(r=Replica, b=Ballot)
    def become_leader(self, r, b):
        """A replica becomes leader with a higher ballot, and replies to its own Prepare (BecomeLeader)."""
        self.require_running(r)
        require(self.leader[r] != r and b > self.bal_max_known[r])
        require(not any(m.bal == b for m in self.network.of(self.Prepare)))
        self.bal_prepared[r] = 0
        self.join(r, r, b)
        self.network.send(self.Prepare(src=r, bal=b))

    @receive(Prepare, r=Replica)
    def handle_prepare(self, m, r):
        """A replica joins a higher ballot and reports all its votes (HandlePrepare)."""
        self.require_running(r)
        require(m.bal > self.bal_max_known[r])
        self.join(r, m.src, m.bal)

    def join(self, r, leader, b):
        """Move replica r to ballot b, return its accepting instances to preparing, and send its PrepareReply."""
        self.leader[r] = leader
        self.bal_max_known[r] = b
        for s in self.Slot:
            if self.insts[r][s].status == self.Status.ACCEPTING:
                self.insts[r][s].status = self.Status.PREPARING
        votes = {s: self.insts[r][s].voted for s in self.Slot}
        self.network.send(self.PrepareReply(src=r, bal=b, votes=votes))

    @action(r=Replica)
    def handle_prepare_replies(self, r):
        """A leader with a quorum of replies proposes the latest reported votes again (HandlePrepareReplies)."""
        self.require_running(r)
        require(self.leader[r] == r and self.bal_prepared[r] == 0)
        b = self.bal_max_known[r]
        require(sum(1 for m in self.network.of(self.PrepareReply) if m.bal == b) >= self.majority)
        self.bal_prepared[r] = b
        for s in self.Slot:
            cmd = self.peak_voted(b, s)
            status = self.insts[r][s].status
            if status == self.Status.PREPARING or (status == self.Status.EMPTY and cmd != 0):
                self.insts[r][s].status = self.Status.ACCEPTING
            self.insts[r][s].cmd = cmd
            if self.insts[r][s].status == self.Status.ACCEPTING:
                self.network.send(self.Accept(src=r, bal=b, slot=s, cmd=cmd))

    def peak_voted(self, b, s):
        """Return the command of the latest vote reported for slot s, or 0 if there is none (PeakVotedCmd)."""
        latest = max(m.votes[s].bal for m in self.network.of(self.PrepareReply) if m.bal == b)
        return max(
            m.votes[s].cmd for m in self.network.of(self.PrepareReply) if m.bal == b and m.votes[s].bal == latest
        )

    @action(r=Replica, s=Slot, c=Slot)
    def take_new_request(self, r, s, c):
        """A prepared leader puts the next request into its first empty slot, and votes for it (TakeNewRequest)."""
        self.require_running(r)
        require(self.leader[r] == r and self.bal_prepared[r] == self.bal_max_known[r])
        require(self.is_empty(r, s) and not any(self.is_empty(r, k) for k in self.Slot if k < s))
        require(self.is_unseen(r, c) and not any(self.is_unseen(r, d) for d in self.Slot if d < c))
        b = self.bal_prepared[r]
        self.insts[r][s] = self.Inst(status=self.Status.ACCEPTING, cmd=c, voted=self.Voted(bal=b, cmd=c))
        self.network.send(self.Accept(src=r, bal=b, slot=s, cmd=c))
        self.network.send(self.AcceptReply(src=r, bal=b, slot=s))
        self.observe(self.Event(kind=self.Kind.REQ, cmd=c, val=0))

    def is_empty(self, r, s):
        """Return whether slot s of replica r is empty."""
        return self.insts[r][s].status == self.Status.EMPTY

    def is_unseen(self, r, c):
        """Return whether command c is pending and not in replica r's log (UnseenPending)."""
        return self.pending[c] and not any(self.insts[r][s].cmd == c for s in self.Slot)

    @receive(Accept, r=Replica)
    def handle_accept(self, m, r):
        """A replica votes unless it knows of a higher ballot (HandleAccept)."""
        self.require_running(r)
        require(m.bal >= self.bal_max_known[r] and m.bal > self.insts[r][m.slot].voted.bal)
        self.leader[r] = m.src
        self.bal_max_known[r] = m.bal
        voted = self.Voted(bal=m.bal, cmd=m.cmd)
        self.insts[r][m.slot] = self.Inst(status=self.Status.ACCEPTING, cmd=m.cmd, voted=voted)
        self.network.send(self.AcceptReply(src=r, bal=m.bal, slot=m.slot))

    @action(r=Replica)
    def handle_accept_replies(self, r):
        """A leader with enough votes for the next slot commits it, and answers the client (HandleAcceptReplies)."""
        self.require_running(r)
        require(self.leader[r] == r and self.bal_prepared[r] == self.bal_max_known[r])
        require(self.commit_up_to[r] < self.commands)
        s = self.commit_up_to[r] + 1
        require(self.insts[r][s].status == self.Status.ACCEPTING)
        require(self.is_enough(sum(1 for m in self.network.of(self.AcceptReply) if self.is_vote(m, r, s))))
        c = self.insts[r][s].cmd
        self.observe(self.Event(kind=self.Kind.ACK, cmd=c, val=self.kvalue[r]))
        self.pending[c] = False
        self.commit(r, s)
        self.network.send(self.CommitNotice(upto=s))

    def is_enough(self, votes):
        """Return whether this number of votes commits a slot."""
        return votes >= self.majority

    def is_vote(self, m, r, s):
        """Return whether m is a vote for slot s in leader r's ballot."""
        return m.slot == s and m.bal == self.bal_prepared[r]

    @receive(CommitNotice, r=Replica)
    def handle_commit_notice(self, m, r):
        """A follower commits its next slot on receiving a commit notice (HandleCommitNotice)."""
        self.require_running(r)
        require(self.leader[r] != r and m.upto == self.commit_up_to[r] + 1)
        require(self.insts[r][m.upto].status == self.Status.ACCEPTING)
        self.commit(r, m.upto)

    def commit(self, r, s):
        """Commit slot s at replica r and apply its command."""
        self.insts[r][s].status = self.Status.COMMITTED
        self.commit_up_to[r] = s
        if self.insts[r][s].cmd <= self.writes:
            self.kvalue[r] = self.insts[r][s].cmd

    def observe(self, event):
        """Record a client event unless it is already recorded (Observe)."""
        if event not in self.observed:
            self.observed.append(event)

    @action(r=Replica)
    def end(self, r):
        """A replica's process terminates once all commands are answered (the while loop of Replica)."""
        require(not self.done[r] and self.terminated())
        self.done[r] = True

    def require_running(self, r):
        """Require that replica r is running and some command is unanswered."""
        require(not self.done[r] and not self.terminated())

    def terminated(self):
        """Return whether all commands have been requested and answered (terminated)."""
        return not any(self.pending[c] for c in self.Slot) and all(
            any(e.kind == kind and e.cmd == c for e in self.observed) for c in self.Slot for kind in self.Kind
        )


class Rules(MultiPaxosSMR):
    """The replicated state machine with the rules of Paxos as invariants, which fail before a client sees a mistake."""

    properties = [
        *MultiPaxosSMR.properties,
        slots_keep_their_command,
        replies_report_latest_votes,
        committed_slots_are_chosen,
    ]


class FirstSlot(Rules):
    """`Rules` with proposals in the first slot only, which makes three replicas and three ballots searchable."""

    @constraint
    def uses_first_slot_only(self):
        """No leader proposes in a later slot."""
        return all(m.slot == 1 for m in self.network.of(self.Accept))


class CommitsEarly(MultiPaxosSMR):
    """A leader commits with one vote less than a majority, an experiment that the specification's README suggests.

    The next leader's quorum may miss the committed command. With a single ballot there is no next leader.
    """

    expected = violates(answers_linearizable, found_at={"max_ballot": 2}, hidden_at={"max_ballot": 1})

    def is_enough(self, votes):
        """Accept one vote less than a majority: a single vote with three replicas (violates HandleAcceptReplies)."""
        return votes >= self.majority - 1
