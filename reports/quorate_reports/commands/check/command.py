"""The `check` command: runs one check or a parameter sweep, and writes the report in the requested format."""

import json
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, assert_never

from quorate.data.errors import Exit, QuorateError, UsageError
from quorate.data.reasons.advice import (
    AdviceNote,
    ExpectedViolationMissed,
    HiddenBugWarning,
    SuggestedCommand,
    SuggestInvariant,
)
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Violated, exit_code, worst_verdict
from quorate.execution.trace_files.trace_file import sanitize_file_name
from quorate.host.optional_step import OptionalStep
from quorate.language.loading.fault_budgets import load_with_faults
from quorate.language.loading.parameter_sweeps import ParameterGrid, parse_parameters
from quorate.language.loading.property_selection import with_selected_lemmas
from quorate.language.transform.generated_steps import declared_variables
from quorate_reports.cli.error_handling import write_error
from quorate_reports.cli.options import parameter_hint, shell_command
from quorate_reports.cli.save_trace import require_report_file
from quorate_reports.commands.check.next_commands import limit_suggestions, suggest_next_steps, suggest_reduce
from quorate_reports.commands.check.notes import stored_parameters_notes
from quorate_reports.commands.check.options import CheckOptions
from quorate_reports.commands.check.run_check import CheckRun, CheckRunner
from quorate_reports.commands.check.state_layout import layout_to_data, write_layout
from quorate_reports.formats.check_json import check_to_data, error_to_data, sweep_to_data
from quorate_reports.formats.errored_check import ErroredCheck
from quorate_reports.text.console import BOLD, DIM, TextPage
from quorate_reports.text.result import write_check_report, write_headline, write_next_step, write_notes
from quorate_reports.text.scope import not_checked_lines
from quorate_reports.text.values import format_parameters, format_value

if TYPE_CHECKING:
    from quorate.language.model import Model


class CheckCommand:
    """One invocation of `quorate check`. Reports go to `page`; progress and errors go to `errors`.

    `interrupted` returns True after Ctrl-C. If it is None, the search handles Ctrl-C itself.
    """

    def __init__(
        self, options: CheckOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors, self.interrupted = options, page, errors, interrupted
        self.start_time = time.perf_counter()
        self.outcomes: list[CheckRun | ErroredCheck] = []
        self.notes: tuple[AdviceNote, ...] = ()
        self.runner = CheckRunner(options, errors, interrupted)

    def run(self) -> int:
        """Check every parameter assignment, and return the exit code of the worst result."""
        model = load_with_faults(self.options.model, self.options.faults)
        if self.options.resume and self.options.store is not None:
            from quorate.analyses.disk_search.stored_text import model_to_resume

            model = model_to_resume(model, self.options.store)
        self.runner.load_seconds = time.perf_counter() - self.start_time
        grid = parse_parameters(model, self.options.parameters)
        if self.options.report is not None:
            _validate_report_path(self.options.report, grid)
        if self.options.store is not None and grid.swept:
            raise UsageError("--store cannot be used with a sweep", hint="give each parameter one value")
        if self.options.reduce and self.options.coverage:
            message = "--reduce cannot be used with --coverage: a reduction does not preserve coverage"
            raise UsageError(message, hint="leave out --reduce or --coverage")
        is_quiet = self.options.quiet and not self.options.is_json
        hides_z3 = (is_quiet or self.options.format == "junit") and self.options.report is None
        if self.options.z3_time is None and (grid.swept or hides_z3):
            # Skip z3: it would dominate the time of many small checks, and a quiet report omits its results.
            self.runner.limits["z3_time"] = None
        instances = [with_selected_lemmas(self._instance(model, point), self.options.only) for point in grid.points]
        code = self._run_in_format(
            lambda: self._run_sweep(grid, instances) if grid.swept else self._run_single(instances[0])
        )
        return code or (Exit.USAGE if self.runner.failed_to_save else Exit.HOLDS)

    def _instance(self, model: type[Model], point: Mapping[str, Any]) -> Model:
        if not self.options.resume or self.options.store is None:
            return model(**point)
        from quorate.analyses.disk_search.stored_parameters import instance_to_resume

        # Without `-p`, the point of a broken variant holds only its defaults.
        instance = instance_to_resume(model, self.options.store, point if self.options.parameters else {})
        self.notes = stored_parameters_notes(instance, model(**point))
        return instance

    def _run_in_format(self, check: Callable[[], int]) -> int:
        """Call `check` and write its report in the format that `--format` selects."""
        match self.options.format:
            case "text" | "json":
                return check()
            case "junit":
                return self._run_as_junit(check)
            case "github":
                return self._run_with_annotations(check)
            case _:
                assert_never(self.options.format)

    def _run_as_junit(self, check: Callable[[], int]) -> int:
        from quorate_reports.formats.junit import checks_to_junit

        page, self.page = self.page, TextPage.in_memory(self.page.width)
        code = check()
        cases = [run if isinstance(run, ErroredCheck) else (run.result, run.reproduce) for run in self.outcomes]
        page.verbatim(checks_to_junit(cases))
        return code

    def _run_with_annotations(self, check: Callable[[], int]) -> int:
        from quorate_reports.formats.github import (
            check_annotations,
            definition_spans,
            error_annotations,
            suspend_workflow_commands,
        )

        with suspend_workflow_commands(self.page):
            code = check()
        for outcome in self.outcomes:
            if isinstance(outcome, ErroredCheck):
                lines = error_annotations(outcome.error)
            else:
                lines = check_annotations(outcome.result, definition_spans(outcome.instance), outcome.reproduce)
            for line in lines:
                self.page.verbatim(line)
        return code

    def _run_single(self, instance: Model) -> int:
        run = self.runner.check(instance, self.runner.out_folder())
        run = self.runner.save_html_report(replace(run, notes=(*self.notes, *run.notes)))
        self.outcomes.append(run)
        if self.options.is_json:
            self._write_json(_check_run_to_data(run))
            return run.result.exit_code
        self._write_layout_and_coverage(run)
        if self.options.quiet:
            write_headline(self.page, run.result)
            self._write_not_checked([run])
            write_notes(self.page, run.notes)
            return run.result.exit_code
        notes = [*run.notes, *_no_property_notes(run)]
        if self.options.verbose:
            from quorate_reports.text.details import write_details

            write_check_report(self.page, run.result, files=run.files, notes=notes, verbose=True)
            self.page.blank()
            write_details(self.page, run.result, reproduce=run.reproduce)
        else:
            options = replace(self.options, store=run.store)
            steps: list[SuggestedCommand] = []
            with self._optional_suggestion():
                steps += suggest_reduce(run.instance, run.result, options, self.interrupted)
            with self._optional_suggestion():
                steps += suggest_next_steps(run.instance, run.result, options, run.files)
            result, steps = limit_suggestions(run.result, steps)
            write_check_report(self.page, result, files=run.files, notes=notes, next_steps=steps)
        return run.result.exit_code

    def _optional_suggestion(self) -> OptionalStep:
        return OptionalStep("a suggestion is missing", lambda error: self.errors.line(("note: ", DIM), error))

    def _write_layout_and_coverage(self, check: CheckRun, heading: str = "") -> None:
        if heading and (check.layout is not None or self.options.coverage):
            self.page.line((heading, BOLD))
        if check.layout is not None:
            write_layout(self.page, check.layout, check.instance)
            self.page.blank()
        if self.options.coverage:
            from quorate_reports.text.coverage import write_annotated_source

            write_annotated_source(self.page, check.result)
            self.page.blank()

    def _run_sweep(self, grid: ParameterGrid, instances: list[Model]) -> int:
        rows: list[tuple[list[str], CheckResult | str]] = []
        data: list[dict[str, Any]] = []
        runs: list[CheckRun] = []
        codes: list[int] = []
        interrupted = False
        for instance in instances:
            values = [format_value(instance._meta.parameter_values[name]) for name in grid.swept]
            if interrupted:
                rows.append((values, "not run"))
                continue
            label = ",".join(f"{name}={value}" for name, value in zip(grid.swept, values, strict=True))
            try:
                run = self.runner.check(instance, self.runner.out_folder() / sanitize_file_name(label), in_sweep=True)
            except QuorateError as error:
                codes.append(error.exit_code)
                rows.append((values, error.message))
                data.append({"parameters": instance._meta.parameter_values, **error_to_data(error)})
                self.outcomes.append(ErroredCheck(type(instance).__name__, instance._meta.parameter_values, error))
                write_error(self.errors, error)
                continue
            runs.append(run)
            self.outcomes.append(run)
            rows.append((values, run.result))
            data.append(_check_run_to_data(run))
            interrupted = isinstance(run.result.verdict, Inconclusive) and run.result.verdict.cause == "interrupted"
        code = max(codes) if codes else int(exit_code(worst_verdict(tuple(run.result.verdict for run in runs))))
        reproduce = shell_command("check", self.options)
        if self.options.is_json:
            self._write_json(
                sweep_to_data(type(instances[0]).__name__, grid.swept, data, exit_code=code, reproduce=reproduce)
            )
        else:
            self._write_sweep(grid, rows, runs, reproduce)
        return code

    def _write_sweep(
        self, grid: ParameterGrid, rows: list[tuple[list[str], CheckResult | str]], runs: list[CheckRun], reproduce: str
    ) -> None:
        for run in runs:
            self._write_layout_and_coverage(run, format_parameters(run.result.parameters))
        from quorate_reports.commands.check.sweep import write_sweep

        write_sweep(self.page, grid.swept, rows, verbose=self.options.verbose)
        self._write_not_checked(runs)
        # Notes on untaken actions differ from point to point, so they are left out.
        shown = ExpectedViolationMissed, HiddenBugWarning
        notes = dict.fromkeys(note for run in runs for note in run.notes if isinstance(note, shown))
        write_notes(self.page, list(notes))
        failed = next((run for run in runs if run.files), None)
        if failed is not None:
            self.page.blank()
            self.page.line((f"Saved in {self.runner.out_folder()}, one folder per row", DIM))
            point = {name: failed.instance._meta.parameter_values[name] for name in grid.points[0]}
            self.page.blank()
            write_next_step(self.page, SuggestedCommand("check point", shell_command("check", self.options, point)))
        elif self.options.verbose:
            self.page.blank()
            self.page.verbatim(f"reproduce: {reproduce}")

    def _write_not_checked(self, runs: list[CheckRun]) -> None:
        for line in dict.fromkeys(line for run in runs for line in not_checked_lines(run.result)):
            self.page.line(line, indent=2, hang=2)

    def _write_json(self, data: Mapping[str, Any]) -> None:
        self.page.verbatim(json.dumps(data, indent=2))


def _no_property_notes(run: CheckRun) -> list[SuggestInvariant]:
    """Return a note with an example property if the model declares none, unless the check found a violation."""
    if run.instance._meta.model_properties() or isinstance(run.result.verdict, Violated):
        return []
    return [SuggestInvariant(name) for name in declared_variables(run.instance)[:1]]


def _check_run_to_data(check: CheckRun) -> dict[str, Any]:
    data = check_to_data(check.result, reproduce=check.reproduce, files=check.files, notes=check.notes)
    return data if check.layout is None else data | {"layout": layout_to_data(check.layout)}


def _validate_report_path(path: Path, grid: ParameterGrid) -> None:
    """Raise UsageError before the search starts if the HTML report cannot be written."""
    if grid.swept:
        raise UsageError("--report cannot be used with a sweep", hint="give each parameter one value")
    require_report_file(path, "--report")


def _require_single_model(options: CheckOptions) -> None:
    """Raise UsageError for the arguments that only `--only-read` accepts."""
    if options.more_models:
        hint = parameter_hint(options, options.more_models)
        message = f"check searches one model at a time, so it has no argument {options.more_models[0]}"
        raise UsageError(message, hint=hint or "add --only-read to compile several files, or use `quorate test`")
    if options.skip_non_models:
        raise UsageError("--skip-non-models needs --only-read", hint="add --only-read")


def run(options: CheckOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    def run_once(current: CheckOptions) -> int:
        if current.only_read:
            return run_lint(current, page, errors)
        return CheckCommand(current, page, errors, interrupted).run()

    if options.only_read:
        from quorate_reports.commands.check.lint import run_lint, validate_lint_options

        validate_lint_options(options)
    else:
        _require_single_model(options)
    if options.watch:
        from quorate_reports.commands.check.watch import watch

        return watch(options, page, errors, interrupted, run_once)
    return run_once(options)
