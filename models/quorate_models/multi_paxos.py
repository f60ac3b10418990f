"""Multi-Paxos: a log of commands, each chosen by an instance of Paxos, with one phase 1 for all of them.

Lamport, "Paxos Made Simple", 2001, section 3 (the source of unqualified section numbers); van Renesse & Altinbuken,
"Paxos Made Moderately Complex", ACM Computing Surveys 47(3), 2015.
"""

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
from quorate_invariants.instances import (
    command_taken_over,
    gap_filled,
    instances_agree,
    log_filled,
    logs_agree,
    logs_complete,
    logs_hold_what_is_chosen,
)
from quorate_invariants.instances_lemmas import (
    announced_commands_are_chosen,
    announcements_agree,
    ballots_have_one_owner,
    leaders_take_over_choosable_commands,
    logged_commands_were_announced,
    one_proposal_per_ballot,
    promises_are_kept,
    proposals_follow_phase_1,
    proposed_commands_are_safe,
    reported_votes_are_latest,
    reported_votes_were_proposed,
    stored_votes_are_latest,
    stored_votes_were_proposed,
    undecided_votes_are_reported,
    votes_are_for_proposals,
)


class MultiPaxos(Model):
    """Servers agree on a log of commands; a new leader completes the instances that earlier leaders left unfinished.

    Each server is an acceptor, a learner and a potential leader, as in section 3. A leader runs phase 1 once for all
    instances, then only phase 2 for each command. A new leader skips the instances that its log records as chosen. In
    the others it proposes the latest reported vote, or a no-op in a gap (an instance without votes that precedes a used
    one). The leader announces chosen commands to the other servers.

    Clients are not modeled: any leader may propose any command, so a deposed leader's command may be proposed again and
    chosen twice. Deduplication is left to the state machine (Paxos Made Moderately Complex, section 2.1). Servers do
    not crash: promises and votes are durable, so the others cannot distinguish a crashed server from a slow one.

    The default has 4,606,549 states; `commands=2` has 22,823,959.
    """

    idea = "Paxos"

    servers = Param(3, minimum=1, maximum=64, doc="servers; any majority of them is a quorum")
    commands = Param(1, minimum=1, maximum=64, doc="commands of clients, numbered from 1; 0 is the no-op")
    instances = Param(2, minimum=1, maximum=64, doc="instances of consensus: the length of the log")
    ballots = Param(2, minimum=1, maximum=64, doc="ballots, numbered from 0")

    majority = servers // 2 + 1
    NO_OP = 0

    class Role(Enum):
        """A server's role in the highest ballot that it knows (Paxos Made Moderately Complex, section 2.3)."""

        FOLLOWER = "follower"
        CANDIDATE = "candidate"
        LEADER = "leader"

    Server = Node(servers)
    Instance = Int(1, instances)
    Command = Int(0, commands)
    Ballot = Int(0, ballots - 1)
    Quorum = Set(Server)
    Vote = Record(bal=Ballot, cmd=Command)

    # Phase 1, once for all instances: a promise carries the server's latest vote in each instance.
    Prepare = Message(bal=Ballot)
    Promise = Message(src=Server, bal=Ballot, votes=Map(Instance, Vote | None))
    # Phase 2, once per instance
    Accept = Message(bal=Ballot, ins=Instance, cmd=Command)
    Accepted = Message(src=Server, bal=Ballot, ins=Instance, cmd=Command)
    # The leader's announcement of a chosen command
    Chosen = Message(ins=Instance, cmd=Command)

    promised = Map(Server, Int(-1, ballots - 1), init=-1, durable=True)
    voted = Map(Server, Map(Instance, Vote | None), init=None, durable=True)
    role = Map(Server, Role, init=Role.FOLLOWER)
    log = Map(Server, Map(Instance, Command | None), init=None)
    network = Network(Prepare, Promise, Accept, Accepted, Chosen)

    properties = [
        instances_agree,
        logs_agree,
        logs_hold_what_is_chosen,
        log_filled,
        gap_filled,
        command_taken_over,
        logs_complete,
    ]
    lemmas = [
        ballots_have_one_owner,
        proposals_follow_phase_1,
        one_proposal_per_ballot,
        votes_are_for_proposals,
        stored_votes_were_proposed,
        stored_votes_are_latest,
        promises_are_kept,
        reported_votes_were_proposed,
        reported_votes_are_latest,
        leaders_take_over_choosable_commands,
        proposed_commands_are_safe,
        announced_commands_are_chosen,
        announcements_agree,
        logged_commands_were_announced,
    ]

    @action(i=Server, b=Ballot)
    def stand(self, i, b):
        """A server starts a new ballot for all instances, and sends the first promise itself (section 3)."""
        require(b > self.promised[i] and self.Prepare(bal=b) not in self.network)
        self.network.send(self.Prepare(bal=b))
        self.promised[i] = b
        self.role[i] = self.Role.CANDIDATE
        self.network.send(self.Promise(src=i, bal=b, votes=self.voted[i]))

    @receive(Prepare, i=Server)
    def promise(self, m, i):
        """A server promises not to vote in a lower ballot, and reports its latest vote in each instance (section 3)."""
        require(m.bal > self.promised[i])
        self.promised[i] = m.bal
        self.role[i] = self.Role.FOLLOWER
        self.network.send(self.Promise(src=i, bal=m.bal, votes=self.voted[i]))

    @action(i=Server, quorum=Quorum)
    def lead(self, i, quorum):
        """A candidate with promises from a quorum becomes leader and takes over unfinished instances (section 3)."""
        require(self.role[i] == self.Role.CANDIDATE and len(quorum) == self.majority)
        require(
            all(any(p.bal == self.promised[i] and p.src == j for p in self.network.of(self.Promise)) for j in quorum)
        )
        self.role[i] = self.Role.LEADER
        for n in self.Instance:
            if self.log[i][n] is None:
                self.take_over(i, quorum, n)

    def take_over(self, i, quorum, n):
        """Propose the latest reported vote in instance n, or a no-op if n is a gap (section 3)."""
        if self.latest(i, quorum, n) >= 0:
            self.propose(i, n, self.reported(i, quorum, n))
        elif self.is_before_another(i, quorum, n):
            self.propose(i, n, self.NO_OP)

    def is_before_another(self, i, quorum, n):
        """Return whether an instance after n is in candidate i's log or has a reported vote."""
        return any(self.log[i][k] is not None or self.latest(i, quorum, k) >= 0 for k in self.Instance if k > n)

    def latest(self, i, quorum, n):
        """Return the highest ballot of a vote that the quorum reports for instance n, or -1."""
        return max(
            (p.votes[n].bal for p in self.network.of(self.Promise) if self.reports(p, i, quorum, n)),
            default=-1,
        )

    def reported(self, i, quorum, n):
        """Return the command of the latest vote that the quorum reports for instance n."""
        latest = self.latest(i, quorum, n)
        return max(
            p.votes[n].cmd
            for p in self.network.of(self.Promise)
            if self.reports(p, i, quorum, n) and p.votes[n].bal == latest
        )

    def reports(self, p, i, quorum, n):
        """Return whether p is a quorum member's promise to candidate i that reports a vote in instance n."""
        return p.bal == self.promised[i] and p.src in quorum and p.votes[n] is not None

    def propose(self, i, n, c):
        """Send leader i's Accept for command c in instance n (phase 2a)."""
        self.network.send(self.Accept(bal=self.promised[i], ins=n, cmd=c))

    @action(i=Server, n=Instance, c=Command)
    def serve(self, i, n, c):
        """A leader proposes a client command in the first free instance (section 3)."""
        require(self.role[i] == self.Role.LEADER and c != self.NO_OP)
        require(self.is_free(i, n) and not any(self.is_free(i, k) for k in self.Instance if k < n))
        self.propose(i, n, c)

    def is_free(self, i, n):
        """Return whether leader i has neither learned nor proposed a command in instance n."""
        return self.log[i][n] is None and not self.proposes(i, n)

    def proposes(self, i, n):
        """Return whether leader i has proposed a command in instance n."""
        return any(a.bal == self.promised[i] and a.ins == n for a in self.network.of(self.Accept))

    @receive(Accept, i=Server)
    def accept(self, m, i):
        """A server votes in an instance unless it has promised a higher ballot (phase 2b)."""
        require(m.bal >= self.promised[i])
        if m.bal > self.promised[i]:
            self.promised[i] = m.bal
            self.role[i] = self.Role.FOLLOWER
        self.voted[i][m.ins] = self.Vote(bal=m.bal, cmd=m.cmd)
        self.network.send(self.Accepted(src=i, bal=m.bal, ins=m.ins, cmd=m.cmd))

    @receive(Accept, i=Server)
    def decide(self, m, i):
        """A leader with votes from a quorum logs the command and announces it as chosen (sections 2.3 and 3)."""
        require(self.role[i] == self.Role.LEADER and m.bal == self.promised[i] and self.log[i][m.ins] is None)
        require(len(self.voters(m)) >= self.majority)
        self.log[i][m.ins] = m.cmd
        self.network.send(self.Chosen(ins=m.ins, cmd=m.cmd))

    def voters(self, m):
        """Return the servers that have voted for the Accept message m."""
        return {v.src for v in self.network.of(self.Accepted) if v.bal == m.bal and v.ins == m.ins and v.cmd == m.cmd}

    @receive(Chosen, i=Server)
    def catch_up(self, m, i):
        """A server learns a chosen command, and need not propose in that instance if it becomes leader (section 3)."""
        require(self.log[i][m.ins] is None)
        self.log[i][m.ins] = m.cmd

    @milestone("command {c} chosen for instance {n} in ballot {b}")
    def chosen(self, n, c):
        """Return whether a quorum has voted for command c in instance n in a single ballot."""
        return any(
            sum(1 for i in self.Server if self.Accepted(src=i, bal=b, ins=n, cmd=c) in self.network) >= self.majority
            for b in self.Ballot
        )


class Rules(MultiPaxos):
    """Multi-Paxos with the rules that its safety rests on as invariants (sections 2.2 and 2.3).

    A mistake breaks one of these rules with fewer servers and ballots than it needs to break agreement.
    """

    properties = [
        *MultiPaxos.properties,
        one_proposal_per_ballot,
        proposed_commands_are_safe,
        votes_are_for_proposals,
        promises_are_kept,
        reported_votes_are_latest,
        announced_commands_are_chosen,
    ]


class RulesWithFallbacks(Rules):
    """The rules, and the part of `reported_votes_are_latest` that is not a design choice.

    Phase 1 may omit the instances that the candidate already knows to be chosen (section 3).
    """

    properties = [*Rules.properties, undecided_votes_are_reported]


class FillsGapsBlindly(MultiPaxos):
    """A new leader fills the gaps in its own log with no-ops, ignoring the votes reported for them.

    A command may be chosen without the leader knowing; phase 1 exists to discover it. The bug appears even with a
    single server, but a gap needs at least two instances.
    """

    properties = [instances_agree, logs_agree, logs_hold_what_is_chosen, log_filled]
    expected = violates(instances_agree, found_at={"instances": 2, "ballots": 2}, hidden_at={"instances": 1})

    def take_over(self, i, quorum, n):
        """Propose a no-op in every instance before the last used one, even if it has votes (violates section 3)."""
        if self.is_before_another(i, quorum, n):
            self.propose(i, n, self.NO_OP)
        elif self.latest(i, quorum, n) >= 0:
            self.propose(i, n, self.reported(i, quorum, n))


class CountsStaleVotes(MultiPaxos):
    """A leader counts all votes in an instance, regardless of their ballot.

    This happens when replies are matched by instance alone: a late reply to a deposed leader counts for the new leader,
    whose command may differ. Within one ballot, all votes in an instance are for the same command.
    """

    properties = [instances_agree, logs_agree, log_filled]
    expected = violates(
        logs_agree, found_at={"instances": 1, "commands": 2, "ballots": 2}, hidden_at={"commands": 2, "ballots": 1}
    )

    def voters(self, m):
        """Return the servers that have voted in the instance in any ballot (violates section 2.3)."""
        return {v.src for v in self.network.of(self.Accepted) if v.ins == m.ins}
