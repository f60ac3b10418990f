"""The interpretation of the uninterpreted functions that encode a symbolic state."""

import math
from collections.abc import Sequence
from typing import Any, NamedTuple

from quorate.analyses.prove.parameterized.validation.equivalence.circuits import (
    MAX_CASES,
    Bit,
    Symbolic,
    all_of,
    any_of,
    both,
    cases_of,
    equal,
    first_of,
    is_constant,
    is_listable,
    lift,
    one_if,
    total,
)
from quorate.host.deadline import check_deadline


class Row(NamedTuple):
    """The `value` of a function at the arguments `keys`, if `condition` holds."""

    keys: tuple[Symbolic, ...]
    condition: Bit
    value: Symbolic


class Table:
    """A function that has the value `default` wherever no row applies.

    The rows of a bag add up. Those of any other function agree wherever several apply.
    """

    def __init__(self, rows: Sequence[Row], default: Symbolic, *, is_bag: bool) -> None:
        self.rows = rows
        self._default = default
        self._is_bag = is_bag
        columns = range(len(rows[0].keys)) if rows else ()
        self._indexed = [column for column in columns if all(is_constant(row.keys[column]) for row in rows)]
        """The positions at which every row has a constant, such as all of them for a map."""
        self._by_constants: dict[tuple[Any, ...], list[Row]] = {}
        for row in rows:
            self._by_constants.setdefault(tuple(row.keys[column] for column in self._indexed), []).append(row)

    def lookup(self, arguments: Sequence[Symbolic]) -> Symbolic:
        indexed = [arguments[column] for column in self._indexed]
        columns = range(len(arguments))
        if not _has_few_cases(indexed, max(len(self._by_constants), MAX_CASES)):
            return self._scan(self.rows, arguments, columns)
        others = [column for column in columns if column not in self._indexed]
        return lift(lambda *constants: self._scan(self._by_constants.get(constants, ()), arguments, others), indexed)

    def _scan(self, rows: Sequence[Row], arguments: Sequence[Symbolic], columns: Sequence[int]) -> Symbolic:
        """Return the value among `rows`, comparing only these `columns` with the arguments."""
        hits = []
        for keys, condition, value in rows:
            check_deadline()
            hit = both(condition, all_of(equal(arguments[column], keys[column]) for column in columns))
            if hit is not False:
                hits.append((hit, value))
        if self._is_bag:
            return total(one_if(hit) for hit, _ in hits)
        if self._default is False:
            return any_of(both(hit, value) for hit, value in hits)
        return first_of(hits, self._default)


type Tables = dict[str, Table]
"""The table of each function, by name."""


def _has_few_cases(values: Sequence[Symbolic], limit: int) -> bool:
    return all(map(is_listable, values)) and math.prod(len(cases_of(value)) for value in values) <= limit
