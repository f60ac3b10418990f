"""Parameters from the command line: `-p servers=3`, and sweeps `-p servers=3..5` or `-p mode=push,pull`."""

from __future__ import annotations

import itertools
import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from quorate.data.errors import ParameterError, UsageError
from quorate.data.lenient_parsing import number_meant
from quorate.language.params import unknown_parameter

if TYPE_CHECKING:
    from quorate.language.model import Model
    from quorate.language.params import Constant, Param

MOST_POINTS = 1000
"""How many checks one sweep may ask for."""

LARGEST = 2**61
"""The largest integer of the language, and minus the smallest."""


@dataclass(frozen=True)
class Points:
    """The parameter values to check with. `swept` names the parameters that vary; without any there is one point."""

    swept: tuple[str, ...]
    points: tuple[Mapping[str, Constant], ...]


def parse_points(model: type[Model], texts: Sequence[str]) -> Points:
    """The points that the `-p` options mean: all combinations of the sweeps, the last one varying fastest.

    Raises UsageError for a text that is no `name=value`, ParameterError for an unknown name or a value not allowed.
    """
    if not texts and model.expected is not None:
        # a broken variant is checked where its bug shows
        return Points((), (model.expected.found_at,))
    declared = {**model._node_counts(), **model.parameters()}
    chosen: dict[str, list[Constant]] = {}
    swept = []
    for text in texts:
        name, equals, value = text.partition("=")
        name = name.strip()
        if not equals or not name:
            raise UsageError(f"-p {text}: it must be name=value or name=low..high")
        if name not in declared:
            raise unknown_parameter(model.__name__, name, model.parameters() or declared)
        if name in chosen:
            raise UsageError(f"-p {name} is given twice", hint=f"a sweep is written -p {name}=low..high")
        chosen[name] = _values(declared[name], value.strip())
        if ".." in value or "," in value:
            swept.append(name)
    if math.prod(len(values) for values in chosen.values()) > MOST_POINTS:
        raise UsageError(f"the sweep has more than {MOST_POINTS} points", hint="sweep over fewer values")
    product = itertools.product(*chosen.values())
    return Points(tuple(swept), tuple(dict(zip(chosen, values, strict=True)) for values in product))


def split_any(model: type[Model], texts: Sequence[str]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Separate the numeric parameters that are given as `any` from the other `-p` options."""
    numbers = [*model._node_counts(), *(name for name, one in model.parameters().items() if one.choices is None)]
    free = {text: text.partition("=")[0].strip() for text in texts if text.partition("=")[2].strip() == "any"}
    free = {text: name for text, name in free.items() if name in numbers}
    return tuple(dict.fromkeys(free.values())), tuple(text for text in texts if text not in free)


def _values(param: Param, text: str) -> list[Constant]:
    ends = [end.strip() for end in text.split("..")]
    if len(ends) == 2 and all(ends) and param.choices is None:
        low, high = (_number(param, end) for end in ends)
        if low > high:
            raise ParameterError(f"parameter {param.name}={text}: the sweep is empty", hint=f"{high}..{low} is not")
        # both ends are checked before the range is filled, which may be long
        param.check(low)
        param.check(high)
        if high - low >= MOST_POINTS:
            raise UsageError(f"the sweep has more than {MOST_POINTS} points", hint="sweep over fewer values")
        return [param.check(value) for value in range(low, high + 1)]
    parts = [part.strip() for part in text.split(",")]
    if param.choices is None and number_meant(text) is not None and any(part.startswith("0") for part in parts[1:]):
        hint = f"write {number_meant(text)}; a comma stands between the values of a sweep"
        raise ParameterError(f"parameter {param.name}={text} may be one number or several", hint=hint)
    values = [param.parse(part) if param.choices else param.check(_number(param, part)) for part in parts]
    return list(dict.fromkeys(values))


def _number(param: Param, text: str) -> int:
    """A number of the language, perhaps out of the range of its parameter. Raises ParameterError for anything else."""
    value = number_meant(text)
    is_long = value is None and text.isascii() and text.lstrip("-").isdecimal()
    if value is None and not is_long:
        span = re.fullmatch(r"(\d+)(?:-|:|\.\.\.| to )(\d+)", text)
        hint = f"a sweep is written {param.name}={span[1]}..{span[2]}" if span else f"it must be {param.allowed()}"
        raise ParameterError(f"parameter {param.name}={text}: that is not a whole number", hint=hint)
    if value is None or abs(value) > LARGEST:
        side = "small" if text.startswith("-") else "large"
        raise ParameterError(
            f"parameter {param.name}={_shortened(text)}: that is too {side}",
            hint=f"it must be {param.allowed()}; the numbers of the language are -2**61..2**61",
        )
    return value


def _shortened(text: str) -> str:
    return text if len(text) <= 40 else f"{text[:39]}…"
