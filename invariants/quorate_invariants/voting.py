"""Properties of ballot-based voting (Lamport's TLA+ module `Voting` in the TLA+ Examples).

The model provides acceptors with `promised` and a set of `votes` (each with `bal` and `val`), the quorum size
`majority`, and `chosen_in(ballot, value)`, which is true if a quorum voted for the value in that ballot.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def one_value_per_ballot(m: Any) -> bool:
    """All votes in a ballot are for the same value (OneValuePerBallot)."""
    return all(
        v.bal != w.bal or v.val == w.val for a in m.Acceptor for b in m.Acceptor for v in m.votes[a] for w in m.votes[b]
    )


@invariant
def votes_follow_quorums(m: Any) -> bool:
    """For every vote, some quorum has promised its ballot, and that quorum's latest earlier vote, if any, is for the
    same value (ShowsSafeAt; Paxos Made Simple, section 2.2, P2c)."""
    return all(
        any(shown_safe(m, b, v, c) for c in range(-1, b))
        for b in m.Ballot
        for v in m.Value
        if any(m.Vote(bal=b, val=v) in m.votes[a] for a in m.Acceptor)
    )


def shown_safe(m: Any, b: int, v: Any, c: int) -> bool:
    """True if a quorum has promised ballot b and cast no vote strictly between c and b, and either c is -1 or one of
    its members voted for v in c."""
    silent = {a for a in m.Acceptor if m.promised[a] >= b and not any(c < vote.bal < b for vote in m.votes[a])}
    return len(silent) >= m.majority and (c == -1 or any(m.Vote(bal=c, val=v) in m.votes[a] for a in silent))


@reachable
def choice_repeated(m: Any) -> bool:
    """A chosen value is chosen again in a higher ballot, where no other value is safe (SafeAt)."""
    return any(m.chosen_in(b, v) and m.chosen_in(c, v) for v in m.Value for b in m.Ballot for c in m.Ballot if b < c)
