"""The comparison of a step on plain objects with the same step on values, which finds Q910 and Q912 without IR."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from quorate.language.actions import Action
from quorate.language.objects.findings import ObjectEffects
from quorate.language.objects.interpreted import record
from quorate.language.state import State, Transition

MAX_ATTEMPTS = 50
"""How often an action is traced in vain, and how often it is compared after a step that changes no object."""


def compare_with_values(action: Action, view: Any, step: Transition | None) -> None:
    """Record a warning if the `step` that has run on a view depends on a shared object."""
    if is_worth_comparing(action, view):
        model = view._interpreter.model
        state, arguments = view._before, view._arguments
        if view._has_changed_constants or model._interpreter.run_on_values(action, arguments, state) != step:
            record_missed_write(model, action, arguments, state)


def is_worth_comparing(action: Action, view: Any) -> bool:
    """Return True if a step may have changed plain objects, and its action has no warning yet."""
    if view._has_changed_objects is None:
        return False
    findings = view._object_findings
    if not view._has_changed_objects and not view._has_changed_constants:
        # The step may have undone its changes.
        findings.compared[action.name] += 1
        if findings.compared[action.name] > MAX_ATTEMPTS:
            return False
    is_reported = bool(findings.observed.get(action.name, ObjectEffects()).missed)
    # Values cannot follow every dataclass, so a difference need not come from a snapshot.
    return not is_reported and findings.traced[action.name] < MAX_ATTEMPTS


def record_missed_write(model: Any, action: Action, arguments: Mapping[str, Any], state: State) -> None:
    """Locate and record the reason why a step on plain objects differs from the same step on values."""
    # Imported lazily, because most models have no difference.
    from quorate.language.objects.missed_writes import find_missed_write

    interpreter = model._interpreter

    def start(call: Callable[..., None]) -> tuple[Any, Callable[[], None]]:
        view = interpreter.begin_step(state, arguments)
        return view, lambda: interpreter.run_body(action, view, arguments, call)

    model._object_findings.traced[action.name] += 1
    if missed := find_missed_write(start(interpreter.call), start(interpreter.call_on_values)):
        record(model, action, ObjectEffects(missed=(missed,)))
