"""A failure of a model with a database as a script: a column for each client, a line for each statement."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.data.errors import listed
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.execution.sql_sessions import SessionLine, Sessions

MOST_WIDE = 100
"""A column is at most so wide; what is longer reaches into the next one."""


def sessions_to_sql(sessions: Sessions, what: str) -> str:
    """The text of the script. Each line can be pasted as it is: what does not belong to it is a comment."""
    places, heads, width = dict[str, int](), "", 0
    for client in sessions.clients:
        places[client] = width
        heads = f"{heads:{width}}-- {client}"
        own = [len(_text(line)) for line in sessions.lines if line.client == client]
        width += min(max(own), MOST_WIDE) + 3
    who = listed(list(places))
    lines = [
        f"-- {what}",
        f"-- Open {sessions.shell} in a window for {who}, and paste one line after the other into that of its column.",
        "",
        *(f"{statement};" for statement in sessions.setup),
        "",
        heads,
        *(" " * places.get(line.client, 0) + _text(line) for line in sessions.lines),
        "",
        *(f"SELECT * FROM {table} ORDER BY id;" for table in sessions.tables),
    ]
    return "".join(f"{printable(line)}\n" for line in lines)


def _text(line: SessionLine) -> str:
    note = f"-- {line.note}" if line.note else ""
    return f"{line.sql};{'  ' if note else ''}{note}" if line.sql else note
