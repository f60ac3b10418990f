"""Replay of a reduced search's traces: CPython takes the same actions in the full model."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import pairwise

from quorate.analyses.reduce.slicing import REMOVED_STEP
from quorate.codegen.kernel import Kernel
from quorate.codegen.packing.layout import occupied_bits, word_masks
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.data.property_kinds import state_count
from quorate.data.trace import Fault, Trace
from quorate.execution.conditions import ConditionError, condition_holds, find_condition_fault
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.native_run import Execution
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition
from quorate.search.engine import ExactSearch
from quorate.search.replay import TraceReplayer, find_step_fault
from quorate.search.results import Violation

MAX_VISITS = 5_000
"""The number of states that one replay may visit while it backtracks."""


class NotReproducedError(Exception):
    """A trace that the full model does not follow, for a reason that slicing allows: removed code fails on the way, or
    the violating step is a removed one that is disabled there. Only an unreduced search can decide the property."""


class FullModelReplayer(TraceReplayer):
    """A builder of traces of the full model. The kernel's codec must encode the full model's states.

    The reduced path determines each state only up to the removed parts and the `swept` variables, so replay is a
    depth-first search that tries the most similar successors first.
    """

    def __init__(
        self, model: Model, kernel: Kernel, search: ExactSearch, properties: Sequence[Property], swept: Iterable[int]
    ) -> None:
        super().__init__(model, kernel, search, properties)
        self._swept_bits = [0] * kernel.layout.words
        for index in swept:
            name, kind = kernel.system.variables[index]
            for word, bits in word_masks(kernel.layout.offsets[name], occupied_bits(kind)).items():
                self._swept_bits[word] |= bits
        self._may_differ = False

    def witness_trace(self, index: int, state_id: int) -> Trace:
        prop = self.properties[index]
        runs = (run for run in self._runs_to(state_id) if self._evaluate(prop, run.last_state) is True)
        return self.participants.trace("reachable", prop.name, self._first(runs), None, None)

    def counterexample(self, violation: Violation) -> Trace:
        runs = self._runs_through(violation)
        if violation.kind == "fault":
            # With fewer fields, a quantifier can visit elements in another order, and fail where the model does not.
            self._may_differ = True
            run = self._first(run for run in runs if self._fault(violation, run.last_state) is not None)
            return self.participants.trace("fault", None, run, self._fault(violation, run.last_state), None)
        prop = self._property_of(violation)
        count = state_count(prop.kind)
        run = self._first(run for run in runs if self._evaluate(prop, *run.last_states(count)) is False)
        reason = explain_property(prop, *map(self.model._interpreter.at, run.last_states(count)))
        return self.participants.trace(violation.kind, prop.name, run, None, reason)

    def _runs_through(self, violation: Violation) -> Iterator[Execution]:
        """Return the executions up to a violation's state, and on through the violating action if there is one."""
        if violation.successor is None:
            return self._runs_to(violation.state)
        if violation.action is None:
            return self._starts(violation.successor)
        name = self.kernel.system.actions[violation.action].name
        self._may_differ = name == REMOVED_STEP
        only = None if name == REMOVED_STEP else name
        runs = self._runs_to(violation.state)
        return (run.extended(step) for run in runs for step in self._steps(run.last_state, only))

    def _starts(self, packed: tuple[int, ...]) -> Iterator[Execution]:
        states = (step.state for step in self.model._interpreter.initial_transitions())
        return (Execution(state) for state in states if state is not None and self.kernel.codec.encode(state) == packed)

    def _fault(self, violation: Violation, state: State) -> Fault | None:
        if violation.property is not None or violation.action is None:
            prop = self._property_of(violation)
            return find_condition_fault(prop, self.model._interpreter.at(state))
        return find_step_fault(self.model, self.kernel.system.actions[violation.action].name, state, self.properties)

    def _first(self, runs: Iterator[Execution]) -> Execution:
        run, may_differ, self._may_differ = next(runs, None), self._may_differ, False
        if run is not None:
            return run
        if may_differ:
            raise NotReproducedError
        raise InternalError("the full model cannot follow a trace of the reduced model", hint=BUG_REPORT_HINT)

    def _runs_to(self, state_id: int) -> Iterator[Execution]:
        """Yield the executions of the full model that correspond to the search's path to a state."""
        path, actions = self.search.path_to(state_id), []
        for old, new in pairwise(path):
            index = self.search.expander.action_between(old, new)
            if index is None:
                raise self.mismatch("the kernel cannot repeat one of its own steps")
            actions.append(self.kernel.system.actions[index].name)
        visited = set[tuple[int, State]]()
        stack = [self._starts(path[0])]
        while stack and len(visited) < MAX_VISITS + len(path):
            run, depth = next(stack[-1], None), len(stack) - 1
            if run is None:
                stack.pop()
            elif (depth, run.last_state) not in visited:
                visited.add((depth, run.last_state))
                if depth == len(actions):
                    yield run
                else:
                    steps = self._matching_steps(run.last_state, actions[depth], path[depth + 1])
                    stack.append(map(run.extended, steps))
        self._may_differ |= bool(stack)

    def _matching_steps(self, state: State, action: str, target: tuple[int, ...]) -> list[Transition]:
        """Return the steps of an action that lead to `target`, apart from swept variables, the most similar first."""
        matches = []
        for step in self._steps(state, action):
            assert step.state is not None
            differences = [a ^ b for a, b in zip(self.kernel.codec.encode(step.state), target, strict=True)]
            is_match = not any(bits & ~swept for bits, swept in zip(differences, self._swept_bits, strict=True))
            if is_match and self._is_within_constraints(step):
                # A sweep mostly clears bits, so a bit that only the target has is the stronger evidence.
                missing = sum((bits & wanted).bit_count() for bits, wanted in zip(differences, target, strict=True))
                matches.append(((missing, sum(map(int.bit_count, differences))), step))
        return [step for _, step in sorted(matches, key=lambda match: match[0])]

    def _steps(self, state: State, action: str | None) -> Iterator[Transition]:
        for step in self.model._interpreter.transitions(state, only=action):
            self._may_differ |= step.fault is not None
            if step.state is not None:
                yield step

    def _is_within_constraints(self, step: Transition) -> bool:
        assert step.state is not None
        return all(self._evaluate(constraint, step.state) for constraint in self.model._meta.constraints())

    def _evaluate(self, condition: Callable[..., bool], *states: State) -> bool | None:
        """Evaluate a property or constraint in CPython. Return None for a runtime error."""
        try:
            return condition_holds(condition, *map(self.model._interpreter.at, states))
        except ConditionError:
            # The unreduced search reports the error.
            self._may_differ = True
            return None
