"""The comparison of a search's result with an exploration by the interpreter."""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Literal, NoReturn

from quorate.analyses.check.recheck.budget import CALL_COST, OutOfWork, RecheckBudget
from quorate.analyses.check.recheck.state_space import LazyStateSpace
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.data.results import CheckResult, Recheck
from quorate.data.verdict import Holds, HoldsWithinBounds
from quorate.execution.conditions import ConditionError
from quorate.host.deadline import DeadlineExceeded
from quorate.language.generated_steps import with_lock_cycle_check
from quorate.language.model import Model
from quorate.language.processes.declarations import DONE, ProcessLabel
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.types import MapValue

DEFAULT_WORK = 50_000
"""The budget of a recheck: about 0.2 seconds."""
AUDIT_WORK = 100 * DEFAULT_WORK
FORECAST_SHARE = 0.7
"""The share of the average cost so far that later states are assumed to need."""

Counted = Literal["all states", "some transient states", "reduced states", "a part"]
"""What the count of a search includes. Only the last is the count of an incomplete search."""


def recheck(
    model: Model, selected: Sequence[Property], result: CheckResult, counted: Counted, budget: RecheckBudget
) -> Recheck | None:
    """Confirm the properties that hold in `result`, and its state count. Return None if it claims neither.

    Raises InternalError if the interpreter disagrees.
    """
    start = time.perf_counter()
    holding = {item.name for item in result.properties if isinstance(item.verdict, Holds | HoldsWithinBounds)}
    # The witness of a reachability property has been replayed already.
    claimed = [prop for prop in selected if prop.name in holding and prop.kind != "reachable"]
    if counted in ("a part", "reduced states") and not claimed:
        return None
    try:
        budget.require(CALL_COST * (result.states.generated + result.states.distinct * len(claimed)))
        space = LazyStateSpace(model, budget, with_fairness=any(prop.is_temporal for prop in claimed))
        with budget.deadline.activate():
            if counted != "a part":
                _confirm_safety(space, claimed, result, counted)
            _confirm_liveness(space, [prop for prop in claimed if prop.is_temporal], result)
    except (OutOfWork, DeadlineExceeded) as stop:
        is_cut_short = budget.is_cut_short or isinstance(stop, DeadlineExceeded)
        return Recheck(is_complete=False, seconds=time.perf_counter() - start, is_cut_short=is_cut_short)
    except ConditionError as error:
        _disagree(error.message)
    return Recheck(is_complete=True, seconds=time.perf_counter() - start)


def _confirm_safety(space: LazyStateSpace, claimed: Sequence[Property], result: CheckResult, counted: Counted) -> None:
    passed = [item for item in result.properties if isinstance(item.verdict, Holds | HoldsWithinBounds)]
    has_no_deadlock = any(item.kind == "deadlock" for item in passed)
    conditions = with_lock_cycle_check(space.model, tuple(claimed), deadlock=has_no_deadlock)
    is_reduced = counted == "reduced states"
    may_fail = is_reduced or any(item.kind == "fault" for item in result.properties)
    late_bound = space.model._meta.late_bound if counted == "some transient states" else None
    distinct = result.states.distinct
    units = space.budget.remaining
    total = 0
    transient = 0
    for total, state in enumerate(space.reachable(), 1):
        successors = space.successors(state)
        is_transient = late_bound is not None and late_bound.is_transient(state)
        # In a transient state, the search need not try the steps that `late=` would prune.
        if successors.failure is not None and not may_fail and not is_transient:
            _disagree(successors.failure, state)
        if successors.is_pruned and not result.cuts and not is_reduced:
            _disagree("a bound prunes a step", state)
        if has_no_deadlock and _is_deadlock(space, state):
            _disagree("there is a deadlock", state)
        for prop in conditions:
            if not _holds_from(space, prop, state):
                _disagree(f"{prop.name} is violated", state)
        transient += is_transient
        # Give up as soon as the cost so far shows that the remaining states will not fit.
        average_cost = (units - space.budget.remaining) / total
        space.budget.require(average_cost * (distinct - total) * FORECAST_SHARE)
    if not is_reduced and not total - transient <= distinct <= total:
        _disagree(f"there are {total:,} states, not {distinct:,}")


def _is_deadlock(space: LazyStateSpace, state: State) -> bool:
    """Return True if a state has no step, unless the model has processes and all of them are done."""
    successors = space.successors(state)
    if successors.steps or successors.is_pruned or successors.failure:
        return False
    cells = (cell for value in state._values for cell in (value.values() if isinstance(value, MapValue) else [value]))
    labels = [cell for cell in cells if isinstance(cell, ProcessLabel)]
    return not labels or any(label != DONE for label in labels)


def _holds_from(space: LazyStateSpace, prop: Property, state: State) -> bool:
    """Return False if a state violates an invariant, or one of its steps violates a step invariant."""
    if prop.is_step_invariant:
        return all(space.holds(prop, state, target) for target, _ in space.successors(state).steps)
    return prop.is_temporal or space.holds(prop, state)


def _confirm_liveness(space: LazyStateSpace, claimed: Sequence[Property], result: CheckResult) -> None:
    for prop in claimed:
        # Imported lazily because most checks have no temporal property.
        from quorate.analyses.check.recheck.temporal import temporal_property_holds

        reported = {fair.action for fair in result.properties[prop.name].fairness}
        if not temporal_property_holds(space, prop, reported):
            _disagree(f"{prop.name} does not hold")


def _disagree(detail: str, state: State | None = None) -> NoReturn:
    where = "" if state is None else f"\nin the state:\n{state}"
    raise InternalError(f"the recheck disagrees with the search: in CPython, {detail}{where}", hint=BUG_REPORT_HINT)
