"""Rejection of a method that looks like an override of the step that `Network(loss=True)` adds."""

from collections.abc import Iterator
from types import FunctionType
from typing import Any

from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.code_analysis.members import method_function
from quorate.language.code_analysis.overrides import LIST_ATTRIBUTES
from quorate.language.properties.base import Property
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.reserved_names import error_at
from quorate.language.types import loss_actions


def check_loss_overrides(model: Any) -> None:
    """Raise LoadError if an action, or a method that the model never calls, has the name of a message-loss step."""
    for step, network in loss_actions(model._meta.variables).items():
        member = model._meta.lookup(step)
        if isinstance(member, ActionDeclaration):
            message = f"the action {step} has the name of the step that loses a message"
            raise error_at(type(model), "Q007", message, step, "rename the action")
        if isinstance(member, FunctionType) and not _is_used(model, step):
            message = f"{step} has no effect: the step that loss=True adds cannot be overridden"
            hint = f"declare {network} without loss=True, and drop messages in a @receive handler"
            raise error_at(type(model), "Q007", message, step, hint)


def _is_used(model: Any, name: str) -> bool:
    """Return True if another member of the model may call the method `name`, or a declaration refers to it."""
    classes = model._declaring_classes()
    members = [member for owner in classes for key, member in vars(owner).items() if key != name]
    members += (entry for owner in classes for entry in _listed_declarations(owner))
    roots = [function for member in members for function in _functions(member)]
    definitions = [vars(owner)[name] for owner in classes if name in vars(owner)]
    return any(root in definitions for root in roots) or name in CallGraph(model, is_conservative=True).names(roots)


def _listed_declarations(owner: type) -> Iterator[Any]:
    for attribute in LIST_ATTRIBUTES:
        if isinstance(entries := vars(owner).get(attribute), list | tuple):
            yield from entries


def _functions(member: Any) -> tuple[Any, ...]:
    match member:
        case Property():
            return member.functions
        case FairnessSpec():
            return (member.where,)
    return (method_function(member),)
