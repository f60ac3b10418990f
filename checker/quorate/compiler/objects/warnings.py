"""Warnings where the state differs from Python's objects: a copy (Q910, Q912), and a Map used as a dict (Q913)."""

from __future__ import annotations

import ast
import enum
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from types import FunctionType
from typing import Any

from quorate.compiler.compile_error import source_order
from quorate.data.errors import Diagnostic, Span
from quorate.language.code_analysis.call_graph import function_tree, named_functions
from quorate.language.objects.cells import Cell, SharedCells, describe_cell, types_along
from quorate.language.objects.findings import DEEP_COPY, MissedWrite, ObjectFindings, shallow_copier
from quorate.language.source.locations import node_span
from quorate.language.source.scopes import nonlocal_value
from quorate.language.types import RecordType, Type

ONE_OBJECT_HINT = "for one object, keep it in one place and store its key in the other"


def object_warnings(model: Any) -> tuple[Diagnostic, ...]:
    """Return the warnings for what has been found so far. The model's actions must have been compiled."""
    findings: ObjectFindings = model._object_findings
    sharing = {shared.span: warning for shared, warning in reversed(list(_sharing_warnings(model, findings)))}
    warnings: dict[Span | None, Diagnostic] = {}
    for sees_write, by_action in ((False, findings.compiled), (True, findings.observed)):
        for name, effects in by_action.items():
            # The IR of an action that does not compile is incomplete.
            for missed in effects.missed if findings.on_objects.get(name) == sees_write else ():
                # One copy must serve for all the writes that this name misses.
                copiers = {other.copier for other in effects.missed if other.origin == missed.origin}
                copied = missed if len(copiers) == 1 else missed._replace(copier=DEEP_COPY)
                warning = _missed_write_warning(copied, sees_write=sees_write, stays_shared=missed.origin in sharing)
                warnings.setdefault(missed.origin, warning)
    of_abstract = {item.span: item for other in findings.abstract_models.values() for item in object_warnings(other)}
    # The user cannot edit generated code, whose path is in angle brackets.
    lengths = [_length_warning(span, count) for span, count in findings.constant_lengths if span.path[0] != "<"]
    return tuple(sorted([*(of_abstract | sharing | warnings).values(), *lengths], key=source_order))


def _length_warning(mapping: Span, count: str) -> Diagnostic:
    name = mapping.text()
    message = f"len({name}) in line {mapping.line} is constant: a Map has every key, even one without a value"
    hint = f"write sum({count} for v in {name}.values()); to count all keys, take len() of their type"
    return Diagnostic("Q913", message, mapping, hint, "warning")


# -- within a step


def _missed_write_warning(missed: MissedWrite, *, sees_write: bool, stays_shared: bool) -> Diagnostic:
    """`sees_write` is True for code that runs in CPython, and therefore has Python's meaning. `stays_shared` is True
    if a later step could also change the object."""
    origin = f"line {missed.origin.line}"
    write = _line(missed.write, missed.origin)
    copy = _explicit_copy(missed)
    if missed.kind == "store":
        subject = f"{origin} stores"
        compiled = f"{subject} a copy, but in Python the change in {write} would show in both places"
        interpreted = f"{subject} the object itself, so the change in {write} shows in both places"
        sharing = ONE_OBJECT_HINT if stays_shared else f"for the same contents, move the change before {origin}"
        hint = f"for separate objects, store {copy}; {sharing}"
    elif missed.kind == "loop":
        subject = f"the loop in {origin}"
        compiled = f"{subject} iterates over a snapshot, but in Python it would see the change in {write}"
        interpreted = f"{subject} sees the change in {write}"
        hint = f"for the old contents, iterate over {copy}; for the new ones, loop over a type and read through self"
    else:
        subject = f"{missed.name} from {origin}" if missed.name.isidentifier() else f"the value from {origin}"
        compiled = f"{subject} is a snapshot, but in Python it would see the change in {write}"
        interpreted = f"{subject} sees the change in {write}"
        hint = f"for the old value, bind {copy} in {origin}; for the new one, read it through self after {write}"
    message = f"in CPython, {interpreted}, whereas compiled code would make a copy" if sees_write else compiled
    return Diagnostic("Q912" if missed.kind == "store" else "Q910", message, missed.origin, hint, "warning")


def _explicit_copy(missed: MissedWrite) -> str:
    """Return the source of the copy. It omits a value that is not plain to see."""
    is_deep = missed.copier == DEEP_COPY
    text = missed.origin.text()
    with suppress(SyntaxError):
        match missed.kind, ast.parse(text).body:
            case "loop", [ast.Expr(value)]:
                return _copy_of_iterable(value, is_deep=is_deep)
            case _, [ast.Assign([ast.Name()], ast.Call(ast.Attribute(_, "values" | "items" | "keys")) as value)]:
                return _copy_of_iterable(value, is_deep=is_deep)
            case _, [ast.Assign([ast.Name() | ast.Attribute() | ast.Subscript()], value)] if _is_path(value):
                return missed.copier.format(ast.unparse(value))
    if missed.kind == "loop":
        return "deepcopy(list(...))" if is_deep else "list(...)"
    return _copy_of_unnamed(missed.copier)


def _copy_of_unnamed(copier: str) -> str:
    return copier.format("a copy made with " if copier.startswith("{}") else "...")


def _copy_of_iterable(node: ast.expr, *, is_deep: bool) -> str:
    """Put a deep copy around the collection itself, because Python cannot copy a view or an iterator."""
    match node:
        case _ if not is_deep:
            return f"list({ast.unparse(node)})"
        case ast.Call(ast.Attribute(owner, view), []) if _is_path(owner):
            return f"deepcopy({ast.unparse(owner)}).{view}()"
        case ast.Call(ast.Name("enumerate" | "reversed" as wrapper), [operand], []):
            return f"{wrapper}({_copy_of_iterable(operand, is_deep=True)})"
    return DEEP_COPY.format(ast.unparse(node) if _is_path(node) else f"list({ast.unparse(node)})")


def _is_path(node: ast.expr) -> bool:
    return isinstance(node, ast.Name | ast.Attribute | ast.Subscript)


def _line(span: Span, context: Span) -> str:
    return f"line {span.line}" if span.path == context.path else f"line {span.line} of {Path(span.path).name}"


# -- between steps


def _sharing_warnings(model: Any, findings: ObjectFindings) -> Iterator[tuple[SharedCells, Diagnostic]]:
    """Warn where two cells end a step with one object, if some step can change such an object in place."""
    variables = model._meta.variables
    effects = [*findings.compiled.values(), *findings.observed.values()]
    pairs = [shared for item in effects for shared in item.shared if _labels_at_risk(variables, shared)]
    if not pairs:
        return
    changes = {
        label: span for item in effects for cell, span in item.changed for label in _labels_along(variables, cell)
    }
    interpreted = [action.body for action in model._meta.actions if findings.on_objects.get(action.name)]
    functions = named_functions(type(model), [*interpreted, *findings.conditions_on_objects])
    for shared in pairs:
        labels = _labels_at_risk(variables, shared)
        spans = [changes[label] for label in labels if label in changes]
        if change := next(iter(spans or _possible_changes(functions, labels)), None):
            yield shared, _sharing_warning(variables, shared, change)


def _sharing_warning(variables: Mapping[str, Type], shared: SharedCells, change: Span) -> Diagnostic:
    one, other = sorted(map(describe_cell, (shared.one, shared.other)))
    cells = f"two cells {one}" if one == other else f"{one} and {other}"
    message = (
        f"after line {shared.span.line}, {cells} can share an object; the next step has two copies, "
        f"but in Python {_line(change, shared.span)} could change both"
    )
    kind = types_along(variables, shared.one)[-1][0]
    copy = _copy_of_unnamed(DEEP_COPY if any(part.is_mutable for part in kind.parts) else shallow_copier(kind))
    hint = f"for separate objects, store {copy}; {ONE_OBJECT_HINT}"
    return Diagnostic("Q912", message, shared.span, hint, "warning")


Label = tuple[Any, ...]
"""A class of objects: a record type, or a record type or variable name with the steps to a collection in it."""


def _labels_along(variables: Mapping[str, Type], cell: Cell) -> list[Label]:
    """Return the labels of the object in a cell, and of the objects that contain it, outermost first."""
    labels: list[Label] = []
    current: list[Label] = [()]
    for step, kinds in zip(cell, types_along(variables, cell), strict=True):
        records: list[Label] = [(kind,) for kind in kinds if _is_named_record(kind)]
        current = records or [(*label, step) for label in current]
        labels += current
    return labels


def _labels_at_risk(variables: Mapping[str, Type], shared: SharedCells) -> list[Label]:
    """Return the labels of the records in a shared object, or else those of a collection in a field of a class.

    Other collections are documented as values, and many models store one in two cells.
    """
    cells = (shared.one, shared.other)
    kinds = [kind for cell in cells for kind in types_along(variables, cell)[-1] if kind.is_mutable]
    records = [(part,) for kind in kinds for part in kind.walk() if _is_named_record(part) and part.is_mutable]
    own = [_labels_along(variables, cell)[-1] for cell in cells] if kinds else []
    is_in_class = any(getattr(label[0], "python_class", None) for label in own)
    return list(dict.fromkeys([*records, *(own if is_in_class else ())]))


def _is_named_record(kind: Type) -> bool:
    return isinstance(kind, RecordType) and not kind.is_plain_tuple


def _possible_changes(functions: Iterable[FunctionType], labels: list[Label]) -> Iterator[Span]:
    """Yield the places where code without IR may change an object with one of the labels, or test its identity."""
    assignable: set[str] = set()
    collections: set[str] = set()
    for owner, *steps in labels:
        fields = owner.fields if isinstance(owner, RecordType) and not steps else {}
        assignable.update(fields)
        collections.update(name for name, kind in fields.items() if kind.is_mutable)
        collections.update(step for step in (owner, *steps) if isinstance(step, str))
    # The items of a tuple can be reached without naming a field.
    has_items = any(getattr(owner, "is_tuple", False) for owner, *_ in labels)
    for function in functions:
        for node in ast.walk(function_tree(function) or ast.Pass()):
            match node:
                case ast.Attribute(_, name, context):
                    is_possible = name in collections or (name in assignable and not isinstance(context, ast.Load))
                case ast.Compare(left, [ast.Is() | ast.IsNot(), *_], [right, *_]):
                    is_possible = not _is_singleton(function, left) and not _is_singleton(function, right)
                case ast.Name("setattr" | "getattr"):
                    is_possible = True
                case ast.Match():
                    # A pattern can bind a field without an attribute access.
                    is_possible = bool(collections) and any(isinstance(part, ast.MatchClass) for part in ast.walk(node))
                case _:
                    is_possible = has_items and isinstance(node, ast.AugAssign | ast.Call)
            if is_possible and isinstance(node, ast.expr | ast.stmt):
                yield node_span(node, function.__code__.co_filename)


def _is_singleton(function: FunctionType, node: ast.expr) -> bool:
    """Return True for None, a boolean or a member of an enum."""
    match node:
        case ast.Attribute(ast.Name(owner), name):
            return isinstance(getattr(nonlocal_value(function, owner), name, None), enum.Enum)
    return isinstance(node, ast.Constant)
