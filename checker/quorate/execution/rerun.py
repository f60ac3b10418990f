"""Does a saved counterexample still happen? Its actions are taken again by native Python, in the model as it is now."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from quorate.data.errors import UsageError, nearest
from quorate.data.reasons import rerun as reasons
from quorate.data.reasons.conformance import NoSuchArguments, NoSuchMessage, StepBlocked
from quorate.data.reasons.trace_notes import WouldBeExcluded, in_words
from quorate.data.trace import TEMPORAL, Fault, StepData, Trace
from quorate.execution.explain_property import Reason, because, explain_property
from quorate.execution.explain_step import values_at
from quorate.execution.lasso_evaluation import LassoTruth, may_change, unfair_to
from quorate.execution.native_run import Run
from quorate.execution.participants import Participants
from quorate.execution.refinement_check import not_refined
from quorate.execution.replay_recorded import (
    advance,
    agrees,
    attempts,
    beginnings,
    dropped_by,
    in_words_of,
    reaches,
    same,
)
from quorate.execution.rerun_outcome import Blocked, Divergence, Gone, Outcome, Rerun, Still, Undecided
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.runtime_errors import fault_of
from quorate.language.state import data_of
from quorate.language.types import losses

MOST_STATES = 5_000
"""The most states that are looked at to see whether a state is out of reach."""


def rerun(model: Model, recorded: Trace) -> Rerun:
    """Take the steps of a trace again. The actions and arguments are those recorded, the states what they lead to now.

    Where the model has gained or lost variables, states are compared in those that both have.
    """
    if recorded.source is None and recorded.kind == "run":
        recorded = in_words_of(model, recorded)
    first = recorded.steps[0].state
    hidden = hidden_variables(model)
    gained = tuple(name for name in model.variables if name not in first and name not in hidden)
    lost = tuple(name for name in first if name not in model.variables)
    again = _Rerunner(model, recorded)
    if len(lost) == len(first):
        outcome: Outcome = Undecided(reasons.OtherModel())
    else:
        try:
            outcome = again.outcome()
        except _FailedError as failed:
            outcome = Still(again.trace(failed.run, "fault", None, fault=failed.fault))
        except _UndecidedError as undecided:
            outcome = Undecided(undecided.why)
    divergence = None if isinstance(outcome, Undecided) else _divergence(recorded.steps, outcome.trace.steps)
    return Rerun(recorded, outcome, gained, lost, divergence)


def _divergence(recorded: Sequence[StepData], found: Sequence[StepData]) -> Divergence | None:
    for number, (old, new) in enumerate(zip(recorded, found, strict=False)):
        both = [name for name in old.state if name in new.state]
        differing = tuple(name for name in both if not same(old.state[name], new.state[name]))
        if differing:
            return Divergence(number, differing)
    return None


class _UndecidedError(Exception):
    """It cannot be said what comes of the trace."""

    def __init__(self, why: reasons.WhyUndecided) -> None:
        super().__init__(why)
        self.why = why


class _FailedError(Exception):
    """The model's own text fails at the end of a run."""

    def __init__(self, run: Run, fault: Fault) -> None:
        super().__init__(fault.message)
        self.run, self.fault = run, fault


class _Rerunner:
    """Takes the steps of one trace in one model."""

    def __init__(self, model: Model, recorded: Trace) -> None:
        self.model, self.recorded = model, recorded
        declared = (*model.model_properties(), *model.model_lemmas())
        self.known = {prop.name: prop for prop in declared}

    def outcome(self) -> Outcome:
        watched = self._watched()
        runs = self._beginnings()
        if (found := self._seen(watched, runs)) is not None:
            return found
        for number, step in enumerate(self.recorded.steps[1:], start=1):
            self._refuse_unknown(step.action)
            further = self._advance(runs, step)
            if not further:
                return self._stopped(runs, step, number)
            runs = further
            if (found := self._seen(watched, runs)) is not None:
                return found
        return self._at_end(runs)

    # -- what the trace is about

    def _watched(self) -> list[Property]:
        """The properties that may be violated at any state on the way."""
        kind, name = self.recorded.kind, self.recorded.property
        if kind == "run" and name is None:
            return [prop for prop in self.known.values() if prop.kind in ("invariant", "step_invariant")]
        return [self._property()] if kind in ("invariant", "step_invariant") else []

    def _property(self) -> Property:
        name = self.recorded.property or ""
        if name not in self.known:
            raise _UndecidedError(reasons.LacksName(self._name, "property", name, nearest(name, self.known)))
        prop, kind = self.known[name], self.recorded.kind
        if prop.kind != kind and (kind != "induction" or prop.kind not in ("invariant", "step_invariant")):
            raise _UndecidedError(reasons.OtherKind(name, prop.kind, kind))
        return prop

    @property
    def _name(self) -> str:
        return type(self.model).__name__

    def _beginnings(self) -> list[Run]:
        first = self.recorded.steps[0]
        if self.recorded.kind != "induction":
            found = beginnings(self.model, first)
            if not found:
                raise _UndecidedError(reasons.LacksStart(self._name))
            return found
        # it starts anywhere
        try:
            return [Run(self.model.state_from_data(first.state))]
        except UsageError as error:
            raise _UndecidedError(reasons.NoSuchState(error.message)) from None

    def _refuse_unknown(self, action: str | None) -> None:
        known = [one.name for one in self.model.actions if one.kind != "init"]
        known += losses(self.model.variables)
        if action is not None and action not in known:
            raise _UndecidedError(reasons.LacksName(self._name, "action", action, nearest(action, known)))

    # -- the steps

    def _advance(self, runs: Sequence[Run], step: StepData) -> list[Run]:
        try:
            return advance(self.model, runs, step)
        except Exception as error:  # noqa: BLE001 - whatever a constraint of the model raises is what is reported
            raise _FailedError(runs[0], self._fault(error, step.action or "?")) from None

    def _stopped(self, runs: Sequence[Run], step: StepData, number: int) -> Outcome:
        """What stands in the way of a step that no run can take."""
        if step.action is None:
            return Blocked(self.trace(runs[0], "run", None), number, "?", {}, reasons.NoStepThere())
        made = list(attempts(self.model, runs, step.action, step.arguments))
        for run, tried in made:
            if tried.fault is not None:
                return Still(self.trace(run, "fault", None, fault=tried.fault))
        # a bound may be all that is in the way
        for run, tried in sorted(made, key=lambda found: not (found[1].cut or found[1].state is not None)):
            false = "a condition is false" if tried.blocked is None else tried.blocked.line()
            why: reasons.WhyBlocked = StepBlocked(false)
            cut, span = tried.cut, tried.span
            constraint = None if tried.state is None else dropped_by(self.model, tried.state)
            if constraint is not None:
                why, cut = reasons.DroppedByConstraint(constraint), True
            return Blocked(self.trace(run, "run", None), number, step.action, step.arguments, why, span, cut)
        receives = any(one.name == step.action and one.message is not None for one in self.model.actions)
        lost = step.action in losses(self.model.variables)
        why = NoSuchMessage() if receives or lost else NoSuchArguments()
        return Blocked(self.trace(runs[0], "run", None), number, step.action, step.arguments, why)

    def _seen(self, watched: Sequence[Property], runs: Sequence[Run]) -> Still | None:
        """A run whose last state, or last step, violates a property."""
        for run in runs:
            for prop in watched:
                count = 2 if prop.kind == "step_invariant" else 1
                views = [self.model.at(state) for state in run.latest(count)]
                if len(views) == count and not self._value(run, prop, *views):
                    return Still(self.trace(run, prop.kind, prop.name, why=self._why(prop, *views)))
        return None

    def _value(self, run: Run, condition: Callable[..., bool], *views: Any) -> bool:
        try:
            return bool(condition(*views))
        except Exception as error:  # noqa: BLE001 - whatever the model's own text raises is what is reported
            name = condition.name if isinstance(condition, Property) else condition.__name__
            raise _FailedError(run, self._fault(error, name)) from None

    @staticmethod
    def _fault(error: Exception, where: str) -> Fault:
        return dataclasses.replace(fault_of(error, where, {}), values=values_at(error))

    @staticmethod
    def _why(prop: Property, *views: Any) -> Reason | None:
        return explain_property(prop, *views)

    # -- the end

    def _at_end(self, runs: Sequence[Run]) -> Outcome:
        """What every run comes to: one that still shows it is what counts."""
        outcomes = [self._ended(run) for run in runs]
        return next((one for one in outcomes if isinstance(one, Still)), outcomes[0])

    def _ended(self, run: Run) -> Outcome:
        kind = self.recorded.kind
        if kind in TEMPORAL:
            prop = self._property()
            if isinstance(prop, Refinement):
                return self._refinement(prop, run)
            return self._recoverable(prop, run) if kind == "recoverable" else self._lasso(prop, run)
        match kind:
            case "deadlock":
                return self._deadlock(run)
            case "fault":
                return self._failing(run)
            case "reachable":
                prop = self._property()
                if self._value(run, prop, self.model.at(run.last)):
                    return Still(self.trace(run, kind, prop.name))
                return self._gone(run, reasons.NotAskedFor(prop.name))
            case "induction":
                return self._induction(self._property(), run)
            case "run":
                return self._any(run)
            case "difference":
                return Still(self.trace(run, kind, self.recorded.property))
            case "invariant" | "step_invariant":
                return self._gone(run, reasons.TrueNow(self.recorded.property or "", "all along"))
        raise _UndecidedError(reasons.UnknownTrace(kind))

    def _gone(self, run: Run, why: reasons.WhyGone) -> Gone:
        return Gone(self.trace(run, "run", None), why)

    def _deadlock(self, run: Run) -> Outcome:
        action = self._way_out(run)
        if action is None:
            return Still(self.trace(run, "deadlock", None))
        return self._gone(run, reasons.NoDeadlock(action))

    def _way_out(self, run: Run) -> str | None:
        """The action of a step that leaves the last state; None if there is no step."""
        steps = sorted(self.model.transitions(run.last), key=lambda step: step.cut)
        if steps and steps[0].cut:
            raise _UndecidedError(reasons.OnlyCutStep(steps[0].action))
        return steps[0].action if steps else None

    def _failing(self, run: Run) -> Outcome:
        fault = self.recorded.fault
        if fault is None:
            raise _UndecidedError(reasons.NoFaultRecorded())
        if fault.kind == "overflow":
            raise _UndecidedError(reasons.OnlyCheckOverflows())
        if any(one.name == fault.action for one in self.model.actions):
            made = list(attempts(self.model, [run], fault.action, fault.arguments))
            if not made or any(tried.fault for _, tried in made) or all(tried.state is None for _, tried in made):
                step = StepData(fault.action, fault.arguments, {})
                return self._stopped([run], step, len(run.states) + 1)
            return self._gone(run, reasons.NoLongerFails(fault.action))
        conditions = list(self._conditions(fault.action, run))
        if not conditions:
            raise _UndecidedError(reasons.LacksName(self._name, "action and no property", fault.action))
        for condition, views in conditions:
            self._value(run, condition, *views)
        return self._gone(run, reasons.NoLongerFails(fault.action, is_property=True))

    def _conditions(self, name: str, run: Run) -> Iterator[tuple[Callable[..., bool], tuple[Any, ...]]]:
        """The conditions of a name, each with the views of the model that it is evaluated on after a run."""
        old = self.model.at(run.last)
        steps = [self.model.at(step.state) for step in self.model.successors(run.last) if step.state is not None]
        for prop in (*self.known.values(), *self.model.constraints()):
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

    def _induction(self, prop: Property, run: Run) -> Outcome:
        *before, last = (self.model.at(state) for state in run.states)
        if prop.kind == "invariant" and not all(self._value(run, prop, view) for view in before):
            return self._gone(run, reasons.FalseBefore(prop.name))
        views = (before[-1], last) if prop.kind == "step_invariant" else (last,)
        if self._value(run, prop, *views):
            return self._gone(run, reasons.TrueNow(prop.name, "after the step"))
        # which of the others a proof may rest on, only a proof can say
        others = [
            one.name
            for one in self.known.values()
            if one.kind == "invariant" and one != prop and not all(self._value(run, one, view) for view in before)
        ]
        excluded = [in_words(WouldBeExcluded(tuple(others)))] if others else []
        reason = explain_property(prop, *views) or Reason(prop.name)
        return Still(because(self.trace(run, "induction", prop.name), reason, *excluded))

    def _recoverable(self, prop: Property, run: Run) -> Outcome:
        found = reaches(self.model, run.last, lambda state: self._value(run, prop, self.model.at(state)), MOST_STATES)
        if found is None:
            raise _UndecidedError(reasons.ReachLeftOpen(prop.name, MOST_STATES))
        if found:
            return self._gone(run, reasons.ReachableNow(prop.name))
        return Still(self.trace(run, prop.kind, prop.name, why=self._why(prop, self.model.at(run.last))))

    def _any(self, run: Run) -> Outcome:
        """Whether a run of which nothing is said violates a property of runs; the others have been watched."""
        temporal = [
            prop
            for prop in self.known.values()
            if prop.kind in TEMPORAL and prop.kind not in ("recoverable", "refines")
        ]
        if self.recorded.loop is not None:
            for prop in temporal:
                found = self._lasso(prop, run)
                if isinstance(found, Still):
                    return found
        return self._gone(run, reasons.ViolatesNothing())

    def _refinement(self, prop: Refinement, run: Run) -> Outcome:
        why = not_refined(prop, self.model, run.states, self.recorded.loop)
        if why is None:
            return self._gone(run, reasons.TrueNow(prop.name, "of it"))
        loop = self.recorded.loop
        if loop is not None and (action := self._unfair(run, loop)) is not None:
            return self._gone(run, reasons.LoopIsUnfair(action))
        return Still(because(self.trace(run, prop.kind, prop.name, loop=loop), None, in_words(why)))

    # -- lassos

    def _lasso(self, prop: Property, run: Run) -> Outcome:
        begin = self.recorded.loop
        if begin is None:
            truth = LassoTruth(prop, self.model, run.states[:-1], run.states[-1:])
            if not truth.is_refuted:
                raise _UndecidedError(reasons.NoLoop())
            return Still(self.trace(run, prop.kind, prop.name, why=truth.why()))
        if run.last != run.states[begin]:
            names = [name for name in run.last if run.last[name] != run.states[begin][name]]
            return self._gone(run, reasons.LoopIsOpen(begin + 1, tuple(names)))
        for condition in prop.conditions:
            for state in run.states:
                self._value(run, condition, self.model.at(state))
        # a run that stops has no steps in its loop
        truth = LassoTruth(prop, self.model, run.states[:begin], run.states[begin:-1] or run.states[begin:])
        if not truth.is_false:
            return self._gone(run, reasons.TrueNow(prop.name, "of it"))
        if (action := self._unfair(run, begin)) is not None:
            return self._gone(run, reasons.LoopIsUnfair(action))
        return Still(self.trace(run, prop.kind, prop.name, why=truth.why(), loop=begin))

    def _unfair(self, run: Run, begin: int) -> str | None:
        states, calls = run.states[begin:-1], self.recorded.steps[begin + 1 :]
        steps = [
            [
                (step.action, step.arguments)
                for step in self.model.transitions(old, only=recorded.action)
                if step.state == new
                and may_change(step, old)
                and agrees(recorded.arguments, {name: data_of(value) for name, value in step.arguments.items()})
            ]
            for old, new, recorded in zip(states, run.states[begin + 1 :], calls, strict=True)
        ]
        return unfair_to(self.model, states or run.states[begin:], steps)

    def trace(
        self,
        run: Run,
        kind: str,
        name: str | None,
        *,
        why: Reason | None = None,
        fault: Fault | None = None,
        loop: int | None = None,
    ) -> Trace:
        """A run as a trace of the model as it is now."""
        trace, recorded = Participants(self.model).trace(kind, name, run, fault, why, loop), self.recorded.steps[0]
        # an @init may have been recorded
        first = dataclasses.replace(trace.steps[0], action=recorded.action, arguments=recorded.arguments)
        return dataclasses.replace(trace, steps=(first, *trace.steps[1:]))
