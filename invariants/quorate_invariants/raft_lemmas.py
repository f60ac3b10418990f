"""Lemmas that make Raft's election safety and log matching inductive.

Delivered messages are removed and votes of earlier terms are not recorded, so the lemmas refer to the current state
only. They mention no bound and hold for any `max_term`. In addition to the requirements of `quorate_invariants.raft`,
the model provides the `votes` that each server has counted, the quorum size `majority`, and Vote and AppendEntries
messages. Section numbers refer to Ongaro & Ousterhout, 2014.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant

# -- elections (section 5.2)


def counts(m: Any, i: Any, j: Any, t: int) -> bool:
    """True if server i is a candidate or leader in term t and has counted j's vote. A follower's `votes` are left over
    from an earlier election and are reset when it next campaigns."""
    return m.role[i] != m.Role.FOLLOWER and m.term[i] == t and j in m.votes[i]


def knows_vote(m: Any, j: Any, i: Any, t: int) -> bool:
    """True if server j is in term t and has voted for i, or has moved to a later term."""
    return m.term[j] > t or (m.term[j] == t and m.voted_for[j] == i)


@invariant
def votes_were_given(m: Any) -> bool:
    """Every vote that is counted or in transit matches the voter's `voted_for`, unless the voter's term is later.

    A server clears its vote only when it moves to a later term.
    """
    return all(
        knows_vote(m, j, i, m.term[i]) for i in m.Server for j in m.Server if counts(m, i, j, m.term[i])
    ) and all(knows_vote(m, v.src, v.dst, v.term) for v in m.network.of(m.Vote) if v.granted)


@invariant
def votes_are_counted_once(m: Any) -> bool:
    """In each term, a server's vote is counted by or in transit to at most one candidate.

    A server remembers its vote throughout the term, and never votes in an earlier term.
    """
    return all(
        not (counts(m, i, j, m.term[i]) and counts(m, k, j, m.term[i]))
        for i in m.Server
        for k in m.Server
        if i != k
        for j in m.Server
    ) and all(
        not any(k != v.dst and counts(m, k, v.src, v.term) for k in m.Server)
        and all(w.dst == v.dst for w in m.network.of(m.Vote) if w.granted and w.src == v.src and w.term == v.term)
        for v in m.network.of(m.Vote)
        if v.granted
    )


@invariant
def leaders_have_a_majority(m: Any) -> bool:
    """A leader has counted votes from a majority."""
    return all(m.role[i] != m.Role.LEADER or len(m.votes[i]) >= m.majority for i in m.Server)


# -- logs (section 5.3)


def elected_or_beaten(m: Any, k: Any, t: int) -> bool:
    """True if server k is the leader of term t or can no longer win it, because it has left the term or too few servers
    have voted or can still vote for it."""
    return (
        m.term[k] > t
        or (m.term[k] == t and m.role[k] == m.Role.LEADER)
        or sum(
            1
            for j in m.Server
            if m.term[j] < t
            or (m.term[j] == t and m.voted_for[j] in (None, k))
            or counts(m, k, j, t)
            or any(v.granted and v.src == j and v.dst == k and v.term == t for v in m.network.of(m.Vote))
        )
        < m.majority
    )


@invariant
def entries_are_of_elected_leaders(m: Any) -> bool:
    """Once an entry of a term exists, no other server can become leader in that term.

    The entry was created by a leader, and the majority that elected it cannot vote again in that term.
    """
    return all(elected_or_beaten(m, k, e.term) for i in m.Server for e in m.log[i] for k in m.Server) and all(
        elected_or_beaten(m, k, e.term) for a in m.network.of(m.AppendEntries) for e in a.entries for k in m.Server
    )


@invariant
def leaders_have_their_entries(m: Any) -> bool:
    """A leader's log contains every entry of its term at that entry's index."""
    return all(
        len(m.log[i]) > n and m.log[i][n].term == m.term[i]
        for i in m.Server
        if m.role[i] == m.Role.LEADER
        for j in m.Server
        for n in range(len(m.log[j]))
        if m.log[j][n].term == m.term[i]
    ) and all(
        len(m.log[i]) > a.prev_index and m.log[i][a.prev_index].term == m.term[i]
        for a in m.network.of(m.AppendEntries)
        for e in a.entries
        for i in m.Server
        if m.role[i] == m.Role.LEADER and e.term == m.term[i]
    )


@invariant
def appends_match_the_logs(m: Any) -> bool:
    """Log matching extends to messages: an entry in transit equals every entry with the same index and term in any log
    or message, and the preceding entries have the same term.

    The entry and its predecessor's term were copied from the log of the leader that created it.
    """
    return all(
        all(
            m.log[j][a.prev_index] == e and (a.prev_index == 0 or m.log[j][a.prev_index - 1].term == a.prev_term)
            for j in m.Server
            if len(m.log[j]) > a.prev_index and m.log[j][a.prev_index].term == e.term
        )
        and all(
            e == f and (a.prev_index == 0 or a.prev_term == b.prev_term)
            for b in m.network.of(m.AppendEntries)
            if b.prev_index == a.prev_index
            for f in b.entries
            if f.term == e.term
        )
        for a in m.network.of(m.AppendEntries)
        for e in a.entries
    )
