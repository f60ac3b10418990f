"""Statistics of a simulation test for `quorate receipt`: run counts, reordered steps, and the files that ran."""

import asyncio
import inspect
import itertools
import sys
import threading
from collections import Counter
from collections.abc import Hashable, Iterable, Mapping, Sequence
from pathlib import Path
from types import FrameType
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from quorate.execution.partial_state_match import observation_key
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.tracebacks import HARNESS_DIR

SIMULATION_DIR = str(Path(__file__).parent)
STDLIB_DIR = str(Path(inspect.__file__).parent)


class _TaskStep(NamedTuple):
    """A reported step: the number of its task or thread, its action, and the key of the whole observation."""

    task: int
    action: str
    key: object


class RunStatistics:
    """The schedules that one test has run, and the source files on the stack at its steps and choice points."""

    def __init__(self) -> None:
        self.callers: dict[str, set[str]] = {}
        self.files: set[str] = set()
        self.runs = Counter[tuple[Hashable, ...]]()
        self.is_reordered = False
        self._tasks_by_value: dict[object, set[int]] = {}
        self._values: dict[str, dict[str, set[object]]] = {}
        """The values of the arguments that every step of an action has reported, by action and argument."""
        self._first_steps: list[_TaskStep] | None = None
        self._begin_run()

    def _begin_run(self) -> None:
        self._steps: list[_TaskStep] = []
        # Weak references, because keeping a task alive would delay the report of its unhandled exception.
        self._tasks = WeakKeyDictionary[object, int]()
        self._task_numbers = itertools.count()

    def record_step(self, event: Event) -> None:
        """Record the current task and the files on its call stack as the source of a step."""
        assert event.action is not None
        self.callers.setdefault(event.action, set()).update(_caller_files(sys._getframe(1)))
        task, values = self._current_task(), {name: observation_key(item) for name, item in event.arguments.items()}
        self._steps.append(_TaskStep(task, event.action, event.key))
        for value in values.values():
            self._tasks_by_value.setdefault(value, set()).add(task)
        arguments = self._values.setdefault(event.action, {name: set() for name in values})
        for name in list(arguments):
            if name in values:
                arguments[name].add(values[name])
            else:
                del arguments[name]

    def record_choice(self) -> None:
        """Record the current task and the files on its call stack at a point where schedules can differ."""
        self._current_task()
        self.files |= _caller_files(sys._getframe(1))

    def end_run(self, choices: Sequence[Hashable]) -> None:
        self.runs[tuple(choices)] += 1
        if self._first_steps is None:
            self._first_steps = self._steps
        self.is_reordered = self.is_reordered or _is_reordering(self._first_steps, self._steps)
        self._begin_run()

    def _current_task(self) -> int:
        """Number tasks and threads in order of their first appearance, which is comparable between runs."""
        loop = asyncio._get_running_loop()
        task = (None if loop is None else asyncio.current_task(loop)) or threading.current_thread()
        if task not in self._tasks:
            self._tasks[task] = next(self._task_numbers)
        return self._tasks[task]

    def _private_arguments(self) -> dict[str, list[str]]:
        """Return the arguments of each action whose values no two tasks share, or {} if one task takes all steps."""
        if len(set[int]().union(*self._tasks_by_value.values())) < 2:
            return {}
        shared = {value for value, tasks in self._tasks_by_value.items() if len(tasks) > 1}
        return {
            action: [name for name, values in arguments.items() if shared.isdisjoint(values)]
            for action, arguments in self._values.items()
        }

    def to_data(self, dfa: MonitorAutomaton) -> Mapping[str, Any]:
        model = type(dfa.model)
        return {
            "model": model.__name__,
            "file": str(Path(inspect.getsourcefile(model) or "").resolve()),
            "runs": sum(self.runs.values()),
            "different": len(self.runs),
            "callers": {action: _resolve(files) for action, files in self.callers.items()},
            "files": _resolve(self.files),
            "reordered": self.is_reordered,
            "private": self._private_arguments(),
            "never": dfa.unused_actions,
            "hidden": [event.action for event in dfa.hidden],
        }


def _is_reordering(first: Sequence[_TaskStep], second: Sequence[_TaskStep]) -> bool:
    """Return whether two runs diverge because another task takes the next step, or have the same steps in different
    orders. A fault that only changes the outcome of sequential operations does neither."""
    for a, b in zip(first, second, strict=False):
        if a.task != b.task:
            return True
        if a.action != b.action:
            break
    first_keys, second_keys = [step.key for step in first], [step.key for step in second]
    return first_keys != second_keys and Counter(first_keys) == Counter(second_keys)


def _resolve(files: Iterable[str]) -> list[str]:
    return sorted({str(Path(file).resolve()) for file in files})


def _caller_files(frame: FrameType | None) -> set[str]:
    """Collect the files on the stack up to the simulator's frames, except Quorate's and the standard library's."""
    files, left_quorate = set(), False
    while frame is not None:
        file = frame.f_code.co_filename
        if not file.startswith(HARNESS_DIR):
            left_quorate = True
            if not file.startswith((STDLIB_DIR, "<")) or "-packages" in file:
                files.add(file)
        elif left_quorate and file.startswith(SIMULATION_DIR):
            break
        frame = frame.f_back
    return files
