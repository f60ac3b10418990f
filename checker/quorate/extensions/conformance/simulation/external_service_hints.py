"""Hints that name an in-process substitute for the client of an external database or queue."""

from types import FrameType

SQL = "SQLite, or a test double that calls quorate.pause"
SUBSTITUTES = {
    **dict.fromkeys(("asyncpg", "psycopg", "psycopg2", "pg8000", "pymysql", "MySQLdb", "aiomysql", "asyncmy"), SQL),
    **dict.fromkeys(("redis", "valkey", "coredis"), "fakeredis"),
    "pymongo": "mongomock",
}
NO_SERVER_HINT = (
    "Under @schedules, only servers that the test starts are reachable. Replace others with a test double such as "
    "fakeredis, or use quorate.judged, which checks the test on a real event loop without this restriction."
)


def explain_refusal(frame: FrameType | None) -> str:
    """Return the note for a refused connection that the code on the call stack attempted."""
    return substitute_hint(frame) or NO_SERVER_HINT


def substitute_hint(frame: FrameType | None) -> str:
    """Suggest an in-process replacement for a database or queue client on the call stack, or return ""."""
    while frame is not None:
        substitute = SUBSTITUTES.get(frame.f_globals.get("__name__", "").partition(".")[0])
        if substitute is not None:
            return f"external servers are unreachable under @schedules; use {substitute}"
        frame = frame.f_back
    return ""
