"""`quorate check --watch`: the process stays, and checks again whenever a file of the model is saved."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.host.console import enable_escapes
from quorate.language.loading.finder import file_meant, split_spec
from quorate.language.loading.importer import loaded_files
from quorate_reports.cli.error_handling import guarded
from quorate_reports.text.console import QUIET, TextPage

if TYPE_CHECKING:
    from quorate_reports.commands.check.options import CheckOptions

LOOK = 0.01
"""How often the files are read, in seconds. They are few and small."""
CLEAR = "\x1b[H\x1b[2J\x1b[3J"


def watch(
    options: CheckOptions,
    page: TextPage,
    errors: TextPage,
    interrupted: Callable[[], bool] | None,
    check: Callable[[CheckOptions], int],
) -> int:
    """Check, and again after each change, until Ctrl-C; the exit code of the last check.

    z3 takes longer than all the rest, and is left out unless its time is given. Raises UsageError for another format
    than text.
    """
    if options.format != "text":
        raise UsageError(f"--watch is for people, and --format {options.format} is not", hint="leave one of them out")
    options = replace(options, no_z3=options.z3_time is None)
    file = (file_meant(split_spec(options.model)[0]) or Path("model.py")).resolve()
    texts: dict[Path, bytes] = {}
    while True:
        # read before the check, so that no edit is missed that is made meanwhile
        texts = _texts({*texts, file, *file.parent.glob("*.py")})
        if enable_escapes(page.stream):
            page.stream.write(CLEAR)
        code = guarded(lambda: check(options), page=page, errors=errors, is_json=False, folder=None)
        page.blank()
        page.line((f"Watching {options.model}. Ctrl-C ends it.", QUIET))
        page.flush()
        loaded = loaded_files()
        texts = loaded | texts
        # what a file that does not load would import is not known: it may be whatever stands beside it
        watched = loaded if loaded and loaded.get(file, texts[file]) == texts[file] else texts
        if not _wait({path: texts[path] for path in watched}, interrupted or (lambda: False)):
            return code


def _wait(before: dict[Path, bytes], interrupted: Callable[[], bool]) -> bool:
    """Wait until files are saved with other texts; False if Ctrl-C was pressed."""
    now = before
    while not interrupted():
        last, now = now, _texts(before)
        # many editors empty a file before they write it: it is saved when it stays as it is
        if now == last != before:
            return True
        time.sleep(LOOK)
    return False


def _texts(files: Iterable[Path]) -> dict[Path, bytes]:
    """The texts of files; one that is not there has none."""
    found = {}
    for path in files:
        try:
            found[path] = path.read_bytes()
        except OSError:
            found[path] = b""
    return found
