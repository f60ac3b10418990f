"""The part of the `check-log` report that describes a line that the model rejects."""

from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate.extensions.conformance.reasons import CanceledStepObserved, describe_rejection
from quorate.host.files import portable_path
from quorate.language.state import value_to_data
from quorate_reports.text.console import BAD, DIM, GOOD, TextPage
from quorate_reports.text.values import format_call, format_value, printable, variable_lines

if TYPE_CHECKING:
    from quorate.extensions.conformance.event import ConformanceFailure
    from quorate.extensions.conformance.inferred_steps import LogExplanation
    from quorate.extensions.logs.log_check import LogCheck
    from quorate.language.state import Transition

MAX_LINE_CHARS = 200
"""Longer log lines are truncated in the report."""


def write_rejection(page: TextPage, check: LogCheck, verdict: ConformanceFailure, ids: Mapping[str, str]) -> None:
    """Write the rejected line and the reason. `ids` maps nodes to their ids in the log."""
    event = verdict.event
    node = verdict.node_id
    unit = check.reader_of(event.line).unit
    after = f", after {pluralize(verdict.event_count, 'event')}"
    page.line(
        (f"{unit} {event.line} is not a step of the model", BAD), after if node is None else f" for {node}{after}"
    )
    page.verbatim(printable(event.text[:MAX_LINE_CHARS]), indent=4)
    _write_closest_step(page, verdict)
    shown = f" ({len(verdict.samples)} shown)" if verdict.state_count > len(verdict.samples) else ""
    page.blank()
    page.line(f"{pluralize(verdict.state_count, 'possible state')} before this {unit}{shown}:")
    for state in verdict.samples:
        for name, value in state.items():
            for line in variable_lines(name, value, page.width - 4):
                page.verbatim(line, indent=4)
        page.blank()
    label = "enabled steps: " if verdict.state_count == 1 else "enabled in the first state: "
    page.line((label, DIM), ", ".join(map(printable, verdict.enabled)) or "none")
    if ids:
        page.line(("ids in the log: ", DIM), printable(", ".join(f"{node} is {name}" for node, name in ids.items())))
    if verdict.explanation is not None:
        _write_explanation(page, verdict.explanation, unit)
    if not verdict.event_count and not check.from_the_middle:
        page.line("if the log starts in the middle of a run, add --from-the-middle")
    page.blank()


def _write_explanation(page: TextPage, explanation: LogExplanation, unit: str) -> None:
    page.blank()
    if explanation.unexplained_line is None:
        page.line(("The log conforms if these unlogged steps happened:", GOOD))
    else:
        lead_in = " These unlogged steps would explain the log up to there:" if explanation.steps else ""
        page.line((f"No unlogged steps explain {unit} {explanation.unexplained_line}.", BAD), lead_in)
    for item in explanation.steps:
        gap = f"between {unit}s {item.after} and {item.before}" if item.after else f"before {unit} {item.before}"
        page.line(printable(f"{gap}: {format_call(item.step.action, _step_args(item.step))}"), indent=4)


def _write_closest_step(page: TextPage, verdict: ConformanceFailure) -> None:
    step = verdict.closest
    if isinstance(verdict.reason, CanceledStepObserved):
        page.line(f"{verdict.event.action} is rejected: {describe_rejection(verdict.reason)}", indent=4)
    elif step is None and verdict.event.action is not None:
        page.line(f"{verdict.event.action} is not enabled: {describe_rejection(verdict.reason)}", indent=4)
    elif step is not None and step.blocked is not None:
        location = "" if step.span is None else f" ({Path(step.span.path).name}:{step.span.line})"
        page.line(printable(f"{step} is blocked: {step.blocked.line()}{location}"), indent=4)
    elif step is not None and step.fault is not None:
        page.line(printable(f"{step} fails: {step.fault.message}"), indent=4)
    elif step is not None and not verdict.mismatched:
        page.line(printable(f"{step} is rejected: {describe_rejection(verdict.reason)}"), indent=4)
    if verdict.mismatched:
        after = "" if step is None else f"after {step}, "
        state = dict(step.state.to_data()) if step is not None and step.state is not None else verdict.samples[0]
        page.line(printable(f"{after}the model and the log differ in {join_names(verdict.mismatched)}:"), indent=4)
        for name in verdict.mismatched:
            for line in variable_lines(name, state[name], page.width - 8):
                page.verbatim(line, indent=8)
            page.verbatim(printable(f"the log has {format_value(verdict.event.state[name])}"), indent=8)


def rejection_data(check: LogCheck, verdict: ConformanceFailure) -> dict[str, Any]:
    """Return the keys of the JSON report that describe the rejected line."""
    step = verdict.closest
    return {
        "events": verdict.event_count,
        "file": check.reader_of(verdict.event.line).name,
        "line": verdict.event.line,
        "event": verdict.event.text,
        "action": verdict.event.action,
        "possible": verdict.state_count,
        "states": [dict(state) for state in verdict.samples],
        "enabled": list(verdict.enabled),
        "nearest": None if step is None else str(step),
        "blocked": None if step is None or step.blocked is None else step.blocked.line(),
        "place": None if step is None or step.span is None else f"{portable_path(step.span.path)}:{step.span.line}",
        "unlike": list(verdict.mismatched),
        "own": verdict.node_id,
        "story": None if verdict.explanation is None else _explanation_to_data(verdict.explanation),
    }


def _step_args(step: Transition) -> dict[str, Any]:
    return {name: value_to_data(value) for name, value in step.arguments.items()}


def _explanation_to_data(explanation: LogExplanation) -> dict[str, Any]:
    steps = [
        {"action": item.step.action, "arguments": _step_args(item.step), "after": item.after, "before": item.before}
        for item in explanation.steps
    ]
    return {"steps": steps, "events": explanation.event_count, "ends": explanation.unexplained_line}
