"""The spellings of an annotation that do not change its meaning: aliases, `Final` and quotes."""

import itertools
import types
import typing
from collections.abc import Callable, Iterator
from operator import is_
from typing import Any

from quorate.data.errors import DeclarationError

MAX_DEPTH = 30
MAX_COMPONENTS = 2**14
"""The limit on the components of a type, counted as if each use of a named type were written out. Many analyses visit
every component, and a few lines can declare exponentially many."""


def check_component_count(count: int) -> None:
    if count > MAX_COMPONENTS:
        message = f"this type is too large: it has more than {MAX_COMPONENTS:,} components"
        raise DeclarationError("Q016", message, "use fewer fields, or fewer levels of nesting")


def plain_annotation(annotation: Any, evaluate: Callable[[str], Any] | None = None) -> Any:
    """Return an annotation without `Final`, `NewType` and the aliases of `type` statements, at any depth.

    `evaluate` returns the value of a quoted part. Raise DeclarationError if it contains itself, or is too large.
    """
    return _simplify(annotation, evaluate, 0, itertools.count(1))


def _simplify(annotation: Any, evaluate: Callable[[str], Any] | None, depth: int, visits: Iterator[int]) -> Any:
    check_component_count(next(visits))
    if depth > MAX_DEPTH:
        raise DeclarationError("Q003", "this type contains itself", "keep the values in a Seq or a Map")
    origin = typing.get_origin(annotation)
    items = typing.get_args(annotation)
    if isinstance(annotation, str | typing.ForwardRef) and evaluate is not None:
        inner = evaluate(annotation if isinstance(annotation, str) else annotation.__forward_arg__)
    elif type(origin or annotation).__name__ == "TypeAliasType":
        inner = origin.__value__[items] if origin else annotation.__value__
    elif origin is typing.Final or isinstance(annotation, typing.NewType):
        inner = items[0] if items else annotation.__supertype__
    elif origin in (typing.Annotated, typing.Union, types.UnionType, set, frozenset, tuple):
        # A string among the metadata is a comment.
        count = 1 if origin is typing.Annotated else len(items)
        parts = [_simplify(item, evaluate if k < count else None, depth + 1, visits) for k, item in enumerate(items)]
        generic: Any = typing.Union if origin is types.UnionType else origin
        return annotation if all(map(is_, parts, items)) else generic[tuple(parts)]
    else:
        return annotation
    return _simplify(inner, evaluate, depth + 1, visits)
