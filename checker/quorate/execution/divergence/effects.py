"""The wording of how the same step has different effects in two versions of a model."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from quorate.data.errors import join_names
from quorate.data.trace import StatePath
from quorate.execution.expression_values import show_value
from quorate.language.state import Transition, value_to_data
from quorate.language.types import MapValue, SeqValue

MAX_NAMED_EFFECTS = 2
MAX_PHRASE_CHARS = 120
MAX_VALUE_CHARS = 80


class EffectDifference(NamedTuple):
    """A verb phrase about the old version's step, and the `cell` that it concerns, which is empty for a message."""

    phrase: str
    cell: StatePath = ()


def compare_effects(old: Transition, new: Transition, variables: Sequence[str]) -> list[EffectDifference]:
    """Return the differences in the given `variables` and in the messages sent."""
    assert old.state is not None
    assert new.state is not None
    cells = [found for name in variables for found in _compare_cells((name,), old.state[name], new.state[name])]
    return [*cells, *map(EffectDifference, _compare_sends(old.sent, new.sent))]


def describe_effects(differences: Sequence[EffectDifference]) -> str:
    phrases = [difference.phrase for difference in differences[:MAX_NAMED_EFFECTS]]
    if sum(map(len, phrases)) > MAX_PHRASE_CHARS:
        del phrases[1:]
    return ", and ".join(phrases) or "left other messages in the network"


def _compare_cells(path: StatePath, old: Any, new: Any) -> Iterator[EffectDifference]:
    if value_to_data(old) == value_to_data(new):
        return
    if isinstance(old, MapValue) and isinstance(new, MapValue) and list(map(repr, old)) == list(map(repr, new)):
        for (key, before), after in zip(old.items(), new.values(), strict=True):
            yield from _compare_cells((*path, show_value(key)), before, after)
        return
    name = path[0] + "".join(f"[{key}]" for key in path[1:])
    if max(len(show_value(old)), len(show_value(new))) <= MAX_VALUE_CHARS:
        yield EffectDifference(f"left {name} = {show_value(old)} (now {show_value(new)})", path)
    elif isinstance(old, SeqValue) and isinstance(new, SeqValue) and len(old) == len(new):
        for index, (before, after) in enumerate(zip(old, new, strict=True)):
            yield from _compare_cells((*path, str(index)), before, after)
    elif isinstance(old, SeqValue) and isinstance(new, SeqValue):
        yield EffectDifference(f"left len({name}) = {len(old)} (now {len(new)})", path)
    else:
        yield EffectDifference(f"left another value in {name}", path)


def _compare_sends(old: Sequence[Any], new: Sequence[Any]) -> Iterator[str]:
    only_old = [message for message in old if value_to_data(message) not in map(value_to_data, new)]
    only_new = [message for message in new if value_to_data(message) not in map(value_to_data, old)]
    if only_old and only_new and _tag(only_old[0]) == _tag(only_new[0]):
        before, after = _fields(only_old[0]), _fields(only_new[0])
        was = join_names([field for field in before if field not in after]) or "fewer fields"
        now = join_names([field for field in after if field not in before])
        yield f"sent {_tag(only_old[0])} with {was}" + (f" (now {now})" if now else "")
    elif only_old:
        yield f"sent {_tag(only_old[0])}" + (f" (now {_tag(only_new[0])})" if only_new else " (now nothing)")
    elif only_new:
        yield f"did not send {show_value(only_new[0])}"


def _tag(message: Any) -> str:
    return str(value_to_data(message)["tag"])


def _fields(message: Any) -> list[str]:
    return [f"{name}={show_value(getattr(message, name))}" for name in value_to_data(message)["value"]]
