"""The `quorate receipt` command, which builds and saves a one-page assurance report or verifies a saved one."""

import json
import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal, assert_never

from quorate.analyses.mutation.checks import CheckSetup
from quorate.analyses.prove.defaults import free_parameters
from quorate.data.errors import UsageError
from quorate.data.quantities import parse_seconds
from quorate.extensions.receipt.receipt import DEFAULT_RECEIPT_SECONDS, build_receipt
from quorate.extensions.receipt.results import Receipt
from quorate.host.user_files import write_user_file
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.finder import find_model, split_spec
from quorate.language.loading.parameter_sweeps import parse_parameters
from quorate_reports.cli.options import (
    argument,
    faults_option,
    folder_option,
    max_time_option,
    option,
    parameters_option,
    parse_options,
    quiet_option,
    report_format,
    shell_command,
)
from quorate_reports.cli.progress import StatusLine
from quorate_reports.cli.save_trace import default_out_folder
from quorate_reports.extensions.receipt.compare import FORMAT_VERSION, is_format_1
from quorate_reports.extensions.receipt.render import receipt_to_data, receipt_to_markdown, write_receipt
from quorate_reports.extensions.receipt.run_pytest import run_conformance_tests
from quorate_reports.extensions.receipt.verify import (
    find_latest_receipt,
    read_receipt,
    reject_outside_paths,
    stored_arguments,
    verify_receipt,
    write_verdict,
)
from quorate_reports.text.console import TextPage

RECEIPT_FILE = "receipt.json"
ReceiptFormat = Literal["text", "markdown", "json"]


@dataclass(frozen=True)
class ReceiptOptions:
    """Summarize on one page what has been verified about a model and its code, and what has not.

    This command is experimental: a ✓ means that its checks found no gap, not that none exists.

    It also looks for vacuous results: a property that is true by definition, an action that is never taken, a bound
    that hides a bug, a test that never calls the code. Each is reported and withholds the ✓. The receipt is saved with
    a digest of every file that it covers. --verify compares the digests with the current files, then recomputes
    every claim.

    Exit code: 0 no findings, 10 there are findings, or the receipt is no longer valid; otherwise as for `check`.
    """

    model: str | None = argument("MODEL", "A model, or with --verify a receipt (default: the latest).", required=False)
    parameters: tuple[str, ...] = parameters_option()
    faults: FaultBudgets | None = faults_option()
    code: tuple[str, ...] = option(
        "--code", "A file of conformance tests for this model; repeatable.", default=(), metavar="FILE"
    )
    verify: bool = option("--verify", "Check that a saved receipt is still valid.", default=False, rerun=False)
    max_time: str | None = max_time_option("Time limit for mutation testing (90, 90s, 5m).  [default: 60s]")
    folder: Path | None = folder_option()
    format: ReceiptFormat = report_format(ReceiptFormat)
    quiet: bool = quiet_option()


class ReceiptCommand:
    """One invocation of `quorate receipt`, which writes its report to `page` and its progress to standard error."""

    def __init__(
        self, options: ReceiptOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None
    ) -> None:
        self.options, self.page, self.width = options, page, errors.width
        self.interrupted = interrupted or (lambda: False)

    def run(self) -> int:
        """Build or verify a receipt, and return the exit code."""
        if self.options.verify:
            path = Path(self.options.model) if self.options.model is not None else find_latest_receipt(RECEIPT_FILE)
            saved = read_receipt(path)
            result = verify_receipt(saved, lambda: self._rebuild_receipt(saved))
            return write_verdict(self.page, path, saved, result, is_json=self.options.format == "json")
        if self.options.model is None:
            raise UsageError("MODEL is missing", hint="see `quorate receipt --help`")
        receipt = self._build_receipt(self.options)
        reproduce = shell_command("receipt", self.options)
        # Store POSIX syntax, because `--verify` parses the command again, possibly on another platform.
        stored = shell_command("receipt", self.options, syntax="posix")
        text = json.dumps(receipt_to_data(receipt, stored), indent=2)
        out_dir = self.options.folder or default_out_folder(self.options.model)
        try:
            out_dir.mkdir(parents=True, exist_ok=True)
            write_user_file(out_dir / RECEIPT_FILE, text.encode())
        except OSError as error:
            raise UsageError(f"the receipt cannot be saved in {out_dir}: {error.strerror or error}") from None
        match self.options.format:
            case "json":
                self.page.verbatim(text)
            case "markdown":
                self.page.verbatim(receipt_to_markdown(receipt, reproduce))
            case "text":
                write_receipt(self.page, receipt)
                if not self.options.quiet:
                    self.page.blank()
                    self.page.verbatim(f"Saved as {out_dir / RECEIPT_FILE}")
            case _:
                assert_never(self.options.format)
        return int(receipt.exit_code)

    def _rebuild_receipt(self, saved: Mapping[str, Any]) -> Mapping[str, Any]:
        """Rerun the command stored in a saved receipt, and return the new receipt as JSON data of the same format."""
        options = parse_options(ReceiptOptions, "receipt", stored_arguments(saved))
        if options.model is None:
            raise UsageError("the command in the receipt names no model", hint="create the receipt again")
        reject_outside_paths([split_spec(options.model)[0], *options.code])
        receipt = self._build_receipt(options)
        data = receipt_to_data(receipt, saved["reproduce"])
        if saved.get("format") == FORMAT_VERSION:
            return data
        from quorate_reports.extensions.receipt.format_1 import to_format_1
        from quorate_reports.extensions.receipt.format_2 import to_format_2

        model = find_model(options.model)
        data = to_format_2(model(**parse_parameters(model, options.parameters).points[0]), data)
        return to_format_1(receipt, data) if is_format_1(saved) else data

    def _build_receipt(self, options: ReceiptOptions) -> Receipt:
        assert options.model is not None
        model = find_model(options.model)
        points = parse_parameters(model, options.parameters)
        if points.swept:
            raise UsageError("receipt does not support parameter sweeps", hint="give each parameter one value")
        seconds = parse_seconds(options.max_time, "--max-time") if options.max_time else DEFAULT_RECEIPT_SECONDS
        progress = StatusLine(sys.stderr, width=self.width)
        try:
            return build_receipt(
                CheckSetup(options.model, points.points[0], options.faults or {}),
                for_any=free_parameters(model(**points.points[0]), options.parameters),
                tests=[Path(file) for file in options.code],
                run_tests=run_conformance_tests,
                seconds=seconds,
                on_progress=progress.show if progress.is_live and not options.quiet else lambda _: None,
                interrupted=self.interrupted,
            )
        finally:
            progress.clear()


def run(options: ReceiptOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    return ReceiptCommand(options, page, errors, interrupted).run()
