"""Lemmas for a `Heartbeat` with the field `commit`, which a follower adopts without a consistency check."""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.terminology import lemma


@lemma(
    "disk_lags leader_terms_are_won no_log_without_a_winner held_within_term_log leaders_hold_their_disk",
    "matched_entries_were_held leaders_know_own_commits commit_indexes_are_backed",
)
def heartbeat_commits_are_backed(m: Any) -> bool:
    """A heartbeat's commit index has been reached by a leader, and held by its receiver."""
    return all(
        h.commit <= m.held[h.dst][h.term] and any(t <= h.term and h.commit <= m.committed[t] for t in m.Term)
        for h in m.network.of(m.Heartbeat)
        if h.commit > 0
    )


@lemma(
    "disk_lags leader_terms_are_won request_terms_are_won no_log_without_a_winner leaders_have_term_log",
    "term_logs_match logs_are_prefixes requests_are_slices snapshots_are_prefixes snapshots_are_committed",
    "held_within_term_log commits_are_in_later_logs",
)
def holders_keep_entries_within_term(m: Any) -> bool:
    """A server still has the entries that it has held in the term on its disk."""
    return all(
        m.held[j][m.disk_term[j]] <= m.disk_index[j]
        and all(m.terms[m.source[j]][k] == m.terms[m.disk_term[j]][k] for k in m.Index if k < m.held[j][m.disk_term[j]])
        for j in m.Server
    )
