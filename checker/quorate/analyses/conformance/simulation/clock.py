"""Virtual time and deterministic randomness: patches for `time`, `datetime`, `random` and `os.urandom`."""

from __future__ import annotations

import builtins
import contextlib
import datetime
import functools
import os
import random
import sys
import time
import types
from collections.abc import Callable, Iterator, Mapping
from threading import get_ident
from time import asctime, ctime, gmtime, localtime, strftime
from typing import Any, ClassVar

from quorate.analyses.conformance.simulation.reference_patching import PatchSite, PatchSiteFinder, unfrozen_gc

START_TIME = 1_700_000_000.0
"""The value of `time.time()` at the start of every run."""


NO_REPLACEMENTS: Mapping[Any, Any] = {}
NOW_METHODS = ("now", "today", "utcnow")
"""The methods of `date` and `datetime` that read the clock."""
SIMULATION_PACKAGE = __name__.rpartition(".")[0]


class VirtualClock:
    """The virtual time of a run, in seconds since its start, and its source of random bytes."""

    current: ClassVar[VirtualClock | None] = None
    on_sleep: Callable[[float], None] | None = None
    """The scheduler's sleep function, which lets other threads run in the meantime."""

    def __init__(self) -> None:
        self.thread_ids = {get_ident()}
        """The threads that see virtual time. All others see real time."""
        self.now = 0.0
        self._rng: random.Random | None = None

    def reset(self) -> None:
        self.now, self._rng = 0.0, None
        random.seed(0)

    def sleep(self, seconds: float) -> None:
        if self.on_sleep is None:
            self.now += max(0.0, seconds)
        else:
            self.on_sleep(seconds)

    def random_bytes(self, size: int) -> bytes:
        if self._rng is None:
            # Created lazily, because few runs need it.
            self._rng = random.Random(0)
        return self._rng.randbytes(size)


@contextlib.contextmanager
def use_virtual_time(clock: VirtualClock, extra: Mapping[Any, Any] = NO_REPLACEMENTS) -> Iterator[Callable[[], None]]:
    """Patch every reference to the time functions, including those from `from time import time`, to use `clock`.

    `extra` maps further functions to their replacements. Yields a function that patches modules imported since.
    """
    replacements = {**TIME_PATCHES, **extra}
    random_state = random.getstate()
    sites: list[PatchSite] = []
    VirtualClock.current = clock

    def patch_references(finder: PatchSiteFinder | None = None) -> None:
        new_sites = _find_patch_sites(replacements, finder or PatchSiteFinder())
        sites.extend(new_sites)
        for site in new_sites:
            site.patch(replacements)

    real_import, real_build_class = builtins.__import__, builtins.__build_class__

    def import_hook(*args: Any, **kwargs: Any) -> Any:
        """Return the virtual module for `import datetime`. The real one stays unpatched, because pickle looks up the
        date classes in it."""
        module = real_import(*args, **kwargs)
        return DATE_PATCHES[datetime] if module is datetime else module

    def build_class_hook(*args: Any, **kwargs: Any) -> Any:
        """Substitute the real date classes as bases, to avoid conflicts with the subclass's metaclass."""
        return real_build_class(*[REAL_DATES_BY_PROXY_ID.get(id(arg), arg) for arg in args], **kwargs)

    sizes = _count_module_globals()
    try:
        patch_references(SITE_FINDER)
        builtins.__import__, builtins.__build_class__ = import_hook, build_class_hook
        yield patch_references
    finally:
        builtins.__import__, builtins.__build_class__ = real_import, real_build_class
        for site in sites:
            site.restore()
        _unpatch_changed_modules({replacement: real for real, replacement in replacements.items()}, sizes)
        VirtualClock.current = None
        random.setstate(random_state)
        # A traceback can keep this frame alive, and the next test searches for references to these functions.
        sites.clear()
        replacements.clear()


class ProxyMeta(type):
    """A metaclass that delegates `isinstance` and `issubclass` checks to the class in the `real` attribute."""

    def __instancecheck__(cls, value: object) -> bool:
        real = vars(cls).get("real")
        return super().__instancecheck__(value) if real is None else isinstance(value, real)

    def __subclasscheck__(cls, subclass: type) -> bool:
        real = vars(cls).get("real")
        return super().__subclasscheck__(subclass) if real is None else issubclass(subclass, real)


def _now(zone: datetime.tzinfo | None = None) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(virtual_timestamp(), zone)


class VirtualDatetime(datetime.datetime, metaclass=ProxyMeta):
    """A replacement for the unpatchable `datetime` class that reads virtual time and creates real instances."""

    real = datetime.datetime

    def __new__(cls, *args: Any, **kwargs: Any) -> Any:
        """Create a real `datetime`, unless `cls` is a subclass."""
        return datetime.datetime.__new__(datetime.datetime if cls is VirtualDatetime else cls, *args, **kwargs)

    @classmethod
    def now(cls, tz: datetime.tzinfo | None = None) -> Any:
        return _now(tz)

    @classmethod
    def today(cls) -> Any:
        return _now()

    @classmethod
    def utcnow(cls) -> Any:
        return _now(datetime.UTC).replace(tzinfo=None)


class VirtualDate(datetime.date, metaclass=ProxyMeta):
    """A replacement for `date` whose `today` reads virtual time."""

    real = datetime.date

    def __new__(cls, *args: Any, **kwargs: Any) -> Any:
        return datetime.date.__new__(datetime.date if cls is VirtualDate else cls, *args, **kwargs)

    @classmethod
    def today(cls) -> Any:
        return _now().date()


def _build_date_patches() -> dict[Any, Any]:
    """Map `datetime`, `date` and the `datetime` module to their virtual counterparts."""
    for proxy in (VirtualDatetime, VirtualDate):
        proxy.__name__ = proxy.__qualname__ = proxy.real.__name__
        proxy.__module__ = "datetime"
    module = types.ModuleType(datetime.__name__, datetime.__doc__)
    vars(module).update(vars(datetime), datetime=VirtualDatetime, date=VirtualDate)
    return {datetime.datetime: VirtualDatetime, datetime.date: VirtualDate, datetime: module}


def _virtualize(real: Callable[..., Any], virtual: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap `real` so that simulated threads call `virtual` instead.

    The wrapper looks up the clock on every call, so a stored reference to it also works in later runs.
    """

    @functools.wraps(real)
    def dispatch(*args: Any) -> Any:
        clock = VirtualClock.current
        if clock is None or get_ident() not in clock.thread_ids:
            return real(*args)
        return virtual(clock, *args)

    return dispatch


def _clock_gettime(clock: VirtualClock, clock_id: int) -> float:
    return clock.now + (START_TIME if clock_id == vars(time)["CLOCK_REALTIME"] else 0)


VIRTUAL_IMPLS: dict[Any, Any] = {
    time.time: lambda clock: START_TIME + clock.now,
    time.time_ns: lambda clock: int((START_TIME + clock.now) * 1e9),
    time.monotonic: lambda clock: clock.now,
    time.monotonic_ns: lambda clock: int(clock.now * 1e9),
    time.perf_counter: lambda clock: clock.now,
    time.perf_counter_ns: lambda clock: int(clock.now * 1e9),
    localtime: lambda clock, seconds=None: localtime(START_TIME + clock.now if seconds is None else seconds),
    gmtime: lambda clock, seconds=None: gmtime(START_TIME + clock.now if seconds is None else seconds),
    ctime: lambda clock, seconds=None: ctime(START_TIME + clock.now if seconds is None else seconds),
    asctime: lambda clock, date=None: asctime(date or localtime(START_TIME + clock.now)),
    strftime: lambda clock, template, date=None: strftime(template, date or localtime(START_TIME + clock.now)),
    time.sleep: VirtualClock.sleep,
    os.urandom: VirtualClock.random_bytes,
}
"""The virtual implementation of each function that reads the time, sleeps or returns random bytes."""
if "clock_gettime" in vars(time):
    VIRTUAL_IMPLS[vars(time)["clock_gettime"]] = _clock_gettime
    VIRTUAL_IMPLS[vars(time)["clock_gettime_ns"]] = lambda clock, clock_id: int(_clock_gettime(clock, clock_id) * 1e9)
TIME_PATCHES = {real: _virtualize(real, function) for real, function in VIRTUAL_IMPLS.items()}
"""The replacement for each of those functions, for the date classes and for their module."""
virtual_timestamp: Callable[[], float] = TIME_PATCHES[time.time]
DATE_PATCHES = _build_date_patches()
REAL_DATES_BY_PROXY_ID = {id(proxy): real for real, proxy in DATE_PATCHES.items()}
TIME_PATCHES |= DATE_PATCHES


SITE_FINDER = PatchSiteFinder()


def _find_patch_sites(replacements: Mapping[Any, Any], finder: PatchSiteFinder) -> list[PatchSite]:
    """Find the references to the keys of `replacements`, except those that the replacements themselves hold."""
    functions = [fn for fn in replacements.values() if isinstance(fn, types.FunctionType)]
    excluded = [vars(fn) for fn in functions] + [cell for fn in functions for cell in fn.__closure__ or ()]
    with unfrozen_gc():
        sites = finder.find(list(replacements), excluded)
    return [site for site in sites if _should_patch(site)]


def _should_patch(site: PatchSite) -> bool:
    """Return True for references to functions and clock methods, and for date classes in module globals only. A date
    class stored elsewhere stays real, because code may compare it with a date's type."""
    return site.method_name in NOW_METHODS if site.method_name else site.is_global or site.target not in DATE_PATCHES


def _count_module_globals() -> dict[int, int]:
    return {id(module): len(getattr(module, "__dict__", ())) for module in sys.modules.values()}


def _unpatch_changed_modules(originals: Mapping[Any, Any], sizes: Mapping[int, int]) -> None:
    """Restore the originals in modules that are new, or whose number of globals differs from `sizes`."""
    by_id = {id(old): new for old, new in originals.items()}
    for module_name, module in list(sys.modules.items()):
        namespace = getattr(module, "__dict__", {})
        if sizes.get(id(module)) == len(namespace) or module_name.startswith(SIMULATION_PACKAGE):
            continue
        for name, value in list(namespace.items()):
            if id(value) in by_id:
                namespace[name] = by_id[id(value)]
