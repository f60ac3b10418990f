"""Rejection of a model's file that creates a property, but neither checks it nor uses it in another way (Q008)."""

import ast
import gc
from collections.abc import Iterator
from types import CellType, ModuleType
from typing import Any

from quorate.data.errors import Diagnostic, LoadError, Span
from quorate.language.code_analysis.containers import reachable
from quorate.language.construction.lemma_uses import inherited_properties
from quorate.language.inspection.boolean_operators import boolean_operator_errors
from quorate.language.model import Model
from quorate.language.properties.usage import UNUSED, mark_used
from quorate.language.source.locations import redefined_methods
from quorate.language.source.parse_cache import parse_file

HINT = "add it to `properties` or `lemmas`, or assign it to a name in the model's class; or delete it"


def reject_unused_properties(module: ModuleType) -> None:
    """Raise LoadError if a module that defines a model has created a property that nothing uses."""
    names = vars(module)
    models = [value for value in names.values() if isinstance(value, type) and issubclass(value, Model)]
    # A list may have been changed after its class was created.
    mark_used(prop for model in models for prop in inherited_properties(model))
    unused = [(prop, call) for prop, owner, *call in list(UNUSED.values()) if owner is names]
    deferred = [names.get(name) for name in _deferred_names(str(module.__file__))] if unused else []
    deferred = reachable(deferred, _items)
    # The compiler has a better message for these (Q608).
    replaced = {name for model in models if unused for name, _ in redefined_methods(model)}
    lost = [(prop, call) for prop, call in unused if prop.name not in replaced and not _is_kept(prop, deferred)]
    own_models = [model for model in models if model.__module__ == module.__name__]
    # Python's `and` or `not` in a formula also drops a property, and the compiler refuses that with a rewrite (Q021).
    if lost and not (own_models and all(any(boolean_operator_errors(model)) for model in own_models)):
        errors = tuple(_error(prop, *call) for prop, call in lost)
        raise LoadError(f"{module.__file__} does not load", diagnostics=errors)


def _items(value: Any) -> list[Any]:
    return gc.get_referents(value) if type(value) in (list, tuple, dict) else []


def _is_kept(prop: object, deferred: list[Any]) -> bool:
    """Return True if a property is in a closure, or if it or its list is among the `deferred` values."""
    holders = [prop, *gc.get_referrers(prop)]
    return any(isinstance(holder, CellType) or id(holder) in map(id, deferred) for holder in holders)


def _deferred_names(path: str) -> Iterator[str]:
    """Yield the globals that a file reads after it has loaded: in a function, or under `if __name__ == ...`."""
    for scope in ast.walk(parse_file(path).tree):
        match scope:
            case ast.FunctionDef() | ast.Lambda() | ast.If(ast.Compare(ast.Name("__name__"))):
                uses = [node for node in ast.walk(scope) if isinstance(node, ast.Name)]
                bound = {node.arg for node in ast.walk(scope) if isinstance(node, ast.arg)}
                bound |= {node.id for node in uses if isinstance(node.ctx, ast.Store)}
                yield from (node.id for node in uses if node.id not in bound)


def _error(prop: Any, code: Any, offset: int) -> Diagnostic:
    # An instruction has two bytes.
    line, end_line, column, end_column = list(code.co_positions())[offset // 2]
    span = Span(code.co_filename, line, column or 0, end_line, end_column or 1)
    return Diagnostic("Q008", f"{prop.name} is never checked, because no model has it", span, HINT)
