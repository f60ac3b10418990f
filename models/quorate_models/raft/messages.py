"""Raft with elections, log replication, state machines, crashes and delayed AppendEntries calls (Ongaro & Ousterhout,
"In Search of an Understandable Consensus Algorithm", 2014).
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Network, Param, receive, within
from quorate_invariants import raft_witnesses
from quorate_invariants.raft import (
    commit_monotone,
    election_safety,
    leader_append_only,
    leader_completeness,
    leader_elected,
    log_matching,
    match_monotone,
    one_vote_per_term,
    state_machine_safety,
)
from quorate_invariants.raft_clients import (
    acknowledged_durable,
    applied_is_committed,
    machines_agree,
    write_acknowledged,
)
from quorate_invariants.raft_witnesses import logs_conflict
from quorate_models.raft.history import TermHistory
from quorate_models.raft.replication import Replication


class Order(Enum):
    """The delivery order of messages between two servers."""

    ANY = "any"
    FIFO = "fifo"


class Raft(TermHistory):
    """Servers elect a leader, which replicates a log of client requests to their state machines.

    The model is built in layers that can be read separately: `elections`, `replication`, `state_machine`, and here the
    network. AppendEntries calls are delayed, lost, retried and, unless the order is fifo, reordered. A response arrives
    in the same step as its call or is lost: a delayed one would carry only what the leader could have learned earlier,
    or a stale term. With in_flight=0 a call is one step, which suffices for election and commitment bugs.

    The default has 3.6 M states, or 1.8 M with values=1. With one value, max_log=2 with in_flight=1 has 4.2 M;
    max_log=2 with max_term=4, in_flight=0 and crashes=0 has 5.4 M; servers=4 with in_flight=1 and crashes=0 has 1.9 M;
    max_log=2 with in_flight=2 and crashes=0 has more than 20 M.
    """

    idea = "Raft"

    # With one value, entries of the same index and term are equal, so `log_matching` could not fail.
    values = Param(2, minimum=1, maximum=16, doc="different client requests")
    in_flight = Param(2, minimum=0, maximum=8, doc="AppendEntries calls in flight at once; with 0 a call is atomic")
    order = Param(Order.ANY, doc="whether calls on a link arrive in the order in which they were sent (fifo)")

    network = Network(Replication.AppendEntries, order=order, duplicates=False, loss=True, capacity=in_flight)

    properties = [
        election_safety,
        leader_append_only,
        log_matching,
        leader_completeness,
        state_machine_safety,
        machines_agree,
        applied_is_committed,
        one_vote_per_term,
        commit_monotone,
        match_monotone,
        acknowledged_durable,
        leader_elected,
        write_acknowledged,
        *raft_witnesses.OF_ALL_LAYERS,
        logs_conflict,
    ]

    def transmit(self, m):
        """Send the call, within the `in_flight` bound; deliver it at once if the bound is 0."""
        if self.in_flight == 0:
            super().transmit(m)
        else:
            within(len(self.network) < self.in_flight)
            self.network.send(m)

    @receive(Replication.AppendEntries, answered=Bool())
    def receive_append_entries(self, m, answered):
        """A server receives a possibly delayed AppendEntries; its response is delivered or lost (5.3, 5.5)."""
        self.on_append_entries(m, answered)
