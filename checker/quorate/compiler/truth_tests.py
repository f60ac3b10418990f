"""The locals whose value matters only as a truth value."""

import ast
import builtins
from collections.abc import Iterator

from quorate.compiler.source import SourceFunction
from quorate.language.actions import require, within


def is_only_tested(function: SourceFunction, name: str) -> bool:
    """Return True if the function behaves the same with `bool(value)` in place of each value of the local `name`."""
    tested = {operand for node in function.nodes for test in _tests(function, node) for operand in _operands(test)}
    return name in function.local_names and all(node in tested for node in function.nodes if _reads(node, name))


def _reads(node: ast.AST, name: str) -> bool:
    match node:
        case ast.Name(read, ast.Load()) | ast.AugAssign(ast.Name(read)) | ast.NamedExpr(ast.Name(read)):
            return read == name
    return False


def _tests(function: SourceFunction, node: ast.AST) -> list[ast.expr]:
    """Return the children of a node that it evaluates only for their truth."""
    match node:
        case ast.If(test) | ast.IfExp(test) | ast.Assert(test) | ast.UnaryOp(ast.Not(), test):
            return [test]
        case ast.match_case(guard=ast.expr() as guard):
            return [guard]
        case ast.comprehension(ifs=filters):
            return filters
        case ast.Call(ast.Name(callee), [test], []):
            code = function.code.__code__
            is_global = callee not in (*code.co_varnames, *code.co_freevars, *code.co_cellvars)
            value = function.code.__globals__.get(callee, vars(builtins).get(callee))
            return [test] if is_global and any(value is known for known in (bool, require, within)) else []
    return []


def _operands(test: ast.expr) -> Iterator[ast.expr]:
    """Yield a test, and the operands of its `and` and `or`, which are tests too."""
    yield test
    if isinstance(test, ast.BoolOp):
        for operand in test.values:
            yield from _operands(operand)
