"""Annotation of an explored state space with flags for initial, terminal and violating states, traces and lassos."""

from collections import deque
from itertools import pairwise

from quorate.data.errors import UsageError
from quorate.data.trace import Data, StepData, Trace
from quorate.language.model import Model
from quorate.language.state import value_to_data
from quorate.search.interpreted_search import InterpretedEdge, InterpretedGraph


class GraphAnnotations:
    """The flags (see `results.FLAGS`) of each state and step in a state graph, by index. `trace_positions` maps each
    state of the highlighted trace to the number of steps before its first occurrence."""

    def __init__(self, space: InterpretedGraph) -> None:
        self.space = space
        self.lassos: list[str] = []
        self.trace_positions: dict[int, int] = {}
        self.step_titles: dict[int, str] = {}
        self.violates = {number: list(names) for number, names in space.violates.items()}
        self.state_flags: list[set[str]] = [set() for _ in space.states]
        self.step_flags: list[set[str]] = [{"violating"} if step.violates else set() for step in space.edges]
        self.roots = sorted(space.initial)
        flagged = {"initial": space.initial, "terminal": space.terminal, "cut": space.cut, "hidden": space.hidden}
        for flag, numbers in (*flagged.items(), ("violating", space.violates)):
            for number in numbers:
                self.state_flags[number].add(flag)
        self.outgoing: dict[int, list[int]] = {}
        for index, step in enumerate(space.edges):
            self.outgoing.setdefault(step.source, []).append(index)
        moving = {step.source for step in space.edges if step.source != step.target}
        moving |= {*space.terminal, *space.cut, *space.hidden, *(number for number, _ in space.faults)}
        for number in range(len(space.states)):
            if number not in moving:
                self.state_flags[number].add("still")

    def mark_lasso(self, trace: Trace, model: Model) -> None:
        """Mark the cycle of a lasso, or the state from which a property's condition is unreachable."""
        numbers = self._state_indices(trace, model)
        if trace.loop is None:
            self._mark_violating(numbers[-1], trace.property)
            return
        self.lassos.append(trace.property or trace.kind)
        for number in numbers[trace.loop :]:
            self.state_flags[number].add("loop")
        if not trace.returns():
            self.state_flags[numbers[-1]].add("stays")
        for index in self._step_indices(trace, numbers)[trace.loop :]:
            self.step_flags[index].add("loop")

    def mark_trace(self, trace: Trace, model: Model) -> None:
        """Mark the states and steps of a trace. Raises UsageError for a step that the model does not take."""
        numbers = self._state_indices(trace, model)
        self.roots = numbers[:1]
        for position, number in enumerate(numbers):
            self.state_flags[number].add("trace")
            self.trace_positions.setdefault(number, position)
        for index, step in zip(self._step_indices(trace, numbers), trace.steps[1:], strict=True):
            self.step_flags[index].add("trace")
            if step.title:
                self.step_titles[index] = f"{step.node}: {step.full_title}" if step.node else step.full_title
        if trace.kind == "deadlock":
            self._mark_violating(numbers[-1], "deadlock")
        if trace.loop is not None or trace.kind == "recoverable":
            self.mark_lasso(trace, model)

    def compute_depths(self) -> dict[int, int]:
        depths = dict.fromkeys(self.roots, 0)
        queue = deque(self.roots)
        while queue:
            number = queue.popleft()
            for index in self.outgoing.get(number, ()):
                target = self.space.edges[index].target
                if target not in depths:
                    depths[target] = depths[number] + 1
                    queue.append(target)
        return depths

    def _mark_violating(self, number: int, name: str | None) -> None:
        self.state_flags[number].add("violating")
        names = self.violates.setdefault(number, [])
        if name is not None and name not in names:
            names.append(name)

    def _state_indices(self, trace: Trace, model: Model) -> list[int]:
        return [self.space.ids[model._interpreter.state_from_data(step.state)] for step in trace.steps]

    def _step_indices(self, trace: Trace, numbers: list[int]) -> list[int]:
        return [
            self._find_step(source, target, step, number)
            for number, ((source, target), step) in enumerate(zip(pairwise(numbers), trace.steps[1:], strict=True), 1)
        ]

    def _find_step(self, source: int, target: int, wanted: StepData, position: int) -> int:
        candidates = [i for i in self.outgoing.get(source, ()) if self.space.edges[i].target == target]
        for index in candidates:
            edge = self.space.edges[index]
            if edge.step.action == wanted.action and step_arguments(edge) == wanted.arguments:
                return index
        message = f"step {position} of the trace ({wanted.title or wanted.action}) is not a step of the model"
        raise UsageError(message, hint="if the model has changed, run `quorate check` for a new counterexample")


def step_arguments(edge: InterpretedEdge) -> dict[str, Data]:
    return {name: value_to_data(value) for name, value in edge.step.arguments.items()}
