"""The automaton of a temporal formula: it reads a run state by state, and accepts those that the formula is false of.

A state of the automaton is a set of formulas that are owed from the next state of the run on (Gerth, Peled, Vardi and
Wolper, Simple on-the-fly automatic verification of linear temporal logic, 1995). States that go on alike are one.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, TypeAlias, assert_never

from quorate.data.errors import InternalError
from quorate.language.properties.ltl import Formula

Term: TypeAlias = tuple[Any, ...]
"""A formula with negations at its leaves only: `("state", number, value)` for one that speaks of one state, with the
value it is to have; "true" and "false"; "and", "or", "until" and "release" of two terms."""
TRUE, FALSE = ("true",), ("false",)
DUAL = {"and": "or", "or": "and", "until": "release"}
MOST_MARKS = 16
MOST_WAYS = 1000
"""So many ways to go on are compared with one another in a second."""


class TooManyWays(Exception):  # noqa: N818 - an outcome, not an error
    """A formula has an automaton that is too large to be made."""


class Move(NamedTuple):
    """One move of the automaton: the state that it can read, where it goes, and the marks that it earns.

    `when` has numbers of formulas about one state, and the values that they must have there.
    """

    when: tuple[tuple[int, bool], ...]
    to: int
    earned: int


@dataclass(frozen=True)
class Automaton:
    """`start` reads the first state of a run, `moves[state]` the next one. A run is accepted if it earns each of the
    `marks`, a bit each, again and again. `stays[state]` says that a run may be accepted without ever leaving for good
    the states that this one comes back to, `accepts[state]` that every run is accepted there, however it goes on.
    `asked` are the formulas about one state."""

    asked: tuple[Formula, ...]
    start: tuple[Move, ...]
    moves: tuple[tuple[Move, ...], ...]
    marks: int
    stays: tuple[bool, ...]
    accepts: tuple[bool, ...]


class _TermMaker:
    """Makes terms of formulas, and numbers those that speak of one state."""

    def __init__(self) -> None:
        self.asked: dict[Formula, int] = {}

    def of(self, formula: Formula, value: bool) -> Term:
        """That a formula has a value, as a term."""
        if formula.is_of_one_state:
            return ("state", self.asked.setdefault(formula, len(self.asked)), value)
        parts = formula.parts
        match formula.operator:
            case "not":
                return self.of(parts[0], not value)
            case "implies":
                return _joined("or" if value else "and", (self.of(parts[0], not value), self.of(parts[1], value)))
            case "and" | "or" as operator:
                return _joined(operator if value else DUAL[operator], [self.of(part, value) for part in parts])
            case "until":
                return ("until" if value else "release", self.of(parts[0], value), self.of(parts[1], value))
            case "always" | "eventually" as operator:
                part = self.of(parts[0], value)
                return ("until", TRUE, part) if (operator == "eventually") is value else ("release", FALSE, part)
            case "is":
                raise InternalError("a condition was not recognized as a state formula")
            case _:
                assert_never(formula.operator)


def _joined(operator: str, terms: Sequence[Term]) -> Term:
    first, *rest = terms
    for one in rest:
        first = (operator, first, one)
    return first


def _opposite(of_one_state: Term) -> Term:
    return ("state", of_one_state[1], not of_one_state[2])


class _Way(NamedTuple):
    """One way to go on: what must be true of the state that is read, what is owed from the next one on, and which
    `until` were put off."""

    when: frozenset[Term]
    owed: frozenset[Term]
    put_off: frozenset[Term]


def _ways(owed: frozenset[Term]) -> frozenset[_Way]:
    """All ways to meet some terms, as disjoint as they can be, without those that another covers."""
    none: frozenset[Term] = frozenset()
    found, todo = set[_Way](), [(tuple(sorted(owed)), none, _Way(none, none, none))]
    while todo:
        if len(found) + len(todo) > MOST_WAYS:
            raise TooManyWays
        now, done, way = todo.pop()
        if not now:
            if not any(_opposite(one) in way.when for one in way.when):
                found.add(way._replace(owed=_without_implied(way.owed)))
            continue
        one, rest = now[0], now[1:]
        if one in done or one == TRUE:
            todo.append((rest, done, way))
            continue
        done = done | {one}
        match one:
            case ("state", _, _):
                todo.append((rest, done, way._replace(when=way.when | {one})))
            case ("and", left, right):
                todo.append(((left, right, *rest), done, way))
            case ("or", left, right):
                first, second = (left, right) if left[0] == "state" else (right, left)
                todo.append(((first, *rest), done, way))
                todo.append(((*_only_if_not(first), second, *rest), done, way))
            case ("until", waits, comes):
                later = way._replace(owed=way.owed | {one}, put_off=way.put_off | {one})
                todo.append(((comes, *rest), done, way))
                todo.append(((*_only_if_not(comes), waits, *rest), done, later))
            case ("release", ends, stays):
                todo.append(((ends, stays, *rest), done, way))
                todo.append(((*_only_if_not(ends), stays, *rest), done, way._replace(owed=way.owed | {one})))
            case ("false",):
                # this branch of the tableau is unsatisfiable
                pass
            case _:
                raise InternalError(f"unknown term in a temporal formula: {one!r}")
    return frozenset(one for one in found if not any(other != one and _covers(other, one) for other in found))


def _only_if_not(first: Term) -> tuple[Term, ...]:
    """The terms that the other way may take for granted, so that no state is read in two ways."""
    return (_opposite(first),) if first[0] == "state" else ()


def _covers(one: _Way, other: _Way) -> bool:
    return all(mine <= others for mine, others in zip(one, other, strict=True))


def _without_implied(owed: frozenset[Term]) -> frozenset[Term]:
    """The terms that are owed, without those that follow from the others: `always f` makes f owed anyway."""
    implied = {part for one in owed if one[0] == "release" and one[1] == FALSE for part in _conjuncts(one[2])}
    return owed - implied


def _conjuncts(one: Term) -> list[Term]:
    return [one, *_conjuncts(one[1]), *_conjuncts(one[2])] if one[0] == "and" else [one]


def automaton(formula: Formula, *, value: bool = False) -> Automaton:
    """The automaton of the runs of which a formula has a value. Raises TooManyWays."""
    terms = _TermMaker()
    first = _ways(frozenset({terms.of(formula, value)}))
    numbers: dict[frozenset[_Way], int] = {}
    states: dict[frozenset[Term], int] = {}
    todo = [way.owed for way in _in_order(first)]
    while todo:
        owed = todo.pop()
        if owed not in states:
            ways = _ways(owed)
            states[owed] = numbers.setdefault(ways, len(numbers))
            todo += [way.owed for way in _in_order(ways)]
    untils = sorted({one for some in (first, *numbers) for way in some for one in way.put_off})
    if len(untils) > MOST_MARKS:
        raise TooManyWays

    def told(some: frozenset[_Way]) -> tuple[Move, ...]:
        found = [
            Move(
                tuple(sorted((number, value) for _, number, value in way.when)),
                states[way.owed],
                sum(1 << number for number, one in enumerate(untils) if one not in way.put_off),
            )
            for way in some
        ]
        return tuple(sorted(found))

    moves, marks = tuple(told(some) for some in numbers), (1 << len(untils)) - 1
    accepts = tuple(some == (Move((), state, marks),) for state, some in enumerate(moves))
    return Automaton(tuple(terms.asked), told(first), moves, marks, _stays(moves, marks), accepts)


def _in_order(ways: frozenset[_Way]) -> list[_Way]:
    """The same order each time: that of a set differs from process to process."""
    return sorted(ways, key=lambda way: [sorted(part) for part in way])


def _stays(moves: tuple[tuple[Move, ...], ...], marks: int) -> tuple[bool, ...]:
    """For each state, whether a run may be accepted among the states that it can come back from."""
    reached = [{move.to for move in some} for some in moves]
    for _ in moves:
        reached = [found.union(*(reached[one] for one in found)) for found in reached]
    found = []
    for state, some in enumerate(reached):
        around = {one for one in some if state in reached[one]}
        earned = 0
        for one in around:
            for move in moves[one]:
                earned |= move.earned if move.to in around else 0
        found.append(bool(around) and earned & marks == marks)
    return tuple(found)
