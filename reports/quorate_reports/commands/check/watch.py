"""`quorate check --watch`: repeats the check whenever one of the model's source files is saved."""

import time
from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.data.nouns import pluralize
from quorate.host.console import enable_ansi_escapes
from quorate.language.loading.finder import resolve_model_file, split_spec
from quorate.language.loading.importer import loaded_files
from quorate_reports.cli.error_handling import run_reporting_errors
from quorate_reports.commands.check.run_check import parse_limits
from quorate_reports.text.console import DIM, TextPage

if TYPE_CHECKING:
    from quorate_reports.commands.check.options import CheckOptions

POLL_SECONDS = 0.01
"""Polling this often is cheap, because the watched files are few and small."""
CLEAR_SCREEN = "\x1b[H\x1b[2J\x1b[3J"


def watch(
    options: CheckOptions,
    page: TextPage,
    errors: TextPage,
    interrupted: Callable[[], bool] | None,
    check: Callable[[CheckOptions], int],
) -> int:
    """Run `check` now and after every change until Ctrl-C, and return the last exit code.

    z3 would dominate the run time, so it is skipped unless `--z3-time` is given. Raises UsageError for an invalid limit
    or a format other than text.
    """
    if options.format != "text":
        raise UsageError(f"--watch cannot be used with --format {options.format}", hint="remove one of them")
    # No edit of the model can fix an invalid option, so report it before watching.
    parse_limits(options)
    options = replace(options, no_z3=options.z3_time is None)
    files = [file.resolve() for spec in options.models if (file := resolve_model_file(split_spec(spec)[0]))]
    folders = {file.parent for file in files} or {Path.cwd()}
    subject = pluralize(len(options.models), "file") if options.more_models else options.model
    sources: dict[Path, bytes] = {}
    while True:
        # Read the files before checking, so that an edit made during the check is noticed.
        sources = read_files({*sources, *files, *(file for folder in folders for file in folder.glob("*.py"))})
        if enable_ansi_escapes(page.stream):
            page.stream.write(CLEAR_SCREEN)
        code = run_reporting_errors(lambda: check(options), page=page, errors=errors, is_json=False, folder=None)
        page.blank()
        page.line((f"Watching {subject}. Press Ctrl-C to stop.", DIM))
        page.flush()
        loaded = loaded_files()
        sources = loaded | sources
        # The imports of a file that fails to load are unknown, so watch all its sibling files.
        watched = loaded if loaded and all(loaded.get(file) == sources[file] for file in files) else sources
        if not _wait_for_change({path: sources[path] for path in watched}, interrupted or (lambda: False)):
            return code


def _wait_for_change(before: dict[Path, bytes], interrupted: Callable[[], bool]) -> bool:
    """Poll until the file contents differ from `before`. Return False if Ctrl-C is pressed first."""
    current = before
    while not interrupted():
        previous, current = current, read_files(before)
        # Many editors truncate a file before writing it, so wait for two identical reads.
        if current == previous != before:
            return True
        time.sleep(POLL_SECONDS)
    return False


def read_files(files: Iterable[Path]) -> dict[Path, bytes]:
    """Read each file; a missing or unreadable file counts as empty."""
    contents = {}
    for path in files:
        try:
            contents[path] = path.read_bytes()
        except OSError:
            contents[path] = b""
    return contents
