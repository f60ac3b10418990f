"""The nodes of a model that faults affect, and the guards that keep them from acting while down or partitioned."""

import ast
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence

from quorate.data.errors import ParameterError, UsageError, did_you_mean, join_names
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.node_declarations import Node
from quorate.language.processes.declarations import Process
from quorate.language.transform import fault_templates as templates
from quorate.language.transform.syntax import conjunction, is_same_code, load
from quorate.language.types import MapType, NetworkType, NodeType, OptionType, Type, node_types

ENDPOINTS = ("src", "dst")
UP_NODES = "__quorate_up_nodes__"
"""The attribute of a guarded method that lists the nodes which its guard requires to be up."""
type AccessPath = tuple[str, ...]
"""A name and the attributes that follow it, such as ("m", "dst")."""


def failing_node_type(example: Model, budgets: Mapping[str, int], requested: tuple[str, ...]) -> NodeType:
    """Return the node type that can crash or be partitioned: the one requested, or else the only eligible one."""
    declared = {str(kind.name): kind for kind in node_types(example._meta.types.values())}
    types = {name: kind for name, kind in declared.items() if not kind.is_party}
    if not {"crash", "partition"} & set(budgets):
        return next(iter(types.values()), NodeType(1))
    for name in requested:
        if name in declared and name not in types:
            message = f"faults cannot affect {name}, which is a Party of {type(example).__name__}"
            hint = f"declare {name.capitalize()} = Node(1), and its state as Map({name.capitalize()}, ...)"
            raise ParameterError(message, hint=hint)
        if name not in types:
            hint = did_you_mean(name, types) or f"it has {join_names([*types]) or 'none'}"
            raise ParameterError(f"{type(example).__name__} has no node type {name}", hint=hint)
    if not requested and "crash" in budgets:
        _reject_nodeless_processes(type(example), types, budgets["crash"])
    candidates = list(requested) or _crashable_node_types(example, types)
    if len(candidates) != 1:
        fault = next(fault for fault in ("crash", "partition") if fault in budgets)
        alternatives = " or ".join(types[name].noun_phrase() for name in candidates)
        problem = f"is ambiguous: it could affect {alternatives}" if candidates else "needs a node type"
        hint = f"write {fault}({candidates[0]})={budgets[fault]}" if candidates else "declare one: Server = Node(2)"
        raise UsageError(f"a {fault} in {type(example).__name__} {problem}", hint=hint)
    if candidates[0] not in example._meta.types:
        message = f"the failing node type of {type(example).__name__} is not named in its class body"
        raise UsageError(message, hint="declare it there: Server = Node(2)")
    _reject_redeclared(example, types[candidates[0]])
    return types[candidates[0]]


def _reject_redeclared(example: Model, failing: NodeType) -> None:
    """Raise UsageError if inherited variables or actions use another node type with the name of the failing one."""
    kinds = [
        *example._meta.variables.values(),
        *(kind for action in example._meta.actions for kind in action.arg_types.values()),
    ]
    for kind in kinds:  # the list grows
        kinds += kind.parts
    if any(isinstance(kind, NodeType) and kind.name == failing.name and kind != failing for kind in kinds):
        message = f"{type(example).__name__} redeclares {failing.name}, so faults would miss the inherited nodes"
        raise UsageError(message, hint="keep the inherited type, and set its size with a parameter")


def _reject_nodeless_processes(model: type[Model], types: Mapping[str, NodeType], budget: int) -> None:
    """Raise UsageError if a model has processes but none runs on a node, because users mean to crash the processes, not
    the data that they work on."""
    lone = {name: process for name, process in model._declarations(Process).items() if not process.arguments}
    if lone and len(lone) == len(model._declarations(Process)):
        alternative = f"; or name the node type: crash({next(iter(types))})={budget}" if types else ""
        message = f"{join_names([*lone])} cannot crash: {'it belongs' if len(lone) == 1 else 'they belong'} to no node"
        raise UsageError(message, hint=f"declare Worker = Node(1), and write @process(w=Worker){alternative}")


def _crashable_node_types(example: Model, types: Mapping[str, NodeType]) -> list[str]:
    """Return the node types that may fail. Prefer types that run a process, then those that take steps and index a
    variable, then those that take steps, and otherwise return all."""
    resolver, processes = example._resolver, example._declarations(Process).values()
    process_types = [resolver.type(kind) for process in processes for kind in process.arguments.values()]
    if process_types:
        return [name for name, kind in types.items() if kind in process_types]
    stateful = {kind.key_type for kind in example._meta.variables.values() if isinstance(kind, MapType)}
    actors = {actor for action in example._meta.actions if (actor := actor_type(action)) is not None}
    active = [name for name, kind in types.items() if kind in actors]
    # Version 1.3 chose among the types that had a name then, and baselines record its choice.
    unnamed = [name for name, declared in example._declarations(Node).items() if declared.keeps_default_names]
    active = [name for name in active if name not in unnamed] or active
    return [name for name in active if types[name] in stateful] or active or list(types)


def actor_type(action: Action) -> NodeType | None:
    """Return the type of the node that takes a step: the addressee of its message, or else its first node argument."""
    if action.kind == "init":
        return None
    addressed = [] if action.message is None else [action.message.fields.get("dst")]
    return _first_node_type([*addressed, *action.arguments.values()])


def _first_node_type(kinds: Sequence[Type | None]) -> NodeType | None:
    return next((kind for kind in kinds if isinstance(kind, NodeType)), None)


def is_party(actor: NodeType | None) -> bool:
    """Return True for an actor that no crash stops, even in a step that concerns a node that is down."""
    return actor is not None and actor.is_party


class FaultGuards:
    """A generator of the guards that disable a step while a node of type `node_type` is down or partitioned."""

    def __init__(self, example: Model, node_type: NodeType, faults: Collection[str]) -> None:
        self.node_type, self.faults = node_type, faults
        self.up_nodes: dict[str, set[AccessPath]] = defaultdict(set)
        self.has_network = any(isinstance(kind, NetworkType) for kind in example._meta.variables.values())
        self.party_count = sum(kind.is_party for kind in node_types(example._meta.types.values()))

    def for_action(self, action: Action, message: str | None = None) -> list[ast.stmt]:
        """Return the guard of an action. `message` overrides the parameter name of the received message."""
        names = action.arg_names[action.message is not None :]
        nodes: list[AccessPath] = [(name,) for name in names if action.arguments.get(name) == self.node_type]
        if action.message is None:
            return self._non_receive_guard(action, nodes)
        message = message or action.arg_names[0]
        guards = {
            str(kind.name): self._receive_guard(message, kind.fields, action, nodes) for kind in action.message.options
        }
        first, *others = guards.values()
        if all(is_same_code(first, other) for other in others):
            return first
        branches = (
            templates.guard_by_type.statements(M=message, MESSAGE=name, GUARD=guard)
            for name, guard in guards.items()
            if guard
        )
        return [statement for branch in branches for statement in branch]

    def _non_receive_guard(self, action: Action, node_args: list[AccessPath]) -> list[ast.stmt]:
        # In a model without a network, a step of two nodes represents their communication.
        nodes = node_args[:1] if self.has_network else node_args[:2]
        up = [] if is_party(actor_type(action)) else self._require_up(action, nodes)
        return up + self._require_connected(nodes)

    def _receive_guard(
        self, message: str, fields: Mapping[str, Type], action: Action, node_args: list[AccessPath]
    ) -> list[ast.stmt]:
        for end in ENDPOINTS:
            if isinstance(kind := fields.get(end), OptionType):
                present = self._receive_guard(message, {**fields, end: kind.of}, action, node_args)
                others = {name: fields[name] for name in fields if name != end}
                absent = self._receive_guard(message, others, action, node_args)
                if is_same_code(present, absent):
                    return present
                return templates.guard_by_presence.statements(END=load(message, end), PRESENT=present, ABSENT=absent)
        sender, addressee = ([(message, end)] if fields.get(end) == self.node_type else [] for end in ENDPOINTS)
        receiver = addressee or node_args[:1]
        actor = _first_node_type([fields.get("dst"), *action.arguments.values()])
        guard = [] if is_party(actor) else self._require_up(action, receiver)
        guard += self._require_connected(sender + receiver)
        if "partition" in self.faults and len(sender + receiver) == 1 and self._involves_party(fields, node_args):
            for node in sender + addressee:
                guard += templates.require_party_reachable.statements(NODE=load(*node))
        return guard

    def _require_up(self, action: Action, nodes: Sequence[AccessPath]) -> list[ast.stmt]:
        if "crash" not in self.faults or not nodes:
            return []
        self.up_nodes[action.name].update(nodes)
        tests = [templates.is_up.expression(NODE=load(*node)) for node in nodes]
        return templates.guard.statements(CONDITION=conjunction(tests))

    def _require_connected(self, nodes: Sequence[AccessPath]) -> list[ast.stmt]:
        if "partition" not in self.faults or len(nodes) < 2:
            return []
        return templates.require_same_side.statements(SENDER=load(*nodes[0]), RECEIVER=load(*nodes[1]))

    def _involves_party(self, fields: Mapping[str, Type], node_args: Sequence[AccessPath]) -> bool:
        """Return True if a message travels between a node that can fail and a singleton `Party`."""
        others = [kind for end in ENDPOINTS if (kind := fields.get(end)) is not None and kind != self.node_type]
        if others:
            return isinstance(others[0], NodeType) and others[0].is_party
        return not node_args and self.party_count == 1
