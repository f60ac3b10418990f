"""Lowering of function bodies and `return` statements, and inlining of helper calls."""

from __future__ import annotations

import ast
import inspect
from abc import abstractmethod
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CascadingError
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.calls import CallLowerer, is_super_method
from quorate.compiler.lowering.constant_tables import table_literal
from quorate.compiler.lowering.names import Lowered
from quorate.compiler.lowering.scope import Binding, Method, ModelRef, Scope, StaticValue
from quorate.compiler.source import SourceFunction
from quorate.language.model import Model
from quorate.language.processes.declarations import Process

Body = tuple[ir.Statement, ...]


class FunctionLowerer(CallLowerer):
    @abstractmethod
    def lower_block(self, statements: list[ast.stmt]) -> Body:
        """Lower a list of statements (implemented in `statements`)."""

    def lower_return(self, node: ast.Return) -> list[ir.Statement]:
        leave = ir.Leave(self.scope.return_label)
        if self.scope.result is None:
            return [leave]
        result = self.scope.result
        value = self.lower_value(node.value or ast.copy_location(ast.Constant(None), node), self.slot_types[result])
        kind = self.extend_slot_type(result, value.type, node)
        return [ir.Assign(result, self.convert(value, kind, node, "overflow")), leave]

    def lower_function_body(self, function: SourceFunction) -> ir.Block:
        """Lower a function body to a block. If it returns a value, `scope.result` is set to the slot that holds it."""
        scope, tree = self.scope, function.tree
        scope.return_label = self.new_label()
        returned = [node.value for node in function.nodes if isinstance(node, ast.Return)]
        if any(value is not None and not _is_none_literal(value) for value in returned):
            scope.result = self.new_named_slot()
        body = [*self.copy_assigned_parameters(tree), *self.lower_block(tree.body)]
        if scope.result is not None and not _always_returns(tree.body):
            body += self.lower_return(ast.copy_location(ast.Return(None), tree.body[-1]))
        return ir.Block(scope.return_label, tuple(body))

    def copy_assigned_parameters(self, tree: ast.FunctionDef) -> list[ir.Statement]:
        """Copy each parameter that the body assigns to into a new local."""
        stored = self.scope.function.bound_names
        copies: list[ir.Statement] = []
        for name, binding in list(self.scope.names.items()):
            if name in stored and isinstance(binding, ir.Variable | ir.Local | ir.Const | int):
                value = self.read_slot(binding, tree) if isinstance(binding, int) else binding
                copies.append(self.assign_name(name, self.new_named_slot(), value, tree))
        return copies

    def inline_call(self, method: Method, node: ast.Call) -> tuple[Body, ir.Expr | None]:
        name = getattr(method.function, "__name__", "")
        if vars(Model).get(name) is method.function:
            raise self.error("Q211", f"{name} is a method of Model and cannot be called here", node, "remove the call")
        if not isinstance(method.function, FunctionType):
            hint = "write it as a plain method, without the decorator"
            raise self.error("Q211", f"{name or 'this'} is not a plain function", node, hint)
        if inspect.iscoroutinefunction(method.function) or inspect.isgeneratorfunction(method.function):
            message = f"{name} is a generator or coroutine and cannot be called"
            raise self.error("Q211", message, node, "use a plain def with return, and move later steps into actions")
        if (process := self._owning_process(method.function)) is not None and not is_super_method(node.func):
            hint = f"to share code, write a helper method, and call it in {process} and here"
            raise self.error("Q615", f"{name} is a step of {process}, and cannot be called", node, hint)
        function = self.shared.sources.function(method.function)
        if any(method.function is outer for outer in self.call_stack):
            raise self.error("Q110", f"{function.name} calls itself", node, "replace the recursion with a `for` loop")
        parameters = list(function.parameters)
        scope = Scope(function)
        if method.owner is not None:
            if not parameters:
                raise self.error("Q210", f"{function.name} has no parameter for self", node)
            scope.names[parameters.pop(0)] = method.owner
        prelude = self.bind_arguments(function.name, parameters, scope, node)
        last = function.tree.body[-1]
        body = [s for s in function.tree.body if not (isinstance(s, ast.Expr) and isinstance(s.value, ast.Constant))]
        caller, self.scope = self.scope, scope
        self.call_stack.append(method.function)
        earlier_errors = len(self.diagnostics)
        try:
            if len(body) == 1 and isinstance(last, ast.Return) and last.value is not None:
                return tuple(prelude), self.lower_value(last.value)
            statements = self.lower_function_body(function)
        finally:
            self.call_stack.pop()
            self.scope = caller
        if method.function in getattr(type(self.model), "_linearizability_members", {}).values():
            self.blame_call(node, earlier_errors)
        result = None
        if scope.result is not None:
            kind = self.slot_types[scope.result]
            if kind is None or scope.is_result_poisoned:
                message = f"{function.name} has no value because of an error in its body"
                raise CascadingError("Q202", message, self.span(node))
            result = ir.Local(kind, scope.result)
        return (*prelude, statements), result

    def blame_call(self, node: ast.Call, start: int) -> None:
        """Move the errors in a generated method, from index `start` on, to the call whose arguments cause them."""
        for index, error in enumerate(self.diagnostics[start:], start):
            if error.span is not None and error.span.path.startswith("<"):
                self.diagnostics[index] = replace(error, span=self.span(node), hint=None)

    def _owning_process(self, function: FunctionType) -> str | None:
        """Return the name of the process that has `function` as a step, or None."""
        declared = self.model._declared.items()
        processes = [(name, item) for name, item in declared if isinstance(item, Process)]
        return next((name for name, item in processes if item.steps.get(function.__name__) is function), None)

    def bind_arguments(self, name: str, parameters: list[str], scope: Scope, node: ast.Call) -> list[ir.Statement]:
        """Bind the arguments of a call in the callee's `scope`, and return the statements that evaluate them."""
        passed: dict[str, ast.expr] = dict(zip(parameters, node.args, strict=False))
        duplicates = [keyword for keyword in node.keywords if keyword.arg in passed]
        passed |= {str(keyword.arg): keyword.value for keyword in node.keywords}
        max_positional = len(parameters)
        keyword_names = [argument.arg for argument in scope.function.tree.args.args if argument.arg in parameters]
        unknown = [kw for kw in node.keywords if kw.arg not in (*keyword_names, *scope.function.keyword_only)]
        # Python evaluated the defaults at definition time, so the caller's names do not affect them.
        values = reversed(scope.function.code.__defaults__ or ())
        defaults = dict(zip(reversed(parameters), values, strict=False)) | scope.function.keyword_defaults
        parameters = [*parameters, *scope.function.keyword_only]
        missing = [param for param in parameters if param not in passed and param not in defaults]
        if unknown or duplicates or missing or len(node.args) > max_positional:
            marked = [*parameters[:max_positional], "*", *parameters[max_positional:]]
            shown = marked if scope.function.keyword_only else parameters
            if positional_only := max_positional - len(keyword_names):
                shown = [*shown[:positional_only], "/", *shown[positional_only:]]
            raise self.error("Q210", f"{name} takes the arguments ({', '.join(shown)})", node)
        prelude: list[ir.Statement] = []
        for param in parameters:
            lowered = self.lower(passed[param]) if param in passed else self.lower_default(defaults[param], node)
            binding: Binding
            if isinstance(lowered, StaticValue):
                lowered = self.to_constant(lowered.value) or lowered
            # Pure code writes no state variable, so the parameter can alias the variable.
            can_alias = self.pure and isinstance(lowered, ir.Variable)
            if can_alias or isinstance(lowered, StaticValue | ModelRef | Method | ir.Const | ir.Local):
                binding = lowered
            else:
                binding = self.new_slot(lowered.type)
                prelude.append(ir.Assign(binding, lowered))
                scope.assigned.add(param)
            scope.names[param] = binding
        return prelude

    def lower_default(self, value: Any, node: ast.Call) -> Lowered:
        table = table_literal(value, node)
        return StaticValue(value) if table is None else self.lower(table)

    def assign_name(self, name: str, slot: int, value: ir.Expr, node: ast.AST) -> ir.Statement:
        """Bind `name` to `slot`, extend the slot's type to hold `value`, and return the assignment."""
        kind = self.extend_slot_type(slot, value.type, node)
        self.narrowed.pop(slot, None)
        self.scope.names[name] = slot
        self.scope.assigned.add(name)
        return ir.Assign(slot, self.convert(value, kind, node, "overflow"))


def _is_none_literal(node: ast.expr) -> bool:
    return isinstance(node, ast.Constant) and node.value is None


def _always_returns(statements: list[ast.stmt]) -> bool:
    """Return True if every path through `statements` ends in a `return`."""
    last = statements[-1] if statements else None
    if isinstance(last, ast.If):
        return _always_returns(last.body) and _always_returns(last.orelse)
    if isinstance(last, ast.Match):
        return desugar.is_catch_all(last.cases[-1]) and all(_always_returns(case.body) for case in last.cases)
    return isinstance(last, ast.Return)
