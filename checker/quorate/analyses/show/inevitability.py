"""The first state of a counterexample in which the violation is inevitable (`AF violation` in CTL).

A violation is inevitable in a state if every maximal execution from it violates the same property. An execution is
maximal if it is infinite or ends in a state with no enabled step. No fairness is assumed, so any cycle without a
violation avoids it, even a step that changes nothing. The continuation of a pruned or failing step is unknown.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from quorate.codegen.packing.codec import is_program_counter
from quorate.data.trace import Trace
from quorate.execution.conditions import ConditionError, condition_holds
from quorate.execution.step_outcomes import StepCutOff, StepTaken, classify_step
from quorate.language.model import Model
from quorate.language.processes.declarations import DONE
from quorate.language.state import State, Transition
from quorate.language.transform.generated_steps import explain_lock_cycle
from quorate.language.types import MapValue

MAX_STATES_AFTER_UNKNOWN = 200
"""The number of states still searched for an execution that avoids the violation, once no proof is possible."""


@dataclass(frozen=True)
class Inevitability:
    """The number of trace steps after which the violation is inevitable, or else the `reason` why that is undecided."""

    step: int | None = None
    reason: str = ""


def find_inevitable_step(model: Model, trace: Trace, max_states: int, interrupted: Callable[[], bool]) -> Inevitability:
    """Find the step of a safety counterexample before which the violation is avoidable and after which it is not.

    The result is empty for other kinds of traces, and for a trace that does not violate its property in this model.
    The steps of `trace` must be steps of `model`. At most `max_states` states are expanded.
    """
    search = _AvoidanceSearch(model, trace, max_states, interrupted)
    path = [model._interpreter.state_from_data(step.state) for step in trace.steps]
    try:
        end = search.first_violation(path)
        if end is None:
            return Inevitability()
        # Inevitability carries over to the next state of the trace, so the last avoidable state is the boundary.
        for position in reversed(range(end)):
            if search.is_avoidable(path[position]):
                return Inevitability(position + 1)
    except _InevitabilityUndecidedError as error:
        return Inevitability(reason=str(error))
    except ConditionError as error:
        return Inevitability(reason=f"{error.name} cannot be evaluated in some state")
    return Inevitability(0)


class _InevitabilityUndecidedError(Exception):
    """Raised with the reason why the search can neither prove nor refute that a violation is inevitable."""


class _AvoidanceSearch:
    """A depth-first search for a maximal execution that never violates the property of a trace."""

    def __init__(self, model: Model, trace: Trace, max_states: int, interrupted: Callable[[], bool]) -> None:
        self.model, self.max_states, self.interrupted = model, max_states, interrupted
        declared = {(prop.kind, prop.name): prop for prop in model._meta.model_properties()}
        self.invariant = declared.get(("invariant", trace.property or "")) if trace.kind == "invariant" else None
        is_step = trace.kind == "step_invariant"
        self.step_invariant = declared.get(("step_invariant", trace.property or "")) if is_step else None
        self.is_deadlock = trace.kind == "deadlock"
        self.inevitable: set[State] = set()
        self.remaining = max_states
        self.unknown = ""

    def first_violation(self, path: list[State]) -> int | None:
        """Return the number of steps after which `path` has violated the property, or None if it never does."""
        for position, state in enumerate(path):
            if self._violates(state) or (position and self._step_violates(path[position - 1], state)):
                return position
        return None

    def is_avoidable(self, start: State) -> bool:
        """Return whether a maximal execution from `start`, which is not a violating state, avoids the violation."""
        stack: list[tuple[State, Iterator[State]]] = []
        on_stack: set[State] = set()
        state: State | None = start
        while state is not None or stack:
            if state is None:
                finished, _ = stack.pop()
                on_stack.remove(finished)
                # Wrong if an unknown step was skipped, but then this call returns True or raises, ending the analysis.
                self.inevitable.add(finished)
            elif state not in self.inevitable:
                successors = self._safe_successors(state)
                on_stack.add(state)
                if successors is None or not on_stack.isdisjoint(successors):
                    return True
                stack.append((state, iter(successors)))
            state = next(stack[-1][1], None) if stack else None
        if self.unknown:
            raise _InevitabilityUndecidedError(self.unknown)
        return False

    def _safe_successors(self, state: State) -> list[State] | None:
        """Return the successors that are reached without a violation, or None if no step is enabled."""
        if self.interrupted():
            raise KeyboardInterrupt
        if self.remaining <= 0:
            raise _InevitabilityUndecidedError(self.unknown or f"the search exceeds {self.max_states:,} states")
        self.remaining -= 1
        steps = list(self.model._interpreter.transitions(state))
        targets = dict.fromkeys(target for step in steps if (target := self._target(step)) is not None)
        safe = [target for target in targets if not (self._step_violates(state, target) or self._violates(target))]
        return safe if steps else None

    def _target(self, step: Transition) -> State | None:
        """Return the state after a step. For a pruned or failing step, record that no proof is possible."""
        outcome = classify_step(self.model, step)
        if isinstance(outcome, StepTaken):
            return outcome.target
        reason = "a bound prunes some executions" if isinstance(outcome, StepCutOff) else "a step fails"
        self.unknown = self.unknown or reason
        self.remaining = min(self.remaining, MAX_STATES_AFTER_UNKNOWN)
        return None

    def _violates(self, state: State) -> bool:
        if self.is_deadlock:
            is_stuck = next(self.model._interpreter.transitions(state), None) is None and not self._is_terminated(state)
            return is_stuck or bool(explain_lock_cycle(self.model._interpreter.at(state)))
        return self.invariant is not None and not condition_holds(self.invariant, self.model._interpreter.at(state))

    def _step_violates(self, source: State, target: State) -> bool:
        if self.step_invariant is None:
            return False
        return not condition_holds(
            self.step_invariant, self.model._interpreter.at(source), self.model._interpreter.at(target)
        )

    def _is_terminated(self, state: State) -> bool:
        """Return True if the model has processes and all of them are done, which is not a deadlock."""
        values = [state[name] for name, kind in self.model._meta.variables.items() if is_program_counter(kind)]
        counters = [pc for value in values for pc in (value.values() if isinstance(value, MapValue) else [value])]
        return bool(values) and all(pc == DONE for pc in counters)
