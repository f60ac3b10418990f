"""Output of `show --why`: explains why a step is enabled or disabled in a state, as text and as JSON."""

from typing import Any

from quorate.execution.explanation.explain_step import Attempt
from quorate_reports.text.console import BAD, BOLD, DIM, GOOD, TextPage
from quorate_reports.text.trace import change_segments, write_fault_values, write_source_excerpt
from quorate_reports.text.values import diff_states, printable

DETAIL_INDENT = 4
MAX_ATTEMPTS_SHOWN = 8


def write_attempts(page: TextPage, attempts: list[tuple[Attempt, dict[str, Any]]]) -> None:
    """Write the outcomes of the first few attempted steps, listing the successful ones first."""
    ordered = sorted(attempts, key=lambda item: item[0].state is None)
    for attempt, before in ordered[:MAX_ATTEMPTS_SHOWN]:
        if attempt.state is not None:
            page.line((str(attempt), BOLD), "  ", ("is enabled", GOOD))
            after = {name: value for name, value in attempt.state.to_data().items() if name in before}
            for change in diff_states(before, after):
                page.line(*change_segments(change), indent=DETAIL_INDENT)
        elif attempt.fault is not None:
            page.line((str(attempt), BOLD), "  ", (f"fails: {printable(attempt.fault.message)}", BAD))
            write_source_excerpt(page, attempt.fault.span, indent=DETAIL_INDENT)
            write_fault_values(page, attempt.fault.values)
        else:
            status = "is pruned by a bound" if attempt.cut else "is not enabled"
            page.line((str(attempt), BOLD), "  ", (status, BAD))
            if attempt.blocked is not None:
                page.line(printable(attempt.blocked.line()), indent=DETAIL_INDENT)
            write_source_excerpt(page, attempt.span, indent=DETAIL_INDENT)

    if len(attempts) > MAX_ATTEMPTS_SHOWN:
        page.line((f"and {len(attempts) - MAX_ATTEMPTS_SHOWN} more; give the step's arguments to select one", DIM))


def attempts_to_data(attempts: list[tuple[Attempt, dict[str, Any]]]) -> list[dict[str, Any]]:
    """Convert attempted steps to JSON data. `outcome` is "taken", "blocked", "cut" (by a bound) or "fails"; `state` is
    the successor."""
    return [_attempt_to_data(attempt) for attempt, _ in attempts]


def _attempt_to_data(attempt: Attempt) -> dict[str, Any]:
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
