"""Progress of `raft-full`: the cluster recovers from any bounded period of faults. The suite checks `recovery.py`.

An execution has two periods. In the first, anything can happen, up to `fault_terms` terms and `fault_entries` entries.
`stabilize` starts the second, which has the timing that Raft needs for availability (3.9):

* Messages arrive at once. Servers that have shut down stay down, and no other server crashes.
* A server times out only if it has no working leader, and every election in progress has asked all its voters.
* Each server in turn has the shortest timeout, for `attempts` elections in a row. Randomized timeouts eventually give
  every server such a streak.

`max_term` and `max_log` only leave room for the recovery. If they are too low, the verdict is inconclusive.
"""

from __future__ import annotations

from quorate import Bool, Bound, Int, Map, Network, Option, Param, Set, action, receive, require, strong, weak
from quorate_invariants.raft_full import progress
from quorate_models.raft_full.protocol import Protocol, Role


class Progress(Protocol):
    """After any bounded period of faults, a majority elects a leader and serves requests again."""

    idea = "Raft"

    fault_terms = Param(2, minimum=0, doc="highest term before the network becomes reliable")
    fault_entries = Param(1, minimum=0, doc="entries per log before the network becomes reliable")
    attempts = Param(3, minimum=1, maximum=16, doc="elections in a row that a server may need in order to win")
    max_term = Bound(15, minimum=1, doc="highest term, including the recovery")
    max_log = Bound(3, minimum=0, doc="entries per log, including the recovery")
    late = Bound(0, minimum=0, doc="messages that are delayed at the same time, until the network becomes reliable")

    # Unlike `loss=True`, the handler `lose` can be switched off.
    network = Network(Protocol.Request | Protocol.Reply, duplicates=False, capacity=late + 1, late=late)

    is_stable = Bool(init=False)
    down = Set(Protocol.Server, init=set())
    # The servers that each server has called since its election timer started
    contacted = Map(Protocol.Server, Set(Protocol.Server), init=set())
    # The server whose turn it is to time out, how often it has done so, and all servers that have had a turn
    turn = Option(Protocol.Server, init=None)
    attempted = Int(0, attempts, init=0)
    timed_out = Set(Protocol.Server, init=set())
    # The leaders that have accepted a new command in the stable period
    has_new_entry = Set(Protocol.Server, init=set())
    # The stable period has at most one transfer. `successor` is its target until that is elected.
    has_transferred = Bool(init=False)
    successor = Option(Protocol.Server, init=None)

    properties = [
        progress.leader_is_elected,
        progress.new_entry_is_committed,
        progress.change_finishes,
        progress.transfer_finishes,
        progress.read_is_answered,
        progress.isolated_leader_steps_down,
        progress.cluster_recovers,
    ]

    # Fairness is strong because an action has to wait while a message is in transit.
    fairness = [
        weak(
            "handle_request_vote",
            "handle_request_vote_reply",
            "handle_append_entries",
            "handle_append_entries_reply",
            "handle_timeout_now",
            "handle_install_snapshot",
            "handle_heartbeat",
            "handle_heartbeat_reply",
            "handle_pre_vote",
            "handle_pre_vote_reply",
        ),
        strong("append_entries", "install_snapshot", per="j"),
        strong("heartbeat", per="j"),
        strong("timeout_now"),
        strong("leader_time_out", per="i"),
        # These can happen only finitely often in the stable period, so none can starve another.
        strong(
            "time_out",
            "request_vote",
            "request_pre_vote",
            "miss_heartbeats",
            "client_request",
            "advance_commit_index",
            "flush",
            "abort_transfer",
            "add_server",
            "remove_server",
            "add_learner",
            "enter_joint",
            "leave_joint",
            "retire",
            "begin_read",
        ),
    ]

    diagram_variables = ["current_term", "role", "log", "commit_index"]

    @action(i=Protocol.Server)
    def shut_down(self, i):
        """A server crashes for good, just before the stable period. Erasing its state makes the search smaller."""
        require(not self.is_stable and len(self.network) == 0 and i not in self.down)
        self.down.add(i)
        self.disk_term[i] = 0
        self.disk_vote[i] = None
        self.disk_index[i] = 0
        self.snapshot_index[i] = 0
        self.restart(i)

    @action()
    def stabilize(self):
        """The last late message has arrived or is lost, and the network becomes reliable."""
        require(not self.is_stable and len(self.network) == 0)
        self.is_stable = True
        # Without a majority, only the CheckQuorum property applies.
        require(progress.has_majority(self) or self.check_quorum)

    def wait_for_network(self):
        """Guard an action until the messages that are not late have arrived. Every action but a handler calls this."""
        if self.is_stable:
            require(len(self.network) == 0)
        else:
            require(len(self.network) <= self.late and not self.down)

    def only_during_faults(self):
        """Guard an action that the stable period does not have."""
        require(not self.is_stable)
        self.wait_for_network()

    # -- The network

    def send(self, m):
        """Send a message, unless its receiver is down."""
        if isinstance(m, self.Request):
            self.wait_for_network()
            if self.is_stable and not isinstance(m, self.TimeoutNow):
                self.schedule_call(m.src, m.dst)
        if m.dst not in self.down:
            super().send(m)

    def schedule_call(self, i, j):
        """Guard and record a request of the stable period.

        A candidate asks each voter once. Of two leaders, the older one calls first, until it is deposed. Fairness per
        receiver then suffices, and unlike fairness per pair of servers it permits symmetry reduction.
        """
        if self.role[i] == Role.LEADER:
            callers = {k for k in self.Server if self.role[k] == Role.LEADER and self.is_peer(k, j)}
            require(all(self.current_term[i] <= self.current_term[k] for k in callers))
        else:
            require(j not in self.contacted[i])
        if self.role[i] != Role.LEADER or self.check_quorum:
            self.contacted[i].add(j)

    def duplicate(self, m):
        """The network duplicates a message."""
        require(not self.is_stable and len(self.network) < self.late)
        super().duplicate(m)

    @receive(Protocol.Request | Protocol.Reply)
    def lose(self, m):
        """The network loses a message."""
        require(not self.is_stable)

    # -- Timeouts

    def time_out(self, i):
        """A server's election timeout elapses."""
        self.wait_for_network()
        if self.is_stable:
            require(i not in self.down and not self.is_led(i))
            require(all(self.is_waiting(j) for j in self.Server if not self.is_led(j)))
            self.take_turn(i)
        else:
            require(self.current_term[i] < self.fault_terms)
        super().time_out(i)

    def is_led(self, j):
        """Return True if a leader sends heartbeats to j. A removed server is assumed not to depose a working leader."""
        return any(
            j == i or self.is_peer(i, j) or progress.has_quorum_up(self, i)
            for i in self.Server
            if self.role[i] == Role.LEADER
        )

    def is_waiting(self, i):
        """Return True if the minimum election timeout has elapsed on i, and any campaign of i has asked every voter."""
        is_campaigning = self.role[i] in (Role.PRE_CANDIDATE, Role.CANDIDATE)
        has_asked_all = all(j in self.contacted[i] for j in self.Server if j != i and self.is_voter(i, j))
        return not self.hears_leader[i] and (has_asked_all or not is_campaigning)

    def take_turn(self, i):
        """Count a timeout of the server whose turn it is. Another server's turn starts when that turn is over."""
        if self.turn != i:
            require(i not in self.timed_out and self.is_turn_over())
            self.turn = i
            self.attempted = 0
            self.timed_out.add(i)
        require(self.attempted < self.attempts)
        self.attempted += 1

    def is_turn_over(self):
        """Return True unless the server whose turn it is can time out again."""
        i = self.turn
        return i is None or self.attempted == self.attempts or self.is_led(i) or not self.may_campaign(i)

    def start_election(self, i):
        """Start a new term, within the bound of the period of faults."""
        require(self.is_stable or self.current_term[i] < self.fault_terms)
        super().start_election(i)

    def become(self, i, role):
        """Also restart the election timer."""
        super().become(i, role)
        self.contacted[i] = set()
        self.has_new_entry.discard(i)
        if role == Role.LEADER and self.successor == i:
            self.successor = None

    def miss_heartbeats(self, i):
        """The minimum election timeout elapses without a message from the leader."""
        self.wait_for_network()
        require(not self.is_stable or not self.is_led(i))
        super().miss_heartbeats(i)

    def leader_time_out(self, i):
        """A leader checks for responses from a quorum. In the stable period, it has called every member by then."""
        self.wait_for_network()
        require(not self.is_stable or all(j in self.contacted[i] for j in self.Server if self.is_peer(i, j)))
        self.contacted[i] = set()
        super().leader_time_out(i)

    def abort_transfer(self, i):
        """The leader gives up a transfer, unless that began in the stable period."""
        self.wait_for_network()
        require(self.successor is None)
        super().abort_transfer(i)

    # -- Clients and administrators

    def client_request(self, i, v):
        """The leader appends a command. In the stable period it gets one, once every member has reached its term."""
        if self.is_stable:
            require(i not in self.has_new_entry and self.is_established(i))
            self.has_new_entry.add(i)
            # The election has succeeded, so every server gets another turn in a later one.
            self.turn = None
            self.attempted = 0
            self.timed_out = set()
        super().client_request(i, v)

    def is_established(self, i):
        """Return True if no member can depose the leader. An earlier request would need more room in the log."""
        members = {j for j in self.Server if self.is_peer(i, j) and j not in self.down}
        return progress.has_quorum_up(self, i) and all(self.current_term[j] == self.current_term[i] for j in members)

    def append_entry(self, i, entry):
        """Append an entry, within the bound of the period of faults."""
        self.wait_for_network()
        require(self.is_stable or len(self.log[i]) < self.fault_entries)
        super().append_entry(i, entry)

    def wait_for_recovery(self, i):
        """Guard a request until the new command is committed, so that the search has fewer interleavings."""
        self.wait_for_network()
        require(not self.is_stable or progress.has_replicated_new_entry(self, i))

    def transfer_leadership(self, i, j):
        """The leader chooses a successor."""
        self.wait_for_recovery(i)
        if self.is_stable:
            require(not self.has_transferred and j not in self.down and self.is_voter(i, i))
            self.has_transferred = True
            self.successor = j
        super().transfer_leadership(i, j)

    def accept_change(self, i):
        """Accept an administrator's request for a change."""
        self.wait_for_recovery(i)
        super().accept_change(i)

    def begin_read(self, i):
        """The leader saves its commit index for a new read."""
        self.wait_for_recovery(i)
        super().begin_read(i)

    # -- The servers' other actions

    def append_entries(self, i, j, last):
        """The leader sends entries from nextIndex: in the stable period, all of them."""
        require(not self.is_stable or last == len(self.log[i]))
        super().append_entries(i, j, last)

    def advance_commit_index(self, i, n):
        """The leader commits an entry that a quorum has on disk."""
        self.wait_for_network()
        super().advance_commit_index(i, n)

    def flush(self, i):
        """A server's pending writes reach its disk."""
        self.wait_for_network()
        super().flush(i)

    def retire(self, i):
        """A leader that has removed itself steps down."""
        self.wait_for_network()
        super().retire(i)

    def crash(self, i):
        """A server crashes and restarts."""
        self.only_during_faults()
        super().crash(i)

    def take_snapshot(self, i, n):
        """A server compacts its log."""
        self.only_during_faults()
        super().take_snapshot(i, n)
