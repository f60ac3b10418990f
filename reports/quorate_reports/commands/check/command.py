"""The command `check`: from its options to reports on the screen and files on the disk."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, assert_never

from quorate.data.errors import Exit, QuorateError, UsageError
from quorate.data.reasons.advice import LacksProperty, NextStep
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Verdict, exit_code, worst
from quorate_reports.cli.error_handling import write_error
from quorate_reports.cli.faults import find_faulty
from quorate_reports.cli.options import (
    command_line,
)
from quorate_reports.cli.parameter_sweeps import Points, parse_points
from quorate_reports.cli.save_trace import refuse_unwritable
from quorate_reports.commands.check.next_commands import next_step
from quorate_reports.commands.check.options import CheckOptions
from quorate_reports.commands.check.run_check import Checked, Checker
from quorate_reports.commands.check.state_layout import layout_to_data, write_layout
from quorate_reports.formats.check_json import check_to_data, error_to_data, sweep_to_data
from quorate_reports.formats.errored_check import Unchecked
from quorate_reports.formats.trace_file import file_name
from quorate_reports.text.console import NEW, QUIET, TextPage
from quorate_reports.text.result import write_check, write_headline, write_next, write_notes
from quorate_reports.text.values import show, show_parameters

if TYPE_CHECKING:
    from quorate.language.model import Model


class CheckCommand:
    """Runs checks as asked for. Reports go to `page`, progress and complaints to `errors`.

    `interrupted` says whether Ctrl-C was pressed; None leaves that to the check.
    """

    def __init__(
        self, options: CheckOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors, self.interrupted = options, page, errors, interrupted
        self.began = time.perf_counter()
        self.outcomes: list[Checked | Unchecked] = []
        self.checker = Checker(options, errors, interrupted)

    def run(self) -> int:
        """Check at every point asked for; the exit code, of a sweep the worst."""
        model = find_faulty(self.options.model, self.options.faults)
        self.checker.load = time.perf_counter() - self.began
        points = parse_points(model, self.options.parameters)
        if self.options.report is not None:
            _refuse_report(self.options.report, points)
        if self.options.store is not None and points.swept:
            raise UsageError(
                "--store keeps one search, and a sweep makes several", hint="give each parameter one value"
            )
        is_quiet = self.options.quiet and not self.options.is_json
        is_hidden = (is_quiet or self.options.format == "junit") and self.options.report is None
        if self.options.z3_time is None and (points.swept or is_hidden):
            # at each of many small checks z3 would be what takes the time; a quiet report does not show what it says
            self.checker.limits["z3_time"] = None
        instances = [model(**point) for point in points.points]
        code = self._reported(lambda: self._sweep(points, instances) if points.swept else self._single(instances[0]))
        return code or (Exit.INTERNAL if self.checker.failed_to_save else Exit.HOLDS)

    def _reported(self, check: Callable[[], int]) -> int:
        """Check, and write what a format has besides the text or in place of it."""
        match self.options.format:
            case "text" | "json":
                return check()
            case "junit":
                return self._in_junit(check)
            case "github":
                return self._with_annotations(check)
            case _:
                assert_never(self.options.format)

    def _in_junit(self, check: Callable[[], int]) -> int:
        from quorate_reports.formats.junit import checks_to_junit

        page, self.page = self.page, TextPage.in_memory(self.page.width)
        code = check()
        found = [one if isinstance(one, Unchecked) else (one.result, one.reproduce) for one in self.outcomes]
        page.verbatim(checks_to_junit(found))
        return code

    def _with_annotations(self, check: Callable[[], int]) -> int:
        from quorate_reports.formats.github import check_annotations, error_annotations, no_commands, places_of

        with no_commands(self.page):
            code = check()
        for one in self.outcomes:
            if isinstance(one, Unchecked):
                lines = error_annotations(one.error)
            else:
                lines = check_annotations(one.result, places_of(one.instance), one.reproduce)
            for line in lines:
                self.page.verbatim(line)
        return code

    def _single(self, instance: Model) -> int:
        made = self.checker.with_report(self.checker.check(instance, self.checker.folder()))
        self.outcomes.append(made)
        if self.options.is_json:
            self._write_json(_data(made))
            return made.result.exit_code
        self._write_asked(made)
        if self.options.quiet:
            write_headline(self.page, made.result)
            write_notes(self.page, made.notes)
            return made.result.exit_code
        notes = [*made.notes, *_first_property(made.instance)]
        if self.options.verbose:
            from quorate_reports.text.details import write_details

            write_check(self.page, made.result, files=made.files, notes=notes, verbose=True)
            self.page.blank()
            write_details(self.page, made.result, reproduce=made.reproduce)
        else:
            steps = next_step(made.instance, made.result, replace(self.options, store=made.store), made.files)
            write_check(self.page, made.result, files=made.files, notes=notes, next_steps=steps)
        return made.result.exit_code

    def _write_asked(self, made: Checked, heading: str = "") -> None:
        """What was asked for besides the report: the layout, the source with its coverage."""
        if heading and (made.layout is not None or self.options.coverage):
            self.page.line((heading, NEW))
        if made.layout is not None:
            write_layout(self.page, made.layout)
            self.page.blank()
        if self.options.coverage:
            from quorate_reports.text.coverage import write_source

            write_source(self.page, made.result)
            self.page.blank()

    def _sweep(self, points: Points, instances: list[Model]) -> int:
        rows: list[tuple[list[str], CheckResult | str]] = []
        data: list[dict[str, Any]] = []
        made: list[Checked] = []
        failures: list[int] = []
        interrupted = False
        for instance in instances:
            values = [show(instance.parameter_values[name]) for name in points.swept]
            if interrupted:
                rows.append((values, "not run"))
                continue
            at = ",".join(f"{name}={value}" for name, value in zip(points.swept, values, strict=True))
            try:
                one = self.checker.check(instance, self.checker.folder() / file_name(at), in_table=True)
            except QuorateError as error:
                failures.append(error.exit_code)
                rows.append((values, error.message))
                data.append({"parameters": instance.parameter_values, **error_to_data(error)})
                self.outcomes.append(Unchecked(type(instance).__name__, instance.parameter_values, error))
                write_error(self.errors, error)
                continue
            made.append(one)
            self.outcomes.append(one)
            rows.append((values, one.result))
            data.append(_data(one))
            interrupted = _was_interrupted(one.result)
        code = max(failures) if failures else int(exit_code(worst(tuple(one.result.verdict for one in made))))
        reproduce = command_line("check", self.options)
        if self.options.is_json:
            self._write_json(
                sweep_to_data(type(instances[0]).__name__, points.swept, data, exit_code=code, reproduce=reproduce)
            )
        else:
            self._write_sweep(points, rows, made, reproduce)
        return code

    def _write_sweep(
        self, points: Points, rows: list[tuple[list[str], CheckResult | str]], made: list[Checked], reproduce: str
    ) -> None:
        for one in made:
            self._write_asked(one, show_parameters(one.result.parameters))
        from quorate_reports.commands.check.sweep import write_sweep

        write_sweep(self.page, points.swept, rows, verbose=self.options.verbose)
        # what never happened is another thing at each point
        write_notes(self.page, list(dict.fromkeys(one.broken for one in made if one.broken)))
        failed = next((one for one in made if one.files), None)
        if failed is not None:
            self.page.blank()
            self.page.line((f"Saved in {self.checker.folder()}, a folder for each row", QUIET))
            at = {name: failed.instance.parameter_values[name] for name in points.points[0]}
            self.page.blank()
            write_next(self.page, NextStep("see one", command_line("check", self.options, at)))
        elif self.options.verbose:
            self.page.blank()
            self.page.verbatim(f"reproduce: {reproduce}")

    def _write_json(self, data: Mapping[str, Any]) -> None:
        self.page.verbatim(json.dumps(data, indent=2))


def _first_property(model: Model) -> list[LacksProperty]:
    """An example for somebody who writes a first model, and has yet to say what must hold."""
    return [] if model.model_properties() else [LacksProperty(next(iter(model.variables)))]


def _data(made: Checked) -> dict[str, Any]:
    data = check_to_data(made.result, reproduce=made.reproduce, files=made.files, notes=made.notes)
    return data if made.layout is None else data | {"layout": layout_to_data(made.layout)}


def _refuse_report(path: Path, points: Points) -> None:
    """Raises UsageError before anything is searched, for a report that cannot be written."""
    if points.swept:
        raise UsageError("--report shows one check, and a sweep makes several", hint="give each parameter one value")
    if path.is_dir():
        raise UsageError(f"--report {path}: this is a folder", hint=f"name a file, such as {path / 'report.html'}")
    refuse_unwritable(path.parent, "--report in")


def _was_interrupted(result: CheckResult) -> bool:
    verdict: Verdict = result.verdict
    return isinstance(verdict, Inconclusive) and verdict.cause == "interrupted"


def run(options: CheckOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Check what was asked for; the exit code."""
    if options.only_read:
        from quorate_reports.commands.check.lint import show_mistakes

        return show_mistakes(options.model, options.format, page)
    if options.watch:
        from quorate_reports.commands.check.watch import watch

        return watch(
            options, page, errors, interrupted, lambda each: CheckCommand(each, page, errors, interrupted).run()
        )
    return CheckCommand(options, page, errors, interrupted).run()
