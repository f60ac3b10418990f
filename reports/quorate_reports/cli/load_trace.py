"""Traces read from files, whatever format they are in."""

from __future__ import annotations

import json
from pathlib import Path

from quorate.data.errors import UsageError
from quorate.data.trace import Trace
from quorate.host.input import text_of
from quorate_reports.formats.itf import is_itf
from quorate_reports.formats.itf_reader import trace_from_itf
from quorate_reports.formats.trace_file import trace_from_data

MOST = 50_000_000
"""The most bytes of a trace: some hundred thousand states."""


def read_trace(path: Path) -> Trace:
    """The trace in a file, ours or one in ITF. Raises UsageError, naming what is wrong, for what is not a whole one."""
    text = text_of(path, MOST)
    try:
        data = json.loads(text, parse_float=_number)
    except json.JSONDecodeError as error:
        cut_short = not text.strip() or error.pos >= len(text.rstrip())
        reason = "it ends too early" if cut_short else f"line {error.lineno}, column {error.colno}: {error.msg}"
        raise _refused(path, reason) from None
    except (RecursionError, ValueError):
        raise _refused(path, "its values are too large to read") from None
    try:
        return trace_from_itf(data) if is_itf(data) else trace_from_data(data)
    except ValueError as error:
        raise _refused(path, str(error)) from None


def _number(text: str) -> int | float:
    """A number with a point: other tools write 1.0 for 1."""
    number = float(text)
    return int(number) if number.is_integer() else number


def _refused(path: Path, reason: str) -> UsageError:
    hint = "`quorate check` saves one for each violation; those in ITF are read too"
    return UsageError(f"{path} is not a trace file: {reason}", hint=hint)
