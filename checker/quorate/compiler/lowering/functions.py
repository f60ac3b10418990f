"""Lowering of whole functions: their bodies, what they return, and helpers inlined where they are called."""

from __future__ import annotations

import ast
import inspect
from abc import abstractmethod
from types import FunctionType
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import Consequence
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.calls import CallLowerer
from quorate.compiler.lowering.constant_tables import written_out
from quorate.compiler.lowering.names import Lowered
from quorate.compiler.lowering.scope import Binding, Method, Scope, Self, Static
from quorate.compiler.source import SourceFunction
from quorate.language.model import Model
from quorate.language.processes.declarations import Process

Body = tuple[ir.Statement, ...]


class FunctionLowerer(CallLowerer):
    """Lowers functions to blocks of IR."""

    @abstractmethod
    def body(self, statements: list[ast.stmt]) -> Body:
        """Lower statements in order (in `statements`)."""

    def leave_function(self, node: ast.Return) -> list[ir.Statement]:
        leave = ir.Leave(self.scope.return_label)
        if self.scope.result is None:
            return [leave]
        result = self.scope.result
        value = self.value(node.value or ast.copy_location(ast.Constant(None), node), self.types[result])
        kind = self.grow(result, value.type, node)
        return [ir.Assign(result, self.convert(value, kind, node, "overflow")), leave]

    def function_body(self, function: SourceFunction) -> ir.Block:
        """The body of a function that begins here, with its result in `scope.result` if it returns anything."""
        scope, tree = self.scope, function.tree
        scope.return_label = self.label()
        returned = [node.value for node in function.nodes if isinstance(node, ast.Return)]
        if any(value is not None and not _is_none(value) for value in returned):
            scope.result = self.named_slot()
        body = [*self.own_parameters(tree), *self.body(tree.body)]
        if scope.result is not None and not _returns(tree.body):
            body += self.leave_function(ast.copy_location(ast.Return(None), tree.body[-1]))
        return ir.Block(scope.return_label, tuple(body))

    def own_parameters(self, tree: ast.FunctionDef) -> list[ir.Statement]:
        """Parameters that the body assigns to become locals of their own."""
        stored = self.scope.function.stored
        found: list[ir.Statement] = []
        for name, binding in list(self.scope.names.items()):
            if name in stored and isinstance(binding, ir.Variable | ir.Local | ir.Const | int):
                value = self.local(binding, tree) if isinstance(binding, int) else binding
                found.append(self.set_name(name, self.named_slot(), value, tree))
        return found

    def inline(self, method: Method, node: ast.Call) -> tuple[Body, ir.Expr | None]:
        name = getattr(method.function, "__name__", "")
        if vars(Model).get(name) is method.function:
            raise self.mistake("Q211", f"{name} cannot be called in a model: every model has it", node, "take it out")
        if not isinstance(method.function, FunctionType):
            cure = "write it as a plain method, without such a decorator"
            raise self.mistake("Q211", f"{name or 'this'} is no plain function", node, cure)
        if inspect.iscoroutinefunction(method.function) or inspect.isgeneratorfunction(method.function):
            what = f"{name} does not return at once"
            raise self.mistake("Q211", what, node, "write def, and return; what happens later is an action")
        if (process := self._process_of(method.function)) is not None and not _calls_super(node):
            cure = f"to share code, write a helper method, and call it in {process} and here"
            raise self.mistake("Q615", f"{name} is a step of {process}, and cannot be called", node, cure)
        function = self.shared.sources.function(method.function)
        if any(method.function is outer for outer in self.stack):
            raise self.mistake("Q110", f"{function.name} calls itself", node, "use a loop over something finite")
        parameters = list(function.parameters)
        scope = Scope(function)
        if method.owner is not None:
            if not parameters:
                raise self.mistake("Q210", f"{function.name} has no parameter for self", node)
            scope.names[parameters.pop(0)] = method.owner
        before = self.arguments(function.name, parameters, scope, node)
        single = function.tree.body[-1]
        body = [s for s in function.tree.body if not (isinstance(s, ast.Expr) and isinstance(s.value, ast.Constant))]
        caller, self.scope = self.scope, scope
        self.stack.append(method.function)
        try:
            if len(body) == 1 and isinstance(single, ast.Return) and single.value is not None:
                return tuple(before), self.value(single.value)
            statements = self.function_body(function)
        finally:
            self.stack.pop()
            self.scope = caller
        result = None
        if scope.result is not None:
            kind = self.types[scope.result]
            if kind is None or scope.is_result_poisoned:
                what = f"{function.name} has no value because of a mistake in it"
                raise Consequence("Q202", what, self.span(node))
            result = ir.Local(kind, scope.result)
        return (*before, statements), result

    def _process_of(self, function: FunctionType) -> str | None:
        """The name of the process that a function is a step of."""
        declared = self.model._declared.items()
        processes = [(name, one) for name, one in declared if isinstance(one, Process)]
        return next((name for name, one in processes if one.steps.get(function.__name__) is function), None)

    def arguments(self, name: str, parameters: list[str], scope: Scope, node: ast.Call) -> list[ir.Statement]:
        """Bind the arguments of a call to the parameters of the inlined function."""
        given: dict[str, ast.expr] = dict(zip(parameters, node.args, strict=False))
        twice = [keyword for keyword in node.keywords if keyword.arg in given]
        given |= {str(keyword.arg): keyword.value for keyword in node.keywords}
        by_position = len(parameters)
        by_keyword = [argument.arg for argument in scope.function.tree.args.args if argument.arg in parameters]
        unknown = [one for one in node.keywords if one.arg not in (*by_keyword, *scope.function.keyword_only)]
        # Python evaluated the defaults where the function was defined; the caller's names do not matter
        values = reversed(scope.function.code.__defaults__ or ())
        defaults = dict(zip(reversed(parameters), values, strict=False)) | scope.function.keyword_defaults
        parameters = [*parameters, *scope.function.keyword_only]
        missing = [parameter for parameter in parameters if parameter not in given and parameter not in defaults]
        if unknown or twice or missing or len(node.args) > by_position:
            marked = [*parameters[:by_position], "*", *parameters[by_position:]]
            shown = marked if scope.function.keyword_only else parameters
            if only := by_position - len(by_keyword):
                shown = [*shown[:only], "/", *shown[only:]]
            raise self.mistake("Q210", f"{name} takes the arguments ({', '.join(shown)})", node)
        before: list[ir.Statement] = []
        for parameter in parameters:
            lowered = self.lower(given[parameter]) if parameter in given else self.default(defaults[parameter], node)
            binding: Binding
            if isinstance(lowered, Static):
                lowered = self.constant(lowered.value) or lowered
            # a property changes no variable, so that the parameter can stand for it
            as_it_is = self.pure and isinstance(lowered, ir.Variable)
            if as_it_is or isinstance(lowered, Static | Self | Method | ir.Const | ir.Local):
                binding = lowered
            else:
                binding = self.slot(lowered.type)
                before.append(ir.Assign(binding, lowered))
                scope.assigned.add(parameter)
            scope.names[parameter] = binding
        return before

    def default(self, value: Any, node: ast.Call) -> Lowered:
        """Lower the default value of a parameter."""
        table = written_out(value, node)
        return Static(value) if table is None else self.lower(table)

    def set_name(self, name: str, slot: int, value: ir.Expr, node: ast.AST) -> ir.Statement:
        """Give a name, which stands for that local from here on, a value."""
        kind = self.grow(slot, value.type, node)
        self.learned.pop(slot, None)
        self.scope.names[name] = slot
        self.scope.assigned.add(name)
        return ir.Assign(slot, self.convert(value, kind, node, "overflow"))


def _calls_super(node: ast.Call) -> bool:
    """True for `super().step(...)`."""
    return isinstance(node.func, ast.Attribute) and isinstance(node.func.value, ast.Call)


def _is_none(node: ast.expr) -> bool:
    return isinstance(node, ast.Constant) and node.value is None


def _returns(statements: list[ast.stmt]) -> bool:
    """True if every way through statements ends in a `return`."""
    last = statements[-1] if statements else None
    if isinstance(last, ast.If):
        return _returns(last.body) and _returns(last.orelse)
    if isinstance(last, ast.Match):
        return desugar.catches_all(last.cases[-1]) and all(_returns(case.body) for case in last.cases)
    return isinstance(last, ast.Return)
