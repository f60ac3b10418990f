"""Code generation for checking state constraints on a successor.

A long condition on a single variable, such as the messages of a network, is outlined into a separate function. Each
thread caches the values that satisfied it, in the job cells starting at `Job.CONSTRAINT_CACHE`.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from itertools import groupby

from quorate.codegen.context import EmitContext, EmitFrame
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.kernel_abi import CONSTRAINT_CACHE_BITS, Job
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I1, I64, BasicBlock, Function, Value, i64
from quorate.codegen.packing import access
from quorate.codegen.packing.layout import WORD, width
from quorate.codegen.property_memo import MIN_MEMO_NODES, emit_table_hash
from quorate.codegen.statements import new_context
from quorate.compiler import ir
from quorate.compiler.ir_walk import read_set, walk_ir
from quorate.compiler.speculation_safety import can_speculate
from quorate.host.digest import digest

_ID_BITS = 12
"""The number of high bits of a cache key that identify the function; the other bits hold the value."""


@contextmanager
def if_constraint_violated(ctx: EmitContext, job: Value, constraint: ir.PropertyIR) -> Iterator[None]:
    """Emit the `with` body so that it runs only if the successor violates `constraint`."""
    with ctx.b.region("allowed") as allowed:
        with ctx.b.region("broken") as violated:
            _emit_check(ctx, job, constraint, violated)
            ctx.b.branch(allowed)
        yield


def _emit_check(ctx: EmitContext, job: Value, constraint: ir.PropertyIR, violated: BasicBlock) -> None:
    b = ctx.b
    frame = ctx.frame
    ctx.frame = EmitFrame(frame.states, constraint.locals, frame.on_fault)
    for variable, group in groupby(conjuncts(constraint.condition), _cacheable_variable):
        part = ir.Lazy(constraint.condition.type, "and", tuple(group))
        # The units of a kernel share the cache, but each numbers its own functions.
        lacks_id = b.module.is_unit or len(b.module.functions) + 1 >> _ID_BITS
        if variable is None or lacks_id or len([*walk_ir(part)]) < MIN_MEMO_NODES:
            b.branch_if(b.not_(ctx.emit(part)), violated)
            continue
        function = _outline_condition(ctx, replace(constraint, condition=part), variable)
        index = list(b.module.functions).index(function.name)
        code = access.to_packed(b, variable.type, ctx.emit(variable))
        # The key includes the function's index plus one, so it is never 0.
        key = b.or_(code, i64(index + 1 << WORD - _ID_BITS))
        cell = b.gep(job, b.add(emit_table_hash(b, [key], CONSTRAINT_CACHE_BITS), i64(Job.CONSTRAINT_CACHE)))
        with b.if_(b.icmp_unsigned("!=", b.load(cell), key), likely=False):
            b.branch_if(b.not_(b.call(function, [code])), violated)
            b.store(key, cell)
    ctx.frame = frame


def _cacheable_variable(condition: ir.Expr) -> ir.Variable | None:
    """Return the only variable that `condition` reads, if it loops over a collection and can be cached by value."""
    parts = list(walk_ir(condition))
    if (
        len(read_set(condition)) != 1
        or not can_speculate(condition)
        or not any(isinstance(n, ir.Elements) for n in parts)
    ):
        return None
    variable = next(n for n in parts if isinstance(n, ir.Variable))
    return variable if width(variable.type) <= WORD - _ID_BITS else None


def _outline_condition(outer: EmitContext, prop: ir.PropertyIR, variable: ir.Variable) -> Function:
    """Return the function that evaluates `prop` on the packed value of `variable`, emitting it on first use."""
    module = outer.b.module
    name = "allows_" + digest(repr(prop))[:16]
    if name not in module.functions:
        b, (code,) = begin_function(module, name, I1, code=I64)
        b.function.internal = True
        b.function.attributes += ["noinline", "cold"]
        state = b.stack_array(I64, outer.layout.words)
        inner = new_context(b, outer.system, outer.layout, EmitFrame((state, state), prop.locals, lambda _: None))
        ref = inner.variable_ref(variable.index, 0)
        b.store(i64(0), ref.address)
        access.store(b, ref, access.from_code(b, variable.type, code))
        b.ret(inner.emit(prop.condition))
        b.finish()
    return module.functions[name]
