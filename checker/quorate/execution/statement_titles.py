"""The displayed titles of database steps.

The generated code that records a title is part of a stored search's fingerprint, so titles are completed afterwards.
"""

from __future__ import annotations

import enum
import re
from collections.abc import Sequence
from typing import Any

from quorate.language.generated_steps import with_source_names
from quorate.language.model import Model
from quorate.language.state import Transition

SELECT_HEADING = re.compile(r"SELECT (COUNT )?\w+")
WHERE_CLAUSE = re.compile(r" WHERE (.+?)( ORDER BY id.*)?$")


def statement_title(model: Model, step: Transition) -> str:
    """Return a step's title with the condition of its SELECT, and with source text in place of generated locals."""
    title = with_source_names(model, step.action, step.title)
    heading = SELECT_HEADING.search(title)
    conditions = [condition for _, parts in step.sql if (condition := _select_condition(parts))]
    if heading is None or not conditions:
        return title
    return f"{title[: heading.end()]} WHERE {conditions[0]}{title[heading.end() :]}"


def _select_condition(parts: Sequence[Any]) -> str:
    """Return the condition of a SELECT that is given as alternating text and values, or "" if there is none."""
    sql = "".join(_format_value(part) if index % 2 else re.sub('["`]', "", part) for index, part in enumerate(parts))
    if sql.startswith("SELECT EXISTS ("):
        sql = sql.removesuffix(")")
    clause = WHERE_CLAUSE.search(sql) if sql.startswith("SELECT ") else None
    return "" if clause is None else clause[1].replace(" == ", "=")


def _format_value(value: Any) -> str:
    if isinstance(value, tuple | list | set | frozenset):
        return f"({', '.join(sorted(map(_format_value, value)))})"
    return value.name if isinstance(value, enum.Enum) else str(value)
