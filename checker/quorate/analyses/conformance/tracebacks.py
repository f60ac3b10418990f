"""Where in the code under test something happened: tracebacks without the lines of Quorate that run it."""

from __future__ import annotations

import contextlib
import logging
from asyncio import base_events, events
from pathlib import Path
from types import FrameType, TracebackType

OURS = str(Path(__file__).parent)
"""The folder of what runs and judges code."""
AROUND = (base_events.__file__, events.__file__, contextlib.__file__, logging.__file__)
"""What stands between it and the code."""


def _is_ours(frame: FrameType) -> bool:
    file = frame.f_code.co_filename
    return file.startswith(OURS) or file in AROUND


def place_of_call(frame: FrameType) -> TracebackType | None:
    """The line of the code under test that led to a frame."""
    found: FrameType | None = frame
    while found is not None and _is_ours(found):
        found = found.f_back
    return None if found is None else TracebackType(None, found, found.f_lasti, found.f_lineno)


def from_the_code(trace: TracebackType | None) -> TracebackType | None:
    """A traceback from where the code under test begins; None if it is not in it."""
    while trace is not None and _is_ours(trace.tb_frame):
        trace = trace.tb_next
    return trace


def in_the_code(trace: TracebackType | None) -> TracebackType | None:
    """A traceback with nothing but the code under test: where Quorate refuses something, and not how."""
    if trace is None:
        return None
    rest = in_the_code(trace.tb_next)
    return rest if _is_ours(trace.tb_frame) else TracebackType(rest, trace.tb_frame, trace.tb_lasti, trace.tb_lineno)
