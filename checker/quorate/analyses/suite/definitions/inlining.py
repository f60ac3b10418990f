"""A function's syntax tree with its helpers inlined, so that extracting a helper does not change a fingerprint.

The result is only hashed, never run. A call that no rule covers stays a call, and the fingerprint then covers its
helper separately. A missing rule can therefore only report a refactoring as a change.
"""

import ast
import copy
import functools
import inspect
import itertools
from collections import ChainMap
from collections.abc import Callable, Mapping
from types import FunctionType
from typing import Any

from quorate.compiler.source import COMPREHENSIONS, SourceFunction, assigned_names
from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.call_graph import CallGraph, is_library_function, tree_nodes
from quorate.language.code_analysis.members import method_function
from quorate.language.source.scopes import closure_values
from quorate.language.source.writes import own_write

MAX_INLINED_CALLS = 200
OPAQUE = (
    *(ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef, ast.Global, ast.Nonlocal, ast.Import, ast.ImportFrom),
    *(ast.ExceptHandler, ast.MatchStar, ast.MatchMapping, ast.NamedExpr, ast.Yield, ast.YieldFrom),
)
"""The constructs whose scoping is not modeled. A function that has one is left as it is."""
MODEL = "self"


def map_children(node: Any, convert: Callable[[Any], Any]) -> Any:
    """Return a copy of a node with each child converted."""
    result = copy.copy(node)
    for name, value in ast.iter_fields(node):
        if isinstance(value, list):
            setattr(result, name, [convert(item) if isinstance(item, ast.AST) else item for item in value])
        elif isinstance(value, ast.AST) and value._fields:
            setattr(result, name, convert(value))
    return result


def origin_of(statement: ast.stmt, function: FunctionType) -> tuple[FunctionType, ast.stmt]:
    """Return the source of a statement in the inlined form of `function`."""
    origin: tuple[FunctionType, ast.stmt] = getattr(statement, "origin", (function, statement))
    return origin


def callers_of(statement: ast.stmt) -> tuple[tuple[FunctionType, ast.stmt], ...]:
    """Return the calls in whose place a statement was inlined."""
    return tuple(getattr(statement, "callers", ()))


def is_plain(tree: ast.FunctionDef) -> bool:
    return not any(isinstance(node, OPAQUE) for node in tree_nodes(tree)[1:])


class PurityTest:
    """A test for code that may write, assert, or end a step."""

    def __init__(self, calls: CallGraph) -> None:
        self.calls = calls
        self._in_function = functools.cache(self._has_effect)

    def is_pure(self, root: ast.AST, caller: FunctionType, scope: Mapping[str, Any]) -> bool:
        for node in ast.walk(root):
            callees = self.calls.callees(node, caller) if isinstance(node, ast.Attribute) else []
            if isinstance(node, ast.Name) and isinstance(scope.get(node.id), FunctionType):
                callees = [scope[node.id]]
            if _is_effect(node) or any(map(self._in_function, callees)):
                return False
        return True

    def _has_effect(self, function: FunctionType) -> bool:
        return not is_library_function(function) and any(_is_effect(node) for _, node in self.calls.nodes([function]))


def _is_effect(node: ast.AST) -> bool:
    is_call = isinstance(node, ast.Expr) and not isinstance(node.value, ast.Constant)
    return is_call or isinstance(node, ast.Assert | ast.Raise) or own_write(node) is not None


class CallExpander:
    """The inliner of one function. Every local gets a unique name, and `scope` has the value of every global."""

    def __init__(
        self, function: FunctionType, effects: PurityTest, definition: Callable[[FunctionType], ast.FunctionDef | None]
    ) -> None:
        self.function = function
        self.effects = effects
        self.definition = definition
        self.scope: dict[str, Any] = {}
        self._numbers = itertools.count()
        self._stack = [function]
        self._calls_left = MAX_INLINED_CALLS
        members = (vars(cls).get(function.__name__) for cls in effects.calls.classes)
        self._is_method = function in map(method_function, members)

    def inline(self, tree: ast.FunctionDef) -> ast.FunctionDef:
        parameters = [node.arg for node in ast.walk(tree.args) if isinstance(node, ast.arg)]
        result = copy.copy(tree)
        given = {name: ast.Name(name) for name in parameters}
        body = self._renamed_body(self.function, tree, given)
        result.args = self._rename(tree.args, self.function, given)
        result.body = self._block(body, is_last=True)
        return result

    def is_pure(self, node: ast.AST) -> bool:
        return self.effects.is_pure(node, self.function, self.scope)

    # -- unique names

    def _fresh(self) -> ast.Name:
        return ast.Name(f"local {next(self._numbers)}", ast.Store())

    def _renamed_body(
        self, function: FunctionType, tree: ast.FunctionDef, given: Mapping[str, ast.expr]
    ) -> list[ast.stmt]:
        names = {name: self._fresh() for name in SourceFunction(function, tree, "").local_names}
        return [self._rename(statement, function, {**names, **given}) for statement in _without_docstring(tree)]

    def _rename(self, node: Any, function: FunctionType, names: Mapping[str, Any]) -> Any:
        if isinstance(node, ast.Name):
            value = names.get(node.id) or ast.Name(self._global_name(function, node.id))
            return ast.Name(value.id, node.ctx) if isinstance(value, ast.Name) else value
        inner = {**names, **{name: self._fresh() for name in bound}} if (bound := bound_names(node)) else names
        result = map_children(node, lambda child: self._rename(child, function, inner))
        match node:
            case ast.stmt():
                result.origin = function, node
            case ast.arg(name):
                result.arg = names[name].id
            case ast.MatchAs(_, str(name)) if name in names:
                result.name = names[name].id
            case ast.Lambda(arguments):
                result.args.defaults = [self._rename(default, function, names) for default in arguments.defaults]
            case _ if isinstance(node, COMPREHENSIONS):
                result.generators[0].iter = self._rename(node.generators[0].iter, function, names)
        return result

    def _global_name(self, function: FunctionType, name: str) -> str:
        values = ChainMap(closure_values(function), function.__globals__)
        if name not in values:
            return name
        # Helpers from different modules may use one name for different values.
        unique = f"global {name}"
        while self.scope.setdefault(unique, values[name]) is not values[name]:
            unique += "'"
        return unique

    # -- calls

    def _block(self, statements: list[ast.stmt], *, is_last: bool) -> list[ast.stmt]:
        """Inline the calls in a block. `is_last` means that the function ends with it."""
        result: list[ast.stmt] = []
        for statement in statements:
            ends_function = is_last and statement is statements[-1]
            spliced = self._splice(statement, is_last=ends_function)
            result += [self._within(statement, is_last=ends_function)] if spliced is None else spliced
        return result

    def _within(self, node: Any, *, is_last: bool = False) -> Any:
        """Inline the calls in the parts of a node, and the node itself if its helper is a single expression."""
        result = map_children(node, lambda child: child if isinstance(child, ast.stmt) else self._within(child))
        for name, value in ast.iter_fields(node):
            if isinstance(value, list) and value and isinstance(value[0], ast.stmt):
                setattr(result, name, self._block(value, is_last=is_last and isinstance(node, ast.If)))
        if isinstance(result, ast.Call) and (call := self._resolve(result)) is not None:
            helper, tree, arguments = call
            if len(_without_docstring(tree)) == 1:
                match self._bind(helper, tree, arguments):
                    case [ast.Return(ast.expr() as value)]:
                        return self._inside(helper, lambda: self._within(value))
        return result

    def _splice(self, statement: ast.stmt, *, is_last: bool) -> list[ast.stmt] | None:
        """Return the statements that replace `helper()`, `x = helper()` or `return helper()`, or None."""
        if not isinstance(statement, ast.Expr | ast.Assign | ast.Return) or not isinstance(statement.value, ast.Call):
            return None
        if (call := self._resolve(statement.value)) is None:
            return None
        helper, tree, arguments = call
        returns = [node for node in tree_nodes(tree) if isinstance(node, ast.Return)]
        if isinstance(statement, ast.Expr):
            if any(node.value is not None or not is_last for node in returns):
                return None
            body = self._bind(helper, tree, arguments)
        elif returns != tree.body[-1:] or returns[0].value is None:
            return None
        elif result_local := _result_local(statement, returns[0], SourceFunction(helper, tree, ""), arguments):
            body = self._bind(helper, tree, arguments, result_local)[:-1]
        else:
            *body, last = self._bind(helper, tree, arguments)
            assert isinstance(last, ast.Return)
            assert last.value is not None
            outer = copy.copy(statement)
            outer.value = last.value
            body.append(outer)
        callers = (*callers_of(statement), origin_of(statement, self.function))
        for node in (node for part in body for node in ast.walk(part) if isinstance(node, ast.stmt)):
            vars(node)["callers"] = callers
        block: list[ast.stmt] = self._inside(helper, lambda: self._block(body, is_last=is_last))
        return block

    def _inside(self, helper: FunctionType, expand: Callable[[], Any]) -> Any:
        self._calls_left -= 1
        self._stack.append(helper)
        result = expand()
        self._stack.pop()
        return result

    def _resolve(self, call: ast.Call) -> tuple[FunctionType, ast.FunctionDef, dict[str, ast.expr]] | None:
        """Return the one helper that a call runs, and its arguments in the order of their evaluation."""
        positional = list(call.args)
        match call.func:
            case ast.Name(name):
                member = self.scope.get(name)
            case ast.Attribute(ast.Name(owner) as receiver, name) if owner == MODEL and self._is_method:
                member = inspect.getattr_static(self.effects.calls.model, name, None)
                positional[:0] = [] if isinstance(member, staticmethod) else [receiver]
            case _:
                return None
        helper = (
            method_function(member) if isinstance(member, FunctionType | staticmethod | ActionDeclaration) else None
        )
        if helper is None or helper in self._stack or self._calls_left <= 0 or is_library_function(helper):
            return None
        tree = self.definition(helper)
        # The meaning of `super()` depends on the method that contains it.
        if tree is None or not is_plain(tree) or "__class__" in helper.__code__.co_freevars:
            return None
        if tree.args.vararg or tree.args.kwarg or any(isinstance(item, ast.Starred) for item in positional):
            return None
        parameters = [node.arg for node in (*tree.args.posonlyargs, *tree.args.args, *tree.args.kwonlyargs)]
        arguments = dict(zip(parameters, positional, strict=False))
        arguments |= {keyword.arg or "": keyword.value for keyword in call.keywords}
        is_exact = len(arguments) == len(positional) + len(call.keywords)
        for parameter, default in zip(reversed(tree.args.args), reversed(tree.args.defaults), strict=False):
            if isinstance(default, ast.Constant):
                arguments.setdefault(parameter.arg, default)
        is_exact &= arguments.keys() == set(parameters)
        return (helper, tree, arguments) if is_exact else None

    def _bind(
        self,
        helper: FunctionType,
        tree: ast.FunctionDef,
        arguments: Mapping[str, ast.expr],
        shared: Mapping[str, ast.expr] | None = None,
    ) -> list[ast.stmt]:
        """Return a helper's body. An argument whose value the body could change is first assigned to a local."""
        assigned = set(assigned_names(tree_nodes(tree)))
        names = dict(shared or {})
        setup: list[ast.stmt] = []
        for name, value in arguments.items():
            is_stable = isinstance(value, ast.Name | ast.Constant) or (
                all(map(self.is_pure, arguments.values())) and self._keeps_value(helper, tree, name, value)
            )
            names[name] = value if is_stable and name not in assigned else self._fresh()
            if names[name] is not value:
                setup.append(ast.Assign([names[name]], value))
        return [*setup, *self._renamed_body(helper, tree, names)]

    def _keeps_value(self, helper: FunctionType, tree: ast.FunctionDef, parameter: str, value: ast.expr) -> bool:
        """Return True if an argument has the same value wherever a helper reads its parameter."""
        match value:
            case ast.GeneratorExp() | ast.Call(ast.Name("map" | "filter" | "zip" | "enumerate" | "reversed" | "iter")):
                # A second read would find it exhausted.
                return False
            case ast.Attribute(ast.Name(owner), field) if owner != MODEL:
                # A field of a local, such as `m.src`, changes only by a write through a field of that name.
                writes = filter(None, (own_write(node) for _, node in self.effects.calls.nodes([helper])))
                if not any(field in _fields_on_path(write.place) for write in writes):
                    return not self.effects.calls.callees(value, helper)
        body = list(tree.body)
        while body and not _reads(body[-1], parameter):
            body.pop()
        # A simple statement evaluates its operands before it has its effect.
        earlier: list[ast.AST] = [*body]
        match body[-1:]:
            case [ast.Assign(value=operand) | ast.AugAssign(value=operand) | ast.Assert(operand)]:
                earlier[-1] = operand
            case [ast.For(iter=head) | ast.If(head) as last] if _reads(last, parameter) == _reads(head, parameter):
                earlier[-1] = head
            case [ast.Expr(ast.Call(_, operands, keywords))]:
                earlier[-1:] = [*operands, *keywords]
        return all(self.effects.is_pure(node, helper, helper.__globals__) for node in earlier)


def _reads(root: ast.AST, name: str) -> int:
    return sum(isinstance(node, ast.Name) and node.id == name for node in ast.walk(root))


def _fields_on_path(place: ast.expr) -> list[str]:
    """Return the record fields on the way to a place: `log` for `self.servers[s].log[0]`."""
    fields = []
    while isinstance(place, ast.Attribute | ast.Subscript):
        if isinstance(place, ast.Attribute) and getattr(place.value, "id", None) != MODEL:
            fields.append(place.attr)
        place = place.value
    return fields


def bound_names(node: ast.AST) -> list[str]:
    """Return the names that a comprehension or a lambda binds, and none for any other node."""
    if isinstance(node, COMPREHENSIONS):
        return [part.id for loop in node.generators for part in ast.walk(loop.target) if isinstance(part, ast.Name)]
    if isinstance(node, ast.Lambda):
        return [part.arg for part in ast.walk(node.args) if isinstance(part, ast.arg)]
    return []


def _result_local(
    statement: ast.stmt, result: ast.Return, helper: SourceFunction, arguments: Mapping[str, ast.expr]
) -> dict[str, ast.expr]:
    """For `x = helper()`, map the local that the helper returns to `x`, unless an argument reads `x`."""
    read = {node.id for value in arguments.values() for node in ast.walk(value) if isinstance(node, ast.Name)}
    own = set(helper.local_names) - arguments.keys()
    match statement, result.value:
        case ast.Assign([ast.Name() as target]), ast.Name(name) if name in own and target.id not in read:
            return {name: target}
    return {}


def _without_docstring(tree: ast.FunctionDef) -> list[ast.stmt]:
    return tree.body if ast.get_docstring(tree, clean=False) is None else tree.body[1:]
