"""Reachability properties of a log of slots (Guanzhou Hu's specification `MultiPaxos` in the TLA+ Examples,
MultiPaxos-SMR; Lamport, "Paxos Made Simple", 2001, sections 2.2 and 3).

The model provides replicas with a `done` flag, and Accept and AcceptReply messages in a network that retains every
message.
"""

from __future__ import annotations

from typing import Any

from quorate import reachable


def asked(m: Any, b: int, s: int, c: int) -> bool:
    """True if ballot b has proposed command c for slot s."""
    return any(a.bal == b and a.slot == s and a.cmd == c for a in m.network.of(m.Accept))


def voted(m: Any, b: int, s: int, c: int) -> bool:
    """True if a majority has voted for command c in slot s and ballot b."""
    return asked(m, b, s, c) and votes(m, b, s) >= m.majority


def votes(m: Any, b: int, s: int) -> int:
    """Count the replicas that have voted in slot s and ballot b."""
    return sum(1 for v in m.network.of(m.AcceptReply) if v.bal == b and v.slot == s)


@reachable
def slot_taken_over(m: Any) -> bool:
    """A command proposed but not committed in one ballot is committed in a higher one (if there are several)."""
    return m.max_ballot == 1 or any(
        asked(m, b, s, c) and voted(m, k, s, c) and not voted(m, b, s, c)
        for b in m.Ballot
        for k in m.Ballot
        for s in m.Slot
        for c in m.Slot
        if b < k
    )


@reachable
def all_ended(m: Any) -> bool:
    """All commands are answered, and every replica has terminated."""
    return all(m.done[r] for r in m.Replica)
