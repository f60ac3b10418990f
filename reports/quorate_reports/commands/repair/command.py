"""The `quorate mend` command, which searches for repairs of a model and optionally applies one."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit, UsageError
from quorate.host.interrupt import DeferredInterrupt
from quorate.language.loading.finder import find_model
from quorate_reports.cli.faults import FaultBudgets
from quorate_reports.cli.options import (
    MODEL_HELP,
    OUTPUT,
    TextOrJson,
    argument,
    faults_option,
    folder_option,
    int_range,
    is_json,
    max_time_option,
    option,
    parameters_option,
    report_format,
    shell_command,
)
from quorate_reports.cli.parameter_sweeps import parse_parameters
from quorate_reports.cli.quantities import parse_seconds
from quorate_reports.cli.save_trace import default_out_folder, require_writable, write_atomically
from quorate_reports.commands.repair.code_advice import describe_code_change, find_conformance_test
from quorate_reports.commands.repair.json import load_saved_repair, repair_result_to_data
from quorate_reports.commands.repair.text import write_repairs
from quorate_reports.text.console import GOOD, TextPage
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.analyses.repair.results import FileChange, MendResult

REPORT_FILE = "mend.json"


@dataclass(frozen=True)
class MendOptions:
    """Search for the smallest changes to a model's source after which all of its properties hold.

    Exit code: 0 a repair was found, 10 none was found, 20 the search stopped early; 2 nothing to repair, or usage
    error; 150 the model does not load, 151 bad parameter, 255 internal error.
    """

    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option()
    faults: FaultBudgets | None = faults_option()
    apply: int | None = option(
        "--apply", "Apply repair number N to the source file.", metavar="N", type=int_range(1, 99), rerun=False
    )
    max_time: str | None = max_time_option("Time limit for the search (90, 90s, 5m).  [default: 60s]")
    folder: Path | None = folder_option()
    report: Path | None = option(
        "--report", "Also write an HTML report to FILE.", metavar="FILE", type=Path, group=OUTPUT, rerun=False
    )
    format: TextOrJson = report_format()


class RepairCommand:
    """One invocation of `quorate mend`, which writes its report to `page`."""

    def __init__(self, options: MendOptions, page: TextPage, interrupted: Callable[[], bool] | None = None) -> None:
        self.options, self.page, self.interrupted = options, page, interrupted
        points = parse_parameters(find_model(options.model), options.parameters)
        if points.swept:
            raise UsageError("mend does not support parameter sweeps", hint="give each parameter one value")
        self.point: Mapping[str, Any] = points.points[0]
        self.report_path = (options.folder or default_out_folder(options.model)) / REPORT_FILE
        self.reproduce = shell_command("mend", options)

    def run(self) -> int:
        """Report the repairs, or apply one if `--apply` is given. Return the exit code."""
        if self.options.apply is None:
            if self.options.report is not None:
                require_writable(self.options.report.parent, "--report in")
            result = self._search()
            code = _exit_code(result)
            if self.options.report is not None:
                from quorate_reports.commands.repair.html import render_repair_page

                write_atomically(self.options.report, render_repair_page(result, reproduce=self.reproduce).encode())
            if is_json(self.options.format):
                self.page.verbatim(json.dumps(self._to_data(result), indent=2))
            else:
                write_repairs(self.page, result)
                if result.changes:
                    self._write_code_advice(result)
                    self.page.blank()
                    self.page.verbatim(f"{self.reproduce} --apply 1")
            return int(code)
        # Reuse the repair that was last reported under this number, unless the files have changed since.
        saved = load_saved_repair(self.report_path, self.reproduce, self.options.apply)
        self._apply_repair(self._select_repair(self._search(), self.options.apply) if saved is None else saved)
        return int(Exit.HOLDS)

    def _write_code_advice(self, result: MendResult) -> None:
        """Explain how to apply the best repair to the real code, if a conformance test links it to the model."""
        advice, test = describe_code_change(result.changes[0]), find_conformance_test(result.model, Path())
        if advice is not None and test is not None:
            self.page.blank()
            self.page.line(f"In the code that {printable(str(test))} tests against this model: {printable(advice)}.")

    def _search(self) -> MendResult:
        """Search for repairs, and save the result for a later `--apply`."""
        from quorate.analyses.repair.repair import DEFAULT_REPAIR_SECONDS, mend

        options = self.options
        seconds = parse_seconds(options.max_time, "--max-time") if options.max_time else DEFAULT_REPAIR_SECONDS
        with DeferredInterrupt() as interrupt:
            result = mend(
                find_model(options.model)(**self.point),
                faults=options.faults,
                max_time=seconds,
                interrupted=self.interrupted or interrupt,
            )
        try:
            self.report_path.parent.mkdir(parents=True, exist_ok=True)
            write_atomically(self.report_path, json.dumps(self._to_data(result), indent=2).encode())
        except OSError:
            # Without the saved report, `--apply` simply repeats the search.
            pass
        return result

    def _to_data(self, result: MendResult) -> dict[str, Any]:
        return repair_result_to_data(result, _exit_code(result), self.reproduce)

    @staticmethod
    def _select_repair(result: MendResult, number: int) -> Sequence[FileChange]:
        if number > len(result.changes):
            hint = f"choose a number up to {len(result.changes)}" if result.changes else "the search found no repair"
            raise UsageError(f"there is no repair {number}", hint=hint)
        return result.changes[number - 1].files

    def _apply_repair(self, files: Sequence[FileChange]) -> None:
        """Write a repair to the source files and print its diff."""
        for file in files:
            diff = file.diff()
            try:
                # Preserve symbolic links and file permissions.
                path, mode = file.path.resolve(), file.path.stat().st_mode
                write_atomically(path, file.content()).chmod(mode)
            except OSError as error:
                raise UsageError(f"{file.path} cannot be written: {error.strerror or error}") from None
            self.page.line(("changed ", GOOD), printable(str(file.path)))
            self.page.verbatim("\n".join(printable(line) for line in diff.split("\n")), indent=4)


def _exit_code(result: MendResult) -> Exit:
    if result.changes:
        return Exit.HOLDS
    return Exit.INCONCLUSIVE if result.stopped else Exit.VACUOUS


def run(options: MendOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    return RepairCommand(options, page, interrupted).run()
