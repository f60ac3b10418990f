"""Installation and removal of all process-wide patches of a simulation test."""

import functools
import inspect
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import ExitStack, contextmanager
from multiprocessing.process import BaseProcess
from pathlib import Path
from types import FrameType
from typing import Any

from quorate.extensions.conformance.simulation.clock import VirtualClock
from quorate.extensions.conformance.simulation.network.patches import POLLER_CLASS_PATCHES
from quorate.extensions.conformance.simulation.threads.multiprocessing_pools import POOL_METHOD_PATCHES
from quorate.extensions.conformance.simulation.threads.scheduler import current_scheduler
from quorate.extensions.conformance.simulation.unsupported_apis import build_patches
from quorate.extensions.conformance.simulation.virtual_time import use_virtual_time

CLOCK_MOCK_METHODS = {
    "time_machine": {"travel": ("start", "stop"), "Traveller": ("move_to", "shift")},
    "freezegun.api": {
        "_freeze_time": ("start", "stop"),
        **dict.fromkeys(
            ("FrozenDateTimeFactory", "TickingDateTimeFactory", "StepTickTimeFactory"), ("move_to", "tick")
        ),
    },
}
"""The methods, by module and class, that would set a second clock beside the virtual one."""
CLOCK_MOCK_HINT = "set the start time in a fixture or in a decorator above @schedules, and sleep to advance the time"
PROCESS_HINT = "use a ThreadPoolExecutor or a thread in the test"


@contextmanager
def simulated_environment(clock: VirtualClock) -> Iterator[Callable[[], None]]:
    """Install virtual time and all other patches. Yield a function that also patches the modules imported since."""
    with use_virtual_time(clock, build_patches) as repatch, ExitStack() as patches:

        def patch_methods() -> None:
            for cls, name, method in (*POOL_METHOD_PATCHES, *POLLER_CLASS_PATCHES, *_rejected_methods()):
                patches.callback(setattr, cls, name, vars(cls)[name])
                setattr(cls, name, method)

        def reinstall() -> None:
            patches.close()
            repatch()
            patch_methods()

        patch_methods()
        yield reinstall


def _rejected_methods() -> Iterator[tuple[type, str, Any]]:
    """Yield the class, name and replacement of each method that simulated threads must not call."""
    yield _reject(ProcessPoolExecutor, "submit", "subprocesses (ProcessPoolExecutor)", PROCESS_HINT)
    yield _reject(BaseProcess, "start", "subprocesses (multiprocessing)", PROCESS_HINT)
    for module, classes in CLOCK_MOCK_METHODS.items():
        feature = f"{module.partition('.')[0]} to change the time"
        for class_name, names in classes.items():
            cls = getattr(sys.modules.get(module), class_name, object)
            yield from (_reject(cls, name, feature, CLOCK_MOCK_HINT) for name in names if name in vars(cls))


def _reject(cls: type, name: str, feature: str, hint: str) -> tuple[type, str, Any]:
    real = vars(cls)[name]

    @functools.wraps(real)
    def method(*args: Any, **kwargs: Any) -> Any:
        scheduler = current_scheduler()
        if scheduler is not None:
            scheduler.reject_unsupported(feature + _decorated_function(sys._getframe(1)), hint)
        return real(*args, **kwargs)

    return cls, name, method


def _decorated_function(frame: FrameType | None) -> str:
    """Locate the function that a clock mock decorates, which is not on the stack yet. Return "" if there is none."""
    while frame is not None and frame.f_globals.get("__name__") in CLOCK_MOCK_METHODS:
        for name in frame.f_code.co_freevars:
            if inspect.isfunction(function := frame.f_locals.get(name)):
                code = inspect.unwrap(function).__code__
                return f" (the decorator of {code.co_name}, {Path(code.co_filename).name}:{code.co_firstlineno})"
        frame = frame.f_back
    return ""
