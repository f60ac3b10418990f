"""The states and traces of paths and lassos in the state graph."""

from quorate.data.reasons.trace_notes import UnrecoverableStates
from quorate.data.trace import Trace
from quorate.execution.conditions import condition_holds
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.explanation.explain_violation import with_notes
from quorate.execution.lasso_evaluation import LassoVerdict
from quorate.execution.refinement_check import find_refinement_violation
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.state import State, Transition
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.liveness.fairness import EdgeLabels
from quorate.search.liveness.graph import TransitionGraph
from quorate.search.liveness.lasso import Lasso
from quorate.search.liveness.quotient import QuotientGraph
from quorate.search.liveness.run_replay import RunReplay


class LassoReplay(RunReplay):
    """A converter from paths and lassos in the state graph to validated traces."""

    search: BreadthFirstSearch

    def __init__(self, model: Model, graph: TransitionGraph, labels: EdgeLabels) -> None:
        super().__init__(model, graph.search)
        self.graph = graph
        self.labels = labels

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

    def bad_prefix_trace(self, prop: Property, states: list[State]) -> Trace:
        """Return the trace of a finite run that violates a temporal property on every continuation."""
        verdict = LassoVerdict(prop, self.model, states)
        if not verdict.is_bad_prefix:
            raise self.replay.mismatch(f"a finite prefix violates {prop.name} in the kernel, but not in Python")
        return self.replay.build_trace(prop.kind, prop.name, states, reason=verdict.explain())

    def refinement_trace(self, prop: Refinement, lasso: Lasso, *, is_infinite: bool) -> Trace:
        """Return the trace of an execution that the abstract model does not allow, with the reason. Unless
        `is_infinite`, only the finite path is checked."""
        states, entry, steps = self.unroll(lasso)
        loop = entry if is_infinite else None
        reason = find_refinement_violation(prop, self.model, states, loop)
        if reason is None:
            raise self.replay.mismatch(f"an execution violates {prop.name} in the kernel, but not in Python")
        run = self.replay.replay_path(states[: entry + 1]).extended(*steps)
        trace = self.replay.participants.trace(prop.kind, prop.name, run, loop=loop)
        return with_notes(trace, reason)

    def decode_states(self, ids: tuple[int, ...]) -> list[State]:
        return self.replay.restore_versions([self.replay.decode(words) for words in self.search.concrete_path(ids)])

    def unroll(self, lasso: Lasso) -> tuple[list[State], int, list[Transition]]:
        """Return the states of a lasso's prefix and loop, the index where the loop starts, and the loop's steps."""
        states, steps = self.decode_states(lasso.prefix), list[Transition]()
        if isinstance(self.graph, QuotientGraph):
            loop = self.graph.unfold_loop(self.search.concrete_path(lasso.prefix)[-1], lasso)
        else:
            loop = [(label, self.search.store.state(target)) for label, target in lasso.loop]
        for label, target in loop:
            action, _ = self.labels.decode(label)
            new = self.replay.decode(target)
            candidates = (
                step for step in self.model._interpreter.transitions(states[-1], only=action) if step.state == new
            )
            step = next((step for step in candidates if self.labels.matches(label, step)), None)
            if step is None or step.state is None:
                raise self.replay.mismatch("the kernel takes a step in a loop that is not possible in Python")
            steps.append(step)
            states.append(step.state)
        return states, len(lasso.prefix) - 1, steps
