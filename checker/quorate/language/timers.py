"""Discrete time: `Timer` variables and the generated `tick` action that counts them down."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from typing import Any

from quorate.language.actions import Action, ActionDeclaration
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Int, Option, Var
from quorate.language.params import Expression
from quorate.language.reserved_names import error_at
from quorate.language.transform import timer_templates as templates
from quorate.language.transform.modules import GeneratedModule
from quorate.language.transform.syntax import attribute, call, disjunction, generator, load, parenthesize, subscript
from quorate.language.transform.templates import Template
from quorate.language.types import UNSET

TICK = "tick"
_FILENAME_PREFIX = "time in"
"""The prefix of the pseudo file name of a generated `tick`."""


class Timer(Option):
    """A countdown of at most `most` ticks: `alarm = Timer(10, init=None)` or `Map(Server, Timer(10), init=None)`.

    Its value is the number of ticks left, 0 when it is due, or None when it is off. A model with timers gets a `tick`
    action that decrements all running timers. `tick` is disabled while a timer is due, so an action must restart that
    timer or set it to None.
    """

    def __init__(self, most: int | Expression, *, init: Any = UNSET, durable: bool = False) -> None:
        super().__init__(Int(0, most), init=init, durable=durable)


def add_tick_action(model: Any) -> None:
    """Add a generated `tick` to a model class, unless it defines one or inherits a suitable one.

    Raises LoadError if it inherits a handwritten `tick` but has different timers.
    """
    if TICK in vars(model):
        return
    timers = _timer_variables(model)
    owner = next((base for base in model.__mro__ if TICK in vars(base)), None)
    if owner is None or _is_generated(getattr(vars(owner)[TICK], "body", None)):
        if timers != _timer_variables(owner):
            setattr(model, TICK, ActionDeclaration("action", _generate_tick(model.__name__, timers)))
    elif timers and all(timers != _timer_variables(base) for base in model.__bases__):
        msg = f"{model.__name__} changes the timers but inherits the handwritten {owner.__name__}.{TICK}"
        raise error_at(model, "Q019", msg, None, f"define {TICK} in {model.__name__}, and advance all timers there")


def is_generated_tick(action: Action) -> bool:
    return action.name == TICK and _is_generated(action.body)


def _is_generated(body: Any) -> bool:
    return body is not None and body.__code__.co_filename.startswith(f"<{_FILENAME_PREFIX} ")


def _timer_variables(model: Any) -> dict[str, int]:
    """Map each variable that contains timers to its map nesting depth (0 for a plain `Timer`)."""
    declared = model._declarations(Declaration) if hasattr(model, "_declarations") else {}
    return {name: depth for name, kind in declared.items() if kind.is_variable and (depth := _timer_depth(kind)) >= 0}


def _generate_tick(model: str, timers: dict[str, int]) -> Any:
    """Generate the body of `tick`. Without timers it is never enabled."""
    due = [_any_timer(templates.is_due, name, depth) for name, depth in timers.items()]
    definition = templates.tick.statements(
        NONE_DUE=[guard for condition in due for guard in templates.require_not_due.statements(SOME_DUE=condition)],
        SOME_RUNNING=disjunction([_any_timer(templates.is_running, name, depth) for name, depth in timers.items()]),
        COUNT_DOWN=[step for name, depth in timers.items() for step in _emit_countdown(load("self", name), depth)],
    )
    return GeneratedModule(f"{_FILENAME_PREFIX} {model}", templates.GLOBALS).execute(definition)[TICK]


def _any_timer(condition: Template, name: str, depth: int) -> ast.expr:
    """Build an expression that is true if `condition` holds for any timer in the variable `name`."""
    if depth == 0:
        return parenthesize(condition.expression(TIMER=load("self", name)))
    maps = [load("self", name), *(load(f"t{level}") for level in range(1, depth))]
    loops = [(f"t{level}", call(attribute(outer, "values"))) for level, outer in enumerate(maps, 1)]
    return call(load("any"), generator(condition.expression(TIMER=f"t{depth}"), loops))


def _emit_countdown(target: ast.expr, depth: int, level: int = 0) -> list[ast.stmt]:
    if level == depth:
        return templates.count_down.statements(TIMER=target)
    body = _emit_countdown(subscript(target, load(f"k{level}")), depth, level + 1)
    return templates.for_each_key.statements(KEY=f"k{level}", MAP=target, BODY=body)


def has_unticked_timer(declared: Declaration) -> bool:
    """Return True if a timer is nested in a type other than a map, where `tick` cannot reach it."""
    return _timer_depth(declared) < 0 and _has_timer(declared)


def _timer_depth(declared: Declaration) -> int:
    """Return the map nesting depth of a declaration's timers, or -1 if it is not a timer or nested map of timers."""
    if isinstance(declared, Timer):
        return 0
    if isinstance(declared, Map):
        inside = _timer_depth(declared.value_type)
        return inside + 1 if inside >= 0 else -1
    return _timer_depth(declared.of) if isinstance(declared, Var) else -1


def _has_timer(declared: Declaration) -> bool:
    return isinstance(declared, Timer) or any(map(_has_timer, nested_declarations(declared)))


def nested_declarations(declared: Declaration) -> Iterator[Declaration]:
    """Yield the direct children of a declaration."""
    for value in vars(declared).values():
        for part in value.values() if isinstance(value, dict) else value if isinstance(value, tuple) else (value,):
            if isinstance(part, Declaration):
                yield part
