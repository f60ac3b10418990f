"""The comparisons with a constant that no value of the language equals, such as a `sentinel` or an `object()`.

The compiler has no type for such a constant, so CPython would run the comparison, and always find it false.
"""

import ast
import builtins
from contextlib import suppress

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.scope import Lowered, ModelRef, StaticValue
from quorate.compiler.lowering.values import to_constant
from quorate.language.code_analysis.call_graph import definition_tree, model_functions
from quorate.language.runtime.references import source_name
from quorate.language.source.parse_cache import parse_file


def reject_foreign_constant(ctx: LoweringContext, side: ast.expr, other: ast.expr) -> None:
    """Raise a mistake if one side of a comparison has such a constant, and the other side cannot be that object."""
    for part in _items(side):
        if isinstance(part, ast.Name | ast.Attribute) and _is_foreign(_lowered(ctx, part)):
            name = ast.unparse(part)
            is_state = isinstance(ctx.scope.names.get(source_name(other) or ""), ModelRef)
            if isinstance(_lowered(ctx, other), ir.Expr) and (is_state or not _is_passed_on(ctx, name)):
                hint = "compare with None, and declare an Option for a value that may be absent"
                raise ctx.error("Q304", f"{name} never equals a value of {ast.unparse(other)}", part, hint)


def _lowered(ctx: LoweringContext, node: ast.expr) -> Lowered | None:
    with suppress(CompileError):
        return ctx.lower(node)
    return None


def _is_foreign(lowered: Lowered | None) -> bool:
    if not isinstance(lowered, StaticValue) or callable(lowered.value) or to_constant(lowered.value) is not None:
        return False
    # The playground's Python has no `sentinel`.
    return type(lowered.value).__eq__ in (object.__eq__, bytes.__eq__, getattr(builtins, "sentinel", object).__eq__)


def _is_passed_on(ctx: LoweringContext, name: str) -> bool:
    """Return True if the model does more than compare with a constant. A local or a result may then hold it."""
    functions = model_functions(ctx.model)
    trees: list[ast.AST] = [*filter(None, map(definition_tree, functions))]
    # A table, or the default of a field, may pass it on too.
    for path in {function.__code__.co_filename for function in functions}:
        source = parse_file(path)
        lines = [*source.tree.body, *(line for cls in source.classes.values() for line in cls.body)]
        trees += [line.value for line in lines if isinstance(line, ast.Assign | ast.AnnAssign) and line.value]
    nodes = [node for tree in trees for node in ast.walk(tree)]
    sides = [side for node in nodes if isinstance(node, ast.Compare) for side in (node.left, *node.comparators)]
    compared = {item for side in sides for item in _items(side)}
    identifier = name.rpartition(".")[2]
    return any(getattr(node, "id", getattr(node, "attr", "")) == identifier for node in set(nodes) - compared)


def _items(side: ast.expr) -> list[ast.expr]:
    return side.elts if isinstance(side, ast.Tuple | ast.List | ast.Set) else [side]
