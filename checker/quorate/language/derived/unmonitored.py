"""Models without the monitor that `linearizable` adds. It only observes the steps, and no proof can decide it."""

import ast
import copy
from collections.abc import Collection, Iterable
from types import FunctionType
from typing import Any

from quorate.language.code_analysis.call_graph import CallGraph, function_tree
from quorate.language.linearizability import Linearizability
from quorate.language.model import Model, derive_model
from quorate.language.properties.base import Property
from quorate.language.transform.generated_functions import compile_function


def without_monitor(model: Model, lemmas: Iterable[Property] = ()) -> Model:
    """Return a model whose calls of the monitor do nothing, or `model` itself if other code reads the monitor."""
    members: dict[str, Any] = getattr(type(model), "_linearizability_members", {})
    if not members:
        return model
    feeders = frozenset(name for name in members if name.startswith(("invoke_", "return_")))
    overrides: dict[str, Any] = {"_linearizability_members": {}, "_idle_methods": feeders}
    overrides |= {prop.name: None for prop in model._meta.model_properties() if isinstance(prop, Linearizability)}
    for name, member in members.items():
        overrides[name] = _doing_nothing(member) if name in feeders else None
    removed = {name for name in members if overrides[name] is None}
    derived = derive_model(type(model), overrides)(**model._meta.parameters_in_use)
    meta = derived._meta
    conditions = (*meta.model_properties(), *meta.model_lemmas(), *meta.constraints(), *lemmas)
    code = [*(action.body for action in meta.actions), *(part for prop in conditions for part in prop.functions)]
    return derived if removed.isdisjoint(CallGraph(type(derived)).names(code)) else model


def has_monitor(model: Model) -> bool:
    return bool(getattr(type(model), "_linearizability_members", None))


def without_idle_calls(model: Model, function: ast.FunctionDef) -> ast.FunctionDef:
    """Return a function without the statements that only feed an omitted monitor. It is compared, but never run."""
    idle: Collection[str] = getattr(type(model), "_idle_methods", ())
    if not idle:
        return function
    stripped: ast.FunctionDef = _IdleCallRemover(idle).visit(copy.deepcopy(function))
    return stripped


class _IdleCallRemover(ast.NodeTransformer):
    def __init__(self, methods: Collection[str]) -> None:
        self.methods = methods

    def visit_Expr(self, node: ast.Expr) -> ast.stmt | None:
        match node.value:
            case ast.Call(ast.Attribute(_, name)) if name in self.methods:
                return None
        return node

    def visit_If(self, node: ast.If) -> ast.stmt | None:
        self.generic_visit(node)
        return node if node.body or node.orelse else None


def _doing_nothing(method: FunctionType) -> FunctionType:
    tree = copy.copy(function_tree(method))
    assert tree is not None
    tree.body = [ast.copy_location(ast.Pass(), tree.body[0])]
    replacement = compile_function(tree, method, {})
    replacement.__defaults__ = method.__defaults__
    return replacement
