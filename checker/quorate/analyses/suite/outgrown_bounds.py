"""The bounds to raise when an edit outgrows a search, as a no-op on election outgrows `max_log = 0`.

Several bounds usually prune a search, and only a larger search shows which of them matters. So a value is suggested
only after the check has passed with it.
"""

from __future__ import annotations

import re
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby
from typing import TypeAlias

from quorate.analyses.suite.checks import SearchCheck
from quorate.analyses.suite.hunt import format_check
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.scheduler import run_checks
from quorate.data.errors import join_names
from quorate.data.optional_step import OptionalStep
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Vacuous
from quorate.language.params import increment_parameters

TOTAL_SECONDS = 300.0
SECONDS_PER_SEARCH = 60.0
MAX_RAISES = 3
"""How often the bounds of one check are raised in a row."""

Raises: TypeAlias = tuple[tuple[str, int], ...]
"""Bounds with their new values, in the order in which they were raised. A bound can occur several times."""


@dataclass
class _OutgrownCheck:
    """A search that lacks room, and the larger bounds that remain to be tried."""

    outcome: CheckOutcome
    bounds: list[str]
    untried: list[Raises]
    tried: list[dict[str, int]] = field(default_factory=list)
    solution: dict[str, int] | None = None

    def next_raises(self, helpful: set[str]) -> Raises:
        """Return the fewest raises, preferring the bounds that have helped other checks."""
        raises = min(self.untried, key=lambda raises: (sum(name not in helpful for name, _ in raises), len(raises)))
        self.tried.append(dict(raises))
        self.untried = [other for other in self.untried if dict(other) not in self.tried]
        return raises

    def enlarged(self, raises: Raises) -> SearchCheck:
        check = self.outcome.check
        assert isinstance(check, SearchCheck)
        return replace(
            check,
            parameters={**check.parameters, **{name: str(value) for name, value in raises}},
            limits={"max_time": SECONDS_PER_SEARCH, **check.limits},
            expected_counts={},
        )


class BoundAdviser:
    """The larger searches after one run. `notes` summarizes their advice, and `bugs` has any violation found."""

    def __init__(self, workers: int, interrupted: Callable[[], bool]) -> None:
        self.workers = workers
        self.interrupted = interrupted
        self.notes: list[str] = []
        self.bugs: list[CheckOutcome] = []
        self._deadline = time.monotonic() + TOTAL_SECONDS
        self._helpful: set[str] = set()

    def advise(self, outcomes: Sequence[CheckOutcome]) -> tuple[CheckOutcome, ...]:
        """Return the outcomes, with the advice added to the problems of each outgrown search."""
        if any(outcome.is_unexpected_violation for outcome in outcomes):
            return tuple(outcomes)
        outgrown: list[_OutgrownCheck] = []
        with OptionalStep("the search for larger bounds failed", self.notes.append):
            outgrown += _outgrown_checks(outcomes)
            # A check that only one bound pruned shows which bound to try first in the others.
            outgrown.sort(key=lambda check: len(check.bounds))
            for _, group in groupby(outgrown, key=lambda check: len(check.bounds)):
                self._try_larger_bounds(list(group))
        if self.bugs:
            return tuple(outcomes)
        self.notes += _summarize(outgrown)
        advice = {id(check.outcome): (_describe(check),) for check in outgrown}
        return tuple(replace(item, problems=item.problems + advice.get(id(item), ())) for item in outcomes)

    def _should_stop(self) -> bool:
        return self.interrupted() or bool(self.bugs) or time.monotonic() > self._deadline

    def _try_larger_bounds(self, checks: Sequence[_OutgrownCheck]) -> None:
        """Run one larger search per check at a time, until each check passes or has none left."""
        while not self._should_stop():
            attempts = [(check, check.next_raises(self._helpful)) for check in checks if check.untried]
            if not attempts:
                return
            searches = [check.enlarged(raises) for check, raises in attempts]
            for outcome in run_checks(searches, self.workers, self._should_stop):
                for search, (check, raises) in zip(searches, attempts, strict=True):
                    if search == outcome.check:
                        self._record(check, raises, outcome)

    def _record(self, check: _OutgrownCheck, raises: Raises, outcome: CheckOutcome) -> None:
        if self.bugs:
            return
        if outcome.is_unexpected_violation:
            search = replace(check.enlarged(raises), title="", limits=check.outcome.check.limits)
            self.bugs.append(replace(outcome, check=search, check_to_add=format_check(search)))
        elif not outcome.problems:
            check.solution = dict(raises)
            check.untried.clear()
            self._helpful.update(check.solution)
        elif len(raises) < MAX_RAISES:
            further = [(*raises, bound) for bound in _larger_bounds(outcome).items()]
            check.untried += [other for other in further if dict(other) not in check.tried]


def _outgrown_checks(outcomes: Sequence[CheckOutcome]) -> Iterator[_OutgrownCheck]:
    for outcome in outcomes:
        if larger := _larger_bounds(outcome):
            yield _OutgrownCheck(outcome, list(larger), [(bound,) for bound in larger.items()])


def _larger_bounds(outcome: CheckOutcome) -> dict[str, int]:
    """Return the next value of each parameter that pruned a search, if the search may have failed for that reason."""
    result, check = outcome.result, outcome.check
    if not isinstance(check, SearchCheck) or not isinstance(result, CheckResult) or not check.expects_to_hold:
        return {}
    is_open_at_bound = isinstance(result.verdict, Inconclusive) and result.verdict.cause == "other"
    if not result.cuts or not outcome.has_run or not (is_open_at_bound or isinstance(result.verdict, Vacuous)):
        return {}
    meta = check.load_instance()._meta
    declared = meta.parameters()
    larger = increment_parameters(declared, meta.parameter_values)
    mentioned = {word for cut in result.cuts for word in re.findall(r"\w+", cut.condition)}
    # A condition may read its bound through a helper or a local variable.
    names = [name for name in larger if name in mentioned] or [name for name in larger if declared[name].is_bound]
    if is_open_at_bound:
        # Liveness needs room for every execution to finish, and spare room adds no states.
        for name in names:
            doubled = max(2 * (larger[name] - 1), larger[name])
            larger[name] = min(doubled, declared[name].maximum or doubled)
    return {name: larger[name] for name in sorted(names, key=larger.__getitem__)}


def _describe(check: _OutgrownCheck) -> str:
    if check.solution is None:
        return f"pruned by {join_names(check.bounds)}; no larger value is known to pass"
    return "the check passes if you raise " + join_names([f"{name} to {n}" for name, n in check.solution.items()])


def _summarize(checks: Sequence[_OutgrownCheck]) -> Iterator[str]:
    """Yield one note for each setting that checks need, and one for each check that still fails."""
    labels = defaultdict(list)
    for check in checks:
        if check.solution is None:
            yield f"{check.outcome.check.label}: {_describe(check)}"
        else:
            labels[tuple(sorted(check.solution.items()))].append(f'"{check.outcome.check.label}"')
    for solution in sorted(labels):
        settings = ", ".join(f"{name} = {value}" for name, value in solution)
        yield f"the edit needs a larger bound: set {settings} in {join_names(labels[solution])}"
