"""The line of the user's source at which each action of a trace starts."""

from __future__ import annotations

import linecache
from pathlib import Path

from quorate.data.trace import Trace
from quorate.language.model import Model
from quorate.language.source.locations import is_generated_path, is_library_path


def source_lines(trace: Trace, model: Model) -> dict[str, str]:
    """Return lines such as `def take(self, w):  (jobs.py:20)` by action name. Generated actions have none."""
    names = dict.fromkeys(step.action for step in trace.steps if step.action)
    return {name: line for name in names if (line := _source_line(model, name))}


def _source_line(model: Model, action: str) -> str:
    # Injected faults wrap an action in a generated subclass, so the user's method may belong to a base class.
    for base in type(model).__mro__:
        member = vars(base).get(action)
        code = getattr(getattr(member, "body", member), "__code__", None)
        if code is None or is_generated_path(code.co_filename) or is_library_path(code.co_filename):
            continue
        lines = [line.strip() for line in linecache.getlines(code.co_filename)]
        for number, text in enumerate(lines[code.co_firstlineno - 1 :], code.co_firstlineno):
            # A method's code starts at its decorators. A step of a process or transaction starts at a statement.
            if text.startswith("def ") or (number == code.co_firstlineno and not text.startswith("@")):
                return f"{text}  ({Path(code.co_filename).name}:{number})"
        break
    return ""
