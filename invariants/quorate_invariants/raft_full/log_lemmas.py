"""Lemmas about replication: every log and every request copies part of a term log."""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.terminology import is_candidate, is_leader, is_won, lemma


@lemma()
def roots_have_term_zero(m: Any) -> bool:
    """Every term log starts with the root."""
    return all(m.terms[t][k] == 0 for t in m.Term for k in m.Position if k < 0)


@lemma("leader_terms_are_won")
def no_log_without_a_winner(m: Any) -> bool:
    """A term log is empty until the term is won."""
    return all(m.length[t] == 0 for t in m.Term if not is_won(m, t))


@lemma(
    "disk_lags granted_votes_were_cast counted_votes_were_cast winners_are_not_candidates leader_terms_are_won",
    "leaders_are_winners won_terms_have_no_other_quorum",
)
def leaders_have_term_log(m: Any) -> bool:
    """A leader's log is its whole term log."""
    return all(
        m.source[i] == m.current_term[i] and len(m.log[i]) == m.length[m.current_term[i]]
        for i in m.Server
        if is_leader(m, i)
    )


@lemma("disk_lags")
def sources_are_past(m: Any) -> bool:
    """A log comes from a term that the server has reached, and a candidate's log from an earlier term."""
    return all(
        m.source[i] <= m.disk_term[i] and (m.source[i] < m.current_term[i] or not is_candidate(m, i)) for i in m.Server
    )


@lemma("disk_lags no_log_without_a_winner leaders_have_term_log sources_are_past logs_are_prefixes")
def no_entry_of_later_term(m: Any) -> bool:
    """A term log has no entry of a later term."""
    return all(m.terms[t][k] <= t for t in m.Term for k in m.Position if k < m.length[t])


@lemma("no_log_without_a_winner leaders_have_term_log no_entry_of_later_term logs_are_prefixes")
def entry_terms_are_sorted(m: Any) -> bool:
    """The terms of the entries never decrease along a term log."""
    return all(m.terms[t][p] <= m.terms[t][k] for t in m.Term for k in m.Index for p in m.Index if p < k < m.length[t])


@lemma("no_log_without_a_winner leaders_have_term_log logs_are_prefixes")
def entries_have_a_creator(m: Any) -> bool:
    """An entry is also in the term log of its own term, at the same position."""
    return all(
        k < m.length[m.terms[t][k]] and m.terms[m.terms[t][k]][k] == m.terms[t][k]
        for t in m.Term
        for k in m.Index
        if k < m.length[t]
    )


@lemma("no_log_without_a_winner leaders_have_term_log entries_have_a_creator logs_are_prefixes")
def term_logs_match(m: Any) -> bool:
    """If two term logs agree at a position, they agree before it."""
    return all(
        all(m.terms[t][p] == m.terms[u][p] for p in m.Index if p < k)
        for t in m.Term
        for u in m.Term
        for k in m.Index
        if t != u and k < m.length[t] and k < m.length[u] and m.terms[t][k] == m.terms[u][k]
    )


@lemma(
    "disk_lags no_log_without_a_winner leaders_have_term_log term_logs_match requests_are_slices",
    "snapshots_are_prefixes",
)
def logs_are_prefixes(m: Any) -> bool:
    """A server's log is a prefix of a term log."""
    return all(
        len(m.log[i]) <= m.length[m.source[i]]
        and all(m.log[i][k].term == m.terms[m.source[i]][k] for k in m.Index if k < len(m.log[i]))
        for i in m.Server
    )


@lemma("request_terms_are_won leaders_have_term_log logs_are_prefixes")
def requests_are_slices(m: Any) -> bool:
    """An AppendEntries request carries a slice of its term log, and the term of the preceding entry."""
    return all(
        a.prev_log_index <= a.prev_log_index + len(a.entries) <= m.length[a.term]
        and (a.prev_log_index == 0 or m.terms[a.term][a.prev_log_index - 1] == a.prev_log_term)
        and all(a.entries[k].term == m.terms[a.term][a.prev_log_index + k] for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


@lemma("request_terms_are_won leaders_have_term_log logs_are_prefixes")
def snapshots_are_prefixes(m: Any) -> bool:
    """A snapshot in the network is a prefix of its term log."""
    return all(
        0 <= len(s.data) <= m.length[s.term] and all(s.data[k].term == m.terms[s.term][k] for k in range(len(s.data)))
        for s in m.network.of(m.InstallSnapshot)
    )


# -- An entry's term and position determine its content


def is_as_created(m: Any, entry: Any, k: int) -> Any:
    """Return True if an entry at position k has the content that its creator gave it."""
    e = m.EntryId(term=entry.term, position=k)
    return entry.value == m.command[e] and (
        m.latest[e] != e if entry.config is None else m.latest[e] == e and entry.config == m.configs[e]
    )


@lemma(
    "leaders_have_term_log entries_have_a_creator logs_are_prefixes request_entries_are_as_created",
    "snapshot_entries_are_as_created configs_precede_entries",
)
def log_entries_are_as_created(m: Any) -> bool:
    """An entry in a log has its original content."""
    return all(is_as_created(m, m.log[i][k], k) for i in m.Server for k in m.Index if k < len(m.log[i]))


@lemma("leaders_have_term_log entries_have_a_creator requests_are_slices log_entries_are_as_created")
def request_entries_are_as_created(m: Any) -> bool:
    """An entry in an AppendEntries request has its original content."""
    return all(
        all(is_as_created(m, a.entries[k], a.prev_log_index + k) for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


@lemma("leaders_have_term_log entries_have_a_creator snapshots_are_prefixes log_entries_are_as_created")
def snapshot_entries_are_as_created(m: Any) -> bool:
    """An entry in a snapshot in the network has its original content."""
    return all(all(is_as_created(m, s.data[k], k) for k in range(len(s.data))) for s in m.network.of(m.InstallSnapshot))


# -- `leader_log`, which the properties read, is the term log


@lemma(
    "disk_lags granted_votes_were_cast counted_votes_were_cast winners_are_not_candidates leaders_have_term_log",
    "logs_are_prefixes won_terms_have_no_other_quorum",
)
def leader_logs_are_term_logs(m: Any) -> bool:
    """The recorded log of a term's leader has the length and the terms of the term log."""
    return all(
        len(m.leader_log[t]) == m.length[t]
        and all(m.leader_log[t][k].term == m.terms[t][k] for k in m.Index if k < len(m.leader_log[t]))
        for t in m.Term
    )


@lemma(
    "leaders_have_term_log entries_have_a_creator logs_are_prefixes log_entries_are_as_created",
    "leader_logs_are_term_logs configs_precede_entries",
)
def leader_entries_are_as_created(m: Any) -> bool:
    """An entry in the recorded log of a leader has its original content."""
    return all(is_as_created(m, m.leader_log[t][k], k) for t in m.Term for k in m.Index if k < len(m.leader_log[t]))


@lemma("disk_lags granted_votes_were_cast counted_votes_were_cast leaders_are_winners won_terms_have_no_other_quorum")
def leader_logs_are_current(m: Any) -> bool:
    """The recorded log of a leader is its log."""
    return all(m.log[i] == m.leader_log[m.current_term[i]] for i in m.Server if is_leader(m, i))


# -- Snapshots and proposed terms stay within their ranges


@lemma("disk_lags commit_indexes_are_backed")
def snapshots_are_committed(m: Any) -> bool:
    """A snapshot is on disk, and ends within the committed entries."""
    return all(m.snapshot_index[i] <= m.commit_index[i] and m.snapshot_index[i] <= m.disk_index[i] for i in m.Server)


@lemma()
def pre_candidates_have_a_next_term(m: Any) -> bool:
    """The term that a pre-candidate proposes is within the bound."""
    return all(m.current_term[i] < m.max_term for i in m.Server if m.role[i] == m.Role.PRE_CANDIDATE)
