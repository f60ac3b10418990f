"""Detection of a local collection that a transaction changes in place while it has two names.

A local that outlives a step becomes a state variable, and an assignment to or from it copies the value. In Python, both
names would see the change.
"""

import ast
from collections.abc import Iterator

from quorate.language.source.writes import SourceWrite, own_write


def find_changed_alias(method: ast.FunctionDef, name: str) -> ast.Name | None:
    """Return `a` in an assignment `b = a` that involves `name`, and after which `a` or `b` may change in place."""
    loops = [node for node in ast.walk(method) if isinstance(node, ast.For | ast.While)]
    for target, source in _aliases(method):
        names = (target.id, source.id)
        # In a loop, the earlier lines of the body also follow the assignment.
        first_line = min(node.lineno for node in (source, *loops) if source in ast.walk(node))
        if name in names and any(local.id in names and local.lineno >= first_line for local in _changed_locals(method)):
            return source
    return None


def _aliases(method: ast.FunctionDef) -> Iterator[tuple[ast.Name, ast.Name]]:
    for node in ast.walk(method):
        match node:
            case ast.Assign([ast.Name() as target], ast.Name() as source) | ast.AnnAssign(
                ast.Name() as target, _, ast.Name() as source
            ):
                yield target, source


def _changed_locals(method: ast.FunctionDef) -> Iterator[ast.Name]:
    for node in ast.walk(method):
        match node, own_write(node):
            case ast.AugAssign(ast.Name() as local), _:
                yield local
            case ast.Subscript() | ast.Call(), SourceWrite(ast.Name() as local):
                # The fields and methods of a row are not changes of a collection.
                yield local
