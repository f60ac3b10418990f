"""Export of a database model's counterexample as a SQL script, with a column per client and a line per statement."""

from __future__ import annotations

import textwrap
from typing import TYPE_CHECKING

from quorate.data.errors import join_names
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.extensions.database.sql_sessions import SessionLine, SqlSessions

MAX_COLUMN_WIDTH = 100
"""Longer statements overflow into the next column."""


def sessions_to_sql(sessions: SqlSessions, title: str) -> str:
    """Format the sessions as a script. Everything except SQL is a comment, so each line can be pasted unchanged."""
    offsets, header, width = dict[str, int](), "", 0
    for client in sessions.clients:
        offsets[client] = width
        header = f"{header:{width}}-- {client}"
        lengths = [len(_format_statement(line)) for line in sessions.lines if line.client == client]
        width += min(max(lengths), MAX_COLUMN_WIDTH) + 3
    clients = join_names(list(offsets))
    lines = [
        f"-- {title}",
        f"-- Open {sessions.shell} once per client ({clients}). Paste each line, in order, into its client's shell.",
        *(f"-- {line}" for caveat in sessions.caveats for line in textwrap.wrap(caveat, MAX_COLUMN_WIDTH)),
        "",
        *(f"{statement};" for statement in sessions.setup),
        "",
        header,
        *(" " * offsets.get(line.client, 0) + _format_statement(line) for line in sessions.lines),
        "",
        *(f"SELECT * FROM {table} ORDER BY id;" for table in sessions.tables),
    ]
    return "".join(f"{printable(line)}\n" for line in lines)


def _format_statement(line: SessionLine) -> str:
    note = f"-- {line.note}" if line.note else ""
    return f"{line.sql};{'  ' if note else ''}{note}" if line.sql else note
