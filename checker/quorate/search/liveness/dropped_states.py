"""The states that a constraint drops. Like an invariant, a formula or a refinement can fail on the step into one."""

import ctypes
import functools
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from quorate.data.errors import UsageError
from quorate.data.trace import Trace
from quorate.execution.conditions import find_condition_fault, violated_constraint
from quorate.execution.explanation.explain_violation import with_notes
from quorate.execution.lasso_evaluation import LassoVerdict
from quorate.execution.refinement_check import find_refinement_violation
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Predicate
from quorate.language.refinement import Refinement
from quorate.language.state import State, Transition
from quorate.search.liveness.edges_codegen import DROPPED_BIT
from quorate.search.liveness.fair_cycles import CycleQueryBuilder
from quorate.search.liveness.graph import STATE_BYTES, StateMask, TransitionGraph
from quorate.search.liveness.lasso import Lasso, bfs_path, to_model_lasso
from quorate.search.liveness.lasso_replay import LassoReplay
from quorate.search.liveness.mapped_states import OUTSIDE_TYPE, MappingFailure
from quorate.search.liveness.refinement import RefinementChecker

type FailureTest = Callable[[list[State]], Trace | None]
"""A function that returns the trace of a run if a property fails in its last state."""


class DroppedStateChecker:
    """A checker for properties that no run within the constraints refutes. `sources` has the state before each of the
    graph's `dropped` states."""

    def __init__(self, replay: LassoReplay, cache_dir: Path | None) -> None:
        self.replay = replay
        self.model = replay.model
        self.graph = replay.graph
        self.cache_dir = cache_dir

    @functools.cached_property
    def sources(self) -> NDArray[np.intp]:
        return self.graph.sources_of(self.graph.edges_with(DROPPED_BIT))

    def _extended_graph(self) -> TransitionGraph:
        """Return the graph in which each dropped step leads to a further state, which has no steps."""
        explored, count = self.graph, len(self.sources)
        explored.reserve(2 * explored.memory_bytes + STATE_BYTES * count)
        graph = explored.with_targets(explored.edges_with(DROPPED_BIT), np.arange(count) + explored.state_count)
        graph.state_count += count
        graph.offsets = np.concatenate([explored.offsets, np.zeros(count, np.uint64) + explored.edge_count])
        graph.live = np.concatenate([explored.live, np.zeros(count, np.uint8)])
        graph.marks = np.zeros(graph.state_count, np.uint8)
        return graph

    def refute_formula(
        self, prop: Property, truth: Mapping[Predicate, StateMask], evaluate: Callable[[int, int, int], StateMask]
    ) -> Trace | None:
        """Return a run that refutes the formula in a dropped state, or None. `evaluate(position, address, count)`
        gives the values of one of the formula's conditions in packed states, up to the first error."""
        test = functools.partial(self._formula_failure, prop)
        trace = _first_failure(test, [], self._dropped_initial_states())
        if trace is not None or not self.graph.dropped:
            return trace
        address = ctypes.addressof(ctypes.c_char.from_buffer(self.graph.dropped))
        extended_truth = {}
        for position, predicate in enumerate(prop.conditions):
            values = evaluate(position, address, len(self.sources))
            if len(values) < len(self.sources):
                return self._trace_beyond(test, bfs_path(self.graph, int(self.sources[len(values)])))
            extended_truth[predicate] = np.concatenate([truth[predicate], values])
        query = CycleQueryBuilder(self._extended_graph(), self.cache_dir).build_query(prop.of_runs, extended_truth)
        if query.refuted is None or not query.refuted.any():
            return None
        states = query.graph.to_state_ids(np.array(query.paths_to_nearest(query.refuted)[0])).tolist()
        explored = [state for state in states if state < self.graph.state_count]
        source = int(self.sources[states[-1] - self.graph.state_count])
        return self._trace_beyond(test, to_model_lasso(self.graph, Lasso((*explored, source), ())).prefix)

    def refute_refinement(self, prop: Refinement, checker: RefinementChecker) -> Trace | None:
        """Return a run whose last step, a dropped one, the abstract model lacks, or None."""
        test = functools.partial(self._refinement_failure, prop, checker.abstract)
        trace = _first_failure(test, [], self._unmatched_initial_states(prop, checker.abstract))
        if trace is not None or not self.graph.dropped:
            return trace
        try:
            index = checker.find_unmatched_dropped_step(self.sources, self.graph.dropped)
        except MappingFailure as error:
            index = error.state
        return None if index is None else self._trace_beyond(test, bfs_path(self.graph, int(self.sources[index])))

    # -- replay in CPython

    def _dropped(self, steps: Iterable[Transition]) -> Iterator[State]:
        states = (step.state for step in steps if step.state is not None)
        return (state for state in states if violated_constraint(self.model, state) is not None)

    def _dropped_initial_states(self) -> Iterator[State]:
        return self._dropped(self.model._interpreter.initial_transitions() if any(self.graph.search.dropped) else ())

    def _unmatched_initial_states(self, prop: Refinement, abstract: Model) -> Iterator[State]:
        if not any(self.graph.search.dropped):
            return
        starts = {step.state for step in abstract._interpreter.initial_transitions()}
        if None in starts:  # a pruned `@init`, whose state is unknown
            return
        for state in self._dropped_initial_states():
            with suppress(UsageError):
                if prop.abstract_state(self.model._interpreter.at(state), abstract) not in starts:
                    yield state

    def _trace_beyond(self, test: FailureTest, path: tuple[int, ...]) -> Trace:
        states = self.replay.decode_states(path)
        trace = _first_failure(test, states, self._dropped(self.model._interpreter.transitions(states[-1])))
        if trace is None:
            raise self.replay.replay.mismatch("a dropped step violates a property in the kernel, but not in Python")
        return trace

    def _formula_failure(self, prop: Property, states: list[State]) -> Trace | None:
        for condition in prop.conditions:
            if find_condition_fault(condition, self.model._interpreter.at(states[-1])) is not None:
                return self.replay.error_trace(states, condition)
        if not LassoVerdict(prop, self.model, states).is_bad_prefix:
            return None
        return self.replay.bad_prefix_trace(prop, states)

    def _refinement_failure(self, prop: Refinement, abstract: Model, states: list[State]) -> Trace | None:
        mapper = prop.state_mapper(abstract)
        if (fault := find_condition_fault(mapper, self.model._interpreter.at(states[-1]))) is not None:
            return None if fault.kind in OUTSIDE_TYPE else self.replay.error_trace(states, mapper)
        reason = find_refinement_violation(prop, self.model, states, None)
        if reason is None:
            return None
        return with_notes(self.replay.replay.build_trace(prop.kind, prop.name, states), reason)


def _first_failure(test: FailureTest, states: list[State], successors: Iterable[State]) -> Trace | None:
    return next(filter(None, (test([*states, successor]) for successor in successors)), None)
