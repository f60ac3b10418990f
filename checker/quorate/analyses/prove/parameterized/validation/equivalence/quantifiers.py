"""The instances of a quantifier that can matter in a symbolic state.

This is the symbolic counterpart of `FormulaEvaluator.solutions`. A quantifier over messages is instantiated with the
slots of the network, and one over integers with the interval that its guard allows. The expansion is always exact: a
quantifier without such a bound raises SampleUndecided.

Variables are de Bruijn indices, and a set of them is a bit mask. An unassigned variable is None in the environment.
"""

import math
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Iterator

from quorate.analyses.prove.parameterized.validation.equivalence.circuits import Symbolic, bounds_of, equal
from quorate.analyses.prove.parameterized.validation.evaluator import (
    BUILTINS,
    MAX_INTERVAL_LENGTH,
    NEGATED_RELATION,
    SWAPPED_RELATION,
    Environment,
    SampleUndecided,
    isolate_variable,
)
from quorate.analyses.prove.parameterized.validation.terms import TermNode
from quorate.host.deadline import check_deadline

Binding = dict[int, Symbolic]
Witnesses = list[Binding] | None
"""Bindings of some variables, one of which holds wherever a formula has a given truth value. None allows any values."""
Interval = tuple[float, float]

ALL_INTEGERS: Interval = (-math.inf, math.inf)
NO_INTEGER: Interval = (math.inf, -math.inf)


class QuantifierExpander(ABC):
    """The search for instances. A subclass evaluates terms and interprets sorts."""

    @abstractmethod
    def evaluate(self, term: TermNode, env: Environment = ()) -> Symbolic:
        """Return the value of a term whose free variables are all assigned."""

    @abstractmethod
    def domain(self, sort: str) -> Collection[Symbolic]:
        """Return all values of a sort other than the integers."""

    @abstractmethod
    def support(self, term: TermNode, env: Environment, unbound: int) -> list[tuple[Symbolic, ...]] | None:
        """Return all arguments at which the function that `term` applies can differ from False or 0, if it has few."""

    def instances(
        self, sorts: tuple[str, ...], body: TermNode, polarity: bool, env: Environment
    ) -> Iterator[Environment]:
        """Yield extensions of `env` by values of `sorts` that include all in which `body` evaluates to `polarity`."""
        return self._expand(sorts, body, polarity, env + (None,) * len(sorts), _mask(range(len(sorts))))

    def _expand(
        self, sorts: tuple[str, ...], body: TermNode, polarity: bool, env: Environment, unbound: int
    ) -> Iterator[Environment]:
        check_deadline()
        indices = [index for index in reversed(range(len(sorts))) if unbound >> index & 1]
        if not indices:
            yield env
            return
        bindings = self._witnesses(body, polarity, env, unbound)
        if bindings is None:
            index = next((index for index in indices if sorts[-1 - index] != "Int"), None)
            if index is not None:
                values = self.domain(sorts[-1 - index])
            else:
                intervals = {index: self._interval(body, polarity, index, env, unbound) for index in indices}
                index = min(indices, key=lambda index: intervals[index][1] - intervals[index][0])
                values = _integers(intervals[index])
            bindings = [{index: value} for value in values]
        for binding in bindings:
            extended = list(env)
            for index, value in binding.items():
                extended[-1 - index] = value
            yield from self._expand(sorts, body, polarity, tuple(extended), unbound & ~_mask(binding))

    # -- variables that an equation or a table determines

    def _witnesses(self, term: TermNode, polarity: bool, env: Environment, unbound: int) -> Witnesses:
        if not term.free & unbound:
            return [] if self.evaluate(term, env) is (not polarity) else None
        check_deadline()
        op, args = term.op, term.args
        if op == "not":
            return self._witnesses(args[0], not polarity, env, unbound)
        if op in ("and", "or"):
            parts = (self._witnesses(arg, polarity, env, unbound) for arg in args)
            return _of_conjunction(parts) if (op == "and") == polarity else _of_disjunction(parts)
        if (cases := _split_branches(term, polarity, unbound)) is not None:
            return self._witnesses(cases, True, env, unbound)
        if op == "apply" and polarity:
            return self._table_witnesses(term, env, unbound)
        for relation, side, other in _comparisons(term, polarity, unbound):
            if side.op == "variable" and relation == "==":
                return [{side.data: self.evaluate(other, env)}]
            excludes_zero = (
                other.op == "literal" and isinstance(other.data, int) and not BUILTINS[relation](0, other.data)
            )
            if side.op == "apply" and excludes_zero:
                return self._table_witnesses(side, env, unbound)
        return None

    def _table_witnesses(self, term: TermNode, env: Environment, unbound: int) -> Witnesses:
        columns = {arg.data: n for n, arg in enumerate(term.args) if arg.op == "variable" and unbound >> arg.data & 1}
        rows = self.support(term, env, unbound) if columns else None
        if rows is None:
            return None
        known = [(n, self.evaluate(arg, env)) for n, arg in enumerate(term.args) if not arg.free & unbound]
        possible = (row for row in rows if all(equal(row[n], value) is not False for n, value in known))
        return _distinct({index: row[n] for index, n in columns.items()} for row in possible)

    # -- integers that comparisons bound

    def _interval(self, term: TermNode, polarity: bool, index: int, env: Environment, unbound: int) -> Interval:
        """Bound the values of the variable `index` at which `term` can evaluate to `polarity`."""
        if not term.free & unbound:
            return NO_INTEGER if self.evaluate(term, env) is (not polarity) else ALL_INTEGERS
        if not term.free >> index & 1:
            return ALL_INTEGERS
        check_deadline()
        op, args = term.op, term.args
        if op == "not":
            return self._interval(args[0], not polarity, index, env, unbound)
        if op in ("and", "or"):
            parts = (self._interval(arg, polarity, index, env, unbound) for arg in args)
            return _intersection(parts) if (op == "and") == polarity else _hull(parts)
        if (cases := _split_branches(term, polarity, unbound)) is not None:
            return self._interval(cases, True, index, env, unbound)
        if op == ("exists" if polarity else "forall"):
            count = len(term.data)
            inner_unbound = (unbound + 1 << count) - 1
            return self._interval(args[0], polarity, index + count, env + (None,) * count, inner_unbound)
        for relation, side, other in _comparisons(term, polarity, unbound):
            if (isolated := isolate_variable(relation, side, other, index, unbound)) is not None:
                return _solve(isolated[0], *bounds_of(self.evaluate(isolated[1], env)))
        return ALL_INTEGERS


def _mask(indices: Iterable[int]) -> int:
    return sum(1 << index for index in indices)


def _split_branches(term: TermNode, polarity: bool, unbound: int) -> TermNode | None:
    """If `term` is or compares an if-then-else, return a disjunction that holds where `term` has `polarity`."""
    if term.op == "if":
        test, *branches = term.args
        then, otherwise = branches if polarity else [TermNode("not", (branch,)) for branch in branches]
        return _either_branch(test, then, otherwise)
    for relation, side, other in _comparisons(term, polarity, unbound):
        if side.op == "if":
            test, *branches = side.args
            return _either_branch(test, *(TermNode(relation, (branch, other)) for branch in branches))
    return None


def _either_branch(test: TermNode, then: TermNode, otherwise: TermNode) -> TermNode:
    return TermNode("or", (TermNode("and", (test, then)), TermNode("and", (TermNode("not", (test,)), otherwise))))


def _comparisons(term: TermNode, polarity: bool, unbound: int) -> Iterator[tuple[str, TermNode, TermNode]]:
    """Yield (relation, side, other) if `term` compares an unassigned `side` with an assigned `other` one."""
    if term.op in NEGATED_RELATION and len(term.args) == 2:
        relation = term.op if polarity else NEGATED_RELATION[term.op]
        left, right = term.args
        if not right.free & unbound:
            yield relation, left, right
        elif not left.free & unbound:
            yield SWAPPED_RELATION[relation], right, left


def _distinct(bindings: Iterable[Binding]) -> list[Binding]:
    return list({frozenset(binding.items()): binding for binding in bindings}.values())


def _of_disjunction(parts: Iterable[Witnesses]) -> Witnesses:
    bindings: list[Binding] = []
    for part in parts:
        if part is None:
            return None
        bindings += part
    return _distinct(bindings)


def _of_conjunction(parts: Iterable[Witnesses]) -> Witnesses:
    """Take the alternatives of one conjunct, and add to each the bindings that other conjuncts force."""
    forced: Binding = {}
    alternatives = None
    for part in parts:
        if part is None:
            continue
        if not part:
            return []
        if len(part) == 1:
            forced = part[0] | forced
        elif alternatives is None:
            alternatives = part
    if alternatives is None:
        return [forced] if forced else None
    return _distinct(binding | forced for binding in alternatives)


def _solve(relation: str, low: int, high: int) -> Interval:
    """Return the integers that can have `relation` to a number from `low` to `high`."""
    match relation:
        case "==":
            return low, high
        case "<" | "<=":
            return -math.inf, high - (relation == "<")
        case ">" | ">=":
            return low + (relation == ">"), math.inf
    return ALL_INTEGERS


def _intersection(intervals: Iterable[Interval]) -> Interval:
    low, high = ALL_INTEGERS
    for other_low, other_high in intervals:
        low = max(low, other_low)
        high = min(high, other_high)
        # Analyzing the other conjuncts would cost more than a few needless instances.
        if high - low < 8:
            break
    return low, high


def _hull(intervals: Iterable[Interval]) -> Interval:
    occupied = [(low, high) for low, high in intervals if low <= high]
    if not occupied:
        return NO_INTEGER
    return min(low for low, _ in occupied), max(high for _, high in occupied)


def _integers(interval: Interval) -> range:
    low, high = interval
    if low > high:
        return range(0)
    if high - low > MAX_INTERVAL_LENGTH:
        raise SampleUndecided("a quantifier ranges over too many integers")
    return range(int(low), int(high) + 1)
