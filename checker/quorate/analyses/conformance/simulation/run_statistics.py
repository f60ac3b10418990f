"""What a test with schedules has shown of the code, for a receipt: how many runs, which steps, and who took them."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Mapping
from pathlib import Path
from types import FrameType
from typing import Any

from quorate.analyses.conformance.monitor import Rules
from quorate.analyses.conformance.tracebacks import OURS
from quorate.language.model import Model

HERE = str(Path(__file__).parent)
STANDARD = str(Path(inspect.__file__).parent)


class NotedRuns:
    """Notes what happens in the runs of one test."""

    def __init__(self) -> None:
        self.callers: dict[str, set[str]] = {}
        self.runs: dict[tuple[int, ...], int] = {}

    def step(self, action: str) -> None:
        """A step is reported by whoever calls this: note the files that led to it."""
        if action not in self.callers or len(self.callers[action]) < 2:
            self.callers.setdefault(action, set()).update(_files(sys._getframe(1)))

    def run(self, accidents: list[int]) -> None:
        """A run has ended."""
        key = tuple(accidents)
        self.runs[key] = self.runs.get(key, 0) + 1

    def to_data(self, rules: Rules) -> Mapping[str, Any]:
        """All of it as plain data."""
        model: type[Model] = type(rules.model)
        return {
            "model": model.__name__,
            "file": str(Path(inspect.getsourcefile(model) or "").resolve()),
            "runs": sum(self.runs.values()),
            "different": len(self.runs),
            "callers": {action: sorted(files) for action, files in self.callers.items()},
            "never": rules.never,
            "hidden": [event.action for event in rules.hidden],
        }


def _files(frame: FrameType | None) -> set[str]:
    """The files of the code that led to a frame, up to what runs it."""
    found, has_begun = set(), False
    while frame is not None:
        file = frame.f_code.co_filename
        if not file.startswith(OURS):
            has_begun = True
            if not file.startswith((STANDARD, "<")) or "-packages" in file:
                found.add(str(Path(file).resolve()))
        elif has_begun and file.startswith(HERE):
            break
        frame = frame.f_back
    return found
