"""Annotations that control how traces and diagrams display a model: step titles, SQL and hidden variables."""

from __future__ import annotations

import enum
import re
from collections.abc import Mapping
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
    """Return the label that the current step set with `title`, followed by its events, or "" if there is neither."""
    parts = vars(model).get("_title", ())
    # Collapse the repeats from a statement that does the same to several rows.
    words = (word for index, word in enumerate(parts) if word not in parts[max(0, index - 1) : index])
    # Semicolons separate Python statements, so drop the last one.
    label = " ".join(words).removesuffix(";")
    return "; ".join(filter(None, (label, *vars(model).get("_step_events", ()))))


def record_sql(model: Any, begin: str | None, *parts: Any) -> None:
    """Record a step's SQL for display, as alternating text and values. `begin` opens the step's transaction."""
    vars(model).setdefault("_sql", []).append((begin, parts))


def record_event(model: Any, text: str, /, *values: Any, **arguments: Any) -> None:
    """Add an invocation or a return to the step's label. `values`, then `arguments`, fill the fields of `text`."""
    words = map(_format_alternatives, (*values, *arguments.values()))
    vars(model).setdefault("_step_events", []).append(text.format(*words))


DISPLAY_FUNCTIONS = (title, record_title, record_sql, record_event)
"""The functions that a step may call although they have no effect on the state."""


def title_in_trace(label: str, node: str | None, action: str, arguments: Mapping[str, Any]) -> str:
    """Adapt a label with events to a trace, which prints the acting `node` before it and omits the action."""
    if not re.search(r"\S+ (invokes|returns (.+ )?from) \w+\(", label):
        return label
    label = re.sub(rf"(^|; ){re.escape(node or '')} (?=invokes |returns )", r"\1", label)
    others = [text for text in map(_format_value, arguments.values()) if text != node]
    return f"{label} [{action}({', '.join(others)})]" if others else f"{label} [{action}]"


def hidden_variables(model: Any) -> tuple[str, ...]:
    """Return the names of the variables that are displayed only on request."""
    return tuple(name for name in model._meta.variables if model._declared[name].hidden)


def _format_value(value: Any) -> str:
    return value.name if isinstance(value, enum.Enum) else str(value)


def _format_alternatives(value: Any) -> str:
    return " or ".join(sorted(map(_format_value, value))) if isinstance(value, set) else _format_value(value)
