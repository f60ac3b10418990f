"""Detection of clients for external databases and queues, with hints that name an in-process substitute."""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from quorate.analyses.conformance.simulation.threads.scheduler import ThreadScheduler

SQL = "SQLite, or a stand-in that calls quorate.pause"
SUBSTITUTES = {
    **dict.fromkeys(("asyncpg", "psycopg", "psycopg2", "pg8000", "pymysql", "MySQLdb", "aiomysql", "asyncmy"), SQL),
    **dict.fromkeys(("redis", "valkey", "coredis"), "fakeredis"),
    "pymongo": "mongomock",
}
NATIVE_CONNECTORS = (("psycopg2", "_connect"), ("psycopg", "connect"), ("MySQLdb", "connect"))
"""The (module, function) pairs that connect from C code and so raise no audit event."""


def substitute_hint(frame: FrameType | None) -> str:
    """Return a hint if a known client package is on the call stack, or "" otherwise."""
    while frame is not None:
        substitute = SUBSTITUTES.get(frame.f_globals.get("__name__", "").partition(".")[0])
        if substitute is not None:
            return f"it does not reach servers outside of the test; use {substitute}"
        frame = frame.f_back
    return ""


def connector_patches() -> dict[Any, Any]:
    """Map each loaded native connect function to a wrapper that rejects calls from simulated threads."""
    connectors = [(name, getattr(sys.modules.get(name), function, None)) for name, function in NATIVE_CONNECTORS]
    return {real: _rejecting_connector(real, name) for name, real in connectors if real is not None}


def _rejecting_connector(real: Callable[..., Any], package: str) -> Callable[..., Any]:
    @functools.wraps(real)
    def connect(*args: Any, **kwargs: Any) -> Any:
        scheduler = ThreadScheduler.current
        if scheduler is not None and scheduler.caller() is not None:
            scheduler.reject(f"a server through {package}", f"use {SUBSTITUTES[package]}")
        return real(*args, **kwargs)

    return connect
