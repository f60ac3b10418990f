"""The `@after_step` decorator, and the step bodies that end with a call of its methods."""

import ast
import functools
import itertools
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.actions import WRITTEN_BODY, Action, ActionDeclaration, AfterStep
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.code_analysis.members import method_function
from quorate.language.declarations import Declaration, as_declaration
from quorate.language.node_declarations import Node
from quorate.language.processes.declarations import Process
from quorate.language.reserved_names import error_at
from quorate.language.source.locations import is_generated_path
from quorate.language.source.writes import own_write, root_name, written_variable
from quorate.language.timers import timer_variables
from quorate.language.transform.modules import GeneratedModule
from quorate.language.types import MapType, MessageType, ModelFault, NetworkType, NodeType, SetType, Type, loss_actions

STEP_NAME = "written_step_"
"""The name by which a generated body calls the method of its action."""
_NODE_ATTRIBUTE = "__quorate_after_step__"


def after_step[Body: Callable[..., Any]](*misused: Any, **node: Any) -> Callable[[Body], Body]:
    """Declare a method that ends every step of a node, to record its history: `@after_step(i=Server)`.

    The node is that of a process, the `dst` of the received message, or else the action's first argument of that type.
    An action is refused if it can change a variable that the method uses at another node. After a step without a node
    that writes what the method reads, the method runs for every node. An override needs no decorator.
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


def with_after_steps(model: Any, actions: tuple[Action, ...]) -> tuple[Action, ...]:
    """Make each step call the `@after_step` methods of its node. An action that is called as a helper does not."""
    methods = [_resolve(model, name, node) for name, node in _declared_methods(type(model)).items()]
    if not methods:
        return actions
    _reject_late_writes(model, methods)
    return tuple(action if action.kind == "init" else _followed_by(model, methods, action) for action in actions)


def _declared_methods(model: Any) -> dict[str, Node]:
    """Return the names of the `@after_step` methods of a model class, each with its node type."""
    members = [member for base in reversed(model._declaring_classes()) for member in vars(base).items()]
    marked = [(name, value) for name, value in members if isinstance(value, FunctionType)]
    nodes = {name: vars(value)[_NODE_ATTRIBUTE] for name, value in marked if _NODE_ATTRIBUTE in vars(value)}
    return {name: node for name, node in nodes.items() if model._meta.lookup(name) is not None}


def surviving_records(model: Any, variables: Iterable[str]) -> frozenset[str]:
    """Return the `variables` of a model class that have no `durable=`, and that only `@after_step` methods write.

    Raises LoadError if an action reads one, because it may then be the node's memory as well as a record.
    """
    methods = _declared_methods(model)
    if not methods:
        return frozenset()
    recording = list(CallGraph(model, is_conservative=True).nodes(map(model._meta.lookup, methods)))
    mentioned = {node.attr for _, node in recording if isinstance(node, ast.Attribute)}
    records = set[str]()
    for name in mentioned.intersection(variables) - timer_variables(model).keys():
        declared = model._meta.lookup(name)
        is_explicit = declared._declares_durable or declared._may_be_durable
        if not is_explicit and any(_may_write(node, name, function) for function, node in recording):
            records.add(name)
    read = set[str]()
    for name, action in model._declarations(ActionDeclaration).items() if records else ():
        # The code that faults and scenarios add is not the protocol's.
        bodies = filter(None, (method_function(vars(base).get(name)) for base in model.__mro__))
        written = [body for body in bodies if not is_generated_path(body.__code__.co_filename)]
        own = [node for function, node in CallGraph(model).nodes(written[:1]) if function.__name__ not in methods]
        used = {node.attr for node in own if isinstance(node, ast.Attribute)}
        if action.kind == "init":
            # The methods may only read what `@init` has set, unless they write it by name.
            read |= used - {written_variable(node) for _, node in recording}
        else:
            records -= set(map(written_variable, own))
            read |= used
    if name := min(records & read, default=""):
        message = f"an action uses {name}, which @after_step may write, so a crash needs its durable="
        raise error_at(model, "Q620", message, name, "write durable=True to keep it, or durable=False to reset it")
    return frozenset(records)


def _may_write(node: ast.AST, variable: str, function: FunctionType) -> bool:
    """Return True if a node writes a variable, or may do so through an alias or a function such as `heappush`."""
    match node:
        case ast.Expr(ast.Call(ast.Name(), arguments)):
            return any(getattr(part, "attr", "") == variable for value in arguments for part in ast.walk(value))
    write = own_write(node)
    root = None if write is None else root_name(write.place)
    return written_variable(node) == variable or (root is not None and root.id not in function.__code__.co_varnames[:1])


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
    lossy = _reads(model_class, method).intersection(loss_actions(model._meta.variables).values())
    # The other modes add losses only to a network that no code reads.
    if lossy and model._loss_mode == "declared":
        message = f"{name} reads {min(lossy)}, but cannot run after the step that loss=True adds"
        raise error_at(model_class, "Q620", message, name, "remove loss=True, and drop messages in a @receive handler")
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


@functools.lru_cache(maxsize=64)
def _reads(model: Any, method: FunctionType) -> set[str]:
    """Return the variables that a method reads. `self.x[i] = 0` and `self.x[i].add(j)` do not read x, but `+=` does."""
    nodes = [node for _, node in CallGraph(model, is_conservative=True).nodes([method])]
    updated = {node.target for node in nodes if isinstance(node, ast.AugAssign)}
    targets = {root_name(write.place) for node in nodes if node not in updated and (write := own_write(node))}
    owners = {node for node in nodes if isinstance(node, ast.Name)} - targets
    # History counts even where it is omitted, so that the ordinary step is the same with and without it.
    variables = model._declarations(Declaration)
    return {
        node.attr
        for node in nodes
        if isinstance(node, ast.Attribute) and node.value in owners and node.attr in variables
    }


def _mentions(kind: Type, node_type: NodeType) -> bool:
    return kind == node_type or any(_mentions(part, node_type) for part in kind.parts)


def _followed_by(model: Any, methods: list[AfterStep], action: Action) -> Action:
    message_count = 0 if action.message is None else 1
    if len(action.arg_names) < message_count or set(action.arg_names[message_count:]) != action.arguments.keys():
        # The compiler reports the signature.
        return action
    bound = []
    # The bodies that have run so far: a method also sees the writes of the earlier ones.
    bodies = [action.body]
    for method in methods:
        node = _acting_node(model, action, method)
        seen = replace(method, node=node) if node else _without_node(model, action, method, bodies)
        bodies += [model._meta.lookup(method.name)] if node or seen.runs_for_all else []
        bound.append(seen)
    calls = after_step_calls(bound)
    body = _step_body(action.body, action.arg_names, calls) if calls else action.body
    return replace(action, body=body, after_steps=tuple(bound))


def after_step_calls(methods: Iterable[AfterStep]) -> tuple[str, ...]:
    """Return the source of the statements that run the `@after_step` methods of one action."""
    calls = []
    for method in methods:
        if method.runs_for_all:
            calls.append(f"for node_ in self.{method.node_type.name}: self.{method.name}(node_)")
        elif method.node:
            calls.append(f"self.{method.name}({'.'.join(method.node)})")
    return tuple(calls)


def _without_node(model: Any, action: Action, method: AfterStep, bodies: list[Any]) -> AfterStep:
    """Return a method as a step without its node sees it. It runs if one of `bodies` writes what it reads."""
    model_class: Any = type(model)
    reads = _reads(model_class, model._meta.lookup(method.name))
    writes = {written_variable(node) for _, node in CallGraph(model_class).nodes(bodies)}
    for name, kind in model._meta.variables.items():
        if isinstance(kind, NetworkType) and kind.form != "set" and set(kind.messages) & set(_messages(action)):
            writes.add(name)
    if reads & writes and model._meta.types.get(method.node_type.name) == method.node_type:
        return replace(method, watched=(), runs_for_all=True)
    # Syntax can miss a write, which is then refused like one at another node.
    return replace(method, watched=tuple(name for name in model._meta.variables if name in {*method.watched, *reads}))


def _messages(action: Action) -> tuple[MessageType, ...]:
    return () if action.message is None else action.message.options


def _acting_node(model: Any, action: Action, method: AfterStep) -> tuple[str, ...]:
    """Return the argument and field that name the node of a step, such as ("m", "dst"), or () if it has none.

    Raises LoadError for a handler whose message may name its receiver in another way.
    """
    node_type, messages = method.node_type, _messages(action)
    # Losing or copying a message is a step of the network, not of its receiver.
    if model.fault_actions.get(action.name) in ("loss", "duplication"):
        return ()
    argument = tuple(name for name in action.arg_names if action.arguments.get(name) == node_type)[:1]
    # A process receives only the messages to its own node.
    if argument and any(isinstance(item, Process) and action.name in item.steps for item in model._declared.values()):
        return argument
    if messages and all(message.fields.get("dst") == node_type for message in messages):
        return action.arg_names[0], "dst"
    has_other_node = any(isinstance(kind, NodeType) for kind in action.arguments.values())
    for message in () if argument else messages:
        receiver = message.fields.get("dst", None if has_other_node else message)
        if receiver is not None and _mentions(receiver, node_type):
            problem = f"{method.name} would miss {action.name}, because {message.name} has no dst={node_type.name}"
            hint = "call the receiver's field dst, or give the handler an argument for its node, which may be a Party"
            raise error_at(type(model), "Q620", problem, action.name, hint)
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
    vars(body)[WRITTEN_BODY] = method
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
            return any(old[key] != new[key] for key in new._written_keys() if key != node)
        case MapType(value_type=inner):
            return any(_differs_elsewhere(inner, old[key], new[key], node_type, node) for key in new._written_keys())
        case SetType(element=element) if element == node_type:
            return bool((set(old) ^ set(new)) - {node})
    return bool(old != new)
