"""The bits of a plan's cells in a local state, and the conversion of the exact search's states."""

import functools
import operator
from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import takewhile
from typing import Any

from quorate.codegen.native.primitives import set_bits
from quorate.codegen.packing.buffers import join_words
from quorate.codegen.packing.codec import decode, encode
from quorate.codegen.packing.layout import cell_layout, field_offset, occupied_bits, slot_type, state_layout
from quorate.language.types import BoolType, IntType, NodeType, Type
from quorate.search.cover.accesses import AccessedCell, actor_type, cells_of
from quorate.search.cover.engine.model_code import CHANNEL_BITS
from quorate.search.cover.plan import CoverPlan, type_of
from quorate.search.cover.round_plan import RoundPlan
from quorate.search.cover.steps_codegen import StepShapes

ActorName = tuple[Type | None, int]
"""The type of an actor, and its position among the values of that type. This `rank` is unrelated to rounds."""

ROUND_VARIABLE = "the round"
CHUNK_BYTES = 256
MAX_CACHED_CHUNKS = 20_000


class CoverLayout:
    """The layout of a plan's local states, in a search whose symmetry group the `swaps` generate.

    With `rounds`, a local state also has its round. The search may later reset fewer cells, or drop `rounds`.
    """

    def __init__(self, plan: CoverPlan, swaps: Sequence[tuple[NodeType, int]], rounds: RoundPlan | None) -> None:
        self.plan = plan
        self.rounds = rounds
        self.swaps = tuple(swaps)
        variables = list(plan.system.variables)
        for index, (name, _) in enumerate(variables):
            cells = cells_of(plan.system, index)
            if cells and all(cell in plan.channels for cell in cells):
                # No code accesses the variable any more, but the others keep their indices.
                variables[index] = name, BoolType()
        if rounds is not None:
            count = max(plan.cells[cell].cardinality for cell in rounds.variables.values())
            variables.append((ROUND_VARIABLE, IntType(0, count - 1)))
        self.system = replace(plan.system, variables=tuple(variables), temporal=())
        self.local = state_layout(self.system.variables)
        self._full = state_layout(plan.full_variables)
        kinds = dict.fromkeys(map(type_of, plan.actors or [None]))
        self.actors: list[ActorName] = [
            (kind, rank) for kind in kinds for rank in range(1 if kind is None else kind.cardinality)
        ]
        self.first_actors = [self.actors.index((type_of(actor), 0)) for actor in plan.actors]
        """For each action, the number of the first actor that takes it."""
        self.kept_bits = self.mask(cell for cell in plan.cells if cell not in plan.channels)
        self._codes: dict[tuple[int, int], int] = {}
        self._chunk_codes = functools.lru_cache(MAX_CACHED_CHUNKS)(self._codes_in_chunk)

    @property
    def shapes(self) -> StepShapes:
        channels = {cell: self.plan.cells[cell] for cell in self.plan.channels}
        actors = tuple(zip(self.plan.actors, self.first_actors, strict=True))
        return StepShapes(channels, actors, self.swaps, tuple(self.plan.groups))

    # -- masks

    def cell_mask(self, cell: AccessedCell, rank: int | None) -> int:
        name, kind = self.system.variables[cell.variable]
        return bits_of_cell(kind, cell, rank) << self.local.offsets[name]

    def mask(self, cells: Iterable[AccessedCell], rank: int | None = None) -> int:
        return functools.reduce(operator.or_, (self.cell_mask(cell, rank) for cell in set(cells)), 0)

    @property
    def round_mask(self) -> int:
        if self.rounds is None:
            return 0
        return _mask_of(self.system.variables[-1][1]) << self.local.offsets[ROUND_VARIABLE]

    def round_value(self, rounds: RoundPlan, actor: ActorName, local: int) -> int:
        """Return the value of an actor's round variable in a local state."""
        cell = rounds.variables[actor[0]]
        kind: Any = self.plan.cells[cell]
        mask = self.cell_mask(cell, actor[1])
        return int(kind.lo) + ((local & mask) >> next(set_bits(mask)))

    # -- states of the exact search

    def split(self, state: Sequence[int]) -> tuple[int, list[int]]:
        """Return the local state of a packed state, and the codes of its messages that are compared by inclusion."""
        packed = join_words(state)
        codes = []
        for network, offset, mask in self._network_fields:
            codes += self._codes_in(network, packed >> offset & mask)
        return self.to_local(packed) & self.kept_bits, codes

    def to_local(self, packed: int) -> int:
        """Move the bits of a state, or of a mask, to their places in a local state. `to_full` is the inverse."""
        return sum((packed >> offset & mask) << local_offset for offset, mask, local_offset in self._local_fields)

    def to_full(self, local: int) -> int:
        return sum((local >> local_offset & mask) << offset for offset, mask, local_offset in self._local_fields)

    @functools.cached_property
    def _local_fields(self) -> list[tuple[int, int, int]]:
        """The offset and the mask of each variable that a local state has unchanged, and its offset there."""
        pairs = zip(self.plan.system.variables, self.system.variables, strict=False)
        kept = [(name, kind) for (name, kind), (_, local_kind) in pairs if kind is local_kind]
        return [(self._full.offsets[name], _mask_of(kind), self.local.offsets[name]) for name, kind in kept]

    @functools.cached_property
    def _network_fields(self) -> list[tuple[int, int, int]]:
        """The index, the offset and the mask of each network that has channels."""
        networks = {cell.variable for cell in self.plan.channels}
        variables = enumerate(self.plan.full_variables)
        return [(n, self._full.offsets[name], _mask_of(kind)) for n, (name, kind) in variables if n in networks]

    def _codes_in(self, network: int, bits: int) -> list[int]:
        kind = self.plan.full_variables[network][1]
        if not kind.has_bits:
            return [code for element in _slot_contents(kind, bits) if (code := self._code_of(network, element))]
        # The states of a walk differ in few messages, so most chunks of their bitsets recur.
        data = bits.to_bytes(-(-bits.bit_length() // 8), "little")
        starts = range(0, len(data), CHUNK_BYTES)
        return [
            code for first in starts for code in self._chunk_codes(network, first, data[first : first + CHUNK_BYTES])
        ]

    def _codes_in_chunk(self, network: int, first: int, chunk: bytes) -> list[int]:
        elements = (8 * first + bit for bit in set_bits(int.from_bytes(chunk, "little")))
        return [code for element in elements if (code := self._code_of(network, element))]

    def _code_of(self, network: int, element: int) -> int:
        if (network, element) not in self._codes:
            kind: Any = self.plan.full_variables[network][1]
            message = kind.element.unrank(element) if kind.has_bits else decode(slot_type(kind), element)
            self._codes[network, element] = self.message_code(network, message)
        return self._codes[network, element]

    def message_code(self, network: int, message: Any) -> int:
        """Return the code of a message in a default network, or 0 if its type stays in the key."""
        union: Any = self.plan.system.variables[network][1].parts[0]
        cell = AccessedCell(network, union.variant_index(message._type.name))
        if cell not in self.plan.channels:
            return 0
        return encode(message._type, message) << CHANNEL_BITS | self.plan.channels.index(cell) + 1


def bits_of_cell(kind: Any, cell: AccessedCell, rank: int | None) -> int:
    """Return the bits of a cell within its variable. In a per-actor map, `rank` selects one entry, and None all."""
    if actor_type(kind) is not None:
        is_field = isinstance(cell.part, str)
        part = kind.value_type.fields[cell.part] if is_field else kind.value_type
        inner = field_offset(kind.value_type, str(cell.part)) if is_field else 0
        ranks = range(kind.key_type.cardinality) if rank is None else [rank]
        return sum(_mask_of(part) << cell_layout(kind).offset(entry) + inner for entry in ranks)
    if isinstance(cell.part, int) and kind.has_bits:
        message = kind.element.options[cell.part]
        return int((1 << message.cardinality) - 1 << kind.element.offsets[message.name])
    return _mask_of(kind)


def _mask_of(kind: Type) -> int:
    return (1 << occupied_bits(kind)) - 1


def _slot_contents(kind: Type, bits: int) -> Iterable[int]:
    """Return the packed elements of a set with a capacity."""
    slots = cell_layout(kind)
    mask = _mask_of(slots.kind)
    return takewhile(bool, (bits >> slots.offset(index) & mask for index in range(slots.count)))
