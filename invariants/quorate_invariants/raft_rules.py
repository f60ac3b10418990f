"""Rules of Raft's figure 2 as invariants (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm",
2014).

The model has what `quorate_invariants.raft` asks for, `match_index`, and three flags that it sets when a handler ends
without the effect that figure 2 prescribes: `ignored_term`, `ignored_leader` and `ignored_commit`.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, step_invariant


@step_invariant
def votes_are_current(old: Any, new: Any) -> bool:
    """A vote goes to a candidate of the voter's term, and does not carry over to a later term (figure 2)."""
    return all(
        old.term[i] == new.term[j]
        for j in new.Server
        for i in new.Server
        if i != j and new.voted_for[j] == i and (old.voted_for[j] != i or old.term[j] != new.term[j])
    )


@invariant
def match_index_accurate(m: Any) -> bool:
    """A server has the leader's entries up to its matchIndex, unless it has moved to a later term (figure 2)."""
    return all(
        m.match_index[i][j] <= len(m.log[j]) and m.log[j][: m.match_index[i][j]] == m.log[i][: m.match_index[i][j]]
        for i in m.Server
        for j in m.Server
        if m.role[i] == m.Role.LEADER and m.term[j] <= m.term[i]
    )


@invariant
def higher_terms_adopted(m: Any) -> bool:
    """A server adopts the higher term of any request or response that it receives (figure 2, all servers)."""
    return not m.ignored_term


@invariant
def candidates_yield(m: Any) -> bool:
    """A candidate becomes a follower when it receives AppendEntries from the leader of its term (figure 2)."""
    return not m.ignored_leader


@invariant
def followers_commit(m: Any) -> bool:
    """A follower that accepts AppendEntries advances its commit index to that of the call (figure 2)."""
    return not m.ignored_commit
