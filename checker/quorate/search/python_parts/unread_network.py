"""A network of which a step has read nothing, so that the step's changes to it hold for any contents."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from quorate.language.declarations import Declaration
from quorate.language.runtime.interpreter import Interpreter
from quorate.language.types import NetworkValue
from quorate.language.types.networks import ComparableNetwork, message_name


class NeedsWholeState(BaseException):
    """Raised if a step uses a network in a way that only the plain interpreter handles. No model can catch it."""


class UnreadNetwork(ComparableNetwork):
    """A network of which the step has read nothing yet. Any use but `send` and `of` reads all of it."""

    def __init__(self, view: Any, declared: Declaration) -> None:
        self._view = view
        self._declared = declared
        self._state = view._working
        self._name = str(declared.name)
        self._sends_before = len(view._sent)

    def send(self, message: Any) -> None:
        if self._name in self._state or self._view._frozen:
            self._read().send(message)
            return
        checked = self._state.types[self._name].union.check(message)
        if self._view._before_send is not None:
            self._view._before_send()
        self._state.unsent.setdefault(self._name, []).append(checked)
        self._view._sent.append(checked)

    def of(self, kind: Any) -> Iterator[Any]:
        cell = self._state.cells[self._name].parts.get(message_name(kind))
        if cell is None or self._view._sent or self._name in self._state:
            return self._value().of(kind)
        messages: Iterator[Any] = iter(self._state.read(cell))
        return messages

    def _read(self) -> NetworkValue:
        network: NetworkValue = Interpreter.read(self._state.interpreter, self._view, self._declared)
        return network

    def _value(self) -> NetworkValue:
        # If the network has changed, it depends on the local that holds this object whether the change is visible.
        is_changed = self._name in self._state and self._state[self._name] is not self._state.originals.get(self._name)
        if is_changed or len(self._view._sent) != self._sends_before:
            raise NeedsWholeState
        return self._read()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._value(), name)

    def __iter__(self) -> Iterator[Any]:
        return iter(self._value())

    def __len__(self) -> int:
        return len(self._value())

    def __contains__(self, message: object) -> bool:
        return message in self._value()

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
