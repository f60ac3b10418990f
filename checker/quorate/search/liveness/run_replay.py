"""Replay of the runs that decide a temporal property, in native Python. It confirms that every step is a step of the
model, that a cycle is fair, and that the property is violated."""

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from quorate.data.fairness_notes import StarvedSteps
from quorate.data.reasons.trace_notes import MAX_LISTED_NAMES, RunIsStuck
from quorate.data.trace import FAIR_STEP_PRUNED, GOAL_BEYOND_BOUNDS, Trace
from quorate.execution.conditions import find_condition_fault, violated_constraint
from quorate.execution.expressions.expression_values import show_value
from quorate.execution.fairness_groups import groups_of_steps
from quorate.execution.lasso_evaluation import LassoVerdict, find_starved_action, loop_states, non_stuttering_steps
from quorate.execution.trace_building.loss_steps import is_loss_or_crash
from quorate.language.actions import ignoring_bounds
from quorate.language.fair_loss import fair_loss_networks
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.locations import is_generated_path
from quorate.language.state import State, Transition
from quorate.language.transform.generated_steps import step_label
from quorate.language.types import loss_actions
from quorate.search.engine import SearchEngine
from quorate.search.replay import TraceReplayer, refuse_extrema

VERSION_HINT = "if only the order of this counter's values matters, declare it as a Version, which needs no bound"


class RunReplay:
    """A converter from sequences of states to validated traces. A lasso consists of its `states`, the index `loop` at
    which its cycle starts, and the cycle's `steps`."""

    def __init__(self, model: Model, search: SearchEngine) -> None:
        self.model = model
        self.search = search
        self.replay = TraceReplayer(model, search.kernel, search, ())

    def error_trace(self, states: list[State], condition: Callable[..., Any]) -> Trace:
        """Return the trace to a state in which evaluating a condition raises an error."""
        fault = find_condition_fault(condition, self.model._interpreter.at(states[-1]))
        if fault is None:
            system = self.search.kernel.system
            refuse_extrema(
                system, tuple(part for prop in system.temporal for part in prop.conditions), condition.__name__
            )
            raise self.replay.mismatch(f"{condition.__name__} raises an error in the kernel, but not in Python")
        return self.replay.build_trace("fault", None, states, fault)

    def bound_trace(self, prop: Property, states: list[State]) -> Trace:
        """Return the trace to a state with a pruned step that leaves a property undecided."""
        cause = min(self._pruning_causes(states[-1]), default=None)
        if cause is None:
            raise self.replay.mismatch("a bound prunes a step in the kernel, but not in Python")
        reasons = [cause[1]]
        if cause[1].endswith(FAIR_STEP_PRUNED) and self._prunes_fair_increment(states[-1]):
            reasons.append(VERSION_HINT)
        return dataclasses.replace(self.replay.build_trace("run", prop.name, states), reasons=tuple(reasons))

    def stranded_trace(self, prop: Property, states: list[State]) -> Trace:
        """Return the trace to a state that can reach the goal of a `@recoverable` property only beyond a bound."""
        return dataclasses.replace(self.replay.build_trace("run", prop.name, states), reasons=(GOAL_BEYOND_BOUNDS,))

    def _prunes_fair_increment(self, state: State) -> bool:
        """Return True if a bound keeps a fair step from taking an integer out of its range."""
        with ignoring_bounds():
            steps = list(self.model._interpreter.transitions(state))
        overflows = (step for step in steps if step.fault is not None and step.fault.kind == "range")
        return any(groups_of_steps(self.model, overflows))

    def _pruning_causes(self, state: State) -> Iterator[tuple[int, str]]:
        """Describe each pruned step, after a rank that is lowest for a step that cannot be assumed to stop."""
        for step in self.model._interpreter.transitions(state):
            call = self._format_call(step)
            ending = f", {FAIR_STEP_PRUNED}" if any(groups_of_steps(self.model, [step])) else ""
            if step.state is not None and (constraint := violated_constraint(self.model, step.state)) is not None:
                yield 0, f"next, the constraint {constraint} prunes {call}{ending}"
            elif step.span is not None and self.model._interpreter.is_postponed(step):
                is_starved = ending and step in non_stuttering_steps(self.model, state)
                yield 1 if is_starved else 2, f"from here, {step.span.text()} can forever postpone {call}{ending}"
            elif step.cut:
                bound = "a bound" if step.span is None else step.span.text()
                is_own = step.span is not None and not is_generated_path(step.span.path)
                can_stop = not ending and is_own and "within(" in bound
                yield 3 if can_stop else 0, f"next, {bound} prunes {call}{ending}"

    def lasso_trace(
        self,
        prop: Property,
        states: list[State],
        loop: int,
        steps: list[Transition],
        last_of_stem: Sequence[Transition] = (),
    ) -> Trace:
        """Return the trace of a lasso. Its last step returns to the state at index `loop`, unless it stutters.
        `last_of_stem` has any steps just before the loop that CPython has already taken."""
        verdict = LassoVerdict(prop, self.model, states, loop)
        if not verdict.is_violated:
            raise self.replay.mismatch(f"a lasso violates {prop.name} in the kernel, but not in Python")
        if (action := find_starved_action(self.model, states, loop, steps)) is not None:
            raise self.replay.mismatch(f"a loop is fair in the kernel, but starves {action} in Python")
        run = self.replay.replay_path(states[: loop + 1 - len(last_of_stem)]).extended(*last_of_stem, *steps)
        trace = self.replay.participants.trace(prop.kind, prop.name, run, None, verdict.explain(), loop)
        is_stuck = not steps and not any(True for _ in self.model._interpreter.transitions(states[-1]))
        return dataclasses.replace(trace, is_stuck=is_stuck)

    # -- explanation

    def describe_starvation(
        self, states: list[State], loop: int, steps: list[Transition]
    ) -> RunIsStuck | StarvedSteps | None:
        """Return a note on the steps that the cycle enables but never takes, or on a deadlock; otherwise None."""
        taken = {self._format_call(step): step_label(self.model, step.action) for step in steps}
        enabled = [
            {
                self._format_call(step): step_label(self.model, step.action)
                for step in non_stuttering_steps(self.model, state)
                # That a run could lose yet another message or node explains nothing.
                if not is_loss_or_crash(self.model, step.action)
            }
            for state in loop_states(states, loop)
        ]
        calls = {call: action for choices in enabled for call, action in choices.items() if call not in taken}
        # Actions that are never taken at all are more informative than individual calls.
        idle = dict.fromkeys(action for action in calls.values() if action not in taken.values())
        names = list(idle) or list(calls)
        if not names:
            losses = loss_actions(fair_loss_networks(self.model._meta.variables))
            can_fail = any(step.action not in losses for step in non_stuttering_steps(self.model, states[-1]))
            return None if steps or can_fail else RunIsStuck()
        if not steps:
            return StarvedSteps(tuple(names), "at the end")
        always = all(
            any(name in (call, action) for call, action in choices.items())
            for choices in enabled
            for name in names[:MAX_LISTED_NAMES]
        )
        return StarvedSteps(tuple(names), "always" if always else "again and again")

    def _format_call(self, step: Transition) -> str:
        name = step_label(self.model, step.action)
        return f"{name}({', '.join(show_value(value) for value in step.arguments.values())})"
