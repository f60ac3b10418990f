"""The definitions of the constants that some statements read, directly or through other constants."""

import ast
from collections.abc import Iterable

from quorate.execution.divergence.edited_declarations import written_declaration
from quorate.language.declarations import Declaration
from quorate.language.model import Model
from quorate.language.source.locations import DeclaringStatement, is_generated_path
from quorate.language.source.parse_cache import parse_file

CodePlace = tuple[str, ast.AST]
"""A file, and a node in it."""


def edited_constants(
    old: Model, old_code: Iterable[CodePlace], new: Model, new_code: Iterable[CodePlace]
) -> list[tuple[DeclaringStatement, DeclaringStatement]]:
    """Return the old and the new definition of each changed constant that both versions read."""
    before = _constants_read(old, old_code)
    after = _constants_read(new, new_code)
    edited = [name for name in before if name in after and ast.dump(before[name].node) != ast.dump(after[name].node)]
    # A changed default has no effect on a check that sets the parameter.
    return [(before[name], after[name]) for name in edited if not _has_same_value(old, new, name)]


def _has_same_value(old: Model, new: Model, name: str) -> bool:
    return name.startswith(".") and repr(getattr(old, name[1:])) == repr(getattr(new, name[1:]))


def _constants_read(model: Model, code: Iterable[CodePlace]) -> dict[str, DeclaringStatement]:
    """Return definitions by name. That of a class attribute starts with a dot."""
    definitions: dict[str, DeclaringStatement] = {}
    pending = [(path, root, False) for path, root in code]
    for path, root, is_in_class in pending:  # the list grows
        for node in ast.walk(root):
            match node:
                case ast.Attribute(ast.Name(), name) | ast.Name(name) if (
                    is_in_class or isinstance(node, ast.Attribute)
                ) and hasattr(type(model), name):
                    key = f".{name}"
                    is_type = isinstance(getattr(type(model), name), Declaration)
                    definition = None if is_type else written_declaration(model, name)
                case ast.Name(key):
                    definition = None if is_generated_path(path) else _global_definition(path, key)
                case _:
                    continue
            if definition is not None and definition.value is not None and key not in definitions:
                definitions[key] = definition
                pending.append((definition.path, definition.value, key.startswith(".")))
    return definitions


def _global_definition(path: str, name: str) -> DeclaringStatement | None:
    for statement in reversed(parse_file(path).tree.body):
        match statement:
            case ast.Assign([ast.Name(target)]) | ast.AnnAssign(ast.Name(target)) if target == name:
                return DeclaringStatement(path, statement)
    return None
