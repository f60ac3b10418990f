"""Statistics of a simulation test for `quorate receipt`: run counts, contention, and the files that ran."""

from __future__ import annotations

import asyncio
import inspect
import itertools
import sys
import threading
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from types import FrameType
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.monitor import MonitorAutomaton
from quorate.analyses.conformance.tracebacks import HARNESS_DIR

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
        self.runs = Counter[tuple[int, ...]]()
        self.has_contention = False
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
        self._steps.append(_TaskStep(self._current_task(), event.action, event.key))

    def record_choice(self) -> None:
        """Record the current task and the files on its call stack at a point where schedules can differ."""
        self._current_task()
        self.files |= _caller_files(sys._getframe(1))

    def end_run(self, choices: Sequence[int]) -> None:
        self.runs[tuple(choices)] += 1
        if self._first_steps is None:
            self._first_steps = self._steps
        self.has_contention = self.has_contention or _shows_contention(self._first_steps, self._steps)
        self._begin_run()

    def _current_task(self) -> int:
        """Number tasks and threads in order of their first appearance, which is comparable between runs."""
        loop = asyncio._get_running_loop()
        task = (None if loop is None else asyncio.current_task(loop)) or threading.current_thread()
        if task not in self._tasks:
            self._tasks[task] = next(self._task_numbers)
        return self._tasks[task]

    def to_data(self, dfa: MonitorAutomaton) -> Mapping[str, Any]:
        model = type(dfa.model)
        return {
            "model": model.__name__,
            "file": str(Path(inspect.getsourcefile(model) or "").resolve()),
            "runs": sum(self.runs.values()),
            "different": len(self.runs),
            "callers": {action: _resolve(files) for action, files in self.callers.items()},
            "files": _resolve(self.files),
            "contention": self.has_contention,
            "never": dfa.unused_actions,
            "hidden": [event.action for event in dfa.hidden],
        }


def _shows_contention(first: Sequence[_TaskStep], second: Sequence[_TaskStep]) -> bool:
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
