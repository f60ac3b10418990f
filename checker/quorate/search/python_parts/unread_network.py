"""A network of which a step has read nothing, so that the step's updates of it hold for any contents."""

import itertools
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from quorate.codegen.packing.layout import StateLayout
from quorate.compiler.stubs import NetworkOperator
from quorate.language.actions import StepPruned
from quorate.language.crash_points import count_send
from quorate.language.declarations import Declaration
from quorate.language.runtime.interpreter import Interpreter
from quorate.language.types import NetworkValue, RecordValue, StatePath, Type, WorkingState
from quorate.language.types.networks import ComparableNetwork, message_name


class NeedsWholeState(BaseException):
    """Raised if a step uses a network in a way that only the plain interpreter handles. No model can catch it,
    since a bare `except` is refused (Q103)."""


class NetworkUpdate(NamedTuple):
    """A request for a `NetworkEffect` of a stub, with the values of its operands."""

    variable: int
    operator: NetworkOperator
    operands: tuple[Any, ...]

    @property
    def is_on_queue(self) -> bool:
        return self.operator == "clear" or len(self.operands) == 2

    def bit_in(self, variables: Sequence[tuple[str, Type]], layout: StateLayout) -> int:
        """Return the mask of the message in a packed state, or 0 unless its network is a bit set."""
        name, contents = variables[self.variable]
        return 1 << layout.offsets[name] + contents.parts[0].rank(self.operands[0]) if contents.has_bits else 0

    def applied_to(self, bits: int, bit: int) -> int:
        return bits | bit if self.operator == "add" else bits & ~bit


def in_canonical_order(updates: Iterable[NetworkUpdate], bounded: Container[int]) -> tuple[NetworkUpdate, ...]:
    """Sort the updates that commute, so that two runs have equal outcomes if they differ only in that order.

    Of a network that cannot overflow, only the last update of each message counts. Among the `bounded` networks,
    adjacent updates commute if they are on different queues of one network, or of one kind in a set or a bag.
    """
    listed = list(updates)
    last = {_sort_key(update): update for update in listed if update.variable not in bounded}
    others = (update for update in listed if update.variable in bounded)
    groups = itertools.groupby(others, lambda update: (update.variable, update.is_on_queue or update.operator))
    ordered = (update for _, group in groups for update in sorted(group, key=_sort_key))
    return *(last[key] for key in sorted(last)), *ordered


def _sort_key(update: NetworkUpdate) -> tuple[int, str, int]:
    kind = update.operands[0]._type
    return update.variable, kind.describe(), kind.rank(update.operands[0])


class PendingUpdates:
    """The updates that a step has made to the networks that it has not read. `count` includes the applied ones."""

    def __init__(self, types: Mapping[str, Type]) -> None:
        self.types = types
        self.pending: list[NetworkUpdate] = []
        self.count = 0

    def _index(self, name: str) -> int:
        return list(self.types).index(name)

    def __contains__(self, name: str) -> bool:
        return bool(self.pending) and any(update.variable == self._index(name) for update in self.pending)

    def add(self, name: str, operator: NetworkOperator, *operands: Any) -> None:
        self.pending.append(NetworkUpdate(self._index(name), operator, operands))
        self.count += 1

    def apply(self, name: str, state: WorkingState) -> None:
        """Make the updates of a network that the step has now read into `state`."""
        if name not in self:
            return
        own = [update for update in self.pending if update.variable == self._index(name)]
        self.pending = [update for update in self.pending if update not in own]
        kind: Any = self.types[name]
        for _, operator, (*_, operand) in own:
            network = NetworkValue(kind, state[name], StatePath(state, self.types, name))
            try:
                if operator == "clear":
                    network.clear(src=operand.src, dst=operand.dst)
                else:
                    (network.send if operator == "add" else network.discard)(operand)
            except StepPruned:
                # The step has run on beyond this send, so its other updates may not have happened.
                if self.pending:
                    raise NeedsWholeState from None
                raise


class UnreadNetwork(ComparableNetwork):
    """A network of which the step has read nothing yet. Any use but an update, `in` or `of` reads all of it."""

    def __init__(self, view: Any, declared: Declaration) -> None:
        self._view = view
        self._declared = declared
        self._state = view._working
        self._name = str(declared.name)
        self._kind = self._state.types[self._name]
        self._updates: PendingUpdates = self._state.updates
        self._changes_before = self._change_count()

    def _change_count(self) -> int:
        return len(self._view._sent) + self._updates.count

    def _can_defer(self) -> bool:
        return self._name not in self._state and not self._view._frozen

    def send(self, message: Any) -> None:
        if not self._can_defer():
            self._read().send(message)
            return
        checked = self._kind.union.check(message)
        if self._view._before_send is not None:
            self._view._before_send()
        link = [self._kind.link(checked)] if self._kind.form == "fifo" else []
        self._updates.add(self._name, "add", *link, checked)
        self._view._sent.append(checked)
        count_send()

    def discard(self, message: Any) -> None:
        if self._can_defer() and self._kind.form != "fifo" and message in self._kind.union:
            self._updates.add(self._name, "discard", self._kind.union.check(message))
        else:
            self._read().discard(message)

    def clear(self, **ends: Any) -> None:
        if not self._can_defer() or self._kind.form != "fifo":
            self._read().clear(**ends)
            return
        for link in self._kind.links_between(**ends):
            self._updates.add(self._name, "clear", link)

    def of(self, kind: Any) -> Iterator[Any]:
        messages = self._of_type(message_name(kind))
        return self._value().of(kind) if messages is None else iter(messages)

    def _of_type(self, name: str | None) -> Any:
        """Read only the messages of one type. Return None if that is not possible."""
        cell = self._state.cells[self._name].parts.get(name)
        is_unchanged = not self._change_count() and self._name not in self._state
        return self._state.read(cell) if cell is not None and is_unchanged else None

    def _read(self) -> NetworkValue:
        network: NetworkValue = Interpreter.read(self._state.interpreter, self._view, self._declared)
        return network

    def _value(self) -> NetworkValue:
        # If the network has changed, it depends on the local that holds this object whether the change is visible.
        is_changed = self._name in self._state and self._state[self._name] is not self._state.originals.get(self._name)
        if is_changed or self._change_count() != self._changes_before:
            raise NeedsWholeState
        return self._read()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._value(), name)

    def __iter__(self) -> Iterator[Any]:
        return iter(self._value())

    def __len__(self) -> int:
        return len(self._value())

    def __contains__(self, message: object) -> bool:
        messages = self._of_type(message._type.name) if isinstance(message, RecordValue) else None
        return message in (self._value() if messages is None else messages)

    def _current(self) -> NetworkValue:
        return self._value()

    def __hash__(self) -> int:
        return hash(self._value())

    def __repr__(self) -> str:
        return repr(self._value())

    def __deepcopy__(self, memo: Any) -> Any:
        raise NeedsWholeState

    def __copy__(self) -> Any:
        raise NeedsWholeState
