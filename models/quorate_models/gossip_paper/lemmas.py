"""The lemmas that prove `gossip-paper` for any number of sites, and the finitely many losses that the proof allows."""

from __future__ import annotations

from functools import reduce
from operator import or_
from typing import Any

from quorate import Bound, Int, invariant, receive, require
from quorate_models.gossip_paper.model import GossipPaper as AntiEntropy


@invariant(uses=["no_invented_value"])
def messages_were_written(m: Any) -> bool:
    """A message carries only the initial entry, or one that a client wrote."""
    return all(m.was_written(packet.entry) for packet in m.network if isinstance(packet, m.Carrier))


def is_newest_or_older(m: Any, entry: Any) -> Any:
    """Return whether an entry is the newest update, or has a lower timestamp."""
    return entry == m.newest or entry.t < m.newest.t


@invariant(uses=[])
def newest_was_written(m: Any) -> bool:
    """The timestamp of the newest update is taken, so no other update can get it (1.1)."""
    return m.was_written(m.newest)


@invariant(uses=[newest_was_written])
def newest_wins(m: Any) -> bool:
    """Every other entry, at a site or in a message, has a lower timestamp than the newest update."""
    at_sites = all(is_newest_or_older(m, m.value_of[s]) for s in m.Site)
    return at_sites and all(
        is_newest_or_older(m, packet.entry) for packet in m.network if isinstance(packet, m.Carrier)
    )


@invariant(uses=[newest_was_written, newest_wins])
def newest_survives(m: Any) -> bool:
    """Some site stores the newest update."""
    return any(m.value_of[s] == m.newest for s in m.Site)


class GossipPaper(AntiEntropy):
    """Anti-entropy by push, pull or push-pull: messages are delayed, reordered, duplicated or lost.

    The liveness prover needs a network that stops changing, which fair loss prevents. The proof therefore sets
    `fair_loss=false`, and covers every value of `max_losses`.
    """

    max_losses = Bound(0, minimum=0, doc="messages that the network can lose without `fair_loss`")

    # The lemmas cover every message type with a field `entry`, including those that an edit adds.
    Carrier = reduce(or_, [kind for kind in AntiEntropy.Packet.options if "entry" in kind.fields])

    losses = Int(0, max_losses, init=0)

    lemmas = [
        invariant(AntiEntropy.no_invented_value, uses=[messages_were_written]),
        messages_were_written,
        newest_survives,
        newest_wins,
        newest_was_written,
    ]

    @receive(AntiEntropy.Packet)
    def lose(self, m):
        """The network loses every copy of a message."""
        require(self.losses < self.max_losses)
        self.losses += 1
        self.network.discard(m)
