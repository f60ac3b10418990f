"""The log of bugs that optional work suppresses, with which Quorate's own tests detect them in any process."""

import os
from contextlib import suppress
from pathlib import Path

from quorate.data.errors import InternalError, QuorateError

BUG_LOG = "QUORATE_TEST_BUG_LOG"
"""The environment variable that names the log file. Without it, nothing is logged."""
END_OF_ENTRY = "\0"


def log_if_bug(error: Exception) -> None:
    """Log the traceback of a suppressed error, unless the user's input or the system caused it."""
    is_anticipated = isinstance(error, QuorateError | OSError | MemoryError) and not isinstance(error, InternalError)
    if is_anticipated or BUG_LOG not in os.environ:
        return
    import traceback

    entry = "".join(traceback.format_exception(error)) + END_OF_ENTRY
    with suppress(OSError), Path(os.environ[BUG_LOG]).open("ab") as log:
        log.write(entry.encode(errors="replace"))


class SuppressQuorateError:
    """A `suppress(QuorateError)` that logs an InternalError."""

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> bool:
        if not isinstance(error, QuorateError):
            return False
        log_if_bug(error)
        return True
