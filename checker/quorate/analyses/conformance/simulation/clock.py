"""Time and chance as controlled runs have them: `time`, `datetime`, `random` and `os.urandom` follow the run, not the
machine."""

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

from quorate.analyses.conformance.simulation.reference_patching import HidingPlaces, PutAway, all_objects

BEGINNING = 1_700_000_000.0
"""What `time.time()` says when a run begins."""


NOTHING: Mapping[Any, Any] = {}
NOW = ("now", "today", "utcnow")
"""The methods of dates that tell the time."""
HERE = __name__.rpartition(".")[0]


class Clock:
    """Seconds since a run began, and the random bytes of the run."""

    current: ClassVar[Clock | None] = None
    """The one that `controlled` has set."""
    passes: Callable[[float], None] | None = None
    """Lets time pass while others may run."""

    def __init__(self) -> None:
        self.threads = {get_ident()}
        """Those that see this clock."""
        self.now = 0.0
        self._bytes: random.Random | None = None

    def restart(self) -> None:
        """Begin another run: the same time, and the same random numbers."""
        self.now, self._bytes = 0.0, None
        random.seed(0)

    def sleep(self, seconds: float) -> None:
        """Let time pass."""
        if self.passes is None:
            self.now += max(0.0, seconds)
        else:
            self.passes(seconds)

    def random_bytes(self, size: int) -> bytes:
        """Random bytes, the same in each run."""
        if self._bytes is None:
            # hardly any run asks
            self._bytes = random.Random(0)
        return self._bytes.randbytes(size)


@contextlib.contextmanager
def controlled(clock: Clock, others: Mapping[Any, Any] = NOTHING) -> Iterator[Callable[[], None]]:
    """Let its threads see the clock, whoever asks: a module that says `from time import time` has the function itself,
    so that each module is given another one. `others` are more functions with their stand-ins. What comes back does so
    for modules that were loaded meanwhile."""
    stand_ins = {**CLOCKS, **others}
    state = random.getstate()
    places: list[PutAway] = []
    Clock.current = clock

    def reach(where: HidingPlaces | None = None) -> None:
        found = _put_away(stand_ins, where or HidingPlaces())
        places.extend(found)
        for place in found:
            place.exchange(stand_ins)

    importing, building = builtins.__import__, builtins.__build_class__

    def with_dates(*what: Any, **named: Any) -> Any:
        """A function that imports `datetime` finds the one of the run. The module itself stays as it is, since whoever
        pickles a date looks it up there."""
        found = importing(*what, **named)
        return DATES[datetime] if found is datetime else found

    def of_real_dates(*what: Any, **named: Any) -> Any:
        """A class derives from the real dates, as before the run: where it has a metaclass, it takes no other."""
        return building(*[REAL_DATES.get(id(one), one) for one in what], **named)

    sizes = _sizes_of_modules()
    try:
        reach(PLACES)
        builtins.__import__, builtins.__build_class__ = with_dates, of_real_dates
        yield reach
    finally:
        builtins.__import__, builtins.__build_class__ = importing, building
        for place in places:
            place.restore()
        _take_back({other: real for real, other in stand_ins.items()}, sizes)
        Clock.current = None
        random.setstate(state)
        # a failure may keep this frame for long, and the next test asks who else has these functions
        places.clear()
        stand_ins.clear()


class StandIn(type):
    """The type of a class that stands in for its `real` one, whose instances are its own."""

    def __instancecheck__(cls, value: object) -> bool:
        real = vars(cls).get("real")
        return super().__instancecheck__(value) if real is None else isinstance(value, real)

    def __subclasscheck__(cls, kind: type) -> bool:
        real = vars(cls).get("real")
        return super().__subclasscheck__(kind) if real is None else issubclass(kind, real)


def _now(zone: datetime.tzinfo | None = None) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(time_of_day(), zone)


class Moments(datetime.datetime, metaclass=StandIn):
    """Stands in for `datetime`, which is built in and does not change. All that it makes is real."""

    real = datetime.datetime

    def __new__(cls, *parts: Any, **named: Any) -> Any:
        """A real moment, unless this is a class that somebody has derived from it."""
        return datetime.datetime.__new__(datetime.datetime if cls is Moments else cls, *parts, **named)

    @classmethod
    def now(cls, tz: datetime.tzinfo | None = None) -> Any:
        """The moment of the run."""
        return _now(tz)

    @classmethod
    def today(cls) -> Any:
        """The same."""
        return _now()

    @classmethod
    def utcnow(cls) -> Any:
        """The same in UTC, without saying so."""
        return _now(datetime.UTC).replace(tzinfo=None)


class Days(datetime.date, metaclass=StandIn):
    """Stands in for `date`."""

    real = datetime.date

    def __new__(cls, *parts: Any, **named: Any) -> Any:
        """A real day, unless this is a class that somebody has derived from it."""
        return datetime.date.__new__(datetime.date if cls is Days else cls, *parts, **named)

    @classmethod
    def today(cls) -> Any:
        """The day of the run."""
        return _now().date()


def _dates() -> dict[Any, Any]:
    """`datetime` and `date`, and the module where other modules find them."""
    for stand_in in (Moments, Days):
        stand_in.__name__ = stand_in.__qualname__ = stand_in.real.__name__
        stand_in.__module__ = "datetime"
    module = types.ModuleType(datetime.__name__, datetime.__doc__)
    vars(module).update(vars(datetime), datetime=Moments, date=Days)
    return {datetime.datetime: Moments, datetime.date: Days, datetime: module}


def _of_the_run(real: Callable[..., Any], function: Callable[..., Any]) -> Callable[..., Any]:
    """Ask the clock of the run in its threads, and the machine elsewhere. An object that keeps this function works in
    the next run, too."""

    @functools.wraps(real)
    def chosen(*arguments: Any) -> Any:
        clock = Clock.current
        if clock is None or get_ident() not in clock.threads:
            return real(*arguments)
        return function(clock, *arguments)

    return chosen


def _read(clock: Clock, which: int) -> float:
    return clock.now + (BEGINNING if which == vars(time)["CLOCK_REALTIME"] else 0)


FUNCTIONS: dict[Any, Any] = {
    time.time: lambda clock: BEGINNING + clock.now,
    time.time_ns: lambda clock: int((BEGINNING + clock.now) * 1e9),
    time.monotonic: lambda clock: clock.now,
    time.monotonic_ns: lambda clock: int(clock.now * 1e9),
    time.perf_counter: lambda clock: clock.now,
    time.perf_counter_ns: lambda clock: int(clock.now * 1e9),
    localtime: lambda clock, moment=None: localtime(BEGINNING + clock.now if moment is None else moment),
    gmtime: lambda clock, moment=None: gmtime(BEGINNING + clock.now if moment is None else moment),
    ctime: lambda clock, moment=None: ctime(BEGINNING + clock.now if moment is None else moment),
    asctime: lambda clock, date=None: asctime(date or localtime(BEGINNING + clock.now)),
    strftime: lambda clock, form, date=None: strftime(form, date or localtime(BEGINNING + clock.now)),
    time.sleep: Clock.sleep,
    os.urandom: Clock.random_bytes,
}
"""All that tells the time or makes random bytes, and what it does in a run."""
if "clock_gettime" in vars(time):
    FUNCTIONS[vars(time)["clock_gettime"]] = _read
    FUNCTIONS[vars(time)["clock_gettime_ns"]] = lambda clock, which: int(_read(clock, which) * 1e9)
CLOCKS = {real: _of_the_run(real, function) for real, function in FUNCTIONS.items()}
"""What stands in for all that, and for dates."""
time_of_day: Callable[[], float] = CLOCKS[time.time]
DATES = _dates()
REAL_DATES = {id(stand_in): real for real, stand_in in DATES.items()}
CLOCKS |= DATES


PLACES = HidingPlaces()


def _put_away(stand_ins: Mapping[Any, Any], where: HidingPlaces) -> list[PutAway]:
    """Where these functions are."""
    functions = [one for one in stand_ins.values() if isinstance(one, types.FunctionType)]
    ours = [vars(one) for one in functions] + [cell for one in functions for cell in one.__closure__ or ()]
    with all_objects():
        found = where.of(list(stand_ins), ours)
    return [place for place in found if _is_asked_there(place)]


def _is_asked_there(place: PutAway) -> bool:
    """True for what tells the time, and for a date that a module has; elsewhere it may be there to be compared."""
    return place.method in NOW if place.method else place.is_in_module or place.thing not in DATES


def _sizes_of_modules() -> dict[int, int]:
    """How many names each module has."""
    return {id(module): len(getattr(module, "__dict__", ())) for module in sys.modules.values()}


def _take_back(functions: Mapping[Any, Any], sizes: Mapping[int, int]) -> None:
    """Give modules that have loaded something meanwhile, or were loaded, other functions or types in place of these."""
    by_id = {id(old): new for old, new in functions.items()}
    for where, module in list(sys.modules.items()):
        names = getattr(module, "__dict__", {})
        if sizes.get(id(module)) == len(names) or where.startswith(HERE):
            continue
        for name, value in list(names.items()):
            if id(value) in by_id:
                names[name] = by_id[id(value)]
