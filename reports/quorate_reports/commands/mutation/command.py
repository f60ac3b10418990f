"""The `quorate mutate` command, which runs mutation testing and reports the score and the surviving mutants."""

import json
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.data.nouns import pluralize
from quorate.data.quantities import parse_count
from quorate.host.processes import default_workers
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.finder import find_model
from quorate.language.loading.parameter_sweeps import parse_parameters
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
from quorate_reports.cli.progress import StatusLine
from quorate_reports.commands.mutation.survivors import AcceptedSurvivors, read_survivors
from quorate_reports.text.console import TextPage

if TYPE_CHECKING:
    from quorate.analyses.mutation.checks import CheckSetup
    from quorate.analyses.mutation.mutation_testing import MutantResult, MutationScore
    from quorate.analyses.mutation.suite_checks import SuiteChecks


@dataclass(frozen=True)
class MutateOptions:
    """Inject small bugs into a model, one at a time, and report how many its properties detect.

    Given a suite, report the mutants that none of its searches, scenarios and simulations kills.

    Exit code: 0 passed; 10 the score is below --least, or a survivor is not in --survivors; 2 the original model or
    suite fails, or usage error; 150 the model does not load, 151 bad parameter, 255 internal error.
    """

    model: str | None = argument(
        "MODEL", f"{MODEL_HELP} Or a suite file or its folder.  [default: this folder's suite]", required=False
    )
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
        """Check the mutants, write the report and return its exit code."""
        # Imported lazily, so that `--help` does not load the engines.
        from quorate.analyses.mutation.suite_checks import find_suite_argument, load_suite_checks
        from quorate_reports.commands.mutation.report import MutationReport

        options = self.options
        workers = parse_count(options.workers, "--workers") if options.workers else default_workers()
        if options.survivors is not None:
            self.accepted = read_survivors(options.survivors)
        max_mutants = parse_count(options.at_most, "--at-most") if options.at_most else self.accepted.max_mutants
        min_score = _parse_percent(options.least) if options.least else None
        suite = None
        if (path := find_suite_argument(options.model)) is not None:
            self._reject_model_options()
            suite = load_suite_checks(path, workers, self.interrupted)
        score = self._check_mutants(suite, workers, max_mutants)
        reproduce = shell_command("mutate", options, score.parameters if suite is None else None)
        report = MutationReport(score, suite, min_score, options.survivors, self.accepted, reproduce)
        if is_json(options.format):
            self.page.verbatim(json.dumps(report.to_data(), indent=2))
        else:
            report.write(self.page, quiet=options.quiet)
        return int(report.exit_code)

    def _reject_model_options(self) -> None:
        """Raise UsageError for a setting that each check of a suite has for itself."""
        options = self.options
        for name, value, key in (
            ("-p", options.parameters, "parameters"),
            ("--faults", options.faults, "faults"),
            (f"[parameters] in {options.survivors}", self.accepted.parameters, "parameters"),
        ):
            if value:
                hint = f"set `{key}` in the suite's checks, or name one model instead"
                raise UsageError(f"{name} does not apply to a suite", hint=hint)

    def _model_setup(self) -> CheckSetup:
        from quorate.analyses.mutation.checks import CheckSetup

        options = self.options
        assert options.model is not None
        overridden = {text.partition("=")[0].strip() for text in options.parameters}
        defaults = [f"{name}={value}" for name, value in self.accepted.parameters.items() if name not in overridden]
        points = parse_parameters(find_model(options.model), [*defaults, *options.parameters])
        if points.swept:
            hint = "give each parameter one value, or put the sweep in a suite"
            raise UsageError("mutate does not support parameter sweeps", hint=hint)
        return CheckSetup(options.model, points.points[0], options.faults or {})

    def _check_mutants(self, suite: SuiteChecks | None, workers: int, max_mutants: int | None) -> MutationScore:
        from quorate.analyses.mutation.mutation_testing import run_mutation_tests

        progress = StatusLine(sys.stderr, width=self.errors.width)
        try:
            score = run_mutation_tests(
                self._model_setup() if suite is None else suite.checks,
                workers=workers,
                max_mutants=max_mutants,
                may_mutate=lambda mutant: suite is None or suite.may_mutate(mutant),
                on_result=lambda result: self._show_progress(progress, result),
                interrupted=self.interrupted,
            )
        finally:
            progress.clear()
        if self.interrupted():
            # Ctrl-C also reaches the workers, whose last mutants would count as unknown.
            raise KeyboardInterrupt
        return score

    def _show_progress(self, line: StatusLine, result: MutantResult) -> None:
        self.done += 1
        self.killed += result.status == "killed"
        # Show progress only on a terminal, so that logs do not get a line per mutant.
        if line.is_live and not self.options.quiet:
            line.show(f"{pluralize(self.done, 'mutant')}, {self.killed} killed: {result.mutant.method} {result.status}")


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
