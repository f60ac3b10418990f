"""Explanation of a database deadlock: which client waits for which lock, and which client holds it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from quorate.data.trace import StatePath, Trace
from quorate.execution.expression_values import show_value
from quorate.language.generated_steps import explain_lock_cycle
from quorate.language.model import Model

WAIT_TITLE = re.compile(r"waits for \S+(?: on (?P<lock>(?P<table>\S+) id=(?P<row>\S+)|key=\S+))? ?(?P<detail>.*)")
"""The end of a blocked statement's title, such as "waits for c1 on accounts id=2"."""


def with_lock_cycle(trace: Trace, model: Model) -> Trace:
    """Return a trace that ends in a database deadlock, with its waits as reasons and the contested rows marked."""
    views: list[Any] = [model.at(model.state_from_data(step.state)) for step in trace.steps]
    last, steps = views[-1], list(trace.steps)
    deadlocked = [client for client in last._Client if last._is_deadlocked(client)]
    waits: list[tuple[int, str]] = []
    rows: list[StatePath] = []
    for client in deadlocked:
        start = _lasting_since([view._waits[client] is not None for view in views])
        blockers = {last._waits[client], *(last._also_waits[client] if "_also_waits" in model.variables else ())}
        holders = [other for other in deadlocked if other in blockers]
        names = " and ".join(_client_name(last, holder) for holder in holders)
        wait = WAIT_TITLE.search(steps[start].title)
        lock = f"the lock on {wait['lock']}" if wait and wait["lock"] else "a lock"
        detail = f" {wait['detail']}" if wait and wait["detail"] else ""
        text = f"{_client_name(last, client)} waits for {lock}{detail} (step {start}), held by {names}"
        if wait and wait["table"] in model.variables:
            rows.append((wait["table"], wait["row"]))
            if locked := _locked_since(views, wait["table"], wait["row"], holders):
                text += f" since step {locked}"
                milestones = (*steps[locked].milestones, f"{names} locks {wait['lock']}")
                steps[locked] = replace(steps[locked], milestones=tuple(dict.fromkeys(milestones)))
        waits.append((start, f"{text}."))
    reasons = (*(text for _, text in sorted(waits)), *explain_lock_cycle(last))
    return replace(trace, steps=tuple(steps), reasons=reasons, decided_by=tuple(dict.fromkeys(rows)))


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
