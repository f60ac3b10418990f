"""Code generation for step invariants: one function `step_K(old, new, flags)` each, called during expansion.

Most steps change little, so an invariant is evaluated only on steps that change the bits it reads from the new state.
On other steps it has the same value as on the stuttering step, which is computed once per state (`Job.STUTTER`). If it
is false on the stuttering step, it is evaluated on every step.

The same holds per key in `all(new.term[i] >= old.term[i] for i in N)`, so only the changed keys are checked.
Quantifiers that read only the old state are also computed once per state.

If the rest of the condition depends only on one cell's old and new value, a table lists the pairs for which it holds,
and `step_K` is called only for the other pairs. `step_K` itself fills that table.
"""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial

from quorate.codegen.context import EmitFrame
from quorate.codegen.kernel_abi import Job, StepResult
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I1, I8, I64, POINTER, VOID, Function, Module, Value, bool_constant, i64
from quorate.codegen.llvm.words import differing_bits
from quorate.codegen.packing import access
from quorate.codegen.packing.layout import WORD, StateLayout, cell_layout, is_narrow, width
from quorate.codegen.pointwise_step_invariants import CellPairTable, emit_pair_table, is_pointwise
from quorate.codegen.statements import new_context
from quorate.codegen.step_memo import StepMemo, shares_step_check
from quorate.codegen.units import load_site
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.speculation_safety import can_speculate
from quorate.compiler.stubs import InterpretedCondition
from quorate.language.types import MapType

STEP_CHECK = "check_step"
STEP_CHECK_PARAMETERS = dict.fromkeys(("job", "old", "new", "row"), POINTER)
STUTTER_CHECK = "check_stuttering"
MAX_PRECOMPUTED = 7
"""The number of precomputed quantifiers that fit in a byte next to the stutter flag."""


@dataclass(frozen=True)
class EmittedStepInvariant:
    """The generated function of a step invariant, and the data that lets callers skip it: the new-state bits that it
    reads (a mask per word), its precomputed quantifiers, and any lookup table of allowed value pairs."""

    index: int
    function: Function
    read_masks: dict[int, int]
    precomputed: tuple[ir.Fold, ...]
    table: CellPairTable | None = None


@dataclass(frozen=True)
class StepChecks:
    """How an action checks the `count` step invariants: it calls the function `shared`, or else tests each of the
    `invariants` itself. The function `dropped` checks the state invariants in a successor that a constraint drops."""

    count: int
    invariants: tuple[EmittedStepInvariant, ...]
    shared: Function | None
    dropped: Function | None = None


NO_STEP_CHECKS = StepChecks(0, (), None)


def quantified_map(condition: ir.Expr) -> int | None:
    """Return the variable index of `m` if `condition` is `all(... for k in keys)` and reads only `m[k]` of the new
    state. Return None otherwise, or if `m` is wider than a word."""
    if not isinstance(condition, ir.Fold) or condition.kind != "all" or len(condition.loops) != 1:
        return None
    key = condition.loops[0].slot
    reads = [node for node in walk_ir(condition) if isinstance(node, ir.Variable) and node.state == 0]
    cells = [
        node.container
        for node in walk_ir(condition)
        if isinstance(node, ir.Index) and isinstance(node.index, ir.Local) and node.index.slot == key
    ]
    if len(set(reads)) != 1 or len(reads) != sum(cell == reads[0] for cell in cells):
        return None
    kind = reads[0].type
    if not isinstance(kind, MapType) or condition.loops[0].domain != ir.AllOf(kind.key_type):
        return None
    return reads[0].index if is_narrow(kind) and width(kind.value_type) else None


def pre_state_quantifiers(condition: ir.Expr) -> tuple[ir.Fold, ...]:
    """Return the first `MAX_PRECOMPUTED` quantifiers in `condition` that read only the old state."""
    folds = (node for node in walk_ir(condition) if isinstance(node, ir.Fold) and node.kind in ("any", "all"))
    return tuple(dict.fromkeys(fold for fold in folds if _reads_old_state_only(fold)))[:MAX_PRECOMPUTED]


def _reads_old_state_only(fold: ir.Fold) -> bool:
    parts = list(walk_ir(fold))
    bound = {loop.slot for part in parts if isinstance(part, ir.Fold) for loop in part.loops}
    is_closed = all(part.slot in bound for part in parts if isinstance(part, ir.Local))
    return is_closed and can_speculate(fold) and all(part.state == 1 for part in parts if isinstance(part, ir.Variable))


class StepInvariantEmitter:
    """Emitter of `step_K(old, new, flags)`, which checks a step invariant given the addresses of both states and the
    old state's precomputed flags (its `Job.STUTTER` byte)."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int) -> None:
        b, (old, new, self.flags) = begin_function(module, f"step_{number}", I64, old=POINTER, new=POINTER, flags=I8)
        self.property = system.properties[number]
        self.b = b
        self.ctx = new_context(b, system, layout, EmitFrame((new, old), self.property.locals, self.emit_fault))
        self.precomputed = pre_state_quantifiers(self.property.condition)
        self.map_variable = quantified_map(self.property.condition)
        self.ctx.load_precomputed = self._load_precomputed
        if self.map_variable is not None:
            self.ctx.outermost_loop = partial(self._each_changed_key, self.map_variable)

    def emit_function(self) -> Function:
        b = self.b
        value = self.ctx.emit(self.property.condition)
        b.ret(b.select(value, i64(StepResult.HOLDS), i64(StepResult.VIOLATED)))
        b.finish()
        return b.function

    def test_flag(self, bit: int) -> Value:
        """Emit a test of one of the flags that were precomputed for the old state (see `Job.STUTTER`)."""
        return self.b.trunc(self.b.lshr(self.flags, Value(I8, str(bit))), I1)

    def _load_precomputed(self, node: ir.Fold) -> Value | None:
        """Read the value of a quantifier from the flags, or return None if it was not precomputed."""
        return self.test_flag(1 + self.precomputed.index(node)) if node in self.precomputed else None

    @contextmanager
    def _each_changed_key(self, index: int) -> Iterator[Value]:
        """Emit a loop over the map keys whose values changed, or over all keys if stuttering violates the invariant."""
        b = self.b
        new, old = (self.ctx.variable_ref(index, state) for state in (0, 1))
        kind = new.type
        assert isinstance(kind, MapType)
        cells = cell_layout(kind)
        codes = [access.load_bits(b, ref.address, ref.shift, width(kind)) for ref in (new, old)]
        pending = b.variable(I64, b.select(self.test_flag(0), b.xor(*codes), i64((1 << cells.bits * cells.count) - 1)))
        with b.while_(lambda: b.icmp_unsigned("!=", pending.get(), i64(0))):
            # The first key occupies the highest bits.
            key = cells.emit_index(b, b.sub(i64(WORD - 1), b.leading_zeros(pending.get())))
            pending.set(b.and_(pending.get(), b.sub(b.shl(i64(1), cells.emit_shift(b, key)), i64(1))))
            with b.region("next"):
                yield self.ctx.unrank(kind.key_type, key)

    def emit_fault(self, site: int) -> None:
        self.b.ret(self.b.add(load_site(self.b, site), i64(StepResult.FAULT)))

    @property
    def read_masks(self) -> dict[int, int]:
        """The bits of the new state that the invariant reads, as a mask per word index."""
        masks: dict[int, int] = {}
        for node in walk_ir(self.property.condition):
            if isinstance(node, ir.Variable) and node.state == 0:
                for word, mask in self.ctx.layout.masks(*self.ctx.system.variables[node.index]).items():
                    masks[word] = masks.get(word, 0) | mask
        return masks


def emit_step_invariants(module: Module, system: ir.System, layout: StateLayout) -> tuple[EmittedStepInvariant, ...]:
    """Add `step_K(old, new, flags) -> StepResult` to `module` for each step invariant K of the system."""
    emitters = {
        index: StepInvariantEmitter(module, system, layout, index)
        for index, prop in enumerate(system.properties)
        if prop.is_step_invariant
    }
    emitted = []
    for index, emitter in emitters.items():
        variable = emitter.map_variable
        function = emitter.emit_function()
        conditions = len(emitter.precomputed)
        table = None
        if variable is not None and is_pointwise(emitter.property.condition, variable, emitter.precomputed):
            table = emit_pair_table(module, system, layout, f"{index}", function, variable, conditions)
        if table is not None:
            # It is rarely called, and inlining it would increase register pressure in the caller.
            function.attributes += ["noinline", "cold"]
        emitted.append(EmittedStepInvariant(index, function, emitter.read_masks, emitter.precomputed, table))
    return tuple(emitted)


def emit_stutter_check(
    module: Module, system: ir.System, layout: StateLayout, invariants: tuple[EmittedStepInvariant, ...]
) -> Function:
    """Add and return the function that fills `Job.STUTTER` for the states FIRST .. END.

    It writes one byte per state and step invariant. Bit 0 is set if the invariant holds on the stuttering step, and the
    higher bits hold the values of its precomputed quantifiers.
    """
    b, (job,) = begin_function(module, STUTTER_CHECK, VOID, job=POINTER)
    store, stutter = (b.load_at(job, int(cell), POINTER) for cell in (Job.STORE, Job.STUTTER))
    first, end = (b.load_at(job, int(cell)) for cell in (Job.FIRST, Job.END))
    with b.for_range(first, end) as state, ExitStack() as stack:
        source = b.gep(store, b.mul(state, i64(layout.words)))
        row = b.gep(stutter, b.mul(b.sub(state, first), i64(len(invariants))), I8)
        if shares_step_check(system, layout):
            stack.enter_context(StepMemo(b, job, system, layout).if_new_state(source, row))
        for position, invariant in enumerate(invariants):
            if isinstance(system.properties[invariant.index], InterpretedCondition):
                # CPython must not run it on a step that the model does not take.
                b.store_at(row, position, Value(I8, "0"))
                continue
            frame = EmitFrame((source, source), system.properties[invariant.index].locals, lambda _: b.unreachable())
            ctx = new_context(b, system, layout, frame)
            flags = Value(I8, "0")
            for bit, fold in enumerate(invariant.precomputed, 1):
                flags = b.or_(flags, b.shl(b.zext(ctx.emit(fold), I8), Value(I8, str(bit))))
            holds = b.variable(I64, i64(1))
            always = bool_constant(False)
            if invariant.table is not None:
                bits = b.lshr(b.load(invariant.table.stutter), b.lshr(b.zext(flags, I64), i64(1)))
                always = b.trunc(bits, I1)
            with b.if_(b.not_(always)):
                value = b.call(invariant.function, [source, source, flags])
                holds.set(b.zext(b.icmp_unsigned("==", value, i64(StepResult.HOLDS)), I64))
            b.store_at(row, position, b.or_(flags, b.trunc(holds.get(), I8)))
    b.ret_void()
    return b.function


def may_be_violated(b: LLVMBuilder, flags: Value, old: Value, new: Value, masks: dict[int, int]) -> Value:
    """Emit a test that an invariant is false on the stuttering step, or that a step changes the bits it reads."""
    fails_stuttering = b.icmp_unsigned("==", b.and_(flags, Value(I8, "1")), Value(I8, "0"))
    return b.or_(fails_stuttering, b.icmp_unsigned("!=", differing_bits(b, new, old, masks), i64(0)))


def emit_step_check(
    module: Module, system: ir.System, layout: StateLayout, invariants: tuple[EmittedStepInvariant, ...]
) -> Function:
    """Add `check_step(job, old, new, row)`, where `row` has the old state's flags. It returns the `StepResult` of the
    first invariant that does not hold, with that property's index in the upper 32 bits."""
    b, (job, old, new, row) = begin_function(module, STEP_CHECK, I64, **STEP_CHECK_PARAMETERS)
    b.function.attributes.append("noinline")
    common_flags = Value(I8, "1")
    all_masks: dict[int, int] = {}
    for position, invariant in enumerate(invariants):
        common_flags = b.and_(common_flags, b.load_at(row, position, I8))
        for word, bits in invariant.read_masks.items():
            all_masks[word] = all_masks.get(word, 0) | bits
    with b.if_(may_be_violated(b, common_flags, old, new, all_masks)), ExitStack() as stack:
        if shares_step_check(system, layout):
            stack.enter_context(StepMemo(b, job, system, layout).if_new_step(old, new))
        for position, invariant in enumerate(invariants):
            flags = b.load_at(row, position, I8)
            with b.if_(may_be_violated(b, flags, old, new, invariant.read_masks)):
                result = b.call(invariant.function, [old, new, flags])
                with b.if_(b.icmp_unsigned("!=", result, i64(StepResult.HOLDS)), likely=False):
                    b.ret(b.or_(result, i64(invariant.index << 32)))
    b.ret(i64(StepResult.HOLDS))
    return b.function
