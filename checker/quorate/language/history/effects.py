"""A syntactic estimate of what a statement of a model's method does, including the helpers that it calls.

The estimate need not be exact, because the compiler verifies the erasure that is based on it.
"""

import ast
import enum
from collections.abc import Iterable
from types import FunctionType
from typing import Any

from quorate.language.actions import checkpoint, require, within
from quorate.language.code_analysis.call_graph import CallGraph, function_tree
from quorate.language.declarations import Declaration
from quorate.language.display_hints import DISPLAY_FUNCTIONS
from quorate.language.source.writes import own_write, written_variable

STEP_FUNCTIONS = (require, within, *DISPLAY_FUNCTIONS)


class StepEffect(enum.Flag):
    """The effects of code: it updates history, or it affects the ordinary step with a write, a guard or an assert."""

    NONE = 0
    HISTORY = enum.auto()
    ORDINARY = enum.auto()


def history_variables(model: Any) -> set[str]:
    """Return the names of the history variables of a model class."""
    return {name for name, declared in model._declarations(Declaration).items() if declared._is_history}


def reads_history(model: Any, roots: Iterable[Any]) -> bool:
    """Return True if one of the functions `roots`, or a function that it calls, mentions a model class's history."""
    if not model._has_history:
        return False
    history = history_variables(model)
    nodes = CallGraph(model, is_conservative=True).nodes(roots)
    return any(isinstance(node, ast.Attribute) and node.attr in history for _, node in nodes)


class EffectAnalysis:
    """The effects of the functions of one model class, each computed once."""

    def __init__(self, model: Any) -> None:
        # Methods are rewritten once, in the class that defines them, and subclasses inherit the result.
        self.calls = CallGraph(model, is_conservative=True)
        self.variables: dict[str, Declaration] = {
            name: declared for name, declared in model._declarations(Declaration).items() if declared.is_variable
        }
        # Only proofs need a checkpoint, so it is erased with the history.
        self._effects: dict[object, StepEffect] = {checkpoint: StepEffect.HISTORY}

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
                case ast.Attribute() | ast.Subscript() if own_write(node) is not None:
                    effect |= self._of_write(node) or StepEffect.ORDINARY
                case _:
                    effect |= self._of_write(node)
            if isinstance(node, ast.Call):
                for callee in self.calls.callees(node.func, function):
                    effect |= StepEffect.ORDINARY if callee in STEP_FUNCTIONS else self.of_function(callee)
        return effect

    def _of_write(self, node: ast.AST) -> StepEffect:
        """Return the effect of what `node` modifies, which is none unless it is a part of a state variable."""
        name = written_variable(node)
        if name is None or name not in self.variables:
            return StepEffect.NONE
        return StepEffect.HISTORY if self.variables[name]._is_history else StepEffect.ORDINARY
