"""Emission of the canonical form of a state, and of how many states it stands for.

The nodes of a state are sorted by colour (see the module `colours_code`). Nodes of one colour are most often alike:
then exchanging them changes nothing. Otherwise all their orders are tried, and the least state is the canonical one.
"""

from __future__ import annotations

import math
from itertools import pairwise

from quorate.codegen.llvm.builder import Builder, MutableLocal, begin_function
from quorate.codegen.llvm.lookup_tables import emit_prepare
from quorate.codegen.llvm.module import I64, POINTER, VOID, Module, Value, boolean, i64
from quorate.codegen.packing.access import place_of
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.language.types import NodeType, Type
from quorate.search.symmetry.permutations import renamings, starts
from quorate.search.symmetry.signature_tables_codegen import Coloured
from quorate.search.symmetry.transposition_codegen import Exchange

MOST_ORDERS = math.factorial(8)
"""How many orders of nodes that look alike are tried in one state."""


def emit_canonical(module: Module, variables: tuple[tuple[str, Type], ...], nodes: tuple[NodeType, ...]) -> None:
    """Add two functions to a module, for states of some variables whose nodes of some types are interchangeable.

    `canonical(states, count, sizes) -> done`
        brings `count` packed states into canonical form. `sizes`, if it is not null, is the address of a u64 for each:
        of how many states it is the canonical form. It stops at a state with more than `MOST_ORDERS` orders.
    `exchange(state, number)`
        exchanges a node, by the number that it has among the nodes of all types, with the next one.
    """
    _Emitter(module, variables, nodes).emit()


class _Emitter:
    """Emits `canonical`, and what it calls."""

    def __init__(self, module: Module, variables: tuple[tuple[str, Type], ...], nodes: tuple[NodeType, ...]) -> None:
        self.module, self.variables, self.nodes = module, variables, nodes
        self.layout: StateLayout = state_layout(variables)
        self.starts = starts(nodes)
        self.count = sum(node.n for node in nodes)

    def emit(self) -> None:
        self._emit_exchange()
        self._emit_least()
        self._emit_canonical()
        emit_prepare(self.module)

    # -- exchanging nodes

    def _emit_exchange(self) -> None:
        numbers = []
        for node, start in zip(self.nodes, self.starts, strict=True):
            for first in range(node.n - 1):
                numbers.append(start + first)
                b, (state,) = begin_function(self.module, f"exchange_{start + first}", VOID, state=POINTER)
                b.function.internal = True
                b.function.attributes.append("noinline")
                emitter = Exchange(b, node, first)
                for name, kind in self.variables:
                    emitter.exchange(place_of(b, self.layout, name, kind, state))
                b.ret_void()
        b, (state, number) = begin_function(self.module, "exchange", VOID, state=POINTER, number=I64)
        for one in numbers:
            with b.if_(b.icmp_unsigned("==", number, i64(one))):
                b.call(self.module.functions[f"exchange_{one}"], [state])
                b.ret_void()
        b.ret_void()

    def exchange(self, b: Builder, state: Value, number: Value) -> None:
        b.call(self.module.functions["exchange"], [state, number])

    # -- comparing states

    def copy(self, b: Builder, source: Value) -> Value:
        """A copy of a state on the stack."""
        target = b.stack_array(I64, self.layout.words)
        self.put(b, source, target)
        return target

    def put(self, b: Builder, source: Value, target: Value) -> None:
        for word in range(self.layout.words):
            b.store_at(target, word, b.load_at(source, word))

    def differ(self, b: Builder, left: Value, right: Value) -> Value:
        different = i64(0)
        for word in range(self.layout.words):
            different = b.or_(different, b.xor(b.load_at(left, word), b.load_at(right, word)))
        return b.icmp_unsigned("!=", different, i64(0))

    # -- all orders of nodes that look alike

    def _emit_least(self) -> None:
        """`least(state, best, same, ends, first, own)` tries all orders of the nodes from `first` on, where node i may
        take any place before `ends[i]`. The least state goes to `best`, and `same` counts the orders that lead to it.
        At `own` is room for a state for each of these nodes: in a browser a call has no stack of its own."""
        pointers = dict.fromkeys(("state", "best", "same", "ends"), POINTER)
        b, (state, best, same, ends, first, own) = begin_function(
            self.module, "least", VOID, **pointers, first=I64, own=POINTER
        )
        b.function.internal = True
        here = b.variable(I64, first)

        def is_settled() -> Value:
            return b.icmp_unsigned("<=", b.load_at(ends, here.get()), b.add(here.get(), i64(1)))

        # behind the last node stands one that may go anywhere
        with b.while_(is_settled):
            here.add(i64(1))
        place = here.get()
        with b.if_(b.icmp_unsigned(">=", place, i64(self.count))):
            self._compare(b, state, best, same)
            b.ret_void()
        self.put(b, state, own)
        with b.for_range(place, b.load_at(ends, place)) as chosen:
            moved = b.variable(I64, chosen)
            with b.while_(lambda: b.icmp_unsigned(">", moved.get(), place)):
                moved.add(i64(-1))
                self.exchange(b, own, moved.get())
            b.call(b.function, [own, best, same, ends, b.add(place, i64(1)), b.at(own, self.layout.words)])
        b.ret_void()

    def _compare(self, b: Builder, state: Value, best: Value, same: Value) -> None:
        with b.region("compared") as done:
            for word in range(self.layout.words):
                mine, least = b.load_at(state, word), b.load_at(best, word)
                with b.if_(b.icmp_unsigned("<", mine, least)):
                    self.put(b, state, best)
                    b.store(i64(1), same)
                    b.branch(done)
                b.if_leave(b.icmp_unsigned(">", mine, least), done)
            b.store(b.add(b.load(same), i64(1)), same)

    # -- the canonical form

    def _emit_canonical(self) -> None:
        b, (states, count, sizes) = begin_function(
            self.module, "canonical", I64, states=POINTER, count=I64, sizes=POINTER
        )
        colours, ends = b.stack_array(I64, self.count), b.stack_array(I64, self.count + 1)
        arrays = {node: b.at(colours, start) for node, start in zip(self.nodes, self.starts, strict=True)}
        colouring = Coloured(b, self.variables, self.layout, arrays)
        with b.for_range(0, count) as position:
            state = b.at(states, b.mul(position, i64(self.layout.words)))
            colouring.refine(state)
            self._sort(b, state, colours)
            size = b.variable(I64, i64(renamings(self.nodes)))
            with b.if_(self._has_ties(b, colours)):
                self._set_ends(b, colours, ends)
                same, orders = self._same(b, state, ends)
                with b.if_(b.icmp_unsigned(">", orders.get(), i64(1)), likely=False):
                    with b.if_(b.icmp_unsigned(">", orders.get(), i64(MOST_ORDERS)), likely=False):
                        b.ret(position)
                    found = b.variable(I64, i64(0))
                    best, room = self.copy(b, state), b.stack_array(I64, self.count * self.layout.words)
                    b.call(self.module.functions["least"], [state, best, found.address, ends, i64(0), room])
                    self.put(b, best, state)
                    same.set(b.mul(same.get(), found.get()))
                size.set(b.udiv(size.get(), same.get()))
            with b.if_(b.icmp_unsigned("!=", b.ptrtoint(sizes, I64), i64(0))):
                b.store_at(sizes, position, size.get())
        b.ret(count)

    def _sort(self, b: Builder, state: Value, colours: Value) -> None:
        """Sort the nodes of each type by colour."""
        for node, start in zip(self.nodes, self.starts, strict=True):
            with b.for_range(start + 1, start + node.n) as chosen:
                self._sink(b, state, colours, i64(start), chosen)

    def _has_ties(self, b: Builder, colours: Value) -> Value:
        """Whether two nodes of a type, which are sorted, have the same colour."""
        found = boolean(False)
        for node, start in zip(self.nodes, self.starts, strict=True):
            for one, other in pairwise(b.load_at(colours, start + number) for number in range(node.n)):
                found = b.or_(found, b.icmp_unsigned("==", one, other))
        return found

    def _set_ends(self, b: Builder, colours: Value, ends: Value) -> None:
        """Set `ends`: behind the last node of the same colour."""
        b.store_at(ends, self.count, i64(-1))
        for node, start in zip(self.nodes, self.starts, strict=True):
            end = b.variable(I64, i64(start + node.n))
            b.store_at(ends, start + node.n - 1, end.get())
            with b.for_range(1, node.n) as behind:
                last = b.sub(i64(start + node.n), behind)
                before = b.sub(last, i64(1))
                with b.if_(b.icmp_unsigned("!=", b.load_at(colours, before), b.load_at(colours, last))):
                    end.set(last)
                b.store_at(ends, before, end.get())

    def _sink(self, b: Builder, state: Value, colours: Value, start: Value, chosen: Value) -> None:
        """Bring a node to its place among those from `start` on, which are sorted."""
        place, colour = b.variable(I64, chosen), b.load_at(colours, chosen)
        with b.region("sorted") as done, b.while_(lambda: b.icmp_unsigned(">", place.get(), start)):
            before = b.sub(place.get(), i64(1))
            other = b.load_at(colours, before)
            b.if_leave(b.icmp_unsigned("<=", other, colour), done)
            b.store_at(colours, place.get(), other)
            self.exchange(b, state, before)
            place.set(before)
        b.store_at(colours, place.get(), colour)

    def _same(self, b: Builder, state: Value, ends: Value) -> tuple[MutableLocal, MutableLocal]:
        """How many orders of nodes of one colour lead to the same state where that is plain, and how many orders of
        others there are; `ends` leaves only these free."""
        same, orders = b.variable(I64, i64(1)), b.variable(I64, i64(1))
        first = b.variable(I64, i64(0))
        with b.while_(lambda: b.icmp_unsigned("<", first.get(), i64(self.count))):
            begin = first.get()
            end = b.load_at(ends, begin)
            number, changed = b.variable(I64, i64(1)), b.variable(I64, i64(0))
            with b.for_range(b.add(begin, i64(1)), end) as place:
                number.set(b.mul(number.get(), b.add(b.sub(place, begin), i64(1))))
                with b.if_(b.icmp_unsigned("==", changed.get(), i64(0))):
                    other = self.copy(b, state)
                    self.exchange(b, other, b.sub(place, i64(1)))
                    changed.set(b.zext(self.differ(b, state, other), I64))
            with b.if_else(b.icmp_unsigned("==", changed.get(), i64(0))) as (alike, open_):
                with alike:
                    same.set(b.mul(same.get(), number.get()))
                    with b.for_range(begin, end) as place:
                        # settled; with 0 here LLVM calls memset, which is slower than all the rest
                        b.store_at(ends, place, place)
                with open_:
                    # beyond the limit the number itself does not matter, but it must not wrap around
                    known = b.select(b.icmp_unsigned(">", orders.get(), i64(MOST_ORDERS)), i64(1 << 20), orders.get())
                    most = b.select(b.icmp_unsigned(">", number.get(), i64(MOST_ORDERS)), i64(1 << 20), number.get())
                    orders.set(b.mul(known, most))
            first.set(end)
        return same, orders
