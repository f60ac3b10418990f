"""Databases and queues that are servers of their own: no schedule reaches them, and each has something in its place."""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from quorate.analyses.conformance.simulation.threads.scheduler import ThreadTurns

SQL = "SQLite, or a stand-in that calls quorate.pause"
INSTEAD = {
    **dict.fromkeys(("asyncpg", "psycopg", "psycopg2", "pg8000", "pymysql", "MySQLdb", "aiomysql", "asyncmy"), SQL),
    **dict.fromkeys(("redis", "valkey", "coredis"), "fakeredis"),
    "pymongo": "mongomock",
}
"""What to use in place of a server, by the package that talks to it."""
IN_C = (("psycopg2", "_connect"), ("psycopg", "connect"), ("MySQLdb", "connect"))
"""Functions that connect without telling Python."""


def instead_of_server(frame: FrameType | None) -> str:
    """What to use if one of these packages is at work here; else nothing."""
    while frame is not None:
        found = INSTEAD.get(frame.f_globals.get("__name__", "").partition(".")[0])
        if found is not None:
            return f"it does not reach servers outside of the test; use {found}"
        frame = frame.f_back
    return ""


def of_servers() -> dict[Any, Any]:
    """What stands in for functions that connect without telling Python, as far as they are loaded."""
    found = [(name, getattr(sys.modules.get(name), function, None)) for name, function in IN_C]
    return {real: _refusing(real, name) for name, real in found if real is not None}


def _refusing(real: Callable[..., Any], name: str) -> Callable[..., Any]:
    @functools.wraps(real)
    def connect(*arguments: Any, **more: Any) -> Any:
        turns = ThreadTurns.current
        if turns is not None and turns.me() is not None:
            turns.refuse(f"a server through {name}", f"use {INSTEAD[name]}")
        return real(*arguments, **more)

    return connect
