"""The part of a function that determines what some of its statements do."""

from __future__ import annotations

import ast
import copy
from collections.abc import Collection, Iterator
from typing import Any

from quorate.compiler.source import COMPREHENSIONS, assigned_names
from quorate.language.source.writes import own_write, root_name

BLOCKS = ("body", "orelse", "cases")


def slice_function(tree: ast.FunctionDef, targets: Collection[ast.stmt]) -> ast.FunctionDef:
    """Keep only the `targets`, the branches, loops and jumps that lead to them, and the locals that all these read."""
    statements = [node for node in ast.walk(tree) if isinstance(node, ast.stmt) and node is not tree]
    last_line = max(target.lineno for target in targets)
    jumps = [node for node in statements if isinstance(node, ast.Return | ast.Break | ast.Continue)]
    kept = {*targets, *(jump for jump in jumps if jump.lineno < last_line)}
    while True:
        sliced: ast.FunctionDef = _prune(tree, kept)
        read = {name for statement in sliced.body for name in _free_names(statement)}
        needed = {statement for statement in statements if read.intersection(_written_locals(statement))}
        if needed <= kept:
            return sliced
        kept |= needed


def _free_names(node: ast.AST) -> set[str]:
    """Return the names in a node, without those that its comprehensions bind."""
    if isinstance(node, ast.Name):
        return {node.id}
    names = {name for child in ast.iter_child_nodes(node) for name in _free_names(child)}
    if isinstance(node, COMPREHENSIONS):
        bound = {name for loop in node.generators for name in _free_names(loop.target)}
        return (names - bound) | _free_names(node.generators[0].iter)
    return names


def _prune(node: Any, kept: Collection[ast.AST]) -> Any:
    """Copy the parts of a statement that contain a statement of `kept`. Return None if there are none."""
    if not any(part in kept for part in ast.walk(node)) and not isinstance(node, ast.match_case):
        return None
    pruned = copy.copy(node)
    for name in BLOCKS:
        if hasattr(node, name):
            setattr(pruned, name, list(filter(None, (_prune(child, kept) for child in getattr(node, name)))))
    return pruned


def _written_locals(statement: ast.stmt) -> Iterator[str]:
    """Yield the locals that a statement assigns or modifies, not counting its nested statements."""
    parts = [child for child in ast.iter_child_nodes(statement) if isinstance(child, ast.expr)]
    nodes = [node for part in parts for node in ast.walk(part)]
    inner = {name for node in nodes if isinstance(node, ast.comprehension) for name in ast.walk(node.target)}
    yield from assigned_names(node for node in nodes if node not in inner)
    for write in filter(None, map(own_write, nodes)):
        if (root := root_name(write.owner)) is not None and root.id != "self":
            yield root.id
