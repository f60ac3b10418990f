"""Export of a database model's counterexample as a SQL script, with a column per client and a line per statement."""

import textwrap
from itertools import pairwise

from quorate.data.errors import join_names
from quorate.data.trace import Trace
from quorate.execution.state_estimation import find_step_between
from quorate.extensions.database.sql_sessions import SessionLine, SqlSessions, build_sessions
from quorate.language.model import Model
from quorate_reports.text.values import printable

MAX_COLUMN_WIDTH = 100
"""Longer statements overflow into the next column."""


def trace_to_sql(trace: Trace, model: Model, title: str) -> str:
    """Return a script that reproduces a trace in a real database. Raise UsageError if the model has no database."""
    states = [model._interpreter.state_from_data(dict(step.state)) for step in trace.steps]
    # A trace stores neither SQL nor the parts of its titles, so take each step again.
    taken = (
        find_step_between(model, old, new, step.action)
        for (old, new), step in zip(pairwise(states), trace.steps[1:], strict=True)
    )
    sessions = build_sessions(model, states[0], [step for step in taken if step is not None])
    return sessions_to_sql(sessions, title)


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
