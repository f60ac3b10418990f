"""Text output for the replay of a saved trace: its outcome, and the changes in the model since it was saved."""

from collections.abc import Sequence
from typing import assert_never

from quorate.execution.rerun_outcome import Blocked, Gone, Rerun, Still, Undecided
from quorate.language.transform.generated_steps import POSITION_VARIABLE
from quorate_reports.text.console import BAD, GOOD, WARN, TextPage
from quorate_reports.text.trace import change_segments, write_source_excerpt
from quorate_reports.text.values import diff_states, format_call, printable
from quorate_reports.text.wording import WITNESS_KINDS, failure_label

DETAIL_INDENT = 4


def write_replay(page: TextPage, replay: Rerun, lost_parameters: Sequence[str]) -> None:
    """Write the outcome of a replay, and how the model differs from the one that produced the trace."""
    outcome = replay.outcome
    label = failure_label(replay.recorded)
    style = WARN if replay.exit_code else GOOD
    match outcome:
        case Still(trace) if trace.kind == "difference":
            other = printable(trace.property or "the other version")
            page.line(("the trace is still possible", WARN), f"; `quorate diff` checks whether {other} now allows it")
        case Still(trace):
            good = trace.kind in WITNESS_KINDS
            same = failure_label(trace) == label
            status = "still reproduces" if same else f"the trace now ends differently: {failure_label(trace)}"
            status += f", for {replay.earlier_text}" if replay.earlier_text else ""
            page.line((f"{label}: {status}", GOOD if good else BAD))
        case Blocked():
            step = format_call(outcome.label or outcome.action, outcome.arguments)
            page.line((f"{label}: no longer reproduces; blocked at step {outcome.number}", style))
            page.line(f"{step} is {'pruned by a bound' if outcome.cut else 'not enabled'}", indent=2)
            page.line(printable(outcome.reason), indent=DETAIL_INDENT)
            write_source_excerpt(page, outcome.span, indent=DETAIL_INDENT)
        case Gone(trace, reason):
            page.line((f"{label}: no longer reproduces; the trace runs to its end", style))
            page.line(printable(reason), indent=2)
        case Undecided(reason):
            page.line((f"{label}: cannot determine whether the trace still reproduces", WARN))
            page.line(printable(reason), indent=2)
        case _:
            assert_never(outcome)
    _write_differences(page, replay, lost_parameters)


def _write_differences(page: TextPage, replay: Rerun, lost_parameters: Sequence[str]) -> None:
    # A database model keeps its locks and the progress of its transactions in hidden variables.
    names = (*replay.recorded.steps[0].state, *replay.gained)
    generated = {name for name in names if name.startswith("_")} if POSITION_VARIABLE in names else set()
    differences: Sequence[tuple[str, tuple[str, ...]]] = (
        ("gained the variables", tuple(name for name in replay.gained if name not in generated)),
        ("lost the variables", tuple(name for name in replay.lost if name not in generated)),
        ("lost the parameters", tuple(lost_parameters)),
    )
    for phrase, names in differences:
        if names:
            page.line((f"the model has {phrase} {', '.join(map(printable, names))}", WARN))
    if replay.divergence is not None and not isinstance(replay.outcome, Undecided):
        number = replay.divergence.number
        subject = f"the state after step {number}" if number else "the initial state"
        page.line((f"{subject} differs from the saved trace:", WARN))
        old, new = replay.recorded.steps[number].state, replay.outcome.trace.steps[number].state
        variables = [name for name in replay.divergence.variables if name not in generated]
        if not variables:
            page.line("in the progress, locks or uncommitted rows of a transaction", indent=DETAIL_INDENT)
        for change in diff_states({name: old[name] for name in variables}, {name: new[name] for name in variables}):
            page.line(*change_segments(change), indent=DETAIL_INDENT)
