"""List comprehensions whose elements are encoded, but not their positions."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, NoReturn

from quorate.analyses.prove.parameterized.background_axioms import AxiomStore
from quorate.analyses.prove.parameterized.values import Value, fresh_copies, substitute
from quorate.smt.terms import BoolTerm, IntTerm
from quorate.smt.values import CannotEncode

UNORDERED_LIST_ERROR = (
    "a list comprehension with a filter, with several loops or over an unordered collection supports only iteration, "
    "`len`, `in` and `count`; use a set comprehension, or a generator inside all(), any(), sum(), min() or max()"
)
ElementShape = tuple[list[Any], BoolTerm, Value, IntTerm]
"""Elements of one shape: their bound variables, guard, value and multiplicity."""


@dataclass(frozen=True)
class UnorderedList:
    """A list encoded as a multiset. Operations that depend on positions raise CannotEncode."""

    shapes: tuple[ElementShape, ...]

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
        raise CannotEncode(UNORDERED_LIST_ERROR)

    def at(self, index: IntTerm) -> NoReturn:
        raise CannotEncode(UNORDERED_LIST_ERROR)
