"""The command `receipt`: what is known about a design and its code, and what is not, on one page."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal, TypeAlias, assert_never

from quorate.analyses.mutation.mutation_testing import Setting
from quorate.analyses.receipt.receipt import SECONDS, receipt
from quorate.analyses.receipt.results import Receipt
from quorate.data.errors import UsageError
from quorate.language.loading.finder import find_model, split_spec
from quorate_reports.cli.faults import Faults
from quorate_reports.cli.options import (
    argument,
    command_line,
    faults,
    folder,
    max_time,
    option,
    parameters,
    parse,
    quiet,
    report_format,
)
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.cli.progress import LiveLine
from quorate_reports.cli.quantities import parse_seconds
from quorate_reports.cli.save_trace import default_folder, write_file
from quorate_reports.commands.prove.command import free_numbers
from quorate_reports.commands.receipt.render import markdown, receipt_to_data, write_receipt
from quorate_reports.commands.receipt.run_pytest import run_tests
from quorate_reports.commands.receipt.verify import (
    arguments,
    last_receipt,
    read_receipt,
    refuse_outside,
    verified,
    write_verified,
)
from quorate_reports.text.console import TextPage

FILE = "receipt.json"
ReceiptFormat: TypeAlias = Literal["text", "markdown", "json"]


@dataclass(frozen=True)
class ReceiptOptions:
    """Say on one page what is known about a design and its code, and what is not.

    It also looks for the ways in which an answer can be empty: a promise that is true by definition, an action that is
    never taken, a bound that hides a bug, a test that never calls the code. Each is named, and costs the ✓. The receipt
    has the digest of each file that it speaks of, and is saved. With --verify it is compared with the files as they are
    now, and made once more.

    Exit code: 0 nothing speaks against it, 10 there are doubts, or it is no longer true; otherwise that of `check`.
    """

    model: str | None = argument("MODEL", "A model, or with --verify a receipt.  [default: the last]", needed=False)
    parameters: tuple[str, ...] = parameters()
    faults: Faults | None = faults()
    code: tuple[str, ...] = option(
        "--code", "Tests that hold the code to this model; repeatable.", default=(), metavar="FILE"
    )
    verify: bool = option("--verify", "Is a receipt still true?", default=False, again=False)
    max_time: str | None = max_time("Try mistakes no longer than TIME (90, 90s, 5m).  [default: 60s]")
    folder: Path | None = folder()
    format: ReceiptFormat = report_format(ReceiptFormat)
    quiet: bool = quiet()


class ReceiptCommand:
    """Makes receipts and verifies them. The report goes to `page`, progress to standard error."""

    def __init__(
        self, options: ReceiptOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None
    ) -> None:
        self.options, self.page, self.width = options, page, errors.width
        self.interrupted = interrupted or (lambda: False)

    def run(self) -> int:
        """Make a receipt, or verify one; the exit code."""
        if self.options.verify:
            path = Path(self.options.model) if self.options.model is not None else last_receipt(FILE)
            known = read_receipt(path)
            wrong = verified(known, lambda: self._again(known))
            return write_verified(self.page, path, known, wrong, is_json=self.options.format == "json")
        if self.options.model is None:
            raise UsageError("MODEL is missing", hint="quorate receipt --help")
        made = self._made(self.options)
        reproduce = command_line("receipt", self.options)
        # the stored command is parsed again when the receipt is verified, perhaps on another system
        stored = command_line("receipt", self.options, syntax="posix")
        text = json.dumps(receipt_to_data(made, stored), indent=2)
        out = self.options.folder or default_folder(self.options.model)
        try:
            out.mkdir(parents=True, exist_ok=True)
            write_file(out / FILE, text.encode())
        except OSError as error:
            raise UsageError(f"the receipt cannot be saved in {out}: {error.strerror or error}") from None
        match self.options.format:
            case "json":
                self.page.verbatim(text)
            case "markdown":
                self.page.verbatim(markdown(made, reproduce))
            case "text":
                write_receipt(self.page, made)
                if not self.options.quiet:
                    self.page.blank()
                    self.page.verbatim(f"Saved as {out / FILE}")
            case _:
                assert_never(self.options.format)
        return int(made.exit_code)

    def _again(self, known: Mapping[str, Any]) -> Mapping[str, Any]:
        """The receipt that is made now of what a known one is about."""
        options = parse(ReceiptOptions, "receipt", arguments(known))
        refuse_outside([split_spec(options.model or "")[0], *options.code])
        return receipt_to_data(self._made(options), known["reproduce"])

    def _made(self, options: ReceiptOptions) -> Receipt:
        assert options.model is not None
        model = find_model(options.model)
        points = parse_points(model, options.parameters)
        if points.swept:
            raise UsageError("a receipt is for one point, not for a sweep", hint="give each parameter one value")
        seconds = parse_seconds(options.max_time, "--max-time") if options.max_time else SECONDS
        line = LiveLine(sys.stderr, width=self.width)
        try:
            return receipt(
                Setting(options.model, points.points[0], options.faults or {}),
                for_any=free_numbers(model(**points.points[0]), options.parameters),
                tests=[Path(file) for file in options.code],
                run_tests=run_tests,
                seconds=seconds,
                told=line.show if line.is_live and not options.quiet else lambda _: None,
                interrupted=self.interrupted,
            )
        finally:
            line.clear()


def run(options: ReceiptOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Make a receipt, or verify one; the exit code."""
    return ReceiptCommand(options, page, errors, interrupted).run()
