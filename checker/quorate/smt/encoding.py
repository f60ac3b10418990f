"""A model as formulas: its states, initial states, steps and properties. What has no formula is refused at once."""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.compiler import ir
from quorate.compiler.build import Build
from quorate.compiler.ir_walk import nodes
from quorate.data.errors import Diagnostic, LoadError
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.locations import declaration
from quorate.language.state import State
from quorate.language.types import MapType, NetworkType, UnionType
from quorate.smt import collections as coll
from quorate.smt.statements import SymbolicStep, condition, execute
from quorate.smt.terms import Truth, and_, implies, not_, or_, same
from quorate.smt.type_encodings import Unknowns, terms_of
from quorate.smt.values import CannotEncode, Value


@dataclass(frozen=True)
class Symbolic:
    """An unknown state: the value of each variable, and what makes it a state of the types."""

    values: list[Value]
    typed: Truth


class Encoding:
    """The formulas of a model with some of its properties.

    `first` is the first state of a run; `first_steps` and `first_holds` are the steps from it by each action, and what
    each property says of it. Raises LoadError, whose diagnostics say what of the model has no formula.

    Who asks about states alone does without steps, whose formulas take longest to make.
    """

    def __init__(self, build: Build, properties: Sequence[Property], *, with_steps: bool = True) -> None:
        self.model, self.properties = build.model, tuple(properties)
        self.system = build.system(properties)
        try:
            self.first = self.state("s0")
        except CannotEncode as refusal:
            message = f"{type(self.model).__name__} has states without a formula: {refusal}"
            raise LoadError(message, diagnostics=tuple(self._unsupported_variables())) from None
        self.first_steps: list[SymbolicStep] = []
        self.first_holds: list[Truth] = []
        self._begin(with_steps=with_steps)

    # -- states

    def state(self, name: str) -> Symbolic:
        """An unknown state whose variables' names begin with `name`."""
        return unknown_state(self.model, self.system, name)

    def literal(self, state: State) -> list[Value]:
        """A native state."""
        return [terms_of(kind).literal(state[name]) for name, kind in self.system.variables]

    def equal(self, left: Sequence[Value], right: Sequence[Value]) -> Truth:
        """Whether two states are the same."""
        kinds = (kind for _, kind in self.system.variables)
        return and_(*(terms_of(kind).equal(a, b) for kind, a, b in zip(kinds, left, right, strict=True)))

    def is_one_of(self, state: Sequence[Value], natives: Sequence[State]) -> Truth:
        """Whether a state is one of these native ones."""
        return or_(*(self.equal(state, self.literal(one)) for one in natives))

    def native(self, state: Sequence[Value], solution: Any) -> State:
        """The native state that a solver's model gives."""
        kinds = self.model.variables
        return State(
            kinds,
            tuple(
                terms_of(kind).native(value, solution)
                for (_, kind), value in zip(self.system.variables, state, strict=True)
            ),
        )

    # -- steps and properties

    def step(self, number: int, before: list[Value], name: str) -> SymbolicStep:
        """A step by an action from a state."""
        return execute(self.system, number, before, name)

    def holds(self, number: int, *states: list[Value]) -> Truth:
        """Whether a property holds, without failing, of a state (a step invariant: of the new state and the old)."""
        prop = self.system.properties[number]
        value, faults = condition(self.system, prop, states if len(states) > 1 else states * 2)
        return and_(value, *(not_(fails) for _, fails in faults))

    def kept(self, state: list[Value]) -> Truth:
        """Whether the constraints hold of a state, as they do of every state that is kept."""
        found = (condition(self.system, prop, [state, state]) for prop in self.system.constraints)
        return and_(*(and_(holds, *(not_(fails) for _, fails in faults)) for holds, faults in found))

    def overflows(self, step: SymbolicStep) -> Truth:
        """Whether a step computes a number that is beyond what the formulas follow."""
        return or_(*(fails for site, fails in step.faults if self.system.sites[site].kind == "overflow"))

    # -- the first of all

    def _unsupported_variables(self) -> Iterator[Diagnostic]:
        for name, kind in self.system.variables:
            try:
                if name in self.model._declared and name not in hidden_variables(self.model):
                    Unknowns("s0").value(kind, name)
            except CannotEncode as refusal:
                place = declaration(type(self.model), name)
                yield Diagnostic("Q801", f"{name} has no formula: {refusal}", None if place is None else place.span())

    def _begin(self, *, with_steps: bool) -> None:
        """Encode everything once. Raises LoadError with all that has no formula."""
        found: list[Diagnostic] = []
        for number, action in enumerate(self.system.actions if with_steps else ()):
            try:
                self.first_steps.append(self.step(number, self.first.values, f"a{number}.0."))
            except CannotEncode as refusal:
                found.append(no_formula(refusal, self.system, action))
        for number, prop in enumerate(self.system.properties):
            try:
                self.first_holds.append(self.holds(number, self.first.values))
            except CannotEncode as refusal:
                found.append(no_formula(refusal, self.system, prop))
        if found:
            raise LoadError(
                f"{type(self.model).__name__} has {len(found)} part{'s' * (len(found) > 1)} that z3 cannot be given",
                diagnostics=tuple(found),
            )


def unknown_state(model: Model, system: ir.System, name: str, only: Container[int] | None = None) -> Symbolic:
    """Return a symbolic state whose unknowns' names begin with `name`. Raises CannotEncode.

    With `only`, the variables at other indices are None and need no formula.
    """
    unknowns = Unknowns(name)
    values = [
        unknowns.value(kind, variable) if only is None or index in only else None
        for index, (variable, kind) in enumerate(system.variables)
    ]
    ordered = [
        _in_its_queue(kind, value)
        for (_, kind), value, declared in zip(system.variables, values, model.variables.values(), strict=True)
        if value is not None and isinstance(declared, NetworkType) and isinstance(kind, MapType)
    ]
    return Symbolic(values, and_(*unknowns.constraints, *ordered))


def _in_its_queue(kind: Any, whole: Value) -> Truth:
    """In an ordered network every message waits in the queue of its sender and its receiver."""
    union = kind.value_type.element
    assert isinstance(union, UnionType)
    right = []
    for link, queue in enumerate(whole):
        for there, item in coll.elements(kind.value_type, queue):
            right.append(implies(there, same(coll.link_rank(kind, item, union), link)))
    return and_(*right)


def no_formula(refusal: CannotEncode, system: ir.System, part: ir.ActionIR | ir.PropertyIR) -> Diagnostic:
    """Where and why a part of a model has no formula."""
    sites = [refusal.site, *(getattr(node, "site", None) for node in nodes(part))]
    place = next((system.sites[site].span for site in sites if site is not None), None)
    return Diagnostic("Q801", f"{part.name} has no formula: {refusal}", place)
