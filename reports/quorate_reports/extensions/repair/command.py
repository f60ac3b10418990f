"""The `quorate mend` command, which searches for repairs of a model and optionally applies one."""

import json
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit, UsageError
from quorate.data.quantities import parse_seconds
from quorate.host import shell
from quorate.host.interrupt import DeferredInterrupt
from quorate.host.user_files import write_user_file
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.finder import find_model
from quorate.language.loading.parameter_sweeps import parse_parameters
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
from quorate_reports.cli.save_trace import DEFAULT_OUT_FOLDER, default_out_folder, require_report_file, save_report
from quorate_reports.extensions.repair.code_advice import describe_code_change, find_conformance_test
from quorate_reports.extensions.repair.json import repair_result_to_data
from quorate_reports.extensions.repair.listing import Listing, RepairStore
from quorate_reports.extensions.repair.text import write_repairs
from quorate_reports.text.console import GOOD, WARN, TextPage
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.extensions.repair.results import MendResult

REPORT_FILE = "mend.json"


@dataclass(frozen=True)
class MendOptions:
    """Search for the smallest changes to a model's source after which all of its properties hold.

    This command is experimental: its first proposal is often not the right fix, so read a repair before you apply it.

    Exit code: 0 a repair was found, 10 none was found, 20 the search stopped early; 2 nothing to repair, or usage
    error; 150 the model does not load, 151 bad parameter, 255 internal error.
    """

    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option()
    faults: FaultBudgets | None = faults_option()
    apply: int | None = option(
        "--apply",
        "Apply repair N of the last list to the source.",
        metavar="N",
        type=int_range(1, 99),
        rerun=False,
    )
    max_time: str | None = max_time_option("Time limit for the search (90, 90s, 5m).  [default: 60s]")
    folder: Path | None = folder_option()
    report: Path | None = option(
        "--report", "Also write an HTML report to FILE.", metavar="FILE", type=Path, group=OUTPUT, rerun=False
    )
    format: TextOrJson = report_format()


class RepairCommand:
    """One invocation of `quorate mend`, which writes its report to `page`."""

    def __init__(self, options: MendOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool]) -> None:
        self.options, self.page, self.errors, self.interrupted = options, page, errors, interrupted
        model = find_model(options.model)
        points = parse_parameters(model, options.parameters)
        if points.swept:
            raise UsageError("mend does not support parameter sweeps", hint="give each parameter one value")
        self.model = model(**points.points[0])
        self.reproduce = shell_command("mend", options)
        # `--apply` finds the list only in the same output folder.
        self.list_command = self.reproduce + (f" --out {shell.quote(str(options.folder))}" if options.folder else "")
        problem = repr((sorted(self.model._meta.parameter_values.items()), sorted((options.faults or {}).items())))
        self.store = RepairStore(model, options.folder or Path(DEFAULT_OUT_FOLDER), self.list_command, problem)

    def run(self) -> int:
        """Report the repairs, or apply one if `--apply` is given. Return the exit code."""
        if self.options.apply is not None:
            self._apply_repair(self.options.apply)
            return int(Exit.HOLDS)
        if self.options.report is not None:
            require_report_file(self.options.report, "--report")
        result, listing = self._search()
        self._save_listing(result, listing)
        if self.options.report is not None:
            from quorate_reports.extensions.repair.html import render_repair_page

            save_report(self.options.report, render_repair_page(result, reproduce=self.reproduce))
        if is_json(self.options.format):
            self.page.verbatim(json.dumps(self._to_data(result), indent=2))
        else:
            write_repairs(self.page, result)
            if result.changes:
                self._write_code_advice(result)
                self.page.blank()
                self.page.verbatim(f"Apply repair 1:  {self.list_command} --apply 1")
        return int(_exit_code(result))

    def _write_code_advice(self, result: MendResult) -> None:
        """Explain how to apply the best repair to the real code, if a conformance test links it to the model."""
        advice, test = describe_code_change(result.changes[0]), find_conformance_test(result.model, Path())
        if advice is not None and test is not None:
            self.page.blank()
            self.page.line(f"In the code that {printable(str(test))} tests against this model: {printable(advice)}.")

    def _search(self) -> tuple[MendResult, Listing]:
        """Search for repairs. Raises UsageError if a source file changes meanwhile."""
        from quorate.extensions.repair.repair import DEFAULT_REPAIR_SECONDS, mend

        options = self.options
        seconds = parse_seconds(options.max_time, "--max-time") if options.max_time else DEFAULT_REPAIR_SECONDS
        try:
            result = mend(self.model, faults=options.faults, max_time=seconds, interrupted=self.interrupted)
            return result, self.store.list_repairs(result)
        except Exception:
            # Patching a file that no longer matches its syntax tree can fail in any way, so report the cause.
            self.store.require_unchanged()
            raise

    def _save_listing(self, result: MendResult, listing: Listing) -> None:
        """Save the repairs for a later `--apply`, and the JSON report."""
        folder = self.options.folder or default_out_folder(self.options.model)
        try:
            self.store.save(listing)
        except OSError as error:
            message = f"the list cannot be saved ({error.strerror or error}), so --apply may number repairs differently"
            self.errors.line(("warning: ", WARN), message, wraps=False)
        with suppress(OSError):
            folder.mkdir(parents=True, exist_ok=True)
            write_user_file(folder / REPORT_FILE, json.dumps(self._to_data(result), indent=2).encode())

    def _to_data(self, result: MendResult) -> dict[str, Any]:
        return repair_result_to_data(result, _exit_code(result), self.reproduce)

    def _apply_repair(self, number: int) -> None:
        """Write a repair from the last list, or from a new search if none was listed, and print its diff."""
        listing = self.store.load() or self._search()[1]
        if self.interrupted():
            raise KeyboardInterrupt
        for path, diff in self.store.apply(listing, number, self.interrupted):
            self.page.line(("changed ", GOOD), printable(str(path)))
            self.page.verbatim("\n".join(printable(line) for line in diff.split("\n")), indent=4)


def _exit_code(result: MendResult) -> Exit:
    if result.changes:
        return Exit.HOLDS
    return Exit.INCONCLUSIVE if result.stopped else Exit.VACUOUS


def run(options: MendOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    with DeferredInterrupt() as pressed:
        return RepairCommand(options, page, errors, lambda: pressed() or bool(interrupted and interrupted())).run()
