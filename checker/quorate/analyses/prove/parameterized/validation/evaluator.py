"""Evaluation of quantified formulas in a finite structure, without a solver.

A quantifier is evaluated like a database join: the body's atoms restrict each variable to a few candidates, so a
quantifier over messages visits the messages in the network instead of all possible ones.
"""

import math
import operator
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

from quorate.analyses.prove.parameterized.validation.terms import TermNode

Environment = tuple[Any, ...]
type Candidates = set[Any] | tuple[float, float] | None
"""A superset of the values that a variable can take: a set, a closed interval of integers, or None for any value."""

MAX_INTERVAL_LENGTH = 300
"""The longest interval of integers that is enumerated."""
BUILTINS: dict[str, Callable[..., Any]] = {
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
    # SMT-LIB division leaves a non-negative remainder, and its result for a divisor of 0 is arbitrary.
    "div": lambda x, y: 0 if y == 0 else (x - x % abs(y)) // y,
    "mod": lambda x, y: 0 if y == 0 else x % abs(y),
}
NEGATED_RELATION = {"<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "distinct", "distinct": "=="}
SWAPPED_RELATION = {"<": ">", "<=": ">=", ">": "<", ">=": "<=", "==": "==", "distinct": "distinct"}


class SampleUndecided(Exception):  # noqa: N818 - not an error: the sample is skipped
    """Raised when a formula cannot be evaluated exactly, or not within the work limit."""


class FormulaEvaluator(ABC):
    """An evaluator of first-order terms. Subclasses interpret the sorts and uninterpreted functions."""

    def __init__(self) -> None:
        self.work = 0
        """The number of evaluation steps so far, a deterministic measure of time."""
        self.work_limit = math.inf
        """The amount of `work` at which evaluation raises SampleUndecided."""
        self.max_interval_length = MAX_INTERVAL_LENGTH
        self.memo: dict[Any, Any] = {}

    @abstractmethod
    def apply(self, name: str, arguments: tuple[Any, ...]) -> Any:
        """Return the value of an uninterpreted function."""

    @abstractmethod
    def support(self, name: str) -> Collection[tuple[Any, ...]] | None:
        """Return all argument tuples at which a function can differ from False or 0, or None if they are unknown."""

    @abstractmethod
    def domain(self, sort: str) -> tuple[Collection[Any], bool]:
        """Return values of a sort, and a flag that is True if the sort has no other values."""

    def evaluate(self, term: TermNode, env: Environment = ()) -> Any:
        """Evaluate a term, memoizing closed and quantified subterms. Raises SampleUndecided."""
        op = term.op
        if op == "variable":
            return env[-1 - term.data]
        if op == "literal":
            return term.data
        if term.free and op not in ("exists", "forall"):
            return self._evaluate_uncached(term, env)
        key = (term, env[-term.free.bit_length() :]) if term.free else term
        if key not in self.memo:
            self.memo[key] = self._evaluate_uncached(term, env)
        return self.memo[key]

    def _evaluate_uncached(self, term: TermNode, env: Environment) -> Any:
        self.work += 1
        op, args = term.op, term.args
        if op == "apply":
            return self.apply(term.data, tuple([self.evaluate(arg, env) for arg in args]))
        if op in ("and", "or"):
            decisive = op == "or"
            for arg in args:
                if self.evaluate(arg, env) is decisive:
                    return decisive
            return not decisive
        if op == "if":
            return self.evaluate(args[1 if self.evaluate(args[0], env) else 2], env)
        if op in ("exists", "forall"):
            polarity = op == "exists"
            return polarity == any(True for _ in self.solutions(term.data, args[0], polarity, env))
        return BUILTINS[op](*[self.evaluate(arg, env) for arg in args])

    def solutions(
        self, sorts: tuple[str, ...], body: TermNode, polarity: bool, env: Environment
    ) -> Iterator[Environment]:
        """Yield each extension of `env` by values of `sorts` in which `body` evaluates to `polarity`.

        Raises SampleUndecided after the last one if the enumeration may be incomplete.
        """
        if self.work > self.work_limit:
            raise SampleUndecided
        if not sorts:
            if self.evaluate(body, env) is polarity:
                yield env
            return
        values, is_complete = self.domain(sorts[0])
        if not is_complete or len(sorts) > 2:
            candidates = self.candidates(body, polarity, len(sorts) - 1, env + (None,) * len(sorts))
            if isinstance(candidates, set):
                values, is_complete = sorted(candidates, key=hash if sorts[0] == "Int" else repr), True
            elif candidates is not None and candidates[1] - candidates[0] <= self.max_interval_length:
                values, is_complete = range(int(candidates[0]), int(candidates[1]) + 1), True
        for value in values:
            yield from self.solutions(sorts[1:], body, polarity, (*env, value))
        if not is_complete:
            raise SampleUndecided

    def candidates(self, term: TermNode, polarity: bool, index: int, env: Environment) -> Candidates:
        """Over-approximate the values of variable `index` for which `term` can evaluate to `polarity`.

        The variables with de Bruijn indices up to and including `index` are still unassigned in `env`.
        """
        self.work += 1
        op, args = term.op, term.args
        if not term.free & ((2 << index) - 1):
            return None if self.evaluate(term, env) is polarity else set()
        if op == "not":
            return self.candidates(args[0], not polarity, index, env)
        if op in ("and", "or"):
            is_conjunction = (op == "and") == polarity
            result: Candidates = None if is_conjunction else set()
            for arg in args:
                part = self.candidates(arg, polarity, index, env)
                result = _intersection(result, part) if is_conjunction else _union(result, part)
                if result == (set() if is_conjunction else None):
                    break
            return result
        if op == "if":
            return self._ite_candidates(args[0], args[1], args[2], polarity, index, env)
        if op == ("exists" if polarity else "forall"):
            return self.candidates(args[0], polarity, index + len(term.data), env + (None,) * len(term.data))
        if op == "apply" and polarity:
            return self._table_candidates(term, index, env)
        if op in NEGATED_RELATION and len(args) == 2:
            return self._compare_candidates(op if polarity else NEGATED_RELATION[op], args[0], args[1], index, env)
        return None

    def _ite_candidates(
        self, test: TermNode, then: TermNode, otherwise: TermNode, polarity: bool, index: int, env: Environment
    ) -> Candidates:
        if self.work > self.work_limit:
            raise SampleUndecided
        result: Candidates = set()
        for outcome, branch in ((True, then), (False, otherwise)):
            taken = self.candidates(test, outcome, index, env)
            if taken != set():
                result = _union(result, _intersection(taken, self.candidates(branch, polarity, index, env)))
        return result

    def _compare_candidates(self, op: str, left: TermNode, right: TermNode, index: int, env: Environment) -> Candidates:
        unbound = (2 << index) - 1
        for relation, side, other in ((op, left, right), (SWAPPED_RELATION[op], right, left)):
            if not side.free & unbound:
                continue
            if side.op == "if":
                then, otherwise = (TermNode(relation, (branch, other)) for branch in side.args[1:])
                return self._ite_candidates(side.args[0], then, otherwise, True, index, env)
            if other.free & unbound:
                continue
            if (isolated := isolate_variable(relation, side, other, index, unbound)) is not None:
                return _solve_comparison(isolated[0], self.evaluate(isolated[1], env))
            if side.op == "apply" and self.support(side.data) is not None:
                return (
                    None
                    if BUILTINS[relation](0, self.evaluate(other, env))
                    else self._table_candidates(side, index, env)
                )
        if op == "distinct" and left.op in ("and", "or") and right.op in ("and", "or"):
            return _union(*(self.candidates(side, True, index, env) for side in (left, right)))
        return None

    def _table_candidates(self, term: TermNode, index: int, env: Environment) -> Candidates:
        """Return the variable's values in the rows of a function's table that match the assigned arguments."""
        rows = self.support(term.data)
        column = next((i for i, arg in enumerate(term.args) if arg.op == "variable" and arg.data == index), None)
        if rows is None or (rows and column is None):
            return None
        unbound = (2 << index) - 1
        fixed = [(i, self.evaluate(arg, env)) for i, arg in enumerate(term.args) if rows and not arg.free & unbound]
        self.work += len(rows)
        return {row[column or 0] for row in rows if all(row[i] == value for i, value in fixed)}


def equated_terms(
    claim: TermNode,
    env: Environment,
    instances: Callable[[tuple[str, ...], TermNode, bool, Environment], Iterable[Environment]],
    index: int = 0,
) -> Iterator[tuple[TermNode, Environment]]:
    """Yield the terms with which the definition of an extremum equates its result, the variable `index`.

    `instances` extends an environment by the values of a quantifier's variables that may satisfy a guard.
    """
    if not claim.free >> index & 1:
        return
    if claim.op in ("and", "or"):
        for part in claim.args:
            yield from equated_terms(part, env, instances, index)
    elif claim.op == "exists":
        body = claim.args[0]
        inner_index = index + len(claim.data)
        conjuncts = body.args if body.op == "and" else (body,)
        guard = TermNode("and", tuple(part for part in conjuncts if not part.free >> inner_index & 1))
        for inner in instances(claim.data, guard, True, env):
            yield from equated_terms(body, inner, instances, inner_index)
    elif claim.op == "==":
        yield from ((side, env) for side in claim.args if not side.free >> index & 1)


def isolate_variable(
    relation: str, side: TermNode, other: TermNode, index: int, unbound: int
) -> tuple[str, TermNode] | None:
    """Rewrite a comparison such as `k + 1 < n` as `k < n - 1`, and return its relation and its right side.

    `k` is the variable `index`, and `unbound` the bit mask of the unassigned variables, none of which is in `other`.
    Returns None unless `side` adds or subtracts only assigned terms.
    """
    while side.op in ("+", "-"):
        positions = [position for position, operand in enumerate(side.args) if operand.free & unbound]
        if len(positions) != 1:
            return None
        [position] = positions
        rest = (*side.args[:position], *side.args[position + 1 :])
        if side.op == "+":
            other = TermNode("-", (other, *rest))
        elif position == 0:
            other = TermNode("+", (other, *rest))
        else:
            other = TermNode("-", (*rest, other))
            relation = SWAPPED_RELATION[relation]
        side = side.args[position]
    return (relation, other) if side.op == "variable" and side.data == index else None


def _solve_comparison(relation: str, bound: Any) -> Candidates:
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
