"""Translation of conditions on set elements into bit masks, with one bit per element that satisfies the condition.

In `any(p.bal == b and p.acc in quorum for p in promises)`, `b` and `quorum` are the *keys* of the two conditions:
values that do not depend on the element. An `ElementMask` replaces the element and keys with numbered locals, so equal
conditions in different actions share a mask. Its table has one row of bits per combination of key values.
"""

import math
from dataclasses import dataclass
from typing import Any

from quorate.codegen.collections import element_type_and_offset
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.packing.layout import is_narrow, max_code, word_masks
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read, map_children, walk_ir
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.speculation_safety import can_speculate
from quorate.language.types import MapType, OptionType, RecordType, SetType, Type

MAX_TABLE_WORDS = 1024
"""The size limit of a lookup table, chosen so that several fit in the L1 cache."""
MAX_KEY_SET_SIZE = 10
"""The most possible elements that a set used as a key may have, since each subset takes a table row."""
MAX_FILL_CASES = 1 << 15
"""The limit on evaluations needed to fill one table, which keeps loading fast."""


@dataclass(frozen=True)
class ElementMask:
    """A closed condition on a set element (local 0, of type `element`) and on keys (locals 1 and up, of types `keys`).

    Nested quantifiers range over keys; their locals are numbered from -1 downward and have the types `inner`. `first`
    is the rank in the set of the first value of `element`, which is nonzero for later message types of a union.
    """

    element: Type
    first: int
    keys: tuple[Type, ...]
    condition: ir.Expr
    inner: tuple[Type, ...] = ()

    @property
    def local_types(self) -> tuple[Type, ...]:
        return (self.element, *self.keys, *self.inner[::-1])

    @property
    def bits(self) -> dict[int, int]:
        """The bits of the set that `element` occupies, as a mask per word index."""
        return word_masks(self.first, self.element.cardinality)

    @property
    def rows(self) -> int:
        """The number of table rows: one per combination of key codes."""
        return math.prod(max_code(key) + 1 for key in self.keys)

    @property
    def is_small(self) -> bool:
        """True if the table is within the limits on size and fill time."""
        cases = self.element.cardinality * math.prod(key.cardinality for key in self.keys)
        return self.rows * len(self.bits) <= MAX_TABLE_WORDS and cases <= MAX_FILL_CASES


@dataclass(frozen=True)
class MaskLookup:
    """An `ElementMask` together with the expressions whose values select a row of its table."""

    mask: ElementMask
    keys: tuple[ir.Expr, ...]


@dataclass(frozen=True)
class MaskedQuantifier:
    """A quantifier over the elements of a bitset that satisfy `conditions`, expressed as mask lookups. An element that
    also satisfies `decisive` makes an `any` true or an `all` false."""

    container: ir.Expr
    conditions: tuple[MaskLookup, ...]
    decisive: tuple[MaskLookup, ...]


def quantifier_to_masks(node: ir.Fold) -> MaskedQuantifier | None:
    """Translate a quantifier into mask lookups, or return None if it needs a loop."""
    if len(node.loops) != 1 or node.loops[0].lets:
        return None
    loop = node.loops[0]
    if not isinstance(loop.domain, ir.Elements) or not loop.domain.container.type.has_bits:
        return None
    decisive = conjuncts(node.element) if node.kind == "any" else (ir.Operate(BOOL, "not", (node.element,)),)
    conditions = [part for condition in loop.conditions for part in conjuncts(condition)]
    candidates = [condition_to_mask(loop.domain, loop.slot, part) for part in (*conditions, *decisive)]
    lookups = tuple(lookup for lookup in candidates if lookup is not None)
    if len(lookups) < len(candidates):
        return None
    return MaskedQuantifier(loop.domain.container, lookups[: len(conditions)], lookups[len(conditions) :])


def condition_to_mask(domain: ir.Domain, slot: int, condition: ir.Expr) -> MaskLookup | None:
    """Return the mask lookup for a condition on local `slot`, which ranges over `domain`, or None if there is none."""
    element, first = domain.type, 0
    if isinstance(domain, ir.Elements):
        element, first = element_type_and_offset(domain.container.type, domain.option)
    if not element.cardinality:
        return None
    extractor = _KeyExtractor(slot)
    closed = extractor.rewrite(condition)
    mask = ElementMask(element, first, tuple(key.type for key in extractor.keys), closed, tuple(extractor.inner))
    return MaskLookup(mask, tuple(extractor.keys)) if extractor.is_closed and mask.is_small else None


class _KeyExtractor:
    """A rewriter that replaces a condition's largest subexpressions that ignore the set element with lookup keys."""

    def __init__(self, element: int) -> None:
        self.element = element
        self.keys: list[ir.Expr] = []
        self.inner: list[Type] = []
        # The locals bound by the quantifier or inside the condition, mapped to their new slots.
        self.bound_slots = {element: 0}
        self.is_closed = True

    def rewrite(self, part: Any) -> Any:
        """Return the IR subtree without source sites, and with its locals renumbered as `ElementMask` requires."""
        if isinstance(part, tuple):
            return tuple(map(self.rewrite, part))
        if isinstance(part, ir.Loop):
            return self.rewrite_loop(part)
        if not hasattr(part, "type") or isinstance(part, ir.Const):
            return part
        if isinstance(part, ir.Local) and part.slot in self.bound_slots:
            return ir.Local(part.type, self.bound_slots[part.slot])
        if self.can_be_key(part) and not any(isinstance(node, ir.Fold) for node in walk_ir(part)):
            # An expression with a loop is not hoisted into a key, because the set may be empty.
            return self.key_local(part)
        if isinstance(part, ir.Fold) and (allowed := self.subset_test_key(part)) is not None:
            is_subset = ir.Operate(BOOL, "subset", (ir.Local(allowed.type, 0), self.key_local(allowed)))
            return is_subset if part.kind == "all" else ir.Operate(BOOL, "not", (is_subset,))
        if isinstance(part, ir.Local | ir.Variable | ir.Do):
            self.is_closed = False
            return part
        # Error sites are not needed: on an error, the fallback loop finds the site.
        return map_children(part, self.rewrite, keep_sites=False)

    def rewrite_loop(self, loop: ir.Loop) -> ir.Loop:
        """Rewrite the loop of a nested quantifier over a small bitset, turning that set into a key."""
        match loop.domain:
            case ir.Elements(kind, container) if (
                container.type.has_bits
                and 0 < kind.cardinality <= MAX_KEY_SET_SIZE
                and not (loop.lets or self.reads_bound_local(container))
                and can_speculate(container)
            ):
                unfiltered = ir.Loop(loop.slot, loop.domain, (), ())
                members = ir.Fold(SetType(kind), "set", (unfiltered,), ir.Local(kind, loop.slot), None, ir.NO_SITE)
                self.inner.append(kind)
                self.bound_slots[loop.slot] = -len(self.inner)
                conditions = tuple(map(self.rewrite, loop.conditions))
                return ir.Loop(self.bound_slots[loop.slot], ir.Elements(kind, self.key_local(members)), (), conditions)
        self.is_closed = False
        return loop

    def key_local(self, part: ir.Expr) -> ir.Local:
        """Return the local for the key expression `part`, allocating it on first use."""
        if part not in self.keys:
            self.keys.append(part)
        return ir.Local(part.type, 1 + self.keys.index(part))

    def subset_test_key(self, node: ir.Fold) -> ir.Fold | None:
        """Return a set `S` that reduces a quantifier over a set-valued element to the test `element <= S` (negated for
        `any`), or None. `S` holds the values that satisfy the body of an `all`, or that falsify the body of an
        `any`."""
        if node.kind not in ("all", "any") or len(node.loops) != 1 or node.loops[0].lets:
            return None
        (loop,) = node.loops
        match loop.domain:
            case ir.Elements(kind, ir.Local(container, slot), None) if slot == self.element and container.has_bits:
                excluded = [ir.Operate(BOOL, "not", (condition,)) for condition in loop.conditions]
                test = node.element if node.kind == "all" else ir.Operate(BOOL, "not", (node.element,))
                condition = ir.Lazy(BOOL, "or", (*excluded, test)) if excluded else test
                over_all = ir.Loop(loop.slot, ir.AllOf(kind), (), (condition,))
                key = ir.Fold(container, "set", (over_all,), ir.Local(kind, loop.slot), None, node.site)
                return key if self.can_be_key(key) else None
        return None

    def reads_bound_local(self, part: Any) -> bool:
        """Return True if an expression reads the element or a local of a nested quantifier."""
        return not self.bound_slots.keys().isdisjoint(locals_read(part))

    def can_be_key(self, part: Any) -> bool:
        """Return True if an expression is element-independent, safe to evaluate early, and has few values."""
        return (
            not self.reads_bound_local(part)
            and can_speculate(part)
            and is_enumerable(part.type)
            and is_narrow(part.type)
            and max_code(part.type) < MAX_TABLE_WORDS
        )


def is_enumerable(kind: Type) -> bool:
    """Return True if generated code can enumerate the values of a type by rank."""
    match kind:
        case OptionType():
            return is_enumerable(kind.of)
        case RecordType():
            return all(map(is_enumerable, kind.fields.values()))
        case MapType():
            return is_enumerable(kind.value_type)
        case SetType():
            return kind.has_bits
    return kind.is_scalar
