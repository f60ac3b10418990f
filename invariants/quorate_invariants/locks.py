"""Properties and lemmas of a lock service (Wilcox et al., "Verdi: A Framework for Implementing and Formally Verifying
Distributed Systems", PLDI 2015, section 2).

The model provides `Client`; `holds`, the clients that hold the lock; `free`, true while the server has the lock; and
Lock, Grant and Unlock messages in a network that delivers each message once.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable, recoverable


@invariant
def mutual_exclusion(m: Any) -> bool:
    """No two clients hold the lock at the same time (Verdi, section 2.1)."""
    return not any(c != d and c in m.holds and d in m.holds for c in m.Client for d in m.Client)


@invariant
def one_token(m: Any) -> bool:
    """The lock is in exactly one place: at the server, at a client, or in a message in transit.

    Every step that removes the lock from one place adds it to another.
    """
    on_the_way = sum(1 for g in m.network.of(m.Grant)) + sum(1 for u in m.network.of(m.Unlock))
    return (1 if m.free else 0) + len(m.holds) + on_the_way == 1


@reachable
def lock_held(m: Any) -> bool:
    """Some client gets the lock."""
    return len(m.holds) > 0


@invariant
def one_request_each(m: Any) -> bool:
    """Each client has at most one request in transit."""
    return all(m.network.count(m.Lock(src=c)) <= 1 for c in m.Client)


@reachable
def all_ask(m: Any) -> bool:
    """Every client has a pending request while a grant is in transit."""
    return all(m.Lock(src=c) in m.network for c in m.Client) and any(m.Grant(dst=c) in m.network for c in m.Client)


@recoverable
def lock_comes_back(m: Any) -> bool:
    """From every reachable state, the lock can return to the server."""
    return m.free
