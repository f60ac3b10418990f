"""What is drawn at random: `Random` marks an argument of an action, and says how likely each of its values is."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from quorate.data.errors import ParameterError
from quorate.language.declarations import Declaration, Resolver, declared
from quorate.language.params import fraction, resolve
from quorate.language.types import ModelFault, Type

if TYPE_CHECKING:
    from fractions import Fraction

MOST_WEIGHTED = 4096
"""The most values of a type that can have weights."""


class ChanceError(ParameterError):
    """A chance or a rate that cannot be meant."""


class Random:
    """An argument that is drawn among the values for which the step is possible: `@action(partner=Random(Server))`.

    All are equally likely, unless `weights` gives chances: `Random(Bool(), {True: Fraction(1, 3)})`. Values without a
    weight share what is left of 1. A decimal is taken as it is written: 0.1 is a tenth.

    Only `quorate chance` looks at the difference: every other command takes the argument as one that may be anything.
    """

    def __init__(self, of: Any, weights: Mapping[Any, Any] | None = None) -> None:
        self.of: Declaration = declared(of)
        # what a modeller writes there may be anything
        self.weights: Any = weights

    def __repr__(self) -> str:
        return f"Random({self.of!r})"

    def resolve(self, kind: Type, resolver: Resolver) -> tuple[Fraction, ...] | None:
        """The chance of each value of the type, in its order; None if all have the same. Raises ChanceError."""
        if self.weights is None:
            return None
        if not isinstance(self.weights, Mapping) or kind.cardinality > MOST_WEIGHTED:
            raise ChanceError(f"the weights of {self!r} are no dict from its values to their chances")
        given: dict[int, Fraction] = {}
        for value, chance in self.weights.items():
            try:
                rank = kind.rank(kind.check(value))
            except (ModelFault, TypeError, ValueError, AttributeError) as error:
                raise ChanceError(f"{value!r} has a weight, and is no value of {kind.describe()}: {error}") from None
            given[rank] = number(chance, resolver, f"the chance of {value!r}")
        left, others = 1 - sum(given.values()), kind.cardinality - len(given)
        if left < 0 or (left and not others):
            raise ChanceError(
                f"the chances of {self!r} sum to {sum(given.values())}, not to 1",
                hint="leave one value out, which then has the rest; or write Fraction(1, 3) for a third",
            )
        return tuple(given.get(rank, fraction(left, others or 1)) for rank in range(kind.cardinality))


def number(value: Any, resolver: Resolver, what: str) -> Fraction:
    """A number that may be computed from parameters, as a fraction. Raises ChanceError for a negative one too."""
    from fractions import Fraction

    found = resolve(value, resolver.values)
    if isinstance(found, bool) or not isinstance(found, int | float | Fraction):
        raise ChanceError(f"{what} is {found!r}, which is no number", hint="write Fraction(1, 3), or 0.25")
    try:
        exact = Fraction(str(found))
    except ValueError:
        raise ChanceError(f"{what} is {found}, which is no number") from None
    if exact < 0:
        raise ChanceError(f"{what} is {found}, and cannot be less than 0")
    return exact
