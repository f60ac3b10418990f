"""Inlining of the helper methods that run SQL statements, so that a transaction can be split at those statements."""

import ast
import contextlib
import copy
import inspect
import itertools
from collections.abc import Container, Iterator, Mapping
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from quorate.extensions.database.declarations import Database
from quorate.extensions.database.frontend.method_scope import UNKNOWN, MethodScope
from quorate.extensions.database.frontend.query_parser import QueryParser
from quorate.extensions.database.queries import KEYWORDS
from quorate.host.signatures import signature_of
from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.params import Expression
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import find_function_def, referenced_names
from quorate.language.source.scopes import visible_names
from quorate.language.transform.text_templates import parse_expr


@dataclass(frozen=True)
class InlinedAttributes:
    """The helpers and constants of a class that its generated steps depend on, by name."""

    values: Mapping[str, Any]


def overrides_inlined(model: Any, tables: Container[str]) -> bool:
    """Return True if a class changes a helper or a constant in a way that invalidates its inherited steps."""
    for name, old in model._inlined.values.items():
        new = inspect.getattr_static(model, name, None)
        is_plain_helper = all(isinstance(f, FunctionType) and not runs_statements(model, f, tables) for f in (old, new))
        if new is not old and not is_plain_helper:
            return True
    return False


def runs_statements(owner: type, function: FunctionType, tables: Container[str]) -> bool:
    """Return True if a method, or any method that it calls, uses the query API."""
    return any(_uses_query_api(owner, reached, tables) for reached in reachable_methods(owner, function))


def reachable_methods(owner: type, function: FunctionType) -> list[FunctionType]:
    """Return a method and the helpers that it may call, directly or not."""
    # The queries of actions and properties are handled where those are declared.
    return CallGraph(owner, skip=(ActionDeclaration, Property)).reachable([function])


def _uses_query_api(owner: type, function: FunctionType, tables: Container[str]) -> bool:
    code = function.__code__
    tree = None if KEYWORDS.keys().isdisjoint(referenced_names(code)) else find_function_def(function)
    parameters = code.co_varnames[1 : code.co_argcount + code.co_kwonlyargcount]
    for node in ast.walk(tree) if tree is not None else ():
        match node:
            case ast.Call(ast.Attribute(ast.Attribute(ast.Name(), name), method)) if method in KEYWORDS:
                if name in tables or isinstance(inspect.getattr_static(owner, name, None), Database):
                    return True
            # Unlike the methods of rows and query sets, those of collections take positional arguments.
            case ast.Call(ast.Attribute(ast.Name(name), method), []) if name in parameters and method in KEYWORDS:
                return True
    return False


def is_helper_return(node: ast.AST) -> bool:
    """Return True for a `return` that leaves an inlined helper instead of the transaction."""
    return "leaves_helper" in vars(node)


def bound_names(tree: ast.AST) -> set[str]:
    """Return the parameters and the assigned variables of a function, including those of its nested scopes."""
    return _assigned_names(tree) | {node.arg for node in ast.walk(tree) if isinstance(node, ast.arg)}


def _assigned_names(tree: ast.AST) -> set[str]:
    return {node.id for node in ast.walk(tree) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}


class QueryHelperInliner:
    """The inliner for one transaction `method`, whose syntax tree is `tree`."""

    def __init__(self, parser: QueryParser, scope: MethodScope, method: FunctionType, tree: ast.FunctionDef) -> None:
        self.parser, self.scope = parser, scope
        self.active: list[FunctionType] = []
        """The helpers that are being inlined, outermost first."""
        self.used_names = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}
        self._mark_super_calls(tree, method)

    def resolve(self, call: ast.Call) -> FunctionType | None:
        """Return the helper that a call invokes if it runs SQL statements, and otherwise None."""
        owner = self.scope.owner
        match call.func:
            case ast.Attribute(ast.Name(self.scope.self_name), name):
                bases = owner.__mro__
            case ast.Attribute(ast.Call(ast.Name("super"), []) as parent, name):
                bases = owner.__mro__[vars(parent).get("first_base", 1) :]
            case _:
                return None
        helper = next((vars(base)[name] for base in bases if name in vars(base)), None)
        if not isinstance(helper, FunctionType):
            return None
        for function in reachable_methods(owner, helper):
            member = inspect.getattr_static(owner, function.__name__, None)
            # Only methods are inlined, so a subclass can override the rest without new steps.
            if member is not None and not isinstance(member, property | staticmethod):
                self.scope.inlined[function.__name__] = member
        self.scope.inlined[name] = inspect.getattr_static(owner, name, None)
        return helper if runs_statements(owner, helper, self.parser.tables) else None

    def returns_only_at_end(self, call: ast.Call) -> bool:
        """Return True if a call invokes a helper with statements whose only `return` is its last statement."""
        if (helper := self.resolve(call)) is None:
            return False
        tree = self._source(helper, call)
        return [node for node in ast.walk(tree) if isinstance(node, ast.Return)] == tree.body[-1:]

    def result_name(self, call: ast.Call) -> str:
        """Return a new local for the result of a helper call."""
        return self._fresh_name(f"{ast.unparse(call.func).rpartition('.')[2].strip('_')}_result")

    def expand_expressions(self, node: ast.expr) -> ast.expr:
        """Replace the calls to helpers that consist of one `return` with the returned expression, where possible."""
        expanded: ast.expr = _ExpressionExpander(self).visit(node)
        return expanded

    def expand_call(self, call: ast.Call) -> ast.expr:
        """Return the expression that a one-line helper returns, or else `call`."""
        helper = self.resolve(call)
        if helper is None or len(self._source(helper, call).body) > 1 or not self.returns_only_at_end(call):
            return call
        # Such a helper cannot assign to a row, so its columns are stable too.
        arguments = [*call.args, *(keyword.value for keyword in call.keywords)]
        if not all(self._is_stable(value) or self._is_column(value) for value in arguments):
            return call
        with self._enter(helper, call):
            *_, last = self._instantiate(helper, call, substitutes_all=True)
            assert isinstance(last, ast.Return)
            return call if last.value is None else self.expand_expressions(last.value)

    @contextlib.contextmanager
    def inline(self, call: ast.Call, result: str | None) -> Iterator[tuple[list[ast.stmt], bool]]:
        """Provide the body of a helper call, and whether it returns early. The helper is active inside the `with`."""
        helper = self.resolve(call)
        assert helper is not None
        with self._enter(helper, call):
            body = self._instantiate(helper, call, substitutes_all=False)
            if result is not None and not _always_leaves(body):
                body.append(ast.copy_location(ast.Return(None), call))
            rewriter = _ReturnRewriter(result, body[-1])
            module = rewriter.visit(ast.Module(body, []))
            yield ast.fix_missing_locations(module).body, rewriter.has_early_return

    @contextlib.contextmanager
    def _enter(self, helper: FunctionType, call: ast.Call) -> Iterator[None]:
        if helper in self.active:
            message = f"{helper.__name__} runs SQL statements, so it cannot be recursive"
            raise self.parser.error("Q706", message, call, "write a while loop")
        self.active.append(helper)
        try:
            yield
        finally:
            self.active.pop()

    def _source(self, helper: FunctionType, call: ast.Call) -> ast.FunctionDef:
        """Return a copy of a helper's syntax tree, without its docstring."""
        tree = copy.deepcopy(find_function_def(helper))
        unsupported = ast.Yield | ast.YieldFrom | ast.FunctionDef | ast.Global | ast.Nonlocal
        if (
            tree is None
            or tree.decorator_list
            or tree.args.vararg
            or tree.args.kwarg
            or any(isinstance(node, unsupported) for node in ast.walk(tree) if node is not tree)
        ):
            hint = "write it as a plain method, without decorators, *args, **kwargs, yield or nested functions"
            raise self.parser.error("Q706", f"{helper.__name__} runs SQL statements but cannot be inlined", call, hint)
        tree.body = tree.body[ast.get_docstring(tree) is not None :]
        return tree

    def _instantiate(self, helper: FunctionType, call: ast.Call, *, substitutes_all: bool) -> list[ast.stmt]:
        """Return the body of a helper in the caller's scope, preceded by the assignments of its arguments."""
        tree = self._source(helper, call)
        self._mark_super_calls(tree, helper)
        if helper.__code__.co_filename != self.parser.path:
            # Generated code has one source file, so diagnostics point at the call.
            for node in ast.walk(tree):
                ast.copy_location(node, call)
        assigned, local_names = _assigned_names(tree), bound_names(tree)
        free = {n.id for part in tree.body for n in ast.walk(part) if isinstance(n, ast.Name)} - local_names
        names: dict[str, str | ast.expr] = {name: self._import_global(name, helper) for name in sorted(free)}
        names[helper.__code__.co_varnames[0]] = self.scope.self_name
        setup: list[ast.stmt] = []
        for name, value in self._bind_arguments(helper, call).items():
            if name not in assigned and (substitutes_all or self._is_stable(value)):
                names[name] = value
                continue
            if isinstance(value, ast.Name) and getattr(self.parser.locals.get(value.id), "kind", "") == "row":
                message = f"{helper.__name__} assigns to its parameter {name}, which is a row"
                raise self.parser.error("Q706", message, call, "assign to a new local instead")
            names[name] = local = self._fresh_name(name)
            setup.append(ast.copy_location(ast.Assign([ast.Name(local, ast.Store())], value), call))
        names |= {name: self._fresh_name(name) for name in sorted(local_names - names.keys())}
        return [*setup, *map(_Renamer(names).visit, tree.body)]

    def _bind_arguments(self, helper: FunctionType, call: ast.Call) -> dict[str, ast.expr]:
        """Return the expression for each parameter but the first, in evaluation order."""
        signature = signature_of(helper)
        usage = f"pass the arguments of {helper.__name__}{signature} one by one"
        keywords = {keyword.arg: keyword.value for keyword in call.keywords if keyword.arg is not None}
        if len(keywords) < len(call.keywords) or any(isinstance(value, ast.Starred) for value in call.args):
            raise self.parser.error("Q706", "a helper with a query does not support * or ** arguments", call, usage)
        try:
            signature.bind(None, *call.args, **keywords)
        except TypeError as error:
            raise self.parser.error("Q706", f"invalid call of {helper.__name__}: {error}", call, usage) from None
        _, *parameters = signature.parameters.values()
        arguments = {parameter.name: value for parameter, value in zip(parameters, call.args, strict=False)} | keywords
        for parameter in parameters:
            if parameter.name not in arguments:
                arguments[parameter.name] = self._default_argument(parameter.default, call)
        return arguments

    def _default_argument(self, value: Any, call: ast.Call) -> ast.expr:
        if value is None or type(value) in (bool, int, str):
            return parse_expr(repr(value), call)
        name = self.parser.bind_constant(value, call)
        self.scope.namespace[ast.unparse(name)] = value
        return name

    def _is_stable(self, node: ast.expr) -> bool:
        """Return True if an argument keeps its value while the helper runs, so that it can replace the parameter."""
        if self.parser.is_queryset(node):
            keywords = (child for child in ast.walk(node) if isinstance(child, ast.keyword))
            return all(self._is_stable(keyword.value) for keyword in keywords)
        if isinstance(node, ast.List | ast.Tuple | ast.Set):
            return all(map(self._is_stable, node.elts))
        is_parameter = isinstance(self.scope.declaration(node), Expression)
        return isinstance(node, ast.Name) or is_parameter or self.scope.constant(node) is not UNKNOWN

    def _is_column(self, node: ast.expr) -> bool:
        return isinstance(node, ast.Attribute) and ast.unparse(node.value) in self.parser.locals

    def _import_global(self, name: str, helper: FunctionType) -> str:
        """Return a name under which the transaction can read a global or closure variable of a helper."""
        value, scope = visible_names(helper).get(name, UNKNOWN), self.scope
        is_visible = name not in scope.local_names and scope.namespace.get(name, UNKNOWN) is value
        if value is not UNKNOWN and not is_visible:
            while name in scope.local_names or scope.namespace.get(name, value) is not value:
                name += "_"
            self.parser.constants[name] = scope.namespace[name] = value
        self.used_names.add(name)
        return name

    def _fresh_name(self, name: str) -> str:
        """Declare a new local of the transaction, named `name` if possible."""
        taken = self.scope.local_names | self.used_names | self.scope.namespace.keys()
        candidates = itertools.chain([name], (f"{name}{number}" for number in itertools.count(2)))
        fresh = next(candidate for candidate in candidates if candidate not in taken)
        self.scope.local_names.add(fresh)
        return fresh

    def _mark_super_calls(self, tree: ast.FunctionDef, function: FunctionType) -> None:
        """Record on each `super()` in a method where its search of the method resolution order starts."""
        for position, base in enumerate(self.scope.owner.__mro__, start=1):
            member = vars(base).get(function.__name__)
            if getattr(member, "body", member) is function:
                for node in ast.walk(tree):
                    if isinstance(node, ast.Call) and ast.unparse(node.func) == "super":
                        vars(node)["first_base"] = position


def _always_leaves(block: list[ast.stmt]) -> bool:
    """Return True if control cannot reach the end of a block."""
    match block[-1] if block else None:
        case ast.Return() | ast.Raise():
            return True
        case ast.If(_, body, orelse):
            return _always_leaves(body) and _always_leaves(orelse)
        case ast.With(_, body):
            return _always_leaves(body)
        case ast.Try(body, handlers):
            return _always_leaves(body) and all(_always_leaves(handler.body) for handler in handlers)
        case ast.While(ast.Constant(True)) as loop:
            return not any(isinstance(node, ast.Break) for node in ast.walk(loop))
    return False


class _ExpressionExpander(ast.NodeTransformer):
    def __init__(self, inliner: QueryHelperInliner) -> None:
        self.inliner = inliner

    def visit_Call(self, node: ast.Call) -> ast.AST:
        self.generic_visit(node)
        return self.inliner.expand_call(node)


class _Renamer(ast.NodeTransformer):
    """A pass that gives each variable a new name, or replaces it with an expression."""

    def __init__(self, names: Mapping[str, str | ast.expr]) -> None:
        self.names = names

    def visit_Name(self, node: ast.Name) -> ast.expr:
        new = self.names.get(node.id, node.id)
        return ast.copy_location(ast.Name(new, node.ctx), node) if isinstance(new, str) else copy.deepcopy(new)

    def visit_arg(self, node: ast.arg) -> ast.arg:
        new = self.names[node.arg]
        node.arg = new if isinstance(new, str) else node.arg
        return node

    def visit_AnnAssign(self, node: ast.AnnAssign) -> ast.AST:
        # An annotation is evaluated in the class's scope.
        node.target, node.value = self.visit(node.target), node.value and self.visit(node.value)
        return node


class _ReturnRewriter(ast.NodeTransformer):
    """A pass that turns each `return` into an assignment to `result`, followed by a jump unless it is `last`."""

    def __init__(self, result: str | None, last: ast.stmt) -> None:
        self.result, self.last, self.has_early_return = result, last, False

    def visit_Return(self, node: ast.Return) -> list[ast.stmt]:
        statements: list[ast.stmt] = []
        if self.result is not None:
            statements.append(ast.Assign([ast.Name(self.result, ast.Store())], node.value or ast.Constant(None)))
        elif node.value is not None and any(isinstance(child, ast.Call) for child in ast.walk(node.value)):
            statements.append(ast.Expr(node.value))
        if node is not self.last:
            self.has_early_return = True
            statements.append(ast.Return(None))
            vars(statements[-1])["leaves_helper"] = True
        return [ast.copy_location(statement, node) for statement in statements]
