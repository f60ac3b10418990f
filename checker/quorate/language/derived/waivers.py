"""Models without some of their rules. A rule is a property, or the assertions of methods that share a message."""

import ast
import copy
from collections.abc import Collection, Iterator
from types import FunctionType
from typing import Any

from quorate.data.lenient_parsing import normalize_if_identifier
from quorate.language.code_analysis.call_graph import function_tree
from quorate.language.code_analysis.members import method_function
from quorate.language.model import Model, derive_model, user_classes
from quorate.language.processes.declarations import Process
from quorate.language.properties.base import Property
from quorate.language.transform.generated_functions import compile_function


def rule_names(model: type[Model]) -> set[str]:
    """Return the names of the rules that `without_rules` can remove."""
    trees = (tree for owner in user_classes(model) for _, _, tree in _methods(owner))
    messages = {_message(node) for tree in trees for node in ast.walk(tree)}
    return {*filter(None, messages), *(prop.name for prop in model._meta.model_properties())}


def without_rules(model: type[Model], rules: Collection[str]) -> type[Model]:
    """Return a subclass that does not check the named rules, or `model` itself if it has none of them."""
    if not rules or rule_names(model).isdisjoint(rules):
        return model
    # A subclass of each owner precedes it in the MRO, where the `super()` of an override finds the replacements.
    layers = [
        type(owner.__name__, (owner,), {"__module__": owner.__module__, **members})
        for owner in user_classes(model)
        if owner is not model and (members := dict(_replacements(owner, rules)))
    ]
    derived = derive_model(model, {**dict(_replacements(model, rules)), "_waived_rules": frozenset(rules)})
    # The layers declare nothing, so they are added after the checks for several bases.
    derived.__bases__ = (model, *layers)
    return derived


def _methods(owner: type) -> Iterator[tuple[str, FunctionType, ast.FunctionDef]]:
    for name, member in vars(owner).items():
        function = None if isinstance(member, Property) else method_function(member)
        if isinstance(function, FunctionType) and (tree := function_tree(function)) is not None:
            yield name, function, tree


def _replacements(owner: type, rules: Collection[str]) -> Iterator[tuple[str, Any]]:
    """Yield the methods of a class that assert one of the rules, with assertions that always pass."""
    for name, function, tree in _methods(owner):
        if any(_message(node) in rules for node in ast.walk(tree)):
            stripped = _AssertionWaiver(rules).visit(copy.deepcopy(tree))
            stripped.decorator_list = []
            # It shares the original's `__class__` cell, so its own `super()` skips the original.
            replacement = compile_function(stripped, function, {})
            replacement.__defaults__ = function.__defaults__
            yield name, _declared_like(owner, name, replacement)


def _declared_like(owner: type, name: str, function: FunctionType) -> Any:
    """Return a function as the kind of member that it replaces."""
    member = vars(owner)[name]
    if isinstance(member, staticmethod | classmethod | property):
        return type(member)(function)
    # A plain method may not replace the step of a process.
    is_step = any(name in process.steps for process in vars(owner).values() if isinstance(process, Process))
    return member.overridden_by(function) if is_step else function


class _AssertionWaiver(ast.NodeTransformer):
    def __init__(self, rules: Collection[str]) -> None:
        self.rules = rules

    def visit_Assert(self, node: ast.Assert) -> ast.stmt:
        if _message(node) in self.rules:
            # The condition is still compiled and evaluated, so that its errors are not waived with it.
            node.test = ast.copy_location(ast.BoolOp(ast.Or(), [node.test, ast.Constant(True)]), node.test)
        return node


def _message(node: ast.AST) -> str | None:
    match node:
        case ast.Assert(msg=ast.Constant(str(message))):
            return normalize_if_identifier(message)
    return None
