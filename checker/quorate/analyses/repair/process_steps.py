"""The steps of a process as methods of their own: what is changed in one is changed in the text of the whole."""

from __future__ import annotations

import ast
from collections.abc import Iterator

from quorate.analyses.repair.edits import Edit, How, MethodText
from quorate.compiler.source import SourceFunction, Sources
from quorate.language.processes.declarations import Process
from quorate.language.transform.generated_functions import is_written
from quorate.language.transform.splitter import original


class StepText(MethodText):
    """The text of one step of a process, from one place to the next."""

    def __init__(self, whole: MethodText, source: SourceFunction) -> None:
        super().__init__(whole.owner, source)
        self.whole = whole

    def parts_of(self, node: ast.AST) -> list[tuple[str, int]]:
        return self.whole.parts_of(original(node))

    def edit(self, part: ast.stmt | ast.expr, how: How, new: str) -> Edit:
        return self.whole.edit(original(part), how, new)


def step_texts(model: type, process: Process, whole: MethodText) -> Iterator[StepText]:
    """The steps of a process that do something."""
    for name in process.steps:
        made = Sources().function(getattr(model, name).body)
        body = _authors(made.tree.body)
        if body:
            tree = ast.FunctionDef(name, made.tree.args, body, whole.source.tree.decorator_list, None)
            tree.made_from = whole.source.tree  # type: ignore[attr-defined]
            yield StepText(whole, SourceFunction(made.code, ast.copy_location(tree, made.tree), whole.path))


def _authors(statements: list[ast.stmt]) -> list[ast.stmt]:
    """The statements that the author wrote, without those that say where the process waits."""
    found: list[ast.stmt] = []
    for node in statements:
        if original(node) is not node and isinstance(node, ast.If):
            # a branch with a place in it
            nothing: list[ast.stmt] = [ast.copy_location(ast.Pass(), node)]
            made = ast.copy_location(ast.If(node.test, _authors(node.body) or nothing, _authors(node.orelse)), node)
            made.made_from = original(node)  # type: ignore[attr-defined]
            found.append(made)
        elif not is_written(node):
            found.append(node)
    return found
