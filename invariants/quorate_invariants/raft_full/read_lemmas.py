"""Lemmas about reads: a leader whose read misses a commit was deposed before the read began."""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.quorum_lemmas import succeeds
from quorate_invariants.raft_full.terminology import is_leader, lemma


def is_stale(m: Any, i: Any) -> Any:
    """Return True if server i has a pending read that misses a committed entry."""
    return m.read_id[i] > 0 and m.read_index[i] < m.read_must_see[i]


@lemma()
def read_ids_are_past(m: Any) -> bool:
    """Every read id in use has been issued, and only leaders have pending reads."""
    return (
        all(m.read_id[i] <= m.reads_begun and (m.read_id[i] == 0 or is_leader(m, i)) for i in m.Server)
        and all(h.read_id <= m.reads_begun for h in m.network.of(m.Heartbeat))
        and all(h.read_id <= m.reads_begun for h in m.network.of(m.HeartbeatReply))
    )


@lemma(
    "leader_terms_are_won no_entry_of_later_term committed_within_term_log leaders_know_own_commits",
    "committed_in_later_logs",
)
def readers_know_earlier_commits(m: Any) -> bool:
    """A leader that has committed an entry of its term knows every commit up to its term."""
    return all(
        all(m.committed[t] <= m.commit_index[i] for t in m.Term if t <= m.current_term[i])
        for i in m.Server
        if is_leader(m, i)
        and m.terms[m.current_term[i]][m.commit_index[i] - 1] == m.current_term[i]
        and m.commit_index[i] > 0
    )


@lemma(
    "leader_terms_are_won no_log_without_a_winner leaders_have_term_log logs_are_prefixes losses_are_elections",
    "future_entries_are_lost committed_within_term_log term_zero_is_empty readers_know_earlier_commits",
)
def stale_readers_are_deposed(m: Any) -> bool:
    """If a read misses a committed entry, the leader had a successor when the read began."""
    return all(
        m.deposed_in[i] is not None and succeeds(m, m.deposed_in[i], m.current_term[i])
        for i in m.Server
        if is_stale(m, i)
    )


@lemma("disk_lags electors_reached_term read_ids_are_past stale_readers_are_deposed")
def electors_send_no_stale_replies(m: Any) -> bool:
    """No elector of that successor has answered the read's heartbeat in the reader's term."""
    return all(
        h.src not in m.electors[m.deposed_in[h.dst]]
        for h in m.network.of(m.HeartbeatReply)
        if is_stale(m, h.dst) and h.read_id == m.read_id[h.dst] and h.term == m.current_term[h.dst]
    )


@lemma(
    "disk_lags electors_reached_term leader_terms_are_won no_log_without_a_winner leaders_have_term_log",
    "logs_are_prefixes losses_are_elections future_entries_are_lost committed_within_term_log term_zero_is_empty",
    "read_ids_are_past readers_know_earlier_commits stale_readers_are_deposed electors_send_no_stale_replies",
)
def electors_confirm_no_stale_read(m: Any) -> bool:
    """No elector of that successor has confirmed the read."""
    return all(j not in m.electors[m.deposed_in[i]] for i in m.Server for j in m.read_acks[i] if is_stale(m, i))
