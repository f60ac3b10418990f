"""Numbers that always add up: *what is on the shelf, in the baskets and sold is what there was*.

Such equations are too many to be tried. They are computed from reachable states, as Daikon's successors do it (Nguyen
et al., "Using dynamic analysis to discover polynomial and array invariants", ICSE 2012): a number is a sum of others if
its column in the table of all states is.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator, Sequence
from fractions import Fraction

import numpy as np
from numpy.typing import NDArray

from quorate.analyses.prove.lemmas.samples import Sample
from quorate.analyses.prove.lemmas.type_atoms import VARIABLE, Atom, TypedAtoms, negated, renamed
from quorate.analyses.prove.lemmas.work_budget import EVALUATED, Effort
from quorate.language.types import BagType, IntType, NetworkType, NodeType, SetType

STATES = 60
"""How many states of each size are looked at. An equation that is true of these alone is found out later."""
MOST_NUMBERS, MOST_TERMS, MOST_CONDITIONS = 60, 5, 12
Table = NDArray[np.int64]


def balances(typed: TypedAtoms, somebody: Sequence[Atom], samples: Sequence[Sample], effort: Effort) -> Iterator[Atom]:
    """Equations that are true of all states, or of those in which a flag is set or something is true of `somebody`."""
    model = typed.model
    counters = [text for text, _ in typed.numbers if not VARIABLE.search(text)]
    sizes = [f"m.{name}" for name, one in model.parameters().items() if not one.choices and not one.is_bound]
    flags = [one.text for one in (*typed.about_cells, *somebody) if not one.names and not re.search("<|len", one.text)]
    shared = ["1", *sizes, *counters]
    # what is about one node is asked of each
    asked: list[tuple[list[str], str]] = [([*shared, *_totals(typed)], "")]
    for kind, (first, *_) in typed.bound.groups().items():
        own = [text for text, _ in typed.numbers if VARIABLE.findall(text) == [first]]
        if isinstance(kind, NodeType) and own:
            asked.append(([*shared, *own], f"for {first} in {typed.bound.homes[kind]}"))
    found = dict[str, None]()
    for numbers, loop in asked:
        numbers, conditions = numbers[:MOST_NUMBERS], flags[:MOST_CONDITIONS]
        table = _evaluated([*numbers, *conditions], loop, typed, samples, effort)
        values, truths = table[:, : len(numbers)], table[:, len(numbers) :].T
        for rows in (values, *(values[truth == meant] for truth in truths for meant in (1, 0))):
            if len(np.unique(rows, axis=0)) > 2:
                found |= dict.fromkeys(_equations(numbers, rows, len(sizes) + 1))
    return (typed.atom(text, 1.0 + len(re.findall(r" \+ | == ", text))) for text in found)


def _totals(typed: TypedAtoms) -> Iterator[str]:
    """How many nodes and messages there are of a sort, and what they have together."""
    for text, kind in typed.cells:
        if isinstance(kind, SetType | BagType) and not VARIABLE.search(text):
            yield f"len({text})"
    for kind, (first, *_) in typed.bound.groups().items():
        if isinstance(kind, NodeType):
            each = f"for one in {typed.bound.homes[kind]}"
            for text, _ in typed.numbers:
                if VARIABLE.findall(text) == [first]:
                    yield f"sum({renamed(text, {first: 'one'})} {each})"
            for said in typed.about_one(first):
                if "[one]" in said and not re.search(" < | and ", said):
                    yield f"sum(1 {each} if {negated(said) if said.endswith(' is None') else said})"
    for name, kind in typed.model.variables.items():
        if isinstance(kind, NetworkType) and kind.form != "set":
            for message in kind.messages:
                each = f"for one in m.{name}.of(m.{message.name})"
                yield f"sum(1 {each})"
                yield from (
                    f"sum(one.{field} {each})" for field, its in message.fields.items() if isinstance(its, IntType)
                )


def _evaluated(texts: Sequence[str], loop: str, typed: TypedAtoms, samples: Sequence[Sample], effort: Effort) -> Table:
    """The values of some expressions in states of each size, by Python."""
    rows_of = eval(f"lambda m: [({', '.join(texts)},) {loop}]", dict(typed.bound.scope))
    rows = [row for sample in samples for view in sample.views(STATES) for row in rows_of(view)]
    effort.spend(len(rows) * len(texts), EVALUATED)
    return np.array(rows, dtype=np.int64).reshape(-1, len(texts))


def _equations(numbers: Sequence[str], rows: Table, constants: int) -> Iterator[str]:
    """For each number that is a short sum of those before it, the equation. The first ones are `constants`."""
    # Gauss and Jordan, on the products of the columns: they depend on each other as the columns do
    matrix = [[Fraction(one) for one in row] for row in (rows.astype(object).T @ rows.astype(object)).tolist()]
    pivots: list[int] = []
    for column in range(len(numbers)):
        done = len(pivots)
        row = next((row for row in range(done, len(matrix)) if matrix[row][column]), None)
        if row is None:
            factors = {pivot: -matrix[place][column] for place, pivot in enumerate(pivots) if matrix[place][column]}
            is_plain = all(
                abs(factor) == 1 or (pivot == 0 and factor.denominator == 1) for pivot, factor in factors.items()
            )
            if column >= constants and 1 <= len(factors) < MOST_TERMS and is_plain and {*factors} != {0}:
                yield _equation({numbers[n]: int(factor) for n, factor in {column: Fraction(1), **factors}.items()})
            continue
        matrix[done], matrix[row] = matrix[row], matrix[done]
        matrix[done] = [one / matrix[done][column] for one in matrix[done]]
        for other, line in enumerate(matrix):
            if other != done and (factor := line[column]):
                matrix[other] = [mine - factor * theirs for mine, theirs in zip(line, matrix[done], strict=True)]
        pivots.append(column)


def _equation(factors: dict[str, int]) -> str:
    """The text of an equation that says that a sum is 0, without a minus; the shorter side comes first."""
    sides = []
    for sign in (1, -1):
        terms = [text for text, factor in factors.items() if factor * sign > 0 and text != "1"]
        constant = factors.get("1", 0) * sign
        sides.append([*sorted(terms, key=len), *itertools.repeat(str(constant), constant > 0)] or ["0"])
    left, right = sorted((" + ".join(side) for side in sides), key=len)
    return f"{left} == {right}"
