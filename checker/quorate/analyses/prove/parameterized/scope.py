"""The parameter values that a parameterized proof covers, derived from the conditions that its solver was given."""

from collections.abc import Callable, Collection, Sequence

from quorate.analyses.prove.assumptions import parameter_names
from quorate.analyses.prove.parameterized.parametric_model import (
    LoadCondition,
    declaration_diagnostic,
    node_count_parameters,
)
from quorate.analyses.prove.parameterized.symbolic_parameters import SymbolicParameters, entails, is_satisfiable
from quorate.data.errors import Diagnostic
from quorate.data.proof_scope import ParameterRange, ProofScope
from quorate.language.inspection.scope_limits import fixed_limits, instance_scope
from quorate.language.model import Model
from quorate.language.params import evaluate_constant
from quorate.language.types import WIDE_INT
from quorate.smt.terms import BoolTerm, and_, in_range

PRACTICAL_LIMIT = 2**20
"""Every proof assumes that integers stay within 2**61. The scope mentions that only if smaller values are affected."""


def derive_scope(model: Model, params: SymbolicParameters, free: Sequence[str]) -> ProofScope:
    """Return the scope of a proof for all values of the parameters `free`. The others keep their values in `model`."""
    return _ScopeFinder(model, params, free, params.resolver.conditions).scope()


def history_restrictions(model: Model, params: SymbolicParameters) -> tuple[Diagnostic, ...]:
    """Return a diagnostic for each history variable that is invalid at sizes at which the rest of the model is valid.

    A search omits history, so it runs at those sizes, although a proof would not cover them.
    """
    conditions = params.resolver.conditions
    history = [name for name, declared in model._declared.items() if declared._is_history]
    ordinary = [condition for condition in conditions if condition.declaration not in history]
    free = list(params.symbols)
    diagnostics = []
    for name in dict.fromkeys(condition.declaration for condition in conditions if condition not in ordinary):
        own = [condition for condition in conditions if condition.declaration == name]
        narrowed = _ScopeFinder(model, params, free, [*ordinary, *own]).scope()
        if narrowed.is_restricted and narrowed != _ScopeFinder(model, params, free, ordinary).scope():
            problem = f"this history variable is valid only if {' and '.join(narrowed.restrictions)}"
            diagnostics.append(declaration_diagnostic(model, name, problem))
    return tuple(diagnostics)


class _ScopeFinder:
    """A translator from load conditions to ranges. It guesses each range in Python, and has z3 confirm it."""

    def __init__(
        self, model: Model, params: SymbolicParameters, free: Sequence[str], conditions: Sequence[LoadCondition]
    ) -> None:
        self.model = model
        self.params = params
        self.free = free
        self.instance = instance_scope(model)
        self.values = dict(self.instance.fixed)
        self.conditions = self._without_machine_limits([c for c in conditions if self._free_in(c)])

    def scope(self) -> ProofScope:
        ranges = tuple(map(self._range_of, self.free))
        premises = self._fixed_values()
        premises += [self._in_range(entry.name, entry.minimum, entry.maximum) for entry in ranges]
        remaining = self._not_implied(self.conditions, premises)
        fixed = tuple((name, value) for name, value in self.instance.fixed if name not in self.free)
        capped = tuple(entry.name for entry in ranges if self._is_capped(entry, remaining, premises))
        conditions = tuple(dict.fromkeys(map(str, remaining)))
        return ProofScope(ranges, fixed, conditions, capped, fixed_limits(self.model, self.free))

    def _is_capped(
        self, entry: ParameterRange, remaining: Sequence[LoadCondition], premises: Sequence[BoolTerm]
    ) -> bool:
        """Return False only if the `remaining` conditions relate a parameter to others, and let it be very large."""
        partners = [self._free_in(condition) for condition in remaining]
        if entry.maximum is not None or {entry.name} in partners:
            return True
        if not any(entry.name in names for names in partners):
            return False
        is_large = self._in_range(entry.name, PRACTICAL_LIMIT, None)
        return not is_satisfiable([*premises, *map(self.params.condition, remaining), is_large])

    def _free_in(self, condition: LoadCondition) -> Collection[str]:
        return {*parameter_names(condition.smaller), *parameter_names(condition.larger)}.intersection(self.free)

    def _without_machine_limits(self, conditions: Sequence[LoadCondition]) -> list[LoadCondition]:
        """Drop the conditions that only keep a number within 2**61, and hold for all practical values."""
        practical = [self._in_range(name, -PRACTICAL_LIMIT, PRACTICAL_LIMIT) for name in self.params.symbols]
        declared = [c for c in conditions if _names_machine_limit(c) and c.declaration]
        binding = set(map(id, self._not_implied(declared, practical)))
        return [c for c in conditions if not _names_machine_limit(c) or id(c) in binding]

    def _not_implied(self, conditions: Sequence[LoadCondition], premises: Sequence[BoolTerm]) -> list[LoadCondition]:
        """Return the conditions that do not follow from the premises. Few do not, so bisection saves most queries."""
        if not conditions or entails(premises, and_(*map(self.params.condition, conditions))):
            return []
        half = len(conditions) // 2
        if not half:
            return list(conditions)
        return self._not_implied(conditions[:half], premises) + self._not_implied(conditions[half:], premises)

    def _in_range(self, name: str, minimum: int | None, maximum: int | None) -> BoolTerm:
        if name not in self.params.symbols:
            return True
        lowest = WIDE_INT.lo if minimum is None else minimum
        highest = WIDE_INT.hi if maximum is None else maximum
        return in_range(self.params.symbols[name], lowest, highest)

    def _range_of(self, name: str) -> ParameterRange:
        """Return the interval that the conditions on a parameter alone confine it to."""
        own = [condition for condition in self.conditions if self._free_in(condition) == {name}]
        if (interval := self._interval(name, own)) is None:
            # A condition such as `n % 2 >= 1` is no interval, and is reported as it is.
            own = [condition for condition in own if self._interval(name, [condition]) is not None]
            interval = self._interval(name, own) or (None, None)
        minimum, maximum = interval
        # "Any number" is commonly understood to start at one, or at the minimum that the parameter declares.
        usual_minimum = max(1, self.params.resolver.minimum(name))
        if any(condition.assumption for condition in own):
            # An `Assume` excludes values at which the model loads, so the verdict must show it.
            usual_minimum = self.params.resolver.minimum(name)
        is_restricted = maximum is not None or (minimum is not None and minimum > usual_minimum)
        return ParameterRange(name, minimum, maximum, name in node_count_parameters(self.model), is_restricted)

    def _interval(self, name: str, conditions: Sequence[LoadCondition]) -> tuple[int | None, int | None] | None:
        """Bisect for the limits of a parameter. Return None if the conditions also hold outside these limits."""

        def holds(value: int) -> bool:
            values = {**self.model._meta.parameters_in_use, name: value}
            return all(evaluate_constant(c.smaller, values) <= evaluate_constant(c.larger, values) for c in conditions)

        minimum = _boundary(holds, self.values[name], WIDE_INT.lo)
        maximum = _boundary(holds, self.values[name], WIDE_INT.hi)
        premises = [*self._fixed_values(), self._in_range(name, None, None), *map(self.params.condition, conditions)]
        return (minimum, maximum) if entails(premises, self._in_range(name, minimum, maximum)) else None

    def _fixed_values(self) -> list[BoolTerm]:
        return [self._in_range(name, value, value) for name, value in self.values.items() if name not in self.free]


def _names_machine_limit(condition: LoadCondition) -> bool:
    return any(isinstance(side, int) and abs(side) == WIDE_INT.hi for side in (condition.smaller, condition.larger))


def _boundary(holds: Callable[[int], bool], inside: int, end: int) -> int | None:
    """Bisect for the last value from `inside` toward `end` at which `holds` is true. Return None if that is `end`."""
    if holds(end):
        return None
    outside = end
    while abs(outside - inside) > 1:
        middle = (inside + outside) // 2
        if holds(middle):
            inside = middle
        else:
            outside = middle
    return inside
