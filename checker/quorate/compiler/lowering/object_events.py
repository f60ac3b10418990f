"""The events that decide whether compiled code treats objects as Python does: bindings, uses and writes."""

import ast
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import Span

ANY_KEY = "[]"
type Shape = tuple[str, ...]
"""A set of locations: a variable's name, followed by field names, and by `ANY_KEY` for each subscript."""


@dataclass(frozen=True, eq=False)
class Reference:
    """A local that stands for `path`, an expression whose keys no longer change. It reads them from `hidden_names`.

    It is valid until the object at `shape` is replaced or moved.
    """

    name: str
    path: ast.expr
    hidden_names: dict[str, Any]
    shape: Shape


@dataclass(frozen=True)
class ReferenceUse:
    reference: Reference
    span: Span


@dataclass(frozen=True)
class ObjectWrite:
    """A write to the state. It replaces or moves the objects at `replaced`, if any, and changes the `fields` of mutable
    dataclasses in place. Each field is a class and a name."""

    replaced: Shape | None
    fields: frozenset[tuple[type, str]]
    span: Span


type ObjectEvent = Reference | ReferenceUse | ObjectWrite
"""A `Reference` is the event of its binding."""
