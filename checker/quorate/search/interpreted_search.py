"""Breadth-first search of a small model in CPython, without packing or compilation.

The compiled search is about a thousand times faster but stores no edges. This one builds the full state graph.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace

from quorate.data.errors import UsageError
from quorate.data.trace import Fault
from quorate.execution.conditions import ConditionError, condition_holds, violated_constraint
from quorate.execution.step_outcomes import StepCutOff, StepFaulted, classify_step
from quorate.language.model import Model, iter_initial_states
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition, value_to_data


@dataclass(frozen=True)
class InterpretedEdge:
    """An edge of the state graph between two state IDs. `violates` names the step invariants that it violates."""

    source: int
    target: int
    step: Transition
    violates: tuple[str, ...] = ()


@dataclass
class InterpretedGraph:
    """A state graph whose states are numbered in order of discovery, with annotations keyed by state ID.

    `hidden` counts, per state and action, the steps that leave the requested part of the graph. `cut` counts the steps
    that a bound or a constraint prunes. `faults` lists the runtime errors of each state's steps and invariants. A state
    that a constraint drops is present, without its steps, only if it shows a violation or is part of a given path.
    """

    states: list[State] = field(default_factory=list)
    ids: dict[State, int] = field(default_factory=dict)
    initial: set[int] = field(default_factory=set)
    terminal: set[int] = field(default_factory=set)
    violates: dict[int, tuple[str, ...]] = field(default_factory=dict)
    hidden: dict[int, Counter[str]] = field(default_factory=dict)
    cut: dict[int, int] = field(default_factory=dict)
    edges: list[InterpretedEdge] = field(default_factory=list)
    faults: list[tuple[int, Fault]] = field(default_factory=list)

    def add(self, state: State) -> int:
        state_id = self.ids.setdefault(state, len(self.states))
        if state_id == len(self.states):
            self.states.append(state)
        return state_id


class InterpretedSearch:
    """A breadth-first search that builds a state graph by running the model's Python methods."""

    def __init__(self, model: Model, max_states: int, interrupted: Callable[[], bool]) -> None:
        self.model, self.max_states, self.interrupted = model, max_states, interrupted
        declared = model._meta.model_properties()
        self.invariants = [prop for prop in declared if prop.kind == "invariant"]
        self.step_invariants = [prop for prop in declared if prop.is_step_invariant]
        self.graph = InterpretedGraph()
        self._steps_cache: dict[State, tuple[Transition, ...]] = {}

    def explore_all(self) -> InterpretedGraph:
        """Return the graph of all reachable states. Raises UsageError beyond `max_states`, LoadError if a constraint
        fails in an initial state, and KeyboardInterrupt."""
        starts = iter_initial_states(self.model)
        self._add_states(state for state in starts if self._passes_constraints(state) or self._shows_failure(state))
        self.graph.initial = set(range(len(self.graph.states)))
        expanded = 0
        while expanded < len(self.graph.states):
            self._expand(expanded, discover=True)
            expanded += 1
        return self.graph

    def explore_neighborhood(self, path: Iterable[State], radius: int) -> InterpretedGraph:
        """Return the graph of the states within `radius` steps of `path`. Raises UsageError beyond `max_states`."""
        graph, level_start = InterpretedGraph(), 0
        self.graph = graph
        self._add_states(path)
        for _ in range(radius):
            level_end = len(graph.states)
            for state_id in range(level_start, level_end):
                self._expand(state_id, discover=True)
            level_start = level_end
        # The outermost states get edges only to states that are already in the graph.
        for state_id in range(level_start, len(graph.states)):
            self._expand(state_id, discover=False)
        graph.initial = {graph.ids[state] for state in self.model._interpreter.initial_states() if state in graph.ids}
        return graph

    def _add_states(self, states: Iterable[State]) -> None:
        for state in states:
            self._add_state(state)

    def _add_state(self, state: State) -> int:
        count = len(self.graph.states)
        state_id = self.graph.add(state)
        if state_id == count:
            if count >= self.max_states:
                raise TooManyStatesError(self.max_states)
            violated = self._find_violated(self.invariants, state_id)
            if violated:
                self.graph.violates[state_id] = violated
        return state_id

    def _passes_constraints(self, state: State) -> bool:
        return violated_constraint(self.model, state) is None

    def _shows_failure(self, state: State, before: State | None = None) -> bool:
        """Return True if an invariant is false or fails in a state, or a step invariant on the step from `before`."""
        at = self.model._interpreter.at
        try:
            if not all(condition_holds(prop, at(state)) for prop in self.invariants):
                return True
            return before is not None and not all(
                condition_holds(p, at(before), at(state)) for p in self.step_invariants
            )
        except ConditionError:
            return True

    def _find_violated(self, props: list[Property], state_id: int, step: Transition | None = None) -> tuple[str, ...]:
        """Return the names of the properties that are false in a state, or for a step from it. Record their errors."""
        views = [self.model._interpreter.at(self.graph.states[state_id])]
        if step is not None and step.state is not None:
            views.append(self.model._interpreter.at(step.state))
        violated = []
        for prop in props:
            try:
                if not condition_holds(prop, *views):
                    violated.append(prop.name)
            except ConditionError as error:
                self._record_error(error, state_id, step)
        return tuple(violated)

    def _record_error(self, error: ConditionError, state_id: int, step: Transition | None) -> None:
        """Record a condition's runtime error as a failure of the step that led to its evaluation, if there is one."""
        fault = replace(error.fault, message=f"{error.name} cannot be evaluated: {error.fault.message}")
        if step is not None:
            arguments = {name: value_to_data(value) for name, value in step.arguments.items()}
            fault = replace(fault, action=step.action, arguments=arguments)
        self.graph.faults.append((state_id, fault))

    def _expand(self, state_id: int, *, discover: bool) -> None:
        """Add the outgoing edges of a state. Edges to new states are added only if `discover` is set."""
        if self.interrupted():
            raise KeyboardInterrupt
        graph, state = self.graph, self.graph.states[state_id]
        with suppress(ConditionError):
            if not self._passes_constraints(state):
                return
        # Cached because callers retry with a smaller radius when a neighborhood is too large.
        if state not in self._steps_cache:
            self._steps_cache[state] = tuple(self.model._interpreter.transitions(state))
        for step in self._steps_cache[state]:
            try:
                outcome = classify_step(self.model, step)
            except ConditionError as error:
                self._record_error(error, state_id, step)
                continue
            if isinstance(outcome, StepFaulted):
                graph.faults.append((state_id, outcome.fault))
                continue
            if isinstance(outcome, StepCutOff):
                graph.cut[state_id] = graph.cut.get(state_id, 0) + 1
                if step.state is None or not (step.state in graph.ids or self._shows_failure(step.state, state)):
                    continue
            assert step.state is not None
            if discover or step.state in graph.ids:
                target = self._add_state(step.state)
                violated = self._find_violated(self.step_invariants, state_id, step)
                graph.edges.append(InterpretedEdge(state_id, target, step, violated))
            else:
                graph.hidden.setdefault(state_id, Counter())[step.action] += 1
        if not self._steps_cache[state]:
            graph.terminal.add(state_id)


class TooManyStatesError(UsageError):
    def __init__(self, limit: int) -> None:
        super().__init__(f"there are more than {limit:,} states", hint="choose smaller parameters, or a larger limit")
        self.limit = limit
