"""The author's own generators, which run beside the steps that were made of them."""

from __future__ import annotations

from collections.abc import Generator
from typing import Any

from quorate.data.errors import REPORT, InternalError
from quorate.execution.native_run import Run
from quorate.language.model import Model
from quorate.language.processes.declarations import DONE, Process
from quorate.language.state import State, Transition


def replay_processes(model: Model, run: Run) -> None:
    """Have CPython run the generators of a model along a run. Raises InternalError if one does something else than the
    step that was made of it."""
    processes = {name: one for name, one in model._declared.items() if isinstance(one, Process)}
    if processes:
        generators, before = RunningGenerators(model, processes), run.start
        for step in run.steps:
            generators.take(step, before)
            assert step.state is not None
            before = step.state


class RunningGenerators:
    """The generators of a run: one for each process that has begun in it."""

    def __init__(self, model: Model, processes: dict[str, Process]) -> None:
        self.model, self.processes = model, processes
        self.owners = {step: name for name, one in processes.items() for step in one.steps}
        self.running: dict[tuple[str, Any], Generator[Any, Any, None]] = {}
        self.seen: Any = None
        """The model as the generators see it."""

    def take(self, step: Transition, before: State) -> bool:
        """Take a step, which led from a state to another. False if no generator has to do with it, or if it is not
        known how its process came to where it was."""
        name = self.owners.get(step.action)
        key = None if name is None else (name, self._node(name, step))
        self._restart(step, before, key)
        if name is None or key is None:
            return False
        generator = self.running.get(key) or self._begun(name, key[1], before)
        if generator is None:
            return False
        self.running[key] = generator
        chosen = [value for argument, value in step.arguments.items() if argument not in self.processes[name].arguments]
        before = self._without_message(step, before)
        self._show(before, step)
        try:
            place = _label(generator.send(chosen[0] if len(chosen) == 1 else tuple(chosen) or None))
        except StopIteration:
            place = DONE
            del self.running[key]
        self._compare(name, key[1], place, step, before)
        return True

    def _node(self, name: str, step: Transition) -> Any:
        """The node whose process takes a step; None if there is only one."""
        return next((step.arguments[argument] for argument in self.processes[name].arguments), None)

    def _without_message(self, step: Transition, before: State) -> State:
        """The state in which the body of a step begins: the message that it receives has been taken out."""
        action = next(one for one in self.model.actions if one.name == step.action)
        if action.message is None:
            return before
        return next(state for arguments, state in self.model.choices(action, before) if arguments == step.arguments)

    def _at(self, name: str, node: Any, state: State) -> Any:
        """The place of a process in a state."""
        return state[name] if node is None else state[name][node]

    def _restart(self, step: Transition, before: State, taking: tuple[str, Any] | None) -> None:
        """Forget the generators of processes that a step of others has sent back to their beginning."""
        assert step.state is not None
        for name, node in list(self.running):
            if (name, node) != taking and self._at(name, node, before) != self._at(name, node, step.state):
                del self.running[name, node]

    def _begun(self, name: str, node: Any, before: State) -> Generator[Any, Any, None] | None:
        """The generator of a process that is where it begins."""
        declared = self.processes[name]
        if self._at(name, node, before) != declared.init:
            return None
        self._show(before, None)
        generator: Generator[Any, Any, None] = declared.body(self.seen, *([] if node is None else [node]))
        if _label(next(generator)) != declared.init:
            raise self._disagreement(name, "begins elsewhere")
        return generator

    def _show(self, state: State, step: Transition | None) -> None:
        """Let the generators see a state, and change it."""
        arguments = {} if step is None else dict(step.arguments)
        if self.seen is None:
            self.seen = self.model.at(state, frozen=False)
        vars(self.seen).update(_working=dict(state), _before=state, _arguments=arguments, _sent=[])

    def _compare(self, name: str, node: Any, place: str, step: Transition, before: State) -> None:
        """Raises InternalError if a generator did not do what the step does that was made of it. A subclass may have
        the step do more, so that is taken by itself."""
        taken = self.model._begun(before, step.arguments)
        self.processes[name].steps[step.action](taken, **step.arguments)
        state = self.model._state(taken._working)
        if self._at(name, node, state) != place:
            raise self._disagreement(name, f"waits at {place} after {step.action}")
        # where it waits is known to the step alone
        if self.model._state(self.seen._working | {name: state[name]}) != state:
            raise self._disagreement(name, f"changes something else in {step.action}")

    @staticmethod
    def _disagreement(name: str, what: str) -> InternalError:
        return InternalError(f"the generator {name} and the steps made of it differ: it {what}", hint=REPORT)


def _label(said: Any) -> str:
    """The place that a `yield` names."""
    return str(said[0] if isinstance(said, tuple) else said)
