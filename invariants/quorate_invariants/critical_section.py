"""Properties of mutual exclusion algorithms (Dijkstra, "Solution of a Problem in Concurrent Programming Control",
Communications of the ACM 8(9), 1965).

The model provides a process `compete` with the labels `want` (its entry point) and `inside` (its critical section).
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, leads_to


@invariant
def alone(m: Any) -> bool:
    """No two processes are in their critical sections at the same time."""
    return sum(1 for i in m.Process if m.compete[i] == "inside") <= 1


def somebody_wants_in(m: Any) -> bool:
    """Some process is starting the entry protocol."""
    return any(m.compete[i] == "want" for i in m.Process)


def somebody_inside(m: Any) -> bool:
    """A process is in its critical section."""
    return any(m.compete[i] == "inside" for i in m.Process)


no_deadlock = leads_to(somebody_wants_in, somebody_inside, name="no_deadlock")
