"""What traces and drawings show of a model: a step may say what it is called, and a variable may be hidden.

title(self, "reads", stock=item.stock)
"""

from __future__ import annotations

import enum
from typing import Any


def title(model: Any, *words: Any, **values: Any) -> None:
    """Say what a step is called wherever it is shown: words and values, and values with a name before them.

    Several calls in one step are read one after the other. It changes nothing in the model.
    """
    said: list[str] = vars(model).setdefault("_title", [])
    said += [*map(_text, words), *(f"{name}={_text(value)}" for name, value in values.items())]


def title_of(model: Any) -> str:
    """What the step that was taken in a copy of a model is called; "" if it says nothing."""
    said = vars(model).get("_title", ())
    # a statement that does the same to several rows says so once
    words = (word for number, word in enumerate(said) if word not in said[max(0, number - 1) : number])
    # between several statements of Python stands a semicolon
    return " ".join(words).removesuffix(";")


def in_sql(model: Any, begins: str | None, *parts: Any) -> None:
    """Say a statement that a step is: texts and values, in turn. `begins` is how its transaction does, if any."""
    vars(model).setdefault("_sql", []).append((begins, parts))


def hidden_variables(model: Any) -> tuple[str, ...]:
    """The variables of a model that are only shown if somebody asks for them."""
    return tuple(name for name in model.variables if model._declared[name].hidden)


def _text(value: Any) -> str:
    return value.name if isinstance(value, enum.Enum) else str(value)
