"""The new steps that a counterexample needs.

A step is harmless if the run still fails when the old version takes it. Each new step is reverted in turn, and stays
reverted if it is harmless, so the rest is a minimal set of causes.
"""

from collections.abc import Collection, Mapping, Sequence

from quorate.data.trace import Data, Fault, Trace
from quorate.execution.conditions import condition_holds, violated_constraint
from quorate.execution.divergence.translation import VersionTranslator
from quorate.execution.divergence.versioned_step import VersionedStep
from quorate.host.bug_log import SuppressQuorateError
from quorate.host.interrupt import abort_if_overdue
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition

StateData = Mapping[str, Data]


class MixedRun:
    """The steps of a `trace` from the old state `start`, of which the new version takes only some."""

    def __init__(
        self, trace: Trace, old: VersionTranslator, new: VersionTranslator, start: State, old_names: Mapping[str, str]
    ) -> None:
        self.trace = trace
        self.old = old
        self.new = new
        self.start = start
        self.old_names = old_names

    def needed(self, steps: Sequence[int]) -> tuple[int, ...]:
        kept = set(steps)
        for number in reversed(steps):
            # Without one of its steps, a loop may not close.
            is_in_loop = self.trace.loop is not None and number > self.trace.loop
            if not is_in_loop and self.fails(kept - {number}, self.new):
                kept.remove(number)
        return tuple(sorted(kept))

    def fails(self, new_steps: Collection[int], judge: VersionTranslator) -> bool:
        """Return True if the run can be taken, and then fails as the trace does. `judge` supplies the property."""
        with SuppressQuorateError():
            first = self.trace.steps[0].state
            states: list[StateData] = [{**first, **self.start.to_data(), **(first if 0 in new_steps else {})}]
            for number, step in enumerate(self.trace.steps[1:], start=1):
                version = self.new if number in new_steps else self.old
                after = next((item.state for item in self._take(version, number, states[-1]) if item.state), None)
                is_last = number + 1 == len(self.trace.steps) and self.trace.kind in ("invariant", "step_invariant")
                if after is None or (not is_last and violated_constraint(version.model, after)):
                    return False
                # A variable that only one version has keeps the value that this version gave it.
                states.append({**states[-1], **step.state, **after.to_data()})
            return self._ends_badly(states, new_steps, judge)
        return False

    def _take(self, version: VersionTranslator, number: int, state: StateData) -> list[Transition]:
        abort_if_overdue()
        step = self.trace.steps[number] if number < len(self.trace.steps) else self.trace.failing()
        assert step is not None
        name = self.old_names.get(str(step.action), step.action) if version is self.old else step.action
        taken = VersionedStep(version.model, version.state(state), str(name), version.arguments(step.arguments))
        return taken.transitions or taken.with_similar_message().transitions

    def _ends_badly(self, states: Sequence[StateData], new_steps: Collection[int], judge: VersionTranslator) -> bool:
        trace = self.trace
        if trace.fault is not None and trace.property is None:
            last = self._take(self.new if len(states) in new_steps else self.old, len(states), states[-1])
            return any(is_same_fault(step.fault, trace.fault) for step in last)
        if trace.kind == "deadlock":
            return not any(judge.model._interpreter.transitions(judge.state(states[-1])))
        if not self.old.model._meta.variables.keys() >= set(trace.reads):
            return False
        if trace.loop is not None:
            return judge is self.new and self._has_same_lasso(states)
        prop = find_property(judge.model, trace.property)
        if prop is None or prop.kind not in ("invariant", "step_invariant"):
            return False
        last_states = states[-2:] if prop.is_step_invariant else states[-1:]
        return not condition_holds(prop, *(judge.model._interpreter.at(judge.state(state)) for state in last_states))

    def _has_same_lasso(self, states: Sequence[StateData]) -> bool:
        """Return True if the property reads the trace's values, and the loop enables the trace's steps."""
        pairs = list(zip(states, (step.state for step in self.trace.steps), strict=True))
        if not self.trace.reads or any(own[name] != other[name] for own, other in pairs for name in self.trace.reads):
            return False
        return all(self._enabled(own) == self._enabled(other) for own, other in pairs[self.trace.loop :])

    def _enabled(self, data: StateData) -> list[tuple[str, str]]:
        state = self.new.state(data)
        steps = self.new.model._interpreter.successors(state)
        return [(step.action, repr(step.arguments)) for step in steps if step.state != state]


def is_same_fault(first: Fault | None, second: Fault | None) -> bool:
    """Return True if the same code fails in the same way, or if neither is a fault."""
    if first is None or second is None:
        return first is second
    identities = {(fault.kind, fault.message, fault.span and fault.span.text()) for fault in (first, second)}
    return len(identities) == 1


def find_property(model: Model, name: str | None) -> Property | None:
    declared = (*model._meta.model_properties(), *model._meta.model_lemmas())
    return next((prop for prop in declared if prop.name == name), None)
