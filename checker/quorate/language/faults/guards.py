"""The nodes of a model that faults affect, and the guards that keep them from acting while down or partitioned."""

from __future__ import annotations

import ast
from collections.abc import Collection, Mapping, Sequence

from quorate.data.errors import ParameterError, UsageError, listed, nearest
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.transform import fault_templates as templates
from quorate.language.transform.syntax import conjunction, load, same_code
from quorate.language.types import MapType, NetworkType, NodeType, OptionType, Type, node_types

ENDS = ("src", "dst")


def failing_nodes(example: Model, budgets: Mapping[str, int], kinds: tuple[str, ...]) -> NodeType:
    """The type of the nodes that fail: the one that was named, or else the only one that can be meant."""
    declared = {str(kind.name): kind for kind in node_types(example.types.values())}
    types = {name: kind for name, kind in declared.items() if not kind.is_party}
    if not {"crash", "partition"} & set(budgets):
        return next(iter(types.values()), NodeType(1))
    for name in kinds:
        if name in declared and name not in types:
            what = f"no variable of {type(example).__name__} belongs to {name}"
            hint = f"declare {name.capitalize()} = Node(1), and its state as Map({name.capitalize()}, ...)"
            raise ParameterError(what, hint=hint)
        if name not in types:
            hint = nearest(name, types) or f"it has {listed([*types]) or 'none'}"
            raise ParameterError(f"{type(example).__name__} has no nodes {name}", hint=hint)
    if not kinds and "crash" in budgets:
        _refuse_lone_processes(type(example), types, budgets["crash"])
    possible = list(kinds) or _who_may_fail(example, types)
    if len(possible) != 1:
        fault = next(fault for fault in ("crash", "partition") if fault in budgets)
        whose = " or of ".join(types[name].in_words() for name in possible)
        which = f"may be that of {whose}" if possible else "needs nodes"
        hint = f"write {fault}({possible[0]})={budgets[fault]}" if possible else "declare some: Server = Node(2)"
        raise UsageError(f"a {fault} in {type(example).__name__} {which}", hint=hint)
    if possible[0] not in example.types:
        what = f"the nodes that fail in {type(example).__name__} have no name in its class body"
        raise UsageError(what, hint="declare them there: Server = Node(2)")
    return types[possible[0]]


def _refuse_lone_processes(model: type[Model], types: Mapping[str, NodeType], budget: int) -> None:
    """Refuses a crash where the processes belong to no nodes: people want to crash the processes, not what they
    work on."""
    alone = {name: one for name, one in model._declarations(Process).items() if not one.arguments}
    if alone and len(alone) == len(model._declarations(Process)):
        others = f"; or name who crashes: crash({next(iter(types))})={budget}" if types else ""
        what = f"{listed([*alone])} cannot crash: {'it belongs' if len(alone) == 1 else 'they belong'} to no node"
        raise UsageError(what, hint=f"declare Worker = Node(1), and write @process(w=Worker){others}")


def _who_may_fail(example: Model, types: Mapping[str, NodeType]) -> list[str]:
    """The kinds of nodes that have a process; if there are none, those that take steps and have variables of their
    own, or else those that take steps, or all."""
    resolver, processes = example._resolver, example._declarations(Process).values()
    running = [resolver.type(kind) for process in processes for kind in process.arguments.values()]
    if running:
        return [name for name, kind in types.items() if kind in running]
    kept = {kind.key_type for kind in example.variables.values() if isinstance(kind, MapType)}
    acting = {actor for action in example.actions if (actor := actor_of(action)) is not None}
    found = [name for name, kind in types.items() if kind in acting]
    return [name for name in found if types[name] in kept] or found or list(types)


def actor_of(action: Action) -> NodeType | None:
    """Return the type of the node that takes a step: the addressee of its message, or else its first node argument."""
    if action.kind == "init":
        return None
    addressed = [] if action.message is None else [action.message.fields.get("dst")]
    return next((kind for kind in [*addressed, *action.arguments.values()] if isinstance(kind, NodeType)), None)


class Guards:
    """Writes the conditions under which no fault prevents a step. `node` is the type of the nodes that fail."""

    def __init__(self, example: Model, node: NodeType, faults: Collection[str]) -> None:
        self.node, self.faults = node, faults
        self.has_network = any(isinstance(kind, NetworkType) for kind in example.variables.values())
        self.parties = sum(kind.is_party for kind in node_types(example.types.values()))

    def of(self, action: Action, message: str | None = None) -> list[ast.stmt]:
        """Return the guard of an action. `message` replaces the name that its method gives the received message."""
        names = action.names[action.message is not None :]
        own = [load(name) for name in names if action.arguments.get(name) == self.node]
        if action.message is None:
            return self._without_message(action, own)
        message = message or action.names[0]
        guards = {str(kind.name): self._of_message(message, kind.fields, own) for kind in action.message.options}
        first, *others = guards.values()
        if all(same_code(first, other) for other in others):
            return first
        branches = (
            templates.if_message_is.statements(M=message, MESSAGE=name, GUARD=guard)
            for name, guard in guards.items()
            if guard
        )
        return [statement for branch in branches for statement in branch]

    def _without_message(self, action: Action, own: list[ast.expr]) -> list[ast.stmt]:
        if not self.has_network:
            # without messages, a step of two nodes is their communication
            return self._up(own[:2]) + self._connected(own[:2])
        actor = actor_of(action)
        # a party may take a step that concerns a node that is down
        return [] if actor is not None and actor.is_party else self._up(own[:1])

    def _of_message(self, message: str, fields: Mapping[str, Type], own: list[ast.expr]) -> list[ast.stmt]:
        for end in ENDS:
            if isinstance(kind := fields.get(end), OptionType):
                present = self._of_message(message, {**fields, end: kind.of}, own)
                absent = self._of_message(message, {name: fields[name] for name in fields if name != end}, own)
                if same_code(present, absent):
                    return present
                return templates.if_present.statements(END=load(message, end), PRESENT=present, ABSENT=absent)
        sender, addressee = ([load(message, end)] if fields.get(end) == self.node else [] for end in ENDS)
        receiver = addressee or own[:1]
        guard = self._up(receiver) + self._connected(sender + receiver)
        if "partition" in self.faults and len(sender + receiver) == 1 and self._is_with_party(fields, own):
            for node in sender + addressee:
                guard += templates.on_near_side.statements(NODE=node)
        return guard

    def _up(self, nodes: Sequence[ast.expr]) -> list[ast.stmt]:
        if "crash" not in self.faults or not nodes:
            return []
        return templates.guard.statements(CONDITION=conjunction([templates.is_up.expression(NODE=n) for n in nodes]))

    def _connected(self, nodes: Sequence[ast.expr]) -> list[ast.stmt]:
        if "partition" not in self.faults or len(nodes) < 2:
            return []
        return templates.on_same_side.statements(SENDER=nodes[0], RECEIVER=nodes[1])

    def _is_with_party(self, fields: Mapping[str, Type], own: Sequence[ast.expr]) -> bool:
        """Return True if a message, of which one end is a node, goes from or to a party."""
        others = [kind for end in ENDS if (kind := fields.get(end)) is not None and kind != self.node]
        if others:
            return isinstance(others[0], NodeType) and others[0].is_party
        return not own and self.parties == 1
