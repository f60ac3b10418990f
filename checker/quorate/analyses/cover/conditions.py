"""The condition coverage of a search that does not take every step, from two bounds on the outcomes of the model.

An outcome is *taken* if a run of the model is known to have it, and *possible* unless the search has ruled it out. A
condition is decided if the bounds agree on both of its outcomes.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence, Set
from typing import Any

from quorate.codegen.coverage import condition_sites, decode_coverage, plan_coverage
from quorate.compiler import ir
from quorate.compiler.stubs import InterpretedAction
from quorate.data.errors import Span
from quorate.data.search_statistics import Covered
from quorate.search.cover.local_search import LocalSearch
from quorate.search.symmetry.static_check import order_dependent_code
from quorate.search.verdicts import condition_coverage, coverage_point

type Point = tuple[str, Span]
type Outcome = tuple[Point, bool]


def outcomes_in(system: ir.System, words: Sequence[int]) -> set[Outcome]:
    """Return the outcomes of the actions' conditions that are set in some coverage words of a system."""
    outcomes = set()
    for site, was_true, was_false in decode_coverage(plan_coverage(system)[: len(system.actions)], list(words)):
        point = coverage_point(system.sites[site])
        outcomes |= {(point, value) for value, is_set in ((True, was_true), (False, was_false)) if is_set}
    return outcomes


def outcome_bounds(search: LocalSearch[Any], walked: set[Outcome]) -> tuple[set[Outcome], set[Outcome]]:
    """Return the taken and the possible outcomes of a complete search. Real runs have had the `walked` ones."""
    system = search.layout.plan.system
    taken, possible = (outcomes_in(system, words) for words in search.coverage_bounds())
    # The search expands one of several symmetric states, and the others may evaluate this code differently.
    actions = system.actions if search.nodes else ()
    unordered = [code for action in actions for code in order_dependent_code(action, system, search.nodes)]
    # A budget may run out only when the actor that would notice is frozen.
    budgets = search.layout.rounds.budgets if search.layout.rounds else ()
    unknown = _both_outcomes(_points(system, (*unordered, *(budget.guards for budget in budgets))))
    if any(isinstance(action, InterpretedAction) for action in system.actions):
        # Code in CPython sets no bits, and may call the same helpers as compiled code.
        possible = _both_outcomes(_points(system, system.actions))
    return walked | (taken - unknown), possible | unknown


def omitted_outcomes(declared: ir.System, searched: ir.System) -> set[Outcome]:
    """Return the outcomes of the conditions that the searched system has in fewer places than the declared one."""
    return _both_outcomes(Counter(_points(declared, declared.actions)) - Counter(_points(searched, searched.actions)))


def decide_coverage(
    system: ir.System, taken: Set[Outcome], possible: Set[Outcome]
) -> tuple[tuple[Covered, ...], tuple[Covered, ...]]:
    """Return the records of the decided conditions, and those of the others with only their taken outcomes."""
    plans = plan_coverage(system)[: len(system.actions)]
    points = {site: coverage_point(system.sites[site]) for plan in plans for site in plan.sites}
    bits = ((site, (point, True) in taken, (point, False) in taken) for site, point in points.items())
    undecided = {point for point, _ in possible - taken}
    records = condition_coverage(system, bits)
    decided = tuple(record for record in records if (record.kind, record.span) not in undecided)
    return decided, tuple(record for record in records if record not in decided)


def _points(system: ir.System, code: Any) -> Iterator[Point]:
    return (coverage_point(system.sites[site]) for kind, site in condition_sites(code) if kind != "quantifier")


def _both_outcomes(points: Iterable[Point]) -> set[Outcome]:
    return {(point, value) for point in points for value in (True, False)}
