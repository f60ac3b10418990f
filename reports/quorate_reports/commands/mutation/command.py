"""The `quorate mutate` command, which runs mutation testing and reports the score and the surviving mutants."""

from __future__ import annotations

import json
import sys
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import NOTHING_CHECKED, Exit, UsageError
from quorate.host.files import relative_path
from quorate.host.processes import default_workers
from quorate.language.loading.finder import find_model
from quorate_reports.cli.faults import FaultBudgets
from quorate_reports.cli.options import (
    MODEL_HELP,
    TextOrJson,
    argument,
    faults_option,
    is_json,
    option,
    parameters_option,
    quiet_option,
    report_format,
    shell_command,
)
from quorate_reports.cli.parameter_sweeps import parse_parameters
from quorate_reports.cli.progress import StatusLine
from quorate_reports.cli.quantities import parse_count
from quorate_reports.commands.mutation.survivors import AcceptedSurvivors, read_survivors
from quorate_reports.text.console import BAD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import format_parameters, printable
from quorate_reports.text.wording import pluralize

if TYPE_CHECKING:
    from quorate.analyses.mutation.mutation_testing import MutantResult, MutantStatus, MutationScore


@dataclass(frozen=True)
class MutateOptions:
    """Inject small bugs into a model, one at a time, and report how many its properties detect.

    Exit code: 0 passed; 10 the score is below --least, or a survivor is not in --survivors; 2 the original model does
    not hold, or usage error; 150 the model does not load, 151 bad parameter, 255 internal error.
    """

    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option()
    faults: FaultBudgets | None = faults_option()
    workers: str | None = option(
        "--workers", "Mutants to check in parallel.  [default: one per CPU]", metavar="N", rerun=False
    )
    at_most: str | None = option("--at-most", "Check at most N mutants, sampled evenly across the source.", metavar="N")
    least: str | None = option("--least", "Fail if the mutation score is below PERCENT.", metavar="PERCENT")
    survivors: Path | None = option(
        "--survivors", "A TOML file of accepted survivors, each with a reason.", metavar="FILE", type=Path
    )
    format: TextOrJson = report_format()
    quiet: bool = quiet_option()


class MutateCommand:
    """One invocation of `quorate mutate`, which writes its report to `page` and its progress to standard error."""

    def __init__(
        self, options: MutateOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.interrupted = interrupted or (lambda: False)
        self.accepted = AcceptedSurvivors()
        self.done = self.killed = 0

    def run(self) -> int:
        """Check the mutants and write the report. Return 10 if no mutant counts toward the score, the score is below
        `--least`, or a survivor is missing from `--survivors`, and 0 otherwise."""
        from quorate.analyses.mutation.mutation_testing import CheckSetup, run_mutation_tests

        options = self.options
        workers = parse_count(options.workers, "--workers") if options.workers else default_workers()
        if options.survivors is not None:
            self.accepted = read_survivors(options.survivors)
        max_mutants = parse_count(options.at_most, "--at-most") if options.at_most else self.accepted.max_mutants
        min_score = _parse_percent(options.least) if options.least else None
        overridden = {text.partition("=")[0].strip() for text in options.parameters}
        defaults = [f"{name}={value}" for name, value in self.accepted.parameters.items() if name not in overridden]
        points = parse_parameters(find_model(options.model), [*defaults, *options.parameters])
        if points.swept:
            raise UsageError("mutate does not support parameter sweeps", hint="give each parameter one value")
        progress = StatusLine(sys.stderr, width=self.errors.width)
        try:
            score = run_mutation_tests(
                CheckSetup(options.model, points.points[0], options.faults or {}),
                workers=workers,
                max_mutants=max_mutants,
                on_result=lambda result: self._show_progress(progress, result),
                interrupted=self.interrupted,
            )
        finally:
            progress.clear()
        passed = score.kill_ratio is not None and score.kill_ratio >= (min_score or 0)
        if options.survivors is not None:
            passed = passed and not self._count_unexplained_mutants(score)
        code = Exit.HOLDS if passed else Exit.VACUOUS
        if is_json(options.format):
            self.page.verbatim(json.dumps(self._to_data(score, code), indent=2))
        else:
            self._write_report(score, min_score, passed=passed)
        return int(code)

    def _survival_reason(self, result: MutantResult) -> str | None:
        """Return the documented reason why a mutant survives, or None if there is none or it did not survive."""
        return self.accepted.reason_for(result.mutant) if result.status in ("survived", "unknown") else None

    def _count_unexplained_mutants(self, score: MutationScore) -> int:
        return sum(r.status in ("survived", "unknown") and self._survival_reason(r) is None for r in score.results)

    def _show_progress(self, line: StatusLine, result: MutantResult) -> None:
        self.done += 1
        self.killed += result.status == "killed"
        # Show progress only on a terminal, so that logs do not get a line per mutant.
        if line.is_live and not self.options.quiet:
            line.show(f"{pluralize(self.done, 'mutant')}, {self.killed} killed: {result.mutant.method} {result.status}")

    def _to_data(self, score: MutationScore, code: Exit) -> dict[str, Any]:
        return {
            "model": score.model,
            "parameters": dict(score.parameters),
            "score": score.kill_ratio,
            "killed": score.count("killed"),
            "survived": score.count("survived"),
            "unknown": score.count("unknown"),
            "equivalent": score.count("equivalent"),
            "invalid": score.count("invalid"),
            "left_out": score.skipped,
            "stale": [dict(zip(("method", "was", "now"), key, strict=True)) for key in self.accepted.find_stale(score)],
            "mutants": [
                {
                    "file": relative_path(result.mutant.path),
                    "line": result.mutant.line,
                    "method": result.mutant.method,
                    "operator": result.mutant.operator,
                    "diff": result.mutant.diff(),
                    "fate": result.status,
                    "by": result.reason,
                    "why": self._survival_reason(result),
                    "seconds": result.seconds,
                }
                for result in score.results
            ],
            "exit_code": int(code),
            "reproduce": shell_command("mutate", self.options, score.parameters),
        }

    def _write_report(self, score: MutationScore, min_score: float | None, *, passed: bool) -> None:
        page = self.page
        page.line((printable(score.model), GOOD), f"  {format_parameters(score.parameters)}")
        if not self.options.quiet:
            for status in ("survived", "unknown", "equivalent"):
                for result in score.results:
                    if result.status == status:
                        self._write_mutant(result)
            self._write_kill_counts(score)
        page.blank()
        title = f"{NOTHING_CHECKED}: every mutant is equivalent or invalid"
        if score.kill_ratio is not None:
            title = f"mutation score {100 * score.kill_ratio:.0f} %"
        page.line((title, GOOD if passed else BAD), f": {score.count('killed')} killed, {self._format_counts(score)}")
        if min_score is not None and score.kill_ratio is not None and score.kill_ratio < min_score:
            page.line(f"--least requires {100 * min_score:g} %: add a property that kills a survivor")
        self._write_survivor_mismatches(score)
        page.verbatim(f"reproduce: {shell_command('mutate', self.options, score.parameters)}")

    def _format_counts(self, score: MutationScore) -> str:
        labels: dict[MutantStatus, str] = {
            "survived": "survived",
            "unknown": "unknown",
            "equivalent": "equivalent (same states and transitions)",
            "invalid": "invalid (failed to load)",
        }
        parts = [f"{score.count(status)} {label}" for status, label in labels.items() if score.count(status)]
        parts += [f"{score.skipped} not sampled"] if score.skipped else []
        return ", ".join(parts) or "none survived"

    def _write_mutant(self, result: MutantResult) -> None:
        style = {"survived": BAD, "unknown": WARN}.get(result.status, DIM)
        mutant, page = result.mutant, self.page
        page.blank()
        reason = f" ({printable(result.reason)})" if result.reason else ""
        location = f"{Path(mutant.path).name}:{mutant.line}"
        page.line((result.status, style), f"  {location}  {mutant.method}: {mutant.operator}{reason}")
        page.verbatim("\n".join(printable(line) for line in mutant.diff().split("\n")), indent=4)
        explanation = self._survival_reason(result)
        if explanation is not None:
            page.line(("why: ", DIM), printable(explanation), indent=4)

    def _write_survivor_mismatches(self, score: MutationScore) -> None:
        """Report surviving mutants that the `--survivors` file omits, and entries in it that match no survivor."""
        path = self.options.survivors
        if path is None:
            return
        unexplained = self._count_unexplained_mutants(score)
        if unexplained:
            message = f"{pluralize(unexplained, 'survivor')} without a reason in {path}"
            self.page.line(("unexplained: ", BAD), message, wraps=False)
        for method, was, now in self.accepted.find_stale(score):
            message = f"{path} lists a mutant of {method} that is not a survivor: {was} -> {now}"
            self.page.line(("stale: ", WARN), printable(message.replace("\n", " ")))

    def _write_kill_counts(self, score: MutationScore) -> None:
        """Write the number of mutants that each property killed. A property that kills none may be redundant."""
        kills = Counter(result.reason for result in score.results if result.status == "killed")
        rows: list[list[Segment]] = [[str(number), printable(name)] for name, number in kills.most_common()]
        if rows:
            self.page.blank()
            self.page.table(["killed", "by"], rows, indent=2, align="r ")


def _parse_percent(text: str) -> float:
    try:
        value = float(text.rstrip("% "))
    except ValueError:
        value = -1.0
    if not 0 <= value <= 100:
        raise UsageError(f"--least {text!r} is not a percentage from 0 to 100", hint="give a percentage such as 90")
    return value / 100


def run(options: MutateOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    return MutateCommand(options, page, errors, interrupted).run()
