"""The operator table, which defines each operator's semantics for every engine in one row.

`python` is the reference semantics. `llvm` emits code for operands in register form (i1 for bool, otherwise i64), given
a `quorate.codegen.llvm.builder.Builder`. `z3` builds a term from operands of one sort, given the helper for that sort:
`quorate.smt.terms.BitVectors` (wide enough for the result) or `IntegerOps`. The LLVM and z3 definitions share no code,
so each can validate the other. `bitwise` operators are undefined on unbounded integers. For a partial operator,
`fault_kind` names the runtime error and `precondition` emits the test that it is defined. `interval` bounds an integer
result.
"""

import operator
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

Interval = tuple[int, int]


@dataclass(frozen=True)
class Operator:
    """One row of the operator table. `operands` and `result` are "int", "bool" or "scalar" (any one-word value)."""

    name: str
    symbol: str
    operands: tuple[str, ...]
    result: str
    python: Callable[..., Any]
    llvm: Callable[..., Any]
    z3: Callable[..., Any]
    interval: Callable[..., Interval] | None = None
    fault_kind: str | None = None
    precondition: Callable[..., Any] | None = None
    bitwise: bool = False


def _lift_monotone(function: Callable[[int, int], int]) -> Callable[[Interval, Interval], Interval]:
    """Extend a function that is monotone in each argument to intervals, by evaluating it at the four endpoint pairs."""

    def interval(x: Interval, y: Interval) -> Interval:
        values = [function(a, b) for a in x for b in y]
        return min(values), max(values)

    return interval


def _extreme_divisors(y: Interval) -> list[int]:
    """Return the nonzero values of an interval that are nearest to and farthest from zero."""
    return [d for d in {y[0], y[1], -1, 1} if d != 0 and y[0] <= d <= y[1]]


def _floordiv_interval(x: Interval, y: Interval) -> Interval:
    values = [a // d for a in x for d in _extreme_divisors(y)]
    return (min(values), max(values)) if values else (0, 0)


def _mod_interval(x: Interval, y: Interval) -> Interval:
    if x[0] >= 0 and x[1] < y[0]:
        return x
    return min(0, y[0] + 1), max(0, y[1] - 1)


def _bitwise_interval(x: Interval, y: Interval) -> Interval:
    """Return the power-of-two interval around both operands, which contains every bitwise combination of them."""
    width = max(abs(v).bit_length() for v in (*x, *y))
    negative = min(x[0], y[0]) < 0
    return (-(1 << width) if negative else 0, (1 << width) - 1)


def _shift_left_interval(x: Interval, y: Interval) -> Interval:
    # A longer shift overflows unless the operand is 0, so clamping the count loses no valid result.
    y = (min(62, max(0, y[0])), min(62, max(0, y[1])))
    return _lift_monotone(lambda a, s: a << s)(x, y)


def _shift_right_interval(x: Interval, y: Interval) -> Interval:
    return _lift_monotone(lambda a, s: a >> s)(x, (max(0, y[0]), max(0, min(y[1], 64))))


def _emit_floordiv(b: Any, x: Any, y: Any) -> Any:
    """Emit floor division: LLVM's `sdiv` truncates, so subtract one if the quotient is negative and inexact."""
    quotient, remainder = b.sdiv(x, y), b.srem(x, y)
    signs_differ = b.icmp_signed("<", b.xor(remainder, y), b.i64(0))
    adjust = b.and_(b.icmp_signed("!=", remainder, b.i64(0)), signs_differ)
    return b.sub(quotient, b.zext(adjust, b.i64_type))


def _emit_mod(b: Any, x: Any, y: Any) -> Any:
    """Emit Python's modulo, whose result has the sign of the divisor."""
    remainder = b.srem(x, y)
    signs_differ = b.icmp_signed("<", b.xor(remainder, y), b.i64(0))
    adjust = b.and_(b.icmp_signed("!=", remainder, b.i64(0)), signs_differ)
    return b.select(adjust, b.add(remainder, y), remainder)


def _emit_min(b: Any, x: Any, y: Any) -> Any:
    return b.select(b.icmp_signed("<=", x, y), x, y)


def _emit_max(b: Any, x: Any, y: Any) -> Any:
    return b.select(b.icmp_signed(">=", x, y), x, y)


def _emit_shift_left(b: Any, x: Any, y: Any) -> Any:
    """Emit a left shift by at most 63: LLVM leaves larger counts undefined, and any nonzero value overflows by 63."""
    return b.shl(x, _emit_min(b, y, b.i64(63)))


def _emit_shift_right(b: Any, x: Any, y: Any) -> Any:
    """Emit a right shift by at most 63: LLVM leaves larger counts undefined, and they would give the same result."""
    return b.ashr(x, _emit_min(b, y, b.i64(63)))


def _comparison_emitter(symbol: str) -> Callable[[Any, Any, Any], Any]:
    return lambda b, x, y: b.icmp_signed(symbol, x, y)


def _emit_divisor_check(b: Any, x: Any, y: Any) -> Any:
    return b.icmp_signed("!=", y, b.i64(0))


def _emit_shift_check(b: Any, x: Any, y: Any) -> Any:
    return b.icmp_signed(">=", y, b.i64(0))


def _floordiv_term(t: Any, x: Any, y: Any) -> Any:
    """Build the z3 term for floor division: the truncated quotient, minus one if it is negative and inexact."""
    inexact = t.remainder(x, y) != t.number(0)
    return t.quotient(x, y) - t.choose(t.both(inexact, (x < 0) != (y < 0)), t.number(1), t.number(0))


def _mod_term(t: Any, x: Any, y: Any) -> Any:
    """Build the z3 term for Python's modulo: the remainder, plus the divisor if their signs differ."""
    remainder = t.remainder(x, y)
    return t.choose(t.both(remainder != t.number(0), (remainder < 0) != (y < 0)), remainder + y, remainder)


def _shift_left_term(t: Any, x: Any, y: Any) -> Any:
    """Build the z3 term for a left shift. The count is capped at 63, which already overflows any nonzero value."""
    return x << t.choose(y > t.number(63), t.number(63), y)


INT2 = ("int", "int")

_ROWS = (
    Operator(
        "add",
        "+",
        INT2,
        "int",
        operator.add,
        lambda b, x, y: b.add(x, y),
        lambda t, x, y: x + y,
        _lift_monotone(operator.add),
    ),
    Operator(
        "sub",
        "-",
        INT2,
        "int",
        operator.sub,
        lambda b, x, y: b.sub(x, y),
        lambda t, x, y: x - y,
        _lift_monotone(operator.sub),
    ),
    Operator(
        "mul",
        "*",
        INT2,
        "int",
        operator.mul,
        lambda b, x, y: b.mul(x, y),
        lambda t, x, y: x * y,
        _lift_monotone(operator.mul),
    ),
    Operator(
        "floordiv",
        "//",
        INT2,
        "int",
        operator.floordiv,
        _emit_floordiv,
        _floordiv_term,
        _floordiv_interval,
        "division",
        _emit_divisor_check,
    ),
    Operator(
        "mod", "%", INT2, "int", operator.mod, _emit_mod, _mod_term, _mod_interval, "division", _emit_divisor_check
    ),
    Operator(
        "neg",
        "-",
        ("int",),
        "int",
        operator.neg,
        lambda b, x: b.sub(b.i64(0), x),
        lambda t, x: -x,
        lambda x: (-x[1], -x[0]),
    ),
    Operator(
        "invert",
        "~",
        ("int",),
        "int",
        operator.invert,
        lambda b, x: b.not_(x),
        lambda t, x: -x - 1,
        lambda x: (~x[1], ~x[0]),
    ),
    Operator(
        "abs",
        "abs",
        ("int",),
        "int",
        abs,
        lambda b, x: _emit_max(b, x, b.sub(b.i64(0), x)),
        lambda t, x: t.choose(x < 0, -x, x),
        lambda x: (0 if x[0] <= 0 <= x[1] else min(map(abs, x)), max(map(abs, x))),
    ),
    Operator(
        "lshift",
        "<<",
        INT2,
        "int",
        operator.lshift,
        _emit_shift_left,
        _shift_left_term,
        _shift_left_interval,
        "shift",
        _emit_shift_check,
        bitwise=True,
    ),
    Operator(
        "rshift",
        ">>",
        INT2,
        "int",
        operator.rshift,
        _emit_shift_right,
        lambda t, x, y: x >> y,
        _shift_right_interval,
        "shift",
        _emit_shift_check,
        bitwise=True,
    ),
    Operator(
        "bitand",
        "&",
        INT2,
        "int",
        operator.and_,
        lambda b, x, y: b.and_(x, y),
        lambda t, x, y: x & y,
        _bitwise_interval,
        bitwise=True,
    ),
    Operator(
        "bitor",
        "|",
        INT2,
        "int",
        operator.or_,
        lambda b, x, y: b.or_(x, y),
        lambda t, x, y: x | y,
        _bitwise_interval,
        bitwise=True,
    ),
    Operator(
        "bitxor",
        "^",
        INT2,
        "int",
        operator.xor,
        lambda b, x, y: b.xor(x, y),
        lambda t, x, y: x ^ y,
        _bitwise_interval,
        bitwise=True,
    ),
    Operator("min2", "min", INT2, "int", min, _emit_min, lambda t, x, y: t.choose(x <= y, x, y), _lift_monotone(min)),
    Operator("max2", "max", INT2, "int", max, _emit_max, lambda t, x, y: t.choose(x >= y, x, y), _lift_monotone(max)),
    Operator("lt", "<", INT2, "bool", operator.lt, _comparison_emitter("<"), lambda t, x, y: x < y),
    Operator("le", "<=", INT2, "bool", operator.le, _comparison_emitter("<="), lambda t, x, y: x <= y),
    Operator("gt", ">", INT2, "bool", operator.gt, _comparison_emitter(">"), lambda t, x, y: x > y),
    Operator("ge", ">=", INT2, "bool", operator.ge, _comparison_emitter(">="), lambda t, x, y: x >= y),
    Operator("not", "not", ("bool",), "bool", operator.not_, lambda b, x: b.not_(x), lambda t, x: t.negation(x)),
    Operator(
        "int",
        "int",
        ("bool",),
        "int",
        int,
        lambda b, x: b.zext(x, b.i64_type),
        lambda t, x: t.choose(x, t.number(1), t.number(0)),
        lambda x: (0, 1),
    ),
)

OPERATORS = {row.name: row for row in _ROWS}

# The reference semantics of operators on compound values. Their code generation depends on the packed layout, and is in
# `quorate.codegen.collections`.
COLLECTION_OPERATORS: dict[str, Callable[..., Any]] = {
    "eq": operator.eq,
    "contains": lambda container, item: item in container,
    "len": len,
    "count": lambda container, item: sum(1 for x in container if x == item),
    "union": operator.or_,
    "intersection": operator.and_,
    "difference": operator.sub,
    "symmetric_difference": operator.xor,
    "subset": operator.le,
    "concat": operator.add,
    "full": set,
}
