"""A syntactic estimate of what a statement of a model's method does, including the helpers that it calls.

The estimate need not be exact, because the compiler verifies the erasure that is based on it.
"""

from __future__ import annotations

import ast
import enum
from collections.abc import Iterable, Iterator
from types import FunctionType
from typing import Any

from quorate.language.actions import ActionDeclaration, require, within
from quorate.language.declarations import Declaration
from quorate.language.display_hints import DISPLAY_FUNCTIONS
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import find_function_def
from quorate.language.transform.generated_functions import generated_tree

STEP_FUNCTIONS = (require, within, *DISPLAY_FUNCTIONS)


class StepEffect(enum.Flag):
    """The effects of code: it updates history, or it affects the ordinary step with a write, a guard or an assert."""

    NONE = 0
    HISTORY = enum.auto()
    ORDINARY = enum.auto()


def method_function(member: Any) -> FunctionType | None:
    """Return the function behind a class attribute, or None if there is none."""
    match member:
        case ActionDeclaration():
            member = member.body
        case Property():
            member = member.predicate
        case staticmethod():
            member = member.__func__
        case property():
            member = member.fget
    return member if isinstance(member, FunctionType) else None


def function_tree(function: FunctionType) -> ast.FunctionDef | None:
    """Return a function's syntax tree, or None if its source is unavailable."""
    return generated_tree(function) or find_function_def(function)


def history_variables(model: Any) -> set[str]:
    """Return the names of the history variables of a model class."""
    return {name for name, declared in model._declarations(Declaration).items() if declared._is_history}


def reads_history(model: Any, roots: Iterable[Any]) -> bool:
    """Return True if one of the functions `roots`, or a function that it calls, mentions a model class's history."""
    if not model._has_history:
        return False
    history = history_variables(model)
    return any(isinstance(node, ast.Attribute) and node.attr in history for _, node in reachable_nodes(model, roots))


def written_variable(node: ast.AST) -> str | None:
    """Return the attribute, such as `log` in `self.log[i].append(e)`, that an assignment target or a call modifies."""
    match node:
        case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store()):
            target: ast.expr = node
        case ast.Expr(ast.Call(ast.Attribute(owner))) | ast.Call(ast.Attribute(owner, "pop")):
            target = owner
        case _:
            return None
    while isinstance(target, ast.Attribute | ast.Subscript):
        if isinstance(target, ast.Attribute) and isinstance(target.value, ast.Name):
            return target.attr
        target = target.value
    return None


def reachable_nodes(model: Any, roots: Iterable[Any]) -> Iterator[tuple[FunctionType, ast.AST]]:
    """Yield each syntax node of the functions `roots` and of those that they may call, paired with its function."""
    analysis = EffectAnalysis(model)
    functions = [function for function in roots if isinstance(function, FunctionType)]
    for function in functions:  # the list grows
        tree = function_tree(function)
        for node in () if tree is None else ast.walk(tree):
            yield function, node
            if isinstance(node, ast.Attribute | ast.Name):
                functions += [callee for callee in analysis.callees(node, function) if callee not in functions]


class EffectAnalysis:
    """The effects of the functions of one model class, each computed once."""

    def __init__(self, model: Any) -> None:
        self.classes: list[type] = model._declaring_classes()
        self.variables: dict[str, Declaration] = {
            name: declared for name, declared in model._declarations(Declaration).items() if declared.is_variable
        }
        self._effects: dict[FunctionType, StepEffect] = {}

    def of_function(self, function: FunctionType) -> StepEffect:
        if function not in self._effects:
            # The placeholder ends recursion. An override that calls `super()` reaches itself by name.
            self._effects[function] = StepEffect.NONE
            tree = function_tree(function)
            for statement in [] if tree is None else tree.body:
                self._effects[function] |= self.of_node(statement, function)
        return self._effects[function]

    def of_node(self, root: ast.AST, function: FunctionType) -> StepEffect:
        """Return the effects of a statement or expression in `function`."""
        effect = StepEffect.NONE
        for node in ast.walk(root):
            match node:
                case ast.Assert():
                    effect |= StepEffect.ORDINARY
                case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store()):
                    effect |= self._of_write(node) or StepEffect.ORDINARY
                case _:
                    effect |= self._of_write(node)
            if isinstance(node, ast.Call):
                for callee in self.callees(node.func, function):
                    effect |= StepEffect.ORDINARY if callee in STEP_FUNCTIONS else self.of_function(callee)
        return effect

    def _of_write(self, node: ast.AST) -> StepEffect:
        """Return the effect of what `node` modifies, which is none unless it is a part of a state variable."""
        name = written_variable(node)
        if name is None or name not in self.variables:
            return StepEffect.NONE
        return StepEffect.HISTORY if self.variables[name]._is_history else StepEffect.ORDINARY

    def callees(self, callee: ast.expr, caller: FunctionType) -> list[FunctionType]:
        """Return the functions that a call may run: a global, or any definition of a method with that name."""
        match callee:
            case ast.Name(name):
                members = [_global_value(caller, name)]
            case ast.Attribute(ast.Name(owner), name) if (value := _global_value(caller, owner)) is not None:
                members = [getattr(value, name, None)]
            case ast.Attribute(ast.Name() | ast.Call(ast.Name("super")), name):
                members = [vars(base).get(name) for base in self.classes]
            case _:
                members = []
        return [function for member in members if (function := method_function(member)) is not None]


def _global_value(function: FunctionType, name: str) -> Any:
    """Return the value of a global or closure variable of `function`, or None if it has none yet."""
    code = function.__code__
    if name in code.co_freevars:
        try:
            return (function.__closure__ or ())[code.co_freevars.index(name)].cell_contents
        except ValueError:
            return None
    return None if name in (*code.co_varnames, *code.co_cellvars) else function.__globals__.get(name)
