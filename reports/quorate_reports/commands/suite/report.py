"""The result of a suite run, its exit code, and its JSON, JUnit, GitHub and Markdown formats."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from xml.sax.saxutils import escape, quoteattr

from quorate.data.errors import Exit
from quorate.data.reasons.advice import StaleBaselineEntry, describe_note
from quorate.host.files import portable_path
from quorate.language.loading.finder import split_spec
from quorate_reports.commands.suite.answer import SuiteAnswer
from quorate_reports.commands.suite.baseline import COUNT_FIELDS
from quorate_reports.commands.suite.lost_proof import explain_lost_proof
from quorate_reports.commands.suite.outcome import EntryOutcome, outcome_exit_code
from quorate_reports.formats.github import annotation
from quorate_reports.formats.markdown import code_cell, code_span, escape_markdown
from quorate_reports.formats.trace_file import trace_to_data
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_duration, pluralize


@dataclass(frozen=True)
class SuiteReport:
    """The result of a run.

    `stale` names checks found only in the baseline, `new` those missing from it, and `left_out` counts skipped big
    checks.
    """

    suite: str
    answer: SuiteAnswer
    stale: tuple[str, ...]
    new: tuple[str, ...]
    left_out: int
    seconds: float
    reproduce: str

    @property
    def outcomes(self) -> tuple[EntryOutcome, ...]:
        return self.answer.outcomes

    @property
    def exit_code(self) -> Exit:
        return self.answer.exit_code


def list_findings(outcome: EntryOutcome) -> tuple[str, ...]:
    """Return a check's unmet expectations, plus its baseline differences unless it has an unexpected counterexample."""
    if outcome.is_lost_proof:
        return tuple(explain_lost_proof(outcome))
    notes = () if outcome.upgrade_note is None else (f"note: {outcome.upgrade_note}",)
    if outcome.problems and outcome.counterexample is not None:
        return (*outcome.problems, *notes)
    # The note precedes the differences, of which the text report prints only the first few.
    return (*outcome.problems, *notes, *(f"baseline: {difference}" for difference in outcome.differences))


def report_to_data(report: SuiteReport) -> dict[str, Any]:
    return {
        "suite": report.suite,
        "exit_code": int(report.exit_code),
        "seconds": report.seconds,
        "checks": [_outcome_to_data(outcome) for outcome in report.outcomes],
        "stale": list(report.stale),
        "new": list(report.new),
        "left_out": report.left_out,
        "reproduce": report.reproduce,
    }


def _outcome_to_data(outcome: EntryOutcome) -> dict[str, Any]:
    counts = outcome.counts
    return {
        "name": outcome.entry.name,
        "model": outcome.entry.model,
        "parameters": dict(outcome.entry.parameters),
        "expected": outcome.entry.verdict,
        "verdict": outcome.verdict,
        "property": None if counts is None else counts.property,
        "exit_code": int(outcome_exit_code(outcome)),
        "seconds": outcome.seconds,
        "states": None if counts is None else {name: getattr(counts, name) for name in COUNT_FIELDS},
        "digest": None if counts is None else counts.digest or None,
        "problems": list(outcome.problems),
        "differences": list(outcome.differences),
        "upgrade_note": outcome.upgrade_note,
        "error": outcome.error,
        "trace": None if outcome.counterexample is None else trace_to_data(outcome.counterexample),
    }


def format_junit(report: SuiteReport) -> str:
    failures = sum(not outcome.is_as_expected for outcome in report.outcomes) + len(report.stale)
    tests = len(report.outcomes) + len(report.stale)
    totals = f'tests="{tests}" failures="{failures}" errors="0" time="{report.seconds:.3f}"'
    lines = ['<?xml version="1.0" encoding="UTF-8"?>', f"<testsuites {totals}>"]
    lines.append(f"  <testsuite name={_xml_attr(report.suite)} {totals}>")
    for outcome in report.outcomes:
        case = f"classname={_xml_attr(_junit_classname(outcome.entry.model))} name={_xml_attr(outcome.entry.name)}"
        lines.append(f'    <testcase {case} time="{outcome.seconds:.3f}">')
        if not outcome.is_as_expected:
            details = "\n".join(filter(None, [*list_findings(outcome), outcome.error]))
            message = _xml_attr(list_findings(outcome)[0])
            lines.append(f"      <failure message={message}>{escape(_xml_safe(details))}</failure>")
        lines.append("    </testcase>")
    for name in report.stale:
        lines.append(f'    <testcase classname="baseline" name={_xml_attr(name)}>')
        lines.append(f"      <failure message={_xml_attr(_stale_message(name))}/>")
        lines.append("    </testcase>")
    return "\n".join([*lines, "  </testsuite>", "</testsuites>"])


def _stale_message(name: str) -> str:
    return describe_note(StaleBaselineEntry(name, "the baseline"))


def _junit_classname(model: str) -> str:
    """Convert a model spec to a dotted name. Jenkins treats the part before the last dot as the package."""
    target, name = split_spec(model)
    parts = [*Path(target).with_suffix("" if target.endswith((".py", ".json")) else Path(target).suffix).parts, name]
    return ".".join(part for part in parts if portable_path(part).strip("./"))


def _xml_attr(text: str) -> str:
    return quoteattr(_xml_safe(text))


def _xml_safe(text: str) -> str:
    """Escape the unprintable characters that XML cannot represent, but keep line breaks."""
    return "\n".join(printable(line) for line in text.split("\n"))


def github_annotations(report: SuiteReport) -> Iterator[str]:
    """Yield a GitHub Actions error annotation for each failed or stale check."""
    for outcome in report.outcomes:
        if not outcome.is_as_expected:
            details = "\n".join(filter(None, [*list_findings(outcome), outcome.error]))
            yield annotation("error", details, title=outcome.entry.name)
    for name in report.stale:
        yield annotation("error", _stale_message(name), title=name)


def format_markdown(report: SuiteReport) -> str:
    ordered = sorted(report.outcomes, key=lambda outcome: outcome.is_as_expected)
    rows = [
        (
            "✓" if outcome.is_as_expected else "✗",
            code_cell(outcome.entry.name),
            outcome.verdict,
            "" if outcome.counts is None else f"{outcome.counts.distinct:,}",
            format_duration(outcome.seconds),
            "<br>".join(map(escape_markdown, list_findings(outcome))),
        )
        for outcome in ordered
    ]
    rows += [("✗", code_cell(name), "stale", "", "", escape_markdown(_stale_message(name))) for name in report.stale]
    lines = [f"**{format_summary(report)}**", ""]
    lines += ["| | check | verdict | states | time | finding |", "|---|---|---|---:|---:|---|"]
    lines += ["| " + " | ".join(row) + " |" for row in rows]
    return "\n".join([*lines, "", code_span(report.reproduce)])


def format_summary(report: SuiteReport) -> str:
    unfinished = sum(outcome.is_interrupted for outcome in report.outcomes)
    total = len(report.outcomes) - unfinished
    bad = sum(not outcome.is_as_expected for outcome in report.outcomes) - unfinished
    checks = pluralize(total, "check")
    parts = [f"{bad} of {checks} not as expected" if bad else f"{checks} as expected"]
    if unfinished:
        parts.insert(0, f"interrupted with {pluralize(unfinished, 'check')} unfinished")
    if report.stale:
        parts.append(f"{pluralize(len(report.stale), 'stale check')} in the baseline")
    if report.left_out:
        parts.append(f"{pluralize(report.left_out, 'big check')} skipped")
    return "; ".join([*parts, format_duration(report.seconds)])
