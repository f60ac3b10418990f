"""Whether a step can be taken in a state, and if not why: as text, and as JSON objects."""

from __future__ import annotations

from typing import Any

from quorate.execution.explain_step import Attempt
from quorate_reports.text.console import BAD, GOOD, NEW, QUIET, TextPage
from quorate_reports.text.trace import change_parts, write_place, write_values
from quorate_reports.text.values import changes, printable

DETAIL = 4
MOST = 8


def write_attempts(page: TextPage, found: list[tuple[Attempt, dict[str, Any]]]) -> None:
    """The steps with what comes of each: the first few, those that can be taken before the others."""
    ordered = sorted(found, key=lambda item: item[0].state is None)
    for attempt, data in ordered[:MOST]:
        if attempt.state is not None:
            page.line((str(attempt), NEW), "  ", ("can be taken", GOOD))
            after = {name: value for name, value in attempt.state.to_data().items() if name in data}
            for change in changes(data, after):
                page.line(*change_parts(change), indent=DETAIL)
        elif attempt.fault is not None:
            page.line((str(attempt), NEW), "  ", (f"fails: {printable(attempt.fault.message)}", BAD))
            write_place(page, attempt.fault.span, indent=DETAIL)
            write_values(page, attempt.fault.values)
        else:
            what = "is cut by a bound" if attempt.cut else "is not enabled"
            page.line((str(attempt), NEW), "  ", (what, BAD))
            if attempt.blocked is not None:
                page.line(printable(attempt.blocked.line()), indent=DETAIL)
            write_place(page, attempt.span, indent=DETAIL)

    if len(found) > MOST:
        page.line((f"and {len(found) - MOST} more; give more arguments to choose among them", QUIET))


def attempts_to_data(found: list[tuple[Attempt, dict[str, Any]]]) -> list[dict[str, Any]]:
    """The same as JSON. `outcome` is "taken", "blocked", "cut" or "fails"; `state` is where it leads."""
    return [_to_data(attempt) for attempt, _ in found]


def _to_data(attempt: Attempt) -> dict[str, Any]:
    fault = attempt.fault
    span = attempt.span if fault is None else fault.span
    outcome = "taken" if attempt.state is not None else "fails" if fault is not None else "blocked"
    reason = fault.message if fault is not None else attempt.blocked.line() if attempt.blocked is not None else None
    return {
        "step": str(attempt),
        "outcome": "cut" if attempt.cut else outcome,
        "reason": reason,
        "line": None if span is None else span.line,
        "values": dict(fault.values) if fault is not None else {},
        "state": None if attempt.state is None else attempt.state.to_data(),
    }
