"""Lemmas about commitment: a commit is never lost, and servers apply only entries up to a commit."""

from __future__ import annotations

from typing import Any

from quorate_invariants.raft_full.terminology import (
    at_most,
    exists,
    is_leader,
    is_won,
    last_commit,
    last_entry,
    lemma,
    precedes,
)


@lemma("no_log_without_a_winner leaders_have_term_log")
def committed_within_term_log(m: Any) -> bool:
    """A leader has committed at most its whole term log."""
    return all(m.committed[t] <= m.length[t] for t in m.Term)


@lemma(
    "disk_lags granted_votes_were_cast counted_votes_were_cast winners_are_not_candidates leaders_are_winners",
    "no_log_without_a_winner committed_within_term_log won_terms_have_no_other_quorum",
)
def leaders_know_own_commits(m: Any) -> bool:
    """A leader's commit index covers the entries that it has committed."""
    return all(m.committed[m.current_term[i]] <= m.commit_index[i] for i in m.Server if is_leader(m, i))


@lemma()
def committed_entries_end_in_commit(m: Any) -> bool:
    """The last entry that a leader has committed is a commit."""
    return all(m.is_commit[last_commit(m, t)] for t in m.Term if m.committed[t] > 0)


@lemma("leaders_have_term_log logs_are_prefixes logged_entries_exist leaders_know_own_commits")
def commits_exist(m: Any) -> bool:
    """A commit is an entry that the winner of its term has created and committed."""
    return all(exists(m, c) and 0 <= c.position < m.committed[c.term] for c in m.EntryId if m.is_commit[c])


@lemma()
def next_commits_are_later(m: Any) -> bool:
    """The next commit after an entry is a more up-to-date commit."""
    return all(
        m.is_commit[m.next_commit[e]] and precedes(e, m.next_commit[e])
        for e in m.EntryId
        if m.next_commit[e] is not None
    )


@lemma()
def next_commits_are_least(m: Any) -> bool:
    """No commit is between an entry and its next commit."""
    return all(
        all(m.next_commit[e] is not None and at_most(m.next_commit[e], c) for e in m.EntryId if precedes(e, c))
        for c in m.EntryId
        if m.is_commit[c]
    )


@lemma(
    "disk_lags no_log_without_a_winner held_within_term_log leaders_hold_their_disk matched_entries_were_held",
    "acknowledged_entries_were_held",
)
def replicas_held_commits(m: Any) -> bool:
    """The servers that were counted for a commit have held it."""
    return all(c.position < m.held[j][c.term] for c in m.EntryId for j in m.replicas[c])


@lemma(
    "disk_lags granted_votes_were_cast counted_votes_were_cast leaders_have_term_log logs_are_prefixes",
    "leaders_hold_their_disk matched_entries_were_held next_commits_are_least quorums_elect_complete_logs",
    "lost_entries_have_no_quorum acknowledged_entries_were_held",
)
def commits_are_never_lost(m: Any) -> bool:
    """No leader commits a lost entry, and no election loses a commit."""
    return all(m.lost_in[c] is None for c in m.EntryId if m.is_commit[c])


@lemma("winners_reach_open_entries commits_are_never_lost")
def winners_reach_commits(m: Any) -> bool:
    """A winner's log was at least as up-to-date as each commit of an earlier term."""
    return all(
        all(at_most(c, m.elected_with[u]) for u in m.Term if c.term < u and is_won(m, u))
        for c in m.EntryId
        if m.is_commit[c]
    )


@lemma("leader_terms_are_won leaders_have_own_entries leaders_only_advance commits_exist winners_reach_commits")
def leaders_reach_commits(m: Any) -> bool:
    """A leader's log is at least as up-to-date as each commit up to its term."""
    return all(
        all(at_most(c, last_entry(m, i)) for c in m.EntryId if m.is_commit[c] and c.term <= m.current_term[i])
        for i in m.Server
        if is_leader(m, i)
    )


@lemma("created_entries_are_logged committed_entries_end_in_commit commits_exist")
def committed_ends_in_own_term(m: Any) -> bool:
    """The last entry that a leader has committed is of its own term."""
    return all(m.terms[t][m.committed[t] - 1] == t for t in m.Term if m.committed[t] > 0)


@lemma(
    "term_logs_match winners_have_open_entries committed_within_term_log committed_entries_end_in_commit",
    "commits_exist commits_are_never_lost committed_ends_in_own_term",
)
def committed_in_later_logs(m: Any) -> bool:
    """The entries committed in a term are in every later term log."""
    return all(
        m.committed[t] <= m.length[u] and all(m.terms[u][k] == m.terms[t][k] for k in m.Index if k < m.committed[t])
        for t in m.Term
        for u in m.Term
        if t <= u and is_won(m, u)
    )


@lemma("disk_lags leaders_know_own_commits commit_indexes_are_backed")
def request_commits_are_backed(m: Any) -> bool:
    """A leader of a request's term, or of an earlier one, has reached the request's commit index."""
    return all(
        any(t <= a.term and a.leader_commit <= m.committed[t] for t in m.Term)
        for a in m.network.of(m.AppendEntries)
        if a.leader_commit > 0
    )


@lemma("disk_lags snapshots_are_committed leaders_know_own_commits commit_indexes_are_backed")
def snapshots_are_backed(m: Any) -> bool:
    """The same holds for the end of a snapshot in the network."""
    return all(
        any(t <= s.term and len(s.data) <= m.committed[t] for t in m.Term)
        for s in m.network.of(m.InstallSnapshot)
        if len(s.data) > 0
    )


@lemma(
    "disk_lags request_terms_are_won no_log_without_a_winner leaders_have_term_log term_logs_match logs_are_prefixes",
    "requests_are_slices snapshots_are_prefixes snapshots_are_committed committed_within_term_log",
    "leaders_know_own_commits committed_in_later_logs request_commits_are_backed snapshots_are_backed",
)
def commit_indexes_are_backed(m: Any) -> bool:
    """A server has the entries up to its commit index, and a leader of its term or an earlier one committed them."""
    return all(
        m.commit_index[j] <= len(m.log[j])
        and any(
            t <= m.disk_term[j]
            and m.commit_index[j] <= m.committed[t]
            and all(m.terms[m.source[j]][k] == m.terms[t][k] for k in m.Index if k < m.commit_index[j])
            for t in m.Term
        )
        for j in m.Server
        if m.commit_index[j] > 0
    )


@lemma("committed_in_later_logs commit_indexes_are_backed")
def commits_are_in_later_logs(m: Any) -> bool:
    """The entries up to a server's commit index are in the term log of its term and of each later one."""
    return all(
        m.commit_index[j] <= len(m.log[j])
        and all(
            m.commit_index[j] <= m.length[u]
            and all(m.terms[m.source[j]][k] == m.terms[u][k] for k in m.Index if k < m.commit_index[j])
            for u in m.Term
            if m.disk_term[j] <= u and is_won(m, u)
        )
        for j in m.Server
        if m.commit_index[j] > 0
    )


@lemma(
    "disk_lags requests_are_slices snapshots_are_prefixes snapshots_are_committed commit_indexes_are_backed",
    "logs_are_prefixes pre_candidates_have_a_next_term",
)
def indexes_are_in_range(m: Any) -> bool:
    """Every index and proposed term is in range. The proof that no step fails is fastest with a single lemma."""
    return (
        all(m.snapshot_index[i] <= m.commit_index[i] <= len(m.log[i]) <= m.max_log for i in m.Server)
        and all(m.current_term[i] < m.max_term for i in m.Server if m.role[i] == m.Role.PRE_CANDIDATE)
        and all(m.snapshot_index[i] <= m.disk_index[i] <= len(m.log[i]) for i in m.Server)
        and all(a.prev_log_index + len(a.entries) <= m.max_log for a in m.network.of(m.AppendEntries))
        and all(len(s.data) <= m.max_log for s in m.network.of(m.InstallSnapshot))
    )
