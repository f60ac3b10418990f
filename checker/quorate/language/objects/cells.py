"""Cells of the state without their keys, such as `self.peer[...].votes`, and what their declarations say about them."""

import ast
import functools
import inspect
import sys
import typing
from collections.abc import Mapping
from typing import Any, NamedTuple

from quorate.data.errors import Span
from quorate.language.code_analysis.containers import is_plain_mapping
from quorate.language.type_forms.annotation_forms import plain_annotation
from quorate.language.types import MapType, OptionType, RecordType, SeqType, SetType, Type, UnionType

type Cell = tuple[str | None, ...]
"""The name of a variable, followed by field names, and by None for each subscript."""

IMMUTABLE_COLLECTIONS = (tuple, frozenset)


class SharedCells(NamedTuple):
    """Two cells that hold one object when a step ends, and the statement or the action that causes this."""

    one: Cell
    other: Cell | None
    """None for a constant outside the state, which any number of steps can store."""
    span: Span


def describe_cell(cell: Cell) -> str:
    steps = ("[...]" if step is None else f"[{step}]" if step.isdigit() else f".{step}" for step in cell)
    return f"self{''.join(steps)}"


def types_along(variables: Mapping[str, Type], cell: Cell) -> list[list[Type]]:
    """Return the types that the objects on the way to a cell may have, starting with the variable's."""
    levels = [alternatives(variables[str(cell[0])])]
    for step in cell[1:]:
        parts = (part for kind in levels[-1] for part in _parts_at(kind, step))
        levels.append([option for part in parts for option in alternatives(part)])
    return levels


def declared_type(variables: Mapping[str, Type], cell: Cell) -> Type:
    """Return the type of a cell, which may be an option or a union."""
    if len(cell) == 1:
        return variables[str(cell[0])]
    return next(part for kind in types_along(variables, cell)[-2] for part in _parts_at(kind, cell[-1]))


def alternatives(kind: Type) -> list[Type]:
    """Return the types that a value other than None may have."""
    if isinstance(kind, OptionType | UnionType):
        return [option for part in kind.parts for option in alternatives(part)]
    return [kind]


def _parts_at(kind: Type, step: str | None) -> list[Type]:
    if isinstance(kind, RecordType):
        return [part for name, part in kind.fields.items() if step in (name, None)]
    return list(kind.parts[-1:])


def holds_immutable(model: Any, cell: Cell) -> bool:
    """Return True if a cell is declared with a tuple or a frozenset, which `+=` and `|=` replace.

    The annotation decides for a field of a class, and `init=` for a variable or the entries of a map.
    """
    if len(cell) > 1 and cell[-1] is not None:
        owners = types_along(model._meta.variables, cell)[-2]
        return all(cell[-1] in immutable_fields(getattr(kind, "python_class", None)) for kind in owners)
    return not any(cell[1:]) and immutable_depth(model, str(cell[0])) == len(cell) - 1


def immutable_depth(model: Any, name: str) -> int | None:
    """Return the number of map lookups that lead from a variable to the tuples or frozensets of its `init=`."""
    values = [model._declared[name].init]
    [kind, *_] = alternatives(model._meta.variables[name])
    depth = 0
    while isinstance(kind, MapType):
        values = [item for value in values for item in (value.values() if is_plain_mapping(value) else [value])]
        [kind, *_] = alternatives(kind.value_type)
        depth += 1
    expected = frozenset if isinstance(kind, SetType) else tuple if isinstance(kind, SeqType) else None
    return depth if all(type(value) is expected for value in values) else None


@functools.cache
def immutable_fields(cls: type | None) -> frozenset[str]:
    """Return the fields that a class annotates as a tuple or a frozenset."""
    fields = {}
    for base in reversed(cls.__mro__) if cls is not None else ():
        for name, annotation in inspect.get_annotations(base).items():
            fields[name] = _is_immutable(annotation, vars(sys.modules.get(base.__module__, typing)))
    return frozenset(name for name, is_immutable in fields.items() if is_immutable)


def _is_immutable(annotation: Any, module: Mapping[str, Any]) -> bool:
    annotation = plain_annotation(annotation)
    annotation = getattr(annotation, "__forward_arg__", annotation)
    if isinstance(annotation, str):
        return _names_immutable(ast.parse(annotation, mode="eval").body, module)
    origin = typing.get_origin(annotation) or annotation
    if any(origin is collection for collection in IMMUTABLE_COLLECTIONS):
        return True
    arguments = typing.get_args(annotation)
    if origin is typing.Annotated:
        return _is_immutable(arguments[0], module)
    return type(None) in arguments and any(_is_immutable(argument, module) for argument in arguments)


def _names_immutable(node: ast.expr, module: Mapping[str, Any]) -> bool:
    """Decide a postponed annotation, whose bounds may name types that the module does not define."""
    match node:
        case ast.Subscript(outer, inner) if ast.unparse(outer).endswith(("Annotated", "Final", "Optional")):
            return _names_immutable(inner.elts[0] if isinstance(inner, ast.Tuple) else inner, module)
        case ast.Subscript(outer):
            return _names_immutable(outer, module)
        case ast.BinOp(left, _, right):
            return _names_immutable(left, module) or _names_immutable(right, module)
        case ast.Constant(str(text)):
            return _is_immutable(text, module)
        case ast.Name(name):
            alias = module.get(name)
            return name in ("tuple", "frozenset") or (not isinstance(alias, str) and _is_immutable(alias, module))
    return False
