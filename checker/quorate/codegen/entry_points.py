"""Emission of a model's entry points: a function for each action that expands a block, one for each property.

All take the address of a job: an array of 64-bit cells, numbered by `quorate.codegen.kernel_abi.Job`. Functions named
`expand_K` go through the states `FIRST` .. `END`, write the successors by action K with their origins into the buffer,
and stop early when the buffer might not hold those of the next state, or at a finding. `expand` does that for all
actions, a few states at a time, so that equal successors of neighbouring states come close together.

Step invariants are functions of their own: see `quorate.codegen.step_invariants`.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, nullcontext
from functools import partial

from quorate.codegen.block_expansion import emit_expand, stands_for, weigh
from quorate.codegen.constraints import unless_allowed
from quorate.codegen.coverage import Plan, plans
from quorate.codegen.coverage_codegen import Observer
from quorate.codegen.expressions import Frame
from quorate.codegen.fan_out import fan_out
from quorate.codegen.guard_hoisting import LEAST_SIFTED, after_step, before_step, schedule
from quorate.codegen.guard_prefilter import emit_gates, gate_of, next_left
from quorate.codegen.kernel_abi import Finding, Job, Live
from quorate.codegen.llvm.builder import Builder, begin_function
from quorate.codegen.llvm.module import I8, I64, POINTER, Module, Value, i64
from quorate.codegen.packing.access import PackedPlace
from quorate.codegen.packing.layout import WORD, StateLayout, most, width
from quorate.codegen.pointwise_step_invariants import only_key
from quorate.codegen.property_memo import LatelySeen
from quorate.codegen.set_masks import asked_of
from quorate.codegen.statements import StatementEmitter
from quorate.codegen.step_invariants import StepInvariant, StepValue, emit_step_invariants, emit_still
from quorate.codegen.version_ranks import emit_ranks
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes
from quorate.language.types import MapType, SetType
from quorate.language.types.versions import is_unobservable

MOST_UNROLLED = 12
"""The most nodes for each of which a step has code of its own."""
MOST_REPEATED = 1500
"""An action with few choices has code for each, if that comes to no more than so many nodes of the IR: the place of a
node's values in a state is a constant then."""


class Body(StatementEmitter):
    """Emits one entry point."""

    def __init__(self, builder: Builder, system: ir.System, layout: StateLayout, frame: Frame, job: Value) -> None:
        super().__init__(builder, system, layout, frame)
        self.job = job

    def get(self, cell: Job) -> Value:
        """Read a cell of the job."""
        return self.b.load_at(self.job, int(cell))

    def put(self, cell: Job, value: Value) -> None:
        self.b.store_at(self.job, int(cell), value)

    def count_at(self, cell: Job, position: int, times: Value) -> None:
        """Count something in an array of the job."""
        b, array = self.b, self.b.load_at(self.job, int(cell), POINTER)
        b.store_at(array, position, b.add(b.load_at(array, position), b.mul(times, stands_for(b, self.job))))


class ActionBody(Body):
    """Emits the expansion by one action."""

    def __init__(
        self,
        module: Module,
        system: ir.System,
        layout: StateLayout,
        number: int,
        plan: Plan,
        *,
        invariants: tuple[StepInvariant, ...] = (),
        name: str = "expand",
        with_gates: bool = False,
        has_parts: bool = False,
    ) -> None:
        self.ranks = emit_ranks(module, system.variables, layout)
        b, (job,) = begin_function(module, f"{name}_{number}", I64, job=POINTER)
        # it is called once a strip: a copy in the caller would only be optimised twice
        b.function.attributes.append("noinline")
        frame = Frame((), system.actions[number].locals, self.fault)
        super().__init__(b, system, layout, frame, job)
        self.observer = Observer(b, plan)
        self.number = number
        self.has_parts = has_parts
        """True if several actions of the system have this name (one per message type) and count a state only once."""
        self.action = system.actions[number]
        self.schedule = schedule(self.action, system.variables)
        self.gate = gate_of(self.action, self.schedule) if with_gates else None
        self.most_steps = max(map(fan_out, system.actions)) if with_gates else fan_out(self.action)
        """With gates all actions leave the same room, so that a batch ends at the same step whatever they rule out."""
        self.old = b.stack_array(I64, layout.words)
        self.new = b.stack_array(I64, layout.words)
        self.copies = [b.stack_array(I64, layout.words) for _ in range(2)]
        frame.states = (self.new, self.old)
        self.invariants = invariants
        self.is_dropped = False
        """True while steps are emitted that the first constraint is known to drop."""

    def emit_function(self) -> None:
        b, words = self.b, self.layout.words
        store = b.load_at(self.job, int(Job.STORE), POINTER)
        self.buffer = b.load_at(self.job, int(Job.BUFFER), POINTER)
        self.origins = b.load_at(self.job, int(Job.ORIGINS), POINTER)
        live = b.load_at(self.job, int(Job.LIVE), POINTER)
        still = b.load_at(self.job, int(Job.STILL), POINTER)
        # offset, so that the id of a state indexes it
        live, strip = b.at(live, b.sub(i64(0), self.get(Job.BLOCK)), I8, inside=False), self.get(Job.STRIP)
        room = b.sub(self.get(Job.ROOM), i64(self.most_steps))
        self.filled = b.variable(I64, self.get(Job.FILLED))
        self.enabled = b.variable(I64, self.get(Job.ENABLED))
        self.generated = b.variable(I64, self.get(Job.GENERATED))
        self.dropped = [b.variable(I64, i64(0)) for _ in self.system.constraints]
        self.alive = b.variable(I64, i64(0))
        # the step invariants for which a table of pairs will do, with the key whose cell changes
        found = [(at, one.pairs) for at, one in enumerate(self.invariants) if one.pairs is not None]
        keys = [only_key(self.action, pairs.variable) for _, pairs in found]
        self.rows = {
            at: (pairs, key, b.variable(I64)) for (at, pairs), key in zip(found, keys, strict=True) if key is not None
        }
        self.unrolled = {key.slot for _, key, _ in self.rows.values() if key.type.cardinality <= MOST_UNROLLED}
        if fan_out(self.action) * sum(1 for _ in nodes(self.action.body)) <= MOST_REPEATED:
            few = (one for one in self.action.choices if isinstance(one.domain, ir.AllOf))
            self.unrolled |= {one.slot for one in few if one.domain.type.cardinality < LEAST_SIFTED}
        self.finish = b.append_basic_block("finish")
        self.current = b.variable(I64, self.get(Job.FIRST))
        end = self.get(Job.END)
        self.observer.resume(b.load_at(self.job, int(Job.COVERAGE), POINTER))
        with self.each_state(end):
            state = self.current.get()
            with b.if_(b.icmp_signed(">", self.filled.get(), room), likely=False):
                b.branch(self.finish)
            source = b.at(store, b.mul(state, i64(words)))
            for word in range(words):
                b.store_at(self.old, word, b.load_at(source, word))
            self.still = b.at(still, b.mul(b.sub(state, strip), i64(len(self.invariants))), I8)
            for position, (pairs, _, row) in self.rows.items():
                row.set(pairs.row(b, b.load_at(self.still, position, I8)))
            self.alive.set(i64(0))
            with b.region("state") as self.disabled:
                self.ask_early(0)
                self.steps_of_state()
            self.record_state(b.at(live, state, I8, inside=False))
        b.branch(self.finish)
        b.position_at_end(self.finish)
        self.put(Job.FIRST, self.current.get())
        self.put(Job.FILLED, self.filled.get())
        self.put(Job.ENABLED, self.enabled.get())
        self.put(Job.GENERATED, self.generated.get())
        for number, dropped in enumerate(self.dropped):
            with b.if_(b.icmp_unsigned("!=", dropped.get(), i64(0))):
                self.count_at(Job.DROPPED, number, dropped.get())
        self.observer.flush(b.load_at(self.job, int(Job.COVERAGE), POINTER))
        b.ret(self.filled.get())

    def record_state(self, live: Value) -> None:
        """Update the `Live` bits of the current state, and count the state if the action is enabled in it."""
        b = self.b
        before, bits = b.load(live, I8), b.trunc(self.alive.get(), I8)
        enabled = b.and_(self.alive.get(), i64(int(Live.STEP)))
        if self.has_parts:
            counted = Value(I8, str(int(Live.COUNTED)))
            is_counted = b.icmp_unsigned("==", b.and_(before, counted), counted)
            bits = b.select(b.icmp_unsigned("!=", enabled, i64(0)), b.or_(bits, counted), bits)
            enabled = b.select(is_counted, i64(0), enabled)
        self.enabled.add(enabled)
        b.store(b.or_(before, bits), live)

    @contextmanager
    def each_state(self, end: Value) -> Iterator[None]:
        """The loop in which `current` goes through the states, but for those that a gate has ruled out."""
        b, strip = self.b, self.get(Job.STRIP)

        def left_from(state: Value) -> Value:
            return state if self.gate is None else next_left(b, self.job, strip, state)

        self.current.set(left_from(self.current.get()))
        with b.while_(lambda: b.icmp_unsigned("<", self.current.get(), end)):
            following = left_from(b.add(self.current.get(), i64(1)))
            yield
            self.current.set(following)
        self.current.set(end)

    def steps_of_state(self) -> None:
        """All steps from a state. Those that are dropped in any case have code of their own, of which LLVM leaves only
        what can fail or is counted."""
        b, done = self.b, self.disabled
        allowed = before_step(self.system.constraints[0], self.action) if self.system.constraints else None
        if allowed is not None:
            with b.if_(b.not_(self.emit(allowed))):
                self.is_dropped = True
                self.choose_arguments(0)
                b.branch(done)
            self.is_dropped, self.disabled = False, done
        self.choose_arguments(0)

    def ask_early(self, chosen: int) -> None:
        """Evaluate the conditions that need no more than the arguments chosen so far, in the state before the step."""
        self.frame.states = (self.old, self.old)
        self.statements(self.schedule.early[chosen])
        for one in self.schedule.filters[chosen]:
            nothing_new = self.observer.complete(one.passed, one.site)
            with self.b.if_(nothing_new), self.b.if_(self.b.not_(self.emit(one.condition))):
                self.b.branch(self.disabled)

    def choose_arguments(self, number: int, queue: PackedPlace | None = None) -> None:
        """The loops over the arguments, one inside the other; in the innermost the step itself."""
        if number == len(self.action.choices):
            self.step(queue)
            return
        choice = self.action.choices[number]
        # arguments are chosen in the state before the step
        self.frame.states = (self.old, self.old)
        if number == 0 and self.action.receives is not None:
            self.choose_message(choice)
            return
        # the call of a step invariant, rare as it is, would keep LLVM from it
        unroll = choice.slot in self.unrolled
        left = None
        if isinstance(choice.domain, ir.AllOf) and choice.domain.type.cardinality <= WORD and not unroll:
            values = SetType(choice.domain.type)
            left = self.sifted(number, self.spilled(values, i64(most(values))))
        each = self.each(choice.domain, unroll=unroll) if left is None else self.each_element(left)
        with each as value, self.b.region("choice") as self.disabled:
            self.assign(choice.slot, value)
            self.ask_early(number + 1)
            self.choose_arguments(number + 1, queue)

    def choose_message(self, choice: ir.Choice) -> None:
        assert isinstance(choice.domain, ir.Elements)
        assert choice.domain.option is not None
        whole = self.place(choice.domain.container)
        option = choice.domain.option
        with ExitStack() as stack:
            queue = None
            if isinstance(whole.type, MapType):
                # the queue lies in the old state; the step takes its head out at the same place of the new one
                queue, message = stack.enter_context(self.each_head(whole, option))
            elif whole.type.has_bits:
                left = self.sifted(0, whole)
                if left is not None:
                    # often none is left, and then nothing is computed for the loop either
                    stack.enter_context(self.b.if_(self.may_have(left, option)))
                message = stack.enter_context(self.each_element(left or whole, option))
            else:
                message = stack.enter_context(self.each_distinct(whole, option))
            self.assign(choice.slot, message)
            self.disabled = stack.enter_context(self.b.region("choice"))
            self.ask_early(1)
            self.choose_arguments(1, queue)

    def sifted(self, number: int, values: PackedPlace) -> PackedPlace | None:
        """Those of the values of an argument, a set of bits, that its sieves let through; None if it has none."""
        b, choice = self.b, self.action.choices[number]
        if choice.domain.type.cardinality < LEAST_SIFTED:
            return None
        sieves = [(one, asked_of(choice.domain, choice.slot, one.condition)) for one in self.schedule.sieves[number]]
        left = None
        for one, asked in sieves:
            if asked is None:
                continue
            if left is None:
                left = self.room(values.type)
                self.store(left, self.load(values))
            with b.if_(self.observer.complete(one.passed, one.site)):
                lying = asked.mask.bits
                passing = self.passing(asked, [b.load_at(left.address, word) for word in lying], [])
                for word, bits in zip(lying, passing, strict=True):
                    b.store_at(left.address, word, bits)
        return left

    def step(self, queue: PackedPlace | None) -> None:
        """One step: copy the state, take the message out, run the body, hand the successor over."""
        b = self.b
        self.frame.states = (self.new, self.old)
        for word in range(self.layout.words):
            b.store_at(self.new, word, b.load_at(self.old, word))
        with b.region("disabled") as self.disabled:
            if queue is not None:
                offset = b.sub(b.ptrtoint(queue.address, I64), b.ptrtoint(self.old, I64))
                self.dequeue(PackedPlace(queue.type, b.at(self.new, offset, I8), queue.shift))
            elif self.action.receives is not None:
                choice = self.action.choices[0]
                assert isinstance(choice.domain, ir.Elements)
                assert choice.domain.option is not None
                message = self.emit(ir.Local(choice.domain.type, choice.slot))
                self.consume(self.variable_place(self.action.receives, 0), message, choice.domain.option)
            self.statements(self.schedule.rest)
            self.note(Live.STEP)
            self.generated.add(i64(1))
            self.hand_over()

    def hand_over(self) -> None:
        """Check the constraints and step invariants; put the successor into the buffer."""
        b = self.b
        place = self.filled.get()
        if self.is_dropped:
            self.dropped[0].add(i64(1))
            return
        for number, constraint in enumerate(self.system.constraints):
            with unless_allowed(self, self.job, after_step(constraint, self.action)):
                self.dropped[number].add(i64(1))
                b.branch(self.disabled)
        self.write_successor(place)
        for position, invariant in enumerate(self.invariants):
            self.look_at_step(position, invariant)
        # a step that changes nothing leads to a state that is known: many steps of real protocols are such
        changed = self.changed()
        if self.ranks is not None:
            with b.if_(changed):
                self.renumber(place)
        b.store_at(self.origins, place, b.or_(self.current.get(), i64(self.number << 32)))
        self.filled.add(b.zext(changed, I64))

    def look_at_step(self, position: int, invariant: StepInvariant) -> None:
        """Ask a step invariant, if it might not hold of the step."""
        b = self.b
        known = b.load_at(self.still, position, I8)
        different = b.icmp_unsigned("==", b.and_(known, Value(I8, "1")), Value(I8, "0"))
        for word, mask in invariant.bits.items():
            changed = b.and_(b.xor(b.load_at(self.new, word), b.load_at(self.old, word)), i64(mask))
            different = b.or_(different, b.icmp_unsigned("!=", changed, i64(0)))
        if position in self.rows:
            pairs, key, row = self.rows[position]
            places = [self.variable_place(pairs.variable, state) for state in (0, 1)]
            new, old = (self.load_bits(place.address, place.shift, width(place.type)) for place in places)
            different = b.not_(pairs.holds_for(b, self.rank(key.type, self.emit(key)), new, old, row.get()))
        with b.if_(different, likely=False if position in self.rows else None):
            # it gets copies: the states themselves then stay in registers
            for copy, source in zip(self.copies, (self.old, self.new), strict=True):
                for word in range(self.layout.words):
                    b.store_at(copy, word, b.load_at(source, word))
            value = b.call(invariant.function, [*self.copies, known])
            with b.if_(b.icmp_unsigned("!=", value, i64(StepValue.HOLDS)), likely=False):
                with b.if_(b.icmp_unsigned("==", value, i64(StepValue.VIOLATED))):
                    self.renumber(self.filled.get())
                    self.found(Finding.STEP, i64(invariant.number))
                self.found(Finding.FAULT, b.sub(value, i64(StepValue.FAULT)))

    def write_successor(self, place: Value) -> None:
        """Put the new state into the buffer."""
        target = self.b.at(self.buffer, self.b.mul(place, i64(self.layout.words)))
        for word in range(self.layout.words):
            self.b.store_at(target, word, self.b.load_at(self.new, word))

    def renumber(self, place: Value) -> None:
        """Put ranks in the place of the versions in a successor that was written."""
        if self.ranks is not None:
            self.b.call(self.ranks, [self.b.at(self.buffer, self.b.mul(place, i64(self.layout.words)))])

    def changed(self) -> Value:
        """Test whether the new state differs from the old one in more than counters that no model can observe."""
        b, different = self.b, i64(0)
        counters = [self.layout.bits(name, kind) for name, kind in self.system.variables if is_unobservable(kind)]
        for word in range(self.layout.words):
            here = b.xor(b.load_at(self.new, word), b.load_at(self.old, word))
            for bits in counters:
                here = b.and_(here, i64(~bits[word])) if word in bits else here
            different = b.or_(different, here)
        return b.icmp_unsigned("!=", different, i64(0))

    def on_guard(self, kind: str, site: int) -> None:
        if kind == "within":
            self.cut(site)
        self.b.branch(self.disabled)

    def cut(self, site: int) -> None:
        """A `within` does not let the step happen."""
        self.count_at(Job.CUTS, site, i64(1))
        self.note(Live.CUT)

    def note(self, bit: Live) -> None:
        """Set a bit of what is known of the current state."""
        self.alive.set(self.b.or_(self.alive.get(), i64(int(bit))))

    def fault(self, site: int) -> None:
        self.found(Finding.FAULT, i64(site))

    def found(self, finding: Finding, detail: Value) -> None:
        self.put(Job.FINDING, i64(int(finding)))
        self.put(Job.DETAIL, detail)
        self.b.branch(self.finish)


class StateBody(Body):
    """Emits a function `NAME_K(job)` that goes through the states FIRST .. END with property K, and returns the state
    at which it ended: END, or one where the evaluation fails (FINDING says so)."""

    def __init__(
        self, module: Module, system: ir.System, layout: StateLayout, number: int, plan: Plan, name: str
    ) -> None:
        b, (job,) = begin_function(module, f"{name}_{number}", I64, job=POINTER)
        self.property = system.properties[number]
        frame = Frame((), self.property.locals, self.fault)
        super().__init__(b, system, layout, frame, job)
        self.observer = Observer(b, plan)
        self.state = b.stack_array(I64, layout.words)
        frame.states = (self.state, self.state)

    def emit_function(self) -> None:
        b, words = self.b, self.layout.words
        store = b.load_at(self.job, int(Job.STORE), POINTER)
        self.current = b.variable(I64, self.get(Job.FIRST))
        end = self.get(Job.END)
        with b.region("done") as self.done, b.while_(lambda: b.icmp_unsigned("<", self.current.get(), end)):
            source = b.at(store, b.mul(self.current.get(), i64(words)))
            for word in range(words):
                b.store_at(self.state, word, b.load_at(source, word))
            self.look()
            self.current.add(i64(1))
        self.observer.flush(b.load_at(self.job, int(Job.COVERAGE), POINTER))
        b.ret(self.current.get())

    def look(self) -> None:
        """Emit what is done with the property in the current state."""
        raise NotImplementedError

    def fault(self, site: int) -> None:
        self.put(Job.FINDING, i64(int(Finding.FAULT)))
        self.put(Job.DETAIL, i64(site))
        self.b.branch(self.done)


class PropertyBody(StateBody):
    """Emits `property_K(job)`: it ends at the first state at which an invariant is false, or a reachability condition
    true."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int, plan: Plan) -> None:
        super().__init__(module, system, layout, number, plan, "property")
        self.lately = LatelySeen.of(self.b, system, layout, self.property)

    def look(self) -> None:
        b = self.b
        with nullcontext() if self.lately is None else self.lately.if_new(self.state):
            holds = self.emit(self.property.condition)
            with b.if_(holds if self.property.kind == "reachable" else b.not_(holds), likely=False):
                b.branch(self.done)


def emit_steps(module: Module, system: ir.System, layout: StateLayout) -> None:
    """Add the entry points of all actions and properties to a module."""
    invariants = emit_step_invariants(module, system, layout)
    still = emit_still(module, system, layout, invariants)
    expansions, found = [], {}
    planned = plans(system)
    names = [action.name for action in system.actions]
    last_parts = {name: number for number, name in enumerate(names) if names.count(name) > 1}
    for number, name in enumerate(names):
        plan, has_parts = planned[number], name in last_parts
        body = ActionBody(
            module, system, layout, number, plan, invariants=invariants, with_gates=True, has_parts=has_parts
        )
        body.emit_function()
        expansions.append(body.b.function)
        if body.gate is not None:
            found[number] = body.gate
    gates = emit_gates(module, system, layout, found, planned) if found else None
    expand = partial(emit_expand, module, expansions, gates=gates, last_parts=last_parts.values())
    expand(before_strip=lambda b, job: b.call(still, [job]))

    def before_state(b: Builder, job: Value) -> None:
        weigh(b, job)
        b.call(still, [job])

    expand(name="expand_canonical", strip=1, before_strip=before_state)
    for number, prop in enumerate(system.properties):
        if prop.kind != "step_invariant":
            plan = planned[len(system.actions) + number]
            PropertyBody(module, system, layout, number, plan).emit_function()
