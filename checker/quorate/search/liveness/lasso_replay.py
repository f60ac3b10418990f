"""Replay of liveness counterexamples in native Python, which confirms that every step is a step of the model, that the
cycle is fair, and that the property is violated."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable
from typing import Any

from quorate.data.fairness_notes import StarvedSteps
from quorate.data.reasons.trace_notes import MAX_LISTED_NAMES, RunIsStuck, UnrecoverableStates
from quorate.data.trace import Trace
from quorate.execution.conditions import condition_holds, find_condition_fault
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.explanation.explain_violation import with_notes
from quorate.execution.expressions.expression_values import show_value
from quorate.execution.lasso_evaluation import LassoVerdict, find_starved_action, loop_states, non_stuttering_steps
from quorate.execution.refinement_check import find_refinement_violation
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.state import State, Transition
from quorate.language.transform.generated_steps import step_label
from quorate.search.liveness.fairness import EdgeLabels
from quorate.search.liveness.graph import TransitionGraph
from quorate.search.liveness.lasso import Lasso
from quorate.search.liveness.quotient import QuotientGraph
from quorate.search.replay import TraceReplayer


class LassoReplay:
    """A converter from paths and lassos in the state graph to validated traces."""

    def __init__(self, model: Model, graph: TransitionGraph, labels: EdgeLabels) -> None:
        self.model = model
        self.graph = graph
        self.search = graph.search
        self.labels = labels
        self.replay = TraceReplayer(model, self.search.kernel, self.search, ())

    def error_trace(self, path: tuple[int, ...], condition: Callable[..., Any]) -> Trace:
        """Return the trace to a state in which evaluating a condition raises an error."""
        states = self.decode_states(path)
        fault = find_condition_fault(condition, self.model._interpreter.at(states[-1]))
        if fault is None:
            raise self.replay.mismatch(f"{condition.__name__} raises an error in the kernel, but not in Python")
        return self.replay.build_trace("fault", None, states, fault)

    def unrecoverable_trace(self, prop: Property, path: tuple[int, ...], count: int) -> Trace:
        """Return a trace to a state from which the property's goal is unreachable; there are `count` such states."""
        states = self.decode_states(path)
        if condition_holds(prop, self.model._interpreter.at(states[-1])):
            raise self.replay.mismatch(
                f"{prop.name} is unreachable in the kernel from a state where it holds in Python"
            )
        reason = explain_property(prop, self.model._interpreter.at(states[-1]))
        trace = self.replay.build_trace("recoverable", prop.name, states, reason=reason)
        return with_notes(trace, UnrecoverableStates(count))

    def lasso_trace(self, prop: Property, lasso: Lasso) -> Trace:
        """Return the trace of a lasso. Its last step returns to the state at index `loop`, unless it stutters."""
        states, loop, steps = self._unroll_lasso(lasso)
        verdict = LassoVerdict(prop, self.model, states, loop)
        if not verdict.is_violated:
            raise self.replay.mismatch(f"a lasso violates {prop.name} in the kernel, but not in Python")
        if (action := find_starved_action(self.model, states, loop, steps)) is not None:
            raise self.replay.mismatch(f"a loop is fair in the kernel, but starves {action} in Python")
        run = self.replay.replay_path(states[: loop + 1]).extended(*steps)
        trace = self.replay.participants.trace(prop.kind, prop.name, run, None, verdict.explain(), loop)
        is_stuck = not steps and not any(True for _ in self.model._interpreter.transitions(states[-1]))
        return dataclasses.replace(trace, is_stuck=is_stuck)

    def bad_prefix_trace(self, prop: Property, path: tuple[int, ...]) -> Trace:
        """Return the trace of a finite path that violates a temporal property on every continuation."""
        states = self.decode_states(path)
        verdict = LassoVerdict(prop, self.model, states)
        if not verdict.is_bad_prefix:
            raise self.replay.mismatch(f"a finite prefix violates {prop.name} in the kernel, but not in Python")
        return self.replay.build_trace(prop.kind, prop.name, states, reason=verdict.explain())

    def refinement_trace(self, prop: Refinement, lasso: Lasso, *, is_infinite: bool) -> Trace:
        """Return the trace of an execution that the abstract model does not allow, with the reason. Unless
        `is_infinite`, only the finite path is checked."""
        states, entry, steps = self._unroll_lasso(lasso)
        loop = entry if is_infinite else None
        reason = find_refinement_violation(prop, self.model, states, loop)
        if reason is None:
            raise self.replay.mismatch(f"an execution violates {prop.name} in the kernel, but not in Python")
        run = self.replay.replay_path(states[: entry + 1]).extended(*steps)
        trace = self.replay.participants.trace(prop.kind, prop.name, run, loop=loop)
        return with_notes(trace, reason)

    def decode_states(self, ids: tuple[int, ...]) -> list[State]:
        return self.replay.restore_versions([self.replay.decode(words) for words in self.search.concrete_path(ids)])

    def _unroll_lasso(self, lasso: Lasso) -> tuple[list[State], int, list[Transition]]:
        """Return the states of a lasso's prefix and loop, the index where the loop starts, and the loop's steps."""
        states, steps = self.decode_states(lasso.prefix), list[Transition]()
        if isinstance(self.graph, QuotientGraph):
            loop = self.graph.unfold_loop(self.search.concrete_path(lasso.prefix)[-1], lasso)
        else:
            loop = [(label, self.search.store.state(target)) for label, target in lasso.loop]
        for label, target in loop:
            action, arguments = self.labels.decode(label)
            new = self.replay.decode(target)
            candidates = (
                step for step in self.model._interpreter.transitions(states[-1], only=action) if step.state == new
            )
            step = next((step for step in candidates if arguments.items() <= step.arguments.items()), None)
            if step is None or step.state is None:
                raise self.replay.mismatch("the kernel takes a step in a loop that is not possible in Python")
            steps.append(step)
            states.append(step.state)
        return states, len(lasso.prefix) - 1, steps

    # -- explanation

    def describe_starvation(self, lasso: Lasso) -> RunIsStuck | StarvedSteps | None:
        """Return a note on the steps that the cycle enables but never takes, or on a deadlock; otherwise None."""
        states, loop, steps = self._unroll_lasso(lasso)
        taken = {self._format_call(step): step_label(self.model, step.action) for step in steps}
        enabled = [
            {
                self._format_call(step): step_label(self.model, step.action)
                for step in non_stuttering_steps(self.model, state)
            }
            for state in loop_states(states, loop)
        ]
        calls = {call: action for choices in enabled for call, action in choices.items() if call not in taken}
        # Actions that are never taken at all are more informative than individual calls.
        idle = dict.fromkeys(action for action in calls.values() if action not in taken.values())
        names = list(idle) or list(calls)
        if not names:
            return None if lasso.loop else RunIsStuck()
        if not lasso.loop:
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
