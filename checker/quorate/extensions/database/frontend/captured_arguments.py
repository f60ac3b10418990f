"""Capture of a statement's arguments, which the client evaluates once even if the statement waits for a lock."""

import ast
import copy
import inspect
from collections.abc import Iterator
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.extensions.database.conditions import reads_row
from quorate.extensions.database.frontend import templates
from quorate.extensions.database.frontend.live_locals import LocalPromoted, TransactionMethod
from quorate.extensions.database.queries import LiveLocal, TableQuery
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.code_analysis.members import method_function
from quorate.language.collections import Map
from quorate.language.declarations import Declaration
from quorate.language.transform.errors import TransformError
from quorate.language.transform.text_templates import parse_expr
from quorate.language.types import UNSET


def check_arguments(method: TransactionMethod, query: TableQuery, node: ast.stmt) -> list[ast.stmt]:
    """Return the code that fails the step if Django would reject an argument, as in `n__lt=None`."""
    code: list[ast.stmt] = []
    for lookup, value in query.bounds:
        message = parse_expr(repr(f"{lookup}= is None, for which Django raises ValueError"), node)
        code += method.fill(templates.check_not_none, node, VALUE=method.lower_locals(value), MESSAGE=message)
    return code


def capture_arguments(method: TransactionMethod, query: TableQuery) -> tuple[TableQuery, list[ast.stmt]]:
    """Return a query that reads locals instead of state variables, and the code that sets them when it starts.

    Raises LocalPromoted if that needs another live local, and TransformError if a helper reads the state.
    """
    capturer = _Capturer(method)
    where, key = (node and capturer.visit(copy.deepcopy(node)) for node in (query.where, query.key))
    values = {column: capturer.visit(copy.deepcopy(value)) for column, value in query.values.items()}
    return replace(query, where=where, key=key, values=values), [*capturer.assignments.values()]


class _Capturer(ast.NodeTransformer):
    def __init__(self, method: TransactionMethod) -> None:
        self.method, self.assignments = method, dict[str, ast.stmt]()
        self.is_guarded = False

    def visit_Name(self, node: ast.Name) -> ast.expr:
        # The code before a method's first statement does not run again when that statement resumes.
        if node.id not in self.method.locals:
            self.method.promote(node.id)
        return node

    def visit_Call(self, node: ast.Call) -> ast.AST:
        if self.method.self_name in map(ast.unparse, [*node.args, *(keyword.value for keyword in node.keywords)]):
            raise self._reread_error(node.func, "the state")
        return self.generic_visit(node)

    def _check_helper(self, node: ast.expr) -> None:
        """Raise TransformError if `node` names a helper that may read a state variable, which cannot be captured."""
        scope = self.method.scope
        match node:
            case ast.Attribute(ast.Name(scope.self_name), name):
                members = [inspect.getattr_static(scope.owner, name, None)]
            case ast.Attribute(ast.Call(ast.Name("super")), name):
                members = [vars(base).get(name) for base in scope.owner.__mro__]
            case _:
                return
        helpers = [member for member in members if isinstance(member, FunctionType | property)]
        if read := min(self._state_read_by(helpers), default=None):
            raise self._reread_error(node, read)

    def _state_read_by(self, members: list[Any]) -> Iterator[str]:
        """Yield the state variables that some methods or properties may read, directly or through other functions."""
        names = CallGraph(self.method.scope.owner, is_conservative=True).names(map(method_function, members))
        return (name for name in names if name in self.method.tables or self._is_variable(name))

    def _reread_error(self, helper: ast.expr, read: str) -> TransformError:
        name = ast.unparse(helper).rpartition(".")[2]
        message = f"{name} reads {read}, which may change while this statement waits for a lock"
        hint = "assign its result to a local first, as in value: Int(0, 9) = ..., and pass that"
        return self.method.parser.error("Q706", message, helper, hint)

    def visit_Attribute(self, node: ast.Attribute | ast.Subscript) -> Any:
        method = self.method
        self._check_helper(node)
        kind = method.scope.declaration(node)
        if not isinstance(kind, Declaration) or not self._is_state(node) or not self._has_fixed_keys(node):
            return self.generic_visit(node)
        name = method.captured.setdefault(ast.unparse(node), f"argument{len(method.captured) + 1}_")
        if name not in method.locals:
            method.locals[name] = LiveLocal("value", type=kind)
            raise LocalPromoted
        [self.assignments[name]] = method.emit(f"{method.state_var(name)} = V", node, V=method.lower_locals(node))
        return ast.copy_location(ast.Name(name, ast.Load()), node)

    visit_Subscript = visit_Attribute  # noqa: N815

    def visit_IfExp(self, node: ast.IfExp | ast.BoolOp) -> ast.AST:
        # A map key may be invalid where the user's condition is false, so the whole map is captured instead.
        saved, self.is_guarded = self.is_guarded, self.is_guarded or not reads_row(node)
        rewritten = self.generic_visit(node)
        self.is_guarded = saved
        return rewritten

    visit_BoolOp = visit_IfExp  # noqa: N815

    def _has_fixed_keys(self, node: ast.expr) -> bool:
        """Return True if an expression can be evaluated before the statement, outside its guards and loops."""
        names = {child.id for child in ast.walk(node) if isinstance(child, ast.Name)}
        always_defined = {self.method.self_name, self.method.client}
        return names <= (always_defined if self.is_guarded else always_defined | self.method.locals.keys())

    def _is_state(self, node: ast.expr) -> bool:
        """Return True if an attribute or subscript chain starts at a state variable rather than at a type."""
        while isinstance(node, ast.Attribute | ast.Subscript) and not isinstance(node.value, ast.Name):
            node = node.value
        return self._is_variable(getattr(node, "attr", ""))

    def _is_variable(self, name: str) -> bool:
        declared = getattr(self.method.scope.owner, name, None)
        return isinstance(declared, Map) or (isinstance(declared, Declaration) and declared.init is not UNSET)
