"""The `yield` of a process: `yield "take"`, or `j = yield "take", self.Job`."""

from __future__ import annotations

import ast
import keyword
from dataclasses import dataclass

from quorate.language.transform.continuations import BlockLeft
from quorate.language.transform.errors import StatementMistake

WRITE = 'write yield "waiting", with the name of the step that goes on there'


@dataclass(frozen=True)
class YieldPlace:
    """A place where a process waits. `after` is what comes next; `chosen` has what each name is chosen from.

    The name of a message that nobody reads is empty.
    """

    label: str
    node: ast.stmt
    chosen: tuple[tuple[str, ast.expr], ...]
    after: BlockLeft


def yielded(node: ast.stmt) -> ast.Yield | None:
    """The `yield` that a statement is; None if it is another one."""
    value = node.value if isinstance(node, ast.Expr | ast.Assign | ast.AnnAssign) else None
    return value if isinstance(value, ast.Yield) else None


def place_of(node: ast.stmt, after: BlockLeft, path: str) -> YieldPlace:
    """The place that a statement with a `yield` is. Raises StatementMistake."""
    found = yielded(node)
    assert found is not None
    label, kinds = found.value, list[ast.expr]()
    if isinstance(label, ast.Tuple) and label.elts:
        label, *kinds = label.elts
    if not isinstance(label, ast.Constant) or not isinstance(label.value, str):
        raise StatementMistake("Q611", "this yield has no name", node, path, WRITE)
    name = label.value
    if not name.isidentifier() or keyword.iskeyword(name) or name.startswith("_"):
        raise StatementMistake("Q611", f"{name!r} is no name for a step", label, path, "use letters, digits and _")
    names = _names(node, path) or [""] * (len(kinds) == 1)
    if len(names) != len(kinds):
        cure = f'write j = yield "{name}", self.Job'
        if len(names) < len(kinds):
            what = "the choice has no name here"
        else:
            what = f"there is nothing to choose for {names[-1]}"
            if len(kinds) == 1:
                cure = f'write pair = yield "{name}", {ast.unparse(kinds[0])}, and {", ".join(names)} = pair below it'
        raise StatementMistake("Q611", what, node, path, cure)
    return YieldPlace(name, node, tuple(zip(names, kinds, strict=True)), after)


def _names(node: ast.stmt, path: str) -> list[str]:
    """The names that are given what a `yield` chooses."""
    targets = node.targets if isinstance(node, ast.Assign) else [node.target] if isinstance(node, ast.AnnAssign) else []
    if not targets:
        return []
    if len(targets) > 1:
        cure = "write j = yield ..., and assign the other names below it"
        raise StatementMistake("Q611", "a yield cannot be part of a chained assignment", targets[1], path, cure)
    names = targets[0].elts if isinstance(targets[0], ast.Tuple) else targets
    for one in names:
        if not isinstance(one, ast.Name):
            cure = f"write j = yield ..., and {ast.unparse(one)} = j below it"
            raise StatementMistake("Q611", "a yield cannot be assigned to the state directly", one, path, cure)
    chosen = [one.id for one in names if isinstance(one, ast.Name)]
    if len(set(chosen)) < len(chosen):
        raise StatementMistake("Q611", "two choices have the same name", targets[0], path, "give each its own name")
    return chosen
