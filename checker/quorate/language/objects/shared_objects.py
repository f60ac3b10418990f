"""The refusal of a model that leaves one object in two places of the state, and changes it in place (Q510).

A state is saved by value, so the next step has two copies where Python has one object. No step can tell the difference
unless it changes the object in place or tests its identity, in either place or in one to which a step has moved it.
A *cell* names such a place by its variable and fields, with None for any subscript.
"""

import ast
import enum
import functools
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from types import FunctionType
from typing import Any

from quorate.data.errors import Diagnostic, Span
from quorate.language.code_analysis.call_graph import function_tree, named_functions
from quorate.language.objects.cells import Cell, SharedCells, declared_type, describe_cell, types_along
from quorate.language.objects.findings import ObjectFindings
from quorate.language.source.locations import node_span
from quorate.language.source.scopes import nonlocal_value
from quorate.language.types import MapType, RecordType, SeqType, SetType, Type
from quorate.language.types.python_classes import is_mutable_class

DEEP_COPY = "deepcopy({})"
SNAPSHOT_VARIABLE = re.compile(r"_\w+_argument\d+_")
"""The generated variable with the argument of a waiting database statement, which is meant to be a copy."""


def sharing_errors(model: Any) -> list[Diagnostic]:
    """Return the errors that follow from the compiled actions, and from the steps that have run in CPython so far."""
    findings: ObjectFindings = model._object_findings
    variables = model._meta.variables
    effects = [*findings.compiled.items(), *findings.observed.items()]
    # An `@init` method precedes every step that leaves an object shared.
    inits = {action.name for action in model._meta.actions if action.kind == "init"}
    changes = tuple(dict.fromkeys(change for name, item in effects if name not in inits for change in item.changed))
    moves = frozenset(move for name, item in effects if name not in inits for move in item.moved)
    errors: dict[Span, Diagnostic] = {}
    pairs = dict.fromkeys(shared for _, item in effects for shared in item.shared)
    # The copy of the outermost object must also separate the objects in it.
    for shared in sorted(pairs, key=lambda pair: len(pair.one)):
        if any(cell and SNAPSHOT_VARIABLE.fullmatch(str(cell[0])) for cell in (shared.one, shared.other)):
            continue
        cells = filter(None, (shared.one, shared.other))
        if writes := [write for cell in cells for write in _changes_of(cell, changes, moves)]:
            is_deep, change = min(writes, key=lambda write: (not write[0], write[1].path, write[1].line))
            use = f"{_line(change, shared.span)} changes it in place"
        elif _has_identity(variables, shared.one) and (test := next(_identity_tests(model), None)):
            is_deep, use = True, f"{_line(test, shared.span)} may test its identity"
        else:
            continue
        errors.setdefault(shared.span, _sharing_error(variables, shared, use, is_deep=is_deep))
    return list(errors.values())


# Each property that a proof compiles repeats these questions.
@functools.lru_cache(maxsize=256)
def _changes_of(
    start: Cell, changes: tuple[tuple[Cell, Span], ...], moves: frozenset[tuple[Cell, Cell]]
) -> list[tuple[bool, Span]]:
    """Return the writes that may change the object in `start`, each with True if it changes only a part of it."""
    places = _later_places(start, moves)
    return [(len(cell) > len(place), span) for place in places for cell, span in changes if _is_in(cell, place)]


def _is_in(cell: Cell, outer: Cell) -> bool:
    """Return True if a cell may be `outer` or a part of it. None also stands for an item of a tuple."""
    steps = zip(cell, outer, strict=False)
    return len(cell) >= len(outer) and all(one == other or None in (one, other) for one, other in steps)


def _later_places(start: Cell, moves: Iterable[tuple[Cell, Cell]]) -> set[Cell]:
    """Return the cells that the object in `start`, or a part of it, can reach. Types are finite, so these are too."""
    places = [start]
    for place in places:  # the list grows
        related = ((old, new) for old, new in moves if _is_in(place, old) or _is_in(old, place))
        places += {(*new, *place[len(old) :]) for old, new in related}.difference(places)
    return set(places)


def _has_identity(variables: Mapping[str, Type], cell: Cell) -> bool:
    parts = (part for kind in types_along(variables, cell)[-1] for part in kind.walk())
    return any(is_mutable_class(getattr(part, "python_class", None)) for part in parts)


def _identity_tests(model: Any) -> Iterator[Span]:
    """Yield each `is` between two objects. Only code that runs in CPython can have one."""
    findings: ObjectFindings = model._object_findings
    interpreted = [action.body for action in model._meta.actions if findings.on_objects.get(action.name)]
    for function in named_functions(type(model), [*interpreted, *findings.conditions_on_objects]):
        for node in ast.walk(function_tree(function) or ast.Pass()):
            match node:
                case ast.Compare(left, [ast.Is() | ast.IsNot(), *_], [right, *_]):
                    if not _is_singleton(function, left) and not _is_singleton(function, right):
                        yield node_span(node, function.__code__.co_filename)


def _is_singleton(function: FunctionType, node: ast.expr) -> bool:
    """Return True for None, a boolean or a member of an enum."""
    match node:
        case ast.Attribute(ast.Name(owner), name):
            return isinstance(getattr(nonlocal_value(function, owner), name, None), enum.Enum)
    return isinstance(node, ast.Constant)


def _line(span: Span, context: Span) -> str:
    return f"line {span.line}" if span.path == context.path else f"line {span.line} of {Path(span.path).name}"


def _sharing_error(variables: Mapping[str, Type], shared: SharedCells, use: str, *, is_deep: bool) -> Diagnostic:
    one = describe_cell(shared.one)
    other = "a constant" if shared.other is None else describe_cell(shared.other)
    cells = f"two cells {one}" if one == other else f"{one} and {other}"
    message = f"this can leave one object in {cells}, and {use}; a saved state has two copies instead"
    kinds = [declared_type(variables, cell) for cell in (shared.one, shared.other or shared.one)]
    # Only a deep copy accepts None.
    copier = DEEP_COPY if is_deep else max(map(_shallow_copier, kinds), key=lambda text: text != DEEP_COPY)
    edit = _with_copy(shared.span.text(), copier)
    hint = f"for separate objects, {edit}; for one object, keep it in one place and store its key in the other"
    return Diagnostic("Q510", message, shared.span, hint)


def _shallow_copier(kind: Type) -> str:
    """Return the expression that copies the outermost object of a value. It needs no import, unlike a deep copy."""
    if isinstance(kind, RecordType) and kind.python_class is None and not kind.is_frozen:
        return "{}._replace()"
    copiers: dict[type, str] = {SetType: "set({})", SeqType: "list({})", MapType: "dict({})"}
    return copiers.get(type(kind), DEEP_COPY)


def _with_copy(statement: str, copier: str) -> str:
    """Describe the edit, as a whole statement if the stored object is plain to see."""
    with suppress(SyntaxError):
        match ast.parse(statement).body:
            case [ast.Assign([ast.Attribute() | ast.Subscript() as target], value)] if _is_path(value):
                return f"write {ast.unparse(target)} = {copier.format(ast.unparse(value))}"
            case [ast.Expr(ast.Call(ast.Attribute(_, "append") as method, [value]))] if _is_path(value):
                return f"write {ast.unparse(method)}({copier.format(ast.unparse(value))})"
    return f"store a copy in each place, as in {copier.format('x')}"


def _is_path(node: ast.expr) -> bool:
    is_slice = isinstance(node, ast.Subscript) and isinstance(node.slice, ast.Slice)
    return isinstance(node, ast.Name | ast.Attribute | ast.Subscript) and not is_slice
