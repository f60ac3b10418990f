"""Properties of service registries (Netflix OSS, wiki of Eureka; Apache Dubbo, "Architecture").

A replicated registry provides `Peer`, the peers that are `up`, the instances that each peer `lists`, and those that are
`alive`. A single registry provides the `provider` address, the consumer's cached address `known`, and `failed`, which
is true if the last call failed.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually_always, invariant, reachable


@invariant
def every_peer_lists_the_living(m: Any) -> bool:
    """Every running peer lists every live instance, and possibly dead ones."""
    return all(m.alive <= m.lists[p] for p in m.up)


@eventually_always
def forgets_the_dead(m: Any) -> bool:
    """Eventually no running peer lists a dead instance."""
    return all(m.lists[p] <= m.alive for p in m.up)


@invariant
def calls_survive_outages(m: Any) -> bool:
    """A call fails only if the provider has moved, even while the registry is down."""
    return not m.failed or m.provider > 0


@eventually_always
def finds_the_provider(m: Any) -> bool:
    """The consumer eventually has its provider's current address."""
    return m.known == m.provider


@reachable
def moves_in_an_outage(m: Any) -> bool:
    """The consumer has a stale address while the registry is down, so its calls fail."""
    return not m.registry_up and m.known is not None and m.known != m.provider
