"""Reading of trace files, in Quorate's JSON format or in the Informal Trace Format (ITF)."""

import json
from pathlib import Path

from quorate.data.errors import UsageError
from quorate.data.trace import Trace
from quorate.execution.trace_files.itf_reader import is_itf, trace_from_itf
from quorate.execution.trace_files.trace_file import trace_from_data
from quorate.host.input import read_input_text

MAX_TRACE_BYTES = 50_000_000
"""Enough for a few hundred thousand states."""


def read_trace(path: Path, *, renames_nodes: bool = True) -> Trace:
    """Read a trace in Quorate's format or in ITF. Raises UsageError, with the reason, if the file is invalid.

    `renames_nodes` is as for `trace_from_data`.
    """
    text = read_input_text(path, MAX_TRACE_BYTES)
    try:
        data = json.loads(text, parse_float=_parse_float)
    except json.JSONDecodeError as error:
        is_truncated = not text.strip() or error.pos >= len(text.rstrip())
        reason = "its JSON is truncated" if is_truncated else f"line {error.lineno}, column {error.colno}: {error.msg}"
        raise _invalid_trace_error(path, reason) from None
    except RecursionError, ValueError:
        raise _invalid_trace_error(path, "its values are too large to read") from None
    try:
        return trace_from_itf(data) if is_itf(data) else trace_from_data(data, renames_nodes=renames_nodes)
    except ValueError as error:
        raise _invalid_trace_error(path, str(error)) from None


def _parse_float(text: str) -> int | float:
    """Parse a JSON float, returning an int if it is integral: other tools write 1.0 for 1."""
    number = float(text)
    return int(number) if number.is_integer() else number


def _invalid_trace_error(path: Path, reason: str) -> UsageError:
    hint = "pass a trace that `quorate check` saved, or an ITF trace"
    return UsageError(f"{path} is not a trace file: {reason}", hint=hint)
