"""Raft's local rules as invariants (Ongaro, "Consensus: Bridging Theory and Practice", 2014; numbers are its sections).

A bug breaks one of these rules many steps before it breaks a property of `safety`, so smaller bounds expose it. The
rules read the model's variables, and not its helper methods, which an edit may have broken. They prefer slices to
indexes, because a lookup that might fail inside a quantifier over servers disables symmetry reduction.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, step_invariant
from quorate_invariants.raft_full.safety import agree, is_quorum

# -- Terms and elections


@step_invariant
def terms_and_votes_persist(old: Any, new: Any) -> bool:
    """A term never decreases and its vote never changes, except that a crash restores those on disk (3.8)."""
    return all(
        succeeds(new.disk_term[i], new.disk_vote[i], old.disk_term[i], old.disk_vote[i])
        and succeeds(new.current_term[i], new.voted_for[i], new.disk_term[i], new.disk_vote[i])
        and (
            is_crash(old, new) or succeeds(new.current_term[i], new.voted_for[i], old.current_term[i], old.voted_for[i])
        )
        for i in new.Server
    )


@step_invariant
def elected_by_quorum(old: Any, new: Any) -> bool:
    """A server becomes the leader of a term only if a quorum has its votes of that term on disk (3.4, 3.8)."""
    return all(
        is_quorum(old.config[i], {j for j in new.Server if may_have_voted_for(new, j, i)})
        for i in new.Server
        if is_elected(old, new, i)
    )


@step_invariant
def new_leader_starts_afresh(old: Any, new: Any) -> bool:
    """A new leader has no matchIndex, transfer or read from an earlier term (figure 3.1)."""
    return all(
        all(new.match_index[i][j] == 0 for j in new.Server if j != i)
        and new.transfer_target[i] is None
        and new.read_id[i] == 0
        for i in new.Server
        if is_elected(old, new, i)
    )


# -- Logs and commitment


@invariant
def indexes_ordered(m: Any) -> bool:
    """A snapshot has only entries that are committed and on disk, and a server has all such entries (5.1)."""
    return all(
        m.snapshot_index[i] <= m.commit_index[i] <= len(m.log[i])
        and m.snapshot_index[i] <= m.disk_index[i] <= len(m.log[i])
        for i in m.Server
    )


@step_invariant
def commit_index_monotone(old: Any, new: Any) -> bool:
    """A commit index decreases only in a crash, and a snapshot is never replaced by an older one (figure 3.1)."""
    return all(
        (is_crash(old, new) or new.commit_index[i] >= old.commit_index[i])
        and new.snapshot_index[i] >= old.snapshot_index[i]
        for i in new.Server
    )


@step_invariant
def only_conflicts_deleted(old: Any, new: Any) -> bool:
    """A server keeps every entry that the leader of its term has, unless a crash loses it before a sync (3.5)."""
    return all(
        k >= old.disk_index[i]
        if is_crash(old, new)
        else not has_entry(new.leader_log[new.current_term[i]], old.log[i], k)
        for i in new.Server
        for k in range(len(old.log[i]))
        if not has_entry(new.log[i], old.log[i], k)
    )


@step_invariant
def match_index_monotone(old: Any, new: Any) -> bool:
    """A leader's matchIndex never decreases (figure 3.1)."""
    return all(
        new.match_index[i][j] >= old.match_index[i][j]
        for i in new.Server
        if keeps_leading(old, new, i)
        for j in new.Server
    )


@invariant
def match_index_accurate(m: Any) -> bool:
    """A follower's disk has the leader's log up to matchIndex, unless the follower is in a later term (figure 3.1)."""
    return all(
        has_stored(m, j, m.log[i], m.match_index[i][j])
        for i in m.Server
        if is_leader(m, i)
        for j in m.Server
        if j != i and m.current_term[j] <= m.current_term[i]
    )


@invariant
def next_index_in_range(m: Any) -> bool:
    """A leader's nextIndex is after matchIndex, and at most just after its last entry (3.5)."""
    return all(
        m.match_index[i][j] < m.next_index[i][j] <= len(m.log[i]) + 1
        for i in m.Server
        if is_leader(m, i)
        for j in m.Server
        if j != i
    )


@step_invariant
def commits_own_term_on_quorum(old: Any, new: Any) -> bool:
    """A leader commits up to an entry of its own term that a quorum of voters has on disk (3.6.2, 4.2.1, 10.2.1)."""
    return all(
        last_term(new.log[i][: new.commit_index[i]]) == new.current_term[i]
        and is_quorum(old.config[i], {j for j in new.Server if has_stored(new, j, new.log[i], new.commit_index[i])})
        for i in new.Server
        if is_leader(new, i) and new.commit_index[i] > old.commit_index[i]
    )


@step_invariant
def no_requests_during_transfer(old: Any, new: Any) -> bool:
    """A leader appends no entry while it transfers its leadership (3.10)."""
    return all(
        len(new.log[i]) == len(old.log[i])
        for i in new.Server
        if keeps_leading(old, new, i) and new.transfer_target[i] is not None
    )


# -- Membership


@invariant
def config_is_latest(m: Any) -> bool:
    """A server uses the latest configuration in its log (4.1), and a snapshot has the latest that it covers (5.1)."""
    return all(
        is_latest(m, m.config[i], m.log[i]) and is_latest(m, m.snapshot_config[i], m.log[i][: m.snapshot_index[i]])
        for i in m.Server
    )


@step_invariant
def one_change_at_a_time(old: Any, new: Any) -> bool:
    """A leader changes only a committed configuration (4.1).

    Before a single-server change, it also commits an entry of its term (Ongaro, raft-dev, 2015).
    """
    return all(
        knows_config_committed(new, i, len(old.log[i]))
        and (
            not is_single_change(old.config[i], new.config[i])
            or last_term(new.log[i][: new.commit_index[i]]) == new.current_term[i]
        )
        for i in new.Server
        if changes_config(old, new, i)
    )


@step_invariant
def configs_overlap(old: Any, new: Any) -> bool:
    """Every quorum of a configuration intersects every quorum of the next (4.1, 4.3)."""
    return all(may_follow(old.config[i], new.config[i]) for i in new.Server if changes_config(old, new, i))


@step_invariant
def learners_catch_up(old: Any, new: Any) -> bool:
    """With learners, a server becomes a voter only after it has acknowledged the committed entries (4.2.1)."""
    return not new.learners or all(
        j in old.config[i].learners and j not in new.config[i].learners and old.match_index[i][j] >= old.commit_index[i]
        for i in new.Server
        if changes_config(old, new, i)
        for j in new.Server
        if j in new.config[i].voters and j not in old.config[i].voters
    )


@step_invariant
def promoted_learners_catch_up(old: Any, new: Any) -> bool:
    """A learner becomes a voter only after it has acknowledged the committed entries (4.2.1)."""
    return not new.learners or all(
        j not in new.config[i].learners and old.match_index[i][j] >= old.commit_index[i]
        for i in new.Server
        if changes_config(old, new, i)
        for j in new.Server
        if j in new.config[i].voters and j in old.config[i].learners
    )


@step_invariant
def only_voters_campaign(old: Any, new: Any) -> bool:
    """A learner does not campaign, nor does a server that knows that its removal is committed (4.2.1, 4.2.2)."""
    return all(
        is_voter(old.config[i], i)
        or (i not in old.config[i].learners and not knows_config_committed(old, i, len(old.log[i])))
        for i in new.Server
        if old.role[i] == old.Role.FOLLOWER and new.role[i] != new.Role.FOLLOWER
    )


# -- Reads


@invariant
def reads_confirmed_by_quorum(m: Any) -> bool:
    """A leader answers a read only after a quorum has confirmed its leadership (6.4)."""
    return all(is_quorum(m.config[i], m.read_acks[i]) for i in m.Server if m.may_answer_read(i))


def is_crash(old: Any, new: Any) -> bool:
    """Return True if some server crashes in this step."""
    return new.crashed > old.crashed


def is_leader(m: Any, i: Any) -> bool:
    """Return True if the server acts as the leader of its term."""
    return m.role[i] == m.Role.LEADER


def keeps_leading(old: Any, new: Any, i: Any) -> bool:
    """Return True if the server leads the same term before and after the step."""
    return is_leader(old, i) and is_leader(new, i) and old.current_term[i] == new.current_term[i]


def is_elected(old: Any, new: Any, i: Any) -> bool:
    """Return True if the server starts to lead a term in this step."""
    return is_leader(new, i) and not keeps_leading(old, new, i)


def succeeds(term: int, vote: Any, earlier_term: int, earlier_vote: Any) -> bool:
    """Return True if a server may go from the earlier term and vote to these."""
    return term > earlier_term or (term == earlier_term and (earlier_vote is None or vote == earlier_vote))


def may_have_voted_for(m: Any, j: Any, i: Any) -> bool:
    """Return True if j's disk has a vote for i in i's term, or a later term, which has replaced the vote."""
    return m.disk_term[j] > m.current_term[i] or (m.disk_term[j] == m.current_term[i] and m.disk_vote[j] == i)


def last_term(entries: Any) -> int:
    """Return the term of the last entry, which is the highest, or 0 if there is none."""
    return max((entry.term for entry in entries), default=0)


def has_entry(log: Any, other: Any, k: int) -> bool:
    """Return True if the log has the entry `other[k]` at the same position."""
    return log[k : k + 1] == other[k : k + 1]


def has_stored(m: Any, j: Any, log: Any, n: int) -> bool:
    """Return True if j's disk has this log up to index n."""
    return n <= m.disk_index[j] and agree(m.log[j], log, n)


def is_latest(m: Any, config: Any, entries: Any) -> bool:
    """Return True if this configuration is in effect after the entries."""
    if has_no_config(entries):
        return config == m.first_config
    return any(entries[k].config == config and has_no_config(entries[k + 1 :]) for k in range(len(entries)))


def has_no_config(entries: Any) -> bool:
    """Return True if all the entries are commands."""
    return all(entry.config is None for entry in entries)


def is_voter(config: Any, i: Any) -> bool:
    """Return True if the configuration gives the server a vote."""
    return i in config.voters or i in config.outgoing


def knows_config_committed(m: Any, i: Any, n: int) -> bool:
    """Return True if the server's commit index covers every configuration up to index n."""
    return has_no_config(m.log[i][m.commit_index[i] : n])


def changes_config(old: Any, new: Any, i: Any) -> bool:
    """Return True if the server, as the leader, changes its configuration in this step."""
    return keeps_leading(old, new, i) and new.config[i] != old.config[i]


def is_single_change(config: Any, successor: Any) -> bool:
    """Return True if the voters change without a joint configuration."""
    return not config.outgoing and not successor.outgoing and config.voters != successor.voters


def may_follow(config: Any, successor: Any) -> bool:
    """Return True for a step out of a joint configuration, a step into one, or a change of at most one voter."""
    if config.outgoing:
        return successor.voters == config.voters
    if successor.outgoing:
        return successor.outgoing == config.voters
    return len(config.voters - successor.voters) + len(successor.voters - config.voters) <= 1
