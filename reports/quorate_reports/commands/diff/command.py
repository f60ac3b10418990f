"""The `diff` command: compare the behaviors of two versions of a model."""

from collections.abc import Callable, Mapping
from contextlib import ExitStack
from pathlib import Path

import quorate
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, UsageError
from quorate.data.results import CheckResult
from quorate.data.verdict import Verdict, describe_stopping, exit_code, stopping_actions, worst_verdict
from quorate.host import shell
from quorate.language.loading.finder import find_function
from quorate.language.loading.git_revisions import open_model
from quorate.language.loading.snapshot import SourceSnapshot
from quorate_reports.commands.diff.options import DiffOptions, instantiate_models
from quorate_reports.commands.diff.report import DiffReportWriter
from quorate_reports.text.console import TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import verdict_style

type VerdictChanges = Mapping[str, tuple[str, str]]
"""The old and new verdict names, keyed by property name."""


def compare_models(options: DiffOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool]) -> int:
    """Compare two models and return the exit code: 0 if they have the same nontrivial behavior, the new version's code
    if a property whose verdict changed fails, and otherwise 10."""
    limits = {**options.limits, "interrupted": interrupted}
    mapping = find_function(options.mapping) if options.mapping else None
    with ExitStack() as stack:
        stack.enter_context(SourceSnapshot().in_use())
        specs = (options.old, options.new)
        old, new = instantiate_models([open_model(spec, options.faults) for spec in specs], options)
        builds = [stack.enter_context(ModelBuild(model)) for model in (old, new)]
        # The states are compared too, so symmetry reduction and early exit must not skip any.
        before, after = [quorate.check(build, keep_going=True, symmetry=False, **limits) for build in builds]
        diff = quorate.compare(*builds, mapping=mapping, **limits)
    verdicts = changed_verdicts(before, after)
    code = Exit.HOLDS if diff.same and diff.refines and not verdicts else Exit.VACUOUS
    if verdicts and exit_code(after.verdict) != Exit.HOLDS:
        code = exit_code(worst_verdict(tuple(item.verdict for item in after.properties if item.name in verdicts)))
    report = DiffReportWriter(options, page, errors)
    if options.is_json:
        changes = [{"property": name, "old": a, "new": b} for name, (a, b) in verdicts.items()]
        report.write_json(diff, {"verdicts": changes}, code)
    else:
        report.write_text(diff, lambda: _write_verdicts(page, verdicts, after), old, new)
    return int(code)


def _write_verdicts(page: TextPage, verdicts: VerdictChanges, check: CheckResult) -> None:
    for name, (before, after) in verdicts.items():
        verdict = next((item.verdict for item in check.properties if item.name == name), check.verdict)
        page.line(f"{printable(name)}: the verdict changed from {before} to ", (after, verdict_style(verdict)))


def _describe(verdict: Verdict) -> str:
    stopping = stopping_actions(verdict)
    return f"holds if {describe_stopping(stopping)}" if stopping else verdict.name


def changed_verdicts(old: CheckResult, new: CheckResult) -> VerdictChanges:
    """Return the properties whose verdict changed. A property that one version lacks is "absent" there."""
    before, after = ({item.name: _describe(item.verdict) for item in result.properties} for result in (old, new))
    names = dict.fromkeys((*before, *after))
    pairs = {name: (before.get(name, "absent"), after.get(name, "absent")) for name in names}
    return {name: pair for name, pair in pairs.items() if pair[0] != pair[1]}


def run(options: DiffOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run `quorate diff` and return the exit code."""
    if Path(options.new).suffix == ".tla":
        raise UsageError(
            "the TLA+ specification must be the first argument",
            hint=shell.join_command(["quorate", "diff", str(options.new), str(options.old)]),
        )
    if {".tla", ".dot"}.intersection(Path(options.old).suffixes):
        from quorate_reports.commands.diff.tla import compare_specification

        return compare_specification(options, page, errors, interrupted or (lambda: False))
    return compare_models(options, page, errors, interrupted or (lambda: False))
