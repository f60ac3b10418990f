"""Leader Completeness: no election loses an entry that a quorum held in the entry's own term."""

from __future__ import annotations

from typing import Any

from quorate import invariant
from quorate_models.raft_paper.lemmas.elections import VOTES, is_candidate, votes_are_remembered
from quorate_models.raft_paper.lemmas.logs import (
    APPEND,
    CREATORS,
    LEADER,
    NEW_LEADER,
    leaders_have_term_log,
    logs_fit,
    logs_have_creators,
    logs_match_term_logs,
    no_log_without_a_winner,
    requests_come_from_winners,
    term_logs_match,
)

# -- No quorum can hold a lost entry. An entry that is not lost is *open*.


@invariant(uses=[no_log_without_a_winner])
def winners_have_open_entries(m: Any) -> bool:
    """The term log of a won term has the open entries of all earlier terms, by the definition of `lost`."""
    return all(
        all(k < m.length[u] and m.terms[u][k] == t for t in m.Term for k in m.Index if t < u and not m.lost[t][k])
        for u in m.Term
        if m.winner[u] is not None
    )


@invariant(uses=[*APPEND, logs_have_creators, requests_come_from_winners, winners_have_open_entries])
def holders_keep_open_entries(m: Any) -> bool:
    """A server that held an open entry still has it, because no later leader lacks it (5.4.3)."""
    return all(
        t <= m.current_term[j] and (m.lost[t][k] or m.has_entry(j, k, t))
        for j in m.Server
        for t in m.Term
        for k in m.Index
        if m.held[j][t][k]
    )


@invariant(uses=[])
def vote_requests_describe_logs(m: Any) -> bool:
    """A RequestVote names the last entry of its sender's log, for as long as the sender is a candidate (5.4.1)."""
    return all(
        r.term <= m.current_term[r.src]
        and (
            not is_candidate(m, r.src, r.term)
            or (r.last_log_index == len(m.log[r.src]) and r.last_log_term == m.term_at(r.src, len(m.log[r.src])))
        )
        for r in m.network.of(m.RequestVote)
    )


@invariant(uses=[votes_are_remembered, vote_requests_describe_logs])
def candidates_reached_their_terms(m: Any) -> bool:
    """A server gets votes only in terms that it has reached (5.2)."""
    return all(t <= m.current_term[i] for j in m.Server for t in m.Term for i in m.Server if m.vote[j][t] == i)


@invariant(
    uses=[
        *CREATORS,
        logs_fit,
        logs_match_term_logs,
        term_logs_match,
        winners_have_open_entries,
        no_log_without_a_winner,
    ]
)
def later_entries_follow_open_ones(m: Any) -> bool:
    """A log that is as up to date as an open entry has it (5.4.1)."""
    return all(
        all(
            m.has_entry(i, k, t)
            for t in m.Term
            for k in m.Index
            if not m.lost[t][k] and k < m.length[t] and m.terms[t][k] == t
            if (t, k) < (m.term_at(i, len(m.log[i])), len(m.log[i]))
        )
        for i in m.Server
        if len(m.log[i]) > 0
    )


@invariant(uses=[*CREATORS, logs_fit, logs_match_term_logs])
def last_terms_are_highest(m: Any) -> bool:
    """No entry of a log has a higher term than the last one."""
    return all(m.log[i][k].term <= m.term_at(i, len(m.log[i])) for i in m.Server for k in m.Index if k < len(m.log[i]))


@invariant(
    uses=[
        votes_are_remembered,
        vote_requests_describe_logs,
        candidates_reached_their_terms,
        holders_keep_open_entries,
        later_entries_follow_open_ones,
        last_terms_are_highest,
        logs_have_creators,
    ]
)
def candidates_have_open_entries(m: Any) -> bool:
    """A candidate has each open entry that a voter held in an earlier term: the voter compared the logs (5.4.1)."""
    return all(
        all(
            m.has_entry(i, k, t)
            for j in m.Server
            for t in m.Term
            for k in m.Index
            if m.held[j][t][k] and t < m.current_term[i] and m.vote[j][m.current_term[i]] == i and not m.lost[t][k]
        )
        for i in m.Server
        if m.role[i] == m.Role.CANDIDATE
    )


ELECTORS = [*VOTES, candidates_have_open_entries, holders_keep_open_entries, leaders_have_term_log]


@invariant(uses=ELECTORS)
def no_quorum_holds_lost_entries(m: Any) -> bool:
    """The servers that held a lost entry in its term, or still may, are no quorum (5.4.3)."""
    return all(
        not m.is_quorum({j for j in m.Server if m.current_term[j] <= t or m.held[j][t][k]})
        for t in m.Term
        for k in m.Index
        if m.lost[t][k]
    )


# -- The committed entries end in an open entry.


def has_held(m: Any, j: Any, t: int, index: int) -> Any:
    """Return whether the term log of t reaches an index, and server j held its entries of term t up to there."""
    return index <= m.length[t] and all(m.held[j][t][k] for k in m.Index if k < index and m.terms[t][k] == t)


@invariant(uses=[*LEADER, *APPEND])
def acknowledged_was_held(m: Any) -> bool:
    """A server held, in the term of a successful reply, the entries that the reply acknowledges (5.3)."""
    return all(has_held(m, r.src, r.term, r.match_index) for r in m.network.of(m.AppendReply) if r.success)


@invariant(uses=[*LEADER, acknowledged_was_held])
def matches_were_held(m: Any) -> bool:
    """A server held, in the leader's term, the entries up to the leader's matchIndex for it (5.3)."""
    return all(
        has_held(m, j, m.current_term[i], m.match_index[i][j])
        for i in m.Server
        for j in m.Server
        if m.role[i] == m.Role.LEADER
    )


@invariant(uses=[])
def acknowledgers_reached_their_terms(m: Any) -> bool:
    """The sender of a successful reply has reached its term (5.1)."""
    return all(r.term <= m.current_term[r.src] for r in m.network.of(m.AppendReply) if r.success)


@invariant(uses=[acknowledgers_reached_their_terms])
def matches_are_of_this_term(m: Any) -> bool:
    """A leader has a matchIndex only for servers that have reached its term (5.1).

    No proof needs this lemma. A stale reply breaks it within two terms, and it reads no message, so the search that
    precedes a proof can show a run.
    """
    return all(
        m.current_term[i] <= m.current_term[j]
        for i in m.Server
        for j in m.Server
        if m.role[i] == m.Role.LEADER and m.match_index[i][j] > 0
    )


@invariant(uses=NEW_LEADER)
def committed_ends_in_own_term(m: Any) -> bool:
    """The last entry that a leader has committed by counting replicas is of its own term (5.4.2)."""
    return all(m.counted[t] <= m.length[t] and m.terms[t][m.counted[t] - 1] == t for t in m.Term if m.counted[t] > 0)


REPLICAS: list[Any] = [*LEADER, acknowledged_was_held, matches_were_held, "commit_indexes_were_counted"]


@invariant(uses=REPLICAS)
def no_quorum_lacks_committed(m: Any) -> bool:
    """The servers that did not hold the last entry that a term's winner committed are no quorum (5.3)."""
    return all(
        not m.is_quorum({j for j in m.Server if not m.held[j][t][m.counted[t] - 1]}) for t in m.Term if m.counted[t] > 0
    )


@invariant(uses=[*REPLICAS, *ELECTORS, no_quorum_lacks_committed, no_quorum_holds_lost_entries])
def committed_is_open(m: Any) -> bool:
    """A leader commits no lost entry, and no election loses a committed one (5.4.3)."""
    return all(not m.lost[t][m.counted[t] - 1] for t in m.Term if m.counted[t] > 0)


@invariant(uses=[committed_ends_in_own_term, committed_is_open, winners_have_open_entries, term_logs_match])
def committed_in_later_logs(m: Any) -> bool:
    """The entries committed in a term are in every later term log (5.4.3)."""
    return all(
        m.counted[t] <= m.length[u] and all(m.terms[u][k] == m.terms[t][k] for k in m.Index if k < m.counted[t])
        for t in m.Term
        for u in m.Term
        if t <= u and m.winner[u] is not None
    )
