"""Translation of LTL formulas into transition-based generalized Büchi automata.

The tableau construction follows Gerth, Peled, Vardi and Wolper, Simple on-the-fly automatic verification of linear
temporal logic, 1995. A state is a set of next-state obligations; states with equal expansions are merged.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, assert_never

from quorate.data.errors import InternalError
from quorate.language.properties.ltl import Formula

type NnfFormula = tuple[Any, ...]
"""An LTL formula in negation normal form: `("state", index, value)` for a literal, which requires an atom to have a
value; "true"; "false"; or "and", "or", "until" or "release" with two operands."""
TRUE, FALSE = ("true",), ("false",)
DUAL = {"and": "or", "or": "and", "until": "release"}
MAX_ACCEPTANCE_SETS = 16
MAX_BRANCHES = 1000
"""The limit on tableau branches per state, which are compared pairwise."""


class AutomatonTooLarge(Exception):  # noqa: N818 - an outcome, not an error
    """The automaton of a formula would exceed a limit on its branches, acceptance sets, states or alphabet."""


class BuchiEdge(NamedTuple):
    """A transition of a Büchi automaton. `guard` lists (atom index, required value) pairs. `acceptance` has one bit per
    acceptance set that contains it."""

    guard: tuple[tuple[int, bool], ...]
    target: int
    acceptance: int


@dataclass(frozen=True)
class BuchiAutomaton:
    """A transition-based generalized Büchi automaton over the state formulas in `atoms`.

    `start` reads the first state of an execution and `transitions[state]` each later one. An execution is accepted if
    it visits each acceptance set (one bit of `acceptance_mask`) infinitely often. `in_accepting_scc[state]` is true if
    the state's SCC has an accepting cycle, and `accepts_all[state]` if every continuation is accepted.
    """

    atoms: tuple[Formula, ...]
    start: tuple[BuchiEdge, ...]
    transitions: tuple[tuple[BuchiEdge, ...], ...]
    acceptance_mask: int
    in_accepting_scc: tuple[bool, ...]
    accepts_all: tuple[bool, ...]


class _NnfConverter:
    """A converter to negation normal form that numbers the atoms (maximal state formulas) it encounters."""

    def __init__(self) -> None:
        self.atoms: dict[Formula, int] = {}

    def convert(self, formula: Formula, value: bool) -> NnfFormula:
        """Return the negation normal form of `formula`, or of its negation if `value` is False."""
        if formula.is_propositional:
            return ("state", self.atoms.setdefault(formula, len(self.atoms)), value)
        parts = formula.parts
        match formula.operator:
            case "not":
                return self.convert(parts[0], not value)
            case "implies":
                return _fold(
                    "or" if value else "and", (self.convert(parts[0], not value), self.convert(parts[1], value))
                )
            case "and" | "or" as operator:
                return _fold(operator if value else DUAL[operator], [self.convert(part, value) for part in parts])
            case "until":
                return ("until" if value else "release", self.convert(parts[0], value), self.convert(parts[1], value))
            case "always" | "eventually" as operator:
                part = self.convert(parts[0], value)
                return ("until", TRUE, part) if (operator == "eventually") is value else ("release", FALSE, part)
            case "is":
                raise InternalError("a condition was not recognized as a state formula")
            case _:
                assert_never(formula.operator)


def _fold(operator: str, terms: Sequence[NnfFormula]) -> NnfFormula:
    result, *rest = terms
    for term in rest:
        result = (operator, result, term)
    return result


def _negate_literal(literal: NnfFormula) -> NnfFormula:
    return ("state", literal[1], not literal[2])


class _TableauBranch(NamedTuple):
    """One branch of a tableau expansion: the literals that the current state must satisfy, the obligations for the next
    state, and the `until` formulas that were postponed."""

    literals: frozenset[NnfFormula]
    next: frozenset[NnfFormula]
    postponed: frozenset[NnfFormula]


def _expand_tableau(terms: frozenset[NnfFormula]) -> frozenset[_TableauBranch]:
    """Expand formulas into tableau branches that are as disjoint as possible, dropping subsumed branches."""
    empty: frozenset[NnfFormula] = frozenset()
    leaves, todo = set[_TableauBranch](), [(tuple(sorted(terms)), empty, _TableauBranch(empty, empty, empty))]
    while todo:
        if len(leaves) + len(todo) > MAX_BRANCHES:
            raise AutomatonTooLarge
        pending, done, branch = todo.pop()
        if not pending:
            if not any(_negate_literal(literal) in branch.literals for literal in branch.literals):
                leaves.add(branch._replace(next=_drop_implied_obligations(branch.next)))
            continue
        term, rest = pending[0], pending[1:]
        if term in done or term == TRUE:
            todo.append((rest, done, branch))
            continue
        done = done | {term}
        match term:
            case ("state", _, _):
                todo.append((rest, done, branch._replace(literals=branch.literals | {term})))
            case ("and", left, right):
                todo.append(((left, right, *rest), done, branch))
            case ("or", left, right):
                first, second = (left, right) if left[0] == "state" else (right, left)
                todo.append(((first, *rest), done, branch))
                todo.append(((*_else_literals(first), second, *rest), done, branch))
            case ("until", condition, goal):
                deferred = branch._replace(next=branch.next | {term}, postponed=branch.postponed | {term})
                todo.append(((goal, *rest), done, branch))
                todo.append(((*_else_literals(goal), condition, *rest), done, deferred))
            case ("release", stop, hold):
                todo.append(((stop, hold, *rest), done, branch))
                todo.append(((*_else_literals(stop), hold, *rest), done, branch._replace(next=branch.next | {term})))
            case ("false",):
                # This branch is unsatisfiable.
                pass
            case _:
                raise InternalError(f"unknown term in a temporal formula: {term!r}")
    return frozenset(leaf for leaf in leaves if not any(other != leaf and _subsumes(other, leaf) for other in leaves))


def _else_literals(first: NnfFormula) -> tuple[NnfFormula, ...]:
    """Return the negation of `first` if it is a literal. Assuming it in the other tableau branch avoids overlap."""
    return (_negate_literal(first),) if first[0] == "state" else ()


def _subsumes(branch: _TableauBranch, other: _TableauBranch) -> bool:
    return all(a <= b for a, b in zip(branch, other, strict=True))


def _drop_implied_obligations(terms: frozenset[NnfFormula]) -> frozenset[NnfFormula]:
    """Remove the obligations that others imply: `always f` already requires f."""
    implied = {part for term in terms if term[0] == "release" and term[1] == FALSE for part in _conjuncts(term[2])}
    return terms - implied


def _conjuncts(term: NnfFormula) -> list[NnfFormula]:
    return [term, *_conjuncts(term[1]), *_conjuncts(term[2])] if term[0] == "and" else [term]


def build_automaton(formula: Formula, *, value: bool = False) -> BuchiAutomaton:
    """Build an automaton for the executions on which `formula` has `value`. Raises AutomatonTooLarge."""
    nnf = _NnfConverter()
    start = _expand_tableau(frozenset({nnf.convert(formula, value)}))
    numbers: dict[frozenset[_TableauBranch], int] = {}
    states: dict[frozenset[NnfFormula], int] = {}
    todo = [branch.next for branch in _sorted_branches(start)]
    while todo:
        obligations = todo.pop()
        if obligations not in states:
            branches = _expand_tableau(obligations)
            states[obligations] = numbers.setdefault(branches, len(numbers))
            todo += [branch.next for branch in _sorted_branches(branches)]
    untils = sorted({term for row in (start, *numbers) for branch in row for term in branch.postponed})
    if len(untils) > MAX_ACCEPTANCE_SETS:
        raise AutomatonTooLarge

    def to_edges(branches: frozenset[_TableauBranch]) -> tuple[BuchiEdge, ...]:
        row = [
            BuchiEdge(
                tuple(sorted((number, value) for _, number, value in branch.literals)),
                states[branch.next],
                sum(1 << number for number, term in enumerate(untils) if term not in branch.postponed),
            )
            for branch in branches
        ]
        return tuple(sorted(row))

    edges, mask = tuple(to_edges(row) for row in numbers), (1 << len(untils)) - 1
    universal = tuple(row == (BuchiEdge((), state, mask),) for state, row in enumerate(edges))
    return BuchiAutomaton(tuple(nnf.atoms), to_edges(start), edges, mask, _accepting_sccs(edges, mask), universal)


def _sorted_branches(branches: frozenset[_TableauBranch]) -> list[_TableauBranch]:
    """Sort branches deterministically, because set order differs between processes."""
    return sorted(branches, key=lambda branch: [sorted(part) for part in branch])


def _accepting_sccs(transitions: tuple[tuple[BuchiEdge, ...], ...], mask: int) -> tuple[bool, ...]:
    """Return for each state whether its SCC has a cycle that visits every acceptance set."""
    reached = [{edge.target for edge in row} for row in transitions]
    for _ in transitions:
        reached = [targets.union(*(reached[other] for other in targets)) for targets in reached]
    accepting = []
    for state, row in enumerate(reached):
        scc = {other for other in row if state in reached[other]}
        visited = 0
        for other in scc:
            for edge in transitions[other]:
                visited |= edge.acceptance if edge.target in scc else 0
        accepting.append(bool(scc) and visited & mask == mask)
    return tuple(accepting)
