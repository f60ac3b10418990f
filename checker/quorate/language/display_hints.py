"""Annotations that control how traces and diagrams display a model: step titles, SQL and hidden variables."""

from __future__ import annotations

import enum
from typing import Any


def title(model: Any, *words: Any, **values: Any) -> None:
    """Label the current step in traces and diagrams: `title(self, "reads", stock=item.stock)`.

    `words` are printed in order, followed by `values` as `name=value`. Several calls in one step are concatenated. The
    state is not affected.
    """
    record_title(model, *words, **values)


def record_title(model: Any, /, *words: Any, **values: Any) -> None:
    """Label the current step like `title`, but also accept a value named `model`, as a table's column may be."""
    parts: list[str] = vars(model).setdefault("_title", [])
    parts += [*map(_format_value, words), *(f"{name}={_format_value(value)}" for name, value in values.items())]


def recorded_step_title(model: Any) -> str:
    """Return the label that the current step set with `title`, or "" if it set none."""
    parts = vars(model).get("_title", ())
    # Collapse the repeats from a statement that does the same to several rows.
    words = (word for index, word in enumerate(parts) if word not in parts[max(0, index - 1) : index])
    # Semicolons separate Python statements, so drop the last one.
    return " ".join(words).removesuffix(";")


def record_sql(model: Any, begin: str | None, *parts: Any) -> None:
    """Record a step's SQL for display, as alternating text and values. `begin` opens the step's transaction."""
    vars(model).setdefault("_sql", []).append((begin, parts))


def hidden_variables(model: Any) -> tuple[str, ...]:
    """Return the names of the variables that are displayed only on request."""
    return tuple(name for name in model.variables if model._declared[name].hidden)


def _format_value(value: Any) -> str:
    return value.name if isinstance(value, enum.Enum) else str(value)
