"""`Assume`: a condition on a model's parameters that restricts the scope of its parameterized proofs."""

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.data.errors import DeclarationError, ParameterError
from quorate.language.params import BinaryExpression, Constant, Expression, Param, evaluate_constant, fraction

USAGE_HINT = "write Assume(q1 + q2, greater_than=nodes) or Assume(nodes, at_least=2 * faults + 1)"


class Assume:
    """An inequality between parameters that a proof for all their values may assume, and then lists in its scope:
    `quorums_intersect = Assume(q1 + q2, greater_than=acceptors)`.

    Searches ignore it. So does a proof of a model whose own parameter values violate it.
    """

    def __init__(
        self,
        value: int | Expression,
        *,
        greater_than: int | Expression | None = None,
        at_least: int | Expression | None = None,
    ) -> None:
        limits = [limit for limit in (greater_than, at_least) if limit is not None]
        if len(limits) != 1:
            raise DeclarationError("Q012", "Assume needs exactly one of greater_than and at_least", USAGE_HINT)
        [limit] = limits
        self._parameters = (*_parameters_in(value), *_parameters_in(limit))
        if not self._parameters:
            raise DeclarationError("Q012", "Assume needs a condition on at least one parameter", USAGE_HINT)
        self._smaller = limit if greater_than is None else limit + 1
        self._larger = value
        self._sides = value, ">=" if greater_than is None else ">", limit

    def __str__(self) -> str:
        # Parameters get their names only after the class body has run.
        return " ".join(map(str, self._sides))

    def _holds(self, values: Mapping[str, Constant]) -> bool:
        """Return True if the inequality is true. It is false if a subclass has replaced one of its parameters."""
        if not all(isinstance(values.get(str(parameter)), int) for parameter in self._parameters):
            return False
        try:
            return bool(evaluate_constant(self._smaller, values) <= evaluate_constant(self._larger, values))
        except ParameterError:
            return False


def _parameters_in(side: Any) -> Iterator[Param]:
    """Yield the parameters in one side of an inequality. Raise DeclarationError unless that side is an integer."""
    if isinstance(side, BinaryExpression) and side.function is not fraction:
        yield from _parameters_in(side.left)
        yield from _parameters_in(side.right)
    elif isinstance(side, Param) and side.choices is None:
        yield side
    elif type(side) is not int:
        raise DeclarationError("Q012", "Assume compares only integers and integer parameters", USAGE_HINT)
