"""Raft's safety properties over a whole execution (Ongaro, "Consensus: Bridging Theory and Practice", 2014).

The first five come from figure 3.2. They read the record that `raft_full.safety` keeps of each term: `elected`,
`leader_log` and `committed`. A leader that has crashed or stepped down, and an entry that has been overwritten,
therefore still count.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, milestone, step_invariant


@invariant
def election_safety(m: Any) -> bool:
    """At most one leader can be elected in a given term (3.4)."""
    return not any(
        i != j and was_elected(m, i, t) and was_elected(m, j, t) for t in m.Term for i in m.Server for j in m.Server
    )


@step_invariant
def leader_append_only(old: Any, new: Any) -> bool:
    """A leader never overwrites or deletes entries in its log (3.5), even if it is elected again in the same term."""
    logs_only_grow = all(is_prefix(old.leader_log[t], new.leader_log[t]) for t in new.Term)
    return logs_only_grow and all(
        new.log[i] == new.leader_log[new.current_term[i]] for i in new.Server if new.role[i] == new.Role.LEADER
    )


@invariant
@milestone("{i} has entry {k + 1} of term {m.log[i][k].term}")
def log_matching(m: Any) -> bool:
    """Any two logs that ever have an entry with the same index and term are identical up to that entry (3.5).

    Each log is compared with the log of the leader that created the entry, which only grows.
    """
    return all(
        m.log[i][: k + 1] == m.leader_log[m.log[i][k].term][: k + 1] for i in m.Server for k in range(len(m.log[i]))
    )


@invariant
@milestone("entry {m.committed[t]} is committed in term {t}")
def leader_completeness(m: Any) -> bool:
    """An entry that is committed in a term is in the log of the leader of every higher term (3.6)."""
    return all(
        is_prefix(committed_entries(m, t), m.leader_log[u]) for t in m.Term for u in m.Term if t < u and m.elected[u]
    )


@invariant
@milestone("{i} has applied entry {m.commit_index[i]}")
def state_machine_safety(m: Any) -> bool:
    """No two servers ever apply different entries at the same index (3.6.3).

    Each server applies only what some leader has committed, and the leaders' commitments agree.
    """
    servers_follow_leaders = all(
        any(m.commit_index[i] <= m.committed[t] and agree(m.log[i], m.leader_log[t], m.commit_index[i]) for t in m.Term)
        for i in m.Server
        if m.commit_index[i] > 0
    )
    return servers_follow_leaders and all(
        agree(m.leader_log[t], m.leader_log[u], min(m.committed[t], m.committed[u]))
        for t in m.Term
        for u in m.Term
        if t < u
    )


@invariant
@milestone("{i} may answer a read at index {m.read_index[i]}")
def no_stale_read(m: Any) -> bool:
    """A read reflects every entry that was committed when the read began (6.4)."""
    return all(m.read_index[i] >= m.read_must_see[i] for i in m.Server if m.may_answer_read(i))


@invariant
@milestone("entry {m.committed[t]} is committed in term {t}")
def no_acknowledged_write_lost(m: Any) -> bool:
    """Committed entries stay on enough disks to survive a crash of all servers (3.8).

    The servers that lack them are no quorum of the last committed configuration, so they cannot elect a leader.
    """
    return all(
        not is_quorum(config_of(m, committed_entries(m, t)), {j for j in m.Server if not has_on_disk(m, j, t)})
        for t in m.Term
        if m.committed[t] > 0 and all(m.committed[u] <= m.committed[t] for u in m.Term)
    )


@milestone("{i} is elected in term {t}")
def was_elected(m: Any, i: Any, t: int) -> bool:
    """Return True if server i has won the election of term t."""
    return i in m.elected[t]


def is_prefix(entries: Any, log: Any) -> bool:
    """Return True if the log starts with these entries."""
    return log[: len(entries)] == entries


def agree(log: Any, other: Any, n: int) -> bool:
    """Return True if two logs are identical up to index n."""
    return log[:n] == other[:n]


def committed_entries(m: Any, t: int) -> Any:
    """Return the entries that the leader of term t has committed."""
    return m.leader_log[t][: m.committed[t]]


def has_on_disk(m: Any, j: Any, t: int) -> bool:
    """Return True if server j's disk has the entries that the leader of term t has committed."""
    return m.committed[t] <= m.disk_index[j] and agree(m.log[j], m.leader_log[t], m.committed[t])


def config_of(m: Any, entries: Any) -> Any:
    """Return the configuration that is in effect after these entries."""
    latest = max((k + 1 for k in range(len(entries)) if entries[k].config is not None), default=0)
    return entries[latest - 1].config if latest > 0 else m.first_config


def is_quorum(config: Any, group: Any) -> bool:
    """Return True if the group has a majority of the voters, and of any outgoing voters.

    The properties do not call the model's own test, which an edit may have broken.
    """
    return is_majority(group, config.voters) and (not config.outgoing or is_majority(group, config.outgoing))


def is_majority(group: Any, voters: Any) -> bool:
    """Return True if the group includes more than half of these voters."""
    return 2 * len(group & voters) > len(voters)
