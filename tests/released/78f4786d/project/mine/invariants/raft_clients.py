"""Client-visible properties of Raft: state machines, acknowledged writes and reads (Ongaro & Ousterhout, "In Search of
an Understandable Consensus Algorithm", 2014, figure 3 and section 8).

In addition to the requirements of `invariants.raft`, the model provides `machine[i]`, the entries that server i
has applied, and the `acknowledged` writes. Reads need `reader`, the leader serving the read; `known_then`, the number
of writes acknowledged when the read began; and `answered`, the number of completed reads.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable, step_invariant


@invariant
def machines_agree(m: Any) -> bool:
    """The entries applied by all servers and the writes acknowledged to clients agree at every index (figure 3, State
    Machine Safety)."""
    return all(
        agree(m.machine[i], m.machine[j]) and agree(m.machine[i], m.acknowledged) for i in m.Server for j in m.Server
    )


def agree(a: Any, b: Any) -> bool:
    """True if one sequence is a prefix of the other."""
    return a[: min(len(a), len(b))] == b[: min(len(a), len(b))]


@invariant
def applied_is_committed(m: Any) -> bool:
    """A server's applied entries are a prefix of its committed log (section 5.3)."""
    return all(
        len(m.machine[i]) <= m.commit_index[i] and m.machine[i] == m.log[i][: len(m.machine[i])] for i in m.Server
    )


@invariant
def acknowledged_durable(m: Any) -> bool:
    """Every acknowledged write is stored at its index in the logs of a majority (section 5.3)."""
    return sum(1 for i in m.Server if m.log[i][: len(m.acknowledged)] == m.acknowledged) >= len(m.Server) // 2 + 1


@step_invariant
def linearizable_reads(old: Any, new: Any) -> bool:
    """A read reflects every write that was acknowledged before it began (section 8)."""
    return new.answered == old.answered or all(
        len(old.machine[i]) >= old.known_then for i in old.Server if i == old.reader
    )


@reachable
def read_of_a_write(m: Any) -> bool:
    """Some read is answered after a write."""
    return m.answered > 0 and len(m.acknowledged) > 0


@reachable
def write_acknowledged(m: Any) -> bool:
    """Some write is acknowledged to its client (unreachable if the bounds allow no entries)."""
    return len(m.acknowledged) > 0


@reachable
def read_while_parted(m: Any) -> bool:
    """A read is answered after a write while some servers are partitioned from the majority."""
    return m.partitions == 0 or len(m.Server) < 3 or (m.answered > 0 and len(m.acknowledged) > 0 and len(m.away) > 0)


@reachable
def leader_deposed_unknowing(m: Any) -> bool:
    """A partitioned leader receives a read after a newer leader is elected, and must not answer it (thesis, 6.4)."""
    return (
        m.partitions == 0
        or len(m.Server) < 3
        or m.max_term < 2
        or any(
            i == m.reader and any(m.role[j] == m.Role.LEADER and m.term[j] > m.term[i] for j in m.Server)
            for i in m.Server
        )
    )
