"""Evaluation of quantified formulas in a finite structure, without a solver.

A quantifier is evaluated like a database join: the body's atoms restrict each variable to a few candidates, so a
quantifier over messages visits the messages in the network instead of all possible ones.
"""

from __future__ import annotations

import math
import operator
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterator
from typing import Any, TypeAlias

from quorate.analyses.prove.parameterized.validation.terms import PlainTerm

Environment: TypeAlias = tuple[Any, ...]
Candidates: TypeAlias = set[Any] | tuple[float, float] | None
"""A superset of the values that a variable can take: a set, a closed interval of integers, or None for any value."""

MAX_INTERVAL = 300
"""The longest interval of integers that is enumerated."""
FUNCTIONS: dict[str, Callable[..., Any]] = {
    "not": operator.not_,
    "==": operator.eq,
    "distinct": lambda *values: len(set(values)) == len(values),
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "+": lambda *numbers: sum(numbers),
    "-": lambda first, *rest: first - sum(rest),
    "negate": operator.neg,
    "*": lambda *numbers: math.prod(numbers),
    # SMT-LIB division leaves a non-negative remainder; its result for a divisor of 0 is arbitrary
    "div": lambda x, y: 0 if y == 0 else (x - x % abs(y)) // y,
    "mod": lambda x, y: 0 if y == 0 else x % abs(y),
}
NEGATED = {"<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "distinct", "distinct": "=="}
MIRRORED = {"<": ">", "<=": ">=", ">": "<", ">=": "<=", "==": "==", "distinct": "distinct"}


class SampleUndecided(Exception):  # noqa: N818 - not an error: the sample is skipped
    """The value of a formula cannot be computed exactly, or not within the work limit."""


class FormulaEvaluator(ABC):
    """Evaluates terms; a subclass interprets the sorts and uninterpreted functions."""

    def __init__(self) -> None:
        self.work = 0
        """The number of evaluation steps so far, a deterministic measure of time."""
        self.limit = math.inf
        """The amount of `work` at which evaluation raises SampleUndecided."""
        self.memo: dict[Any, Any] = {}

    @abstractmethod
    def apply(self, name: str, arguments: tuple[Any, ...]) -> Any:
        """Return the value of an uninterpreted function."""

    @abstractmethod
    def support(self, name: str) -> Collection[tuple[Any, ...]] | None:
        """Return all arguments at which a function can differ from False or 0, or None if they are not listed."""

    @abstractmethod
    def domain(self, sort: str) -> tuple[Collection[Any], bool]:
        """Return values of a sort, and whether these are all of them."""

    def value(self, term: PlainTerm, env: Environment = ()) -> Any:
        """Evaluate a term. Raises SampleUndecided."""
        op = term.op
        if op == "variable":
            return env[-1 - term.data]
        if op == "literal":
            return term.data
        if term.free and op not in ("exists", "forall"):
            return self._compute(term, env)
        key = (term, env[-term.free.bit_length() :]) if term.free else term
        if key not in self.memo:
            self.memo[key] = self._compute(term, env)
        return self.memo[key]

    def _compute(self, term: PlainTerm, env: Environment) -> Any:
        self.work += 1
        op, args = term.op, term.args
        if op == "apply":
            return self.apply(term.data, tuple([self.value(arg, env) for arg in args]))
        if op in ("and", "or"):
            decisive = op == "or"
            for arg in args:
                if self.value(arg, env) is decisive:
                    return decisive
            return not decisive
        if op == "if":
            return self.value(args[1 if self.value(args[0], env) else 2], env)
        if op in ("exists", "forall"):
            wanted = op == "exists"
            return wanted == any(True for _ in self.solutions(term.data, args[0], wanted, env))
        return FUNCTIONS[op](*[self.value(arg, env) for arg in args])

    def solutions(
        self, sorts: tuple[str, ...], body: PlainTerm, wanted: bool, env: Environment
    ) -> Iterator[Environment]:
        """Yield each extension of `env` by values of `sorts` in which `body` has the `wanted` truth value.

        Raises SampleUndecided at the end if there may be others.
        """
        if self.work > self.limit:
            raise SampleUndecided
        if not sorts:
            if self.value(body, env) is wanted:
                yield env
            return
        values, is_complete = self.domain(sorts[0])
        if not is_complete or len(sorts) > 2:
            candidates = self.candidates(body, wanted, len(sorts) - 1, env + (None,) * len(sorts))
            if isinstance(candidates, set):
                values, is_complete = sorted(candidates, key=hash if sorts[0] == "Int" else repr), True
            elif candidates is not None and candidates[1] - candidates[0] <= MAX_INTERVAL:
                values, is_complete = range(int(candidates[0]), int(candidates[1]) + 1), True
        for value in values:
            yield from self.solutions(sorts[1:], body, wanted, (*env, value))
        if not is_complete:
            raise SampleUndecided

    def candidates(self, term: PlainTerm, wanted: bool, index: int, env: Environment) -> Candidates:
        """Bound the values of variable `index` for which a formula can have the `wanted` truth value.

        The variables up to and including `index` have no value in `env` yet.
        """
        self.work += 1
        op, args = term.op, term.args
        if not term.free & ((2 << index) - 1):
            return None if self.value(term, env) is wanted else set()
        if op == "not":
            return self.candidates(args[0], not wanted, index, env)
        if op in ("and", "or"):
            is_conjunction = (op == "and") == wanted
            result: Candidates = None if is_conjunction else set()
            for arg in args:
                part = self.candidates(arg, wanted, index, env)
                result = _intersection(result, part) if is_conjunction else _union(result, part)
                if result == (set() if is_conjunction else None):
                    break
            return result
        if op == "if":
            return self._by_cases(args[0], args[1], args[2], wanted, index, env)
        if op == ("exists" if wanted else "forall"):
            return self.candidates(args[0], wanted, index + len(term.data), env + (None,) * len(term.data))
        if op == "apply" and wanted:
            return self._in_support(term, index, env)
        if op in NEGATED and len(args) == 2:
            return self._compared(op if wanted else NEGATED[op], args[0], args[1], index, env)
        return None

    def _by_cases(
        self, test: PlainTerm, then: PlainTerm, other: PlainTerm, wanted: bool, index: int, env: Environment
    ) -> Candidates:
        if self.work > self.limit:
            raise SampleUndecided
        result: Candidates = set()
        for outcome, branch in ((True, then), (False, other)):
            taken = self.candidates(test, outcome, index, env)
            if taken != set():
                result = _union(result, _intersection(taken, self.candidates(branch, wanted, index, env)))
        return result

    def _compared(self, op: str, left: PlainTerm, right: PlainTerm, index: int, env: Environment) -> Candidates:
        unbound = (2 << index) - 1
        for relation, side, other in ((op, left, right), (MIRRORED[op], right, left)):
            if not side.free & unbound:
                continue
            if side.op == "if":
                then, otherwise = (PlainTerm(relation, (branch, other)) for branch in side.args[1:])
                return self._by_cases(side.args[0], then, otherwise, True, index, env)
            if other.free & unbound:
                continue
            if side.op == "variable" and side.data == index:
                return _satisfying(relation, self.value(other, env))
            if side.op == "apply" and self.support(side.data) is not None:
                return None if FUNCTIONS[relation](0, self.value(other, env)) else self._in_support(side, index, env)
        if op == "distinct" and left.op in ("and", "or") and right.op in ("and", "or"):
            return _union(*(self.candidates(side, True, index, env) for side in (left, right)))
        return None

    def _in_support(self, term: PlainTerm, index: int, env: Environment) -> Candidates:
        """Bound a variable by the rows of a function's table that agree with the arguments that have a value."""
        rows = self.support(term.data)
        column = next((i for i, arg in enumerate(term.args) if arg.op == "variable" and arg.data == index), None)
        if rows is None or (rows and column is None):
            return None
        unbound = (2 << index) - 1
        given = [(i, self.value(arg, env)) for i, arg in enumerate(term.args) if rows and not arg.free & unbound]
        self.work += len(rows)
        return {row[column or 0] for row in rows if all(row[i] == value for i, value in given)}


def _satisfying(relation: str, bound: Any) -> Candidates:
    match relation:
        case "==":
            return {bound}
        case "<" | "<=":
            return -math.inf, bound - (relation == "<")
        case ">" | ">=":
            return bound + (relation == ">"), math.inf
    return None


def _intersection(a: Candidates, b: Candidates) -> Candidates:
    if a is None or b is None:
        return b if a is None else a
    if isinstance(a, set):
        return a & b if isinstance(b, set) else {value for value in a if b[0] <= value <= b[1]}
    if isinstance(b, set):
        return _intersection(b, a)
    low, high = max(a[0], b[0]), min(a[1], b[1])
    return (low, high) if low <= high else set()


def _union(a: Candidates, b: Candidates) -> Candidates:
    if a is None or b is None:
        return None
    if isinstance(a, set) and isinstance(b, set):
        return a | b
    return min([*a, *b]), max([*a, *b])
