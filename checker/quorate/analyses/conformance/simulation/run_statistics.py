"""Statistics of a simulation test for `quorate receipt`: run counts, and the files that reported each action."""

from __future__ import annotations

import inspect
import sys
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from types import FrameType
from typing import Any

from quorate.analyses.conformance.monitor import MonitorAutomaton
from quorate.analyses.conformance.tracebacks import HARNESS_DIR

SIMULATION_DIR = str(Path(__file__).parent)
STDLIB_DIR = str(Path(inspect.__file__).parent)


class RunStatistics:
    """The schedules that one test has run, and the source files that reported each action."""

    def __init__(self) -> None:
        self.callers: dict[str, set[str]] = {}
        self.runs = Counter[tuple[int, ...]]()

    def record_step(self, action: str) -> None:
        """Record the files on the call stack as callers of `action`, until at least two are known."""
        if action not in self.callers or len(self.callers[action]) < 2:
            self.callers.setdefault(action, set()).update(_caller_files(sys._getframe(1)))

    def to_data(self, dfa: MonitorAutomaton) -> Mapping[str, Any]:
        model = type(dfa.model)
        return {
            "model": model.__name__,
            "file": str(Path(inspect.getsourcefile(model) or "").resolve()),
            "runs": sum(self.runs.values()),
            "different": len(self.runs),
            "callers": {action: sorted(files) for action, files in self.callers.items()},
            "never": dfa.unused_actions,
            "hidden": [event.action for event in dfa.hidden],
        }


def _caller_files(frame: FrameType | None) -> set[str]:
    """Collect the files on the stack up to the simulator's frames, except Quorate's and the standard library's."""
    files, left_quorate = set(), False
    while frame is not None:
        file = frame.f_code.co_filename
        if not file.startswith(HARNESS_DIR):
            left_quorate = True
            if not file.startswith((STDLIB_DIR, "<")) or "-packages" in file:
                files.add(str(Path(file).resolve()))
        elif left_quorate and file.startswith(SIMULATION_DIR):
            break
        frame = frame.f_back
    return files
