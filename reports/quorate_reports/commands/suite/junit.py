"""The result of a suite run as JUnit XML."""

from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from xml.sax.saxutils import escape, quoteattr

from quorate.analyses.suite.outcome import CheckOutcome
from quorate.host.files import portable_path
from quorate.language.loading.finder import split_spec
from quorate_reports.commands.suite.losses import entries_to_text, loss_entries
from quorate_reports.commands.suite.report import SuiteReport, list_findings
from quorate_reports.text.trace import trace_to_text
from quorate_reports.text.values import printable


def format_junit(report: SuiteReport) -> str:
    result = report.result
    counts = Counter([*map(_element_name, report.outcomes), *("failure" for _ in result.removed)])
    totals = f'tests="{counts.total()}" failures="{counts["failure"]}" errors="{counts["error"]}"'
    totals += f' time="{result.seconds:.3f}"'
    lines = ['<?xml version="1.0" encoding="UTF-8"?>', f"<testsuites {totals}>"]
    lines.append(f'  <testsuite name={_xml_attr(result.name)} {totals} skipped="{counts["skipped"]}">')
    for outcome in report.outcomes:
        case = f"classname={_xml_attr(_junit_classname(outcome.check.model))} name={_xml_attr(outcome.check.label)}"
        lines.append(f'    <testcase {case} time="{outcome.seconds:.3f}">')
        if element := _element_name(outcome):
            message = _xml_attr(list_findings(outcome)[0])
            lines.append(f"      <{element} message={message}>{escape(_xml_safe(_details(outcome)))}</{element}>")
        if outcome.warning is not None:
            lines.append(f"      <system-err>{escape(_xml_safe(outcome.warning))}</system-err>")
        lines.append("    </testcase>")
    for loss in result.removed:
        lines.append(f'    <testcase classname="baseline" name={_xml_attr(loss.check)}>')
        lines.append(f"      <failure message={_xml_attr(str(loss))}/>")
        lines.append("    </testcase>")
    if output := "\n".join([*_comparison_lines(report), *report.summary.lines()]):
        lines.append(f"    <system-out>{escape(_xml_safe(output))}</system-out>")
    return "\n".join([*lines, "  </testsuite>", "</testsuites>"])


def _comparison_lines(report: SuiteReport) -> Iterator[str]:
    """Yield the lost claims, and the comparison with `--base`, which is no test case: it leaves the exit code alone."""
    base = report.result.base
    if base is not None or report.claim_changes:
        yield report.headline
    for label, entries in report.claim_changes:
        yield from (f"{label}: {entries_to_text([entry])}" for entry in entries)
    if base is None:
        return
    for outcome in base.changed:
        yield f'changed since {base.revision} in "{outcome.check.label}": {"; ".join(outcome.differences)}'
    yield from base.notes


def _element_name(outcome: CheckOutcome) -> str | None:
    if outcome.is_as_expected:
        return None
    if outcome.is_skipped:
        return "skipped"
    return "error" if outcome.error or outcome.is_interrupted else "failure"


def _details(outcome: CheckOutcome) -> str:
    traces = [outcome.counterexample] if outcome.problems else [item.trace for item in outcome.departures]
    steps = "\n".join(trace_to_text(trace) for trace in traces if trace is not None)
    evidence = [line for entry in loss_entries(outcome.lost) for line in entry.details]
    parts = [*list_findings(outcome), *evidence, outcome.error, steps, f"reproduce: {outcome.check.command}"]
    return "\n".join(filter(None, parts))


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
