"""Extraction of timestamps from log records, and detection of time that runs backwards."""

import math
import re
from collections.abc import Mapping
from datetime import datetime
from typing import Any, NamedTuple

from quorate.data.errors import UsageError

DEFAULT_CLOCK_SKEW = 0.01
"""The default tolerance in seconds for the difference between two clocks."""
ROUNDING_SECONDS = 5e-7
"""An upper bound on the floating-point error in the difference of two Unix times."""
TIMESTAMP_KEYS = ("time", "timestamp", "@timestamp", "ts", "t", "@t", "asctime", "Timestamp", "__REALTIME_TIMESTAMP")
TIMESTAMP_KEY_SET = frozenset(TIMESTAMP_KEYS)
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
SECONDS = re.compile(r"[0-5]\d(?:[.,]\d+)?")
CLOCK_TIME = re.compile(r":\d\d:\d\d")
ZONE = r"(?:Z| ?[+-]\d\d:?\d\d\b| (?:UTC|GMT)\b(?![+-]\d)|(?<=\d)[+-]\d\d\b)"
ZONE_NAME = re.compile(
    r" ((?:UTC|GMT)[+-]\d[\d:]*|[CEW]ES?T|(?:[ACEMP]|A[CEKW]|NZ)[SD]T|[BHIJK]ST|MSK|SGT|HKT|BRT|SAST)\b"
)
"""Zones that are not converted, because abbreviations are ambiguous and POSIX inverts the sign in `GMT+1`."""
MONTH = f"(?P<month>{'|'.join(MONTHS)})"
LEADING_TEXT = r"(?:\W{0,3}|(?:\S+ +){1,2}?\W?|\S+?[:|\[]|.*?\b(?:time|timestamp|ts)=\"?)"
"""The text that may precede a timestamp: up to two words, such as a level and a host, or a logfmt key."""
TEXT_TIMESTAMPS = tuple(
    re.compile(rf"{date}(?P<minute>\d\d:\d\d:)(?P<seconds>{SECONDS.pattern})(?P<zone>{ZONE})?")
    for date in (
        rf"{LEADING_TEXT}(?P<year>\d{{4}})[-/](?P<month>\d\d)[-/](?P<day>\d\d)[ T]",  # ISO 8601, Go, nginx
        rf"{LEADING_TEXT}(?P<day>\d\d?)[ /-]{MONTH}[ /-](?P<year>\d{{4}})[ :]",  # Redis, Tomcat
        rf"{MONTH} +(?P<day>\d\d?) ",  # syslog
        r"[IWEF](?P<month>\d\d)(?P<day>\d\d) ",  # glog
        r"\[?",
    )
)
NUMERIC_TIMESTAMP = re.compile(
    r"\[? *(\d{10,19}(?:\.\d+)?|\d+\.\d+)(?:[\]\s]|$)|.*?\b(?:timestamp|ts)=(\d+(?:\.\d+)?)\b"
)
NUMBER = re.compile(r"\d+(?:\.\d+)?")
MAX_SHIFT_CHARS = 8
"""How far a timestamp moves between lines, because the level before it varies in length."""
LEAP_YEAR = 2000
"""The year assumed for a timestamp without one."""
UNIX_TIME_SCALES = ((1e17, 1e9), (1e14, 1e6), (1e11, 1e3), (1e8, 1.0))
"""Pairs of the smallest Unix time in a unit (a day in 1973) and the number of those units in a second."""

ABSOLUTE, LOCAL, YEARLESS, DATELESS, RELATIVE = (
    "absolute times",
    "times without a time zone",
    "times without a year",
    "times without a date",
    "relative times",
)


class TimeOrderError(UsageError):
    """The timestamps of a log contradict the order of its lines."""


class _Minute(NamedTuple):
    """The most recent minute in a text log: its `text` before the seconds, its `zone` after them, and its `time`."""

    text: str
    zone: str
    time: int
    search_end: int


class LogClock:
    """The timestamps of one file, in seconds.

    Times from different files are comparable only if all their `kinds` are equal. `latest` is the highest time so far,
    and `first_inversion` the first line whose time is below it by no more than the tolerance.
    """

    def __init__(self, skew: float = DEFAULT_CLOCK_SKEW) -> None:
        self.skew, self.kinds = skew, set[str]()
        self.latest, self.latest_line = -math.inf, 0
        self.first_inversion: int | None = None
        self._is_relative: bool | None = None
        self._minute: _Minute | None = None

    def find_time(self, record: Any) -> float | None:
        """Return the time in a well-known field of an object or at the start of a line, or None if there is none."""
        if record.__class__ is str:
            return self._parse_text(record)
        if not TIMESTAMP_KEY_SET.isdisjoint(record):
            for key in TIMESTAMP_KEYS:
                if key in record and (time := self.parse(record[key])) is not None:
                    return time
        return None

    def parse(self, value: Any) -> float | None:
        """Convert a number, a text or a datetime to seconds. Return None for a value that is no timestamp."""
        if isinstance(value, str):
            if value[10:11] in ("T", " "):
                try:
                    return self._from_datetime(datetime.fromisoformat(value))
                except ValueError, OverflowError, OSError:
                    pass
            return self._from_number(float(value)) if NUMBER.fullmatch(value) else self._parse_text(value)
        if isinstance(value, int | float):
            return None if isinstance(value, bool) or not abs(value) < 1e30 else self._from_number(value)
        if isinstance(value, datetime):
            return self._from_datetime(value)
        # MongoDB wraps its timestamps.
        return self.parse(value["$date"]) if isinstance(value, Mapping) and "$date" in value else None

    def note_inversion(self, time: float, line: int, name: str, unit: str) -> None:
        """Record a time below `latest`. Raises TimeOrderError if the difference exceeds the tolerance."""
        if self.latest - time > self.skew + ROUNDING_SECONDS:
            gap = format_seconds(self.latest - time)
            message = f"{name}, {unit} {line}: time runs backwards, by {gap} since {unit} {self.latest_line}"
            hint = (
                "pass each node's log as a separate file, oldest line first; if the order of the lines is right, raise"
                f' --clock-skew (now {format_seconds(self.skew)}) or return "time": None from observe'
            )
            raise TimeOrderError(message, hint=hint)
        self.first_inversion = self.first_inversion or line

    def _from_number(self, value: float) -> float:
        # The first number decides, because a relative time can grow through all magnitudes.
        if self._is_relative is None:
            self._is_relative = value < UNIX_TIME_SCALES[-1][0]
            self.kinds.add(RELATIVE if self._is_relative else ABSOLUTE)
        if not self._is_relative:
            for minimum, scale in UNIX_TIME_SCALES:
                if value >= minimum:
                    return value / scale
        return float(value)

    def _from_datetime(self, moment: datetime) -> float:
        self.kinds.add(LOCAL if moment.tzinfo is None else ABSOLUTE)
        return moment.timestamp()

    def _parse_text(self, text: str) -> float | None:
        # Fast path: most lines are in the same minute as the previous one.
        if self._minute is not None:
            minute, zone, time, search_end = self._minute
            if (start := text.find(minute, 0, search_end)) >= 0:
                match = SECONDS.match(text, start + len(minute))
                if match is not None and text.startswith(zone, match.end()):
                    return time + float(match[0].replace(",", "."))
        if ":" in text and CLOCK_TIME.search(text):
            for pattern in TEXT_TIMESTAMPS:
                if match := pattern.match(text):
                    return self._from_match(match)
        if text[:1] in "[0123456789" or "ts=" in text or "timestamp=" in text:
            match = NUMERIC_TIMESTAMP.match(text)
            return None if match is None else self._from_number(float(match[1] or match[2]))
        return None

    def _from_match(self, match: re.Match[str]) -> float | None:
        parts = match.groupdict()
        month = parts.get("month", "1")
        month = MONTHS.index(month) + 1 if month in MONTHS else int(month)
        date = f"{parts.get('year', LEAP_YEAR)}-{month:02}-{int(parts.get('day', 1)):02}"
        zone = parts["zone"] or ""
        try:
            offset = "Z" if zone in (" UTC", " GMT") else zone.strip()
            time = int(datetime.fromisoformat(f"{date}T{parts['minute']}00{offset}").timestamp())
        except ValueError, OverflowError, OSError:
            # For example Go's zero time.
            return None
        if not zone and (named := ZONE_NAME.match(match.string, match.end())):
            zone = named[0]
            self.kinds.add(f"times in {named[1]}")
        elif "year" in parts:
            self.kinds.add(ABSOLUTE if zone else LOCAL)
        if "year" not in parts:
            self.kinds.add(YEARLESS if "day" in parts else DATELESS)
        start, end = min(match.start(name) for name in parts if name != "zone"), match.end("minute")
        self._minute = _Minute(match.string[start:end], zone, time, end + MAX_SHIFT_CHARS)
        return time + float(parts["seconds"].replace(",", "."))


def format_seconds(seconds: float) -> str:
    """Format a duration for a message, such as `10 ms` or `2.5 s`."""
    return f"{seconds * 1000:.4g} ms" if 0 < seconds < 1 else f"{round(seconds, 3):,g} s"
