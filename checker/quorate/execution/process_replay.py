"""A cross-check that runs a model's process generators in lockstep with the atomic steps derived from them."""

from collections.abc import Generator
from typing import Any

from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.execution.native_run import Execution
from quorate.language.model import Model
from quorate.language.processes.declarations import DONE, Process
from quorate.language.runtime.picks import PickedArguments
from quorate.language.state import State, Transition
from quorate.language.types import WorkingState


def replay_processes(model: Model, run: Execution) -> None:
    """Drive the model's generators along an execution. Raises InternalError if one disagrees with its derived step."""
    processes = {name: member for name, member in model._declared.items() if isinstance(member, Process)}
    if model._has_history and not model._keeps_history:
        # Imported lazily because most models have no history.
        from quorate.language.history.effects import reads_history

        # Only the derived steps skip history updates, so these generators cannot run without the history.
        processes = {name: item for name, item in processes.items() if not reads_history(type(model), [item.body])}
    if processes:
        generators, before = GeneratorReplay(model, processes), run.start
        for step in run.steps:
            generators.replay_step(step, before)
            assert step.state is not None
            before = step.state


class GeneratorReplay:
    """The live generators of one execution, one for each process that has started."""

    def __init__(self, model: Model, processes: dict[str, Process]) -> None:
        self.model, self.processes = model, processes
        self.owners = {step: name for name, process in processes.items() for step in process.steps}
        self.running: dict[tuple[str, Any], Generator[Any, Any]] = {}
        self.unfollowed: set[str] = set()
        """The processes with a step that picks, or depends on shared objects. The generators run on values."""
        self.view: Any = None
        """The mutable model instance that the generators receive as `self`."""

    def replay_step(self, step: Transition, before: State) -> bool:
        """Resume the process generator for a step from the state `before`, and check that both have the same effect.

        Return False if the step belongs to no process, or if its process is not at its start and has no live generator.
        """
        name = self.owners.get(step.action)
        key = None if name is None else (name, self._process_node(name, step))
        self._drop_restarted(step, before, key)
        if name is None or key is None or name in self.unfollowed:
            return False
        if not self._is_same_on_values(step, before):
            self.unfollowed.add(name)
            return False
        generator = self.running.get(key) or self._start_generator(name, key[1], before)
        if generator is None:
            return False
        self.running[key] = generator
        chosen = [value for argument, value in step.arguments.items() if argument not in self.processes[name].arguments]
        before = self._state_after_receive(step, before)
        self._load_state(before, step)
        try:
            label = _yield_label(generator.send(chosen[0] if len(chosen) == 1 else tuple(chosen) or None))
        except StopIteration:
            label = DONE
            del self.running[key]
        self._check_agreement(name, key[1], label, step, before)
        return True

    def _is_same_on_values(self, step: Transition, before: State) -> bool:
        interpreter = self.model._interpreter
        action = next(other for other in self.model._meta.actions if other.name == step.action)
        if not interpreter.runs_on_objects(action):
            return True
        if isinstance(step.arguments, PickedArguments) and step.arguments.tape.chosen:
            # The generator has no tape.
            return False
        on_values = interpreter.run_on_values(action, step.arguments, self._state_after_receive(step, before))
        return on_values is not None and on_values.state == step.state

    def _process_node(self, name: str, step: Transition) -> Any:
        """Return the node whose process takes a step, or None for a singleton process."""
        return next((step.arguments[argument] for argument in self.processes[name].arguments), None)

    def _state_after_receive(self, step: Transition, before: State) -> State:
        """Return the state in which a step's body starts, after the received message has been removed."""
        action = next(other for other in self.model._meta.actions if other.name == step.action)
        if action.message is None:
            return before
        return next(
            state for arguments, state in self.model._interpreter.choices(action, before) if arguments == step.arguments
        )

    def _pc(self, name: str, node: Any, state: State) -> Any:
        """Return a process's program counter in a state."""
        return state[name] if node is None else state[name][node]

    def _drop_restarted(self, step: Transition, before: State, actor: tuple[str, Any] | None) -> None:
        """Discard the generators of processes that were reset from outside, for example by a crash."""
        assert step.state is not None
        for name, node in list(self.running):
            if (name, node) != actor and self._pc(name, node, before) != self._pc(name, node, step.state):
                del self.running[name, node]

    def _start_generator(self, name: str, node: Any, before: State) -> Generator[Any, Any] | None:
        """Start a process's generator, or return None if the process is not at its initial label."""
        process = self.processes[name]
        if self._pc(name, node, before) != process.init:
            return None
        self._load_state(before, None)
        generator: Generator[Any, Any] = process.body(self.view, *([] if node is None else [node]))
        if _yield_label(next(generator)) != process.init:
            raise self._mismatch_error(name, "starts at a different label")
        return generator

    def _load_state(self, state: State, step: Transition | None) -> None:
        """Load a state into the view that the generators read and modify."""
        arguments = {} if step is None else dict(step.arguments)
        if self.view is None:
            self.view = self.model._interpreter.at(state, frozen=False)
        vars(self.view).update(_working=WorkingState(state), _before=state, _arguments=arguments, _sent=[])

    def _check_agreement(self, name: str, node: Any, label: str, step: Transition, before: State) -> None:
        """Raise InternalError if a generator's effect differs from its derived step's. The derived step is executed
        again in isolation, because a subclass may override it to do more."""
        working = self.model._interpreter.begin_step(before, step.arguments)
        self.processes[name].steps[step.action](working, **step.arguments)
        state = self.model._interpreter.make_state(working._working)
        if self._pc(name, node, state) != label:
            raise self._mismatch_error(name, f"yields at {label} after {step.action}")
        # Only the derived step updates the program counter.
        if self.model._interpreter.make_state(self.view._working | {name: state[name]}) != state:
            raise self._mismatch_error(name, f"has a different effect in {step.action}")

    @staticmethod
    def _mismatch_error(name: str, detail: str) -> InternalError:
        return InternalError(f"process {name} disagrees with its derived steps: it {detail}", hint=BUG_REPORT_HINT)


def _yield_label(yielded: Any) -> str:
    return str(yielded[0] if isinstance(yielded, tuple) else yielded)
