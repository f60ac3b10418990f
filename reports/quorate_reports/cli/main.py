"""The entry point of the command `quorate`."""

from __future__ import annotations

import atexit
import gc
import os
import sys
from contextlib import suppress
from pathlib import Path
from typing import NoReturn

# `quorate.data.errors.Exit` is not loaded yet
INCONCLUSIVE = 20
OBJECTS = 100_000
"""How many new objects there may be before Python looks for unused cycles among them: most commands make fewer."""


def main() -> None:
    """Run the command line and exit with its code; an interrupt at any time is a line, not a traceback."""
    _open_missing_streams()
    gc.set_threshold(OBJECTS)
    try:
        # imported here, so that an interrupt while it loads ends as cleanly as any other
        from quorate_reports.cli.own_modules import take_the_short_way

        take_the_short_way()
        from quorate.host.interrupt import Interrupt

        # from here on the first Ctrl-C is noted for the search, which ends with what it has; a second one ends all
        with Interrupt() as interrupt:
            from quorate_reports.cli.app import run

            code = run(sys.argv[1:], interrupt)
    except KeyboardInterrupt:
        sys.stderr.write("interrupted\n")
        code = INCONCLUSIVE
    _end(code)


def _end(code: int) -> NoReturn:
    """End the process at once. Python would take all its objects apart first, for a sixth of the time of a short
    check."""
    atexit._run_exitfuncs()
    for stream in (sys.stdout, sys.stderr):
        # a reader who has gone, or a full disk, has been told of already
        with suppress(OSError, ValueError):
            stream.flush()
    os._exit(code)


def _open_missing_streams() -> None:
    """Python has None for a standard stream that the shell closed (`>&-`): what is written there goes nowhere."""
    for name in ("stdout", "stderr"):
        if getattr(sys, name) is None:
            setattr(sys, name, Path(os.devnull).open("w"))  # noqa: SIM115 - open until the process ends
