"""Lemmas that make agreement and validity of Paxos inductive.

They are the conjuncts of the invariant in Lamport's proof (TLA+ module `Paxos` in the TLA+ Examples: AccInv, MsgInv).
The model provides acceptors with `promised` and `voted`, intersecting quorums of sizes `q1` (phase 1) and `q2` (phase
2), and Promise, Accept and Accepted messages in a network that retains every message.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant


def voted_in(m: Any, a: Any, b: int) -> bool:
    """True if an acceptor has voted in a ballot (VotedForIn for some value)."""
    return any(m.Accepted(acc=a, bal=b, val=v) in m.network for v in m.Value)


@invariant
def votes_are_remembered(m: Any) -> bool:
    """An acceptor stores its latest vote, whose ballot is at most the ballot it has promised (AccInv).

    The acceptor records each vote as it casts it, and later votes only in higher ballots.
    """
    return all(
        (
            m.voted[a] is None
            or (
                m.voted[a].bal <= m.promised[a]
                and m.Accepted(acc=a, bal=m.voted[a].bal, val=m.voted[a].val) in m.network
            )
        )
        and all(m.voted[a] is not None and b <= m.voted[a].bal for b in m.Ballot if voted_in(m, a, b))
        for a in m.Acceptor
    )


@invariant
def promises_tell_the_latest_vote(m: Any) -> bool:
    """An acceptor honors its promise, and the promise reports its latest earlier vote (MsgInv, messages "1b").

    The acceptor has no vote between the reported ballot and the promised one, because it reported its latest vote and
    never votes below a ballot that it has promised.
    """
    return all(
        p.bal <= m.promised[p.acc]
        and (p.vote is None or m.Accepted(acc=p.acc, bal=p.vote.bal, val=p.vote.val) in m.network)
        and not any((p.vote is None or b > p.vote.bal) and b < p.bal and voted_in(m, p.acc, b) for b in m.Ballot)
        for p in m.network.of(m.Promise)
    )


@invariant
def proposals_are_safe(m: Any) -> bool:
    """A ballot proposes one value, and no lower ballot has chosen or can choose another (MsgInv, "2a"; SafeAt).

    In each lower ballot, `q1` acceptors either voted for the value or abstained and promised a higher ballot. This
    follows from the proposer's quorum of promises, or by induction from the proposal whose value it adopted.
    """
    return all(
        all(p.bal != q.bal or p.val == q.val for q in m.network.of(m.Accept))
        and all(
            sum(
                1
                for a in m.Acceptor
                if m.Accepted(acc=a, bal=b, val=p.val) in m.network or (m.promised[a] > b and not voted_in(m, a, b))
            )
            >= m.q1
            for b in m.Ballot
            if b < p.bal
        )
        for p in m.network.of(m.Accept)
    )


@invariant
def votes_follow_proposals(m: Any) -> bool:
    """Every vote is for its ballot's proposal, in a ballot no higher than the acceptor's promise (MsgInv, "2b")."""
    return all(
        m.Accept(bal=v.bal, val=v.val) in m.network and v.bal <= m.promised[v.acc] for v in m.network.of(m.Accepted)
    )
