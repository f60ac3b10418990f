"""Parsing of counts, sizes and durations, such as `1_000_000`, `20,000`, `10M`, `2GB`, `90s` and `5m`."""

import math
import re
from collections.abc import Mapping

from quorate.data.errors import UsageError

COUNT_UNITS = {"": 1, "k": 10**3, "m": 10**6, "g": 10**9}
BYTE_UNITS = {
    "": 1, "b": 1,
    "k": 10**3, "kb": 10**3, "m": 10**6, "mb": 10**6, "g": 10**9, "gb": 10**9, "t": 10**12, "tb": 10**12,
    "kib": 2**10, "mib": 2**20, "gib": 2**30, "tib": 2**40,
}  # fmt: skip
TIME_UNITS = {
    "": 1, "ms": 0.001, "m": 60, "h": 3600,
    **dict.fromkeys(("s", "sec", "secs", "second", "seconds"), 1),
    **dict.fromkeys(("min", "mins", "minute", "minutes"), 60),
    **dict.fromkeys(("hour", "hours"), 3600),
}  # fmt: skip


def parse_count(text: str, option: str) -> int:
    """Parse a positive integer such as `1000`, `1_000_000` or `10M`. Raises UsageError."""
    value = _parse_scaled(text, option, COUNT_UNITS, "a number such as 1000000, 1_000_000 or 10M")
    # Scaling is inexact: 1.1k is 1100.0000000000002.
    if not math.isclose(value, round(value), rel_tol=1e-12):
        raise UsageError(f"{option} {text}: the value must be an integer")
    return _to_int(value, text, option)


def parse_bytes(text: str, option: str) -> int:
    """Parse a size such as `512MB`, `1.5GB` (powers of 1000) or `2GiB` (powers of 1024). Raises UsageError."""
    return _to_int(_parse_scaled(text, option, BYTE_UNITS, "an amount such as 512MB, 2GB or 1.5GiB"), text, option)


def parse_seconds(text: str, option: str) -> float:
    """Parse a positive duration such as `90`, `90s`, `5m`, `1.5h` or `12 min 5 s`. Raises UsageError."""
    parts = re.findall(r"[0-9]+ *[a-z]+", text.lower())
    is_sum = len(parts) > 1 and "".join(parts) == re.sub(r"(?<=[a-z]) +", "", text.lower().strip())
    expected = "a duration such as 90, 90s, 5m or 1.5h"
    seconds = sum(_parse_scaled(part, option, TIME_UNITS, expected) for part in (parts if is_sum else [text]))
    if seconds <= 0:
        raise UsageError(f"{option} {text}: the duration must be more than 0")
    return seconds


def _to_int(value: float, text: str, option: str) -> int:
    if value < 1:
        raise UsageError(f"{option} {text}: the value must be at least 1")
    return round(value)


def _parse_scaled(text: str, option: str, units: Mapping[str, float], expected: str) -> float:
    match = re.fullmatch(
        r"(-?[0-9]{1,3}(?:,[0-9]{3})+|-?[0-9][0-9_]*(?:\.[0-9]+)?|[0-9]+e[0-9]{1,2})\s*([a-z]*)", text.strip().lower()
    )
    scale = units.get(match[2]) if match else None
    value = float(re.sub("[_,]", "", match[1])) * scale if match and scale is not None else math.inf
    if not value < math.inf:
        raise UsageError(f"{option}: cannot parse {text!r}", hint=f"give {expected}")
    return value
