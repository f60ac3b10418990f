"""Replay of a saved counterexample against the current model, to decide whether it still reproduces."""

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate.data.errors import LoadError, UsageError, did_you_mean
from quorate.data.property_kinds import TraceKind, is_ltl, state_count
from quorate.data.reasons import rerun as reasons
from quorate.data.reasons.disabled_step import ArgumentsUnavailable, NoSuchMessage, StepBlocked
from quorate.data.reasons.trace_notes import CtiExcludedBy
from quorate.data.trace import TEMPORAL_KINDS, Fault, StepData, Trace
from quorate.execution.conditions import ConditionError, condition_holds, violated_constraint
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.explanation.explain_violation import with_notes
from quorate.execution.explanation.reason import Reason
from quorate.execution.lasso_evaluation import LassoVerdict, find_starved_action, steps_on_path
from quorate.execution.native_run import Execution
from quorate.execution.pick_orders import can_be_deadlock
from quorate.execution.refinement_check import find_refinement_violation
from quorate.execution.replay_recorded import (
    adapt_foreign_trace,
    advance_executions,
    arguments_agree,
    attempt_recorded_step,
    can_reach,
    data_equal,
    find_missing_argument,
    initial_executions,
)
from quorate.execution.rerun_outcome import Blocked, Divergence, Gone, Rerun, RerunOutcome, Still, Undecided
from quorate.execution.state_estimation import StepPattern
from quorate.execution.trace_building.participants import Participants
from quorate.execution.trace_model import model_for_trace
from quorate.extension_table import EXPLAIN_LOCK_CYCLE, load_hook
from quorate.language.display_hints import hidden_variables
from quorate.language.loading.property_selection import usable_lemmas
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.state import State
from quorate.language.transform.generated_steps import explain_lock_cycle, step_label, transaction_of
from quorate.language.types import loss_actions

if TYPE_CHECKING:
    pass

MAX_STATES = 5_000
"""The maximum number of states searched to decide whether the goal of a `recoverable` property is reachable."""

RUNTIME_CHECK_FAULTS = ("loop", "type")


def rerun(model: Model, recorded: Trace) -> Rerun:
    """Replay the actions and arguments of the trace `recorded` in `model`, and report whether it still reproduces.

    States are recomputed. If the model has gained or lost variables, only the shared variables are compared.
    """
    # Imported lazily for speed.
    from quorate.compiler.build import ModelBuild

    model = model_for_trace(model, recorded)
    build = ModelBuild(model)
    if recorded.fault is not None and recorded.fault.kind in RUNTIME_CHECK_FAULTS:
        # Only instrumented code detects this error, and the fallback instruments it.
        build.fallback()
    with suppress(LoadError):
        # Only the compiler knows which properties must be evaluated for each candidate of a pick.
        build.fallback()
    return replay_trace(model, recorded)


def replay_trace(model: Model, recorded: Trace) -> Rerun:
    """Like `rerun`, for a model that has been prepared."""
    if recorded.source is None and recorded.kind == "run":
        recorded = adapt_foreign_trace(model, recorded)
    first = recorded.steps[0].state
    hidden = hidden_variables(model)
    gained = tuple(name for name in model._meta.variables if name not in first and name not in hidden)
    lost = tuple(name for name in first if name not in model._meta.variables)
    rerunner = _Rerunner(model, recorded)
    if len(lost) == len(first):
        outcome: RerunOutcome = Undecided(reasons.UnrelatedModel())
    else:
        try:
            outcome = rerunner.replay()
        except _ReplayFaultError as failed:
            outcome = Still(rerunner.trace(failed.run, "fault", None, fault=failed.fault))
        except _UndecidedError as undecided:
            outcome = Undecided(undecided.reason)
    divergence = None if isinstance(outcome, Undecided) else _first_divergence(recorded.steps, outcome.trace.steps)
    return Rerun(recorded, outcome, gained, lost, divergence)


def _first_divergence(recorded: Sequence[StepData], replayed: Sequence[StepData]) -> Divergence | None:
    for number, (old, new) in enumerate(zip(recorded, replayed, strict=False)):
        shared = [name for name in old.state if name in new.state]
        differing = tuple(name for name in shared if not data_equal(old.state[name], new.state[name]))
        if differing:
            return Divergence(number, differing)
    return None


def _ending_in(step: StepData, runs: Sequence[Execution]) -> list[Execution]:
    return [run for run in runs if data_equal(run.last_state.to_data(), step.state)]


class _UndecidedError(Exception):
    """The outcome of the replay cannot be determined."""

    def __init__(self, reason: reasons.UndecidedReason) -> None:
        super().__init__(reason)
        self.reason = reason


class _ReplayFaultError(Exception):
    """The model's code raised an error at the end of an execution."""

    def __init__(self, run: Execution, fault: Fault) -> None:
        super().__init__(fault.message)
        self.run, self.fault = run, fault


class _Rerunner:
    """The replay of one recorded trace in one model."""

    def __init__(self, model: Model, recorded: Trace) -> None:
        self.model, self.recorded, self.model_name = model, recorded, type(model).__name__
        declared = (*model._meta.model_properties(), *usable_lemmas(model))
        self.properties = {prop.name: prop for prop in declared}

    def replay(self) -> RerunOutcome:
        watched = self._watched_invariants()
        has_constraints = bool(self.model._meta.constraints())
        if has_constraints and self.recorded.kind != "induction":
            dropped = initial_executions(self.model, self.recorded.steps[0], dropped=True)
            if (violation := self._find_dropped_violation(watched, dropped)) is not None:
                return violation
        runs = self._initial_executions()
        if (violation := self._find_violation(watched, runs)) is not None:
            return violation
        for number, step in enumerate(self.recorded.steps[1:], start=1):
            self._require_action(step.action)
            extended = self._advance_executions(runs, step)
            if has_constraints:
                dropped = advance_executions(self.model, runs, step, dropped=True)
                if (violation := self._find_dropped_violation(watched, dropped)) is not None:
                    return violation
                if self._may_end_in_dropped_state(number):
                    extended = _ending_in(step, dropped) or [*extended, *dropped]
            if not extended:
                return self._diagnose_step(runs, step, number)
            runs = extended
            if (violation := self._find_violation(watched, runs)) is not None:
                return violation
        return self._final_outcome(runs)

    def _may_end_in_dropped_state(self, number: int) -> bool:
        """Return True for the last step of a trace whose property is also checked where a constraint ends a run."""
        recorded = self.recorded
        is_last = number + 1 == len(recorded.steps) and recorded.loop is None
        # A fault that names neither an action nor an invariant is in a condition of a formula, or in a mapping.
        others = {*(action.name for action in self.model._meta.actions), *self.properties}
        is_in_condition = recorded.fault is not None and recorded.fault.action not in others
        return is_last and (is_in_condition or recorded.kind in ("induction", "temporal", "refines"))

    # -- the recorded property and initial state

    def _watched_invariants(self) -> list[Property]:
        """Return the state and step invariants to check after every step."""
        kind, name = self.recorded.kind, self.recorded.property
        if kind == "run" and name is None:
            return [prop for prop in self.properties.values() if prop.is_any_invariant]
        return [self._recorded_property()] if kind in ("invariant", "step_invariant") else []

    def _recorded_property(self) -> Property:
        name = self.recorded.property or ""
        if name not in self.properties:
            hint = did_you_mean(name, self.properties)
            raise _UndecidedError(reasons.MissingFromModel(self.model_name, "property", name, hint))
        prop, kind = self.properties[name], self.recorded.kind
        if prop.kind != kind and (kind != "induction" or prop.kind not in ("invariant", "step_invariant")):
            raise _UndecidedError(reasons.PropertyKindChanged(name, prop.kind, kind))
        return prop

    def _initial_executions(self) -> list[Execution]:
        first = self.recorded.steps[0]
        if self.recorded.kind != "induction":
            runs = initial_executions(self.model, first)
            if self._may_end_in_dropped_state(0):
                runs = _ending_in(first, initial_executions(self.model, first, dropped=True)) or runs
            if not runs:
                raise _UndecidedError(reasons.ModelCannotStart(self.model_name))
            return runs
        # A counterexample to induction may start in any state.
        try:
            return [Execution(self.model._interpreter.state_from_data(first.state))]
        except UsageError as error:
            raise _UndecidedError(reasons.InvalidStartState(error.message)) from None

    def _require_action(self, action: str | None) -> None:
        names = [step.name for step in self.model._meta.actions if step.kind != "init"]
        names += loss_actions(self.model._meta.variables)
        if action is not None and action not in names:
            methods = {method for name in names if (method := transaction_of(self.model, name))}
            if method := max((name for name in methods if action.startswith(f"{name}_")), key=len, default=None):
                raise _UndecidedError(reasons.MissingFromModel(self.model_name, "such statement in", method, None))
            hint = did_you_mean(action, names)
            raise _UndecidedError(reasons.MissingFromModel(self.model_name, "action", action, hint))

    # -- replaying steps

    def _advance_executions(self, runs: Sequence[Execution], step: StepData) -> list[Execution]:
        try:
            return advance_executions(self.model, runs, step)
        except ConditionError as error:
            raise _ReplayFaultError(runs[0], error.fault) from None

    def _diagnose_step(self, runs: Sequence[Execution], step: StepData, number: int) -> RerunOutcome:
        """Return the outcome for a step that no execution can take: a runtime error, or why it is blocked."""
        if step.action is None:
            return Blocked(self.trace(runs[0], "run", None), number, "?", {}, reasons.NoMatchingStep())
        attempts = list(attempt_recorded_step(self.model, runs, step.action, step.arguments))
        for run, result in attempts:
            if result.fault is not None:
                return Still(self.trace(run, "fault", None, fault=result.fault))
        # Prefer an attempt that only a bound or a constraint blocks.
        for run, result in sorted(attempts, key=lambda pair: not (pair[1].cut or pair[1].state is not None)):
            condition = "a guard is false" if result.blocked is None else result.blocked.line()
            reason: reasons.BlockedReason = StepBlocked(condition)
            cut, span = result.cut, result.span
            constraint = None if result.state is None else violated_constraint(self.model, result.state)
            if constraint is not None:
                reason, cut = reasons.DroppedByConstraint(constraint), True
            label = step_label(self.model, step.action)
            return Blocked(self.trace(run, "run", None), number, step.action, step.arguments, reason, span, cut, label)
        if (argument := find_missing_argument(self.model, step)) is not None:
            raise _UndecidedError(reasons.MissingArgumentValue(number, step_label(self.model, step.action), argument))
        receives = any(decl.name == step.action and decl.message is not None for decl in self.model._meta.actions)
        is_loss = step.action in loss_actions(self.model._meta.variables)
        reason = NoSuchMessage() if receives or is_loss else ArgumentsUnavailable()
        return Blocked(self.trace(runs[0], "run", None), number, step.action, step.arguments, reason)

    def _find_violation(self, watched: Sequence[Property], runs: Sequence[Execution]) -> RerunOutcome | None:
        """Return the outcome for the first execution whose last state or step violates a watched invariant."""
        for run in runs:
            for prop in watched:
                count = state_count(prop.kind)
                views = [self.model._interpreter.at(state) for state in run.last_states(count)]
                if len(views) == count and not self._holds(run, prop, *views):
                    return Still(self.trace(run, prop.kind, prop.name, reason=explain_property(prop, *views)))
        return None

    def _find_dropped_violation(self, watched: Sequence[Property], runs: Sequence[Execution]) -> RerunOutcome | None:
        """Return the outcome if the recorded failure occurs where a constraint ends one of these executions."""
        fault = self.recorded.fault
        failing = None if fault is None else self.properties.get(fault.action)
        for run in runs:
            view = self.model._interpreter.at(run.last_state)
            if failing is not None and failing.kind == "invariant":
                # This raises if the invariant still has no value.
                self._holds(run, failing, view)
            if self.recorded.kind == "deadlock" and explain_lock_cycle(view):
                return self._check_deadlock(run)
        return self._find_violation(watched, runs)

    def _holds(self, run: Execution, condition: Callable[..., bool], *views: Any) -> bool:
        """Evaluate a condition. A runtime error ends the replay with `run` as its trace."""
        try:
            return condition_holds(condition, *views)
        except ConditionError as error:
            raise _ReplayFaultError(run, error.fault) from None

    # -- checking the completed execution

    def _final_outcome(self, runs: Sequence[Execution]) -> RerunOutcome:
        """Check every completed execution, and prefer an outcome in which the trace still reproduces."""
        outcomes = [self._check_execution(run) for run in runs]
        return next((outcome for outcome in outcomes if isinstance(outcome, Still)), outcomes[0])

    def _check_execution(self, run: Execution) -> RerunOutcome:
        kind = self.recorded.kind
        if kind in TEMPORAL_KINDS:
            prop = self._recorded_property()
            if isinstance(prop, Refinement):
                return self._check_refinement(prop, run)
            return self._check_recoverable(prop, run) if kind == "recoverable" else self._check_lasso(prop, run)
        match kind:
            case "deadlock":
                return self._check_deadlock(run)
            case "fault":
                return self._check_fault(run)
            case "reachable":
                prop = self._recorded_property()
                if self._holds(run, prop, self.model._interpreter.at(run.last_state)):
                    return Still(self.trace(run, kind, prop.name))
                return self._not_reproduced(run, reasons.NoLongerWitness(prop.name))
            case "induction":
                return self._check_induction(self._recorded_property(), run)
            case "run" if self.recorded.is_undecided:
                raise _UndecidedError(reasons.NotALasso())
            case "run":
                return self._check_all_temporal(run)
            case "difference":
                return Still(self.trace(run, kind, self.recorded.property))
            case "invariant" | "step_invariant":
                name = self.recorded.property or ""
                return self._not_reproduced(run, reasons.PropertyHoldsNow(name, "throughout the trace"))
        raise _UndecidedError(reasons.UnknownTraceKind(kind))

    def _not_reproduced(self, run: Execution, reason: reasons.ResolvedReason) -> Gone:
        return Gone(self.trace(run, "run", None), reason)

    def _check_deadlock(self, run: Execution) -> RerunOutcome:
        if explain_lock_cycle(self.model._interpreter.at(run.last_state)):
            return Still(load_hook(EXPLAIN_LOCK_CYCLE)(self.trace(run, "deadlock", None), self.model))
        steps = sorted(self.model._interpreter.transitions(run.last_state), key=lambda step: step.cut)
        if can_be_deadlock(self.model, run.last_state):
            return Still(self.trace(run, "deadlock", None))
        if steps[0].cut:
            raise _UndecidedError(reasons.OnlyPrunedStep(step_label(self.model, steps[0].action)))
        return self._not_reproduced(run, reasons.NoDeadlock(step_label(self.model, steps[0].action)))

    def _check_fault(self, run: Execution) -> RerunOutcome:
        fault = self.recorded.fault
        if fault is None:
            raise _UndecidedError(reasons.NoFaultRecorded())
        if fault.kind == "overflow":
            raise _UndecidedError(reasons.OverflowNotReplayable())
        if any(action.name == fault.action for action in self.model._meta.actions):
            results = list(attempt_recorded_step(self.model, [run], fault.action, fault.arguments))
            if not results or any(step.fault for _, step in results) or all(step.state is None for _, step in results):
                step = StepData(fault.action, fault.arguments, {})
                return self._diagnose_step([run], step, len(run.states))
            return self._not_reproduced(run, reasons.NoLongerFails(fault.transaction or fault.action))
        conditions = list(self._named_conditions(fault.action, run))
        if not conditions:
            raise _UndecidedError(reasons.MissingFromModel(self.model_name, "action or property", fault.action))
        for condition, views in conditions:
            self._holds(run, condition, *views)
        return self._not_reproduced(run, reasons.NoLongerFails(fault.action, is_property=True))

    def _named_conditions(self, name: str, run: Execution) -> Iterator[tuple[Callable[..., bool], tuple[Any, ...]]]:
        """Yield each condition with this name and its arguments: views of the last state, a successor, or both."""
        old = self.model._interpreter.at(run.last_state)
        steps = [
            self.model._interpreter.at(step.state)
            for step in self.model._interpreter.successors(run.last_state)
            if step.state is not None
        ]
        for prop in (*self.properties.values(), *self.model._meta.constraints()):
            for condition in prop.conditions:
                if name not in (prop.name, condition.__name__):
                    continue
                match prop.kind:
                    case "step_invariant":
                        yield from ((condition, (old, new)) for new in steps)
                    case "constraint":
                        yield from ((condition, (view,)) for view in (old, *steps))
                    case _:
                        yield condition, (old,)

    def _check_induction(self, prop: Property, run: Execution) -> RerunOutcome:
        *before, last = (self.model._interpreter.at(state) for state in run.states)
        if prop.kind == "invariant" and not all(self._holds(run, prop, view) for view in before):
            return self._not_reproduced(run, reasons.PropertyFalseBeforeStep(prop.name))
        views = (before[-1], last) if prop.is_step_invariant else (last,)
        if self._holds(run, prop, *views):
            return self._not_reproduced(run, reasons.PropertyHoldsNow(prop.name, "after the step"))
        # Only a proof can determine which of the other invariants may be assumed.
        others = [
            other.name
            for other in self.properties.values()
            if other.kind == "invariant" and other != prop and not all(self._holds(run, other, view) for view in before)
        ]
        excluded = [CtiExcludedBy(tuple(others))] if others else []
        reason = explain_property(prop, *views)
        return Still(with_notes(self.trace(run, "induction", prop.name, reason=reason), *excluded))

    def _check_recoverable(self, prop: Property, run: Execution) -> RerunOutcome:
        def is_goal(state: State) -> bool:
            return self._holds(run, prop, self.model._interpreter.at(state))

        hit = can_reach(self.model, run.last_state, is_goal, MAX_STATES)
        if hit and can_reach(self.model, run.last_state, is_goal, MAX_STATES, without_picks=True) is False:
            raise _UndecidedError(reasons.ReachableByPicks(prop.name))
        if hit is None:
            raise _UndecidedError(reasons.ReachabilityUndecided(prop.name, MAX_STATES))
        if hit:
            return self._not_reproduced(run, reasons.ConditionNowReachable(prop.name))
        reason = explain_property(prop, self.model._interpreter.at(run.last_state))
        return Still(self.trace(run, prop.kind, prop.name, reason=reason))

    def _check_all_temporal(self, run: Execution) -> RerunOutcome:
        """Check every LTL property on a trace that names no property. Replay has already checked the invariants."""
        for prop in self.properties.values() if self.recorded.loop is not None else ():
            if is_ltl(prop.kind) and isinstance(outcome := self._check_lasso(prop, run), Still):
                return outcome
        return self._not_reproduced(run, reasons.ViolatesNothing())

    def _check_refinement(self, prop: Refinement, run: Execution) -> RerunOutcome:
        violation = find_refinement_violation(prop, self.model, run.states, self.recorded.loop)
        if violation is None:
            return self._not_reproduced(run, reasons.PropertyHoldsNow(prop.name, "for this execution"))
        loop = self.recorded.loop
        if loop is not None and (action := self._starved_action(run, loop)) is not None:
            return self._not_reproduced(run, reasons.LoopIsUnfair(step_label(self.model, action)))
        return Still(with_notes(self.trace(run, prop.kind, prop.name, loop=loop), violation))

    # -- lassos

    def _check_lasso(self, prop: Property, run: Execution) -> RerunOutcome:
        loop = self.recorded.loop
        if loop is None:
            lasso = LassoVerdict(prop, self.model, run.states)
            if not lasso.is_bad_prefix:
                raise _UndecidedError(reasons.NotALasso())
            return Still(self.trace(run, prop.kind, prop.name, reason=lasso.explain()))
        if run.last_state != run.states[loop]:
            names = [name for name in run.last_state if run.last_state[name] != run.states[loop][name]]
            return self._not_reproduced(run, reasons.LassoNotClosed(loop + 1, tuple(names)))
        for condition in prop.conditions:
            for state in run.states:
                self._holds(run, condition, self.model._interpreter.at(state))
        lasso = LassoVerdict(prop, self.model, run.states, loop)
        if not lasso.is_violated:
            return self._not_reproduced(run, reasons.PropertyHoldsNow(prop.name, "for this execution"))
        if (action := self._starved_action(run, loop)) is not None:
            return self._not_reproduced(run, reasons.LoopIsUnfair(step_label(self.model, action)))
        return Still(self.trace(run, prop.kind, prop.name, reason=lasso.explain(), loop=loop))

    def _starved_action(self, run: Execution, loop: int) -> str | None:
        recorded = self.recorded.steps[loop + 1 :]
        patterns = [StepPattern(step.action, partial(arguments_agree, step.arguments)) for step in recorded]
        return find_starved_action(self.model, run.states, loop, steps_on_path(self.model, run.states[loop:], patterns))

    def trace(
        self,
        run: Execution,
        kind: TraceKind,
        name: str | None,
        *,
        reason: Reason | None = None,
        fault: Fault | None = None,
        loop: int | None = None,
    ) -> Trace:
        """Convert an execution to a trace of the current model."""
        trace, recorded = Participants(self.model).trace(kind, name, run, fault, reason, loop), self.recorded.steps[0]
        # Keep the recorded `@init` action, if there is one.
        first = dataclasses.replace(trace.steps[0], action=recorded.action, arguments=recorded.arguments)
        return dataclasses.replace(trace, steps=(first, *trace.steps[1:]))
