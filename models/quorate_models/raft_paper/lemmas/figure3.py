"""Figure 3 over the whole run, and its relation to the records in `model.py`.

Those records keep searches small, but an edit that mishandles terms can escape them. The statements here cover every
leader ever elected and every entry ever committed.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant
from quorate_models.raft_paper.lemmas.commits import (
    chosen_in_later_logs,
    chosen_was_counted,
    commit_indexes_are_backed,
    is_chosen,
)
from quorate_models.raft_paper.lemmas.completeness import committed_ends_in_own_term, committed_in_later_logs
from quorate_models.raft_paper.lemmas.logs import (
    CREATORS,
    LEADER,
    NEW_LEADER,
    leaders_have_term_log,
    logs_fit,
    logs_match_term_logs,
    no_log_without_a_winner,
    stored_entries_were_created,
)

STORED = [logs_fit, logs_match_term_logs, stored_entries_were_created]
COUNTED = [chosen_was_counted, committed_ends_in_own_term]


@invariant(uses=[*NEW_LEADER, *CREATORS, stored_entries_were_created])
def term_log_entries_were_created(m: Any) -> bool:
    """The term and position of an entry in a term log determine the rest of it (5.3)."""
    return all(m.created[u][k] == m.created[m.terms[u][k]][k] for u in m.Term for k in m.Index if k < m.length[u])


@invariant(uses=[])
def won_terms_have_winners(m: Any) -> bool:
    """The two records of elections have the same terms."""
    return all((t in m.won_terms) == (m.winner[t] is not None) for t in m.Term)


@invariant(uses=[*LEADER, *CREATORS, *COUNTED, stored_entries_were_created, commit_indexes_are_backed])
def commits_were_chosen(m: Any) -> bool:
    """An entry that was ever committed was chosen in the recorded term or in an earlier one."""
    return len(m.ever_committed) <= m.max_log and all(
        is_chosen(m, m.ever_committed[k].term, k, m.committed_in[k])
        and m.ever_committed[k] == m.created[m.ever_committed[k].term][k]
        for k in range(len(m.ever_committed))
    )


@invariant(uses=[leaders_have_term_log])
def one_winner_per_term(m: Any) -> bool:
    """Each leader is the first server that was ever elected in its term (5.2)."""
    return all(m.winner[m.current_term[i]] == i for i in m.Server if m.role[i] == m.Role.LEADER)


TERM_LOGS = [won_terms_have_winners, leaders_have_term_log, term_log_entries_were_created, stored_entries_were_created]


@invariant(uses=[*TERM_LOGS, commits_were_chosen, chosen_in_later_logs])
def leader_completeness_ever(m: Any) -> bool:
    """An entry committed in a term is in the log of each past or present leader of that or a higher term (5.4)."""
    in_present_logs = all(
        all(
            m.stores(i, k, m.ever_committed[k])
            for k in range(len(m.ever_committed))
            if m.committed_in[k] <= m.current_term[i]
        )
        for i in m.leaders()
    )
    return in_present_logs and all(
        all(
            k < m.length[u] and m.created[u][k] == m.ever_committed[k]
            for k in range(len(m.ever_committed))
            if m.committed_in[k] <= u
        )
        for u in m.won_terms
    )


CHOSEN = [*COUNTED, committed_in_later_logs, no_log_without_a_winner]


@invariant(uses=[commits_were_chosen, *CHOSEN, *STORED, commit_indexes_are_backed])
def state_machine_safety_ever(m: Any) -> bool:
    """A server applies its log up to commitIndex, and no server ever committed another entry there (5.4.3)."""
    return all(
        m.stores(i, k, m.ever_committed[k])
        for i in m.Server
        for k in range(min(m.commit_index[i], len(m.ever_committed)))
    )


# -- The records in `model.py` agree with the history.


@invariant(uses=[one_winner_per_term])
def recorded_wins_are_first(m: Any) -> bool:
    """A server that has won its current term is the first winner of that term."""
    return all(m.winner[m.won[i]] == i for i in m.Server if m.won[i] != 0)


@invariant(uses=[state_machine_safety_ever, commits_were_chosen, logs_fit])
def recorded_commits_are_first(m: Any) -> bool:
    """An entry that a leader has committed is the first at its position, committed in a term that it reached."""
    return all(
        len(m.committed[j]) <= len(m.ever_committed)
        # This follows from the rest, but z3 needs a term for the last position.
        and (not m.committed[j] or m.committed_in[len(m.committed[j]) - 1] <= m.current_term[j])
        and all(
            m.committed[j][k] == m.ever_committed[k] and m.committed_in[k] <= m.current_term[j]
            for k in range(len(m.committed[j]))
        )
        for j in m.Server
    )
