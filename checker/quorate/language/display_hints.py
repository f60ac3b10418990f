"""Annotations that control how traces and diagrams display a model: step titles, SQL and hidden variables."""

import enum
import re
from collections.abc import Mapping, Sequence
from itertools import groupby
from typing import Any, NamedTuple


class TitlePart(NamedTuple):
    """The formatted arguments of one call that labels a step. `is_generated` is False for the model's own `title`."""

    words: tuple[str, ...]
    values: Mapping[str, str]
    is_generated: bool


def title(model: Any, *words: Any, **values: Any) -> None:
    """Label the current step in traces and diagrams: `title(self, "reads", stock=item.stock)`.

    `words` are printed in order, followed by `values` as `name=value`. Several calls in one step are concatenated. The
    state is not affected.
    """
    _record_part(model, words, values, is_generated=False)


def record_title(model: Any, /, *words: Any, **values: Any) -> None:
    """Label a step of generated code like `title`. A value may be named `model`, as a table's column may be."""
    _record_part(model, words, values, is_generated=True)


def _record_part(model: Any, words: Sequence[Any], values: Mapping[str, Any], *, is_generated: bool) -> None:
    # Format now, because the rest of the step may modify a value.
    formatted = {name: _format_value(value) for name, value in values.items()}
    vars(model).setdefault("_title", []).append(TitlePart(tuple(map(_format_value, words)), formatted, is_generated))


def recorded_title_parts(model: Any) -> tuple[TitlePart, ...]:
    return tuple(vars(model).get("_title", ()))


def join_title_parts(parts: Sequence[TitlePart]) -> str:
    words: list[str] = []
    for part in parts:
        words += part.words
        words += [f"{name}={value}" for name, value in part.values.items()]
    # Collapse the repeats from a statement that does the same to several rows.
    return " ".join(word for word, _ in groupby(words))


def recorded_step_title(model: Any) -> str:
    """Return the label that the current step set with `title`, followed by its events, or "" if there is neither."""
    # Semicolons separate Python statements, so drop the last one.
    label = join_title_parts(recorded_title_parts(model)).removesuffix(";")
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
