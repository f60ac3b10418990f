"""The role of each node type in a trace: a participant, which takes steps, or data such as keys and values."""

from collections.abc import Iterator

from quorate.data.nouns import name_words
from quorate.data.trace import RECIPIENT_FIELDS
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.transform.generated_steps import client_types
from quorate.language.types import MapType, NetworkType, NodeType, OptionType, Type, node_types

DATA_WORDS = ("key", "value", "val", "row", "item", "record")
"""The last words of type names that denote data. Only its name distinguishes `expire(key)` from `time_out(server)`."""
CALLEE_WORDS = ("server", "replica", "acceptor", "node", "peer", "follower", "backup", "broker", "service", "host")
"""The last words of type names that denote participants, even if they are only called: `ask(client, server)`."""


def participant_types(model: Model) -> list[NodeType]:
    """Return the node types that act, in declaration order.

    These are the parties, the endpoints of messages (`src`, `dst`), the clients of a database, and the subject of each
    action: its first argument whose type indexes a variable. If only parties qualify, the subject need not index one.
    The type's name decides where that is ambiguous, and `Node(data=...)` overrides the inference.
    """
    declared = [kind for kind in node_types(model._meta.types.values()) if _declared_as_data(model, kind) is not True]
    known = [*_endpoint_types(model), *client_types(model)]
    acting = [kind for kind in declared if kind.is_party or kind in known or _declared_as_data(model, kind) is False]
    candidates = [kind for kind in declared if kind in acting or not is_data(model, kind)]
    keys = [kind.key_type for kind in model._meta.variables.values() if isinstance(kind, MapType)]
    subjects = _subject_types(model, [kind for kind in candidates if kind in acting or kind in keys])
    if all(kind.is_party for kind in (*acting, *subjects)):
        subjects = _subject_types(model, candidates)
    arguments = [kind for action in model._meta.actions for kind in action.arguments.values()]
    callees = [kind for kind in keys if kind in arguments and _last_word(kind) in CALLEE_WORDS]
    return [kind for kind in declared if kind in (*acting, *subjects, *callees, *addressed_types(model))]


def addressed_types(model: Model) -> list[NodeType]:
    """Return the types such as `Key` that have state and receive messages, although no `dst` field names them."""
    keys = [kind.key_type for kind in model._meta.variables.values() if isinstance(kind, MapType)]
    subjects = _subject_types(model, [kind for kind in keys if isinstance(kind, NodeType) and not is_data(model, kind)])
    addressed = []
    for action in model._meta.actions:
        has_receiver = any(isinstance(kind, NodeType) for kind in action.arguments.values())
        if action.message is not None and not has_receiver and not list(_recipient_types(action)):
            fields = (field for message in action.message.options for field in message.fields.items())
            addressed += [kind for name, kind in fields if name != "src" and isinstance(kind, NodeType)]
    return [kind for kind in addressed if kind in keys and kind not in subjects and not _declared_as_data(model, kind)]


def is_data(model: Model, kind: Type) -> bool:
    """Return True if a type is declared as data or, failing a declaration, is named like data."""
    declared = _declared_as_data(model, kind)
    if declared is not None:
        return declared
    return _last_word(kind) in DATA_WORDS


def _last_word(kind: Type) -> str:
    return name_words(kind.name or "")[-1].lower().removesuffix("s")


def _declared_as_data(model: Model, kind: Type) -> bool | None:
    """Return the `data` argument of a type's declaration. It is not part of the type, which stored searches record."""
    return getattr(model._declared.get(kind.name or ""), "is_data", None)


def _subject_types(model: Model, candidates: list[NodeType]) -> list[NodeType]:
    """Return, for each action, the first of `candidates` among its recipients and arguments."""
    subjects = []
    for action in model._meta.actions:
        kinds = () if action.kind == "init" else (*_recipient_types(action), *action.arguments.values())
        subjects += [kind for kind in kinds if isinstance(kind, NodeType) and kind in candidates][:1]
    return subjects


def _recipient_types(action: Action) -> Iterator[Type]:
    for message in () if action.message is None else action.message.options:
        yield from (kind for name, kind in message.fields.items() if name in RECIPIENT_FIELDS)


def _endpoint_types(model: Model) -> Iterator[Type]:
    """Yield the types of the `src` and `dst` fields of all messages."""
    for network in model._meta.variables.values():
        if isinstance(network, NetworkType):
            for message in network.messages:
                for end in ("src", "dst"):
                    kind = message.fields.get(end)
                    if kind is not None:
                        yield kind.of if isinstance(kind, OptionType) else kind
