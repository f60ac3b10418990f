"""The Redis Cluster failure detector: from a timeout at one node to a majority decision (Redis Cluster Specification,
"Failure detection" and "Heartbeat and gossip messages").
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Int, Map, Model, Node, Param, Set, action, require, violates
from quorate_invariants.redis_failure_detector import (
    fail_by_recent_majority,
    fail_needs_reports,
    flags_follow_reachability,
    marked_fail,
    marked_in_error,
    reports_are_genuine,
    right_view_in_the_end,
    target_never_flags_itself,
    time_can_pass,
)


class RedisFailureDetector(Model):
    """The nodes of a cluster monitor one primary, n1, which may crash; the network may partition.

    A heartbeat is one step, and only its gossip about n1 is modeled. Time advances in units of NODE_TIMEOUT, and only
    after every node has heard from every node it can reach, because nodes ping each other within half a NODE_TIMEOUT.
    Ages saturate at `expired`, which keeps the state space finite.

    The agreement is weak, as the specification says: reports are collected over a time window, so a node may mark n1 as
    FAIL after the reporters have cleared their flags or become unreachable.

    Four primaries and two partitions give 979,622 states; five primaries give tens of millions.
    """

    idea = "Redis Cluster"

    primaries = Param(3, minimum=1, maximum=8, doc="primaries, the watched one included: their majority decides")
    replicas = Param(0, minimum=0, maximum=8, doc="other nodes, which watch too, but do not count")
    validity = Param(2, minimum=1, maximum=8, doc="validity of a failure report, in NODE_TIMEOUTs")
    crashes = Param(1, minimum=0, maximum=1, doc="whether the watched node may crash")
    partitions = Param(1, minimum=0, maximum=8, doc="maximum number of partitions")
    fail_messages = Param(True, doc="whether FAIL messages arrive; without them each node must find out by gossip")

    majority = primaries // 2 + 1
    nodes = primaries + replicas
    expired = validity + 1

    class Flag(Enum):
        """A node's view of n1: reachable, possibly failed, or failed ("Failure detection")."""

        OK = "ok"
        PFAIL = "PFAIL"
        FAIL = "FAIL"

    N = Node(nodes, symmetric=False)
    Age = Int(0, expired)

    flag = Map(N, Flag, init=Flag.OK)
    # Age of node j's last failure report at node i, in NODE_TIMEOUTs; `expired` means too old or never received
    report_age = Map(N, Map(N, Age), init=expired)
    # History variable for the properties: time since the node last had n1 flagged
    flagged_age = Map(N, Age, init=expired)

    crashed = Bool(init=False)
    # The nodes that are partitioned from the others
    parted = Set(N, init=set())
    splits = Int(0, partitions, init=0)

    properties = [fail_by_recent_majority, marked_fail, right_view_in_the_end, marked_in_error]

    def observes(self, i):
        """Return whether node i monitors n1."""
        return i.index > 0

    def is_primary(self, i):
        """Return whether node i is a primary ("Failure detection": the majority of masters)."""
        return i.index < self.primaries

    def reaches(self, i, j):
        """Return whether the network carries messages from node i to node j, and j is up."""
        return (i in self.parted) == (j in self.parted) and (self.observes(j) or not self.crashed)

    def flagged_lately(self, i):
        """Return whether node i is a primary that had n1 flagged within the validity period of a report."""
        return self.observes(i) and self.is_primary(i) and self.flagged_age[i] < self.expired

    @action()
    def crash(self):
        """The monitored node crashes permanently."""
        require(self.crashes > 0 and not self.crashed)
        self.crashed = True

    @action(side=Set(N))
    def part(self, side):
        """The network partitions: some nodes other than n1 lose contact with the rest."""
        require(len(self.parted) == 0 and self.splits < self.partitions)
        require(len(side) > 0 and all(self.observes(i) for i in side))
        self.splits += 1
        self.parted = side

    @action(fair="weak")
    def heal(self):
        """The partition heals."""
        require(len(self.parted) > 0)
        self.parted = set()

    @action(fair="weak", fair_per=("i",), i=N)
    def time_out(self, i):
        """A node flags n1 as PFAIL after a ping goes unanswered for NODE_TIMEOUT ("Failure detection", PFAIL flag)."""
        require(self.observes(i) and self.flag[i] == self.Flag.OK and not self.may_hear(i))
        self.flag[i] = self.Flag.PFAIL
        self.flagged_age[i] = 0

    @action(fair="weak", fair_per=("i",), i=N)
    def hear(self, i):
        """A node receives a pong from n1 and clears its flag. Redis clears FAIL at once if n1 serves no slots, and
        otherwise after a long time without a promotion ("Failure detection", FAIL flag).
        """
        require(self.observes(i) and self.may_clear(i) and self.may_hear(i))
        self.flag[i] = self.Flag.OK

    def may_hear(self, i):
        """Return whether n1 responds to a ping from node i."""
        return any(self.reaches(i, j) for j in self.N if not self.observes(j))

    def may_clear(self, i):
        """Return whether node i has a flag that a pong clears."""
        return self.flag[i] != self.Flag.OK

    @action(fair="weak", fair_per=("i", "j"), i=N, j=N)
    def heartbeat(self, i, j):
        """Node i gossips its view of n1 to node j in a heartbeat ("Heartbeat packet content")."""
        require(i != j and self.observes(i) and self.observes(j) and self.reaches(i, j))
        if self.counts(i):
            self.report_age[j][i] = 0 if self.flag[i] != self.Flag.OK else self.expired

    def counts(self, i):
        """Return whether node i's reports count: only a primary's do ("Failure detection": the majority of masters)."""
        return self.is_primary(i)

    def opinions(self, j):
        """Return the number of valid reports at node j, including its own if it counts."""
        reports = sum(1 for i in self.N if self.report_age[j][i] < self.expired)
        return reports + (1 if self.counts(j) else 0)

    def quorum(self, j):
        """Return the number of reports needed for FAIL: a majority of all primaries, including n1."""
        return self.majority

    @action(fair="weak", fair_per=("j",), j=N)
    def mark_fail(self, j):
        """A node with PFAIL and enough valid reports marks n1 as FAIL, and its FAIL message makes every reachable node
        do the same ("Failure detection", FAIL flag).
        """
        require(self.flag[j] == self.Flag.PFAIL and self.opinions(j) >= self.quorum(j))
        for k in self.N:
            if k == j or (self.fail_messages and self.observes(k) and self.reaches(j, k)):
                self.flag[k] = self.Flag.FAIL
                self.flagged_age[k] = 0

    @action()
    def pass_time(self):
        """One NODE_TIMEOUT passes, after all connected nodes have gossiped ("Heartbeat and gossip messages")."""
        require(
            all(
                self.report_age[j][i] == (0 if self.flag[i] != self.Flag.OK else self.expired)
                for i in self.N
                for j in self.N
                if i != j and self.observes(i) and self.observes(j) and self.reaches(i, j) and self.counts(i)
            )
        )
        for i in self.N:
            if self.flag[i] == self.Flag.OK:
                self.flagged_age[i] = min(self.flagged_age[i] + 1, self.expired)
            for j in self.N:
                self.report_age[i][j] = self.older(self.report_age[i][j])

    def older(self, age):
        """Return the age of a report after another NODE_TIMEOUT."""
        return min(age + 1, self.expired)


class Rules(RedisFailureDetector):
    """The failure detector with properties for the specification's rules on flags and reports.

    They count the majority and the validity period themselves, so they also detect an error in `majority` or `expired`.
    """

    properties = [
        *RedisFailureDetector.properties,
        fail_needs_reports,
        reports_are_genuine,
        target_never_flags_itself,
        flags_follow_reachability,
        time_can_pass,
    ]


class MajorityOfTheReachable(RedisFailureDetector):
    """A node requires a majority of only the reachable primaries, instead of all primaries.

    An isolated primary reaches only itself, so its own report is a majority and it marks all others as FAIL.
    """

    expected = violates(fail_by_recent_majority, found_at={"partitions": 1}, hidden_at={"partitions": 0})

    def quorum(self, j):
        """Return a majority of the primaries that node j reaches (violates "Failure detection")."""
        return sum(1 for i in self.N if self.is_primary(i) and self.reaches(j, i)) // 2 + 1


class ReplicasCount(RedisFailureDetector):
    """Failure reports from replicas count toward the majority of primaries.

    A group of replicas can then mark a primary as FAIL although most primaries reach it.
    """

    replicas = Param(1, minimum=0, maximum=8, doc="other nodes, which watch too")

    expected = violates(fail_by_recent_majority, found_at={"replicas": 1}, hidden_at={"replicas": 0})

    def counts(self, i):
        """Count every node's report (violates "Failure detection": the majority of masters)."""
        return True


class ReportsNeverExpire(RedisFailureDetector):
    """A failure report stays valid until its sender retracts it.

    A partitioned sender cannot retract. Its report of a past failure then combines with another node's report of a new
    network failure, although a majority never suspected n1 within one validity period.
    """

    expected = violates(fail_by_recent_majority, found_at={"partitions": 2}, hidden_at={"partitions": 1})

    def older(self, age):
        """Never age a report (violates "Failure detection": within NODE_TIMEOUT * FAIL_REPORT_VALIDITY_MULT)."""
        return age


class FailForEver(RedisFailureDetector):
    """The FAIL flag is never cleared, a possible misreading of "mostly one way".

    A primary marked as FAIL during a partition stays unused after it heals, although no replica has replaced it.
    """

    expected = violates(right_view_in_the_end, found_at={"partitions": 1}, hidden_at={"partitions": 0})

    def may_clear(self, i):
        """Clear only PFAIL (violates "Failure detection", FAIL flag)."""
        return self.flag[i] == self.Flag.PFAIL
