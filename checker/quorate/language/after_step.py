"""The `@after_step` decorator, and the step bodies that end with a call of its methods."""

from __future__ import annotations

import ast
import functools
import itertools
from collections.abc import Callable, Mapping
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.actions import Action, AfterStep
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.declarations import as_declaration
from quorate.language.node_declarations import Node
from quorate.language.processes.declarations import Process
from quorate.language.reserved_names import error_at
from quorate.language.source.writes import written_variable
from quorate.language.transform.modules import GeneratedModule
from quorate.language.types import MapType, ModelFault, NetworkType, NodeType, SetType, Type

STEP_NAME = "written_step_"
"""The name by which a generated body calls the method of its action."""
_NODE_ATTRIBUTE = "__quorate_after_step__"
_STEP_ATTRIBUTE = "__quorate_step__"


def after_step[Body: Callable[..., Any]](*misused: Any, **node: Any) -> Callable[[Body], Body]:
    """Declare a method that ends every step of a node, to record its history: `@after_step(i=Server)`.

    The node is that of a process, the `dst` of the received message, or else the action's first argument of that type.
    An action is refused if it can change a variable that the method uses at another node. An override needs no
    decorator.
    """
    hint = "write @after_step(i=Server) above def record(self, i)"
    declared = [as_declaration(kind) for kind in node.values()]
    if misused or len(declared) != 1 or not isinstance(declared[0], Node):
        raise DeclarationError("Q011", "@after_step needs one node type, passed by keyword", hint)

    def declare(method: Body) -> Body:
        if not isinstance(method, FunctionType) or method.__code__.co_argcount != 2:
            raise DeclarationError("Q011", "@after_step needs a plain method whose only argument is the node", hint)
        vars(method)[_NODE_ATTRIBUTE] = declared[0]
        return method

    return declare


def written_body(body: Callable[..., None]) -> Callable[..., None]:
    """Return the method behind the body of an action, which may be followed by `@after_step` methods."""
    return getattr(body, _STEP_ATTRIBUTE, body)


def with_after_steps(model: Any, actions: tuple[Action, ...]) -> tuple[Action, ...]:
    """Make each step call the `@after_step` methods of its node. An action that is called as a helper does not."""
    members = [member for base in reversed(model._declaring_classes()) for member in vars(base).items()]
    marked = [(name, value) for name, value in members if isinstance(value, FunctionType)]
    nodes = {name: vars(value)[_NODE_ATTRIBUTE] for name, value in marked if _NODE_ATTRIBUTE in vars(value)}
    methods = [_resolve(model, name, node) for name, node in nodes.items() if model._meta.lookup(name) is not None]
    if not methods:
        return actions
    _reject_late_writes(model, methods)
    # Losing or copying a message is a step of the network, not of its receiver.
    skipped = {name for name, fault in model.fault_actions.items() if fault in ("loss", "duplication")}
    return tuple(
        action if action.kind == "init" or action.name in skipped else _followed_by(model, methods, action)
        for action in actions
    )


def history_variables(model: Any) -> dict[str, tuple[str, ...]]:
    """Return the variables that `@after_step` writes, each with those that it only reads, and the `History` ones."""
    variables = model._meta.variables
    history: dict[str, tuple[str, ...]] = {name: () for name in variables if model._declared[name]._is_history}
    model_class: type = type(model)
    for method in dict.fromkeys(method.name for action in model._meta.actions for method in action.after_steps):
        used, written = _uses(model_class, model._meta.lookup(method))
        sources = tuple(name for name in variables if name in used - written)
        history |= {name: sources for name in variables if name in written}
    return history


def _resolve(model: Any, name: str, node: Node) -> AfterStep:
    method = model._meta.lookup(name)
    if not isinstance(method, FunctionType):
        message = f"{name} is an @after_step method in a base class, so it must stay a plain method"
        raise error_at(type(model), "Q011", message, name, "rename it")
    model_class: type = type(model)
    used, written = _uses(model_class, method)
    if "require" in used:
        message = f"{name} runs after a step, so it cannot disable the step with require"
        raise error_at(type(model), "Q011", message, name, "move the require into the actions")
    node_type = model._meta.resolver.type(node)
    watched = [
        variable
        for variable, kind in model._meta.variables.items()
        if variable in used and _mentions(kind, node_type) and not isinstance(kind, NetworkType)
        # A record such as the winner of each term belongs to no node.
        if variable not in written or (isinstance(kind, MapType | SetType) and kind.parts[0] == node_type)
    ]
    return AfterStep(name, node_type, tuple(watched))


def _reject_late_writes(model: Any, methods: list[AfterStep]) -> None:
    """Raise LoadError if a method writes a variable that an earlier one uses, which would then miss the change."""
    model_class: type = type(model)
    uses = {method.name: _uses(model_class, model._meta.lookup(method.name)) for method in methods}
    for earlier, later in itertools.combinations(uses, 2):
        used, _ = uses[earlier]
        _, written = uses[later]
        if missed := [name for name in model._meta.variables if name in used and name in written]:
            message = f"{later} writes {missed[0]} after {earlier} has used it"
            raise error_at(model_class, "Q011", message, later, f"remove its decorator, and call it first in {earlier}")


@functools.lru_cache(maxsize=64)
def _uses(model: type, method: FunctionType) -> tuple[set[str], set[str | None]]:
    """Return the names that a method and its helpers use, and the attributes that they write."""
    calls = CallGraph(model, is_conservative=True)
    return calls.names([method]), {written_variable(node) for _, node in calls.nodes([method])}


def _mentions(kind: Type, node_type: NodeType) -> bool:
    return kind == node_type or any(_mentions(part, node_type) for part in kind.parts)


def _followed_by(model: Any, methods: list[AfterStep], action: Action) -> Action:
    message_count = 0 if action.message is None else 1
    if len(action.arg_names) < message_count or set(action.arg_names[message_count:]) != action.arguments.keys():
        # The compiler reports the signature.
        return action
    bound = tuple(replace(method, node=_acting_node(model, action, method.node_type)) for method in methods)
    calls = tuple(f"self.{method.name}({'.'.join(method.node)})" for method in bound if method.node)
    body = _step_body(action.body, action.arg_names, calls) if calls else action.body
    return replace(action, body=body, after_steps=bound)


def _acting_node(model: Any, action: Action, node_type: NodeType) -> tuple[str, ...]:
    """Return the argument and field that name the node of a step, such as ("m", "dst"), or () if it has none."""
    argument = tuple(name for name in action.arg_names if action.arguments.get(name) == node_type)[:1]
    # A process receives only the messages to its own node.
    if argument and any(isinstance(item, Process) and action.name in item.steps for item in model._declared.values()):
        return argument
    if action.message is not None and all(option.fields.get("dst") == node_type for option in action.message.options):
        return action.arg_names[0], "dst"
    return argument


# The instances of a model share their bodies, and with them what is known about their compilation.
@functools.lru_cache(maxsize=1024)
def _step_body(method: FunctionType, arguments: tuple[str, ...], calls: tuple[str, ...]) -> FunctionType:
    name = method.__name__
    module = GeneratedModule(f"{name} with @after_step", {"__name__": method.__module__})
    signature = ", ".join(("self", *arguments))
    lines = [f"def {name}({signature}):", f"{module.bind(STEP_NAME, method)}({signature})", *calls]
    body: FunctionType = module.execute(ast.parse("\n    ".join(lines)).body)[name]
    body.__doc__ = method.__doc__
    vars(body)[_STEP_ATTRIBUTE] = method
    return body


def reject_unobserved_changes(action: Action, arguments: Mapping[str, Any], view: Any) -> None:
    """Raise ModelFault if a step has changed a watched variable at another node. This is for an action in CPython."""
    for method in action.after_steps:
        node = functools.reduce(getattr, method.node[1:], arguments[method.node[0]]) if method.node else None
        # A lazy view holds only the variables that the step has used.
        for name in filter(view._working.__contains__, method.watched):
            kind = view._meta.variables[name]
            if _differs_elsewhere(kind, view._before[name], view._working[name], method.node_type, node):
                raise ModelFault("exception", method.describe_miss(action.name, name))


def _differs_elsewhere(kind: Type, old: Any, new: Any, node_type: NodeType, node: Any) -> bool:
    match kind:
        case MapType(key_type=key_type) if key_type == node_type:
            return any(old[key] != new[key] for key in key_type.values() if key != node)
        case MapType(key_type=key_type, value_type=inner):
            return any(_differs_elsewhere(inner, old[key], new[key], node_type, node) for key in key_type.values())
        case SetType(element=element) if element == node_type:
            return bool((set(old) ^ set(new)) - {node})
    return bool(old != new)
