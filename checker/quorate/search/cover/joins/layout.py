"""The layout of the local states of joins, and the messages of the exact search's bags and queues."""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any

from quorate.codegen.packing.codec import decode
from quorate.codegen.packing.layout import cell_layout, occupied_bits
from quorate.language.types import NodeType, Type
from quorate.search.cover.engine.model_code import CHANNEL_BITS, MAX_CHANNELS
from quorate.search.cover.joins.plan import JoinPlan
from quorate.search.cover.layout import MAX_CACHED_CHUNKS, CoverLayout
from quorate.search.cover.plan import type_of


class JoinLayout(CoverLayout):
    """Each node has a second actor for its wide actions, so that the first `viewing_actors` have small views."""

    plan: JoinPlan

    def __init__(self, plan: JoinPlan, swaps: Sequence[tuple[NodeType, int]]) -> None:
        super().__init__(plan, swaps, None)
        self.viewing_actors = len(self.actors)
        firsts: dict[Type | None, int] = {}
        for number in sorted(plan.wide_actions()):
            kind = type_of(plan.actors[number])
            if kind not in firsts:
                firsts[kind] = len(self.actors)
                self.actors += [actor for actor in self.actors if actor[0] == kind]
            self.first_actors[number] = firsts[kind]
        queues = {index: network for index, network in plan.networks.items() if network.form == "fifo"}
        self.links = [(index, link) for index, network in queues.items() for link in network.links_between()]
        self._queue_codes = functools.lru_cache(MAX_CACHED_CHUNKS)(self._codes_in_queue)

    def link_of(self, code: int) -> int:
        """Return the number of the link that a message travels on, or that a step clears."""
        cell = self.plan.channels[(code & MAX_CHANNELS) - 1]
        value = decode(self.plan.cells[cell], code >> CHANNEL_BITS)
        if cell.variable in self.plan.cleared:
            return self.links.index((self.plan.cleared[cell.variable], value))
        return self.links.index((cell.variable, self.plan.networks[cell.variable].link(value)))

    def _codes_in(self, network: int, bits: int) -> list[int]:
        if network not in self.plan.networks:
            return super()._codes_in(network, bits)
        kind: Any = self.plan.full_variables[network][1]
        if self.plan.networks[network].form == "bag":
            return self._codes_in_queue(network, kind, bits)
        queues = cell_layout(kind)
        mask = (1 << occupied_bits(kind.value_type)) - 1
        contents = (bits >> queues.offset(link) & mask for link in range(queues.count))
        return [code for queue in contents for code in self._queue_codes(network, kind.value_type, queue)]

    def _codes_in_queue(self, network: int, kind: Type, bits: int) -> list[int]:
        return [self.message_code(network, message) for message in decode(kind, bits)._items]
