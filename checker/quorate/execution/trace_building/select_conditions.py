"""The condition of a step's SELECT, for display in traces.

The generated code that records a step's title is part of a stored search's fingerprint, so the condition is derived
from the recorded SQL instead.
"""

import enum
import re
from collections.abc import Sequence
from typing import Any

from quorate.language.state import Transition

WHERE_CLAUSE = re.compile(r"SELECT .+? WHERE (.+?)( ORDER BY id.*)?")


def select_condition(step: Transition) -> str:
    """Return the condition of the SELECT that a step starts, such as "id=i1", or "" if there is none."""
    clauses = (WHERE_CLAUSE.fullmatch(_format_statement(parts)) for _, parts in step.sql)
    return next((clause[1].replace(" == ", "=") for clause in clauses if clause), "")


def _format_statement(parts: Sequence[Any]) -> str:
    """Join alternating SQL text and values, with unquoted names and with values as traces print them."""
    sql = "".join(_format_value(part) if index % 2 else re.sub('["`]', "", part) for index, part in enumerate(parts))
    return sql.removesuffix(")") if sql.startswith("SELECT EXISTS (") else sql


def _format_value(value: Any) -> str:
    if isinstance(value, tuple | list | set | frozenset):
        return f"({', '.join(sorted(map(_format_value, value)))})"
    return value.name if isinstance(value, enum.Enum) else str(value)
