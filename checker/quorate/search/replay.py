"""From packed states to a trace that native Python has replayed, step by step.

No trace leaves this module without having been run by the model's own methods. Where they disagree with the kernel the
bug is in Quorate, and is reported as one.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Sequence
from itertools import pairwise

from quorate.codegen.kernel import Kernel
from quorate.data.errors import REPORT, InternalError
from quorate.data.trace import Fault, Trace
from quorate.execution.explain_property import Reason, explain_property
from quorate.execution.explain_step import attempt, values_at
from quorate.execution.native_run import Run
from quorate.execution.participants import Participants
from quorate.execution.state_estimation import step_between
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.runtime_errors import fault_of
from quorate.language.state import State, Transition
from quorate.search.bfs import Violation
from quorate.search.results import Explored


def step_fault(model: Model, name: str, old: State, properties: Sequence[Property] = ()) -> Fault | None:
    """Return the first native fault in a step by an action, or in a constraint or step invariant on such a step."""
    for action in model.actions:
        if action.name == name:
            for arguments, before in model.choices(action, old):
                fault = attempt(model, action, arguments, before).fault
                if fault is not None:
                    return fault
    steps = [prop for prop in properties if prop.kind == "step_invariant"]
    for step in model.transitions(old, only=name):
        if step.state is None:
            continue
        new = model.at(step.state)
        views = [(prop, (new,)) for prop in model.constraints()]
        for prop, states in [*views, *((prop, (model.at(old), new)) for prop in steps)]:
            try:
                prop(*states)
            except Exception as error:  # noqa: BLE001 - whatever the model's own text raises is what is reported
                return dataclasses.replace(fault_of(error, prop.name, {}), values=values_at(error))
    return None


class Replay:
    """Builds replayed traces of what a search found."""

    def __init__(self, model: Model, kernel: Kernel, search: Explored, properties: Sequence[Property]) -> None:
        self.model, self.kernel, self.search, self.properties = model, kernel, search, properties
        self.participants = Participants(model)

    def witness(self, number: int, state: int) -> Trace:
        """A shortest trace to a state that satisfies a reachability property."""
        path = self.path(state)
        if not self.properties[number](self.model.at(path[-1])):
            name = self.properties[number].name
            raise self.disagreement(f"{name} is false natively in the witness the kernel found")
        return self.trace("reachable", self.properties[number].name, path)

    def violation(self, found: Violation) -> Trace:
        """The trace of what a search found. Raises InternalError if native Python does not agree."""
        path = self.path(found.state)
        match found.kind:
            case "invariant":
                return self._invariant(found, path)
            case "step_invariant":
                return self._step_invariant(found, path)
            case "deadlock":
                if any(True for _ in self.model.transitions(path[-1])):
                    raise self.disagreement("native Python can leave a state the kernel found terminal")
                return self.trace("deadlock", None, path)
            case _:
                return self._fault(found, path)

    def _invariant(self, found: Violation, path: list[State]) -> Trace:
        prop = self._property(found)
        if prop(self.model.at(path[-1])):
            raise self.disagreement(f"{prop.name} is true natively in the state the kernel found it false in")
        return self.trace("invariant", prop.name, path, reason=explain_property(prop, self.model.at(path[-1])))

    def _step_invariant(self, found: Violation, path: list[State]) -> Trace:
        prop = self._property(found)
        assert found.successor is not None
        is_like_it = self.search.canonical or path[-1]._grows
        path.append(self._violating(prop, path[-1]) if is_like_it else self.decode(found.successor))
        if prop(self.model.at(path[-2]), self.model.at(path[-1])):
            raise self.disagreement(f"{prop.name} is true natively of the step the kernel found it false of")
        views = self.model.at(path[-2]), self.model.at(path[-1])
        return self.trace("step_invariant", prop.name, path, reason=explain_property(prop, *views))

    def _violating(self, prop: Property, old: State) -> State:
        """Where a step leads that violates a step invariant. The search has seen one from a renaming of the state, or
        of its versions."""
        for step in self.model.transitions(old):
            if step.state is not None:
                new = self.model.at(step.state)
                if all(constraint(new) for constraint in self.model.constraints()) and not prop(
                    self.model.at(old), new
                ):
                    return step.state
        raise self.disagreement(f"{prop.name} is true natively of each step from a state the kernel found it false in")

    def _fault(self, found: Violation, path: list[State]) -> Trace:
        if found.action is None:
            fault = self._property_fault(found, path[-1])
        else:
            fault = step_fault(self.model, self.kernel.system.actions[found.action].name, path[-1], self.properties)
        site = self.kernel.system.sites[found.site or 0]
        if fault is None and site.kind == "overflow":
            text = "a number here goes beyond 2**61, which Quorate's kernel cannot hold"
            fault = Fault("overflow", text, self._where(found), {}, site.span)
        if fault is None:
            raise self.disagreement("native Python takes the step at which the kernel found a fault")
        return self.trace("fault", None, path, fault)

    def _where(self, found: Violation) -> str:
        """The name of the action or property that a fault happened in."""
        return self._property(found).name if found.action is None else self.kernel.system.actions[found.action].name

    def _property_fault(self, found: Violation, state: State) -> Fault | None:
        prop = self._property(found)
        try:
            prop(self.model.at(state))
        except Exception as error:  # noqa: BLE001 - whatever the model's own text raises is what is reported
            return dataclasses.replace(fault_of(error, prop.name, {}), values=values_at(error))
        return None

    def _property(self, found: Violation) -> Property:
        assert found.property is not None
        return self.properties[found.property]

    # -- paths

    def path(self, state: int) -> list[State]:
        """The states from an initial one to the one with this id."""
        return self.grown([self.decode(words) for words in self.search.path(state)])

    def grown(self, path: list[State]) -> list[State]:
        """The states of a run, with versions that grow from step to step: a packed state has no more than ranks."""
        if not path[0]._grows:
            return path
        found = [path[0]]
        for new in path[1:]:
            state = self._taken(found[-1], new).state
            assert state is not None
            found.append(state)
        return found

    def decode(self, words: tuple[int, ...]) -> State:
        """A packed state as a native one."""
        return self.kernel.codec.decode(words, self.model.variables)

    def trace(
        self,
        kind: str,
        name: str | None,
        path: list[State],
        fault: Fault | None = None,
        reason: Reason | None = None,
    ) -> Trace:
        """The trace along states."""
        return self.participants.trace(kind, name, self.run(path), fault, reason)

    def run(self, path: list[State]) -> Run:
        """The run along states, each step found among the native ones."""
        # native Python made them, and there may be too many to make them again
        if self.kernel.codec.encode(path[0]) not in self.search.initial:
            raise self.disagreement("the trace starts in a state that is not initial natively")
        return Run(path[0], [self._taken(old, new) for old, new in pairwise(path)])

    def _taken(self, old: State, new: State) -> Transition:
        """The native step from one state to another, by the action that the kernel takes there."""
        encode = self.kernel.codec.encode
        number = self.search.expander.action(encode(old), encode(new))
        step = None
        if number is not None:
            step = step_between(self.model, old, new, self.kernel.system.actions[number].name)
        if step is not None:
            return step
        raise self.disagreement("the kernel takes a step that native Python does not")

    @staticmethod
    def disagreement(what: str) -> InternalError:
        """The error that two engines of Quorate say different things."""
        return InternalError(f"two engines of Quorate disagree: {what}", hint=REPORT)
