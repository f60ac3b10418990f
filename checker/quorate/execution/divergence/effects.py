"""The wording of how the same step has different effects in two versions of a model."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from quorate.data.errors import join_names
from quorate.data.trace import StatePath
from quorate.execution.explanation.causes.cells import TypedCell, variable_cell
from quorate.execution.explanation.causes.value_lines import cell_name, cells_along
from quorate.execution.expressions.expression_values import show_value
from quorate.language.state import State, Transition, value_to_data
from quorate.language.types import MessageType, SeqValue

MAX_NAMED_EFFECTS = 2
MAX_PHRASE_CHARS = 140
MAX_VALUE_CHARS = 80


class EffectDifference(NamedTuple):
    """What a step does `now` and what it did `before`, as verb phrases. `contrast` abridges `before` for use directly
    after `now`. `cell` is empty for a message."""

    now: str
    before: str
    contrast: str = ""
    cell: StatePath = ()


def compare_effects(old: Transition, new: Transition, start: State, variables: Sequence[str]) -> list[EffectDifference]:
    """Return the differences in the given `variables` and in the messages sent, for a step from the state `start`."""
    assert old.state is not None
    assert new.state is not None
    differences: list[EffectDifference] = []
    for name in variables:
        first, before, after = (variable_cell(name, s._types[name], s[name]) for s in (start, old.state, new.state))
        differences += _compare_cells(first, before, after)
    return [*differences, *_compare_sends(old.sent, new.sent)]


def combine_effects(differences: Sequence[EffectDifference]) -> EffectDifference:
    """Join the first few differences. Generated variables are not named."""
    named = [each for each in differences if not (each.cell and each.cell[0].startswith("_"))][:MAX_NAMED_EFFECTS]
    if not named:
        return EffectDifference("has another effect", "led to a different state")
    if len(named) == 1 or sum(len(each.now + each.before) for each in named) > MAX_PHRASE_CHARS:
        return named[0]
    return EffectDifference(" and ".join(each.now for each in named), " and ".join(each.before for each in named))


def _compare_cells(start: TypedCell, old: TypedCell, new: TypedCell) -> Iterator[EffectDifference]:
    if value_to_data(old.value) == value_to_data(new.value):
        return
    is_short = max(len(show_value(old.value)), len(show_value(new.value))) <= MAX_VALUE_CHARS
    keys = [child.path for child in new.children()]
    is_alike = keys and keys == [child.path for child in old.children()] and _variant(old) == _variant(new)
    if is_alike and not (is_short and isinstance(new.value, SeqValue)):
        for before, after in zip(old.children(), new.children(), strict=True):
            yield from _compare_cells(start, before, after)
        return
    *_, initial = cells_along(start, new.path)
    values: tuple[Any, ...] = initial.value if initial.path == new.path else ..., old.value, new.value
    name = cell_name(new)
    if is_short:
        yield _assignment(name, *map(show_value, values))._replace(cell=new.path)
    elif all(isinstance(value, SeqValue) for value in values):
        yield _assignment(f"len({name})", *(str(len(value)) for value in values))._replace(cell=new.path)
    else:
        yield EffectDifference(f"ends with one value in {name}", "ended with another", "with another", new.path)


def _variant(cell: TypedCell) -> str | None:
    return cell.value._type.name if isinstance(cell.value._type, MessageType) else None


def _assignment(name: str, initial: str, old: str, new: str) -> EffectDifference:
    if new == initial:
        return EffectDifference(f"leaves {name} at {new}", f"set {name} to {old}", f"it set it to {old}")
    if old == initial:
        return EffectDifference(f"sets {name} to {new}", f"left {name} at {old}", f"it stayed {old}")
    return EffectDifference(f"sets {name} to {new}", f"set {name} to {old}", f"to {old}")


def _compare_sends(old: Sequence[Any], new: Sequence[Any]) -> Iterator[EffectDifference]:
    only_old = [message for message in old if value_to_data(message) not in map(value_to_data, new)]
    only_new = [message for message in new if value_to_data(message) not in map(value_to_data, old)]
    if only_old and only_new and _tag(only_old[0]) == _tag(only_new[0]):
        tag = _tag(only_old[0])
        before, after = _fields(only_old[0]), _fields(only_new[0])
        was = join_names([field for field in before if field not in after]) or "fewer fields"
        now = join_names([field for field in after if field not in before]) or "fewer fields"
        yield EffectDifference(f"sends {tag} with {now}", f"sent {tag} with {was}", f"with {was}")
    elif only_old and only_new:
        yield EffectDifference(f"sends {_tag(only_new[0])}", f"sent {_tag(only_old[0])}")
    elif only_old:
        tag = _tag(only_old[0])
        omitted = show_value(only_old[0]) if tag in map(_tag, new) else tag
        yield EffectDifference(f"does not send {omitted}", f"sent {omitted}", "it did")
    elif only_new:
        yield EffectDifference(f"sends {show_value(only_new[0])}", "did not send that message", "it did not")


def _tag(message: Any) -> str:
    return str(value_to_data(message)["tag"])


def _fields(message: Any) -> list[str]:
    return [f"{name}={show_value(getattr(message, name))}" for name in value_to_data(message)["value"]]
