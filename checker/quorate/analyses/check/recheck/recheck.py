"""The comparison of a search's result with plain Python: of all its states if they are few, and else of a sample."""

import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import pairwise

from quorate.analyses.check.recheck.budget import CALL_COST, OutOfWork, RecheckBudget
from quorate.analyses.check.recheck.sampling import SearchView, StateComparison, disagree
from quorate.analyses.check.recheck.state_space import LazyStateSpace, NoInitialStates
from quorate.analyses.check.recheck.violations import SafetyClaims
from quorate.data.results import CheckResult
from quorate.data.search_statistics import Recheck
from quorate.data.trace import LONG_RUN
from quorate.data.verdict import Holds, HoldsWithinBounds, Violated, stopping_actions
from quorate.execution.conditions import ConditionError
from quorate.host.deadline import DeadlineExceeded
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.transform.generated_steps import with_lock_cycle_check

DEFAULT_WORK = 50_000
"""The work budget of a recheck."""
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
) -> CheckResult:
    """Return a result with its `recheck`. Raises InternalError if plain Python differs from the search.

    `is_partial` means that the search ended early.
    """
    start = time.perf_counter()
    run = _RecheckRun(model, selected, result, is_partial, budget, search)
    is_complete = False
    try:
        with budget.deadline.activate():
            run.confirm_counterexamples()
            if not run.has_claims:
                return result
            if run.confirm_safety():
                run.confirm_liveness()
                is_complete = True
    except OutOfWork, NoInitialStates:
        pass
    except DeadlineExceeded:
        budget.is_cut_short = True
    except ConditionError as error:
        # A constraint or a temporal condition has no value.
        disagree(error.message)
    seconds = time.perf_counter() - start
    compared = len(run.comparison.compared)
    skipped = run.space.interpreter.runs_beyond_python
    outcome = Recheck(is_complete and not skipped, seconds, budget.is_cut_short, compared, skipped=skipped)
    return replace(result, recheck=outcome)


class _RecheckRun:
    def __init__(
        self,
        model: Model,
        selected: Sequence[Property],
        result: CheckResult,
        is_partial: bool,
        budget: RecheckBudget,
        search: SearchView | None,
    ) -> None:
        self.result = result
        self.counted = result.counted
        self.is_partial = is_partial
        self.budget = budget
        self.selected = selected
        passed = [item for item in result.properties if isinstance(item.verdict, Holds | HoldsWithinBounds)]
        # The witness of a reachability property has been replayed already.
        names = {item.name for item in passed if item.kind != "reachable"}
        self.claimed = [prop for prop in selected if prop.name in names]
        self.temporal = [prop for prop in self.claimed if prop.is_temporal]
        self.has_claims = bool(self.claimed) or not (is_partial or self.counted == "reduced states")
        has_no_deadlock = any(item.kind == "deadlock" for item in passed)
        safety = tuple(prop for prop in self.claimed if not prop.is_temporal)
        may_fail = self.counted == "reduced states" or any(item.kind == "fault" for item in result.properties)
        claims = SafetyClaims(
            with_lock_cycle_check(model, safety, deadlock=has_no_deadlock), has_no_deadlock, not may_fail
        )
        self.space = LazyStateSpace(model, budget, with_fairness=bool(self.temporal))
        self.comparison = StateComparison(self.space, claims, search)

    def confirm_counterexamples(self) -> None:
        """Take the steps of each counterexample."""
        verdicts = (item.verdict for item in self.result.properties)
        for trace in (verdict.trace for verdict in verdicts if isinstance(verdict, Violated)):
            states = []
            for step in trace.steps:
                # Ctrl-C must not lose a counterexample, so it only cuts the recheck of a long one short.
                if len(trace) > LONG_RUN and self.budget.deadline.is_over():
                    raise DeadlineExceeded
                states.append(self.space.interpreter.state_from_data(step.state))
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
            disagree(violation)
        for total, state in enumerate(space.reachable(), 1):
            self.comparison.check(state)
            if pruned is None and (space.successors(state).pruned or space.successors(state).postponed):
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
        if has_other_bounds:
            disagree("a bound prunes a step", pruned)
        if has_other_count:
            disagree(f"there are {total:,} states, not {distinct:,}")

    def confirm_liveness(self) -> None:
        for prop in self.temporal:
            # Imported lazily because most checks have no temporal property.
            from quorate.analyses.check.recheck.temporal import temporal_property_holds

            reported = self.result.properties[prop.name]
            assumed = {fair.action for fair in reported.fairness}
            if not temporal_property_holds(self.space, prop, assumed, stopping_actions(reported.verdict)):
                disagree(f"{prop.name} does not hold")
