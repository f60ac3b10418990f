"""Time as steps of its own: `Timer` variables, and the action `tick` that is made for them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from types import FunctionType
from typing import Any

from quorate.host.digest import digest
from quorate.language.actions import Action, ActionDeclaration, require
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Int, Option, Var
from quorate.language.params import Expression
from quorate.language.source_text import run_text
from quorate.language.types import UNSET

TICK = "tick"
_PLACE = "<time in "
"""What the place of the text of a `tick` that was made begins with."""


class Timer(Option):
    """A timer that runs for `most` ticks at most: `alarm = Timer(10, init=None)`, `Map(Server, Timer(10), init=None)`.

    Its value is the number of ticks that are left, 0 when it is due, and None while it is off. A model with timers has
    an action `tick`, in which they all run one tick further. Time does not pass while one of them is due: set it anew,
    or to None.
    """

    def __init__(self, most: int | Expression, *, init: Any = UNSET, durable: bool = False) -> None:
        super().__init__(Int(0, most), init=init, durable=durable)


def tick_for(model: type, declared: Mapping[str, Declaration]) -> ActionDeclaration | None:
    """The action that lets time pass for the timers among the variables of a model; None if its class declares none."""
    timed = {name: depth for name, one in declared.items() if one.is_variable and (depth := _depth(one)) >= 0}
    if timed.keys().isdisjoint(vars(model)):
        return None
    due = [f"{_within(name, depth)} == 0{_loops(name, depth)}" for name, depth in timed.items()]
    on = [f"{_within(name, depth)} is not None{_loops(name, depth)}" for name, depth in timed.items()]
    lines = [
        "def tick(self):",
        '    """Time passes, for all timers alike; not while one of them is due."""',
        *(f"    require(not {_any(text)})" for text in due),
        f"    require({' or '.join(map(_any, on))})",
    ]
    for name, depth in timed.items():
        place, indent = f"self.{name}", "    "
        for level in range(depth):
            lines.append(f"{indent}for k{level} in {place}.keys():")
            place, indent = f"{place}[k{level}]", f"{indent}    "
        lines += [f"{indent}if {place} is not None:", f"{indent}    {place} -= 1"]
    text = "\n".join(lines) + "\n"
    place = f"{_PLACE}{model.__name__} {digest(text)[:8]}>"
    body: FunctionType = run_text(text, place, {"require": require})[TICK]
    return ActionDeclaration("action", body)


def lets_time_pass(action: Action) -> bool:
    """True for the action that was made for the timers of a model, not for one that only has its name."""
    return action.name == TICK and action.body.__code__.co_filename.startswith(_PLACE)


def stands_still(declared: Declaration) -> bool:
    """A declaration has a timer where no tick reaches it: inside another type than a map."""
    return _depth(declared) < 0 and _has_timer(declared)


def _depth(declared: Declaration) -> int:
    """In how many maps the timers of a variable are; -1 if it has none."""
    if isinstance(declared, Timer):
        return 0
    if isinstance(declared, Map):
        inside = _depth(declared.value_type)
        return inside + 1 if inside >= 0 else -1
    return _depth(declared.of) if isinstance(declared, Var) else -1


def _has_timer(declared: Declaration) -> bool:
    return isinstance(declared, Timer) or any(map(_has_timer, _parts(declared)))


def _parts(declared: Declaration) -> Iterator[Declaration]:
    """The declarations that one is made of."""
    for value in vars(declared).values():
        for part in value.values() if isinstance(value, dict) else value if isinstance(value, tuple) else (value,):
            if isinstance(part, Declaration):
                yield part


def _within(name: str, depth: int) -> str:
    return f"t{depth}" if depth else f"self.{name}"


def _loops(name: str, depth: int) -> str:
    """The loops over the values of maps in maps: `for t1 in self.clock.values()`."""
    places = [f"self.{name}", *(f"t{level}" for level in range(1, depth + 1))]
    return "".join(f" for t{level} in {places[level - 1]}.values()" for level in range(1, depth + 1))


def _any(text: str) -> str:
    return f"any({text})" if " for " in text else f"({text})"
