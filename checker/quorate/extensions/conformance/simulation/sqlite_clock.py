"""Virtual time for SQLite's date and time functions, which would otherwise read the system clock from C."""

import functools
import sqlite3
import time
from contextlib import closing
from typing import Any

TIME_VALUE_POSITIONS = {
    **dict.fromkeys(("date", "time", "datetime", "julianday"), (0,)),
    "strftime": (1,),
    **({"unixepoch": (0,)} if sqlite3.sqlite_version_info >= (3, 38) else {}),
    **({"timediff": (0, 1)} if sqlite3.sqlite_version_info >= (3, 43) else {}),
}
"""The positions of the arguments that can be 'now', for each function."""
KEYWORD_FUNCTIONS = {"current_date": "date", "current_time": "time", "current_timestamp": "datetime"}
SUBSECOND_MODIFIERS = ("subsec", "subsecond")
"""In place of a time value, these modifiers imply 'now'."""


def override_time_functions(connection: sqlite3.Connection) -> None:
    """Make 'now' and `CURRENT_TIMESTAMP` follow `time.time()` on this connection."""
    # Indexes and generated columns accept only functions that are declared deterministic, as the built-in ones are.
    for name in TIME_VALUE_POSITIONS:
        connection.create_function(name, -1, functools.partial(_call_at_virtual_time, name), deterministic=True)
    for keyword, name in KEYWORD_FUNCTIONS.items():
        connection.create_function(keyword, 0, functools.partial(_call_at_virtual_time, name), deterministic=True)


def _call_at_virtual_time(name: str, *args: Any) -> Any:
    values = list(args)
    for position in TIME_VALUE_POSITIONS[name]:
        # An omitted time value means 'now'.
        value = "now" if position == len(values) else str(values[position]).lower() if position < len(values) else ""
        if value == "now":
            values[position : position + 1] = [_now()]
        elif value in SUBSECOND_MODIFIERS:
            values.insert(position, _now())
    return _call_builtin(name, *values)


def _now() -> str:
    seconds, milliseconds = divmod(time.time_ns() // 1_000_000, 1000)
    return f"{time.strftime('%Y-%m-%d %H:%M:%S', time.gmtime(seconds))}.{milliseconds:03}"


@functools.lru_cache(maxsize=1024, typed=True)
def _call_builtin(name: str, *args: Any) -> Any:
    with closing(sqlite3.Connection(":memory:")) as connection:
        return connection.execute(f"SELECT {name}({', '.join('?' * len(args))})", args).fetchone()[0]
