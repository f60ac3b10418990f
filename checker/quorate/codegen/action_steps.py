"""Code generation for one step of an action: its body, the checks on its successor, and the output to the buffer.

Step invariants are compiled to separate functions; see `quorate.codegen.step_invariants`.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from quorate.codegen import stubs
from quorate.codegen.constraints import if_constraint_violated
from quorate.codegen.expansion_loops import LUCKY_SHIFT, ExpansionLoopEmitter
from quorate.codegen.guard_hoisting import restrict_to_action
from quorate.codegen.kernel_abi import ExpansionStop, Job, StateFlags, StepResult
from quorate.codegen.llvm.module import I8, I64, Function, Value, i64
from quorate.codegen.llvm.words import ALL_BITS, copy_words, differing_bits
from quorate.codegen.packing import access, ranking
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import width
from quorate.codegen.picks import SeenOutcomes, each_candidate
from quorate.codegen.statements import consume_message, dequeue
from quorate.codegen.step_invariants import (
    EmittedStepInvariant,
    may_be_violated,
)
from quorate.codegen.step_outcomes import StepOutcomes
from quorate.codegen.units import load_site
from quorate.compiler import ir
from quorate.compiler.fan_out import max_outcomes
from quorate.language.types.versions import is_unobservable_counter


class ActionEmitter(ExpansionLoopEmitter):
    """Emitter of `expand_K(job)`, which generates the successors of a range of states under action K."""

    def emit_picking_step(self, queue: PackedRef | None) -> None:
        """Emit a step that may have several outcomes. Equal ones count once."""
        b = self.b
        flags, first = self.state_flags.get(), self.filled.get()
        self.outcomes = outcomes = StepOutcomes(b)
        self.seen_successors = SeenOutcomes(b, max_outcomes(self.action), self.layout.words)
        self.seen_bounds = SeenOutcomes(b, max_outcomes(self.action), 1)
        with self.each_outcome(), b.region("candidate") as self.disabled:
            outcomes.note_tried()
            self.emit_step(queue)
        self.outcomes = self.seen_successors = self.seen_bounds = None
        self.mark_luck(outcomes, flags, first)

    @contextmanager
    def each_outcome(self) -> Iterator[None]:
        b = self.b
        if self.stub is None:
            with each_candidate(self.ctx, self.action.picks):
                yield
            return
        with stubs.each_outcome(self.ctx, self.stub, self.old) as self.stub_outcome:
            with b.if_(b.icmp_unsigned(">=", self.filled.get(), self.load_job(Job.CAPACITY)), likely=False):
                stubs.refuse_outcomes(self.ctx, self.stub)
            yield

    def mark_luck(self, outcomes: StepOutcomes, flags: Value, first: Value) -> None:
        """Correct the output of a lucky step, before which the state had `flags` and the buffer `first` entries."""
        b = self.b
        with b.if_(outcomes.may_be_disabled(), likely=False):
            has_step = b.and_(self.state_flags.get(), i64(int(StateFlags.HAS_STEP)))
            self.state_flags.set(b.or_(flags, b.shl(has_step, i64(LUCKY_SHIFT))))
            self.set_state_flag(StateFlags.MAY_STEP)

    def emit_step(self, queue: PackedRef | None) -> None:
        """Emit one step: copy the state, consume the received message, run the body and output the successor."""
        b = self.b
        if self.is_wide and self.builds_in_buffer:
            self.new = self.successor_address(self.filled.get())
        self.ctx.frame.states = (self.new, self.old)
        copy_words(b, self.new, self.old, self.layout.words)
        self.ctx.coverage.begin_step()
        with b.region("disabled") as self.disabled:
            if queue is not None:
                offset = b.sub(b.ptrtoint(queue.address, I64), b.ptrtoint(self.old, I64))
                dequeue(self.ctx, PackedRef(queue.type, b.gep(self.new, offset, I8), queue.shift))
            elif self.action.receives is not None:
                choice = self.action.choices[0]
                assert isinstance(choice.domain, ir.Elements)
                assert choice.domain.option is not None
                message = self.ctx.emit(ir.Local(choice.domain.type, choice.slot))
                consume_message(self.ctx, self.ctx.variable_ref(self.action.receives, 0), message, choice.domain.option)
            if self.stub and self.stub_outcome:
                stubs.apply_outcome(self.ctx, self.stub, self.stub_outcome)
            self.ctx.emit_statements(self.schedule.rest)
            if self.is_switched_off:
                return
            self.set_state_flag(StateFlags.HAS_STEP)
            self.ctx.coverage.end_step(is_pruned=False)
            if self.outcomes is not None:
                self.outcomes.note_taken(self.has_state_changed())
            if self.seen_successors is not None:
                self.seen_successors.add_or_skip(self.new, self.disabled)
            self.generated.add(i64(1))
            self.output_successor()

    def output_successor(self) -> None:
        """Check the constraints and step invariants, and append the successor to the buffer."""
        b = self.b
        slot = self.filled.get()
        for index, constraint in enumerate(self.system.constraints):
            with if_constraint_violated(self.ctx, self.job, restrict_to_action(constraint, self.action)):
                self.dropped[index].add(i64(1))
                self.check_dropped_step(slot)
                b.branch(self.disabled)
        self.write_successor(slot)
        self.check_step_invariants(slot)
        # Stuttering steps, which are common in real protocols, lead to a visited state and are discarded.
        changed = self.has_state_changed()
        if self.rank_function is not None:
            with b.if_(changed):
                self.renumber_versions(slot)
        b.store_at(self.origins, slot, b.or_(self.current.get(), i64(self.action_index << 32)))
        self.filled.add(b.zext(changed, I64))

    def check_dropped_step(self, slot: Value) -> None:
        """Check the step invariants and the invariants on a step that a constraint drops, as TLC does."""
        b = self.b
        assert self.steps.dropped is not None
        self.write_successor(slot)
        self.check_step_invariants(slot)
        result = b.call(self.steps.dropped, [self.job, self.source, self.successor_address(slot)])
        with b.if_(b.icmp_unsigned("!=", result, i64(StepResult.HOLDS)), likely=False):
            self.renumber_versions(slot)
            self.stop_expansion(ExpansionStop.DROPPED_STATE, result)

    def check_step_invariants(self, slot: Value) -> None:
        if self.steps.shared is not None:
            self.call_step_check(self.steps.shared, slot)
        else:
            for position, invariant in enumerate(self.steps.invariants):
                self.check_step_invariant(position, invariant)

    def call_step_check(self, function: Function, slot: Value) -> None:
        """Emit a call of the function that checks all step invariants on the successor at `slot`."""
        b = self.b
        result = b.call(function, [self.job, self.source, self.successor_address(slot), self.stutter_flags])
        self.stop_unless_step_holds(b.and_(result, i64(0xFFFF_FFFF)), b.lshr(result, i64(32)))

    def stop_unless_step_holds(self, result: Value, invariant: Value) -> None:
        b = self.b
        with b.if_(b.icmp_unsigned("!=", result, i64(StepResult.HOLDS)), likely=False):
            with b.if_(b.icmp_unsigned("==", result, i64(StepResult.VIOLATED))):
                self.renumber_versions(self.filled.get())
                self.stop_expansion(ExpansionStop.STEP_VIOLATION, invariant)
            self.stop_expansion(ExpansionStop.FAULT, b.sub(result, i64(StepResult.FAULT)))

    def check_step_invariant(self, position: int, invariant: EmittedStepInvariant) -> None:
        """Emit a call of a step invariant, skipped when cheaper tests show that it holds for this step."""
        b = self.b
        flags = b.load_at(self.stutter_flags, position, I8)
        needs_check = may_be_violated(b, flags, self.old, self.new, invariant.read_masks)
        if position in self.pair_rows:
            table, key, row = self.pair_rows[position]
            refs = [self.ctx.variable_ref(table.variable, state) for state in (0, 1)]
            new, old = (access.load_bits(b, ref.address, ref.shift, width(ref.type)) for ref in refs)
            needs_check = b.not_(
                table.allows_step(b, ranking.rank(b, key.type, self.ctx.emit(key)), new, old, row.get())
            )
        with b.if_(needs_check, likely=False if position in self.pair_rows else None):
            # Pass copies, so that the states themselves can stay in registers.
            for copy, source in zip(self.copies, (self.old, self.new), strict=True):
                copy_words(b, copy, source, self.layout.words)
            self.stop_unless_step_holds(b.call(invariant.function, [*self.copies, flags]), i64(invariant.index))

    def successor_address(self, slot: Value) -> Value:
        return self.b.gep(self.buffer, self.b.mul(slot, i64(self.layout.words)))

    def write_successor(self, slot: Value) -> None:
        if not (self.is_wide and self.builds_in_buffer):
            copy_words(self.b, self.successor_address(slot), self.new, self.layout.words)

    def renumber_versions(self, slot: Value) -> None:
        """Replace each version by its rank in the successor at buffer position `slot`."""
        if self.rank_function is not None:
            self.b.call(self.rank_function, [self.successor_address(slot)])

    def has_state_changed(self) -> Value:
        """Emit a test that the successor differs from the pre-state, ignoring counters that a model cannot observe."""
        masks = dict.fromkeys(range(self.layout.words), ALL_BITS)
        for name, kind in self.system.variables:
            if is_unobservable_counter(kind):
                for word, bits in self.layout.masks(name, kind).items():
                    masks[word] &= ~bits
        return self.b.icmp_unsigned("!=", differing_bits(self.b, self.new, self.old, masks), i64(0))

    def on_guard(self, kind: str, site: int) -> None:
        if kind == "within":
            if self.outcomes is not None:
                self.outcomes.note_pruned()
            self.record_pruned_once(site)
        self.b.branch(self.disabled)

    def record_pruned_once(self, site: int) -> None:
        """Record a pruned step, unless the same bound has pruned another of its candidates."""
        if self.seen_bounds is not None:
            number = self.b.stack_array(I64, 1)
            self.b.store_at(number, 0, load_site(self.b, site))
            self.seen_bounds.add_or_skip(number, self.disabled)
        self.record_pruned(site)

    def record_pruned(self, site: int) -> None:
        self.add_to_counter(Job.PRUNED, load_site(self.b, site), i64(1))
        self.set_state_flag(StateFlags.PRUNED)

    def set_state_flag(self, bit: StateFlags) -> None:
        self.state_flags.set(self.b.or_(self.state_flags.get(), i64(int(bit))))
