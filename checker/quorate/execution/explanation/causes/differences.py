"""The components in which the two sides of an equality differ."""

import ast
from collections.abc import Iterator, Mapping, Set
from typing import Any

from quorate.data.trace import StatePath
from quorate.execution.expressions.expression_reads import exact_location
from quorate.execution.expressions.expression_text import SourcePrinter
from quorate.execution.expressions.expression_values import show_value, try_eval
from quorate.language.types import RecordValue, SeqValue


def differing_cells(node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> Iterator[StatePath]:
    """Yield the innermost cells in which the compound operands of `==` or `!=` differ, pair by pair."""
    match node:
        case ast.Compare(left, [ast.Eq() | ast.NotEq()], [right]):
            locations = [exact_location(_indexed_like(side), env, printer) for side in (left, right)]
            for keys in _differing_keys(try_eval(left, env), try_eval(right, env)):
                yield from ((*location, *keys) for location in locations if location and keys)


def _indexed_like(node: ast.expr) -> ast.expr:
    """Return the sequence of which `node` is a prefix, because both have the same indices, or else `node`."""
    match node:
        case ast.Subscript(sequence, ast.Slice(lower=None, step=None)):
            return sequence
    return node


def _differing_keys(left: Any, right: Any) -> Iterator[StatePath]:
    if left == right:
        return
    left_parts, right_parts = _components(left), _components(right)
    if left_parts is None or right_parts is None:
        yield ()
        return
    for key in left_parts | right_parts:
        yield from ((key, *keys) for keys in _differing_keys(left_parts.get(key, ...), right_parts.get(key, ...)))


def _components(value: Any) -> dict[str, Any] | None:
    """Return the components of a value by their keys in a `StatePath`, or None if it has none."""
    match value:
        case RecordValue():
            return dict(zip(value._type.fields, value._items, strict=True))
        case Mapping():
            return {key if isinstance(key, str) else show_value(key): item for key, item in value.items()}
        case SeqValue() | list() | tuple():
            return {str(index): item for index, item in enumerate(value)}
        case Set():
            return dict.fromkeys(sorted(map(show_value, value)), True)
    return None
