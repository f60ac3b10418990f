"""Code generation for the functions of `engine.model_code.ModelCode`.

They work on a *local state*, which lacks the messages that are compared by inclusion. A handler gets such a message as
an argument, and a send is written to the output, so the cost of a step does not depend on the size of the network.
"""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any, NamedTuple

from quorate.codegen import collections, stubs
from quorate.codegen.context import EmitFrame
from quorate.codegen.coverage import CoveragePlan, plan_coverage
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I8, I64, POINTER, Function, Module, Value, i64
from quorate.codegen.llvm.words import as_value, copy_words, each_word
from quorate.codegen.loops import each_value
from quorate.codegen.packing import access, ranking
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import state_layout
from quorate.codegen.picks import each_candidate
from quorate.codegen.statements import consume_message, dequeue, new_context
from quorate.codegen.units import load_site
from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read
from quorate.compiler.stubs import InterpretedAction
from quorate.language.types import MapType, NodeType, Type
from quorate.search.cover.accesses import AccessedCell, is_message_set
from quorate.search.cover.engine import model_code as abi
from quorate.search.cover.fairness_groups import GroupNumbering
from quorate.search.symmetry.transposition_codegen import TranspositionEmitter

_STEP_PARAMETERS = {"state": POINTER, "actor": I64, "message": I64, "output": POINTER, "room": I64, "coverage": POINTER}


class StepShapes(NamedTuple):
    """The part of a plan that the code depends on.

    `actors` has the actor of each action, with the number of the first actor of its type. `swaps` are the adjacent
    transpositions that generate the symmetry group.
    """

    channels: dict[AccessedCell, Type]
    actors: tuple[tuple[ir.Expr | None, int], ...]
    swaps: tuple[tuple[NodeType, int], ...]
    groups: tuple[GroupNumbering, ...]
    reports_sends: bool = False


def emit_model_code(module: Module, system: ir.System, shapes: StepShapes) -> None:
    numbers = range(len(system.actions))
    plans = plan_coverage(system)
    words = sum(plans[number].words for number in numbers)
    steps = [_LocalStepEmitter(module, system, shapes, number, plans[number]).emit(words) for number in numbers]
    b, arguments = begin_function(module, "run_steps", I64, **_STEP_PARAMETERS)
    end = b.variable(I64, i64(0))
    for number in numbers:
        with _if_offered(b, system, shapes, number, *arguments[1:3]):
            end.set(b.call(steps[number], [*arguments, end.get()]))
    b.ret(end.get())
    b, arguments = begin_function(module, "may_receive", I64, actor=I64, message=I64)
    for number in numbers:
        with _if_offered(b, system, shapes, number, *arguments):
            b.ret(i64(1))
    b.ret(i64(0))
    _emit_conditions(module, system)
    _emit_transpositions(module, system, shapes)


def _equals(b: LLVMBuilder, value: Value, number: Value | int) -> Value:
    return b.icmp_unsigned("==", value, as_value(number))


def _channel_of(action: ir.ActionIR, shapes: StepShapes) -> int:
    """Return the number of the channel from which an action receives, or 0 if there is none."""
    if action.receives is None:
        return 0
    cell = AccessedCell(action.receives, getattr(action.choices[0].domain, "option", None))
    return list(shapes.channels).index(cell) + 1 if cell in shapes.channels else 0


def _payload(b: LLVMBuilder, message: Value) -> Value:
    return b.lshr(message, i64(abi.CHANNEL_BITS))


def _message_code(b: LLVMBuilder, payload: Value, channel: int) -> Value:
    return b.or_(b.shl(payload, i64(abi.CHANNEL_BITS)), i64(channel))


@contextmanager
def _if_offered(
    b: LLVMBuilder, system: ir.System, shapes: StepShapes, number: int, actor: Value, message: Value
) -> Iterator[None]:
    """Emit the `with` body for the case that an actor may take an action with a message, in some state."""
    action = system.actions[number]
    key, first = shapes.actors[number]
    channel = _channel_of(action, shapes)
    with b.if_(_equals(b, b.and_(message, i64(abi.MAX_CHANNELS)), channel)):
        rank = b.sub(actor, i64(first))
        is_actor = b.icmp_unsigned("<", rank, i64(1 if key is None else key.type.cardinality))
        if key is not None and channel and locals_read(key) <= {action.choices[0].slot}:
            ctx = new_context(b, system, state_layout(system.variables), EmitFrame((), action.locals, lambda _: None))
            ctx.assign_local(action.choices[0].slot, _payload(b, message))
            is_actor = _equals(b, ranking.rank(b, key.type, ctx.emit(key)), rank)
        with b.if_(is_actor):
            yield


class _LocalStepEmitter:
    """An emitter of the function that appends the steps of one action to the output, from the position `start`."""

    def __init__(self, module: Module, system: ir.System, shapes: StepShapes, number: int, plan: CoveragePlan) -> None:
        b, arguments = begin_function(module, f"step_{number}", I64, **_STEP_PARAMETERS, start=I64)
        b.function.attributes.append("noinline")
        self.b = b
        self.old, self.actor, self.message, self.output, self.room, self.coverage, start = arguments
        self.shapes = shapes
        self.number = number
        self.action = system.actions[number]
        layout = state_layout(system.variables)
        self.new = b.stack_array(I64, layout.words)
        frame = EmitFrame((self.old, self.old), self.action.locals, lambda site: self.end_step(abi.FAILED, site))
        self.ctx = new_context(b, system, layout, frame, plan)
        self.ctx.on_guard = self.on_guard
        self.ctx.divert_update = self.divert_update
        self.record = b.variable(I64, start)
        self.changes = b.variable(I64, i64(0))
        self.group = b.variable(I64, i64(0))
        self.first_change = abi.SUCCESSOR + layout.words

    def emit(self, coverage_words: int) -> Function:
        b = self.b
        key, first = self.shapes.actors[self.number]
        unbound = locals_read(key)
        queue = None
        with ExitStack() as loops:
            self.next_step = loops.enter_context(b.region("action"))
            for position, choice in enumerate((*self.action.arguments, None)):
                if key is not None and not unbound:
                    number = b.add(ranking.rank(b, key.type, self.ctx.emit(key)), i64(first))
                    b.branch_if(b.not_(_equals(b, number, self.actor)), self.next_step)
                    key = None
                if choice is None:
                    break
                if position == 0 and self.action.receives is not None:
                    queue, value = loops.enter_context(self.each_message(choice.domain))
                else:
                    value = loops.enter_context(each_value(self.ctx, choice.domain))
                self.ctx.assign_local(choice.slot, value)
                unbound.discard(choice.slot)
                self.next_step = loops.enter_context(b.region("choice"))
            outcome = None
            if isinstance(self.action, InterpretedAction):
                outcome = loops.enter_context(stubs.each_outcome(self.ctx, self.action, self.old))
            loops.enter_context(each_candidate(self.ctx, self.action.picks))
            self.next_step = loops.enter_context(b.region("outcome"))
            self.emit_step(queue, outcome)
        self.report_coverage(coverage_words)
        b.ret(self.record.get())
        b.finish()
        return b.function

    def report_coverage(self, words: int) -> None:
        """Emit code that adds this call's bits to the coverage array, whose sections have `words` words."""
        b = self.b
        for word, unseen in enumerate(self.ctx.coverage.unseen, self.ctx.coverage.plan.first_word):
            seen = b.not_(unseen.get())
            new = b.and_(seen, b.not_(b.load_at(self.coverage, abi.TAKEN_BITS * words + word)))
            additions = {abi.SEEN * words + word: seen, abi.NEW * words + word: new, abi.HAS_NEW * words: new}
            for index, bits in additions.items():
                b.store_at(self.coverage, index, b.or_(b.load_at(self.coverage, index), bits))

    @contextmanager
    def each_message(self, domain: Any) -> Iterator[tuple[PackedRef | None, Value]]:
        """Emit a loop over the messages to receive, each with its queue if the network is FIFO."""
        if _channel_of(self.action, self.shapes):
            yield None, _payload(self.b, self.message)
            return
        network = self.ctx.emit_members(domain.container)
        if isinstance(network.type, MapType):
            with collections.each_queue_head(self.b, network, domain.option) as head:
                yield head
        else:
            with self.ctx.each_element(network, domain.option) as message:
                yield None, message

    def emit_step(self, queue: PackedRef | None, outcome: Value | None) -> None:
        b = self.b
        ctx = self.ctx
        copy_words(b, self.new, self.old, ctx.layout.words)
        ctx.frame.states = (self.new, self.old)
        self.changes.set(i64(0))
        ctx.coverage.begin_step()
        # The body may assign to its arguments.
        self.group.set(self.fairness_group())
        if queue is not None:
            offset = b.sub(b.ptrtoint(queue.address, I64), b.ptrtoint(self.old, I64))
            dequeue(ctx, PackedRef(queue.type, b.gep(self.new, offset, I8), queue.shift))
        elif self.action.receives is not None:
            choice: Any = self.action.choices[0]
            message = ctx.emit(ir.Local(choice.domain.type, choice.slot))
            consume_message(ctx, ctx.variable_ref(self.action.receives, 0), message, choice.domain.option)
        if isinstance(self.action, InterpretedAction) and outcome is not None:
            stubs.apply_outcome(ctx, self.action, outcome)
        else:
            ctx.emit_statements(self.action.body)
        for word in each_word(b, ctx.layout.words):
            self.put(b.add(as_value(word), i64(abi.SUCCESSOR)), b.load_at(self.new, word))
        ctx.coverage.end_step(is_pruned=False)
        for reached in ctx.coverage.reached_sends.values() if self.shapes.reports_sends else ():
            self.add_change(b.or_(reached.get(), i64(abi.COVERAGE)))
        self.end_step(abi.TAKEN, ir.NO_SITE)

    def fairness_group(self) -> Value:
        b = self.b
        first, positions = self.shapes.groups[self.number]
        rank = i64(0)
        for choice in (self.action.choices[position] for position in positions):
            kind = choice.domain.type
            digit = ranking.rank(b, kind, self.ctx.emit(ir.Local(kind, choice.slot)))
            rank = b.add(b.mul(rank, i64(kind.cardinality)), digit)
        return b.add(rank, i64(first))

    def put(self, offset: Value, value: Value) -> None:
        # Whatever does not fit goes to the spare word at the end.
        self.b.store_at(self.output, self.b.signed_min(self.b.add(self.record.get(), offset), self.room), value)

    def add_change(self, word: Value) -> None:
        self.put(self.b.add(self.changes.get(), i64(self.first_change)), word)
        self.changes.add(i64(1))

    def end_step(self, outcome: int, site: int) -> None:
        b = self.b
        length = b.add(self.changes.get(), i64(self.first_change))
        header = [length, i64(outcome), i64(self.number), self.group.get(), load_site(b, site)]
        self.record.set(b.call(_header_writer(b.module), [self.output, self.room, self.record.get(), *header]))
        b.branch(self.next_step)

    def on_guard(self, kind: str, site: int) -> None:
        if kind == "within":
            self.end_step(abi.PRUNED, site)
        else:
            self.b.branch(self.next_step)

    def divert_update(self, node: ir.Update) -> bool:
        """Emit a send or a discard on a network that has channels."""
        b = self.b
        variable = node.target.variable
        channels = {n: cell.part for n, cell in enumerate(self.shapes.channels, 1) if cell.variable == variable}
        if not channels:
            return False
        [item] = node.arguments
        union: Any = node.target.type.parts[0]
        message = self.ctx.emit(item)
        flag = {"add": 0, "discard": abi.DISCARD}[node.operator]
        with b.region("sent") as done:
            for channel, tag in channels.items():
                assert isinstance(tag, int)
                with b.if_(access.has_tag(b, union, tag, message)):
                    code = _message_code(b, access.extract_message(b, union, tag, message), channel | flag)
                    self.add_change(code)
                    b.branch(done)
            rest = self.ctx.variable_ref(variable, 0)
            if is_message_set(rest.type) and flag:
                collections.discard(b, rest, message)
            elif is_message_set(rest.type):
                collections.add(b, rest, message, self.ctx.fail_at(node.site))
        return True


def _header_writer(module: Module) -> Function:
    """Return the function that completes a step's record, and returns the position of the next."""
    if "end_step" not in module.functions:
        names = dict.fromkeys(("room", "record", "length", "outcome", "action", "group", "site"), I64)
        b, (output, room, record, *header) = begin_function(module, "end_step", I64, output=POINTER, **names)
        b.function.attributes.append("noinline")
        for offset, value in zip((abi.LENGTH, abi.OUTCOME, abi.ACTION, abi.GROUP, abi.SITE), header, strict=True):
            b.store_at(output, b.signed_min(b.add(record, i64(offset)), room), value)
        b.ret(b.add(record, header[0]))
    return module.functions["end_step"]


def _emit_conditions(module: Module, system: ir.System) -> None:
    outer, (wanted, *states) = begin_function(module, "evaluate", I64, number=I64, old=POINTER, new=POINTER)
    for number, prop in enumerate((*system.properties, *system.constraints)):
        with outer.if_(_equals(outer, wanted, number)):
            outer.ret(outer.call(_emit_condition(module, system, prop, f"condition_{number}"), states))
    outer.finish()


def _emit_condition(module: Module, system: ir.System, prop: ir.PropertyIR, name: str) -> Function:
    b, (old, new) = begin_function(module, name, I64, old=POINTER, new=POINTER)
    b.function.attributes.append("noinline")
    frame = EmitFrame((new, old), prop.locals, lambda site: b.ret(b.add(load_site(b, site), i64(abi.FIRST_SITE))))
    b.ret(b.zext(new_context(b, system, state_layout(system.variables), frame).emit(prop.condition), I64))
    b.finish()
    return b.function


def _emit_transpositions(module: Module, system: ir.System, shapes: StepShapes) -> None:
    layout = state_layout(system.variables)
    b, (state, wanted) = begin_function(module, "transpose_state", I64, state=POINTER, swap=I64)
    for number, swap in enumerate(shapes.swaps):
        with b.if_(_equals(b, wanted, number)):
            for name, kind in system.variables:
                TranspositionEmitter(b, *swap).transpose(access.state_var_ref(b, layout, name, kind, state))
    b.ret(i64(0))
    b, (message, wanted) = begin_function(module, "transpose_message", I64, message=I64, swap=I64)
    b.function.attributes += ["noinline", "optnone"]
    for channel, kind in enumerate(shapes.channels.values(), 1):
        with b.if_(_equals(b, b.and_(message, i64(abi.MAX_CHANNELS)), channel)):
            payload = access.spill(b, kind, _payload(b, message))
            for number, swap in enumerate(shapes.swaps):
                with b.if_(_equals(b, wanted, number)):
                    TranspositionEmitter(b, *swap, use_tables=False).transpose(payload)
            b.ret(_message_code(b, access.load(b, payload), channel))
    b.ret(message)
