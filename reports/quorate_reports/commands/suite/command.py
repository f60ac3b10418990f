"""The `test` command: run suites, compare the results with their baselines, and write a report."""

import json
from collections.abc import Callable
from contextlib import closing, nullcontext
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Literal, assert_never

from quorate.analyses.suite.run import run_suite
from quorate.data.nouns import pluralize
from quorate.data.quantities import parse_count, parse_seconds
from quorate_reports.cli.options import (
    folder_option,
    max_time_option,
    option,
    quiet_option,
    report_format,
    shell_command,
    variadic_argument,
)
from quorate_reports.cli.save_trace import DEFAULT_OUT_FOLDER
from quorate_reports.commands.suite.junit import format_junit
from quorate_reports.commands.suite.markdown import format_markdown
from quorate_reports.commands.suite.progress import SuiteProgress
from quorate_reports.commands.suite.report import SuiteReport, report_to_data
from quorate_reports.commands.suite.text import SuiteTextWriter
from quorate_reports.formats.github import pull_request_base, suspend_workflow_commands
from quorate_reports.text.console import TextPage

SuiteFormat = Literal["text", "json", "junit", "github", "markdown"]


@dataclass(frozen=True)
class TestOptions:
    """Run suites of checks, and report whether their models are verified, broken or undecided, or the suite failed.

    The name of a shipped protocol selects its suite: quorate test raft-paper

    Exit code: 0 verified; otherwise the worst finding: 12 safety, 13 liveness, 20 undecided, ...; 10 if the behavior
    changed, a claim of the baseline was lost, or an expected violation was not found.
    """

    suites: tuple[str, ...] = variadic_argument(
        "SUITE", "A file, its folder, or a shipped protocol.  [default: quorate.toml, or pyproject.toml]"
    )
    update: bool = option(
        "--update", "Record a verified run in the baseline, quorate.lock, even if it loses claims.", default=False
    )
    update_behavior: bool = option("--update-behavior", "Like --update, but only if no claim is lost.", default=False)
    base: str | None = option(
        "--base", "Also report the changes in behavior and claims since a git revision.", metavar="REVISION"
    )
    fail_fast: bool = option("-x --fail-fast", "Stop at the first unexpected result.", default=False, rerun=False)
    fresh: bool = option("--fresh", "Reuse no result of an earlier run.", default=False, rerun=False)
    all: bool = option("--all", 'Also run the checks with size = "big".', default=False)
    only: tuple[str, ...] = option(
        "--only", "Run only checks whose name matches, as in 'raft*'; repeatable.", default=(), metavar="PATTERN"
    )
    workers: str | None = option(
        "--workers", "Checks to run in parallel.  [default: one per CPU]", metavar="N", rerun=False
    )
    max_time: str | None = max_time_option(
        "Stop each search or proof after TIME (90, 90s, 5m, 1h), unless its check sets max_time."
    )
    folder: Path | None = folder_option()
    format: SuiteFormat = report_format(SuiteFormat)
    quiet: bool = quiet_option()
    verbose: bool = option(
        "-v --verbose",
        "Also list every check, and the counts that differ from the baseline.",
        default=False,
        rerun=False,
    )


def run(options: TestOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run `quorate test` and return its exit code. The report goes to `page`; progress and errors go to `errors`."""
    text = SuiteTextWriter(page, errors, options.folder or Path(DEFAULT_OUT_FOLDER), options.verbose)
    text.remove_old_report()
    failures = text if options.format in ("text", "github") else None
    progress = SuiteProgress(errors, verbose=options.verbose, quiet=options.quiet, failures=failures)
    with closing(progress), suspend_workflow_commands(page) if options.format == "github" else nullcontext():
        result = run_suite(
            options.suites,
            only=options.only,
            big=options.all,
            update="behavior" if options.update_behavior else options.update,
            base=options.base or (pull_request_base() if options.format == "github" else None),
            fail_fast=options.fail_fast,
            fresh=options.fresh,
            workers=parse_count(options.workers, "--workers") if options.workers else None,
            max_time=parse_seconds(options.max_time, "--max-time") if options.max_time else None,
            # These formats list the counts instead.
            explain_changes=options.format not in ("json", "junit"),
            interrupted=interrupted,
            observer=progress,
        )
    reproduce = shell_command("test", replace(options, update=False, update_behavior=False))
    _write_report(SuiteReport(result, reproduce), options.format, text)
    for update in result.updates:
        if update.error is not None:
            text.report_error(update.error.message)
        elif options.format == "text":
            page.line(f"wrote {update.path}: {pluralize(update.records, 'check')}")
            for line in update.edits:
                page.line(f"  {line}")
    return int(result.exit_code)


def _write_report(report: SuiteReport, form: SuiteFormat, text: SuiteTextWriter) -> None:
    match form:
        case "json":
            text.page.verbatim(json.dumps(report_to_data(report), indent=2))
        case "junit":
            text.page.verbatim(format_junit(report))
        case "github":
            from quorate_reports.commands.suite.github import write_for_github

            write_for_github(report, text)
        case "markdown":
            text.page.verbatim(format_markdown(report))
        case "text":
            text.write(report)
        case _:
            assert_never(form)
