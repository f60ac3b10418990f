"""State Machine Safety: every commit index goes back to a leader that counted replicas."""

from __future__ import annotations

from typing import Any

from quorate import invariant
from quorate_models.raft_paper.lemmas.completeness import committed_ends_in_own_term, committed_in_later_logs
from quorate_models.raft_paper.lemmas.logs import APPEND, LEADER, NEW_LEADER, term_logs_have_creators


def is_chosen(m: Any, t: int, k: int, by: int) -> Any:
    """Return whether a leader of term `by`, or of an earlier one, has committed the entry of term t at position k."""
    return 0 < m.chosen_in[t][k] <= by


@invariant(uses=[*NEW_LEADER, committed_ends_in_own_term])
def chosen_was_counted(m: Any) -> bool:
    """An entry that was chosen in a term is among those that the term's winner has committed."""
    return all(
        k < m.counted[m.chosen_in[t][k]] and m.terms[m.chosen_in[t][k]][k] == t
        for t in m.Term
        for k in m.Index
        if m.chosen_in[t][k] > 0
    )


@invariant(uses=[chosen_was_counted, committed_in_later_logs])
def chosen_in_later_logs(m: Any) -> bool:
    """An entry that was chosen in a term is in the term log of that term and of every later one (5.4.3)."""
    return all(
        all(k < m.length[u] and m.terms[u][k] == t for t in m.Term for k in m.Index if is_chosen(m, t, k, u))
        for u in m.Term
        if m.winner[u] is not None
    )


@invariant(uses=[*NEW_LEADER, "commit_indexes_are_backed"])
def sent_commits_are_backed(m: Any) -> bool:
    """The entries up to a request's leaderCommit were chosen in its term or in an earlier one (5.3)."""
    return all(
        a.leader_commit <= m.length[a.term]
        and all(is_chosen(m, m.terms[a.term][k], k, a.term) for k in m.Index if k < a.leader_commit)
        for a in m.network.of(m.AppendEntries)
    )


@invariant(uses=[*LEADER, *APPEND, sent_commits_are_backed, chosen_in_later_logs])
def commit_indexes_are_backed(m: Any) -> bool:
    """A server has the entries up to its commit index, and they were chosen in its term or in an earlier one."""
    return all(
        m.commit_index[j] <= len(m.log[j])
        and all(is_chosen(m, m.log[j][k].term, k, m.current_term[j]) for k in m.Index if k < m.commit_index[j])
        for j in m.Server
    )


@invariant(uses=[commit_indexes_are_backed, chosen_was_counted, committed_ends_in_own_term, term_logs_have_creators])
def commit_indexes_were_counted(m: Any) -> bool:
    """A commit index is within the log. If its entry is of the current term, that term's winner has committed it."""
    return all(
        m.commit_index[j] <= len(m.log[j])
        and (m.commit_index[j] <= m.counted[m.current_term[j]] or m.term_at(j, m.commit_index[j]) != m.current_term[j])
        for j in m.Server
        if m.commit_index[j] > 0
    )
