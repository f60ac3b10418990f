"""Code generation for the loops of an action's successor function, over states and over the action's arguments.

`expand_K` writes the successors of the states `FIRST` .. `END` under action K, with their origins, to the buffer. It
stops early on an error or violation, or if the next state's successors might not fit. `expand` runs all actions on a
few states at a time, so that duplicate successors of neighboring states end up close together.
"""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace

from quorate.codegen import collections, stubs
from quorate.codegen.context import EmitFrame
from quorate.codegen.coverage import CoveragePlan
from quorate.codegen.entry_points import EntryPointEmitter
from quorate.codegen.guard_hoisting import MIN_FILTER_DOMAIN, schedule_guards
from quorate.codegen.guard_prefilter import find_prefilter, skip_ruled_out
from quorate.codegen.kernel_abi import ExpansionStop, Job, StateFlags
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I8, I64, POINTER, Module, Value, i64
from quorate.codegen.llvm.words import copy_words, is_unrolled
from quorate.codegen.loops import each_value
from quorate.codegen.packing import access
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import WORD, StateLayout, max_code
from quorate.codegen.picks import SeenOutcomes
from quorate.codegen.pointwise_step_invariants import only_written_key
from quorate.codegen.quantifiers import apply_mask
from quorate.codegen.set_masks import condition_to_mask
from quorate.codegen.statements import new_context
from quorate.codegen.step_invariants import (
    NO_STEP_CHECKS,
    StepChecks,
)
from quorate.codegen.step_outcomes import StepOutcomes
from quorate.codegen.units import load_site
from quorate.codegen.version_ranks import emit_renumbering
from quorate.compiler import ir
from quorate.compiler.dead_code import switched_off_prefix
from quorate.compiler.fan_out import max_fan_out
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.stubs import InterpretedAction
from quorate.language.types import MapType, SetType

MAX_UNROLLED_KEYS = 12
"""The largest map key type (usually a node type) for which a step is unrolled once per key."""
MAX_UNROLLED_IR_NODES = 1500
"""The size limit for unrolling an action over its argument values, which makes per-node bit offsets constant."""
LUCKY_SHIFT = 8
"""The left shift that moves the `HAS_STEP` of a lucky step out of the byte of `StateFlags`, until it is counted."""


class ExpansionLoopEmitter(EntryPointEmitter):
    """Base class of `ActionEmitter`, which emits everything of `expand_K(job)` except the step itself."""

    builds_in_buffer = True
    """True if the buffer is an array of states, so that a wide successor can be built in its next free slot."""

    def __init__(
        self,
        module: Module,
        system: ir.System,
        layout: StateLayout,
        action: ir.ActionIR,
        number: int,
        plan: CoveragePlan,
        *,
        steps: StepChecks = NO_STEP_CHECKS,
        name: str = "expand",
        reserved_steps: int | None = None,
        has_parts: bool = False,
    ) -> None:
        """With `reserved_steps`, the action has a prefilter. All actions then reserve equal space in the buffer, so
        that filtering does not change where a batch ends."""
        self.rank_function = emit_renumbering(module, system.variables, layout)
        b, (job,) = begin_function(module, f"{name}_{number}", I64, job=POINTER)
        # It is called once per strip, so inlining would only make LLVM optimize it twice.
        b.function.attributes.append("noinline")
        frame = EmitFrame((), action.locals, self.emit_fault)
        super().__init__(new_context(b, system, layout, frame, plan), job)
        self.ctx.on_guard = self.on_guard
        self.action_index = number
        self.stub = action if isinstance(action, InterpretedAction) else None
        self.stub_outcome: Value | None = None
        self.has_parts = has_parts
        """True if the action is split by message type into several parts, which must count a state only once."""
        prefix = None if self.stub else switched_off_prefix(action)
        self.is_switched_off = prefix is not None
        self.action = prefix or action
        self.schedule = schedule_guards(replace(action, body=()) if self.stub else self.action, system.variables)
        self.prefilter = None if reserved_steps is None else find_prefilter(self.action, self.schedule)
        self.max_steps = max_fan_out(self.action) if reserved_steps is None else reserved_steps
        self.old = b.stack_array(I64, layout.words)
        self.new = b.stack_array(I64, layout.words)
        self.copies = [b.stack_array(I64, layout.words) for _ in range(2)]
        self.is_wide = not is_unrolled(layout.words)
        """True if a state is too wide for registers, so that code works on it in place instead of on a copy."""
        frame.states = (self.new, self.old)
        self.steps = steps
        self.outcomes: StepOutcomes | None = None
        self.seen_successors: SeenOutcomes | None = None
        self.seen_bounds: SeenOutcomes | None = None
        """These three are set within `emit_picking_step`."""

    def emit_function(self) -> None:
        b = self.b
        words = self.layout.words
        store = b.load_at(self.job, int(Job.STORE), POINTER)
        self.buffer = b.load_at(self.job, int(Job.BUFFER), POINTER)
        self.origins = b.load_at(self.job, int(Job.ORIGINS), POINTER)
        live = b.load_at(self.job, int(Job.LIVE), POINTER)
        stutter = b.load_at(self.job, int(Job.STUTTER), POINTER)
        # Offset the pointer so that it can be indexed by state ID.
        live = b.gep(live, b.sub(i64(0), self.load_job(Job.BLOCK)), I8, inbounds=False)
        strip = self.load_job(Job.STRIP)
        fill_limit = b.sub(self.load_job(Job.CAPACITY), i64(self.max_steps))
        self.filled = b.variable(I64, self.load_job(Job.FILLED))
        self.enabled = b.variable(I64, self.load_job(Job.ENABLED))
        self.generated = b.variable(I64, self.load_job(Job.GENERATED))
        self.dropped = [b.variable(I64, i64(0)) for _ in self.system.constraints]
        self.state_flags = b.variable(I64, i64(0))
        # Find the step invariants that have a pair table and the one key whose cell this action can change.
        tables = [
            (i, invariant.table) for i, invariant in enumerate(self.steps.invariants) if invariant.table is not None
        ]
        keys = [only_written_key(self.action, table.variable) for _, table in tables]
        self.pair_rows = {
            i: (table, key, b.variable(I64)) for (i, table), key in zip(tables, keys, strict=True) if key is not None
        }
        self.unrolled = {key.slot for _, key, _ in self.pair_rows.values() if key.type.cardinality <= MAX_UNROLLED_KEYS}
        if max_fan_out(self.action) * sum(1 for _ in walk_ir(self.action.body)) <= MAX_UNROLLED_IR_NODES:
            enumerated = (c for c in self.action.choices if isinstance(c.domain, ir.AllOf))
            self.unrolled |= {c.slot for c in enumerated if c.domain.type.cardinality < MIN_FILTER_DOMAIN}
        self.finish = b.append_basic_block("finish")
        self.current = b.variable(I64, self.load_job(Job.FIRST))
        end = self.load_job(Job.END)
        self.ctx.coverage.load(b.load_at(self.job, int(Job.COVERAGE), POINTER))
        with self.each_state(end):
            state = self.current.get()
            with b.if_(b.icmp_signed(">", self.filled.get(), fill_limit), likely=False):
                b.branch(self.finish)
            if self.stub:
                b.branch_if(stubs.is_paused(b), self.finish)
            self.source = b.gep(store, b.mul(state, i64(words)))
            if self.is_wide:
                self.old = self.source
            else:
                copy_words(b, self.old, self.source, words)
            self.stutter_flags = b.gep(stutter, b.mul(b.sub(state, strip), i64(self.steps.count)), I8)
            for position, (table, _, row) in self.pair_rows.items():
                row.set(table.load_row(b, b.load_at(self.stutter_flags, position, I8)))
            self.state_flags.set(i64(0))
            with b.region("state") as self.disabled:
                self.emit_hoisted_guards(0)
                self.emit_argument_loops(0)
            self.update_state_flags(b.gep(live, state, I8, inbounds=False))
        b.branch(self.finish)
        b.position_at_end(self.finish)
        self.store_job(Job.FIRST, self.current.get())
        self.store_job(Job.FILLED, self.filled.get())
        self.store_job(Job.ENABLED, self.enabled.get())
        self.store_job(Job.GENERATED, self.generated.get())
        for index, dropped in enumerate(self.dropped):
            with b.if_(b.icmp_unsigned("!=", dropped.get(), i64(0))):
                self.add_to_counter(Job.DROPPED, index, dropped.get())
        self.ctx.coverage.flush(b.load_at(self.job, int(Job.COVERAGE), POINTER))
        b.ret(self.filled.get())

    def update_state_flags(self, live: Value) -> None:
        """Update the `StateFlags` of the current state, and count the state if the action is enabled in it."""
        b = self.b
        before = b.load(live, I8)
        bits = b.trunc(self.state_flags.get(), I8)
        any_step = b.or_(self.state_flags.get(), b.lshr(self.state_flags.get(), i64(LUCKY_SHIFT)))
        enabled = b.and_(any_step, i64(int(StateFlags.HAS_STEP)))
        if self.has_parts:
            counted = Value(I8, str(int(StateFlags.COUNTED)))
            is_counted = b.icmp_unsigned("==", b.and_(before, counted), counted)
            bits = b.select(b.icmp_unsigned("!=", enabled, i64(0)), b.or_(bits, counted), bits)
            enabled = b.select(is_counted, i64(0), enabled)
        self.enabled.add(enabled)
        b.store(b.or_(before, bits), live)

    @contextmanager
    def each_state(self, end: Value) -> Iterator[None]:
        """Emit the loop over the states to expand, skipping those in which the prefilter found the action disabled."""
        b = self.b
        strip = self.load_job(Job.STRIP)

        def next_candidate(state: Value) -> Value:
            return state if self.prefilter is None else skip_ruled_out(b, self.job, strip, state)

        self.current.set(next_candidate(self.current.get()))
        with b.while_(lambda: b.icmp_unsigned("<", self.current.get(), end)):
            following = next_candidate(b.add(self.current.get(), i64(1)))
            yield
            self.current.set(following)
        self.current.set(end)

    def emit_hoisted_guards(self, level: int) -> None:
        """Emit the guards that need only the first `level` arguments, evaluated in the pre-state."""
        self.ctx.frame.states = (self.old, self.old)
        self.ctx.emit_statements(self.schedule.hoisted[level])
        for guard in self.schedule.filters[level]:
            is_covered = self.ctx.coverage.is_covered(guard.passed, guard.site)
            with self.b.if_(is_covered), self.b.if_(self.b.not_(self.ctx.emit(guard.condition))):
                self.b.branch(self.disabled)

    def emit_argument_loops(self, number: int, queue: PackedRef | None = None) -> None:
        """Emit nested loops over the arguments from position `number` onward, with the step in the innermost loop."""
        if number == len(self.action.arguments):
            if self.stub or self.action.picks:
                self.emit_picking_step(queue)
            else:
                self.emit_step(queue)
            return
        choice = self.action.choices[number]
        # Argument domains are evaluated in the pre-state.
        self.ctx.frame.states = (self.old, self.old)
        if number == 0 and self.action.receives is not None:
            self.emit_message_loop(choice)
            return
        # LLVM would not unroll by default, because the loop contains a (rarely taken) step invariant call.
        unroll = choice.slot in self.unrolled
        candidates = None
        if isinstance(choice.domain, ir.AllOf) and choice.domain.type.cardinality <= WORD and not unroll:
            values = SetType(choice.domain.type)
            candidates = self.filter_domain(number, access.spill(self.b, values, i64(max_code(values))))
        loop = (
            each_value(self.ctx, choice.domain, unroll=unroll)
            if candidates is None
            else self.ctx.each_element(candidates)
        )
        with loop as value, self.b.region("choice") as self.disabled:
            self.ctx.assign_local(choice.slot, value)
            self.emit_hoisted_guards(number + 1)
            self.emit_argument_loops(number + 1, queue)

    def emit_message_loop(self, choice: ir.Choice) -> None:
        assert isinstance(choice.domain, ir.Elements)
        assert choice.domain.option is not None
        network = self.ctx.emit_members(choice.domain.container)
        option = choice.domain.option
        with ExitStack() as stack:
            queue = None
            if isinstance(network.type, MapType):
                # The queue is in the pre-state; the step dequeues at the same offset in the successor.
                queue, message = stack.enter_context(collections.each_queue_head(self.b, network, option))
            elif network.type.has_bits:
                candidates = self.filter_domain(0, network)
                if candidates is not None:
                    # Often no candidate remains, and then the loop setup is skipped too.
                    stack.enter_context(self.b.if_(collections.may_have_message(self.b, candidates, option)))
                message = stack.enter_context(self.ctx.each_element(candidates or network, option))
            else:
                message = stack.enter_context(collections.each_distinct_message(self.b, network, option))
            self.ctx.assign_local(choice.slot, message)
            self.disabled = stack.enter_context(self.b.region("choice"))
            self.emit_hoisted_guards(1)
            self.emit_argument_loops(1, queue)

    def filter_domain(self, index: int, values: PackedRef) -> PackedRef | None:
        """Copy the bitset `values` of argument `index`, minus what its filters exclude. Return None if none applies."""
        b = self.b
        choice = self.action.choices[index]
        if choice.domain.type.cardinality < MIN_FILTER_DOMAIN:
            return None
        filters = [
            (f, condition_to_mask(choice.domain, choice.slot, f.condition)) for f in self.schedule.domain_filters[index]
        ]
        remaining = None
        for guard, lookup in filters:
            if lookup is None:
                continue
            if remaining is None:
                remaining = access.allocate(b, values.type)
                access.store(b, remaining, access.load(b, values))
            with b.if_(self.ctx.coverage.is_covered(guard.passed, guard.site)):
                masks = lookup.mask.bits
                passing = apply_mask(self.ctx, lookup, [b.load_at(remaining.address, word) for word in masks], [])
                for word, bits in zip(masks, passing, strict=True):
                    b.store_at(remaining.address, word, bits)
        return remaining

    def emit_step(self, queue: PackedRef | None) -> None:
        raise NotImplementedError

    def emit_picking_step(self, queue: PackedRef | None) -> None:
        raise NotImplementedError

    def on_guard(self, kind: str, site: int) -> None:
        raise NotImplementedError

    def emit_fault(self, site: int) -> None:
        self.stop_expansion(ExpansionStop.FAULT, load_site(self.b, site))

    def stop_expansion(self, reason: ExpansionStop, detail: Value) -> None:
        self.store_job(Job.STOP_REASON, i64(int(reason)))
        self.store_job(Job.DETAIL, detail)
        self.b.branch(self.finish)
