"""Top-level error handling: every failure becomes one message and an exit code, never a printed traceback."""

import contextlib
import errno
import json
import sys
from collections.abc import Callable
from pathlib import Path

from quorate.data.errors import InternalError, LoadError, QuorateError, StoppedError
from quorate.host.memory_errors import as_memory_error
from quorate_reports.formats.check_json import error_to_data
from quorate_reports.text.console import BAD, OutputError, TextPage
from quorate_reports.text.diagnostics import write_diagnostics
from quorate_reports.text.values import printable


def run_reporting_errors(
    body: Callable[[], int],
    *,
    page: TextPage,
    errors: TextPage,
    is_json: bool,
    folder: Path | None,
    formatter: Callable[[QuorateError], str] | None = None,
) -> int:
    """Run a command's `body` and return its exit code; if it raises, report the error and return the error's code.

    Errors are written to `errors`. A machine-readable report on `page` also gets the error, as JSON or through
    `formatter`. The traceback of an internal error is saved in `folder`, or in a temporary file if that is None.
    """
    try:
        # A model's own `print` calls must not corrupt the report.
        with contextlib.redirect_stdout(sys.stderr):
            code = body()
        try:
            page.flush()
        except OutputError as error:
            write_error(errors, error)
            # Scripts rely on the verdict, so a failing one takes precedence over the output error.
            return int(code or error.exit_code)
        return int(code)
    except InternalError as error:
        failure: QuorateError = _report_internal_error(error, errors, folder)
    except QuorateError as error:
        write_error(errors, error)
        failure = error
    except KeyboardInterrupt:
        failure = StoppedError("interrupted")
        errors.line(failure.message)
    except Exception as error:  # noqa: BLE001 - the last resort, so that no traceback is printed
        if (shortage := _as_resource_error(error)) is None:
            failure = _report_internal_error(error, errors, folder)
        else:
            failure = shortage
            write_error(errors, failure)
    if is_json or formatter is not None:
        with contextlib.suppress(OutputError):
            page.verbatim(json.dumps(error_to_data(failure), indent=2) if formatter is None else formatter(failure))
            page.flush()
    return int(failure.exit_code)


def write_error(page: TextPage, error: QuorateError) -> None:
    page.line(("error: ", BAD), printable(error.message), wraps=False)
    if isinstance(error, LoadError):
        write_diagnostics(page, error.diagnostics)
    if error.hint:
        page.line(f"help: {printable(error.hint)}", indent=2, wraps=False)


def _as_resource_error(error: Exception) -> QuorateError | None:
    """Return the error to report for a full disk or a lack of memory, or None for any other cause."""
    if isinstance(error, OSError) and error.errno in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG):
        return OutputError(f"cannot write {error.filename or 'the output'}: {error.strerror}")
    return as_memory_error(error)


def _report_internal_error(error: Exception, page: TextPage, folder: Path | None) -> InternalError:
    """Report an unexpected exception, save its traceback, and return an InternalError for machine-readable output."""
    saved = _save_traceback(error, folder)
    details = f"; the details are in {saved}" if saved else ""
    text = " ".join(f"{type(error).__name__}: {error}".split())
    page.verbatim(f"internal error: {printable(text)}. Please report this{details}")
    return InternalError(f"internal error: {printable(text)}", hint=f"please report this{details}")


def _save_traceback(error: Exception, folder: Path | None) -> Path | None:
    # Imported lazily, because successful commands do not need them.
    import tempfile
    import traceback

    lines = [f"{sys.argv}\n", f"Python {sys.version} on {sys.platform}\n\n"]
    text = "".join([*lines, *traceback.format_exception(error)])
    # The requested folder may itself be the cause of the error. None selects the temporary folder.
    for directory in (folder, None):
        try:
            if directory is not None:
                directory.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile(
                "w", dir=directory, prefix="quorate-error-", suffix=".txt", delete=False, encoding="utf-8"
            ) as file:
                file.write(text)
            return Path(file.name)
        except OSError:
            continue
    return None
