"""The liveness properties of `raft-full`. They apply to the stable period of `raft_full.progress`.

Each has the form "again and again, the goal is reached or no majority is up". A counterexample is therefore an
execution in which a majority stays up, and the goal is never reached again.
"""

from __future__ import annotations

from typing import Any

from quorate import always_eventually, milestone, reachable
from quorate_invariants.raft_full.safety import is_quorum


@always_eventually
def leader_is_elected(m: Any) -> bool:
    """A majority elects a leader (3.4)."""
    return is_excused(m) or any(is_leader(m, i) for i in m.Server)


@always_eventually
def new_entry_is_committed(m: Any) -> bool:
    """A new command is committed on every member that is up (3.5)."""
    return is_excused(m) or any(has_replicated_new_entry(m, i) for i in m.Server)


@always_eventually
def change_finishes(m: Any) -> bool:
    """A membership change ends with a committed configuration that is not joint, and includes its leader (4).

    If all servers are up, every further change is also accepted.
    """
    all_accepted = m.membership == m.Membership.FIXED or m.changed == m.changes or len(m.down) > 0
    return is_excused(m) or (all_accepted and any(has_final_config(m, i) for i in m.Server))


@always_eventually
def transfer_finishes(m: Any) -> bool:
    """The target of a transfer is elected. A transfer that began during the faults may be aborted instead (3.10)."""
    return is_excused(m) or (m.successor is None and all(m.transfer_target[i] is None for i in m.Server))


@always_eventually
def read_is_answered(m: Any) -> bool:
    """The leader accepts reads, and can answer them (6.4)."""
    none_pending = all(m.may_answer_read(i) for i in m.Server if m.read_id[i] > 0 and has_quorum_up(m, i))
    return is_excused(m) or (m.reads_begun == m.reads and none_pending)


@always_eventually
def isolated_leader_steps_down(m: Any) -> bool:
    """With CheckQuorum, a leader that cannot reach a quorum steps down (6.2)."""
    return not (m.check_quorum and m.is_stable) or all(has_quorum_up(m, i) for i in m.Server if is_leader(m, i))


@reachable
def cluster_recovers(m: Any) -> bool:
    """Some execution has a stable period with a majority, so the other properties are not vacuous."""
    return has_majority(m) and any(has_replicated_new_entry(m, i) for i in m.Server)


def is_leader(m: Any, i: Any) -> bool:
    """Return True if server i is a leader."""
    return m.role[i] == m.Role.LEADER


def has_quorum_up(m: Any, i: Any) -> bool:
    """Return True if the servers that are up are a quorum of i's configuration."""
    return is_quorum(m.config[i], {j for j in m.Server if j not in m.down})


@milestone("stable with a majority up")
def has_majority(m: Any) -> bool:
    """Return True in the stable period if a majority is up.

    Servers may disagree about the configuration. Those of the leaders and of the most up-to-date logs count.
    """
    up = {i for i in m.Server if i not in m.down}
    behind = {i for i in up for j in up if log_rank(m, i) < log_rank(m, j)}
    stranded = {i for i in up if not has_quorum_up(m, i)}
    return m.is_stable and len(up) > 0 and all(i in behind and not is_leader(m, i) for i in stranded)


def log_rank(m: Any, i: Any) -> tuple[int, int]:
    """Return the last term and the last index of a log. The more up-to-date log has the greater pair (3.6.1)."""
    return (max((entry.term for entry in m.log[i]), default=0), len(m.log[i]))


def has_replicated_new_entry(m: Any, i: Any) -> bool:
    """Return True if leader i has accepted a new command, and every member that is up has committed its whole log."""
    config = m.config[i]
    members = config.voters | config.outgoing | config.learners | {i}
    return i in m.has_new_entry and all(m.commit_index[j] == len(m.log[i]) for j in members if j not in m.down)


def has_final_config(m: Any, i: Any) -> bool:
    """Return True for a leader that has committed its whole log, and votes in a configuration that is not joint."""
    config = m.config[i]
    return is_leader(m, i) and m.commit_index[i] == len(m.log[i]) and i in config.voters and not config.outgoing


def is_excused(m: Any) -> bool:
    """Return True if the faults prevent progress. A configuration without voters is the protocol's own doing."""
    return not has_majority(m) and all(len(m.config[i].voters) > 0 for i in m.Server if i not in m.down)
