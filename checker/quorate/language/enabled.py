"""`self.enabled(self.enter, i)`: the guard of an action, as a function that every engine can evaluate.

The guard is derived from the action's source: its `require` calls and those of its helpers, up to the first write.
Every call is classified, and a step whose guard cannot be derived completely is refused.
"""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from types import FunctionType, MethodType
from typing import Any, assert_never

from quorate.data.errors import UsageError
from quorate.language.actions import Action, ActionDeclaration, require, within
from quorate.language.collection_arguments import Constants, Contents
from quorate.language.display_hints import in_sql, title
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import names_in, tree_in_text
from quorate.language.transform.generated_functions import made_function, tree_of
from quorate.language.transform.text_templates import expression, statements
from quorate.language.types import NetworkType, versions_in

WRITES = ("add", "discard", "remove", "append", "extend", "insert", "clear", "send", "pop", "new")
"""The methods of collections, networks and version types that change the state."""


class EnabledError(UsageError):
    """The guard of a step cannot be evaluated without taking the step."""


def bound_guard(model: Any, step: Any) -> MethodType:
    """Return the guard of a step as a method of a model in a state. Raises EnabledError."""
    return MethodType(guard_of(model, getattr(step, "__func__", step)), model)


def guard_of(model: Any, body: object) -> FunctionType:
    """Return a function with the parameters of `body` that is true where the step is enabled. Raises EnabledError."""
    if not isinstance(body, FunctionType) or body.__code__.co_argcount == 0:
        raise EnabledError(f"{body!r} is no step", hint="name an action of the model: self.enabled(self.enter, i)")
    guards: dict[FunctionType, FunctionType] = model._guards
    if body not in guards:
        # a transformation may have replaced an action's body, and its name need not be that of its attribute
        declared = model._declarations(ActionDeclaration).values()
        names = {one.name for one in declared if one.body is body}
        action = next((one for one in model.actions if one.name in names), None)
        guards[body] = _GuardBuilder(model, body, {body.__code__.co_varnames[0]}).build(action)
    return guards[body]


@dataclass(frozen=True)
class _Helper:
    """A Python function that a step calls. `receiver` is the name of the model if the call binds it as `self`."""

    function: Any
    receiver: str | None = None


class _GuardBuilder:
    """A rewriter of one function. `models` are its parameters that hold the model, `callers` the functions above it."""

    def __init__(
        self, model: Any, body: FunctionType, models: set[str], callers: tuple[FunctionType, ...] = ()
    ) -> None:
        self.model, self.body, self.models, self.callers = model, body, models, (*callers, body)
        self.has_written, self.has_conditions = False, False
        self.constants: dict[str, Any] = {}

    def build(self, action: Action | None = None) -> FunctionType:
        """Build the guard. That of an `action` also tests whether the arguments are among those it ranges over."""
        source = tree_of(self.body) or tree_in_text(self.body)
        if source is None:
            raise EnabledError(f"the source of {self.body.__name__} cannot be read", hint="write the model in a file")
        tree = copy.deepcopy(source)
        tree.decorator_list, tree.name = [], f"can_{tree.name}"
        conditions = self.block(tree.body)
        ranges = [] if action is None else [*self.argument_ranges(action, conditions)]
        tests = [made for text in ranges for made in _unless(_sourceless(text, tree), False, tree)]
        tree.body = [*tests, *conditions, *statements("return True", tree)]
        guard = made_function(tree, self.body, self.constants)
        guard.__defaults__ = self.body.__defaults__
        return guard

    def constant(self, name: str, value: Any) -> str:
        """Make a value visible to the guard; return its name there."""
        while self.constants.setdefault(name, value) is not value or name in self.body.__code__.co_varnames:
            name += "_"
        return name

    # -- the arguments of an action

    def argument_ranges(self, action: Action, conditions: Sequence[ast.stmt]) -> Iterator[str]:
        """Yield a membership test for each argument."""
        (model,) = self.models
        if action.kind == "init":
            raise EnabledError(f"{action.name} makes initial states, and is no step", hint="name an action")
        for name, kind in action.kinds.items():
            # a version in a state is in use, and so among those that an argument ranges over
            if not versions_in(kind):
                yield f"{name} in {self.constant(f'range_of_{name}', kind)}"
            match action.contents.get(name):
                case None:
                    pass
                case Constants(constants):
                    yield f"{name} in {self.constant(f'constants_of_{name}', frozenset(constants))}"
                case Contents() as place:
                    yield f"{name} in {model}.{place}"
                case unknown:
                    assert_never(unknown)
        if action.message is not None:
            tests = [f"{action.names[0]} in {model}.{name}" for name in self.networks(action, conditions)]
            yield " or ".join(tests) or "False"

    def networks(self, action: Action, conditions: Sequence[ast.stmt]) -> Iterator[str]:
        """Yield the networks that an action receives from."""
        assert action.message is not None
        for name, kind in self.model.variables.items():
            if not isinstance(kind, NetworkType) or not kind.carries(action.message):
                continue
            if kind.form == "fifo":
                cure = "ask about the state instead: a queue gives its messages one by one"
                raise EnabledError(f"{action.name} receives from a queue", hint=cure)
            if kind.form == "bag" and name in self.names_read(conditions):
                what = f"a condition of {action.name} reads {name} after the received message was taken out of it"
                raise EnabledError(what, hint="write out the condition in place of enabled")
            yield name

    def names_read(self, body: Sequence[ast.stmt]) -> set[str]:
        """Collect the attribute and global names in some statements, and in every function that they may call."""
        nodes = [node for statement in body for node in ast.walk(statement)]
        names = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
        names |= {node.id for node in nodes if isinstance(node, ast.Name)}
        spaces: list[Any] = [self.constants, _namespace(self.body), *map(vars, self.model._declaring_classes())]
        seen: set[Any] = set()
        while found := {id(space[name]): space[name] for space in spaces for name in names if name in space}:
            new = [value for key, value in found.items() if key not in seen]
            if not new:
                break
            seen |= found.keys()
            for value in new:
                function = _function_of(value.fget if isinstance(value, property) else value)
                if function is not None:
                    names |= names_in(function.__code__) | set(function.__code__.co_freevars)
                    spaces.append(_namespace(function))
                elif hasattr(value, "__dict__"):
                    spaces.append(vars(value))
        return names

    # -- statements

    def block(self, body: Sequence[ast.stmt]) -> list[ast.stmt]:
        """Rewrite statements up to the first write. The rest is only searched for conditions, which are refused."""
        kept: list[ast.stmt] = []
        for number, statement in enumerate(body):
            if self.has_written:
                self.refuse_conditions([statement])
            made = self.statement(statement)
            kept += made
            if made and isinstance(made[-1], ast.Return):
                self.refuse_conditions(body[number + 1 :] if self.has_written else [])
                break
        return kept

    def statement(self, node: ast.stmt) -> list[ast.stmt]:
        match node:
            case ast.Expr(ast.Constant()):
                return []
            case ast.Pass() | ast.Break() | ast.Continue():
                return [node]
            case ast.Return(value):
                self.has_written |= self.writes(value)
                return statements("return True", node)
            case ast.Expr(ast.Call() as call):
                return self.call(node, call)
            case ast.Assert(test):
                self.writes(test)
                # a step that fails counts as enabled: the search reports the failure
                return _unless(test, True, node)
            case ast.If(test, body, orelse):
                self.writes(test)
                then, otherwise = self.alternatives(body, orelse)
                return [ast.copy_location(ast.If(test, then or _nothing(node), otherwise), node)]
            case ast.For(target, iterated, body, orelse):
                self.writes(iterated)
                loop = ast.For(target, iterated, self.block(body) or _nothing(node), self.block(orelse))
                if self.has_written:
                    # a later iteration comes after the write
                    self.refuse_conditions([node])
                return [ast.copy_location(loop, node)]
            case ast.Match(subject, cases):
                self.writes(subject)
                blocks = self.alternatives(*(one.body for one in cases))
                pairs = zip(cases, blocks, strict=True)
                made = [ast.match_case(one.pattern, one.guard, block or _nothing(node)) for one, block in pairs]
                return [ast.copy_location(ast.Match(subject, made), node)]
            case ast.Assign() | ast.AugAssign() | ast.AnnAssign():
                targets = node.targets if isinstance(node, ast.Assign) else [node.target]
                parts = (part for target in targets for part in ast.walk(target))
                stores = any(isinstance(part, ast.Attribute | ast.Subscript) for part in parts)
                return self.write(node) if self.writes(node) or stores else [node]
            case _:
                raise self.unsupported(f"a {type(node).__name__} statement", node)

    def alternatives(self, *branches: Sequence[ast.stmt]) -> list[list[ast.stmt]]:
        """Rewrite blocks of which only one is executed."""
        before, blocks, after = self.has_written, [], self.has_written
        for branch in branches:
            self.has_written = before
            blocks.append(self.block(branch))
            after |= self.has_written
        self.has_written = after
        return blocks

    def write(self, node: ast.stmt) -> list[ast.stmt]:
        self.has_written = True
        return statements("return True", node)

    def call(self, node: ast.stmt, call: ast.Call) -> list[ast.stmt]:
        """Rewrite a call statement: a condition, a helper, or a write."""
        arguments = [*call.args, *(keyword.value for keyword in call.keywords)]
        if any([*map(self.writes, arguments)]):
            raise self.unsupported("an argument that changes the state", node)
        callee = self.static(call.func)
        if callee is require and len(arguments) == 1:
            self.has_conditions = True
            return _unless(arguments[0], False, node)
        if callee is within or callee is title or callee is in_sql:
            # a bound limits the search, not the protocol
            return []
        helper = self.helper(call)
        if helper is None:
            if isinstance(call.func, ast.Attribute) and call.func.attr in WRITES:
                return self.write(node)
            raise self.unsupported(f"the call of {ast.unparse(call.func)}", node)
        inner = self.inner(helper, call)
        guard = expression(self.constant(f"can_{helper.function.__name__}", inner.build()), node)
        receiver = [] if helper.receiver is None else [expression(helper.receiver, node)]
        tested = _unless(ast.copy_location(ast.Call(guard, [*receiver, *call.args], call.keywords), call), False, node)
        self.has_conditions |= inner.has_conditions
        return [*tested, *self.write(node)] if inner.has_written else tested

    def writes(self, node: ast.AST | None) -> bool:
        """Return True if evaluating an expression may change the state. Refuses one that calls `require`."""
        result = False
        for call in _calls([] if node is None else [node]):
            inner = self.analyzed(call)
            if inner is not None and inner.has_conditions:
                what = f"{inner.body.__name__} returns a value, and has a require"
                raise EnabledError(what, hint=f"move its require to {self.body.__name__}")
            is_write = isinstance(call.func, ast.Attribute) and call.func.attr in WRITES
            result |= is_write if inner is None else inner.has_written
        return result

    def refuse_conditions(self, later: Sequence[ast.stmt]) -> None:
        """Raise EnabledError if one of these statements, which follow a write, has a condition."""
        for call in _calls(later):
            if self.static(call.func) is require or ((inner := self.analyzed(call)) and inner.has_conditions):
                what = f"{self.body.__name__} has a condition after a change, in line {call.lineno}"
                raise EnabledError(what, hint="put each require before what the step changes")

    def unsupported(self, what: str, node: ast.stmt | ast.expr) -> EnabledError:
        message = f"enabled cannot analyze {what} in {self.body.__name__}, line {node.lineno}"
        return EnabledError(message, hint="write out the condition in place of enabled")

    # -- callees

    def analyzed(self, call: ast.Call) -> _GuardBuilder | None:
        """Return the finished analysis of the helper that a call invokes; None if it invokes no helper."""
        helper = self.helper(call)
        if helper is None:
            return None
        inner = self.inner(helper, call)
        inner.build()
        return inner

    def inner(self, helper: _Helper, call: ast.Call) -> _GuardBuilder:
        if helper.function in self.callers:
            raise self.unsupported(f"the recursive call of {helper.function.__name__}", call)
        code = helper.function.__code__
        names = list(code.co_varnames[: code.co_argcount])
        models = {names.pop(0)} if helper.receiver is not None and names else set()
        given = [*zip(names, call.args, strict=False), *((str(one.arg), one.value) for one in call.keywords)]
        models |= {name for name, value in given if self.is_model(value)}
        return _GuardBuilder(self.model, helper.function, models, self.callers)

    def helper(self, call: ast.Call) -> _Helper | None:
        """Resolve the callee. None is a built-in, a record type or a method of a value: none has a condition."""
        callee = call.func
        if isinstance(callee, ast.Attribute) and (self.is_model(callee.value) or _is_super(callee.value)):
            is_super = _is_super(callee.value)
            value = self.inherited(callee.attr) if is_super else type(self.model).lookup(callee.attr)
            receiver = self.body.__code__.co_varnames[0] if is_super else ast.unparse(callee.value)
            function = _function_of(value)
            return function and _Helper(function, None if isinstance(value, staticmethod) else receiver)
        value = self.static(callee)
        if value is require or value is within or value is title or value is in_sql:
            return None
        function = _function_of(value)
        if function is not None:
            return _Helper(function)
        is_parameter = isinstance(callee, ast.Name) and self.is_local(callee.id)
        if is_parameter or any(map(self.is_model, [*call.args, *(one.value for one in call.keywords)])):
            raise self.unsupported(f"the indirect call of {ast.unparse(callee)}", call)
        return None

    def is_model(self, node: ast.expr) -> bool:
        return isinstance(node, ast.Name) and node.id in self.models

    def is_local(self, name: str) -> bool:
        return name in (*self.body.__code__.co_varnames, *self.body.__code__.co_cellvars)

    def inherited(self, name: str) -> Any:
        """Return the attribute that `super()` finds."""
        order, own = type(self.model).__mro__, _namespace(self.body).get("__class__")
        if own not in order:
            raise EnabledError(f"super() in {self.body.__name__} is outside of the model's classes")
        return next((vars(base)[name] for base in order[order.index(own) + 1 :] if name in vars(base)), None)

    def static(self, node: ast.expr) -> Any:
        """Evaluate a global name, or an attribute of one; None for anything else."""
        if isinstance(node, ast.Attribute):
            return getattr(self.static(node.value), node.attr, None)
        return _namespace(self.body).get(node.id) if isinstance(node, ast.Name) and not self.is_local(node.id) else None


def _namespace(function: FunctionType) -> dict[str, Any]:
    cells = zip(function.__code__.co_freevars, function.__closure__ or (), strict=True)
    return function.__globals__ | {name: cell.cell_contents for name, cell in cells}


def _function_of(value: Any) -> FunctionType | None:
    """Unwrap an action, a property or a static method."""
    if isinstance(value, ActionDeclaration):
        value = value.body
    elif isinstance(value, Property):
        value = value.predicate
    elif isinstance(value, staticmethod):
        value = value.__func__
    return value if isinstance(value, FunctionType) else None


def _calls(nodes: Sequence[ast.AST]) -> Iterator[ast.Call]:
    return (part for node in nodes for part in ast.walk(node) if isinstance(part, ast.Call))


def _is_super(node: ast.expr) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "super"


def _sourceless(text: str, where: ast.stmt) -> ast.expr:
    """Parse an expression that corresponds to nothing in the source, so that explanations print it from its tree."""
    tree = expression(text, where)
    for node in ast.walk(tree):
        vars(node)["is_sourceless"] = True
    return tree


def _nothing(where: ast.stmt) -> list[ast.stmt]:
    return [ast.copy_location(ast.Pass(), where)]


def _unless(condition: ast.expr, value: bool, where: ast.stmt) -> list[ast.stmt]:
    """Return `value` where a condition is false. It is not negated, so that an explanation quotes it as written."""
    return statements(f"if CONDITION:\n    pass\nelse:\n    return {value}", where, {"CONDITION": condition})
