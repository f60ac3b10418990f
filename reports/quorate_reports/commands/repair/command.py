"""The command `mend`: which small changes of a model's text keep every promise?"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit, UsageError
from quorate.host.interrupt import Interrupt
from quorate.language.loading.finder import find_model
from quorate_reports.cli.faults import Faults
from quorate_reports.cli.options import (
    MODEL,
    OUTPUT,
    TextOrJson,
    argument,
    command_line,
    faults,
    folder,
    is_json,
    max_time,
    number,
    option,
    parameters,
    report_format,
)
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.cli.quantities import parse_seconds
from quorate_reports.cli.save_trace import default_folder, refuse_unwritable, write_file
from quorate_reports.commands.repair.code_advice import held_by, in_code
from quorate_reports.commands.repair.json import known_change, mend_to_data
from quorate_reports.commands.repair.text import write_mend
from quorate_reports.text.console import GOOD, TextPage
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.analyses.repair.results import FileChange, MendResult

REPORT = "mend.json"


@dataclass(frozen=True)
class MendOptions:
    """Look for the smallest changes of a model's text after which it keeps every promise.

    Exit code: 0 there is one, 10 none was found, 20 the search was stopped before; 2 nothing is to be mended, or usage;
    150 it does not load, 151 bad parameter, 255 internal.
    """

    model: str = argument("MODEL", MODEL)
    parameters: tuple[str, ...] = parameters()
    faults: Faults | None = faults()
    apply: int | None = option(
        "--apply", "Write the change with this number into the file.", metavar="N", kind=number(1, 99), again=False
    )
    max_time: str | None = max_time("Look no longer than TIME (90, 90s, 5m).  [default: 60s]")
    folder: Path | None = folder()
    report: Path | None = option(
        "--report", "Also write the answer as a page, FILE.html.", metavar="FILE", kind=Path, group=OUTPUT, again=False
    )
    format: TextOrJson = report_format()


class MendCommand:
    """Looks for changes as asked for. The report goes to `page`."""

    def __init__(self, options: MendOptions, page: TextPage, interrupted: Callable[[], bool] | None = None) -> None:
        self.options, self.page, self.interrupted = options, page, interrupted
        points = parse_points(find_model(options.model), options.parameters)
        if points.swept:
            raise UsageError(
                "mend changes a model at one point, not along a sweep", hint="give each parameter one value"
            )
        self.point: Mapping[str, Any] = points.points[0]
        self.report = (options.folder or default_folder(options.model)) / REPORT
        self.reproduce = command_line("mend", options)

    def run(self) -> int:
        """Show the changes, or make one of them."""
        if self.options.apply is None:
            if self.options.report is not None:
                refuse_unwritable(self.options.report.parent, "--report in")
            result = self._found()
            code = _exit_code(result)
            if self.options.report is not None:
                from quorate_reports.commands.repair.html import mend_html

                write_file(self.options.report, mend_html(result, reproduce=self.reproduce).encode())
            if is_json(self.options.format):
                self.page.verbatim(json.dumps(self._data(result), indent=2))
            else:
                write_mend(self.page, result)
                if result.changes:
                    self._write_in_code(result)
                    self.page.blank()
                    self.page.verbatim(f"{self.reproduce} --apply 1")
            return int(code)
        # what was shown under this number, if that is still so
        known = known_change(self.report, self.reproduce, self.options.apply)
        self._apply(self._made(self._found(), self.options.apply) if known is None else known)
        return int(Exit.HOLDS)

    def _write_in_code(self, result: MendResult) -> None:
        """What the first change asks of the code, if a test holds some to the model."""
        said, test = in_code(result.changes[0]), held_by(result.model, Path())
        if said is not None and test is not None:
            self.page.blank()
            self.page.line(f"In the code that {printable(str(test))} holds to this model: {printable(said)}.")

    def _found(self) -> MendResult:
        """Look for changes, and keep what was found for `--apply`."""
        from quorate.analyses.repair.repair import SECONDS, mend

        options = self.options
        seconds = parse_seconds(options.max_time, "--max-time") if options.max_time else SECONDS
        with Interrupt() as noted:
            result = mend(
                find_model(options.model)(**self.point),
                faults=options.faults,
                max_time=seconds,
                interrupted=self.interrupted or noted,
            )
        try:
            self.report.parent.mkdir(parents=True, exist_ok=True)
            write_file(self.report, json.dumps(self._data(result), indent=2).encode())
        except OSError:
            # then it is looked for once more
            pass
        return result

    def _data(self, result: MendResult) -> dict[str, Any]:
        return mend_to_data(result, _exit_code(result), self.reproduce)

    @staticmethod
    def _made(result: MendResult, number: int) -> Sequence[FileChange]:
        if number > len(result.changes):
            there = f"there are {len(result.changes)}" if result.changes else "none was found"
            raise UsageError(f"there is no change {number}", hint=there)
        return result.changes[number - 1].files

    def _apply(self, files: Sequence[FileChange]) -> None:
        """Write a change into the files."""
        for file in files:
            diff = file.diff()
            try:
                # a link stays one, and a program can still be run
                path, mode = file.path.resolve(), file.path.stat().st_mode
                write_file(path, file.content()).chmod(mode)
            except OSError as error:
                raise UsageError(f"{file.path} cannot be written: {error.strerror or error}") from None
            self.page.line(("changed ", GOOD), printable(str(file.path)))
            self.page.verbatim("\n".join(printable(line) for line in diff.split("\n")), indent=4)


def _exit_code(result: MendResult) -> Exit:
    if result.changes:
        return Exit.HOLDS
    return Exit.INCONCLUSIVE if result.stopped else Exit.VACUOUS


def run(options: MendOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Look for changes; the exit code."""
    return MendCommand(options, page, interrupted).run()
