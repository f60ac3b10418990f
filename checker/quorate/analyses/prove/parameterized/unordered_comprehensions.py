"""List comprehensions whose elements are encoded, but not their positions."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, NoReturn

from quorate.analyses.prove.parameterized.background_axioms import Facts
from quorate.analyses.prove.parameterized.values import Value, renamed, replaced
from quorate.smt.terms import Number, Truth
from quorate.smt.values import CannotEncode

UNORDERED = (
    "a list comprehension with a filter, with several loops or over an unordered collection supports only iteration, "
    "`len`, `in` and `count`; use a set comprehension, or a generator inside all(), any(), sum(), min() or max()"
)
Element = tuple[list[Any], Truth, Value, Number]
"""Elements of one shape: their variables, the condition that one is present, its value, and its multiplicity."""


@dataclass(frozen=True)
class Unordered:
    """A list as a multiset. Each operation that depends on positions raises CannotEncode."""

    shapes: tuple[Element, ...]

    def elements(self, facts: Facts) -> Iterator[Element]:
        """Yield the elements over new variables, so that nested loops over one list are independent."""
        for variables, there, item, copies in self.shapes:
            new, pairs = renamed(variables)
            for old, copy in pairs:
                if (node := facts.nodes.get(old.decl().name())) is not None:
                    facts.nodes[copy.decl().name()] = node
            yield new, replaced(there, pairs), replaced(item, pairs), replaced(copies, pairs)

    @property
    def length(self) -> NoReturn:
        raise CannotEncode(UNORDERED)

    def at(self, place: Number) -> NoReturn:
        raise CannotEncode(UNORDERED)
