"""Linearizability of a replicated register (Herlihy & Wing, "Linearizability", 1990).

Client commands are numbered from 1. The first `writes` commands write their own number, and the rest read. Each returns
the previous value, initially 0. `observed` is the history of requests and responses, each with `kind`, `cmd` and `val`.
`terminated()` is true when every command has a response.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def answers_linearizable(m: Any) -> bool:
    """Each command gets at most one response, which carries the value of the last write acknowledged before it.

    The order of responses is therefore a linearization. It respects real time, because a command invoked after another
    command's response also completes after it.
    """
    return all(
        m.observed[i].kind != m.Kind.ACK
        or (m.observed[i].val == last_written(m, i) and not any(answers(m, k, m.observed[i].cmd) for k in range(i)))
        for i in range(len(m.observed))
    )


def answers(m: Any, k: int, cmd: int) -> bool:
    """True if event k is a response to the command."""
    return m.observed[k].kind == m.Kind.ACK and m.observed[k].cmd == cmd


def last_written(m: Any, i: int) -> int:
    """Return the value of the last write acknowledged before event i, or 0."""
    writes = [k for k in range(i) if m.observed[k].kind == m.Kind.ACK and m.observed[k].cmd <= m.writes]
    return m.observed[writes[-1]].cmd if len(writes) > 0 else 0


@reachable
def all_answered(m: Any) -> bool:
    """All commands are answered."""
    return m.terminated()
