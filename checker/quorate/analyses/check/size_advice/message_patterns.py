"""Detection of two uses of the default network that multiply the states, and that a small edit avoids."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from math import inf
from typing import Any

from quorate.analyses.check.size_advice.edited_model import edited_build
from quorate.analyses.check.size_advice.places import (
    Place,
    local_definitions,
    max_additions,
    overlaps,
    place_label,
    place_of,
)
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import child_nodes, locals_read, read_set, walk_ir
from quorate.data.errors import Diagnostic, LoadError
from quorate.data.reasons.size_advice import RecordedSenders, RetainedMessages, SizeAdvice
from quorate.data.results import Growth
from quorate.language.hints.size_hints import source_with_keywords
from quorate.language.model import Model
from quorate.language.types import BoolType, NetworkType, NodeType, RecordType, Type

LATE = 1
"""The suggested bound on late messages."""


def find_message_pattern(build: ModelBuild, growth: Sequence[Growth], *, deadlock: bool = False) -> SizeAdvice | None:
    """Return a pattern that involves a variable with at least half as many values as the one with the most. With
    `deadlock`, the edit must not add deadlocks."""
    system = build.system()
    most = max(row.values[-1] for row in growth)
    large = {row.variable for row in growth if 2 * row.values[-1] >= most > 1}
    networks = {name: kind for name, kind in build.model._meta.variables.items() if isinstance(kind, NetworkType)}
    for index, (name, _) in enumerate(system.variables):
        if name not in networks or networks[name].form != "set":
            continue
        writes = _writes(system.actions, (index,))
        # Both edits rely on a network that keeps every message.
        if not all(isinstance(write, ir.Update) and write.operator == "add" for write in writes):
            continue
        if recorded := _recorded_senders(build.model, system, index, large):
            return recorded
        # A bag can become empty, whereas the handlers of a set stay enabled.
        if name in large and len(networks) == 1 and not deadlock:
            return _retained_messages(build, system, index)
    return None


def _writes(root: Any, place: Place) -> list[ir.Store | ir.Update]:
    return [node for node in walk_ir(root) if isinstance(node, ir.Store | ir.Update) and overlaps(node.target, place)]


# -- a variable that records the senders of received messages, only to count them


def _recorded_senders(model: Model, system: ir.System, network: int, large: set[str]) -> RecordedSenders | None:
    for action in system.actions:
        message = action.choices[0].domain.type if action.receives == network else None
        if not isinstance(message, RecordType):
            continue
        for field in (name for name, kind in message.fields.items() if isinstance(kind, NodeType)):
            uses = _SenderUses(action, field)
            inboxes = dict.fromkeys(filter(None, map(uses.inbox_of, walk_ir(action.body))))
            labels = [place_label(system, place) for place in inboxes if uses.is_only_counted(system, place)]
            if any(label.partition(".")[0] in large for label in labels):
                fields = ", ".join(f"{name}={'sender' if name == field else '...'}" for name in message.fields)
                test = f"{_type_source(model, message)}({fields}) in self.{system.variables[network][0]}"
                senders = _type_source(model, message.fields[field])
                return RecordedSenders(tuple(labels), action.name, f"sum({test} for sender in {senders})")
    return None


def _type_source(model: Model, kind: Type) -> str:
    name = kind.describe()
    return f"self.{name}" if hasattr(type(model), name) else name


class _SenderUses:
    """The uses that an action or a property makes of recorded senders. In a handler, the message's `field` is one."""

    def __init__(self, action: Any, field: str | None = None) -> None:
        self.action = action
        self.field = field
        self.definitions = local_definitions(action)
        self.local_reads: dict[tuple[int, Place], set[str]] = {}

    def inbox_of(self, node: Any) -> Place:
        """Return the set to which a statement adds the sender, or the map in which it stores a part of the message
        under the sender. Return () for any other node."""
        match node:
            case ir.Update(target, "add", (item,)) if self._is_sender(item):
                return place_of(target)
            case ir.Store(ir.Target(path=(*_, (key, _))) as target, value) if self._is_sender(key):
                stored = self._resolve(value)
                is_from_message = not read_set(stored) and locals_read(stored) <= {self.action.choices[0].slot}
                return place_of(target)[:-1] if is_from_message else ()
        return ()

    def is_only_counted(self, system: ir.System, place: Place) -> bool:
        """Return True if only this handler writes `place`, never to forget a sender, and if actions only compare
        counts of its entries with thresholds. A count of the network may skip values, so equality does not qualify."""
        others = tuple(action for action in system.actions if action is not self.action)
        if _writes(others, place) or any(self.inbox_of(write) != place for write in _writes(self.action, place)):
            return False
        conditions = (*system.properties, *system.constraints, *system.temporal)
        if any(_SenderUses(condition).reads(condition, place) for condition in conditions):
            return False
        scans = (self, *map(_SenderUses, others))
        return {use for scan in scans for use in scan.reads(scan.action, place)} == {"threshold"}

    def reads(self, node: Any, place: Place) -> set[str]:
        """Classify the reads of `place` as "threshold" or "other". Ignore tests for a duplicate from the sender."""
        match node:
            case ir.Assign(slot) if slot in self.definitions:
                # The value is classified where the local is read.
                return set()
            case ir.Local(_, slot) if slot in self.definitions:
                if (slot, place) not in self.local_reads:
                    self.local_reads[slot, place] = self.reads(self.definitions[slot], place)
                return self.local_reads[slot, place]
            case ir.Operate(_, "lt" | "le" | "gt" | "ge", operands):
                thresholds = tuple(operand for operand in operands if not self._is_count(operand, place))
                if len(thresholds) == 1:
                    return {"threshold", *self.reads(thresholds, place)}
            case ir.Operate(_, "contains", (inbox, key)) | ir.Index(_, inbox, key) if place_of(
                inbox
            ) == place and self._is_sender(key):
                return set()
            case ir.Variable() | ir.Field() | ir.Index() if place_of(node):
                return {"other"} if overlaps(node, place) else self.reads(_keys(node), place)
        return {use for child in child_nodes(node) for use in self.reads(child, place)}

    def _is_count(self, value: ir.Expr, place: Place) -> bool:
        """Return True for a multiple of the number of entries in one inbox, in which all senders count equally."""
        match self._resolve(value):
            case ir.Operate(_, "mul", (ir.Const(), factor) | (factor, ir.Const())):
                return self._is_count(factor, place)
            case ir.Operate(_, "len" | "count", (collection, *_)):
                items = self._resolve(collection)
                is_list = isinstance(items, ir.Fold) and items.kind == "seq"
                return self._visits_entries(items, place) if is_list else place_of(items) == place
            case ir.Fold(_, "sum", _, ir.Const() | ir.Operate(_, "int")) as fold:
                return self._visits_entries(fold, place)
        return False

    def _visits_entries(self, fold: Any, place: Place) -> bool:
        """Return True if a comprehension iterates over an inbox, and uses a sender only to look up its entry."""
        uses = 0
        for node in walk_ir(fold):
            match node:
                case ir.Local(_, slot) if slot == fold.loops[0].slot:
                    uses += 1
                case ir.Operate(_, "contains", (inbox, key)) | ir.Index(_, inbox, key) if isinstance(key, ir.Local):
                    uses -= key.slot == fold.loops[0].slot and place_of(self._resolve(inbox)) == place
        return len(fold.loops) == 1 and uses == 0 and bool(self.reads(fold, place))

    def _resolve(self, value: ir.Expr) -> ir.Expr:
        if isinstance(value, ir.Local) and value.slot in self.definitions:
            return self._resolve(self.definitions[value.slot])
        return self._resolve(value.value) if isinstance(value, ir.Convert) else value

    def _is_sender(self, value: ir.Expr) -> bool:
        value = self._resolve(value)
        if not isinstance(value, ir.Field) or value.name != self.field:
            return False
        record = self._resolve(value.record)
        return isinstance(record, ir.Local) and record.slot == self.action.choices[0].slot


def _keys(node: ir.Expr) -> tuple[ir.Expr, ...]:
    """Return the subscripts in a read of the state."""
    if isinstance(node, ir.Index):
        return (node.index, *_keys(node.container))
    return _keys(node.record) if isinstance(node, ir.Field) else ()


# -- a network that keeps messages, although each is meant for one handler of one node


def _retained_messages(build: ModelBuild, system: ir.System, network: int) -> RetainedMessages | None:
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
    first_sends = max((max_additions(action, (network,)) for action in others), default=0)
    # A handler replaces the message that it receives. If it runs for several messages, this may be too small.
    extra_sends = sum(max(0, max_additions(action, (network,)) - 1) for action in handlers)
    if first_sends + extra_sends == inf or _multiplies_messages(handlers, network):
        return None
    model = build.model
    name = system.variables[network][0]
    capacity = LATE + int(first_sends + extra_sends)
    errors: tuple[Diagnostic, ...] = ()
    try:
        edited_build(build, model._declared[name], form="bag", loss=True, capacity=capacity, late=LATE).system()
    except LoadError as error:
        errors = tuple(diagnostic for diagnostic in error.diagnostics if diagnostic.severity == "error")
        if not errors:
            return None
    keywords = {"duplicates": False, "loss": True, "capacity": capacity, "late": LATE}
    return RetainedMessages(name, source_with_keywords(type(model), name, "Network", keywords), errors)


def _multiplies_messages(handlers: Sequence[ir.ActionIR], network: int) -> bool:
    """Return True if a handler sends several messages that may lead to it again, so that no capacity may suffice."""

    def triggers(sender: ir.ActionIR, receiver: ir.ActionIR) -> bool:
        sent = (write.arguments[0] for write in _writes(sender, (network,)) if isinstance(write, ir.Update))
        kinds = (message.value.type if isinstance(message, ir.Convert) else message.type for message in sent)
        return any(not isinstance(kind, RecordType) or kind.describe() == _handled(receiver) for kind in kinds)

    for start in handlers:
        reached = [action for action in handlers if triggers(start, action)]
        for sender in reached:
            reached += [action for action in handlers if action not in reached and triggers(sender, action)]
        if start in reached and max_additions(start, (network,)) > 1:
            return True
    return False


def _handled(handler: ir.ActionIR) -> str:
    return handler.choices[0].domain.type.describe()
