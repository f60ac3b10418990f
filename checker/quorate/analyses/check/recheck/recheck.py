"""The comparison of a search's result with plain Python: of all its states if they are few, and else of a sample."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import pairwise

from quorate.analyses.check.recheck.budget import CALL_COST, OutOfWork, RecheckBudget
from quorate.analyses.check.recheck.sampling import SearchView, StateComparison, ViolationFound, disagree
from quorate.analyses.check.recheck.state_space import LazyStateSpace, NoInitialStates
from quorate.analyses.check.recheck.violations import PlainViolation, SafetyClaims, counterexample
from quorate.data.reasons.inconclusive import StoppedAtViolation
from quorate.data.reasons.vacuous import NeverReached
from quorate.data.results import CheckResult, PropertyResult, PropertyResults, Recheck, fault_result
from quorate.data.trace import Trace
from quorate.data.verdict import (
    Holds,
    HoldsWithinBounds,
    Inconclusive,
    Vacuous,
    Violated,
    stopping_actions,
    worst_verdict,
)
from quorate.execution.conditions import ConditionError
from quorate.host.deadline import DeadlineExceeded
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.transform.generated_steps import NO_LOCK_CYCLE, with_lock_cycle_check

DEFAULT_WORK = 50_000
"""The work budget of a recheck."""
WARNED_WORK = 10 * DEFAULT_WORK
"""The budget if a warning says that compiled code may differ from Python."""
AUDIT_WORK = 100 * DEFAULT_WORK
SAMPLE_WORK = DEFAULT_WORK // 7
"""The part of the default budget that goes into a sample."""
FORECAST_SHARE = 0.7
"""The share of the average cost so far that later states are assumed to need."""
STEPS_PER_COVERING_LEVEL = 4
"""The typical number of steps that a covering search takes at once."""


def recheck(
    model: Model,
    selected: Sequence[Property],
    result: CheckResult,
    budget: RecheckBudget,
    *,
    search: SearchView | None = None,
    is_partial: bool = False,
    warned: Collection[str] = (),
    find_lasso: Callable[[Property], Trace | None] = lambda prop: None,
) -> CheckResult:
    """Return a result with its `recheck`, and with any violation that only plain Python has.

    `is_partial` means that the search ended early. `warned` names the actions that may differ from compiled code.
    `find_lasso` returns the counterexample in plain Python of a temporal property. Raises InternalError for a
    difference that no warning explains.
    """
    start = time.perf_counter()
    run = _RecheckRun(model, selected, result, is_partial, budget, search, warned)
    is_complete = False
    violation: Trace | None = None
    unreached: list[str] = []
    try:
        with budget.deadline.activate():
            run.confirm_counterexamples()
            if not run.has_claims:
                return result
            if run.confirm_safety():
                run.confirm_liveness()
                unreached = run.unreached_goals()
                is_complete = True
    except (OutOfWork, NoInitialStates):
        pass
    except DeadlineExceeded:
        budget.is_cut_short = True
    except ConditionError as error:
        # A constraint or a temporal condition has no value.
        if not warned:
            disagree(error.message)
        run.comparison.differing.update(warned)
    except ViolationFound as found:
        violation = _confirmed_counterexample(model, run.space, found.violation)
    except _LivenessViolated as found:
        violation = (find_lasso(found.prop) if warned else None) or disagree(f"{found.prop.name} does not hold")
    comparison = run.comparison
    seconds = time.perf_counter() - start
    # The recheck stops at a violation, often before it has compared the step that causes it.
    differing = tuple(sorted(comparison.differing or (warned if violation or unreached else ())))
    skipped = run.space.interpreter.runs_beyond_python
    outcome = Recheck(
        is_complete and not skipped, seconds, budget.is_cut_short, len(comparison.compared), differing, skipped
    )
    result = _with_unreached(result, unreached) if violation is None else _with_violation(result, violation)
    return replace(result, recheck=outcome)


class _LivenessViolated(Exception):  # noqa: N818 - control flow, not an error
    def __init__(self, prop: Property) -> None:
        super().__init__(prop.name)
        self.prop = prop


class _RecheckRun:
    def __init__(
        self,
        model: Model,
        selected: Sequence[Property],
        result: CheckResult,
        is_partial: bool,
        budget: RecheckBudget,
        search: SearchView | None,
        warned: Collection[str],
    ) -> None:
        self.result = result
        self.counted = result.counted
        self.is_partial = is_partial
        self.budget = budget
        self.warned = warned
        self.selected = selected
        # A step that only plain Python takes can also violate a property that the search could not exercise.
        passing = (Holds, HoldsWithinBounds, Vacuous) if warned else (Holds, HoldsWithinBounds)
        passed = [item for item in result.properties if isinstance(item.verdict, passing)]
        # The witness of a reachability property has been replayed already, with the copies of compiled code.
        self.goals = {item.name for item in passed if item.kind == "reachable" and item.witness is not None and warned}
        names = {item.name for item in passed if item.kind != "reachable"}
        self.claimed = [prop for prop in selected if prop.name in names]
        abstract = {name: other._object_findings for name, other in model._object_findings.abstract_models.items()}
        self.warned_refinements = {name: item.warned_actions for name, item in abstract.items() if item.warned_actions}
        self.temporal = [prop for prop in self.claimed if prop.is_temporal and prop.name not in self.warned_refinements]
        self.has_claims = bool(self.claimed) or not (is_partial or self.counted == "reduced states")
        has_no_deadlock = any(item.kind == "deadlock" for item in passed)
        safety = tuple(prop for prop in self.claimed if not prop.is_temporal)
        may_fail = self.counted == "reduced states" or any(item.kind == "fault" for item in result.properties)
        claims = SafetyClaims(
            with_lock_cycle_check(model, safety, deadlock=has_no_deadlock), has_no_deadlock, not may_fail
        )
        self.space = LazyStateSpace(model, budget, with_fairness=bool(self.temporal or self.warned_refinements))
        self.comparison = StateComparison(model, self.space, claims, search, warned)

    def confirm_counterexamples(self) -> None:
        """Take the steps of each counterexample. With warnings, the search has already compared them."""
        verdicts = (item.verdict for item in (() if self.warned else self.result.properties))
        for trace in (verdict.trace for verdict in verdicts if isinstance(verdict, Violated)):
            states = [self.space.interpreter.state_from_data(step.state) for step in trace.steps]
            for (old, new), step in zip(pairwise(states), trace.steps[1:], strict=True):
                if not self.space.has_step(old, new, step.action):
                    disagree(f"the counterexample cannot take the step {step.action}", old)
            for prop in self.selected:
                is_subject = prop.is_any_invariant and (prop.name, prop.kind) == (trace.property, trace.kind)
                if is_subject and self.space.holds(prop, *states[-1 - prop.is_step_invariant :]):
                    disagree(f"the counterexample does not violate {prop.name}", states[-1])

    def confirm_safety(self) -> bool:
        """Compare all states if the budget allows it, and otherwise a sample. Return True for the former."""
        if self.is_partial:
            return True
        try:
            states = self.result.states
            self.budget.require(CALL_COST * (states.generated + states.distinct * len(self.claimed)))
            self._compare_all_states()
        except OutOfWork:
            if self.budget.is_cut_short:
                raise
            if self.budget.total <= DEFAULT_WORK:
                self.budget.reduce_to(SAMPLE_WORK)
            with suppress(OutOfWork):
                stride = STEPS_PER_COVERING_LEVEL if self.counted == "covering states" else 1
                self.comparison.sample(stride * self.result.states.depth)
            return False
        return True

    def _compare_all_states(self) -> None:
        space = self.space
        late_bound = space.model._meta.late_bound if self.counted == "some transient states" else None
        distinct = self.result.states.distinct
        units = self.budget.remaining
        total = 0
        transient = 0
        pruned = None
        if (violation := self.comparison.claims.find_initial_violation(space)) is not None:
            raise ViolationFound(violation)
        for total, state in enumerate(space.reachable(), 1):
            self.comparison.check(state)
            if self.warned:
                self.comparison.has_other_steps(state)
            if pruned is None and space.successors(state).pruned:
                pruned = state
            transient += late_bound is not None and late_bound.is_transient(state)
            # Give up as soon as the cost so far shows that the remaining states will not fit.
            average_cost = (units - self.budget.remaining) / total
            self.budget.require(average_cost * (distinct - total) * FORECAST_SHARE)
            if self.counted == "covering states":
                # There is no forecast, and the first levels alone would be a poor sample.
                self.budget.require(SAMPLE_WORK)
        if self.counted == "reduced states":
            return
        has_other_bounds = pruned is not None and not self.result.cuts
        has_other_count = self.counted != "covering states" and not total - transient <= distinct <= total
        if self.warned and (has_other_bounds or has_other_count):
            # The successors of each state have been compared, which leaves the initial states and pruned steps.
            self.comparison.differing = self.comparison.differing or set(self.warned)
        elif has_other_bounds:
            disagree("a bound prunes a step", pruned)
        elif has_other_count:
            disagree(f"there are {total:,} states, not {distinct:,}")

    def unreached_goals(self) -> list[str]:
        """Return the reachability properties that no state of plain Python satisfies. All states must be compared."""
        goals = (prop for prop in self.selected if prop.name in self.goals and not self.is_partial)
        return [goal.name for goal in goals if not any(self.space.holds(goal, s) for s in self.comparison.compared)]

    def confirm_liveness(self) -> None:
        for prop in (*self.temporal, *(prop for prop in self.selected if prop.name in self.warned_refinements)):
            # Imported lazily because most checks have no temporal property.
            from quorate.analyses.check.recheck.temporal import temporal_property_holds

            # The search reports the fairness that it needed, but plain Python may take other steps.
            reported = self.result.properties[prop.name]
            assumed = {fair.action for fair in reported.fairness}
            if self.warned:
                assumed = {spec.name for spec in self.space.model._meta.fairness}
            holds = temporal_property_holds(self.space, prop, assumed, stopping_actions(reported.verdict))
            if prop.name in self.warned_refinements:
                # An abstract model must compile, so no search could find a counterexample that only Python has.
                if holds == isinstance(reported.verdict, Violated):
                    self.comparison.differing |= self.warned_refinements[prop.name]
            elif not holds:
                raise _LivenessViolated(prop)


def _confirmed_counterexample(model: Model, space: LazyStateSpace, violation: PlainViolation) -> Trace:
    """Return the trace of a violation. If it does not depend on shared objects, the search should have found it."""
    # Imported lazily, because most rechecks find nothing.
    from quorate.execution.rerun import replay_trace
    from quorate.execution.rerun_outcome import Still

    if violation.prop is NO_LOCK_CYCLE:
        violation = PlainViolation("deadlock", violation.state)
    trace = counterexample(space, violation)
    if isinstance(replay_trace(model, trace).outcome, Still):
        disagree(str(violation), violation.state)
    return trace


def _with_unreached(result: CheckResult, goals: Collection[str]) -> CheckResult:
    """Return the result of a search in which no state satisfies some reachability properties."""
    if not goals:
        return result
    vacuous = Vacuous(NeverReached(within_bounds=bool(result.cuts)))
    properties = (
        replace(item, verdict=vacuous, witness=None) if item.name in goals else item for item in result.properties
    )
    return replace(result, verdict=worst_verdict((vacuous, result.verdict)), properties=PropertyResults(properties))


def _with_violation(result: CheckResult, trace: Trace) -> CheckResult:
    """Return the result of a search that has stopped at a counterexample."""
    violated = Violated(trace)

    def updated(item: PropertyResult) -> PropertyResult:
        if (item.name, item.kind) == (trace.property, trace.kind) or item.kind == trace.kind == "deadlock":
            return PropertyResult(item.name, item.kind, violated, item.doc)
        if isinstance(item.verdict, Violated | Inconclusive):
            return item
        return PropertyResult(item.name, item.kind, Inconclusive(StoppedAtViolation()), item.doc)

    properties = [*map(updated, result.properties), *([fault_result(trace)] if trace.kind == "fault" else [])]
    return replace(result, verdict=worst_verdict((violated, result.verdict)), properties=PropertyResults(properties))
