"""Time as steps of its own: `Timer` variables, and the action `tick` that is made for them."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from typing import Any

from quorate.language.actions import Action, ActionDeclaration
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Int, Option, Var
from quorate.language.params import Expression
from quorate.language.reserved_names import refused
from quorate.language.transform import timer_templates as templates
from quorate.language.transform.modules import GeneratedModule
from quorate.language.transform.syntax import attribute, call, disjunction, generator, item, load, parenthesized
from quorate.language.transform.templates import Template
from quorate.language.types import UNSET

TICK = "tick"
_TITLE = "time in"
"""The start of the pseudo file name of a generated `tick`."""


class Timer(Option):
    """A timer that runs for `most` ticks at most: `alarm = Timer(10, init=None)`, `Map(Server, Timer(10), init=None)`.

    Its value is the number of ticks that are left, 0 when it is due, and None while it is off. A model with timers has
    an action `tick`, in which they all run one tick further. Time does not pass while one of them is due: set it anew,
    or to None.
    """

    def __init__(self, most: int | Expression, *, init: Any = UNSET, durable: bool = False) -> None:
        super().__init__(Int(0, most), init=init, durable=durable)


def provide_tick(model: Any) -> None:
    """Give a new model class the action that advances its timers, unless it has its own or inherits one that fits.

    Raises LoadError if it has other timers than an inherited `tick` was written for.
    """
    if TICK in vars(model):
        return
    timers = _timers(model)
    owner = next((base for base in model.__mro__ if TICK in vars(base)), None)
    if owner is None or _is_generated(getattr(vars(owner)[TICK], "body", None)):
        if timers != _timers(owner):
            setattr(model, TICK, ActionDeclaration("action", _tick(model.__name__, timers)))
    elif timers and all(timers != _timers(base) for base in model.__bases__):
        what = f"{model.__name__} has other timers than {owner.__name__}.{TICK} was written for"
        raise refused(model, "Q019", what, None, f"define {TICK} in {model.__name__}, and advance all timers there")


def lets_time_pass(action: Action) -> bool:
    """True for the action that was made for the timers of a model, not for one that only has its name."""
    return action.name == TICK and _is_generated(action.body)


def _is_generated(body: Any) -> bool:
    return body is not None and body.__code__.co_filename.startswith(f"<{_TITLE} ")


def _timers(model: Any) -> dict[str, int]:
    """Return the timer variables of a model class, each with the number of maps around its timers."""
    declared = model._declarations(Declaration) if hasattr(model, "_declarations") else {}
    return {name: depth for name, kind in declared.items() if kind.is_variable and (depth := _depth(kind)) >= 0}


def _tick(model: str, timers: dict[str, int]) -> Any:
    """Generate the body of `tick`. Without timers it is never enabled."""
    due = [_some_timer(templates.is_due, name, depth) for name, depth in timers.items()]
    definition = templates.tick.statements(
        NONE_DUE=[guard for condition in due for guard in templates.not_due.statements(SOME_DUE=condition)],
        SOME_RUNNING=disjunction([_some_timer(templates.is_running, name, depth) for name, depth in timers.items()]),
        COUNT_DOWN=[step for name, depth in timers.items() for step in _count_down(load("self", name), depth)],
    )
    return GeneratedModule(f"{_TITLE} {model}", templates.NAMES).run(definition)[TICK]


def _some_timer(condition: Template, name: str, depth: int) -> ast.expr:
    """Return the expression that a condition holds for some timer of a variable."""
    if depth == 0:
        return parenthesized(condition.expression(TIMER=load("self", name)))
    maps = [load("self", name), *(load(f"t{level}") for level in range(1, depth))]
    loops = [(f"t{level}", call(attribute(outer, "values"))) for level, outer in enumerate(maps, 1)]
    return call(load("any"), generator(condition.expression(TIMER=f"t{depth}"), loops))


def _count_down(place: ast.expr, depth: int, level: int = 0) -> list[ast.stmt]:
    if level == depth:
        return templates.count_down.statements(TIMER=place)
    body = _count_down(item(place, load(f"k{level}")), depth, level + 1)
    return templates.for_each_key.statements(KEY=f"k{level}", MAP=place, BODY=body)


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
    return isinstance(declared, Timer) or any(map(_has_timer, nested_declarations(declared)))


def nested_declarations(declared: Declaration) -> Iterator[Declaration]:
    """The declarations that one is made of."""
    for value in vars(declared).values():
        for part in value.values() if isinstance(value, dict) else value if isinstance(value, tuple) else (value,):
            if isinstance(part, Declaration):
                yield part
