"""The lemmas that prove Election Safety and Log Matching of `raft-paper`, for any number of servers.

They follow sections 5.2 and 5.3 of the Raft paper (Ongaro & Ousterhout, 2014). The network keeps every message, so the
only history variable is `elected`.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant

# -- Election Safety: each winner had a majority, and two majorities share a server, which votes once per term.


def is_candidate(m: Any, i: Any, term: int) -> Any:
    """Return whether server i is a candidate in a term."""
    return m.role[i] == m.Role.CANDIDATE and m.current_term[i] == term


def voted(m: Any, voter: Any, i: Any, term: int) -> Any:
    """Return whether a vote for server i counts in a term. A candidate's own vote is not a message."""
    is_own_vote = voter == i and (is_candidate(m, i, term) or i in m.elected[term])
    return is_own_vote or m.VoteReply(src=voter, dst=i, term=term, vote_granted=True) in m.network


@invariant(uses=[])
def votes_are_remembered(m: Any) -> bool:
    """A server remembers its vote until it moves to a higher term (5.2)."""
    return all(
        m.current_term[voter] > term or (m.current_term[voter] == term and m.voted_for[voter] == i)
        for voter in m.Server
        for i in m.Server
        for term in m.Term
        if voted(m, voter, i, term)
    )


@invariant(uses=[votes_are_remembered])
def one_vote_per_term(m: Any) -> bool:
    """A server votes for at most one candidate in a term (5.2)."""
    return all(
        i == j
        for voter in m.Server
        for i in m.Server
        for j in m.Server
        for term in m.Term
        if voted(m, voter, i, term) and voted(m, voter, j, term)
    )


@invariant(uses=[])
def counted_votes_were_cast(m: Any) -> bool:
    """A candidate counts only votes of its current term (5.2)."""
    return all(
        voted(m, voter, i, m.current_term[i]) for i in m.Server if m.role[i] == m.Role.CANDIDATE for voter in m.votes[i]
    )


@invariant(uses=[counted_votes_were_cast])
def winners_had_majorities(m: Any) -> bool:
    """A majority voted for each winner of an election (5.2)."""
    return all(
        len({voter for voter in m.Server if voted(m, voter, i, term)}) >= m.majority
        for term in m.Term
        for i in m.elected[term]
    )


@invariant(uses=[one_vote_per_term, counted_votes_were_cast, winners_had_majorities])
def one_winner_per_term(m: Any) -> bool:
    """At most one leader is ever elected in a term (Figure 3, Election Safety)."""
    return all(i == j for term in m.Term for i in m.elected[term] for j in m.elected[term])


# -- Log Matching: a term's leader creates at most one entry per index, and each copy keeps the entry's predecessor.


@invariant(uses=[])
def leaders_were_elected(m: Any) -> bool:
    """Elections start in term 1, and a leader won the election of its term (5.2)."""
    return all(
        m.current_term[i] > 0 and (m.role[i] == m.Role.CANDIDATE or i in m.elected[m.current_term[i]])
        for i in m.Server
        if m.role[i] != m.Role.FOLLOWER
    )


@invariant(uses=[])
def winners_do_not_run_again(m: Any) -> bool:
    """The winner of a term is never again a candidate in that term, even after a restart (5.2)."""
    return all(m.current_term[i] >= term and not is_candidate(m, i, term) for term in m.Term for i in m.elected[term])


@invariant(uses=[leaders_were_elected])
def requests_come_from_winners(m: Any) -> bool:
    """The winner of a term sends its AppendEntries, to other servers, and their entries fit into a log (5.3)."""
    return all(
        a.src in m.elected[a.term] and a.src != a.dst and a.prev_log_index + len(a.entries) <= m.max_log
        for a in m.network.of(m.AppendEntries)
    )


def was_created(m: Any, position: int, term: int) -> Any:
    """Return whether the term has a winner, who can no longer append an entry at this position of its log."""
    return any(
        m.role[i] != m.Role.LEADER or m.current_term[i] != term or position < len(m.log[i]) for i in m.elected[term]
    )


ONE_LEADER = [one_winner_per_term, leaders_were_elected, winners_do_not_run_again, requests_come_from_winners]


@invariant(uses=[*ONE_LEADER, "sent_entries_were_created"])
def stored_entries_were_created(m: Any) -> bool:
    """No leader will create a second entry with the index and term of one in a log (5.3)."""
    return all(was_created(m, k, m.log[i][k].term) for i in m.Server for k in range(len(m.log[i])))


@invariant(uses=[*ONE_LEADER, stored_entries_were_created])
def sent_entries_were_created(m: Any) -> bool:
    """No leader will create a second entry with the index and term of one in a request (5.3)."""
    return all(
        was_created(m, a.prev_log_index + k, a.entries[k].term)
        for a in m.network.of(m.AppendEntries)
        for k in range(len(a.entries))
    )


def term_before(request: Any, k: int) -> Any:
    """Return the term of the entry that precedes `request.entries[k]` in the sender's log."""
    return request.entries[k - 1].term if k > 0 else request.prev_log_term


@invariant(uses=[*ONE_LEADER, stored_entries_were_created, "requests_match_logs"])
def logs_match_logs(m: Any) -> bool:
    """In two logs, entries with the same index and term are equal, as are the terms before them (5.3)."""
    return all(
        m.log[i][k] == m.log[j][k] and m.term_at(i, k) == m.term_at(j, k)
        for i in m.Server
        for j in m.Server
        for k in range(min(len(m.log[i]), len(m.log[j])))
        if m.log[i][k].term == m.log[j][k].term
    )


@invariant(uses=[*ONE_LEADER, sent_entries_were_created, logs_match_logs, "requests_match_requests"])
def requests_match_logs(m: Any) -> bool:
    """In a request and a log, entries with the same index and term are equal, as are the terms before them (5.3)."""
    return all(
        m.log[i][a.prev_log_index + k] == a.entries[k] and m.term_at(i, a.prev_log_index + k) == term_before(a, k)
        for a in m.network.of(m.AppendEntries)
        for i in m.Server
        for k in range(len(a.entries))
        if a.prev_log_index + k < len(m.log[i]) and m.log[i][a.prev_log_index + k].term == a.entries[k].term
    )


@invariant(uses=[requests_match_logs])
def requests_match_requests(m: Any) -> bool:
    """In two requests, entries with the same index and term are equal, as are the terms before them (5.3)."""
    return all(
        a.entries[k] == b.entries[n] and term_before(a, k) == term_before(b, n)
        for a in m.network.of(m.AppendEntries)
        for b in m.network.of(m.AppendEntries)
        for k in range(len(a.entries))
        for n in range(len(b.entries))
        if a.prev_log_index + k == b.prev_log_index + n and a.entries[k].term == b.entries[n].term
    )


LEMMAS = [
    votes_are_remembered,
    one_vote_per_term,
    counted_votes_were_cast,
    winners_had_majorities,
    one_winner_per_term,
    leaders_were_elected,
    winners_do_not_run_again,
    requests_come_from_winners,
    stored_entries_were_created,
    sent_entries_were_created,
    logs_match_logs,
    requests_match_logs,
    requests_match_requests,
]
