"""List comprehensions whose elements are encoded, but not their positions."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any, NoReturn

from quorate.analyses.prove.parameterized import refusals
from quorate.analyses.prove.parameterized.background_axioms import AxiomStore
from quorate.analyses.prove.parameterized.values import Value, fresh_copies, substitute
from quorate.language.types import BagType, BoolType, EnumType, IntType, NodeType, Type
from quorate.smt.terms import BoolTerm, IntTerm

ElementShape = tuple[list[Any], BoolTerm, Value, IntTerm]
"""Elements of one shape: their bound variables, guard, value and multiplicity."""


@dataclass(frozen=True)
class IterationOrder:
    """The order in which a loop visits its element shapes and the values of their bound variables.

    Orders with equal `name` are equal. `is_encoded` means that the order is the one of the encoding: shape by shape,
    and within a shape by ascending integer variables, compared lexicographically. `is_fixed` means that the order does
    not depend on the state, as that of a sorted list does.
    """

    name: str
    is_encoded: bool
    is_fixed: bool = True


POSITION_ORDER = IterationOrder("position", is_encoded=True)
"""The order of a range or a sequence."""


def collection_order(collection: Type, element: Type) -> IterationOrder:
    """Return the order of a loop over the `element` values in a set, bag or network, or over all values of a type."""
    is_ordered = isinstance(element, IntType | BoolType | EnumType)
    is_ordered |= isinstance(element, NodeType) and not element.symmetric
    return IterationOrder(f"{element!r} in {collection!r}", is_ordered and not isinstance(collection, BagType))


def nested_order(orders: Sequence[IterationOrder], shapes: Sequence[ElementShape]) -> IterationOrder:
    """Return the order of nested loops with the given `orders`, whose iterations have the given `shapes`."""
    # The shapes of an inner loop alternate as an outer loop's variable advances.
    may_interleave = len(shapes) > 1 and any(variables for variables, *_ in shapes)
    is_encoded = all(order.is_encoded for order in orders) and not may_interleave
    return IterationOrder(", ".join(order.name for order in orders), is_encoded, all(o.is_fixed for o in orders))


@dataclass(frozen=True)
class UnorderedList:
    """A list encoded as a multiset. `order` determines its first element; other positions raise CannotEncode."""

    shapes: tuple[ElementShape, ...]
    order: IterationOrder

    def elements(self, axioms: AxiomStore) -> Iterator[ElementShape]:
        """Yield the element shapes over fresh variables, so that nested loops over one list are independent."""
        for variables, guard, item, copies in self.shapes:
            new, pairs = fresh_copies(variables)
            for old, copy in pairs:
                if (node := axioms.node_types.get(old.decl().name())) is not None:
                    axioms.node_types[copy.decl().name()] = node
            yield new, substitute(guard, pairs), substitute(item, pairs), substitute(copies, pairs)

    @property
    def length(self) -> NoReturn:
        raise refusals.LIST_POSITION.error()

    def at(self, index: IntTerm) -> NoReturn:
        raise refusals.LIST_POSITION.error()
