"""Lemmas that make Raft's election safety inductive in a network that retains every message (Ongaro & Ousterhout, 2014,
section 5.2). In addition to the requirements of `quorate_invariants.raft`, the model provides the `votes` that each
server has counted, the quorum size `majority`, and Vote messages.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant


@invariant
def votes_stand(m: Any) -> bool:
    """A server that sent a vote is in a later term, or is still in that term and remembers the vote."""
    return all(
        m.term[v.src] > v.term or (m.term[v.src] == v.term and m.voted_for[v.src] == v.dst)
        for v in m.network.of(m.Vote)
    )


@invariant
def one_vote_sent(m: Any) -> bool:
    """No server sends votes to two candidates in the same term."""
    return all(
        v.dst == w.dst
        for v in m.network.of(m.Vote)
        for w in m.network.of(m.Vote)
        if v.src == w.src and v.term == w.term
    )


@invariant
def votes_are_known(m: Any) -> bool:
    """The votes that a candidate or leader counts were sent to it in its term."""
    return all(
        m.role[i] == m.Role.FOLLOWER or m.Vote(src=j, dst=i, term=m.term[i]) in m.network
        for i in m.Server
        for j in m.votes[i]
    )


@invariant
def leaders_have_a_majority(m: Any) -> bool:
    """A leader has counted votes from a majority."""
    return all(m.role[i] != m.Role.LEADER or len(m.votes[i]) >= m.majority for i in m.Server)
