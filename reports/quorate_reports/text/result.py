"""The result of a check as text, the answer first: what holds or fails, how that comes about, and what to do next."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from quorate.data.errors import listed
from quorate.data.reasons.advice import CheckDecides, LargestVariable, NextStep, Note, in_words, lead
from quorate.data.results import CheckResult, PropertyResult, Walks
from quorate.data.trace import TEMPORAL, Trace
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Proved, Vacuous, Violated
from quorate_reports.text.console import NEW, QUIET, TextPage
from quorate_reports.text.properties import REACHABILITY, grouped, write_groups
from quorate_reports.text.scope import scope_lines, statistics
from quorate_reports.text.trace import write_claim, write_failure
from quorate_reports.text.values import printable
from quorate_reports.text.wording import (
    MARKS,
    claim,
    count,
    duration,
    rate,
    setting,
    style_of,
    walked,
)


def check_to_text(
    result: CheckResult,
    *,
    files: Sequence[Path] = (),
    notes: Sequence[Note] = (),
    next_steps: Sequence[NextStep] = (),
    width: int = 80,
) -> str:
    """The answer of a check as plain text of a given width."""
    page = TextPage.in_memory(width)
    write_check(page, result, files=files, notes=notes, next_steps=next_steps)
    return page.text()


def write_check(
    page: TextPage,
    result: CheckResult,
    *,
    files: Sequence[Path] = (),
    notes: Sequence[Note] = (),
    next_steps: Sequence[NextStep] = (),
    verbose: bool = False,
) -> None:
    """Write the result of a check, then the next things to do, a line each. `verbose` shows whole docstrings."""
    write_headline(page, result)
    failures = violations(result)
    if failures:
        for number, trace in enumerate(failures):
            if number:
                page.blank()
                write_claim(page, trace)
            write_failure(page, trace, failing=result.failing)
        if result.walks is None and result.states.distinct:
            page.blank()
            _write_statistics(page, result)
    else:
        _write_unviolated(page, result, verbose=verbose)
    write_notes(page, notes)
    if files:
        page.blank()
        write_files(page, files)
    if next_steps:
        page.blank()
    for step in next_steps:
        write_next(page, step)


def write_bounded(
    page: TextPage,
    result: CheckResult,
    remarks: Sequence[str] = (),
    *,
    reproduce: str,
    files: Sequence[Path] = (),
    quiet: bool = False,
) -> None:
    """Write the answer of a search by z3, which looks at runs of some length and counts no states."""
    write_headline(page, result)
    if quiet:
        return
    for remark in remarks:
        page.line(remark, indent=2, hang=2)
    for trace in violations(result):
        write_failure(page, trace)
    if files:
        page.blank()
        write_files(page, files)
    page.blank()
    page.verbatim(f"reproduce: {reproduce}")


def write_notes(page: TextPage, notes: Sequence[Note]) -> None:
    """What a reader should know besides the answer, each note in a paragraph of its own."""
    for note in notes:
        page.blank()
        for line in in_words(note).split("\n"):
            page.line(printable(line), indent=2, hang=2)


def write_headline(page: TextPage, result: CheckResult) -> None:
    """The answer in one line."""
    style = style_of(result.verdict)
    page.line((f"{MARKS[style]} {headline(result)}", style), hang=2)


def headline(result: CheckResult) -> str:
    """What came of a check, in a sentence without its mark."""
    distinct = result.states.distinct
    match result.verdict:
        case Violated(trace):
            return claim(trace)
        case Vacuous(reason, is_nothing=True):
            return printable(reason[:1].upper() + reason[1:])
        case Vacuous():
            return _missed(result)
        case Inconclusive() if result.walks is not None:
            return f"Nothing fails in {walked(result.walks)}"
        case Inconclusive(reason) if result.states.depth and not distinct:
            # z3 looks at runs, and counts no states
            return f"Nothing fails in runs of up to {count(result.states.depth - 1, 'step')}; {printable(reason)}"
        case Inconclusive(reason):
            return f"Not finished after {count(distinct, 'state')}: {printable(reason)}"
        case Holds() | HoldsWithinBounds() | Proved():
            return _passed(result)


def violations(result: CheckResult) -> tuple[Trace, ...]:
    """The traces of all failures, each once: that of the verdict first."""
    verdicts = [result.verdict, *(item.verdict for item in result.properties)]
    traces: list[Trace] = []
    for verdict in verdicts:
        if isinstance(verdict, Violated) and verdict.trace not in traces:
            traces.append(verdict.trace)
    return tuple(traces)


def write_next(page: TextPage, step: NextStep) -> None:
    """The next thing to do; the command stands whole on one line, so that it can be copied."""
    what = lead(step)
    if len(what) + 3 + len(step.command) <= page.width:
        page.verbatim(f"{what}:  {step.command}")
    else:
        page.verbatim(f"{what}:")
        page.verbatim(step.command, indent=2)


def write_files(page: TextPage, files: Sequence[Path]) -> None:
    """What was saved, a line for each folder."""
    by_folder: dict[Path, list[str]] = {}
    for path in files:
        by_folder.setdefault(path.parent, []).append(path.name)
    for folder, names in by_folder.items():
        page.line((f"Saved in {folder}: ", QUIET), (", ".join(names), QUIET), hang=2)


def _all(distinct: int) -> str:
    return "the only reachable state" if distinct == 1 else f"all {distinct:,} reachable states"


def _missed(result: CheckResult) -> str:
    """Return the headline for a state that was never reached, or a premise that was never true."""
    missed = [item for item in result.properties if item.verdict == result.verdict]
    names, verb = listed([printable(item.name) for item in missed]), "is" if len(missed) == 1 else "are"
    what = "never reached" if all(item.kind == "reachable" for item in missed) else "vacuously true"
    within = " within the bounds" if result.cuts else ""
    return f"{names} {verb} {what}{within} ({count(result.states.distinct, 'state')})"


def _passed(result: CheckResult) -> str:
    """Return the headline of a success. Reachability checks do not "hold", and are named only if nothing else is."""
    states = f"({count(result.states.distinct, 'state')})"
    is_bounded = isinstance(result.verdict, HoldsWithinBounds)
    holding = [item for item in result.properties if item.kind not in REACHABILITY]
    if result.along is not None and not result.properties:
        return f"These steps are possible {states}"
    if result.along is not None:
        where = f"along these steps {states}"
    elif is_bounded:
        where = f"within the bounds {states}"
    elif any(item.kind in TEMPORAL for item in holding) or (result.properties and not holding):
        where = states
    else:
        where = f"in {_all(result.states.distinct)}"
    vacuous = sum(item.cannot_fail is not None for item in holding)
    caveat = "" if not vacuous else ", but cannot fail" if len(holding) == 1 else f", {vacuous} of them vacuously"
    return f"{_subject(holding or result.properties)} {where}{caveat}"


def _subject(properties: Sequence[PropertyResult]) -> str:
    """Return `agreement holds`, `full is reached`, or `2 invariants and 1 liveness property hold`."""
    if not properties:
        return "every assert holds"
    verb = {"reachable": "is reached", "recoverable": "is recoverable"}.get(properties[0].kind, "holds")
    if len(properties) == 1:
        return f"{printable(properties[0].name)} {verb}"
    counts = [count(len(group.properties), group.noun, group.plural) for group in grouped(properties)]
    return f"{listed(counts)} {'hold' if verb == 'holds' else 'pass'}"


# -- what did not fail


def _write_unviolated(page: TextPage, result: CheckResult, *, verbose: bool) -> None:
    if not _is_nothing(result):
        if result.parameters:
            page.line(setting(result.parameters, result.failing), indent=2)
        if result.walks is None:
            _write_statistics(page, result)
    if result.blocked:
        page.blank()
        _write_blocked(page, result.blocked)
    elif result.walks is not None:
        _write_walks(page, result, result.walks)
    elif result.properties:
        write_groups(page, result.properties, verbose=verbose)
    lines = scope_lines(result, page.width - 2)
    if result.walks is None and isinstance(result.verdict, Inconclusive):
        growing = max(result.growth, key=lambda growth: growth.values[-1], default=None)
        if growing is not None and growing.values[-1] > 1:
            lines.append(printable(in_words(LargestVariable(growing.variable))))
    if lines:
        page.blank()
    for line in lines:
        page.line(line, indent=2, hang=2)


def _write_statistics(page: TextPage, result: CheckResult) -> None:
    page.line(statistics(result), indent=2, hang=2)


def _is_nothing(result: CheckResult) -> bool:
    return isinstance(result.verdict, Vacuous) and result.verdict.is_nothing


def _write_blocked(page: TextPage, blocked: Sequence[tuple[str, str]]) -> None:
    """Write for each action why it is not enabled in the initial state."""
    room = min(max(len(name) for name, _ in blocked), page.width // 3)
    for name, why in blocked:
        hang = room + 2 if len(name) <= room else 4
        page.line((f"{printable(name):<{room}}  ", NEW), printable(f"needs {why}"), indent=2, hang=hang)


def _write_walks(page: TextPage, result: CheckResult, walks: Walks) -> None:
    """How fast random walks were, and what they never saw."""
    page.blank()
    speed = rate(walks.steps / walks.seconds) if walks.seconds else "0"
    page.line(f"{duration(walks.seconds)}, {speed} steps a second, seed {walks.seed}", indent=2)
    never = {
        "taken": [action.name for action in result.actions if not action.generated and not action.is_off],
        "reached": [item.name for item in result.properties if item.kind == "reachable" and item.witness is None],
        "changed": result.unchanged,
    }
    for what, names in never.items():
        if names:
            page.line(f"Never {what}: {printable(listed(names))}", indent=2, hang=2)
    of_runs = [item.name for item in result.properties if item.kind in TEMPORAL]
    if of_runs:
        page.line(printable(in_words(CheckDecides(tuple(of_runs)))), indent=2, hang=2)
