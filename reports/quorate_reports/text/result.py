"""The text report of a check: the verdict, then counterexamples or properties, then suggested commands."""

from collections.abc import Sequence
from pathlib import Path

from quorate.data.errors import Diagnostic, join_names
from quorate.data.nouns import pluralize
from quorate.data.proof_scope import AtomicSteps
from quorate.data.reasons.advice import (
    AdviceNote,
    HiddenBugWarning,
    LargestVariable,
    SuggestedCommand,
    TemporalNotSimulated,
    command_label,
    describe_note,
)
from quorate.data.reasons.inconclusive import OnlySimulated, UndecidedUnderLoss
from quorate.data.reasons.size_advice import SizeAdvice, describe_size_advice
from quorate.data.reasons.vacuous import NothingCanFail
from quorate.data.results import CheckResult, PropertyResult, action_labels
from quorate.data.search_statistics import Walks
from quorate.data.trace import TEMPORAL_KINDS, Trace
from quorate.data.verdict import (
    NO_LOSS,
    Holds,
    HoldsWithinBounds,
    Inconclusive,
    Proved,
    Vacuous,
    Violated,
    describe_stopping,
    run_to_bound,
    stopping_actions,
)
from quorate_reports.text.console import BAD, BOLD, DIM, TextPage
from quorate_reports.text.equivalent_lassos import group_equivalent
from quorate_reports.text.proof_scope import write_limits
from quorate_reports.text.properties import REACHABILITY_KINDS, group_properties, write_property_groups
from quorate_reports.text.scope import format_statistics, reduction_lines, scope_lines
from quorate_reports.text.step_labels import with_step_labels
from quorate_reports.text.trace import write_trace, write_trace_headline, write_violation
from quorate_reports.text.values import printable
from quorate_reports.text.wording import (
    VERDICT_MARKS,
    describe_uncaught_errors,
    format_duration,
    format_rate,
    format_setup,
    format_walks,
    trace_headline,
    verdict_style,
)


def check_to_text(
    result: CheckResult,
    *,
    files: Sequence[Path] = (),
    notes: Sequence[AdviceNote] = (),
    next_steps: Sequence[SuggestedCommand] = (),
    width: int = 80,
) -> str:
    """Render the report of a check as plain text wrapped to `width` columns."""
    page = TextPage.in_memory(width)
    write_check_report(page, result, files=files, notes=notes, next_steps=next_steps)
    return page.text()


def write_check_report(
    page: TextPage,
    result: CheckResult,
    *,
    files: Sequence[Path] = (),
    notes: Sequence[AdviceNote] = (),
    next_steps: Sequence[SuggestedCommand] = (),
    verbose: bool = False,
) -> None:
    """Write the report of a check, ending with suggested commands. `verbose` disables docstring truncation."""
    result = with_step_labels(result, action_labels(result))
    write_headline(page, result)
    traces = counterexamples(result)
    if traces:
        for index, (trace, *equivalent) in enumerate(group_equivalent(traces)):
            if index:
                page.blank()
                write_trace_headline(page, trace)
            write_violation(page, trace, result.failing, result.scope.limits)
            _write_equivalent_instances(page, equivalent)
        if result.states.distinct:
            page.blank()
            _write_statistics_line(page, result)
        for line in reduction_lines(result):
            page.line(line, indent=2, hang=2)
    else:
        _write_no_violation(page, result, verbose=verbose)
    if result.advice is not None:
        page.blank()
        write_size_advice(page, result.advice)
    if result.uncaught_errors:
        page.blank()
    for sentence in describe_uncaught_errors(result.uncaught_errors):
        page.line(sentence, indent=2, hang=2)
    write_notes(page, notes)
    if files:
        page.blank()
        write_saved_files(page, files)
    if next_steps:
        page.blank()
    for step in next_steps:
        write_next_step(page, step)


def write_bmc_report(
    page: TextPage,
    result: CheckResult,
    remarks: Sequence[str] = (),
    *,
    reproduce: str,
    files: Sequence[Path] = (),
    quiet: bool = False,
) -> None:
    """Write the report of bounded model checking with z3, which has no state counts."""
    write_headline(page, result)
    if quiet:
        write_warnings(page, result.noted_warnings)
        return
    write_limits(page, result.scope.limits)
    for remark in remarks:
        page.line(remark, indent=2, hang=2)
    for trace in counterexamples(result):
        write_violation(page, trace)
    write_warnings(page, result.noted_warnings)
    if files:
        page.blank()
        write_saved_files(page, files)
    page.blank()
    page.verbatim(f"reproduce: {reproduce}")


def write_notes(page: TextPage, notes: Sequence[AdviceNote]) -> None:
    for note in notes:
        page.blank()
        for line in describe_note(note).split("\n"):
            page.line(printable(line), indent=2, hang=2)


def write_warnings(page: TextPage, warnings: Sequence[Diagnostic]) -> None:
    """Write the warnings that every report of a search or a proof must show, even a quiet one."""
    write_notes(page, list(map(HiddenBugWarning, warnings)))


def write_headline(page: TextPage, result: CheckResult) -> None:
    """Write the overall verdict, preceded by its ✓, ✗ or ? symbol."""
    style = verdict_style(result.verdict)
    page.line((f"{VERDICT_MARKS[style]} {format_headline(result)}", style), hang=2)


def format_headline(result: CheckResult) -> str:
    """Return the overall verdict of a check as one sentence."""
    text = f", for {result.earlier_text}" if result.earlier_text else ""
    return _describe_verdict(result) + text + (format_atomic_steps(result.atomic_steps) if result else "")


def format_atomic_steps(steps: AtomicSteps) -> str:
    """Return the end of a passing headline, which names the steps that no injected crash has interrupted."""
    return f"; this assumes that {printable(steps.describe())}" if steps else ""


def _describe_verdict(result: CheckResult) -> str:
    match result.verdict:
        case Violated(trace):
            return trace_headline(trace)
        case Vacuous(reason, is_nothing=True) | Vacuous(reason, why=NothingCanFail()):
            return printable(reason[:1].upper() + reason[1:])
        case Vacuous():
            return _vacuous_headline(result)
        case Inconclusive(reason) if result.walks is not None:
            has_own_reason = not isinstance(result.verdict.why, OnlySimulated)
            return f"No violation in {format_walks(result.walks)}" + f"; {printable(reason)}" * has_own_reason
        case Inconclusive(reason) if result.counted == "no states" and result.states.depth:
            return f"No violation in runs of up to {pluralize(result.states.depth - 1, 'step')}; {printable(reason)}"
        case Inconclusive(reason, why=UndecidedUnderLoss()):
            name = next(prop.name for prop in result.properties if prop.verdict == result.verdict)
            return f"{printable(name)} is inconclusive: {printable(reason)}"
        case Inconclusive(reason):
            return f"Inconclusive after {_format_count(result)}: {printable(reason)}"
        case Holds() | HoldsWithinBounds() | Proved():
            return _success_headline(result)


def counterexamples(result: CheckResult) -> tuple[Trace, ...]:
    """Return the distinct counterexample traces, starting with the trace of the overall verdict."""
    verdicts = [result.verdict, *(prop.verdict for prop in result.properties)]
    traces: list[Trace] = []
    for verdict in verdicts:
        if isinstance(verdict, Violated) and verdict.trace not in traces:
            traces.append(verdict.trace)
    return tuple(traces)


def write_next_step(page: TextPage, step: SuggestedCommand) -> None:
    """Write a suggested command without wrapping it, so that it can be copied."""
    label = command_label(step)
    if len(label) + 3 + len(step.command) <= page.width:
        page.verbatim(f"{label}:  {step.command}")
    else:
        page.verbatim(f"{label}:")
        page.verbatim(step.command, indent=2)


def write_saved_files(page: TextPage, files: Sequence[Path]) -> None:
    """List the saved files, one line per directory."""
    by_folder: dict[Path, list[str]] = {}
    for path in files:
        by_folder.setdefault(path.parent, []).append(path.name)
    for folder, names in by_folder.items():
        page.line((f"Saved in {folder}: ", DIM), (", ".join(names), DIM), hang=2)


def _write_equivalent_instances(page: TextPage, traces: Sequence[Trace]) -> None:
    if not traces:
        return
    names = join_names([printable(trace.property or "") for trace in traces])
    verb = "is" if len(traces) == 1 else "are"
    page.blank()
    page.line((f"✗ {names} {verb} violated in the same way, with the nodes renamed", BAD), hang=2)


def _format_count(result: CheckResult) -> str:
    return pluralize(result.states.distinct, "state" if result.has_exact_counts else "stored state")


def _describe_count(result: CheckResult) -> str:
    """Return the words that follow the count of a complete search, unless it is that of the reachable states."""
    if not result.has_exact_counts:
        return f" {'covers' if result.states.distinct == 1 else 'cover'} all reachable ones"
    return " after reduction" if result.is_reduced else ""


def _format_all_states(distinct: int) -> str:
    return "the only reachable state" if distinct == 1 else f"all {distinct:,} reachable states"


def _vacuous_headline(result: CheckResult) -> str:
    """Return the headline for a state that was never reached, or a premise that was never true."""
    vacuous = [prop for prop in result.properties if prop.verdict == result.verdict]
    names, verb = join_names([printable(prop.name) for prop in vacuous]), "is" if len(vacuous) == 1 else "are"
    outcome = "never reached" if all(prop.kind == "reachable" for prop in vacuous) else "vacuously true"
    within = " within the bounds" if result.cuts else ""
    return f"{names} {verb} {outcome}{within} ({_format_count(result)})"


def _success_headline(result: CheckResult) -> str:
    """Return the headline of a passing check. It mentions reachability properties only if there are no others."""
    remark = _describe_count(result)
    states = f"({_format_count(result)}{remark})"
    is_bounded = isinstance(result.verdict, HoldsWithinBounds)
    holding = [prop for prop in result.properties if prop.kind not in REACHABILITY_KINDS]
    if result.along is not None and not result.properties:
        return f"These steps are possible {states}"
    applicable = [prop for prop in result.properties if prop.is_applicable]
    if result.along is not None:
        scope = f"along these steps {states}"
    elif is_bounded:
        scope = f"within the bounds {states}"
    elif remark or any(prop.kind in TEMPORAL_KINDS for prop in holding) or (result.properties and not holding):
        scope = states
    else:
        scope = f"in {_format_all_states(result.states.distinct)}"
    passed = holding or applicable
    vacuous = sum(prop.cannot_fail is not None for prop in passed)
    caveat = "" if not vacuous else ", but cannot fail" if len(passed) == 1 else f", {vacuous} of them vacuously"
    if stopping := stopping_actions(result.verdict):
        caveat += f", if {printable(describe_stopping(stopping))}"
    if lossless := [printable(prop.name) for prop in passed if prop.assumes_delivery]:
        subject = "this assumes" if len(lossless) == len(passed) else _format_assuming(lossless)
        caveat += f"; {subject} that {NO_LOSS}"
    return f"{_format_passed_properties(passed)} {scope}{caveat}{format_unchecked(result)}"


def _format_assuming(names: Sequence[str]) -> str:
    return f"{names[0]} assumes" if len(names) == 1 else f"{len(names)} of them assume"


def format_unchecked(result: CheckResult) -> str:
    """Return the end of a passing headline, which names the protocol's main properties that the model lacks."""
    names = result.unchecked_properties
    return f"; {join_names(names)} {'was' if len(names) == 1 else 'were'} not checked" if names else ""


def _format_passed_properties(properties: Sequence[PropertyResult]) -> str:
    """Return a clause such as `agreement holds` or `2 invariants and 1 liveness property hold`."""
    if not properties:
        return "every assert holds"
    verb = {"reachable": "is reached", "recoverable": "is recoverable"}.get(properties[0].kind, "holds")
    if len(properties) == 1:
        return f"{printable(properties[0].name)} {verb}"
    counts = [pluralize(len(group.properties), group.noun, group.plural) for group in group_properties(properties)]
    return f"{join_names(counts)} {'hold' if verb == 'holds' else 'pass'}"


# -- reports without a violation


def _write_no_violation(page: TextPage, result: CheckResult, *, verbose: bool) -> None:
    if not _nothing_was_checked(result):
        if result.parameters:
            page.line(format_setup(result.parameters, result.failing), indent=2)
        # The details of `-v` list all limits.
        if not verbose:
            write_limits(page, result.scope.limits)
        if result.counted != "no states":
            _write_statistics_line(page, result)
    if result.blocked:
        page.blank()
        _write_disabled_actions(page, result.blocked)
    elif result.walks is not None:
        _write_walk_summary(page, result, result.walks)
    elif result.properties:
        write_property_groups(page, result.properties, verbose=verbose)
    lines = scope_lines(result, page.width - 2)
    if result.walks is None and isinstance(result.verdict, Inconclusive):
        # The model cannot shrink a variable that the database generated.
        declared = (growth for growth in result.growth if growth.label == growth.variable)
        largest = max(declared, key=lambda growth: growth.values[-1], default=None)
        if largest is not None and largest.values[-1] > 1:
            lines.append(printable(describe_note(LargestVariable(largest.variable, largest.by_message))))
    if lines:
        page.blank()
    for line in lines:
        page.line(line, indent=2, hang=2)
    if (run := run_to_bound(result.verdict)) is not None:
        page.blank()
        page.line(trace_headline(run), hang=2)
        write_trace(page, run)


def write_size_advice(page: TextPage, advice: SizeAdvice) -> None:
    for line in describe_size_advice(advice).splitlines():
        page.line(printable(line), indent=2, hang=0, wraps=not line.startswith(" "))


def _write_statistics_line(page: TextPage, result: CheckResult) -> None:
    page.line(format_statistics(result), indent=2, hang=2)


def _nothing_was_checked(result: CheckResult) -> bool:
    return isinstance(result.verdict, Vacuous) and result.verdict.is_nothing


def _write_disabled_actions(page: TextPage, blocked: Sequence[tuple[str, str]]) -> None:
    """Write the reason why each action is disabled in the initial state."""
    name_width = min(max(len(name) for name, _ in blocked), page.width // 3)
    for name, guard in blocked:
        hang = name_width + 2 if len(name) <= name_width else 4
        page.line((f"{printable(name):<{name_width}}  ", BOLD), printable(f"needs {guard}"), indent=2, hang=hang)


def _write_walk_summary(page: TextPage, result: CheckResult, walks: Walks) -> None:
    """Write the speed of the random walks, and the actions, goals and variables that they never exercised."""
    page.blank()
    speed = format_rate(walks.steps / walks.seconds) if walks.seconds else "0"
    page.line(f"{format_duration(walks.seconds)}, {speed} steps/s, seed {walks.seed}", indent=2)
    never = {
        "taken": [action.label for action in result.actions if not action.generated and not action.is_off],
        "reached": [prop.name for prop in result.properties if prop.kind == "reachable" and prop.witness is None],
        "changed": result.unchanged,
    }
    for verb, names in never.items():
        if names:
            page.line(f"Never {verb}: {printable(join_names(names))}", indent=2, hang=2)
    temporal = [prop.name for prop in result.properties if prop.kind in TEMPORAL_KINDS]
    if temporal:
        page.line(printable(describe_note(TemporalNotSimulated(tuple(temporal)))), indent=2, hang=2)
