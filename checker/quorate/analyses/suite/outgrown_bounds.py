"""The bounds to raise when an edit outgrows a search, as a no-op on election outgrows `max_log = 0`.

Several bounds usually prune a search, and only a larger search shows which of them matters. So a value is suggested
only after the check has passed with it.
"""

import math
import re
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby

from quorate.analyses.suite.checks import SearchCheck
from quorate.analyses.suite.hunt import format_check
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.scheduler import run_checks
from quorate.data.errors import Exit, join_names
from quorate.data.nouns import pluralize
from quorate.data.results import CheckResult
from quorate.data.trace import violation_name
from quorate.data.verdict import HoldsWithinBounds, Inconclusive, Vacuous, describe_stopping, stopping_actions
from quorate.host.deadline import Deadline
from quorate.host.optional_step import OptionalStep
from quorate.language.inspection.active_assumptions import satisfies_assumptions
from quorate.language.inspection.size_parameters import increment_sizes, size_parameters

TOTAL_SECONDS = 300.0
SECONDS_PER_SEARCH = 60.0
MAX_RAISES = 3
"""How often the bounds of one check are raised in a row."""

UNFINISHED = "the search for a larger value did not finish"

type Raises = tuple[tuple[str, int], ...]
"""Bounds with their new values, in the order in which they were raised. A bound can occur several times."""


@dataclass
class _OutgrownCheck:
    """A search that lacks room, and the larger bounds that remain to be tried."""

    outcome: CheckOutcome
    bounds: list[str]
    untried: list[Raises]
    tried: list[dict[str, int]] = field(default_factory=list)
    solution: dict[str, int] | None = None
    side_effects: list[str] = field(default_factory=list)
    """What else changes with the solution, as clauses that follow "it then"."""
    obstacle: str | None = None
    """Why a larger search failed, if not for lack of room."""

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
            limits={**check.limits, "max_time": min(SECONDS_PER_SEARCH, check.limits.get("max_time", math.inf))},
            # With enough room, the search may no longer reach any bound.
            verdict=None if check.verdict == HoldsWithinBounds.name else check.verdict,
            expected_counts={},
        )

    def solve(self, raises: Raises, larger: CheckOutcome) -> None:
        """Record the raises with which the check has passed."""
        check = self.outcome.check
        assert isinstance(check, SearchCheck)
        self.solution = dict(raises)
        self.untried.clear()
        if check.verdict not in (None, larger.verdict):
            self.side_effects.append(f'needs verdict = "{larger.verdict}"')
        if check.expected_counts:
            self.side_effects.append(f"needs new expected counts ({', '.join(check.expected_counts)})")
        self.side_effects += [f'departs from the rule "{departure.rule}"' for departure in larger.departures]


class BoundAdviser:
    """The larger searches after one run. `notes` summarizes their advice, and `bugs` has any violation found."""

    def __init__(self, workers: int, interrupted: Callable[[], bool], on_progress: Callable[[str], None]) -> None:
        self.workers = workers
        self.on_progress = on_progress
        self.notes: list[str] = []
        self.bugs: list[CheckOutcome] = []
        self._deadline = Deadline(TOTAL_SECONDS, interrupted)
        self._helpful: set[str] = set()
        self._expected_violations: set[Hashable] = set()

    def advise(self, outcomes: Sequence[CheckOutcome]) -> tuple[CheckOutcome, ...]:
        """Return the outcomes, with the advice added to the problems of each outgrown search."""
        if any(outcome.is_unexpected_violation for outcome in outcomes):
            return tuple(outcomes)
        outgrown: list[_OutgrownCheck] = []
        with OptionalStep("the search for larger bounds failed", self.notes.append):
            outgrown += _outgrown_checks(outcomes)
            expected = (outcome for outcome in outcomes if outgrown and outcome.is_expected_violation)
            self._expected_violations = set(map(_violation, expected)) - {None}
            # A check that only one bound pruned shows which bound to try first in the others.
            outgrown.sort(key=lambda check: len(check.bounds))
            for _, group in groupby(outgrown, key=lambda check: len(check.bounds)):
                self._try_larger_bounds(list(group))
        if self.bugs:
            return tuple(outcomes)
        self.notes += _summarize(outgrown)
        advice = {id(check.outcome): (_describe(check),) for check in outgrown if check.outcome.problems}
        return tuple(replace(item, problems=item.problems + advice.get(id(item), ())) for item in outcomes)

    def _should_stop(self) -> bool:
        return self._deadline.is_over() or bool(self.bugs)

    def _try_larger_bounds(self, checks: Sequence[_OutgrownCheck]) -> None:
        """Run one larger search per check at a time, until each check passes or has none left."""
        while not self._should_stop():
            attempts = [(check, check.next_raises(self._helpful)) for check in checks if check.untried]
            if not attempts:
                return
            searches = [check.enlarged(raises) for check, raises in attempts]
            self.on_progress(f"trying larger bounds in {pluralize(len(searches), 'check')}")
            for outcome in run_checks(searches, self.workers, self._should_stop):
                for search, (check, raises) in zip(searches, attempts, strict=True):
                    if search == outcome.check:
                        self._record(check, raises, outcome)

    def _record(self, check: _OutgrownCheck, raises: Raises, outcome: CheckOutcome) -> None:
        if self.bugs:
            return
        values = _describe_values(dict(raises))
        if _violation(outcome) in self._expected_violations:
            # A suite may keep a bound low because it knows of a violation beyond it.
            check.obstacle = f"with {values}, it has the violation that another check expects"
        elif outcome.exit_code == Exit.MODEL_FAULT:
            # The usual cause is a type whose size does not follow the bound.
            check.obstacle = f"with {values}, the model has a runtime error"
        elif outcome.is_unexpected_violation:
            search = replace(check.enlarged(raises), title="", limits=check.outcome.check.limits)
            self.bugs.append(replace(outcome, check=search, check_to_add=format_check(search)))
        elif not outcome.problems and _stopping(outcome).isdisjoint(_newly_stopping(check.outcome)):
            check.solve(raises, outcome)
            self._helpful.update(dict(raises))
        elif not outcome.has_run or _has_reached_limit(outcome):
            check.obstacle = UNFINISHED
        elif len(raises) < MAX_RAISES:
            larger = _larger_bounds(replace(outcome, lost=check.outcome.lost))
            further = [(*raises, bound) for bound in larger.items()]
            check.untried += [other for other in further if dict(other) not in check.tried]


def _violation(outcome: CheckOutcome) -> Hashable:
    """Identify the violation of an outcome, regardless of its bounds. Return None if it has no counterexample."""
    check, trace = outcome.check, outcome.counterexample
    if trace is None or not isinstance(check, SearchCheck):
        return None
    meta = check.load_instance()._meta
    values = [meta.parameter_values[name] for name, param in meta.parameters().items() if not param.is_bound]
    return check.spec, str(check.faults), *values, violation_name(trace)


def _has_reached_limit(outcome: CheckOutcome) -> bool:
    verdict = outcome.result.verdict if isinstance(outcome.result, CheckResult) else None
    return isinstance(verdict, Inconclusive) and verdict.cause != "other"


def _stopping(outcome: CheckOutcome) -> set[tuple[str, str]]:
    """Return each property with each action that it assumes to stop at its bound."""
    return {(item.name, action) for item in outcome.properties for action in stopping_actions(item.verdict)}


def _newly_stopping(outcome: CheckOutcome) -> set[tuple[str, str]]:
    """Return the part of `_stopping` that the baseline did not assume."""
    losses = {(loss.subject, loss.change.removeprefix("now assumes ")) for loss in outcome.lost}
    return {(name, action) for name, action in _stopping(outcome) if (name, describe_stopping([action])) in losses}


def _outgrown_checks(outcomes: Sequence[CheckOutcome]) -> Iterator[_OutgrownCheck]:
    for outcome in outcomes:
        if larger := _larger_bounds(outcome):
            yield _OutgrownCheck(outcome, list(larger), [(bound,) for bound in larger.items()])


def _larger_bounds(outcome: CheckOutcome) -> dict[str, int]:
    """Return the next value of each `Bound` that pruned a search, if the search may have failed for that reason."""
    result, check = outcome.result, outcome.check
    if not isinstance(check, SearchCheck) or not isinstance(result, CheckResult) or not check.expects_to_hold:
        return {}
    is_open_at_bound = isinstance(result.verdict, Inconclusive) and result.verdict.cause == "other"
    is_open_at_bound |= bool(_newly_stopping(outcome))
    if not result.cuts or not outcome.has_run or not (is_open_at_bound or isinstance(result.verdict, Vacuous)):
        return {}
    model = check.load_instance()
    # Raising any other parameter would change the protocol, as when servers outgrow a fixed quorum.
    bounds = {name: param for name, param in model._meta.parameters().items() if param.is_bound}
    pruning: set[str] = set()
    for cut in result.cuts:
        # A condition may read its bound through a helper or a local variable.
        pruning |= bounds.keys() & re.findall(r"\w+", cut.condition) or bounds.keys()
    larger = {}
    for name, value in increment_sizes(size_parameters(model, bounds)).items():
        # Liveness needs room for every execution to finish, and spare room adds no states.
        doubled = max(2 * (value - 1), value)
        candidates = [min(doubled, bounds[name].maximum or doubled), value] if is_open_at_bound else [value]
        valid = [candidate for candidate in candidates if satisfies_assumptions(model, {name: candidate})]
        if name in pruning and valid:
            larger[name] = valid[0]
    return {name: larger[name] for name in sorted(larger, key=larger.__getitem__)}


def _describe(check: _OutgrownCheck) -> str:
    if check.solution is not None:
        raises = join_names([f"{name} to {value}" for name, value in check.solution.items()])
        side_effects = f"; it then {join_names(check.side_effects)}" if check.side_effects else ""
        return f"the check passes if you raise {raises}{side_effects}"
    if check.obstacle or check.untried:
        return f"the search was pruned; {check.obstacle or UNFINISHED}"
    return f"the search was pruned, and raising {join_names(check.bounds)} did not help"


def _describe_values(bounds: Mapping[str, int]) -> str:
    return ", ".join(f"{name} = {value}" for name, value in bounds.items())


def _summarize(checks: Sequence[_OutgrownCheck]) -> Iterator[str]:
    """Yield one note for each setting that checks need, and one for each check that needs more."""
    labels = defaultdict(list)
    for check in checks:
        if check.solution is None or check.side_effects:
            yield f"{check.outcome.check.label}: {_describe(check)}"
        else:
            labels[tuple(sorted(check.solution.items()))].append(f'"{check.outcome.check.label}"')
    for solution in sorted(labels):
        settings = _describe_values(dict(solution))
        yield f"the edit needs a larger bound: set {settings} in {join_names(labels[solution])}"
