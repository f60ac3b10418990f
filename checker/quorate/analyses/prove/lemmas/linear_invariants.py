"""Linear equality (conservation) invariants, such as `shelf + baskets + sold == stock`.

There are too many such equations to enumerate, so they are computed as linear dependencies among the columns of a table
of reachable states (Nguyen et al., "Using dynamic analysis to discover polynomial and array invariants", ICSE 2012).
"""

import itertools
import re
from collections.abc import Iterator, Sequence
from fractions import Fraction

import numpy as np
from numpy.typing import NDArray

from quorate.analyses.prove.lemmas.samples import StateSample
from quorate.analyses.prove.lemmas.type_atoms import BOUND_VARIABLE, Atom, AtomGenerator, negate, rename_variables
from quorate.analyses.prove.lemmas.work_budget import PYTHON_EVAL_RATE, WorkBudget
from quorate.execution.expressions.expression_values import evaluate_text
from quorate.language.types import BagType, IntType, NetworkType, NodeType, SetType

STATES_PER_SAMPLE = 60
"""The number of states evaluated per instance size. An equation that holds only in these is rejected later."""
MAX_COLUMNS, MAX_TERMS, MAX_FLAGS = 60, 5, 12
IntMatrix = NDArray[np.int64]


def linear_equalities(
    atoms: AtomGenerator, existential: Sequence[Atom], samples: Sequence[StateSample], budget: WorkBudget
) -> Iterator[Atom]:
    """Return linear equations that hold in all sampled states, or in all that agree on a flag or `existential` atom."""
    model = atoms.model
    counters = [text for text, _ in atoms.integers if not BOUND_VARIABLE.search(text)]
    sizes = [
        f"m.{name}" for name, param in model._meta.parameters().items() if not param.choices and not param.is_bound
    ]
    flags = [a.text for a in (*atoms.cell_atoms, *existential) if not a.names and not re.search("<|len", a.text)]
    shared = ["1", *sizes, *counters]
    # Per-node quantities yield one table row for each node.
    groups: list[tuple[list[str], str]] = [([*shared, *_aggregate_terms(atoms)], "")]
    for kind, (first, *_) in atoms.bound.by_type().items():
        per_node = [text for text, _ in atoms.integers if BOUND_VARIABLE.findall(text) == [first]]
        if isinstance(kind, NodeType) and per_node:
            groups.append(([*shared, *per_node], f"for {first} in {atoms.bound.domains[kind]}"))
    equations = dict[str, None]()
    for terms, loop in groups:
        terms, conditions = terms[:MAX_COLUMNS], flags[:MAX_FLAGS]
        table = _evaluate_in_samples([*terms, *conditions], loop, atoms, samples, budget)
        values, truths = table[:, : len(terms)], table[:, len(terms) :].T
        for rows in (values, *(values[truth == value] for truth in truths for value in (1, 0))):
            if len(np.unique(rows, axis=0)) > 2:
                equations |= dict.fromkeys(_linear_dependencies(terms, rows, len(sizes) + 1))
    return (atoms.to_atom(text, 1.0 + len(re.findall(r" \+ | == ", text))) for text in equations)


def _aggregate_terms(atoms: AtomGenerator) -> Iterator[str]:
    """Yield source for aggregates: collection sizes, and counts and sums over nodes and in-flight messages."""
    for text, kind in atoms.cells:
        if isinstance(kind, SetType | BagType) and not BOUND_VARIABLE.search(text):
            yield f"len({text})"
    for kind, (first, *_) in atoms.bound.by_type().items():
        if isinstance(kind, NodeType):
            loop = f"for one in {atoms.bound.domains[kind]}"
            for text, _ in atoms.integers:
                if BOUND_VARIABLE.findall(text) == [first]:
                    yield f"sum({rename_variables(text, {first: 'one'})} {loop})"
            for test in atoms.node_conditions(first):
                if "[one]" in test and not re.search(" < | and ", test):
                    yield f"sum(1 {loop} if {negate(test) if test.endswith(' is None') else test})"
    for name, kind in atoms.model._meta.variables.items():
        if isinstance(kind, NetworkType) and kind.form != "set":
            for message in kind.messages:
                loop = f"for one in m.{name}.of(m.{message.name})"
                yield f"sum(1 {loop})"
                yield from (
                    f"sum(one.{field} {loop})" for field, sort in message.fields.items() if isinstance(sort, IntType)
                )


def _evaluate_in_samples(
    terms: Sequence[str], loop: str, atoms: AtomGenerator, samples: Sequence[StateSample], budget: WorkBudget
) -> IntMatrix:
    """Evaluate source expressions with Python in states of each sample. Return one column per expression."""
    evaluate = evaluate_text(f"lambda m: [({', '.join(terms)},) {loop}]", dict(atoms.bound.scope))
    rows = [row for sample in samples for view in sample.views(STATES_PER_SAMPLE) for row in evaluate(view)]
    budget.spend(len(rows) * len(terms), PYTHON_EVAL_RATE)
    return np.array(rows, dtype=np.int64).reshape(-1, len(terms))


def _linear_dependencies(terms: Sequence[str], rows: IntMatrix, constants: int) -> Iterator[str]:
    """Yield an equation for each column after the `constants` that is a short sum or difference of earlier columns."""
    # Gauss-Jordan elimination on the Gram matrix, which has the same column dependencies as `rows`.
    matrix = [[Fraction(x) for x in row] for row in (rows.astype(object).T @ rows.astype(object)).tolist()]
    pivots: list[int] = []
    for column in range(len(terms)):
        rank = len(pivots)
        row = next((row for row in range(rank, len(matrix)) if matrix[row][column]), None)
        if row is None:
            factors = {pivot: -matrix[i][column] for i, pivot in enumerate(pivots) if matrix[i][column]}
            is_short = all(abs(c) == 1 or (pivot == 0 and c.denominator == 1) for pivot, c in factors.items())
            if column >= constants and 1 <= len(factors) < MAX_TERMS and is_short and {*factors} != {0}:
                yield _format_equation({terms[n]: int(c) for n, c in {column: Fraction(1), **factors}.items()})
            continue
        matrix[rank], matrix[row] = matrix[row], matrix[rank]
        matrix[rank] = [x / matrix[rank][column] for x in matrix[rank]]
        for other, line in enumerate(matrix):
            if other != rank and (c := line[column]):
                matrix[other] = [a - c * b for a, b in zip(line, matrix[rank], strict=True)]
        pivots.append(column)


def _format_equation(factors: dict[str, int]) -> str:
    """Format `sum(factor * term) == 0` as an equation without minus signs, with the shorter side first."""
    sides = []
    for sign in (1, -1):
        terms = [text for text, factor in factors.items() if factor * sign > 0 and text != "1"]
        constant = factors.get("1", 0) * sign
        sides.append([*sorted(terms, key=len), *itertools.repeat(str(constant), constant > 0)] or ["0"])
    left, right = sorted((" + ".join(side) for side in sides), key=len)
    return f"{left} == {right}"
