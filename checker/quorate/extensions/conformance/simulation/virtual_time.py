"""Virtual time and deterministic randomness for `time`, `datetime`, `random` and `os.urandom`.

time-machine redirects the functions that read the wall clock, wherever a reference to one is stored. It leaves out the
other clocks, `sleep` and `urandom`, which go through `patch_references`.
"""

import datetime
import os
import pkgutil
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

from quorate.data.errors import UsageError
from quorate.extensions.conformance.simulation.clock import NANOSECONDS, START_TIME, VirtualClock
from quorate.extensions.conformance.simulation.reference_patching import patch_references

HARDWARE_ADDRESS = 0x02_00_00_00_00_01
EPOCH = datetime.datetime(1970, 1, 1)
MICROSECOND = datetime.timedelta(microseconds=1)


@contextmanager
def use_virtual_time(
    clock: VirtualClock, build_patches: Callable[[], dict[Any, Any]] = dict
) -> Iterator[Callable[[], None]]:
    """Make the threads of `clock` read it through every clock of the standard library during this block.

    The result of `build_patches` is applied in the same scan. Yield a function that patches the modules imported since.
    """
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
        patches = stack.enter_context(ExitStack())

        def repatch() -> None:
            patches.close()
            # This dict cannot be a constant, because time-machine changes the hash of `clock_gettime`.
            clocks = {function.real: function for function in REPLACEMENTS.values()}
            patches.enter_context(patch_references(build_patches() | clocks))

        repatch()
        yield repatch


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
    api.freeze_factories.append(lambda: EPOCH + time.time_ns() // 1000 * MICROSECOND)
    # For ignored modules, here all of them, the fakes of `time` call the built-in functions.
    api.ignore_lists.append(("",))
    try:
        yield
    finally:
        api.freeze_factories.pop()
        api.ignore_lists.pop()


class VirtualFunction:
    """A replacement for a built-in function. In simulated threads, it calls `virtual` with their clock.

    Like a built-in function, it does not bind as a method. A reference that outlives the run remains usable.
    """

    __slots__ = ("__weakref__", "real", "virtual")

    def __init__(self, module: types.ModuleType, name: str, virtual: Callable[..., Any]) -> None:
        self.real: Callable[..., Any] = getattr(module, name)
        self.virtual = virtual
        if not isinstance(self.real, types.BuiltinFunctionType):
            message = f"cannot simulate {module.__name__}.{name}, because it has been replaced by {self.real!r}"
            hint = "import quorate.schedules at the top of the test module, before any clock is mocked"
            raise UsageError(message, hint=hint)

    def __call__(self, *args: Any) -> Any:
        clock = VirtualClock.current
        if clock is None or get_ident() not in clock.thread_ids:
            return self.real(*args)
        return self.virtual(clock, *args) if args else self.virtual(clock)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.real, name)

    def __repr__(self) -> str:
        return repr(self.real)

    def __reduce__(self) -> tuple[Any, ...]:
        return pkgutil.resolve_name, (f"{self.real.__module__}:{self.real.__name__}",)


def real_function(name: str) -> Callable[..., Any]:
    """Return a version of a function such as `monotonic` or `sleep` that uses real time in simulated threads too."""
    return REPLACEMENTS[name].real


def _clock_gettime_ns(clock: VirtualClock, clock_id: int) -> int:
    is_wall_clock = any(clock_id == vars(time).get(name) for name in ("CLOCK_REALTIME", "CLOCK_TAI"))
    return clock.time_ns() if is_wall_clock else clock.elapsed_ns()


ELAPSED_TIME_CLOCKS = ("monotonic", "perf_counter", "process_time", "thread_time")
VIRTUAL_FUNCTIONS: dict[types.ModuleType, dict[str, Any]] = {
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
REPLACEMENTS = {
    name: VirtualFunction(module, name, virtual)
    for module, functions in VIRTUAL_FUNCTIONS.items()
    for name, virtual in functions.items()
    if hasattr(module, name)
}
ORIGINAL_ATTRIBUTES = [
    *((time, name, value) for name, value in vars(time).items() if isinstance(value, types.BuiltinFunctionType)),
    (datetime, "date", datetime.date),
    (datetime, "datetime", datetime.datetime),
]
