"""Networks: where sent messages wait, and what may happen to them on the way."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.language.types.bags import BagValue
from quorate.language.types.base import Compound, ModelFault, Place, Type
from quorate.language.types.maps import MapValue
from quorate.language.types.records import MessageType, RecordType, RecordValue, UnionType
from quorate.language.types.sets import SetValue

FULL = "the network is full"
"""How the message of a fault begins when a send exceeds the capacity of a network."""


class NetworkType(Type):
    """The messages on their way. `contents` is the type of what is stored: a set, a bag, or a queue for each link,
    as `form` says ("set", "bag", "fifo")."""

    def __init__(self, messages: tuple[MessageType, ...], form: str, contents: Type, *, loss: bool) -> None:
        self.messages, self.form, self.contents, self.loss = messages, form, contents, loss
        self.union = UnionType(messages)

    def key(self) -> tuple[Any, ...]:
        return (self.form, self.contents)

    @property
    def parts(self) -> tuple[Type, ...]:
        return (self.contents,)

    def describe(self) -> str:
        return f"Network({self.union.describe()})"

    @property
    def cardinality(self) -> int:
        return self.contents.cardinality

    def check(self, value: Any) -> Any:
        return self.contents.check(value)

    def initial(self, value: Any) -> Any:
        return self.contents.initial(set() if self.form == "set" else ())

    def show(self, value: Any) -> str:
        return self.contents.show(value)

    def to_data(self, value: Any) -> Any:
        return self.contents.to_data(value)

    def from_data(self, data: Any) -> Any:
        return self.contents.from_data(data)

    def carries(self, wanted: MessageType | UnionType) -> tuple[MessageType, ...]:
        """The types of messages among these that it carries, in its order."""
        return tuple(message for message in self.messages if message in wanted.options)

    def link_type(self, message: RecordType) -> RecordType:
        """The type of the links that a type of messages is sent on ("fifo" only)."""
        links: Any = self.contents.key_type  # type: ignore[attr-defined]
        ends = {end: message.fields[end] for end in ("src", "dst")}
        return next(link for link in getattr(links, "options", [links]) if link.fields == ends)  # type: ignore[no-any-return]

    def link(self, message: RecordValue) -> RecordValue:
        """The key of the queue that a message waits in ("fifo" only)."""
        return self.link_type(message._type)(src=message.src, dst=message.dst)

    def receivable(self, contents: Any, message: MessageType) -> Iterator[RecordValue]:
        """The messages of a type that can be received now, each once, in order."""
        if self.form == "fifo":
            heads = (queue._items[0] for queue in contents._items if len(queue))
            return (head for head in heads if head._type.name == message.name)
        return (item for item in dict.fromkeys(contents) if item._type.name == message.name)

    def without(self, contents: Any, message: RecordValue) -> Any:
        """What is left when a message has been received or lost."""
        match self.form:
            case "set":
                return contents
            case "bag":
                items = list(contents)
                items.remove(message)
                return BagValue(self.contents, tuple(items))
            case _:
                link = self.link(message)
                return contents.with_component(link, contents.component(link)[1:])


class NetworkValue(Compound):
    """A network as a model reads it: `send`, `in`, `of(Message)`, `len`, `count`. `sent` is where it notes what is
    sent."""

    __slots__ = ("_sent",)

    def __init__(
        self, network: NetworkType, contents: Any, place: Place | None = None, sent: list[Any] | None = None
    ) -> None:
        self._type, self._items, self._place = network, contents, place
        self._sent = [] if sent is None else sent

    def send(self, message: RecordValue) -> None:
        """Put a message into the network; a fault when it is full."""

        def sent(contents: Any) -> Any:
            message_in = self._type.union.check(message)
            match self._type.form:
                case "set":
                    return contents | {message_in}
                case "bag":
                    return BagValue(self._type.contents, (*contents, message_in))
                case _:
                    link = self._type.link(message_in)
                    return contents.with_component(link, (*contents.component(link), message_in))

        try:
            self._update(sent)
        except ModelFault as fault:
            if fault.kind == "capacity":
                raise ModelFault("capacity", f"{FULL}: {fault}") from None
            raise
        self._sent.append(message)

    def discard(self, message: RecordValue) -> None:
        """Take a message out of a set or bag, once, if it is there."""
        if self._type.form == "bag":
            self._update(lambda contents: self._type.without(contents, message) if message in contents else contents)
        else:
            self._update(lambda contents: contents - {message})

    def _waiting(self) -> Iterator[RecordValue]:
        if isinstance(self._items, MapValue):
            return (message for queue in self._items._items for message in queue)
        return iter(self._items)

    def __contains__(self, message: object) -> bool:
        return message in self._items if isinstance(self._items, SetValue) else message in list(self._waiting())

    def __len__(self) -> int:
        return sum(1 for _ in self._waiting())

    def count(self, message: RecordValue) -> int:
        """How many copies of a message are on their way."""
        return sum(1 for waiting in self._waiting() if waiting == message)

    def of(self, message: MessageType) -> Iterator[RecordValue]:
        """The messages of one type that are on their way, in order (equal ones as often as they are there)."""
        return (waiting for waiting in self._waiting() if waiting._type.name == message.name)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, NetworkValue) and self._items == other._items

    __hash__ = Compound.__hash__

    def __repr__(self) -> str:
        return str(self._type.show(self._items))


def losses(variables: Mapping[str, Any]) -> dict[str, str]:
    """The steps in which a network drops a message (`loss=True`), by their names, each with the variable it is."""
    return {f"lose_{name}": name for name, kind in variables.items() if isinstance(kind, NetworkType) and kind.loss}
