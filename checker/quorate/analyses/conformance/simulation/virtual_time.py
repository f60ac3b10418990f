"""Virtual time and deterministic randomness for `time`, `datetime`, `random` and `os.urandom`.

time-machine redirects the functions that read the wall clock, and `BuiltinRedirection` redirects the others. Both
change the function objects themselves, so it does not matter where or when a reference to one was stored.
"""

from __future__ import annotations

import datetime
import os
import random
import sys
import time
import types
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from threading import get_ident
from typing import Any

import time_machine

from quorate.analyses.conformance.simulation.builtin_redirection import BuiltinRedirection
from quorate.analyses.conformance.simulation.clock import NANOSECONDS, START_TIME, VirtualClock

HARDWARE_ADDRESS = 0x02_00_00_00_00_01
EPOCH = datetime.datetime(1970, 1, 1)
MICROSECOND = datetime.timedelta(microseconds=1)


@contextmanager
def use_virtual_time(clock: VirtualClock) -> Iterator[None]:
    """Make the threads of `clock` read it through every clock of the standard library during this block."""
    with ExitStack() as stack:
        stack.callback(random.setstate, random.getstate())
        stack.callback(setattr, VirtualClock, "current", VirtualClock.current)
        VirtualClock.current = clock
        # Under time-machine, `uuid1` would start a subprocess to find the hardware address.
        stack.callback(vars(uuid).update, _node=vars(uuid)["_node"])
        vars(uuid)["_node"] = HARDWARE_ADDRESS
        if time_machine.escape_hatch.is_travelling():
            # Unlike the current time, the destination does not depend on how long the fixtures took.
            clock.start_ns = time_machine.traveller_stack[-1]._destination_timestamp_ns
        if getattr(sys.modules.get("freezegun.api"), "freeze_factories", None):
            stack.enter_context(_drive_freezegun(sys.modules["freezegun.api"], clock))
        stack.enter_context(_drive_time_machine(clock))
        # These come last, because time-machine must find `clock_gettime` unchanged when it starts and stops.
        for redirection in REDIRECTIONS.values():
            stack.enter_context(redirection.applied())
        yield


@contextmanager
def _drive_time_machine(clock: VirtualClock) -> Iterator[None]:
    """Make time-machine report the time of `clock`. A numeric destination leaves the time zone unchanged."""

    def time_ns() -> int:
        if get_ident() in clock.thread_ids:
            # This is `clock.time_ns()`, inlined because programs read the clock often.
            return clock.start_ns + round(clock.now * 1e9)
        return time_machine.escape_hatch.time.time_ns()

    travel = time_machine.travel(START_TIME, tick=False)
    with _without_mocks():
        traveller = travel.start()
    try:
        traveller.time_ns = time_ns  # type: ignore[method-assign]
        yield
    finally:
        with _without_mocks():
            travel.stop()


@contextmanager
def _without_mocks() -> Iterator[None]:
    """Put the original clock functions back, because time-machine would write into a mock as if it were built in."""
    with ExitStack() as stack:
        for module, name, original in ORIGINAL_ATTRIBUTES:
            if getattr(module, name) is not original:
                stack.callback(setattr, module, name, getattr(module, name))
                setattr(module, name, original)
        yield


@contextmanager
def _drive_freezegun(api: Any, clock: VirtualClock) -> Iterator[None]:
    """Start `clock` at the time that an active freezegun has set, and make freezegun's fakes follow `clock`."""
    clock.start_ns = (api.freeze_factories[-1].time_to_freeze - EPOCH) // MICROSECOND * 1000
    api.freeze_factories.append(lambda: EPOCH + api.real_time_ns() // 1000 * MICROSECOND)
    # For ignored modules, here all of them, the fakes of `time` call the built-in functions.
    api.ignore_lists.append(("",))
    try:
        yield
    finally:
        api.freeze_factories.pop()
        api.ignore_lists.pop()


def _redirect(module: types.ModuleType, name: str, virtual: Callable[..., Any]) -> BuiltinRedirection:
    """Return a redirection under which simulated threads call `virtual` with their clock as the first argument."""

    def dispatch(real: Callable[..., Any], /, *args: Any) -> Any:
        clock = VirtualClock.current
        if clock is None or get_ident() not in clock.thread_ids:
            return real(*args)
        return virtual(clock, *args) if args else virtual(clock)

    return BuiltinRedirection(module, name, dispatch)


def real_function(name: str) -> Callable[..., Any]:
    """Return a version of a function such as `monotonic` or `sleep` that uses real time in simulated threads too."""
    return REDIRECTIONS[name].real


def _clock_gettime_ns(clock: VirtualClock, clock_id: int) -> int:
    is_wall_clock = any(clock_id == vars(time).get(name) for name in ("CLOCK_REALTIME", "CLOCK_TAI"))
    return clock.time_ns() if is_wall_clock else clock.elapsed_ns()


ELAPSED_TIME_CLOCKS = ("monotonic", "perf_counter", "process_time", "thread_time")
VIRTUAL_FUNCTIONS: dict[types.ModuleType, dict[str, Callable[..., Any]]] = {
    time: {
        **dict.fromkeys(ELAPSED_TIME_CLOCKS, lambda clock: clock.now),
        **dict.fromkeys([f"{name}_ns" for name in ELAPSED_TIME_CLOCKS], VirtualClock.elapsed_ns),
        "clock_gettime": lambda clock, clock_id: _clock_gettime_ns(clock, clock_id) / NANOSECONDS,
        "clock_gettime_ns": _clock_gettime_ns,
        "ctime": lambda _, seconds=None: time.asctime(time.localtime(seconds)),
        "asctime": lambda _, date=None: real_function("asctime")(date or time.localtime()),
        "sleep": VirtualClock.sleep,
    },
    os: {
        "times": lambda clock: os.times_result((clock.now, 0.0, 0.0, 0.0, clock.now)),
        "urandom": VirtualClock.random_bytes,
    },
}
"""The functions that time-machine does not cover, with their virtual implementations. Some exist only on Unix."""
REDIRECTIONS = {
    name: _redirect(module, name, virtual)
    for module, functions in VIRTUAL_FUNCTIONS.items()
    for name, virtual in functions.items()
    if hasattr(module, name)
}
ORIGINAL_ATTRIBUTES = [
    *((time, name, value) for name, value in vars(time).items() if isinstance(value, types.BuiltinFunctionType)),
    (datetime, "date", datetime.date),
    (datetime, "datetime", datetime.datetime),
]
