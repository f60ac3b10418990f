"""Code generation for checking state constraints on a successor.

A long condition on a single variable, such as the messages of a network, is outlined into a separate function. Each
thread caches the values that satisfied it, in the job cells starting at `Job.CONSTRAINT_CACHE`.

No search stores a successor that a constraint drops, so `check_dropped` evaluates the invariants in it right away.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from itertools import groupby

from quorate.codegen.context import EmitContext, EmitFrame
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.kernel_abi import CONSTRAINT_CACHE_BITS, Job, StepResult
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I1, I8, I64, POINTER, BasicBlock, Function, Module, Value, i64
from quorate.codegen.llvm.words import differing_bits
from quorate.codegen.packing import access
from quorate.codegen.packing.footprint import bits_read
from quorate.codegen.packing.layout import WORD, StateLayout, width
from quorate.codegen.property_memo import MIN_MEMO_NODES, emit_table_hash
from quorate.codegen.statements import new_context
from quorate.codegen.units import load_site
from quorate.compiler import ir
from quorate.compiler.ir_walk import read_set, walk_ir
from quorate.compiler.speculation_safety import can_speculate
from quorate.host.digest import digest

DROPPED_CHECK = "check_dropped"
DROPPED_CHECK_PARAMETERS = dict.fromkeys(("job", "old", "new"), POINTER)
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


def emit_dropped_check(module: Module, system: ir.System, layout: StateLayout) -> Function:
    """Add `check_dropped(job, old, new)`. It returns the `StepResult` of the first invariant that does not hold in the
    state `new`, with that property's index in the upper 32 bits."""
    b, (job, old, new) = begin_function(module, DROPPED_CHECK, I64, **DROPPED_CHECK_PARAMETERS)
    b.function.attributes.append("noinline")
    ignored = b.load_at(job, int(Job.IGNORED), POINTER)
    has_ignored = b.icmp_unsigned("!=", b.ptrtoint(ignored, I64), i64(0))
    for index, prop in enumerate(system.properties):
        if prop.kind != "invariant":
            continue

        def emit_fault(site: int, index: int = index) -> None:
            b.ret(b.add(load_site(b, site), i64(index << 32 | StepResult.FAULT)))

        with b.region("checked") as checked:
            # The search checks the old state, so only a change to the bits that the invariant reads can matter.
            changed = differing_bits(b, new, old, bits_read(prop, system, layout))
            b.branch_if(b.icmp_unsigned("==", changed, i64(0)), checked)
            with b.if_(has_ignored):
                b.branch_if(b.icmp_unsigned("!=", b.load_at(ignored, index, I8), Value(I8, "0")), checked)
            ctx = new_context(b, system, layout, EmitFrame((new, new), prop.locals, emit_fault))
            with b.if_(b.not_(ctx.emit(prop.condition)), likely=False):
                b.ret(i64(index << 32 | StepResult.VIOLATED))
    b.ret(i64(StepResult.HOLDS))
    b.finish()
    return b.function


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
