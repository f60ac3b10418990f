"""Discrete time: `Timer` variables and the generated `tick` action that counts them down."""

import ast
from collections.abc import Collection
from types import FunctionType
from typing import Any

from quorate.language.actions import Action, ActionDeclaration, written_body
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Int, Option, Var
from quorate.language.params import Expression, Flag
from quorate.language.processes.declarations import Process
from quorate.language.properties.base import Property
from quorate.language.reserved_names import error_at
from quorate.language.source.parse_cache import calls_super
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

    def __init__(self, most: int | Expression, *, init: Any = UNSET, durable: Flag = False) -> None:
        super().__init__(Int(0, most), init=init, durable=durable)


def add_tick_action(model: Any) -> None:
    """Add a generated `tick` to a model class, unless it defines one or inherits a suitable one.

    Raises LoadError if its `tick` would leave a timer standing, or if a generated one would hide a handwritten one.
    """
    timers = timer_variables(model)
    owners = [base for base in model.__mro__ if TICK in vars(base)]
    generated = [base for base in owners if is_generated_tick(vars(base)[TICK])]
    handwritten = [base for base in owners if not any(issubclass(other, base) for other in generated)]
    if not handwritten:
        inherited = (timer_variables(owners[0]), owners[0]._paused_timers) if owners else ({}, model._paused_timers)
        if (timers, model._paused_timers) != inherited:
            setattr(model, TICK, generate_tick(model, model._paused_timers))
    elif timers:
        _check_handwritten_tick(model, owners[0], handwritten[0])


def _check_handwritten_tick(model: Any, first_owner: type, owner: type) -> None:
    """Raise LoadError unless the `tick` that `owner` defines is fit to advance the timers of `model`."""
    timers = timer_variables(model)
    tick = vars(owner)[TICK]
    body = tick.body if isinstance(tick, ActionDeclaration) else tick
    hint = f"define {TICK} in {model.__name__}, and advance all timers there"
    if isinstance(tick, Declaration | Expression | Property):
        message = f"{model.__name__} has timers, so {TICK} must be the action that advances them"
        raise error_at(model, "Q019", message, TICK, f"rename {TICK}")
    if owner is model:
        _check_process_labels(model)
        return
    if first_owner is not owner:
        message = (
            f"the {TICK} of the timers in {first_owner.__name__} would hide the handwritten {owner.__name__}.{TICK}"
        )
        raise error_at(model, "Q019", message, None, hint)
    is_changed = all(timers != timer_variables(base) for base in model.__bases__)
    if isinstance(body, FunctionType) and hasattr(owner, "_declarations") and not calls_super(body):
        # Another base may have brought timers that this `tick` was not written for.
        is_changed |= bool(timers.keys() - timer_variables(owner).keys() - CallGraph(model).names([body]))
    if is_changed:
        message = f"{model.__name__} changes the timers but inherits the handwritten {owner.__name__}.{TICK}"
        raise error_at(model, "Q019", message, None, hint)


def _check_process_labels(model: Any) -> None:
    """Raise LoadError if a process takes the name `tick` for a step that has nothing to do with the timers."""
    for name, process in model._declarations(Process).items():
        if TICK not in process.steps:
            continue
        if CallGraph(model).names([process.steps[TICK]]).isdisjoint(timer_variables(model)):
            message = f"the step {TICK} of {name} would replace the action that advances the timers"
            raise error_at(model, "Q019", message, name, f"choose another label, such as {name}_{TICK}")


def is_generated_tick(member: object) -> bool:
    """Return True for an action, or the declaration of one, that `generate_tick` created."""
    if not isinstance(member, Action | ActionDeclaration):
        return False
    return member.name == TICK and written_body(member.body).__code__.co_filename.startswith(f"<{_FILENAME_PREFIX} ")


def timer_variables(model: Any) -> dict[str, int]:
    """Map each variable that contains timers to its map nesting depth (0 for a plain `Timer`)."""
    declared = model._declarations(Declaration) if hasattr(model, "_declarations") else {}
    return {name: depth for name, kind in declared.items() if kind.is_variable and (depth := _timer_depth(kind)) >= 0}


def generate_tick(model: Any, paused: Collection[str]) -> ActionDeclaration:
    """Generate the `tick` of a model class. Without timers it is never enabled.

    `paused` names the maps from nodes to timers in which it skips the nodes that are down.
    """
    none_due: list[ast.stmt] = []
    running: list[ast.expr] = []
    count_down: list[ast.stmt] = []
    for name, depth in timer_variables(model).items():
        variable = load("self", name)
        any_timer = _any_timer_of_up_node if name in paused else _any_timer
        none_due += templates.require_not_due.statements(SOME_DUE=any_timer(templates.is_due, variable, depth))
        running.append(any_timer(templates.is_running, variable, depth))
        count_down += (
            _emit_countdown_of_up_nodes(variable, depth) if name in paused else _emit_countdown(variable, depth)
        )
    definition = templates.tick.statements(NONE_DUE=none_due, SOME_RUNNING=disjunction(running), COUNT_DOWN=count_down)
    module = GeneratedModule(f"{_FILENAME_PREFIX} {model.__name__}", templates.GLOBALS)
    body = module.execute(definition)[TICK]
    # The compiler inlines only the functions of a module, and `@after_step` calls this one.
    body.__module__ = model.__module__
    return ActionDeclaration("action", body)


def _any_timer(condition: Template, timers: ast.expr, depth: int) -> ast.expr:
    """Build an expression that is true if `condition` holds for any timer in `timers`, which has `depth` maps."""
    if depth == 0:
        return parenthesize(condition.expression(TIMER=timers))
    maps = [timers, *(load(f"t{level}") for level in range(1, depth))]
    loops = [(f"t{level}", call(attribute(outer, "values"))) for level, outer in enumerate(maps, 1)]
    return call(load("any"), generator(condition.expression(TIMER=f"t{depth}"), loops))


def _any_timer_of_up_node(condition: Template, timers: ast.expr, depth: int) -> ast.expr:
    return templates.any_up_node.expression(MAP=timers, CONDITION=any_timer_of_node(condition, timers, depth))


def any_timer_of_node(condition: Template, timers: ast.expr, depth: int) -> ast.expr:
    """Like `_any_timer`, but only for the entry of a map whose key is the local variable `node`."""
    return _any_timer(condition, subscript(timers, load("node")), depth - 1)


def _emit_countdown(target: ast.expr, depth: int, level: int = 0) -> list[ast.stmt]:
    if level == depth:
        return templates.count_down.statements(TIMER=target)
    body = _emit_countdown(subscript(target, load(f"k{level}")), depth, level + 1)
    return templates.for_each_key.statements(KEY=f"k{level}", MAP=target, BODY=body)


def _emit_countdown_of_up_nodes(timers: ast.expr, depth: int) -> list[ast.stmt]:
    body = _emit_countdown(subscript(timers, load("node")), depth - 1)
    return templates.for_each_up_node.statements(MAP=timers, BODY=body)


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
    return isinstance(declared, Timer) or any(map(_has_timer, declared._parts()))
