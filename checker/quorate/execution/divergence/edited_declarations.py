"""The declarations behind generated code, which is in no file and so must not be quoted.

Faults, timers and property templates are generated from a model's declarations and decorators. If that code differs
between two versions, one of these was edited.
"""

import ast
from collections.abc import Collection, Iterator

from quorate.language.declarations import Declaration
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.locations import DeclaringStatement, find_declaration, is_generated_path

DeclarationPart = tuple[str, ast.stmt | ast.expr]
"""A file, and an assignment or a decorator in it."""


def written_declaration(model: Model, name: str) -> DeclaringStatement | None:
    """Find the statement with which the user declares `name`, although a generated subclass may override it."""
    statements = (find_declaration(owner, name) for owner in type(model).__mro__ if name in vars(owner))
    return next((item for item in statements if item is not None and not is_generated_path(item.path)), None)


def edited_declarations(
    old: Model, new: Model, mentioned: Collection[str], *, may_guess: bool
) -> list[tuple[list[DeclarationPart], list[DeclarationPart]]]:
    """Return the old and the new parts of each edited declaration among those `mentioned` by generated code.

    The code may also depend on a declaration that it does not name. `may_guess` falls back on all edited ones.
    """

    def edited(names: Collection[str]) -> Iterator[tuple[list[DeclarationPart], list[DeclarationPart]]]:
        for name in dict.fromkeys(names):
            before = declaration_parts(old, name)
            after = declaration_parts(new, name)
            if [ast.dump(node) for _, node in before] != [ast.dump(node) for _, node in after]:
                yield before, after

    others = [*_declared_names(old), *_declared_names(new), "properties"] if may_guess else []
    return list(edited(mentioned)) or list(edited(others))


def _declared_names(model: Model) -> list[str]:
    members = (member for owner in reversed(type(model).__mro__) for member in vars(owner).items())
    return [name for name, member in members if isinstance(member, Declaration | Property)]


def declaration_parts(model: Model, name: str) -> list[DeclarationPart]:
    declaration = written_declaration(model, name)
    if declaration is None:
        return []
    if isinstance(declaration.node, ast.FunctionDef):
        return [(declaration.path, decorator) for decorator in declaration.node.decorator_list]
    return [(declaration.path, declaration.node)]
