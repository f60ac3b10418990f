"""Dead-cell rules, and the sweeps that apply them at the end of actions."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from quorate.analyses.reduce.dead_cells.places import Place, places_read, places_written
from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, map_children, read_set, walk_ir
from quorate.language.types import SetType, Type

KEY = 0
"""The local slot in which a rule's condition finds the message or the map key of a cell."""


@dataclass(frozen=True)
class Rule:
    """The claim that a cell of `place` is dead in every state in which `condition` holds for its key.

    `key` is the message type or the map's key type, or None for a whole variable. A dead message is removed, and any
    other dead cell is set to the constant `reset`. `locals` has the types of the slots of both expressions.
    """

    place: Place
    key: Type | None
    condition: ir.Expr
    reset: ir.Expr | None
    locals: tuple[Type, ...]


def renumber_slots(node: Any, new_slot: Callable[[int], int]) -> Any:
    """Copy an IR tree with other slots for its locals."""
    if not isinstance(node, tuple) and type(node).__module__ != ir.__name__:
        return node
    copy = map_children(node, lambda child: renumber_slots(child, new_slot)) if child_nodes(node) else node
    return replace(copy, slot=new_slot(node.slot)) if hasattr(node, "slot") else copy


def free_slots(node: Any) -> set[int]:
    """Return the slots that an IR tree reads outside the loop or block expression that binds them."""
    if isinstance(node, ir.Local):
        return {node.slot}
    free: set[int] = set().union(*map(free_slots, child_nodes(node)))
    match node:
        case ir.Fold(loops=loops):
            return free - {loop.slot for loop in loops} - {let.slot for loop in loops for let in loop.lets}
        case ir.For(slot):
            return free - {slot}
        case ir.Do(_, body):
            return free - {child.slot for child in walk_ir(body) if isinstance(child, ir.Assign)}
    return free


def sweep_statement(system: ir.System, rule: Rule, first_slot: int) -> ir.Statement:
    """Return the statement that resets all dead cells of a rule. Its locals start at `first_slot`."""
    index, option = rule.place
    kind: Any = system.variables[index][1]
    is_dead, reset = renumber_slots((rule.condition, rule.reset), lambda slot: first_slot + slot)
    if rule.key is None:
        return ir.Branch(is_dead, (ir.Store(ir.Target(kind, index, ()), reset),), ())
    key = ir.Local(rule.key, first_slot + KEY)
    label = 1 + max((node.label for node in walk_ir(is_dead) if isinstance(node, ir.For | ir.Block)), default=0)
    if option is None:
        store = ir.Store(ir.Target(kind.value_type, index, ((key, 0),)), reset)
        return ir.For(key.slot, ir.AllOf(rule.key), (ir.Branch(is_dead, (store,), ()),), label)
    messages = ir.Elements(rule.key, ir.Variable(kind, index), option)
    discard = ir.Update(ir.Target(kind, index, ()), "discard", (ir.Convert(kind.element, key, ir.NO_SITE),), ir.NO_SITE)
    if index not in read_set(is_dead):
        return ir.For(key.slot, messages, (ir.Branch(is_dead, (discard,), ()),), label)
    # The symmetry check rejects a loop that reads the network that it changes, so collect the dead messages first.
    dead = ir.Fold(SetType(rule.key), "set", (ir.Loop(key.slot, messages, (), (is_dead,)),), key, None, ir.NO_SITE)
    return ir.For(key.slot, ir.Elements(rule.key, dead), (discard,), label)


def append_sweeps(system: ir.System, rules: Sequence[Rule]) -> ir.System:
    """Return the system in which each action ends with the sweep of every rule whose cells it may write or kill."""
    actions = []
    for action in system.actions:
        written, body, slots = places_written(system, action), action.body, action.locals
        for rule in rules:
            if written & {rule.place, *places_read(system, rule.condition)}:
                written.add(rule.place)
                body, slots = (*body, sweep_statement(system, rule, len(slots))), slots + rule.locals
        actions.append(replace(action, body=body, locals=slots))
    return replace(system, actions=tuple(actions))
