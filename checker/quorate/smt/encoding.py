"""SMT encoding of a model's states, transition relation and properties."""

from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import Diagnostic, LoadError
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.locations import find_declaration
from quorate.language.state import State
from quorate.language.types import MapType, NetworkType, UnionType
from quorate.smt import collections as coll
from quorate.smt.statements import SymbolicStep, encode_action, evaluate_property
from quorate.smt.terms import BoolTerm, and_, implies, int_eq, not_, or_
from quorate.smt.type_encodings import SymbolFactory, encoder_for
from quorate.smt.values import CannotEncode, Value


@dataclass(frozen=True)
class SymbolicState:
    """A symbolic value for each state variable, and the constraint that all of them are well typed."""

    values: list[Value]
    well_typed: BoolTerm


class ModelEncoding:
    """The SMT encoding of a model and selected properties.

    The constructor encodes each action and property over the symbolic `pre_state`, and raises LoadError with a
    diagnostic for each unsupported part. `with_steps=False` skips the actions, which are the slowest to encode.
    """

    def __init__(self, build: ModelBuild, properties: Sequence[Property], *, with_steps: bool = True) -> None:
        self.model, self.properties = build.model, tuple(properties)
        self.system = build.system(properties)
        try:
            self.pre_state = self.fresh_state("s0")
        except CannotEncode as error:
            message = f"cannot encode the state of {type(self.model).__name__} for z3: {error}"
            raise LoadError(message, diagnostics=tuple(self._unsupported_variables())) from None
        self.action_steps: list[SymbolicStep] = []
        self.property_terms: list[BoolTerm] = []
        self._encode_all(with_steps=with_steps)

    def fresh_state(self, prefix: str) -> SymbolicState:
        """Return a symbolic state whose z3 constants have names that start with `prefix`."""
        return symbolic_state(self.model, self.system, prefix)

    def encode_state(self, state: State) -> list[Value]:
        return [encoder_for(kind).encode(state[name]) for name, kind in self.system.variables]

    def equal(self, left: Sequence[Value], right: Sequence[Value]) -> BoolTerm:
        kinds = (kind for _, kind in self.system.variables)
        return and_(*(encoder_for(kind).equal(a, b) for kind, a, b in zip(kinds, left, right, strict=True)))

    def is_one_of(self, state: Sequence[Value], candidates: Sequence[State]) -> BoolTerm:
        return or_(*(self.equal(state, self.encode_state(candidate)) for candidate in candidates))

    def decode_state(self, state: Sequence[Value], solution: Any) -> State:
        """Return the concrete state that a z3 model assigns to a symbolic state."""
        pairs = zip(self.system.variables, state, strict=True)
        values = tuple(encoder_for(kind).decode(value, solution) for (_, kind), value in pairs)
        return State(self.model._meta.variables, values)

    def encode_step(self, action: int, before: list[Value], prefix: str) -> SymbolicStep:
        return encode_action(self.system, action, before, prefix)

    def encode_property(self, index: int, *states: list[Value]) -> BoolTerm:
        """Return the condition that a property is true and does not fail. A step invariant takes (new, old) states."""
        prop = self.system.properties[index]
        value, faults = evaluate_property(self.system, prop, states if len(states) > 1 else states * 2)
        return and_(value, *(not_(fails) for _, fails in faults))

    def encode_constraints(self, state: list[Value]) -> BoolTerm:
        """Return the condition that a state satisfies the model's constraints, so that steps may start in it."""
        encoded = (evaluate_property(self.system, prop, [state, state]) for prop in self.system.constraints)
        return and_(*(and_(holds, *(not_(fails) for _, fails in faults)) for holds, faults in encoded))

    def overflow_condition(self, step: SymbolicStep) -> BoolTerm:
        """Return the condition that a step computes an integer outside the encoded range."""
        return or_(*(fails for site, fails in step.faults if self.system.sites[site].kind == "overflow"))

    def _unsupported_variables(self) -> Iterator[Diagnostic]:
        for name, kind in self.system.variables:
            try:
                if name in self.model._declared and name not in hidden_variables(self.model):
                    SymbolFactory("s0").fresh_value(kind, name)
            except CannotEncode as error:
                location = find_declaration(type(self.model), name)
                yield Diagnostic(
                    "Q801", f"cannot encode {name}: {error}", None if location is None else location.span()
                )

    def _encode_all(self, *, with_steps: bool) -> None:
        """Encode each action and property over `pre_state`. Raise LoadError listing all that are unsupported."""
        errors: list[Diagnostic] = []
        for index, action in enumerate(self.system.actions if with_steps else ()):
            try:
                self.action_steps.append(self.encode_step(index, self.pre_state.values, f"a{index}.0."))
            except CannotEncode as error:
                errors.append(unsupported_diagnostic(error, self.system, action))
        for index, prop in enumerate(self.system.properties):
            try:
                self.property_terms.append(self.encode_property(index, self.pre_state.values))
            except CannotEncode as error:
                errors.append(unsupported_diagnostic(error, self.system, prop))
        if errors:
            raise LoadError(
                f"cannot encode {len(errors)} part{'s' * (len(errors) > 1)} of {type(self.model).__name__} for z3",
                diagnostics=tuple(errors),
            )


def symbolic_state(model: Model, system: ir.System, prefix: str, only: Container[int] | None = None) -> SymbolicState:
    """Return a symbolic state whose z3 constants have names that start with `prefix`. Raises CannotEncode.

    If `only` is given, the variables at other indices are None and need not be encodable.
    """
    symbols = SymbolFactory(prefix)
    values = [
        symbols.fresh_value(kind, variable) if only is None or index in only else None
        for index, (variable, kind) in enumerate(system.variables)
    ]
    queue_constraints = [
        _queue_constraint(kind, value)
        for (_, kind), value, declared in zip(system.variables, values, model._meta.variables.values(), strict=True)
        if value is not None and isinstance(declared, NetworkType) and isinstance(kind, MapType)
    ]
    return SymbolicState(values, and_(*symbols.constraints, *queue_constraints))


def _queue_constraint(kind: Any, queues: Value) -> BoolTerm:
    """Constrain each message of an ordered network to be in the queue for its sender and receiver."""
    union = kind.value_type.element
    assert isinstance(union, UnionType)
    conjuncts = []
    for link, queue in enumerate(queues):
        for present, item in coll.iter_elements(kind.value_type, queue):
            conjuncts.append(implies(present, int_eq(coll.queue_index(kind, item, union), link)))
    return and_(*conjuncts)


def unsupported_diagnostic(error: CannotEncode, system: ir.System, part: ir.ActionIR | ir.PropertyIR) -> Diagnostic:
    """Return the Q801 diagnostic that says where and why an action or property cannot be encoded."""
    sites = [error.site, *(getattr(node, "site", None) for node in walk_ir(part))]
    span = next((system.sites[site].span for site in sites if site not in (None, ir.NO_SITE)), None)
    return Diagnostic("Q801", f"cannot encode {part.name}: {error}", span, error.hint)
