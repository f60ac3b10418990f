"""A saved trace that was run again, as text: does it still happen, and what has changed in the model?"""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from quorate.execution.rerun_outcome import Blocked, Gone, Rerun, Still, Undecided
from quorate_reports.text.console import BAD, GOOD, WARN, TextPage
from quorate_reports.text.styled import Part
from quorate_reports.text.trace import change_parts, write_place
from quorate_reports.text.values import changes, printable, show_call
from quorate_reports.text.wording import GOOD_KINDS, failing

DETAIL = 4


def write_rerun(page: TextPage, again: Rerun, unknown: Sequence[str]) -> None:
    """What came of a trace, and how the model differs from the one that it was saved of. `unknown` are the parameters
    of the trace that the model no longer has."""
    outcome = again.outcome
    what = failing(again.recorded)
    match outcome:
        case Still(trace) if trace.kind == "difference":
            other = printable(trace.property or "the other version")
            page.line(("the run is still possible", WARN), f"; `quorate diff` says whether {other} takes it now")
        case Still(trace):
            good = trace.kind in GOOD_KINDS
            same = failing(trace) == what
            page.line((f"{what} still happens" if same else f"{what}: now {failing(trace)}", GOOD if good else BAD))
        case Blocked():
            step = show_call(outcome.action, outcome.arguments)
            page.line((f"{what} no longer happens: blocked at step {outcome.number}", _style(again)))
            page.line(f"{step} is {'cut by a bound' if outcome.cut else 'not possible'}", indent=2)
            page.line(printable(outcome.reason), indent=DETAIL)
            write_place(page, outcome.span, indent=DETAIL)
        case Gone(trace, reason):
            page.line((f"{what} no longer happens: the trace runs to its end", _style(again)))
            page.line(printable(reason), indent=2)
        case Undecided(reason):
            page.line((f"{what}: not known whether it still happens", WARN))
            page.line(printable(reason), indent=2)
        case _:
            assert_never(outcome)
    _write_differences(page, again, unknown)


def _style(again: Rerun) -> str:
    return WARN if again.exit_code else GOOD


def _write_differences(page: TextPage, again: Rerun, unknown: Sequence[str]) -> None:
    found: Sequence[tuple[str, tuple[str, ...]]] = (
        ("gained the variables", again.gained),
        ("lost the variables", again.lost),
        ("lost the parameters", tuple(unknown)),
    )
    notes: list[Part] = [
        (f"the model has {what} {', '.join(map(printable, names))}", WARN) for what, names in found if names
    ]
    for note in notes:
        page.line(note)
    if again.divergence is not None and not isinstance(again.outcome, Undecided):
        number = again.divergence.number
        where = f"step {number} leads to" if number else "the start is"
        page.line((f"{where} another state than in the file:", WARN))
        old, new = again.recorded.steps[number].state, again.outcome.trace.steps[number].state
        both = again.divergence.variables
        for change in changes({name: old[name] for name in both}, {name: new[name] for name in both}):
            page.line(*change_parts(change), indent=DETAIL)
