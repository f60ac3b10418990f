"""Reachability properties that show that a search of `raft-full` exercises each feature that is switched on.

A property is reported as not applicable if its feature is off, or if the bounds are too small for its witness.
"""

from __future__ import annotations

from typing import Any

from quorate import reachable
from quorate_invariants.raft_full.rules import is_leader
from quorate_invariants.raft_full.safety import committed_entries, config_of


@reachable
def last_term_has_leader(m: Any) -> bool:
    """A leader is elected in the highest term."""
    return m.servers == 1 or len(m.elected[m.max_term]) > 0


@reachable
def follower_commits(m: Any) -> bool:
    """A server that has never led applies a full log."""
    return cannot_replicate(m) or any(
        m.commit_index[i] == m.max_log and all(i not in m.elected[t] for t in m.Term) for i in m.Server
    )


@reachable
def leader_after_crash(m: Any) -> bool:
    """Some server leads after a crash."""
    return m.crashes == 0 or (m.crashed > 0 and any(is_leader(m, i) for i in m.Server))


@reachable
def replicated_before_sync(m: Any) -> bool:
    """A follower has acknowledged an entry that is not yet on the leader's disk."""
    return (
        not m.async_disk
        or cannot_replicate(m)
        or any(m.match_index[i][j] > m.disk_index[i] for i in m.Server for j in m.Server)
    )


@reachable
def transfer_requested(m: Any) -> bool:
    """A leader has sent TimeoutNow."""
    return not m.transfer or m.servers == 1 or any(True for _ in m.network.of(m.TimeoutNow))


@reachable
def change_committed(m: Any) -> bool:
    """A change of the voters is complete. That takes two entries."""
    return (
        m.membership == m.Membership.FIXED
        or m.changes == 0
        or m.servers == 1
        or m.max_log < 2
        or any(has_new_voters(m, config_of(m, committed_entries(m, t))) for t in m.Term)
    )


@reachable
def learner_commits(m: Any) -> bool:
    """A learner applies an entry."""
    return (
        not m.learners
        or cannot_replicate(m)
        or any(i in m.config[i].learners and m.commit_index[i] > 0 for i in m.Server)
    )


@reachable
def snapshot_sent(m: Any) -> bool:
    """A leader has sent a snapshot to a server that lacks its entries."""
    return (
        not m.snapshots
        or m.max_log == 0
        or m.servers < 3
        or any(len(request.data) > len(m.log[request.dst]) for request in m.network.of(m.InstallSnapshot))
    )


@reachable
def leader_steps_down(m: Any) -> bool:
    """A leader has stepped down in its own term, without a crash."""
    return (
        not m.check_quorum
        or m.servers == 1
        or (m.crashed == 0 and any(i in m.elected[m.current_term[i]] and not is_leader(m, i) for i in m.Server))
    )


@reachable
def read_answered(m: Any) -> bool:
    """A leader may answer the last read."""
    return m.reads == 0 or m.max_log == 0 or any(m.read_id[i] == m.reads and m.may_answer_read(i) for i in m.Server)


@reachable
def pre_vote_granted(m: Any) -> bool:
    """A server has granted a pre-vote."""
    return not m.pre_vote or m.servers == 1 or any(reply.vote_granted for reply in m.network.of(m.PreVoteReply))


def cannot_replicate(m: Any) -> bool:
    """Return True if the bounds allow no entry or no follower."""
    return m.max_log == 0 or m.servers == 1


def has_new_voters(m: Any, config: Any) -> bool:
    """Return True for a configuration that is not joint, and whose voters differ from the first ones."""
    return not config.outgoing and config.voters != m.first_config.voters
