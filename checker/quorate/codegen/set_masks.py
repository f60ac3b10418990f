"""Conditions on the elements of a set as masks: the elements that a condition is true of, one bit each.

In `any(p.bal == b and p.acc in quorum for p in promises)` the first condition takes `b` from outside, the second
`quorum`: these are their *keys*. A `Mask` has locals in the place of the element and the keys, so that equal conditions
of several actions are equal masks. Its table holds the bits for each value of its keys.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

from quorate.codegen.collections import ranked
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.packing.layout import by_word, most, narrow
from quorate.codegen.speculation_safety import silent
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_of, nodes, rebuilt
from quorate.compiler.lowering.coercion import BOOL
from quorate.language.types import MapType, OptionType, RecordType, SetType, Type

MOST_WORDS = 1024
"""The size of a table: several fit into the fastest cache."""
MOST_FEW = 10
"""The elements that a set may have for each of its subsets to have a row in a table."""
MOST_CASES = 1 << 15
"""How often a condition is evaluated to fill its table: less than a millisecond."""


@dataclass(frozen=True)
class Mask:
    """A condition on local 0, the element, which ranges over `element`; locals 1 and up, the keys, have types `keys`.
    Its own quantifiers, if it has any, range over keys; their locals are numbered from -1 down and have types `inner`.

    `first` is the rank that the first value of `element` has in the set: messages of one kind begin somewhere in it.
    """

    element: Type
    first: int
    keys: tuple[Type, ...]
    condition: ir.Expr
    inner: tuple[Type, ...] = ()

    @property
    def locals(self) -> tuple[Type, ...]:
        """The types of all locals."""
        return (self.element, *self.keys, *self.inner[::-1])

    @property
    def bits(self) -> dict[int, int]:
        """Its bits in the set, by word."""
        return by_word(self.first, self.element.cardinality)

    @property
    def rows(self) -> int:
        """Rows of the table: one for each combination of the keys' codes."""
        return math.prod(most(key) + 1 for key in self.keys)

    @property
    def is_small(self) -> bool:
        """True if the table is small and soon filled."""
        cases = self.element.cardinality * math.prod(key.cardinality for key in self.keys)
        return self.rows * len(self.bits) <= MOST_WORDS and cases <= MOST_CASES


@dataclass(frozen=True)
class MaskUse:
    """A mask, and the values of its keys where it is asked."""

    mask: Mask
    keys: tuple[ir.Expr, ...]


@dataclass(frozen=True)
class Masked:
    """A quantifier over a set of bits.

    It ranges over the elements that meet `conditions`. One that meets `decisive` too makes an `any` true or an `all`
    false.
    """

    container: ir.Expr
    conditions: tuple[MaskUse, ...]
    decisive: tuple[MaskUse, ...]


def masked(node: ir.Fold) -> Masked | None:
    """A quantifier in masks; None for one that must be a loop."""
    if len(node.loops) != 1 or node.loops[0].lets:
        return None
    loop = node.loops[0]
    if not isinstance(loop.domain, ir.Elements) or not loop.domain.container.type.has_bits:
        return None
    wanted = conjuncts(node.element) if node.kind == "any" else (ir.Operate(BOOL, "not", (node.element,)),)
    conditions = [part for condition in loop.conditions for part in conjuncts(condition)]
    asked = [asked_of(loop.domain, loop.slot, part) for part in (*conditions, *wanted)]
    found = tuple(one for one in asked if one is not None)
    if len(found) < len(asked):
        return None
    return Masked(loop.domain.container, found[: len(conditions)], found[len(conditions) :])


def asked_of(domain: ir.Domain, slot: int, condition: ir.Expr) -> MaskUse | None:
    """The mask of one condition on the elements of a set of bits, or on all values of a type."""
    element, first = domain.type, 0
    if isinstance(domain, ir.Elements):
        element, first = ranked(domain.container.type, domain.option)
    if not element.cardinality:
        return None
    closing = _Closing(slot)
    closed = closing.close(condition)
    mask = Mask(element, first, tuple(key.type for key in closing.keys), closed, tuple(closing.inner))
    return MaskUse(mask, tuple(closing.keys)) if closing.is_closed and mask.is_small else None


class _Closing:
    """Makes a condition independent of where it stands: its largest parts that do without the element become keys."""

    def __init__(self, element: int) -> None:
        self.element = element
        self.keys: list[ir.Expr] = []
        self.inner: list[Type] = []
        # the locals that have no value where the condition stands, and their new numbers
        self.own = {element: 0}
        self.is_closed = True

    def close(self, part: Any) -> Any:
        """The part of the IR with the locals of a `Mask` and no sites."""
        if isinstance(part, tuple):
            return tuple(map(self.close, part))
        if isinstance(part, ir.Loop):
            return self.loop(part)
        if not hasattr(part, "type") or isinstance(part, ir.Const):
            return part
        if isinstance(part, ir.Local) and part.slot in self.own:
            return ir.Local(part.type, self.own[part.slot])
        if self.is_known(part) and not any(isinstance(node, ir.Fold) for node in nodes(part)):
            # one with a loop of its own is left where it is: there may be no element to evaluate it for
            return self.key(part)
        if isinstance(part, ir.Fold) and (all_that_meet := self.inside(part)) is not None:
            is_met = ir.Operate(BOOL, "subset", (ir.Local(all_that_meet.type, 0), self.key(all_that_meet)))
            return is_met if part.kind == "all" else ir.Operate(BOOL, "not", (is_met,))
        if isinstance(part, ir.Local | ir.Variable | ir.Do):
            self.is_closed = False
            return part
        # where it would fail does not matter: a loop finds that out
        return rebuilt(part, self.close, sites=False)

    def loop(self, loop: ir.Loop) -> ir.Loop:
        """A loop of a quantifier over a set with few possible elements. The set is a key."""
        match loop.domain:
            case ir.Elements(kind, container) if (
                container.type.has_bits
                and 0 < kind.cardinality <= MOST_FEW
                and not (loop.lets or self.is_bound(container))
                and silent(container)
            ):
                everything = ir.Loop(loop.slot, loop.domain, (), ())
                there = ir.Fold(SetType(kind), "set", (everything,), ir.Local(kind, loop.slot), None, 0)
                self.inner.append(kind)
                self.own[loop.slot] = -len(self.inner)
                conditions = tuple(map(self.close, loop.conditions))
                return ir.Loop(self.own[loop.slot], ir.Elements(kind, self.key(there)), (), conditions)
        self.is_closed = False
        return loop

    def key(self, part: ir.Expr) -> ir.Local:
        """The local that holds a key."""
        if part not in self.keys:
            self.keys.append(part)
        return ir.Local(part.type, 1 + self.keys.index(part))

    def inside(self, node: ir.Fold) -> ir.Fold | None:
        """The element is a set itself, and a quantifier asks something of all that is in it: the set of all values that
        this is true of, as a key. Of an `any`, those that it is false of. None for what has no such key."""
        if node.kind not in ("all", "any") or len(node.loops) != 1 or node.loops[0].lets:
            return None
        (loop,) = node.loops
        match loop.domain:
            case ir.Elements(kind, ir.Local(container, slot), None) if slot == self.element and container.has_bits:
                false = [ir.Operate(BOOL, "not", (condition,)) for condition in loop.conditions]
                wanted = node.element if node.kind == "all" else ir.Operate(BOOL, "not", (node.element,))
                meets = ir.Lazy(BOOL, "or", (*false, wanted)) if false else wanted
                every = ir.Loop(loop.slot, ir.AllOf(kind), (), (meets,))
                found = ir.Fold(container, "set", (every,), ir.Local(kind, loop.slot), None, node.site)
                return found if self.is_known(found) else None
        return None

    def is_bound(self, part: Any) -> bool:
        """True if an expression reads the element, or a local of a quantifier in the condition."""
        return not self.own.keys().isdisjoint(locals_of(part))

    def is_known(self, part: Any) -> bool:
        """True if an expression is the same for all elements, can be evaluated beforehand, and has few values."""
        return (
            not self.is_bound(part)
            and silent(part)
            and is_countable(part.type)
            and narrow(part.type)
            and most(part.type) < MOST_WORDS
        )


def is_countable(kind: Type) -> bool:
    """True if the kernel can go through all values of a type by their rank."""
    match kind:
        case OptionType():
            return is_countable(kind.of)
        case RecordType():
            return all(map(is_countable, kind.fields.values()))
        case MapType():
            return is_countable(kind.value_type)
        case SetType():
            return kind.has_bits
    return kind.is_scalar
