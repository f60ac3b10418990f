"""The second attempt at code that has no encoding with quantifiers: short sequences and small ranges are unrolled.

Unrolling is exact, because it relies only on the bounds of types, which hold at all values of the free parameters.
Quantifiers come first because their formulas are smaller.
"""

from collections.abc import Callable
from contextlib import suppress

import z3

from quorate.language.types import IntType, Type
from quorate.smt.values import CannotEncode

MAX_UNROLLED = 6
"""The length of the longest sequence that is unrolled. A formula may double with each iteration."""


def with_unrolling[T](encode: Callable[[bool], T], is_exact: Callable[[T], bool] = lambda result: True) -> T:
    """Return `encode(False)`. If that is refused or inexact, try `encode(True)`, which unrolls."""
    try:
        quantified = encode(False)
    except CannotEncode:
        return encode(True)
    if not is_exact(quantified):
        with suppress(CannotEncode, z3.Z3Exception):
            unrolled = encode(True)
            if is_exact(unrolled):
                return unrolled
    return quantified


def few_values(kind: Type) -> range | None:
    """Return the values of an integer type that is small enough to unroll, or None."""
    if isinstance(kind, IntType) and not kind.is_parametric and kind.hi - kind.lo <= MAX_UNROLLED:
        return range(kind.lo, kind.hi + 1)
    return None
