"""The comparison of two steps by the messages that they send, without the contents of the network.

A default network can have millions of possible messages. If a step only adds to it, its contents do not matter.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from quorate.analyses.suite.edits.shared_state import InstancePair, OtherTypesError
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.losses import reads_networks
from quorate.language.fair_loss import default_networks
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.types import MessageType, Type
from quorate.smt.terms import BoolTerm, and_, implies, or_
from quorate.smt.type_encodings import encoder_for
from quorate.smt.values import Value


@dataclass(frozen=True)
class SymbolicSend:
    """A message that is in a network after a step, if the `condition` holds."""

    network: str
    type: Type
    value: Value
    condition: BoolTerm


def sent_expression(node: object) -> ir.Expr | None:
    """Return the message of a statement that sends one of a known type."""
    match node:
        case ir.Update(operator="add", arguments=[ir.Convert(value=message)]) if isinstance(message.type, MessageType):
            return message
    return None


def append_only_networks(model: Model, system: ir.System, action: ir.ActionIR) -> set[str]:
    """Return the default networks without a capacity that an action uses only to send and receive."""
    writes = (node for node in walk_ir(action.body) if isinstance(node, ir.Store | ir.Update))
    edited = {system.variables[node.target.variable][0] for node in writes if sent_expression(node) is None}
    return {
        name
        for name in default_networks(model._meta.variables).keys() - edited
        if isinstance(declared := model._declared[name], Network) and declared.capacity is None
        if not reads_networks(replace(system, actions=(action,)), [name])
    }


def with_any_message(action: ir.ActionIR) -> ir.ActionIR:
    """Make a handler take any message of its type as an ordinary argument."""
    message, *others = action.choices
    return replace(action, receives=None, choices=(replace(message, domain=ir.AllOf(message.domain.type)), *others))


def known_messages(pair: InstancePair, sent: Sequence[SymbolicSend], *, is_old: bool) -> list[SymbolicSend]:
    """Return the messages whose type the other version has too. Raises OtherTypesError if its fields differ."""
    other = default_networks((pair.new if is_old else pair.old)._meta.variables)
    known = []
    for message in sent:
        kinds = other[message.network].messages
        pairs = ((message.type, kind) if is_old else (kind, message.type) for kind in kinds)
        if any(pair.are_same_types([old], [new]) for old, new in pairs):
            known.append(message)
        elif isinstance(message.type, MessageType) and message.type.name in (kind.name for kind in kinds):
            raise OtherTypesError(f"{message.type.name} has other fields")
    return known


def are_same_messages(pair: InstancePair, old: Collection[SymbolicSend], new: Collection[SymbolicSend]) -> BoolTerm:
    """Return the condition that each version sends every message that the other does."""

    def are_both_sent(first: SymbolicSend, second: SymbolicSend) -> BoolTerm:
        if first.network != second.network or not pair.are_same_types([first.type], [second.type]):
            return False
        return and_(first.condition, second.condition, encoder_for(second.type).equal(first.value, second.value))

    kept = (implies(first.condition, or_(*(are_both_sent(first, second) for second in new))) for first in old)
    known = (implies(second.condition, or_(*(are_both_sent(first, second) for first in old))) for second in new)
    return and_(*kept, *known)
