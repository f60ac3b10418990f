"""Code generation for guard prefilters: cheap tests that rule out an action in a state before it is tried.

Most actions are disabled in most states, because no matching message is in flight or no node has the role. The
prefilters of all actions run together over a strip of states, transposed word by word so that LLVM vectorizes the loop.
Each action then visits only the remaining states. Like the filters of `quorate.codegen.guard_hoisting`, this
optimization is unobservable.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import reduce

from quorate.codegen import collections
from quorate.codegen.context import EmitFrame
from quorate.codegen.coverage import CoveragePlan
from quorate.codegen.guard_hoisting import GuardFilter, GuardSchedule
from quorate.codegen.kernel_abi import STRIP, STRIP_CELLS, Job
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I1, I8, I64, POINTER, VOID, Function, Module, Value, bool_constant, i64
from quorate.codegen.packing.layout import WORD, StateLayout, is_narrow
from quorate.codegen.packing.sorted_collections import has_few_slots
from quorate.codegen.statements import new_context
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read, read_set, walk_ir
from quorate.compiler.speculation_safety import may_fail
from quorate.compiler.stubs import InterpretedAction
from quorate.language.types import MapType

MAX_ARGUMENT_VALUES = 8
"""With more argument values than this, some value passes in nearly every state."""
MAX_PREFILTER_NODES = 120
"""The size limit in IR nodes. A larger prefilter costs more compile time than it saves."""
_GROUP_SIZE = 12
"""The number of prefilters evaluated in one loop; each needs a register."""
_CHEAP_NODES = (ir.Const, ir.Local, ir.Variable, ir.Field, ir.Index, ir.Operate, ir.Lazy, ir.Convert)


@dataclass(frozen=True)
class GuardPrefilter:
    """A cheap necessary condition for an action to be enabled: all `conditions` hold for some value of `argument` (if
    any), and `bag` (if any) contains a message of the received type."""

    conditions: tuple[GuardFilter, ...]
    argument: ir.Choice | None
    bag: ir.Elements | None


def find_prefilter(action: ir.ActionIR, schedule: GuardSchedule) -> GuardPrefilter | None:
    """Return the prefilter of an action, or None if no cheap test can rule the action out."""
    if isinstance(action, InterpretedAction) or may_fail(action.choices):
        return None
    first = action.choices[0].domain if action.receives is not None else None
    bag = first if isinstance(first, ir.Elements) and has_few_slots(first.container.type) else None
    cheap = [(guard, locals_read(guard.condition)) for guard in schedule.required if _is_cheap(guard.condition)]
    scalars = (c for c in action.choices if isinstance(c.domain, ir.AllOf) and c.domain.type.is_scalar)
    guarded = (c for c in scalars if any(slots == {c.slot} for _, slots in cheap))
    argument = next((c for c in guarded if 0 < c.domain.type.cardinality <= MAX_ARGUMENT_VALUES), None)
    conditions = []
    size = 0
    for guard, slots in cheap:
        if slots <= (set() if argument is None else {argument.slot}):
            size += len([*walk_ir(guard.condition)]) * (argument.domain.type.cardinality if argument and slots else 1)
            conditions += [guard] if size <= MAX_PREFILTER_NODES else []
    return GuardPrefilter(tuple(conditions), argument, bag) if conditions or bag else None


def _is_cheap(condition: ir.Expr) -> bool:
    """Return True if `condition` needs no loop and no memory other than the state's words."""
    match condition:
        case ir.Index(kind, ir.Variable(MapType()), ir.Local() | ir.Const()) if is_narrow(kind):
            return True
    parts = [part for part in vars(condition).values() if isinstance(part, ir.Expr)]
    parts += getattr(condition, "arguments", ())
    return isinstance(condition, _CHEAP_NODES) and is_narrow(condition.type) and all(map(_is_cheap, parts))


@dataclass(frozen=True)
class PrefilterFunction:
    """The generated `function(job, out)` that evaluates the prefilters of `actions` on the states from `Job.STRIP` on.
    For each action it writes a bitmap of `STRIP_CELLS` words to `out`. A set bit means that the action is disabled."""

    function: Function
    actions: frozenset[int]


def emit_prefilters(
    module: Module,
    system: ir.System,
    layout: StateLayout,
    tests: dict[int, GuardPrefilter],
    plans: Sequence[CoveragePlan],
    name: str = "prefilters",
) -> PrefilterFunction:
    """Add the function that evaluates the prefilters in `tests`, keyed by action index, to `module`."""
    b, (job, out) = begin_function(module, name, VOID, job=POINTER, out=POINTER)
    b.function.attributes.append("noinline")
    entries = list(tests.items())
    variables = {index for _, p in entries for index in read_set((p.bag, *(c.condition for c in p.conditions)))}
    words = sorted({word for index in variables for word in layout.masks(*system.variables[index])})
    columns = {word: b.stack_array(I64, WORD) for word in words}
    state = b.stack_array(I64, layout.words)
    store, coverage = (b.load_at(job, int(cell), POINTER) for cell in (Job.STORE, Job.COVERAGE))
    strip, limit = (b.load_at(job, int(cell)) for cell in (Job.STRIP, Job.LIMIT))
    # Lanes past the last state are evaluated too, so initialize them.
    with b.for_range(0, WORD) as lane:
        for column in columns.values():
            b.store_at(column, lane, i64(0))
    with b.for_range(0, STRIP_CELLS, hint="short") as part:
        first = b.add(strip, b.mul(part, i64(WORD)))
        count = b.signed_min(b.sub(limit, first), i64(WORD))
        with b.for_range(0, count, hint="short") as lane:
            source = b.gep(store, b.mul(b.add(first, lane), i64(layout.words)))
            for word, column in columns.items():
                b.store_at(column, lane, b.load_at(source, word))
        for begin in range(0, len(entries), _GROUP_SIZE):
            emitters = [
                _PrefilterEmitter(b, system, layout, state, index, prefilter, plans[index], coverage)
                for index, prefilter in entries[begin : begin + _GROUP_SIZE]
            ]
            with b.for_range(0, WORD, hint="short") as lane:
                for word, column in columns.items():
                    b.store_at(state, word, b.load_at(column, lane))
                for emitter in emitters:
                    emitter.emit_test(b.shl(i64(1), lane))
            for emitter in emitters:
                b.store_at(out, b.add(part, i64(STRIP_CELLS * emitter.index)), emitter.ruled_out.get())
    b.ret_void()
    return PrefilterFunction(b.function, frozenset(tests))


class _PrefilterEmitter:
    """Emitter of one action's prefilter, evaluated on the state at a fixed address."""

    def __init__(
        self,
        b: LLVMBuilder,
        system: ir.System,
        layout: StateLayout,
        state: Value,
        index: int,
        prefilter: GuardPrefilter,
        plan: CoveragePlan,
        coverage: Value,
    ) -> None:
        self.b = b
        self.index = index
        self.prefilter = prefilter
        self.ruled_out = b.variable(I64, i64(0))
        frame = EmitFrame((state, state), system.actions[index].locals, lambda _: None)
        self.ctx = new_context(b, system, layout, frame, plan)
        self.ctx.coverage.load(coverage)
        # A condition cannot rule out the action while the path to it can still add coverage.
        self.uncovered = [b.not_(self.ctx.coverage.is_covered(c.passed, c.site)) for c in prefilter.conditions]

    def emit_test(self, bit: Value) -> None:
        """Emit code that sets `bit` in `ruled_out` if the prefilter rejects the state."""
        b = self.b
        prefilter = self.prefilter
        passes = bool_constant(False)
        for rank in range(1 if prefilter.argument is None else prefilter.argument.domain.type.cardinality):
            if prefilter.argument is not None:
                value = self.ctx.unrank(prefilter.argument.domain.type, i64(rank))
                self.ctx.assign_local(prefilter.argument.slot, value)
            results = (
                b.or_(self.ctx.emit(guard.condition), uncovered)
                for guard, uncovered in zip(prefilter.conditions, self.uncovered, strict=True)
            )
            passes = b.or_(passes, reduce(b.and_, results, bool_constant(True)))
        if prefilter.bag is not None:
            assert prefilter.bag.option is not None
            slots = collections.match_slot_types(b, self.ctx.emit_ref(prefilter.bag.container), prefilter.bag.option)
            passes = b.and_(passes, reduce(b.or_, slots, bool_constant(False)))
        self.ruled_out.set(b.or_(self.ruled_out.get(), b.select(passes, i64(0), bit)))


class PrefilterMaskEmitter:
    """Emitter of the code that updates and reads the disabled-action bitmaps, `strip` (`STRIP` or 1) states at once."""

    def __init__(self, b: LLVMBuilder, job: Value, prefilters: PrefilterFunction, strip: int) -> None:
        self.b = b
        self.job = job
        self.prefilters = prefilters
        self.strip = strip
        self.ruled_out = b.stack_array(I64, STRIP_CELLS * (max(prefilters.actions) + 1))
        self.offset = b.variable(I64, i64(STRIP))
        """The offset of the current strip within the states that were last prefiltered."""

    def advance_strip(self) -> None:
        """Emit code that moves to the next batch of states, and reruns the prefilters if they have not covered it."""
        b = self.b
        self.offset.add(i64(self.strip))
        with b.if_(b.icmp_unsigned(">=", self.offset.get(), i64(STRIP))):
            b.call(self.prefilters.function, [self.job, self.ruled_out])
            self.offset.set(i64(0))

    @contextmanager
    def unless_ruled_out(self, action: int) -> Iterator[None]:
        """Wrap an action's call: skip it for a single rejected state, or pass the batch's bitmap in `Job.RULED_OUT`."""
        b = self.b
        mask = b.gep(self.ruled_out, STRIP_CELLS * action, inbounds=False)
        with b.region("tried") as skip:
            if action in self.prefilters.actions and self.strip == 1:
                part, bit = b.udivmod(self.offset.get(), WORD)
                b.branch_if(b.trunc(b.lshr(b.load_at(mask, part), bit), I1), skip)
            elif action in self.prefilters.actions:
                for word in range(STRIP_CELLS):
                    b.store_at(self.job, Job.RULED_OUT + word, b.load_at(mask, word))
            yield


def skip_ruled_out(b: LLVMBuilder, job: Value, strip: Value, state: Value) -> Value:
    """Emit code that advances `state` toward the next state not marked in `Job.RULED_OUT`, a bitmap that starts at
    state `strip`. Looping over each word's bits would run slightly faster, but make compilation an eighth slower."""
    byte, bit = b.udivmod(b.and_(b.sub(state, strip), i64(STRIP - 1)), 8)
    ruled_out = b.lshr(b.load_unaligned(b.gep(b.gep(job, int(Job.RULED_OUT)), byte, I8)), bit)
    return b.add(state, b.trailing_zeros(b.or_(b.not_(ruled_out), i64(1 << WORD - 1))))
