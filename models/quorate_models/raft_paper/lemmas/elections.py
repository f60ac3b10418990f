"""Election Safety: each winner had a quorum, and two quorums share a server, which votes once per term."""

from __future__ import annotations

from typing import Any

from quorate import invariant


def is_candidate(m: Any, i: Any, t: int) -> Any:
    """Return whether server i is a candidate in term t."""
    return m.role[i] == m.Role.CANDIDATE and m.current_term[i] == t


@invariant(uses=[])
def votes_are_remembered(m: Any) -> bool:
    """A server remembers its vote until it moves to a higher term (5.2)."""
    return all(
        m.vote[j][m.current_term[j]] == m.voted_for[j]
        and all(m.vote[j][t] is None for t in m.Term if t > m.current_term[j])
        for j in m.Server
    )


@invariant(uses=[votes_are_remembered])
def granted_votes_were_cast(m: Any) -> bool:
    """A reply that grants a vote reports its sender's vote in that term (5.2)."""
    return all(m.vote[v.src][v.term] == v.dst for v in m.network.of(m.VoteReply) if v.vote_granted)


@invariant(uses=[votes_are_remembered, granted_votes_were_cast])
def counted_votes_were_cast(m: Any) -> bool:
    """Elections start in term 1, and a candidate counts only votes of its current term (5.2)."""
    return all(
        m.current_term[i] > 0 and all(m.vote[j][m.current_term[i]] == i for j in m.votes[i])
        for i in m.Server
        if m.role[i] == m.Role.CANDIDATE
    )


VOTES = [votes_are_remembered, granted_votes_were_cast, counted_votes_were_cast]


@invariant(uses=[*VOTES, "leaders_have_term_log"])
def winners_had_quorums(m: Any) -> bool:
    """A quorum voted for the winner of a term (5.2)."""
    return all(
        m.is_quorum({j for j in m.Server if m.vote[j][t] == m.winner[t]}) for t in m.Term if m.winner[t] is not None
    )


@invariant(uses=[])
def winners_do_not_run_again(m: Any) -> bool:
    """The winner of a term is never again a candidate in that term, even after a restart (5.2)."""
    return all(
        m.current_term[i] >= t and not is_candidate(m, i, t) for t in m.Term for i in m.Server if m.winner[t] == i
    )


ONE_WINNER = [*VOTES, winners_had_quorums, winners_do_not_run_again]
