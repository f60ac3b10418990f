"""Temporal formulas: what they are made of, and whether one is true of a run that ends in a loop.

There is no `next`: whether a run rests for a while makes no difference to any formula.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal, TypeAlias, assert_never

Condition: TypeAlias = Callable[..., bool]
Connective: TypeAlias = Literal["not", "and", "or", "implies"]
Operator: TypeAlias = Literal["is", Connective, "until", "always", "eventually"]
Truth: TypeAlias = "bool | None"
"""None if it is not known."""


@dataclass(frozen=True)
class Formula:
    """A condition on states ("is"), or an operator with the formulas that it combines."""

    operator: Operator
    parts: tuple[Any, ...]

    @property
    def conditions(self) -> tuple[Condition, ...]:
        """The conditions in it, each once, in the order of the text."""
        if self.operator == "is":
            return self.parts
        return tuple(dict.fromkeys(one for part in self.parts for one in part.conditions))

    @property
    def is_of_one_state(self) -> bool:
        """True if it speaks of the first state of a run only."""
        if self.operator == "is":
            return True
        return self.operator in ("not", "and", "or", "implies") and all(part.is_of_one_state for part in self.parts)

    def with_conditions(self, others: Mapping[Condition, Condition]) -> Formula:
        """The formula with others in the place of some conditions."""
        if self.operator == "is":
            return Formula("is", (others.get(self.parts[0], self.parts[0]),))
        return Formula(self.operator, tuple(part.with_conditions(others) for part in self.parts))

    def __str__(self) -> str:
        """The text that makes it, with the names of the conditions."""
        if self.operator == "is":
            return str(self.parts[0].__name__)
        name = f"{self.operator}_" if self.operator in ("not", "and", "or") else self.operator
        return f"{name}({', '.join(map(str, self.parts))})"


@dataclass(frozen=True)
class TruthAlongRun:
    """The truth of conditions at each position of a run, of which the last leads back to the one at `loop`."""

    true: Mapping[Condition, Sequence[bool]]
    size: int
    loop: int

    def holds(self, formula: Formula) -> bool:
        """True if the formula is true of the run."""
        return self._values(formula)[0] is True

    def _values(self, formula: Formula) -> list[Truth]:
        """The truth of a formula from each position of the run on."""
        if formula.operator == "is":
            return [bool(value) for value in self.true[formula.parts[0]]]
        parts = [*map(self._values, formula.parts)]
        match formula.operator:
            case "always":
                return [all(parts[0][min(position, self.loop) :]) for position in range(self.size)]
            case "eventually":
                return [any(parts[0][min(position, self.loop) :]) for position in range(self.size)]
            case "until":
                return self._until(*parts)
            case connective:
                return _at_each_position(connective, parts)

    def _until(self, waiting: list[Truth], comes: list[Truth]) -> list[Truth]:
        found: list[Truth] = [False] * self.size
        # a second time round: what waits at the end of the loop may be served at its beginning
        for _ in range(2):
            for position in reversed(range(self.size)):
                after = found[position + 1] if position + 1 < self.size else found[self.loop]
                found[position] = comes[position] or (waiting[position] and after)
        return found

    def decides(self, formula: Formula, *, at: int = 0, value: bool = False) -> tuple[Condition, int]:
        """A condition and the position whose value there makes the formula have its `value` from a position on."""
        if formula.operator == "is":
            return formula.parts[0], at
        first, *rest = formula.parts
        match formula.operator:
            case "not":
                return self.decides(first, at=at, value=not value)
            case "implies":
                # if it is false, what does not follow
                is_premise = value and not self._values(first)[at]
                return self.decides(first, at=at) if is_premise else self.decides(rest[0], at=at, value=value)
            case "and" | "or":
                parts = [part for part in formula.parts if self._values(part)[at] is value]
                return self.decides(parts[-1], at=at, value=value)
            case "until" if not value:
                waits, comes = (self._values(part) for part in formula.parts)
                given_up = next((one for one in self._from(at) if not waits[one] and not comes[one]), None)
                return self.decides(rest[0], at=self.loop) if given_up is None else self.decides(first, at=given_up)
        goal = formula.parts[-1]
        if (formula.operator == "always") is value:
            # it is so everywhere: the loop shows it for good
            return self.decides(goal, at=self.loop, value=value)
        values = self._values(goal)
        return self.decides(goal, at=next(one for one in self._from(at) if values[one] is value), value=value)

    def _from(self, at: int) -> list[int]:
        """The positions from one on, in the order of the run, each once."""
        return [*range(at, self.size), *range(self.loop, at)]


def is_refuted(formula: Formula, true: Mapping[Condition, Sequence[bool]], size: int) -> bool:
    """True if a formula is false of each run that begins with `size` positions, however it goes on."""
    return _known(formula, true, size)[0] is False


def _known(formula: Formula, true: Mapping[Condition, Sequence[bool]], size: int) -> list[Truth]:
    """The truth of a formula from each position on; None where it depends on what comes after the last one."""
    if formula.operator == "is":
        return [bool(value) for value in true[formula.parts[0]]]
    parts = [_known(part, true, size) for part in formula.parts]
    operator = formula.operator
    if operator != "always" and operator != "eventually" and operator != "until":
        return _at_each_position(operator, parts)
    found: list[Truth] = [None]
    for position in reversed(range(size)):
        now, later = parts[0][position], found[-1]
        match operator:
            case "always":
                found.append(_all((now, later)))
            case "eventually":
                found.append(_any((now, later)))
            case "until":
                found.append(_any((parts[1][position], _all((now, later)))))
            case _:
                assert_never(operator)
    return found[:0:-1]


def _at_each_position(operator: Connective, parts: Sequence[list[Truth]]) -> list[Truth]:
    """The truth of what an operator makes of its parts in the same state: "not", "and", "or" or "implies"."""
    together = zip(*parts, strict=True)
    match operator:
        case "not":
            return [_opposite(value) for (value,) in together]
        case "and":
            return [_all(values) for values in together]
        case "implies":
            return [_any((_opposite(one), other)) for one, other in together]
        case "or":
            return [_any(values) for values in together]
        case _:
            assert_never(operator)


def _opposite(value: Truth) -> Truth:
    return None if value is None else not value


def _all(values: Sequence[Truth]) -> Truth:
    return False if False in values else None if None in values else True


def _any(values: Sequence[Truth]) -> Truth:
    return True if True in values else None if None in values else False


def premise_of(formula: Formula) -> Formula | None:
    """The condition on a state without which a formula promises nothing, if there is one."""
    while formula.operator == "always":
        (formula,) = formula.parts
    premise: Formula = formula.parts[0]
    return premise if formula.operator == "implies" and premise.is_of_one_state else None
