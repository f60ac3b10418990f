"""Log Matching: every log and every request copies part of a term log."""

from __future__ import annotations

from typing import Any

from quorate import invariant
from quorate_models.raft_paper.lemmas.elections import ONE_WINNER


@invariant(uses=[])
def no_log_without_a_winner(m: Any) -> bool:
    """A term log is empty until the term is won."""
    return all(m.length[t] == 0 for t in m.Term if m.winner[t] is None)


@invariant(uses=["logs_are_prefixes", "requests_are_slices"])
def logs_fit(m: Any) -> bool:
    """No log or request reaches beyond `max_log`. This lemma alone shows that no step exceeds a capacity."""
    return all(len(m.log[i]) <= m.max_log for i in m.Server) and all(
        a.prev_log_index + len(a.entries) <= m.max_log for a in m.network.of(m.AppendEntries)
    )


@invariant(uses=[*ONE_WINNER, no_log_without_a_winner, logs_fit, "requests_come_from_winners"])
def leaders_have_term_log(m: Any) -> bool:
    """A leader is the winner of its term, and its log is the whole term log (5.2)."""
    return all(
        m.current_term[i] > 0
        and m.winner[m.current_term[i]] == i
        and len(m.log[i]) == m.length[m.current_term[i]]
        and all(m.log[i][k].term == m.terms[m.current_term[i]][k] for k in m.Index if k < len(m.log[i]))
        for i in m.Server
        if m.role[i] == m.Role.LEADER
    )


@invariant(uses=[*ONE_WINNER, leaders_have_term_log])
def requests_come_from_winners(m: Any) -> bool:
    """An AppendEntries request is of a won term, and is not addressed to that term's winner (5.3)."""
    return all(m.winner[a.term] is not None and m.winner[a.term] != a.dst for a in m.network.of(m.AppendEntries))


LEADER = [leaders_have_term_log, no_log_without_a_winner, logs_fit, requests_come_from_winners]
# For a lemma that must know that a new leader is the first of its term
NEW_LEADER = [*LEADER, *ONE_WINNER]


@invariant(uses=NEW_LEADER)
def requests_are_slices(m: Any) -> bool:
    """A request carries a slice of its term log, and the term of the preceding entry (5.3)."""
    return all(
        a.prev_log_index <= a.prev_log_index + len(a.entries) <= m.length[a.term]
        and (a.prev_log_index == 0 or m.terms[a.term][a.prev_log_index - 1] == a.prev_log_term)
        and all(a.entries[k].term == m.terms[a.term][a.prev_log_index + k] for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )


@invariant(uses=[*NEW_LEADER, requests_are_slices, "term_logs_match"])
def logs_are_prefixes(m: Any) -> bool:
    """A server's log is a prefix of the term log of its source, which is not a later term (5.3)."""
    return all(m.source[i] <= m.current_term[i] and m.is_prefix(i, m.source[i]) for i in m.Server)


@invariant(uses=[logs_are_prefixes, "term_logs_have_creators"])
def logs_have_creators(m: Any) -> bool:
    """An entry in a log is also in the term log of its own term, which the server has reached (5.3)."""
    return all(
        m.log[i][k].term <= m.current_term[i]
        and k < m.length[m.log[i][k].term]
        and m.terms[m.log[i][k].term][k] == m.log[i][k].term
        for i in m.Server
        for k in m.Index
        if k < len(m.log[i])
    )


@invariant(uses=[*NEW_LEADER, logs_have_creators])
def term_logs_have_creators(m: Any) -> bool:
    """An entry in a term log is also in the term log of its own term, which is not a later one (5.3)."""
    return all(
        m.terms[u][k] <= u and k < m.length[m.terms[u][k]] and m.terms[m.terms[u][k]][k] == m.terms[u][k]
        for u in m.Term
        for k in m.Index
        if k < m.length[u]
    )


CREATORS = [logs_have_creators, term_logs_have_creators]


@invariant(uses=[logs_are_prefixes, "term_logs_match"])
def logs_match_term_logs(m: Any) -> bool:
    """If a log and a term log agree at a position, they agree before it (5.3)."""
    return all(
        all(m.log[i][p].term == m.terms[u][p] for p in m.Index if p < k)
        for i in m.Server
        for u in m.Term
        for k in m.Index
        if k < len(m.log[i]) and k < m.length[u] and m.log[i][k].term == m.terms[u][k]
    )


@invariant(uses=[*NEW_LEADER, term_logs_have_creators, logs_match_term_logs])
def term_logs_match(m: Any) -> bool:
    """If two term logs agree at a position, they agree before it (5.3)."""
    return all(
        all(m.terms[t][p] == m.terms[u][p] for p in m.Index if p < k)
        for t in m.Term
        for u in m.Term
        for k in m.Index
        if t != u and k < m.length[t] and k < m.length[u] and m.terms[t][k] == m.terms[u][k]
    )


APPEND = [requests_are_slices, logs_match_term_logs]


@invariant(uses=[*NEW_LEADER, logs_have_creators, "sent_entries_were_created"])
def stored_entries_were_created(m: Any) -> bool:
    """The term and position of an entry in a log determine the rest of it (5.3)."""
    return all(m.created[m.log[i][k].term][k] == m.log[i][k] for i in m.Server for k in m.Index if k < len(m.log[i]))


@invariant(uses=[*NEW_LEADER, *CREATORS, requests_are_slices, stored_entries_were_created])
def sent_entries_were_created(m: Any) -> bool:
    """The term and position of an entry in a request determine the rest of it (5.3)."""
    return all(
        all(m.created[a.entries[k].term][a.prev_log_index + k] == a.entries[k] for k in range(len(a.entries)))
        for a in m.network.of(m.AppendEntries)
    )
