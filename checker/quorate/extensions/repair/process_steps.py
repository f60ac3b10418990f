"""The atomic steps of a process, viewed as separate methods whose edits apply to the source of the process."""

import ast
from collections.abc import Iterator

from quorate.compiler.source import SourceCache, SourceFunction
from quorate.extensions.repair.edits import Edit, EditableMethod, EditKind
from quorate.language.processes.declarations import Process
from quorate.language.transform.generated_functions import is_generated
from quorate.language.transform.splitter import source_node


class EditableStep(EditableMethod):
    """One atomic step of a process, from one suspension point to the next."""

    def __init__(self, parent: EditableMethod, source: SourceFunction) -> None:
        super().__init__(parent.owner, source)
        self.parent = parent

    def node_addresses(self, node: ast.AST) -> list[tuple[str, int]]:
        return self.parent.node_addresses(source_node(node))

    def edit(self, node: ast.stmt | ast.expr, kind: EditKind, code: str) -> Edit:
        return self.parent.edit(source_node(node), kind, code)


def editable_steps(model: type, process: Process, parent: EditableMethod) -> Iterator[EditableStep]:
    """Yield the steps of a process that contain at least one user-written statement."""
    for name in process.steps:
        step = SourceCache().function(getattr(model, name).body)
        body = _user_code(step.tree.body)
        if body:
            tree = ast.FunctionDef(name, step.tree.args, body, parent.source.tree.decorator_list, None)
            tree.made_from = parent.source.tree  # type: ignore[attr-defined]
            yield EditableStep(parent, SourceFunction(step.code, ast.copy_location(tree, step.tree), parent.path))


def _user_code(statements: list[ast.stmt]) -> list[ast.stmt]:
    """Return the user-written statements, without the generated ones that maintain the program counter."""
    result: list[ast.stmt] = []
    for node in statements:
        if source_node(node) is not node and isinstance(node, ast.If):
            # This branch contains a suspension point, so the splitter rebuilt it.
            empty: list[ast.stmt] = [ast.copy_location(ast.Pass(), node)]
            branch = ast.copy_location(ast.If(node.test, _user_code(node.body) or empty, _user_code(node.orelse)), node)
            branch.made_from = source_node(node)  # type: ignore[attr-defined]
            result.append(branch)
        elif not is_generated(node):
            result.append(node)
    return result
