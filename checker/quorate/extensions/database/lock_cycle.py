"""Explanation of a database deadlock: which client waits for which lock, and which client holds it."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from quorate.data.trace import StatePath, Trace
from quorate.execution.expressions.expression_values import show_value
from quorate.execution.state_estimation import find_step_between
from quorate.extensions.database.step_outcome import LockWait, step_outcome
from quorate.language.model import Model
from quorate.language.state import State
from quorate.language.transform.generated_steps import explain_lock_cycle


def with_lock_cycle(trace: Trace, model: Model) -> Trace:
    """Return a trace that ends in a database deadlock, with its waits as reasons and the contested rows marked."""
    states = [model._interpreter.state_from_data(step.state) for step in trace.steps]
    views: list[Any] = [model._interpreter.at(state) for state in states]
    last = views[-1]
    steps = list(trace.steps)
    deadlocked = [client for client in last._Client if last._is_deadlocked(client)]
    waits: list[tuple[int, str]] = []
    rows: list[StatePath] = []
    for client in deadlocked:
        start = _lasting_since([view._waits[client] is not None for view in views])
        blockers = {last._waits[client], *(last._also_waits[client] if "_also_waits" in model._meta.variables else ())}
        holders = [other for other in deadlocked if other in blockers]
        names = " and ".join(_client_name(last, holder) for holder in holders)
        wait = _wait_in_step(model, states[start - 1], states[start], steps[start].action)
        lock = f"the lock on {wait.lock}" if wait.lock else "a lock"
        detail = f" {wait.detail}" if wait.detail else ""
        text = f"{_client_name(last, client)} waits for {lock}{detail} (step {start}), held by {names}"
        if wait.table in model._meta.variables:
            rows.append((wait.table, wait.row))
            if locked := _locked_since(views, wait.table, wait.row, holders):
                text += f" since step {locked}"
                milestones = (*steps[locked].milestones, f"{names} locks {wait.lock}")
                steps[locked] = replace(steps[locked], milestones=tuple(dict.fromkeys(milestones)))
        waits.append((start, f"{text}."))
    reasons = (*(text for _, text in sorted(waits)), *explain_lock_cycle(last))
    return replace(trace, steps=tuple(steps), reasons=reasons, decided_by=tuple(dict.fromkeys(rows)))


def _wait_in_step(model: Model, old: State, new: State, action: str | None) -> LockWait:
    """Return the lock on which a step of a trace blocked, or an unnamed lock if the model no longer has that step."""
    # A trace stores only the text of a title, so take the step again.
    step = find_step_between(model, old, new, action)
    wait = None if step is None else step_outcome(step).wait
    return wait or LockWait()


def _client_name(view: Any, client: Any) -> str:
    return repr(view._who(client) if len(view._client_types) > 1 else client)


def _lasting_since(values: Sequence[bool]) -> int:
    """Return the first step from which all values are true."""
    return next((number + 1 for number in reversed(range(len(values))) if not values[number]), 0)


def _locked_since(views: Sequence[Any], table: str, row: str, holders: Sequence[Any]) -> int | None:
    """Return the step in which the sole holder took a row's exclusive lock, or None if it holds another lock."""

    def is_locked(view: Any) -> bool:
        locks = getattr(view, f"_{table}_lock", {})
        return any(show_value(key) == row and [owner] == holders for key, owner in locks.items())

    return _lasting_since([is_locked(view) for view in views]) if is_locked(views[-1]) else None
