"""The symmetry of interpreted code, which is checked on each run that a reduced search needs.

It suffices that for each expanded state and *every* permutation, the steps of the image are the images of the steps,
and each condition keeps its value. The generators alone do not suffice, since no search expands their images.

A run stands for all keys that agree on what it has read. An image may read other cells, as when a loop ends early, so
the checked run also reads their preimages.
"""

import functools
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from quorate.codegen.kernel_abi import Ending
from quorate.codegen.packing.buffers import join_words, split_words
from quorate.codegen.packing.codec import decode_at, encode
from quorate.codegen.packing.layout import cell_layout, field_offset, occupied_bits, state_layout
from quorate.compiler.stubs import InterpretedAction
from quorate.data.reasons.symmetry import AsymmetryKind, SymmetryBreak
from quorate.host.step_polling import tick
from quorate.language.types import MapType, NodeType, RecordType, Type
from quorate.search.python_parts.lazy_values import CACHED_VALUES
from quorate.search.python_parts.runs import Outcome, Runs, StubRun
from quorate.search.python_parts.unread_network import in_canonical_order
from quorate.search.symmetry.canonical import Canonicalizer
from quorate.search.symmetry.permutations import node_offsets, transposed_ranks, transposed_value
from quorate.search.symmetry.reduction import NotSymmetric

MAX_IMAGES = 720
"""The most images of one run: those of a step that tells six nodes apart."""
FREE_IMAGES = 30_000
IMAGES_PER_RUN = 30
"""A run in CPython takes as long as this many images. Each run, also that of an image, adds them to the budget."""

type Swap = tuple[NodeType, int]
"""The exchange of a node and the next one."""


class _Image(NamedTuple):
    """A key under a permutation, with the image of the `known` bits, and the result that its run must have.

    `undo` has the swaps that lead back to the original key.
    """

    key: int
    known: int
    expected: Any
    undo: tuple[_Transposition, ...]


class OrbitChecker:
    """A source of runs that raises NotSymmetric unless they commute with the group that the `swaps` generate. It
    also does so once the check costs more than a search without the reduction would."""

    def __init__(self, runs: Runs, swaps: Sequence[Swap], cache_dir: Path | None) -> None:
        self.runs = runs
        nodes = tuple(dict.fromkeys(node for node, _ in swaps))
        canonicalizer = Canonicalizer(runs.fallback.system.variables, nodes, cache_dir)
        self.transpositions = [_Transposition(runs, swap, canonicalizer) for swap in swaps]
        self.image_count = 0

    def run(self, table: int, key: int) -> StubRun:
        run = self.runs.run(table, key)
        reads = dict.fromkeys(run.reads)
        while further := self._check_images(table, key, run, functools.reduce(int.__or__, reads, 0)):
            reads |= dict.fromkeys(further)
        return run._replace(reads=tuple(reads))

    def _check_images(self, table: int, key: int, run: StubRun, known: int) -> list[int]:
        """Check the distinct images of the `known` bits of a key. Return the further bits on which one depends."""
        original = _Image(key, known, self._normalized(run, key, known), ())
        for number, (swap, image) in enumerate(self._images(table, original), 1):
            self.image_count = tick(self.image_count + 1)
            if number > MAX_IMAGES or self.image_count > FREE_IMAGES + IMAGES_PER_RUN * self.runs.count:
                raise self._asymmetry(table, swap, "costly")
            actual = self.runs.run(table, image.key)
            if further := [mask for mask in actual.reads if mask & ~image.known]:
                return [
                    functools.reduce(lambda mask, step: step.mask(table, mask), image.undo, mask) for mask in further
                ]
            if self._normalized(actual, image.key, image.known) != image.expected:
                raise self._asymmetry(table, swap, "observed")
        return []

    def _asymmetry(self, table: int, swap: _Transposition, how: AsymmetryKind) -> NotSymmetric:
        return NotSymmetric(
            SymmetryBreak(self.runs.name_of(table), swap.node.describe(), how, self.runs.span_of(table))
        )

    def _images(self, table: int, original: _Image) -> Iterator[tuple[_Transposition, _Image]]:
        """Yield each other image with the last swap that leads to it. A step of one node has only a few."""
        images = [original]
        seen = {(original.key & original.known, original.known, original.expected)}
        for key, known, expected, undo in images:  # the list grows
            for swap in self.transpositions:
                image = _Image(swap.key(table, key), swap.mask(table, known), swap.result(expected), (swap, *undo))
                identity = image.key & image.known, image.known, image.expected
                if identity not in seen:
                    seen.add(identity)
                    images.append(image)
                    yield swap, image

    def _normalized(self, run: StubRun, key: int, known: int) -> Any:
        """Return a result in a form in which it does not matter if a step writes a known value back, or if it has
        read a known bit set before it updates it."""
        if not isinstance(run.result, tuple):
            return run.result
        known, _ = self.runs.split(known)
        return frozenset(self._on_known_bits(item, key, known) for item in run.result)

    def _on_known_bits(self, outcome: Outcome, key: int, known: int) -> Outcome:
        if outcome.ending != Ending.TAKEN:
            # The order of a loop may decide which sends precede the end of the step.
            return outcome._replace(sends=frozenset())
        bits = outcome.bits | key & known & ~outcome.written
        updates = []
        for update in outcome.updates:
            if bit := update.bit_in(self.runs.fallback.system.variables, self.runs.layout) & known:
                bits = update.applied_to(bits, bit)
            else:
                updates.append(update)
        return Outcome(outcome.ending, outcome.written | known, bits, tuple(updates))


class _Transposition:
    """The effect of one swap on keys, masks and results."""

    def __init__(self, runs: Runs, swap: Swap, canonicalizer: Canonicalizer) -> None:
        self.runs = runs
        self.node, self.first = swap
        self.canonicalizer = canonicalizer
        self.index = node_offsets(canonicalizer.nodes)[canonicalizer.nodes.index(self.node)] + self.first
        self.variables = runs.fallback.system.variables
        cached = functools.lru_cache(CACHED_VALUES)
        self.mask = cached(self._mask)
        self.state_mask = cached(self._state_mask)
        self.part_mask = cached(self._part_mask)
        self.result = cached(self._result)
        self.inputs = cached(self._inputs)
        self.value = cached(lambda value: transposed_value(value._type, value, self.node, self.first))

    def state(self, packed: int) -> int:
        return join_words(self.canonicalizer.transpose(split_words(packed, self.runs.layout.words), self.index))

    def key(self, table: int, key: int) -> int:
        state, inputs = self.runs.split(key)
        return self.state(state) | self.inputs(table, inputs) << self.runs.state_bits

    def _inputs(self, table: int, packed: int) -> int:
        part = self.runs.parts[table]
        if not isinstance(part, InterpretedAction):
            return self.state(packed) if part.is_step else 0
        offsets = state_layout(part.input_types).offsets
        values = ((kind, decode_at(kind, packed, offsets[name]), offsets[name]) for name, kind in part.input_types)
        return sum(
            encode(kind, transposed_value(kind, value, self.node, self.first)) << at for kind, value, at in values
        )

    def _mask(self, table: int, mask: int) -> int:
        state, inputs = self.runs.split(mask)
        if not isinstance(self.runs.parts[table], InterpretedAction):
            inputs = self.state_mask(inputs)
        return self.state_mask(state) | inputs << self.runs.state_bits

    def _state_mask(self, mask: int) -> int:
        image = mask
        for name, kind in self.variables:
            offset = self.runs.layout.offsets[name]
            part = _bits_at(kind, mask, offset)
            image ^= (part ^ self.part_mask(kind, part)) << offset
        return image

    def _part_mask(self, kind: Type, mask: int) -> int:
        """Move the entries of maps. A mask has all or none of the bits of any other value, or of a message type."""
        if mask in (0, (1 << occupied_bits(kind)) - 1):
            return mask
        if isinstance(kind, MapType):
            offset = cell_layout(kind).offset
            ranks = enumerate(transposed_ranks(kind.key_type, self.node, self.first))
            moves = [(kind.value_type, offset(rank), offset(image)) for rank, image in ranks]
        elif isinstance(kind, RecordType):
            moves = [(part, field_offset(kind, name), field_offset(kind, name)) for name, part in kind.fields.items()]
        else:
            return mask
        return sum(self.part_mask(part, _bits_at(part, mask, source)) << target for part, source, target in moves)

    def _result(self, result: Any) -> Any:
        return frozenset(map(self._outcome, result)) if isinstance(result, frozenset) else result

    def _outcome(self, outcome: Outcome) -> Outcome:
        written = self.state_mask(outcome.written)
        updates = (update._replace(operands=tuple(map(self.value, update.operands))) for update in outcome.updates)
        ordered = in_canonical_order(updates, self.runs.bounded_networks)
        return Outcome(outcome.ending, written, self.state(outcome.bits) & written, ordered)


def _bits_at(kind: Type, mask: int, offset: int) -> int:
    return mask >> offset & (1 << occupied_bits(kind)) - 1
