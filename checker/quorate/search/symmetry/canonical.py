"""One state for all that differ only in which node is which: its canonical form, and how many states it stands for."""

from __future__ import annotations

import ctypes
import hashlib
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from quorate.codegen.kernel import ADDRESS, emitter_digest
from quorate.codegen.kernel_abi import TooManyOrders
from quorate.codegen.llvm.jit import compile_module
from quorate.codegen.llvm.module import Module
from quorate.codegen.packing.layout import state_layout
from quorate.language.types import NodeType, Type
from quorate.search.symmetry.permutations import renamings, starts

BLOCK = 4096
"""How many states are weighed at a time."""
MOST_RENAMINGS = 1 << 62
"""What the emitted code can count."""


class CanonicalForm:
    """The renamings of the nodes of some types in packed states.

    There are so many `renamings`, all made of `exchanges` of two neighbouring nodes, which are known by numbers.
    """

    def __init__(
        self, variables: tuple[tuple[str, Type], ...], nodes: tuple[NodeType, ...], cache_dir: Path | None
    ) -> None:
        self.nodes, self.renamings = nodes, renamings(nodes)
        self.words = state_layout(variables).words
        pairs = zip(nodes, starts(nodes), strict=True)
        self.exchanges = tuple(start + first for node, start in pairs for first in range(node.n - 1))

        def emit() -> Module:
            # what emits code is only loaded when something is compiled
            from quorate.search.symmetry.canonical_codegen import emit_canonical

            module = Module()
            emit_canonical(module, variables, nodes)
            return module

        key = hashlib.sha256(f"canonical\n{emitter_digest('search')}\n{variables!r}\n{nodes!r}".encode()).hexdigest()
        code = compile_module(emit, key, cache_dir)
        self._canonical = code.function("canonical", ctypes.c_int64, [ADDRESS, ctypes.c_int64, ADDRESS])
        self._exchange = code.function("exchange", None, [ADDRESS, ctypes.c_int64])

    def canonicalise(self, states: int, count: int, sizes: Any = None) -> None:
        """Bring `count` packed states at an address into canonical form: equal for two states if a renaming leads from
        one to the other. `sizes`, if given, is an array of u64 for how many states each stands for.

        Raises TooManyOrders; some of the states are then in canonical form. Any thread may call it.
        """
        if self._canonical(states, count, sizes) < count:
            raise TooManyOrders

    def of(self, state: Sequence[int]) -> tuple[int, ...]:
        """The canonical form of a state given as its words."""
        held = (ctypes.c_uint64 * self.words)(*state)
        self.canonicalise(ctypes.addressof(held), 1)
        return tuple(held)

    def sizes(self, states: Sequence[Sequence[int]]) -> list[int]:
        """How many states each of some in canonical form stands for, itself included."""
        held = (ctypes.c_uint64 * (self.words * len(states)))(*(word for state in states for word in state))
        sizes = (ctypes.c_uint64 * len(states))()
        self.canonicalise(ctypes.addressof(held), len(states), sizes)
        return list(sizes)

    def weights(self, states: int, count: int) -> Any:
        """An array of u64 for how many states each of `count` at an address, in canonical form, stands for."""
        weights = (ctypes.c_uint64 * count)()
        held = (ctypes.c_uint64 * (self.words * BLOCK))()
        for begin in range(0, count, BLOCK):
            some = min(BLOCK, count - begin)
            # they may lie in memory that nobody can write to
            ctypes.memmove(held, states + 8 * self.words * begin, 8 * self.words * some)
            self.canonicalise(ctypes.addressof(held), some, ctypes.byref(weights, 8 * begin))
        return weights

    def variation(self, bits: Sequence[int], state: Sequence[int]) -> tuple[int, ...]:
        """The words with each bit set that is not the same in all states, if `bits` are those of canonical states, and
        `state` is one of them: what is the same in those may still change with the names of the nodes."""
        for number in self.exchanges:
            renamed = self.exchanged(state, number)
            bits = [known | one ^ other for known, one, other in zip(bits, state, renamed, strict=True)]
        return tuple(bits)

    def exchanged(self, state: Sequence[int], number: int) -> tuple[int, ...]:
        """The words of a state after one of the `exchanges`."""
        held = (ctypes.c_uint64 * self.words)(*state)
        self._exchange(held, number)
        return tuple(held)
