"""Edits of a network's declaration that shrink the search. Each is compiled before it is suggested."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from math import inf
from typing import Any

from quorate.analyses.check.size_advice.addition_bound import max_additions
from quorate.analyses.check.size_advice.edited_model import edited_build
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import read_set, walk_ir
from quorate.data.errors import Diagnostic, LoadError, QuorateError
from quorate.data.reasons.size_advice import DefaultNetwork, LateMessages
from quorate.language.hints.size_hints import source_with_keywords
from quorate.language.params import Expression
from quorate.language.properties.base import Property
from quorate.language.types import BoolType, RecordType
from quorate.search.cover.plan import CoverPlan

LATE = 1
"""The suggested bound on late messages."""


def default_network(build: ModelBuild, selected: Sequence[Property], name: str) -> DefaultNetwork | None:
    """Return the edit of a bag or FIFO network to the default one, if that only adds runs and covering reduces it."""
    attributes = {"form": "set", "order": "any", "loss": False, "capacity": None, "_asks_for_duplicates": False}
    try:
        edited = edited_build(build, build.model._declared[name], _prunes_when_full=False, **attributes)
        system = edited.system(selected)
    except QuorateError:
        return None
    variables = edited.model._meta.variables
    if CoverPlan(system, variables, lambda _: None).kept or not _only_grows(system, list(variables).index(name)):
        return None
    removed = dict.fromkeys(("order", "duplicates", "loss", "capacity", "when_full"))
    return DefaultNetwork(name, source_with_keywords(type(build.model), name, "Network", removed))


def late_messages(build: ModelBuild, selected: Sequence[Property], name: str, *, is_set: bool) -> LateMessages | None:
    """Return the edit that bounds the late messages of a model's only network. A set must become a bag for that."""
    model = build.model
    keywords = {"late": LATE}
    attributes: dict[str, object] = {}
    if is_set:
        capacity = _capacity_as_bag(build.system(), list(model._meta.variables).index(name))
        if capacity is None:
            return None
        keywords = {"duplicates": False, "loss": True, "capacity": capacity, **keywords}
        attributes = {"form": "bag", "loss": True, "capacity": capacity}
    elif isinstance(getattr(model._declared[name], "_asks_for_duplicates", None), Expression):
        # The parameter may select a set, which rejects `late=`.
        return None
    errors: tuple[Diagnostic, ...] = ()
    try:
        edited_build(build, model._declared[name], late=LATE, **attributes).system(selected)
    except LoadError as error:
        errors = tuple(diagnostic for diagnostic in error.diagnostics if diagnostic.severity == "error")
        if not errors:
            return None
    return LateMessages(source_with_keywords(type(model), name, "Network", keywords), errors, is_set)


def _writes(root: Any, network: int) -> list[ir.Store | ir.Update]:
    writes = (node for node in walk_ir(root) if isinstance(node, ir.Store | ir.Update))
    return [write for write in writes if write.target.variable == network]


def _only_grows(system: ir.System, network: int) -> bool:
    return all(isinstance(write, ir.Update) and write.operator == "add" for write in _writes(system.actions, network))


def _capacity_as_bag(system: ir.System, network: int) -> int | None:
    """Return a capacity for a set as a bag with `late=`, or None unless each message is for one handler of one node."""
    if not _only_grows(system, network):
        return None
    handlers = [action for action in system.actions if action.receives == network]
    others = [action for action in system.actions if action.receives is None]
    parts = (*others, *((action.choices[1:], action.body) for action in handlers))
    # Receiving removes a message from a bag, so nothing else may need it. Unfair loss would also break liveness.
    is_read = network in read_set((parts, system.properties, system.constraints))
    # A further argument may select the receiver, which need not be a node.
    is_broadcast = any(choice.domain.type != BoolType() for action in handlers for choice in action.choices[1:])
    handled = Counter(map(_handled, handlers))
    if is_read or is_broadcast or set(handled.values()) != {1} or system.temporal:
        return None
    first_sends = max((max_additions(action, network) for action in others), default=0)
    # A handler replaces the message that it receives. If it runs for several messages, this may be too small.
    extra_sends = sum(max(0, max_additions(action, network) - 1) for action in handlers)
    if first_sends + extra_sends == inf or _multiplies_messages(handlers, network):
        return None
    return LATE + int(first_sends + extra_sends)


def _multiplies_messages(handlers: Sequence[ir.ActionIR], network: int) -> bool:
    """Return True if a handler sends several messages that may lead to it again, so that no capacity may suffice."""

    def triggers(sender: ir.ActionIR, receiver: ir.ActionIR) -> bool:
        sent = (write.arguments[0] for write in _writes(sender, network) if isinstance(write, ir.Update))
        kinds = (message.value.type if isinstance(message, ir.Convert) else message.type for message in sent)
        return any(not isinstance(kind, RecordType) or kind.describe() == _handled(receiver) for kind in kinds)

    for start in handlers:
        reached = [action for action in handlers if triggers(start, action)]
        for sender in reached:
            reached += [action for action in handlers if action not in reached and triggers(sender, action)]
        if start in reached and max_additions(start, network) > 1:
            return True
    return False


def _handled(handler: ir.ActionIR) -> str:
    return handler.choices[0].domain.type.describe()
