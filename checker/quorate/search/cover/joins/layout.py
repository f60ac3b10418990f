"""The layout of the local states of joins, and the messages of the exact search's bags and queues."""

import functools
from collections.abc import Sequence
from typing import Any, NamedTuple

from quorate.codegen.packing.codec import decode
from quorate.codegen.packing.layout import cell_layout, header_bits, occupied_bits
from quorate.language.types import NodeType, Type
from quorate.search.cover.engine.model_code import CHANNEL_BITS, MAX_CHANNELS
from quorate.search.cover.joins.plan import JoinPlan
from quorate.search.cover.layout import CoverLayout
from quorate.search.cover.plan import type_of
from quorate.search.cover.steps_codegen import StepShapes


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
        self._queue_shapes = {index: _queue_shape(network.contents) for index, network in queues.items()}
        self._queued_code = functools.cache(self._decode_queued)

    @property
    def shapes(self) -> StepShapes:
        return super().shapes._replace(reports_sends=True)

    def link_of(self, code: int) -> int:
        """Return the number of the link that a message travels on, or that a step clears."""
        cell = self.plan.channels[(code & MAX_CHANNELS) - 1]
        value = decode(self.plan.cells[cell], code >> CHANNEL_BITS)
        if cell.variable in self.plan.cleared:
            return self.links.index((self.plan.cleared[cell.variable], value))
        return self.links.index((cell.variable, self.plan.networks[cell.variable].link(value)))

    def _codes_in(self, network: int, bits: int) -> list[int]:
        if network not in self._queue_shapes:
            return super()._codes_in(network, bits)
        starts, (header, header_width), slots, mask = self._queue_shapes[network]
        codes = []
        for queue in (bits >> start for start in starts):
            length = queue >> header & (1 << header_width) - 1
            codes += [self._queued_code(network, queue >> slot & mask) for slot in slots[:length]]
        return codes

    def _decode_queued(self, network: int, element: int) -> int:
        return self.message_code(network, decode(self.plan.networks[network].union, element))


class _QueueShape(NamedTuple):
    """The offset of each queue, the place of a queue's length, the offsets of its slots, and the mask of a slot."""

    starts: list[int]
    header: tuple[int, int]
    slots: list[int]
    mask: int


def _queue_shape(contents: Any) -> _QueueShape:
    queues = cell_layout(contents)
    slots = cell_layout(contents.value_type)
    starts = list(map(queues.offset, range(queues.count)))
    offsets = list(map(slots.offset, range(slots.count)))
    return _QueueShape(starts, header_bits(contents.value_type), offsets, (1 << occupied_bits(slots.kind)) - 1)
