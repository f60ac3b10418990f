"""`Random`: action arguments that are drawn from a probability distribution."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from quorate.data.errors import ParameterError
from quorate.language.declarations import Declaration, Resolver, as_declaration
from quorate.language.params import evaluate_constant, fraction
from quorate.language.types import ModelFault, Type

if TYPE_CHECKING:
    from fractions import Fraction

MAX_WEIGHTED_VALUES = 4096
"""The maximum cardinality of a type that can be given weights."""


class ProbabilityError(ParameterError):
    """An invalid probability or rate."""


class Random:
    """An action argument drawn at random from the enabled values of the type `of`: `@action(partner=Random(Server))`.

    The distribution is uniform unless `weights` maps values to probabilities: `Random(Bool(), {True: Fraction(1, 3)})`.
    Unlisted values share the remainder equally. Decimals are exact, so 0.1 is one tenth.

    Only `quorate chance` uses the distribution. All other commands treat the argument as a nondeterministic choice.
    """

    def __init__(self, of: Any, weights: Mapping[Any, Any] | None = None) -> None:
        self.of: Declaration = as_declaration(of)
        # User input, validated in `resolve`.
        self.weights: Any = weights

    def __repr__(self) -> str:
        return f"Random({self.of!r})"

    def resolve(self, kind: Type, resolver: Resolver) -> tuple[Fraction, ...] | None:
        """Return the probabilities in rank order, or None if uniform. Raise `ProbabilityError` for invalid weights."""
        if self.weights is None:
            return None
        if not isinstance(self.weights, Mapping) or kind.cardinality > MAX_WEIGHTED_VALUES:
            raise ProbabilityError(f"the weights of {self!r} must be a dict from its values to probabilities")
        explicit: dict[int, Fraction] = {}
        for value, weight in self.weights.items():
            try:
                rank = kind.rank(kind.check(value))
            except (ModelFault, TypeError, ValueError, AttributeError) as error:
                raise ProbabilityError(f"{value!r} has a weight but is not in {kind.describe()}: {error}") from None
            explicit[rank] = resolve_fraction(weight, resolver, f"the probability of {value!r}")
        remainder, unlisted = 1 - sum(explicit.values()), kind.cardinality - len(explicit)
        if remainder < 0 or (remainder and not unlisted):
            msg = f"the probabilities of {self!r} sum to {sum(explicit.values())}, not to 1"
            hint = "omit one value to give it the remainder, or write Fraction(1, 3) for a third"
            raise ProbabilityError(msg, hint=hint)
        return tuple(explicit.get(rank, fraction(remainder, unlisted or 1)) for rank in range(kind.cardinality))


def resolve_fraction(value: Any, resolver: Resolver, role: str) -> Fraction:
    """Evaluate a number or parameter expression exactly. Raise `ProbabilityError` unless it is a nonnegative number."""
    from fractions import Fraction

    number = evaluate_constant(value, resolver.values)
    if isinstance(number, bool) or not isinstance(number, int | float | Fraction):
        raise ProbabilityError(f"{role} is {number!r}, which is not a number", hint="write Fraction(1, 3), or 0.25")
    try:
        exact = Fraction(str(number))
    except ValueError:
        raise ProbabilityError(f"{role} is {number}, which is not a number") from None
    if exact < 0:
        raise ProbabilityError(f"{role} is {number}, but cannot be negative")
    return exact
