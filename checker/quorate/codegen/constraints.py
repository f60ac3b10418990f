"""Emission of the check of a constraint after a step.

Long conditions on one variable, such as those on the messages of a network, become a function of their own. Each thread
caches the values that passed it, in the cells from `Job.ALLOWED` on.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from itertools import groupby

from quorate.codegen.coverage import Plan
from quorate.codegen.coverage_codegen import Observer
from quorate.codegen.expressions import Frame
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.kernel_abi import ALLOWED_BITS, Job
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I1, I64, BasicBlock, Function, Value, i64
from quorate.codegen.packing.layout import WORD, width
from quorate.codegen.property_memo import LEAST_NODES, cell_of
from quorate.codegen.speculation_safety import silent
from quorate.codegen.statements import StatementEmitter
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes, read
from quorate.host.digest import digest

_NUMBER_BITS = 12
"""The upper bits of a cache key hold the number of the function, the others the value."""


@contextmanager
def unless_allowed(user: StatementEmitter, job: Value, constraint: ir.PropertyIR) -> Iterator[None]:
    """Code that runs if a constraint does not hold of the new state."""
    with user.b.region("allowed") as allowed:
        with user.b.region("broken") as broken:
            _ask(user, job, constraint, broken)
            user.b.branch(allowed)
        yield


def _ask(user: StatementEmitter, job: Value, constraint: ir.PropertyIR, broken: BasicBlock) -> None:
    b, frame = user.b, user.frame
    user.frame = Frame(frame.states, constraint.locals, frame.fault)
    for variable, group in groupby(conjuncts(constraint.condition), _only_variable):
        together = ir.Lazy(constraint.condition.type, "and", tuple(group))
        if variable is None or len([*nodes(together)]) < LEAST_NODES or len(b.module.functions) + 1 >> _NUMBER_BITS:
            b.if_leave(b.not_(user.emit(together)), broken)
            continue
        function = _function(user, replace(constraint, condition=together), variable)
        number = list(b.module.functions).index(function.name)
        code = user.code(variable.type, user.emit(variable))
        # with the number of the function, and so never 0
        key = b.or_(code, i64(number + 1 << WORD - _NUMBER_BITS))
        cell = b.at(job, b.add(cell_of(b, [key], ALLOWED_BITS), i64(Job.ALLOWED)))
        with b.if_(b.icmp_unsigned("!=", b.load(cell), key), likely=False):
            b.if_leave(b.not_(b.call(function, [code])), broken)
            b.store(key, cell)
    user.frame = frame


def _only_variable(condition: ir.Expr) -> ir.Variable | None:
    """The one variable that a condition with a loop over a collection reads, if its values can be noted."""
    parts = list(nodes(condition))
    if len(read(condition)) != 1 or not silent(condition) or not any(isinstance(one, ir.Elements) for one in parts):
        return None
    variable = next(one for one in parts if isinstance(one, ir.Variable))
    return variable if width(variable.type) <= WORD - _NUMBER_BITS else None


def _function(user: StatementEmitter, asked: ir.PropertyIR, variable: ir.Variable) -> Function:
    """The function that says whether a condition holds of the code of a variable; it is emitted if it is new."""
    module, name = user.b.module, "allows_" + digest(repr(asked))[:16]
    if name not in module.functions:
        b, (code,) = begin_function(module, name, I1, code=I64)
        b.function.internal = True
        b.function.attributes += ["noinline", "cold"]
        state = b.stack_array(I64, user.layout.words)
        inner = StatementEmitter(b, user.system, user.layout, Frame((state, state), asked.locals, lambda _: None))
        inner.observer = Observer(b, Plan(0, ()))
        place = inner.variable_place(variable.index, 0)
        b.store(i64(0), place.address)
        inner.store(place, inner.from_code(variable.type, code))
        b.ret(inner.emit(asked.condition))
        b.finish()
    return module.functions[name]
