"""Guarantees that ZooKeeper does and does not give its clients (Hunt et al., "ZooKeeper: Wait-free Coordination for
Internet-scale Systems", USENIX ATC 2010, sections 2.2 to 2.4).

Each model provides a subset of: `Server`, with the number of writes `applied[s]` and the number `committed`; the state
that the client has `seen`, the `answer` to its last read, and the write `due` for that read; a watched znode with a
changing `value`; and a counter that clients update by read-modify-write.
"""

from __future__ import annotations

from typing import Any

from quorate import always_eventually, eventually_always, invariant, reachable, step_invariant


@step_invariant
def never_back(old: Any, new: Any) -> bool:
    """A client never sees an older state than it has seen before (section 4.4)."""
    return new.seen >= old.seen


@invariant
def on_a_majority(m: Any) -> bool:
    """A majority has every committed write, counting the servers that are down (section 4.2)."""
    return m.majority({s for s in m.Server if m.applied[s] >= m.committed})


@invariant
def reads_are_fresh(m: Any) -> bool:
    """A read reflects every write committed before it began. ZooKeeper does not guarantee this (section 2.3)."""
    return m.answer is None or m.answer >= m.due


@invariant
def fresh_after_sync(m: Any) -> bool:
    """A read after a sync reflects every write committed before the sync (section 2.3)."""
    return not m.syncs or m.answer is None or m.answer >= m.due


@invariant
def writes_any_time(m: Any) -> bool:
    """After the first write, there is always a leader to accept the next. ZooKeeper does not guarantee this."""
    return m.committed == 0 or m.leader is not None


@always_eventually
def leader_comes(m: Any) -> bool:
    """Whenever there is no leader, one is eventually elected, provided that a majority is up (section 4.2)."""
    return m.leader is not None


@invariant
def told_before_seen(m: Any) -> bool:
    """A client with a watch is notified of a change before it sees the new value (section 2.3)."""
    return not m.surprised


@eventually_always
def sees_the_last_value(m: Any) -> bool:
    """Once changes stop, the client eventually sees the last value."""
    return m.seen == m.value


@reachable
def hears_of_a_change(m: Any) -> bool:
    """A watch fires while the client waits for it."""
    return m.waits and any(True for event in m.network.of(m.Changed))


@invariant
def nothing_lost(m: Any) -> bool:
    """The counter equals the number of clients that have incremented it."""
    return m.values[m.version] == len(m.done)


@reachable
def all_count(m: Any) -> bool:
    """Every client can increment the counter."""
    return len(m.done) == m.clients
