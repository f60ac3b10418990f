"""Traceback filters that hide Quorate's own frames, so that errors point into the code under test."""

import contextlib
import logging
from asyncio import base_events, events
from pathlib import Path
from types import FrameType, TracebackType

HARNESS_DIR = str(Path(__file__).parent)
"""The directory of the modules that run and monitor the code under test."""
STDLIB_GLUE_FILES = (base_events.__file__, events.__file__, contextlib.__file__, logging.__file__)
"""Standard library files whose frames appear between the harness and the code under test."""


def _in_harness(frame: FrameType) -> bool:
    file = frame.f_code.co_filename
    return file.startswith(HARNESS_DIR) or file in STDLIB_GLUE_FILES


def caller_traceback(frame: FrameType) -> TracebackType | None:
    """Return a one-entry traceback for the innermost frame of the code under test on the stack of `frame`."""
    caller: FrameType | None = frame
    while caller is not None and _in_harness(caller):
        caller = caller.f_back
    return None if caller is None else TracebackType(None, caller, caller.f_lasti, caller.f_lineno)


def skip_leading_harness_frames(trace: TracebackType | None) -> TracebackType | None:
    """Return the traceback from the first frame of the code under test, or None if it has no such frame."""
    while trace is not None and _in_harness(trace.tb_frame):
        trace = trace.tb_next
    return trace


def remove_harness_frames(trace: TracebackType | None) -> TracebackType | None:
    """Return a copy of the traceback that contains only frames of the code under test."""
    if trace is None:
        return None
    rest = remove_harness_frames(trace.tb_next)
    return rest if _in_harness(trace.tb_frame) else TracebackType(rest, trace.tb_frame, trace.tb_lasti, trace.tb_lineno)
