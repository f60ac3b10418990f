"""LTL formulas and their evaluation on lassos and finite prefixes.

There is no `next` operator, so every formula is stutter-invariant.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal, assert_never

type Predicate = Callable[..., bool]
type Connective = Literal["not", "and", "or", "implies"]
type Operator = Literal["is", Connective, "until", "always", "eventually"]
type Truth = bool | None
"""A value of Kleene's three-valued logic. None means unknown."""


@dataclass(frozen=True)
class Formula:
    """An LTL formula: an atomic state predicate (operator "is"), or an operator applied to subformulas."""

    operator: Operator
    parts: tuple[Any, ...]

    @property
    def conditions(self) -> tuple[Predicate, ...]:
        """The distinct atoms, from left to right."""
        if self.operator == "is":
            return self.parts
        return tuple(dict.fromkeys(atom for part in self.parts for atom in part.conditions))

    @property
    def is_propositional(self) -> bool:
        """True if the formula has no temporal operator."""
        if self.operator == "is":
            return True
        return self.operator in ("not", "and", "or", "implies") and all(part.is_propositional for part in self.parts)

    def with_conditions(self, replacements: Mapping[Predicate, Predicate]) -> Formula:
        """Return a copy with atoms substituted according to `replacements`."""
        if self.operator == "is":
            return Formula("is", (replacements.get(self.parts[0], self.parts[0]),))
        return Formula(self.operator, tuple(part.with_conditions(replacements) for part in self.parts))

    def __str__(self) -> str:
        """Format the formula as the source code that builds it."""
        if self.operator == "is":
            return str(self.parts[0].__name__)
        name = f"{self.operator}_" if self.operator in ("not", "and", "or") else self.operator
        return f"{name}({', '.join(map(str, self.parts))})"


@dataclass(frozen=True)
class LassoEvaluator:
    """An LTL evaluator for a lasso of `size` states, whose last state leads back to the position `loop`."""

    atom_values: Mapping[Predicate, Sequence[bool]]
    size: int
    loop: int

    def holds(self, formula: Formula) -> bool:
        return self._values(formula)[0] is True

    def _values(self, formula: Formula) -> list[Truth]:
        """Evaluate a formula at each position of the lasso."""
        if formula.operator == "is":
            return [bool(value) for value in self.atom_values[formula.parts[0]]]
        parts = [*map(self._values, formula.parts)]
        match formula.operator:
            case "always":
                return [all(parts[0][min(position, self.loop) :]) for position in range(self.size)]
            case "eventually":
                return [any(parts[0][min(position, self.loop) :]) for position in range(self.size)]
            case "until":
                return self._evaluate_until(*parts)
            case connective:
                return _apply_connective(connective, parts)

    def _evaluate_until(self, left: list[Truth], right: list[Truth]) -> list[Truth]:
        values: list[Truth] = [False] * self.size
        # Two passes, because an obligation at the end of the loop may be fulfilled at its start.
        for _ in range(2):
            for position in reversed(range(self.size)):
                after = values[position + 1] if position + 1 < self.size else values[self.loop]
                values[position] = right[position] or (left[position] and after)
        return values

    def blame_atom(self, formula: Formula, *, at: int = 0, value: bool = False) -> tuple[Predicate, int]:
        """Return an atom and a position that explain why `formula` has `value` at the position `at`."""
        if formula.operator == "is":
            return formula.parts[0], at
        first, *rest = formula.parts
        match formula.operator:
            case "not":
                return self.blame_atom(first, at=at, value=not value)
            case "implies":
                # Blame the conclusion, unless the implication holds because its premise is false.
                is_premise = value and not self._values(first)[at]
                return self.blame_atom(first, at=at) if is_premise else self.blame_atom(rest[0], at=at, value=value)
            case "and" | "or":
                parts = [part for part in formula.parts if self._values(part)[at] is value]
                return self.blame_atom(parts[-1], at=at, value=value)
            case "until" if not value:
                left, right = (self._values(part) for part in formula.parts)
                broken = next((i for i in self._positions_from(at) if not left[i] and not right[i]), None)
                return self.blame_atom(rest[0], at=self.loop) if broken is None else self.blame_atom(first, at=broken)
        goal = formula.parts[-1]
        if (formula.operator == "always") is value:
            # The operand has this value at every remaining position, so point to the loop.
            return self.blame_atom(goal, at=self.loop, value=value)
        values = self._values(goal)
        return self.blame_atom(goal, at=next(i for i in self._positions_from(at) if values[i] is value), value=value)

    def _positions_from(self, at: int) -> list[int]:
        """Return each position reachable from `at` once, in execution order."""
        return [*range(at, self.size), *range(self.loop, at)]


def is_refuted_by_prefix(formula: Formula, atom_values: Mapping[Predicate, Sequence[bool]], size: int) -> bool:
    """Return True if three-valued evaluation shows that no extension of a finite prefix satisfies `formula`."""
    return _evaluate_prefix(formula, atom_values, size)[0] is False


def _evaluate_prefix(formula: Formula, atom_values: Mapping[Predicate, Sequence[bool]], size: int) -> list[Truth]:
    """Evaluate a formula at each position of a prefix. None means that the value depends on later states."""
    if formula.operator == "is":
        return [bool(value) for value in atom_values[formula.parts[0]]]
    parts = [_evaluate_prefix(part, atom_values, size) for part in formula.parts]
    operator = formula.operator
    if operator != "always" and operator != "eventually" and operator != "until":
        return _apply_connective(operator, parts)
    values: list[Truth] = [None]
    for position in reversed(range(size)):
        now, later = parts[0][position], values[-1]
        match operator:
            case "always":
                values.append(_kleene_and((now, later)))
            case "eventually":
                values.append(_kleene_or((now, later)))
            case "until":
                values.append(_kleene_or((parts[1][position], _kleene_and((now, later)))))
            case _:
                assert_never(operator)
    return values[:0:-1]


def _apply_connective(operator: Connective, parts: Sequence[list[Truth]]) -> list[Truth]:
    """Apply a Boolean connective pointwise to the values of its operands."""
    columns = zip(*parts, strict=True)
    match operator:
        case "not":
            return [_kleene_not(value) for (value,) in columns]
        case "and":
            return [_kleene_and(values) for values in columns]
        case "implies":
            return [_kleene_or((_kleene_not(premise), conclusion)) for premise, conclusion in columns]
        case "or":
            return [_kleene_or(values) for values in columns]
        case _:
            assert_never(operator)


def _kleene_not(value: Truth) -> Truth:
    return None if value is None else not value


def _kleene_and(values: Sequence[Truth]) -> Truth:
    return False if False in values else None if None in values else True


def _kleene_or(values: Sequence[Truth]) -> Truth:
    return True if True in values else None if None in values else False


def propositional_premise(formula: Formula) -> Formula | None:
    """Return P if the formula is `implies(P, ...)` under any number of `always` and P is propositional."""
    while formula.operator == "always":
        (formula,) = formula.parts
    premise: Formula = formula.parts[0]
    return premise if formula.operator == "implies" and premise.is_propositional else None
