"""The steps that lose messages, and the test of whether they can matter."""

from collections.abc import Collection, Mapping
from dataclasses import replace

from quorate.compiler import ir
from quorate.compiler.ir_walk import read_set
from quorate.language.fair_loss import fair_loss_networks
from quorate.language.types import NetworkType, Type, loss_actions


def lower_loss_actions(variables: Mapping[str, Type]) -> list[ir.ActionIR]:
    """Return the actions that drop a message from a lossy network, one for each type of message."""
    actions = []
    for step, name in loss_actions(variables).items():
        kind = variables[name]
        assert isinstance(kind, NetworkType)
        index = list(variables).index(name)
        for option, message in enumerate(kind.messages):
            choice = ir.Choice("m", 0, ir.Elements(message, ir.Variable(kind.contents, index), option))
            lost = ir.Convert(kind.union, ir.Local(message, 0), ir.NO_SITE)
            discard = ir.Update(ir.Target(kind.contents, index, ()), "discard", (lost,), ir.NO_SITE)
            # Receiving is enough to remove a message from a bag or a queue.
            body = (discard,) if kind.form == "set" and not kind.is_loss_idle else ()
            actions.append(ir.ActionIR(step, (choice,), index, body, (message,)))
    return actions


def with_idle_losses(system: ir.System, variables: Mapping[str, Type]) -> ir.System:
    """Return a system in which the loss steps of default networks change nothing."""
    losses = loss_actions(fair_loss_networks(variables))
    actions = (replace(action, body=()) if action.name in losses else action for action in system.actions)
    return replace(system, actions=tuple(actions))


def reads_networks(system: ir.System, names: Collection[str]) -> bool:
    """Return True if some code depends on these networks other than by receiving a message.

    Otherwise a state with more messages can take every step of one with fewer, so losses reach no other values.
    """
    parts: list[object] = [system.properties, system.constraints, system.temporal]
    for action in system.actions:
        choices = action.choices if action.receives is None else action.choices[1:]
        parts += choices, action.body
    return any(system.variables[index][0] in names for index in read_set(tuple(parts)))
