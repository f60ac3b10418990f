"""The entry point of the command `quorate`."""

from __future__ import annotations

import gc
import os
import sys
from contextlib import suppress
from pathlib import Path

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
        from quorate.host.interrupt import Interrupt

        # from here on the first Ctrl-C is noted for the search, which ends with what it has; a second one ends all
        with Interrupt() as interrupt:
            from quorate_reports.cli.app import run

            # Freezing exempts Quorate's modules from garbage collection, which shortens the exit. It must precede any
            # user code: frozen objects are never finalized, so a file that a model leaves open would not be flushed.
            code = run(sys.argv[1:], interrupt, before_user_code=gc.freeze)
    except KeyboardInterrupt:
        sys.stderr.write("interrupted\n")
        code = INCONCLUSIVE
    _flush_streams()
    sys.exit(code)


def _flush_streams() -> None:
    """Flush the standard streams, and discard output that cannot be written.

    The command has already reported a closed pipe or a full disk. If Python's own flush at exit failed, it would print
    a second message and replace the exit code with 120.
    """
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except (OSError, ValueError):
            with suppress(OSError, ValueError), Path(os.devnull).open("wb") as nowhere:
                os.dup2(nowhere.fileno(), stream.fileno())


def _open_missing_streams() -> None:
    """Python has None for a standard stream that the shell closed (`>&-`): what is written there goes nowhere."""
    for name in ("stdout", "stderr"):
        if getattr(sys, name) is None:
            setattr(sys, name, Path(os.devnull).open("w", encoding="utf-8"))  # noqa: SIM115 - open until the process ends
