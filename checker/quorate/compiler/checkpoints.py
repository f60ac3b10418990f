"""The IR of `checkpoint(fact)`: the guard `fact or True`, which every engine but the parameterized prover passes."""

from quorate.compiler import ir
from quorate.language.types import BoolType

CHECKPOINT = "checkpoint"
"""The kind of such a guard's site."""


def checkpoint_guard(fact: ir.Expr, site: int) -> ir.Guard:
    return ir.Guard("require", ir.Lazy(BoolType(), "or", (fact, ir.Const(BoolType(), True))), site)


def checkpoint_fact(guard: ir.Guard) -> ir.Expr:
    assert isinstance(guard.condition, ir.Lazy)
    return guard.condition.arguments[0]
