"""`compile_model`: a model at given parameters, to IR. Raises LoadError with every mistake that was found."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from quorate.compiler import ir
from quorate.compiler.check_declarations import declaration_mistakes, forgotten_init, left_out
from quorate.compiler.lowering.bodies import BodyLowerer, packed_variables
from quorate.compiler.lowering.scope import SharedScope
from quorate.compiler.refinement_mapping import mapping_mistakes
from quorate.compiler.source import Sources
from quorate.data.errors import Diagnostic, LoadError
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.property_templates import Promise
from quorate.language.refinement import Refinement
from quorate.language.types import MessageType, NetworkType, losses


@dataclass(frozen=True)
class _Part:
    """Some of a model, compiled: the IR, the mistakes in it, and how many sites there were when it was done."""

    made: tuple[Any, ...]
    mistakes: tuple[Diagnostic, ...]
    sites: int


class Compilation:
    """A model at its parameter values, compiled part by part: a property when it is first asked about."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self._shared = SharedScope(model, Sources())
        self._properties: dict[Property, _Part] = {}
        self._systems: dict[tuple[Property, ...], ir.System] = {}

    def system(self, chosen: Sequence[Property] | None = None) -> ir.System:
        """The IR with all properties of the model, or only the chosen ones.

        Raises LoadError, whose diagnostics are all the mistakes in its actions and in these properties, in the order of
        the source.
        """
        wanted = self.model.model_properties() if chosen is None else tuple(chosen)
        if wanted not in self._systems:
            self._systems[wanted] = self._put_together(wanted)
        return self._systems[wanted]

    def _put_together(self, wanted: tuple[Property, ...]) -> ir.System:
        model, actions = self.model, self._actions
        properties, constraints = ([*map(self._property, some)] for some in (wanted, model.constraints()))
        compiled = [actions, *properties, *constraints]
        mistakes = dict.fromkeys(mistake for part in (*compiled, self._elsewhere) for mistake in part.mistakes)
        if mistakes:
            count = len(mistakes)
            mistakes |= dict.fromkeys(forgotten_init(model))
            found = sorted(mistakes, key=lambda d: (d.span.path, d.span.line, d.span.column) if d.span else ("",))
            raise LoadError(
                f"{type(model).__name__} has {count} mistake{'s' if count > 1 else ''}", diagnostics=tuple(found)
            )
        pairs = list(zip(wanted, properties, strict=True))
        return ir.System(
            type(model).__name__,
            packed_variables(model),
            actions.made,
            tuple(part.made[0] for declared, part in pairs if not declared.is_temporal),
            tuple(part.made[0] for part in constraints),
            tuple(self._shared.sites[: max(part.sites for part in compiled)]),
            tuple(ir.TemporalIR(one.name, one.kind, part.made) for one, part in pairs if one.is_temporal),
        )

    def _part(self, make: Callable[[], Iterable[Any]]) -> _Part:
        before, self._shared.diagnostics = self._shared.diagnostics, {}
        made = tuple(make())
        found, self._shared.diagnostics = self._shared.diagnostics, before
        return _Part(made, tuple(found), len(self._shared.sites))

    @functools.cached_property
    def _actions(self) -> _Part:
        return self._part(lambda: (*_actions(self._shared, self.model.actions), *_losses(self.model)))

    def _property(self, declared: Property) -> _Part:
        if isinstance(declared, Refinement):
            return _Part((), mapping_mistakes(self.model, declared), 0)
        if declared not in self._properties:
            self._properties[declared] = self._part(
                lambda: (_condition(self._shared, declared, predicate) for predicate in declared.conditions)
            )
        return self._properties[declared]

    @functools.cached_property
    def _elsewhere(self) -> _Part:
        """The mistakes in declarations and `@init` methods."""
        found = (*declaration_mistakes(self.model), *_init_mistakes(self._shared))
        return _Part((), tuple(dict.fromkeys(found)), 0)


def compile_model(model: Model, chosen: Sequence[Property] | None = None) -> ir.System:
    """The IR of a model at its parameter values, as `Compilation.system` makes it, for one question about it."""
    return Compilation(model).system(chosen)


def compile_conditions(model: Model, chosen: Sequence[Property]) -> ir.System:
    """Compile some state or step properties alone, as a system without actions. Raises LoadError."""
    shared = SharedScope(model, Sources())
    compiled = tuple(_condition(shared, declared, declared.predicate) for declared in chosen)
    if shared.diagnostics:
        raise LoadError(f"{type(model).__name__} has mistakes", diagnostics=tuple(shared.diagnostics))
    return ir.System(type(model).__name__, packed_variables(model), (), compiled, (), tuple(shared.sites))


def compiles(model: Model, action: Action) -> bool:
    """Return True if an action, which need not be one of the model's own, compiles without a mistake."""
    shared = SharedScope(model, Sources())
    try:
        list(_actions(shared, [action]))
    except LoadError:
        return False
    return not shared.diagnostics


def _actions(shared: SharedScope, actions: Sequence[Action]) -> Iterator[ir.ActionIR]:
    """The actions, one that receives once for each network that carries its messages."""
    for action in actions:
        if action.kind != "init":
            for network, message in _carriers(shared.model, action):
                lowerer = BodyLowerer(shared, pure=False)
                yield lowerer.settle(action.body, partial(lowerer.action, action, network, message))


def _condition(shared: SharedScope, declared: Property, predicate: Callable[..., bool]) -> ir.PropertyIR:
    """One predicate of a property; None in its place if it has mistakes, which are noted."""
    lowerer = BodyLowerer(shared, pure=True)
    name = declared.name if declared.goal is None else predicate.__name__
    known = dict(shared.diagnostics)
    lowered: ir.PropertyIR = lowerer.settle(predicate, partial(lowerer.property, name, declared.kind))
    if isinstance(declared, Promise) and len(shared.diagnostics) > len(known):
        # the rule is right: it does not fit the variables that it is given
        place = declared.place_in(type(shared.model))
        new = [replace(one, span=place) for one in shared.diagnostics if one not in known]
        shared.diagnostics = known | dict.fromkeys(new)
    return lowered


def _init_mistakes(shared: SharedScope) -> list[Diagnostic]:
    """The mistakes in @init methods, which are not compiled: CPython runs them."""
    apart = SharedScope(shared.model, shared.sources)
    made, known = [], 0
    for action, lowered in _inits(apart):
        # what a statement with a mistake would assign is not known
        if len(apart.diagnostics) == known:
            made.append((apart.sources.function(action.body), lowered))
        known = len(apart.diagnostics)
    return [*apart.diagnostics, *left_out(shared.model, made)]


def _inits(shared: SharedScope) -> Iterator[tuple[Action, ir.ActionIR]]:
    """The `@init` methods that have an IR."""
    for action in shared.model.actions:
        if action.kind == "init":
            lowerer = BodyLowerer(shared, pure=False)
            lowered = lowerer.settle(action.body, partial(lowerer.action, action, None, None))
            if lowered is not None:
                yield action, lowered


def compile_inits(model: Model) -> ir.System:
    """The `@init` methods of a model that compiles, as the actions of a system: for engines that cannot run them."""
    shared = SharedScope(model, Sources())
    made = tuple(lowered for _, lowered in _inits(shared))
    return ir.System(type(model).__name__, packed_variables(model), made, (), (), tuple(shared.sites))


def _carriers(model: Model, action: Action) -> Sequence[tuple[int | None, MessageType | None]]:
    """The networks that an action receives from, each with a type of messages; None if there are none."""
    if action.message is None:
        return [(None, None)]
    networks = [(i, kind) for i, kind in enumerate(model.variables.values()) if isinstance(kind, NetworkType)]
    return [(i, message) for i, kind in networks for message in kind.carries(action.message)] or [(None, None)]


def _losses(model: Model) -> list[ir.ActionIR]:
    """The steps in which a network with `loss=True` drops a message: receiving it to no effect."""
    found = []
    for step, name in losses(model.variables).items():
        kind, index = model.variables[name], list(model.variables).index(name)
        assert isinstance(kind, NetworkType)
        contents = ir.Variable(kind.contents, index)
        for option, message in enumerate(kind.messages):
            choice = ir.Choice("m", 0, ir.Elements(message, contents, option))
            found.append(ir.ActionIR(step, (choice,), index, (), (message,)))
    return found
