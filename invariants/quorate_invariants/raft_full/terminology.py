"""The definitions that the lemmas of `raft-full` share. They read the variables of `raft_full.history`.

A *term log* is the log of a term's winner. An entry is identified by its term and its position, which starts at 0.
A server's promises are stated about its disk, because a crash resets its memory to that.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from quorate import invariant
from quorate_invariants.raft_full.safety import is_majority


def lemma(*uses: str) -> Callable[[Any], Any]:
    """Declare an invariant. Each argument names, separated by spaces, lemmas that its proof uses."""
    return lambda claim: invariant(claim, uses=" ".join(uses).split())


def is_candidate(m: Any, i: Any) -> Any:
    return m.role[i] == m.Role.CANDIDATE


def is_leader(m: Any, i: Any) -> Any:
    return m.role[i] == m.Role.LEADER


def is_won(m: Any, t: int) -> bool:
    return m.winner[t] is not None


def root(m: Any) -> Any:
    """Return the imaginary entry that precedes every log."""
    return m.EntryId(term=0, position=-1)


def entry_at(m: Any, t: int, k: int) -> Any:
    """Return the entry at position k of term log t."""
    return m.EntryId(term=m.terms[t][k], position=k)


def last_entry(m: Any, i: Any) -> Any:
    """Return the last entry of server i's log, or the root."""
    return entry_at(m, m.source[i], len(m.log[i]) - 1)


def last_commit(m: Any, t: int) -> Any:
    """Return the last entry that the winner of term t has committed."""
    return m.EntryId(term=t, position=m.committed[t] - 1)


def exists(m: Any, e: Any) -> bool:
    """Return True for the root, and for an entry that a leader has created."""
    return e in m.prefix[e]


def precedes(a: Any, b: Any) -> Any:
    """Return True if a log that ends in entry a is less up-to-date than one that ends in entry b."""
    return a.term < b.term or (a.term == b.term and a.position < b.position)


def at_most(a: Any, b: Any) -> bool:
    """Return True if entry a precedes or equals entry b."""
    return not precedes(b, a)


def is_open(m: Any, e: Any, u: int) -> Any:
    """Return True if no election up to term u has lost entry e."""
    return m.lost_in[e] is None or u < m.lost_in[e]


def has_held(m: Any, j: Any, e: Any) -> Any:
    """Return True if server j had entry e on disk in the term that created it."""
    return 0 <= e.position < m.held[j][e.term] and m.terms[e.term][e.position] == e.term


def is_quorum(m: Any, config: Any, group: Any) -> bool:
    """Return True if the group is a quorum of the configuration."""
    return is_majority(group, config.voters) and (
        m.membership != m.Membership.JOINT or not config.outgoing or is_majority(group, config.outgoing)
    )


def config_after(m: Any, e: Any) -> Any:
    """Return the configuration of a log that ends in entry e."""
    return m.configs[m.latest[e]]
