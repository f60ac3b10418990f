"""Code generation for the stubs of `compiler/stubs.py`, whose results come from the tables of `search/python_parts/`.

Everything around the body of a step is compiled as usual: its arguments, the receipt of its message, its sends, and the
checks of its successor. The result of a lookup is a `StubResult`, or else the address of the outcomes of a step:

    count, (length, ending, kept bits of each word, new bits of each word, (effect number, operand words...)...)...

An ending is an `Ending`, or `FAILED + n` for a step that is pruned at the stub's site `n`. An effect is a compiled
update of a network. The numbers beyond the stub's effects mark its send sites as covered, and have no operands.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from quorate.codegen.context import EmitContext
from quorate.codegen.kernel_abi import STUB_LINK, Ending, OutcomeWord, StubHook, StubResult
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I64, POINTER, VOID, Value, i64
from quorate.codegen.llvm.words import as_value, each_word, fill_words
from quorate.codegen.packing import access
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import state_layout, word_count
from quorate.compiler import ir
from quorate.compiler.stubs import InterpretedAction


def _load_hook(b: LLVMBuilder, cell: StubHook) -> Value:
    """Emit a load from the array whose address Python passes to `STUB_LINK`."""
    hooks = b.module.global_array("stub_hooks", 1)
    if STUB_LINK not in b.module.functions:
        link, (cells,) = begin_function(b.module, STUB_LINK, VOID, cells=I64)
        link.store(cells, hooks)
        link.ret_void()
    return b.load_at(b.inttoptr(b.load(hooks), POINTER), int(cell))


def _call_hook(b: LLVMBuilder, cell: StubHook, *arguments: Value) -> Value:
    listed = ", ".join(f"i64 {argument.name}" for argument in arguments)
    return b.emit_value(I64, f"call i64 {b.inttoptr(_load_hook(b, cell), POINTER).name}({listed})")


def _look_up(ctx: EmitContext, table: int, state: Value, inputs: Value, site: int) -> Value:
    b = ctx.b
    addresses = b.ptrtoint(state, I64), b.ptrtoint(inputs, I64)
    result = _call_hook(b, StubHook.FIND, _load_hook(b, StubHook.TABLES), i64(table), *addresses)
    ctx.fail_if(b.icmp_unsigned("==", result, i64(StubResult.FAILED)), site)
    return result


def emit_condition(ctx: EmitContext, table: int, site: int) -> Value:
    """Emit an interpreted condition. The input of a step invariant is the old state."""
    new, old = ctx.frame.states
    return ctx.b.icmp_unsigned("==", _look_up(ctx, table, new, old, site), i64(StubResult.TRUE))


def is_paused(b: LLVMBuilder) -> Value:
    """Emit a test that CPython has run for so long that the search should check its limits."""
    return b.icmp_unsigned("!=", _load_hook(b, StubHook.IS_PAUSED), i64(0))


def refuse_outcomes(ctx: EmitContext, stub: InterpretedAction) -> None:
    """Emit the end of an expansion in which the picks of a stub have more outcomes than the buffer holds."""
    _call_hook(ctx.b, StubHook.REFUSE, i64(stub.table))
    ctx.frame.on_fault(stub.sites[0])


@contextmanager
def each_outcome(ctx: EmitContext, stub: InterpretedAction, state: Value) -> Iterator[Value]:
    """Emit a loop over the outcomes of a step from `state`, whose arguments are in their locals."""
    b = ctx.b
    layout = state_layout(stub.input_types)
    inputs = b.stack_array(I64, layout.words)
    fill_words(b, inputs, layout.words)
    ctx.frame.states = (state, state)
    for name, value in stub.inputs.items():
        access.store(b, access.state_var_ref(b, layout, name, value.type, inputs), ctx.emit(value))
    result = _look_up(ctx, stub.table, state, inputs, stub.sites[0])
    with b.if_(b.icmp_unsigned("!=", result, i64(StubResult.FALSE))):
        outcomes = b.inttoptr(result, POINTER)
        position = b.variable(I64, i64(1))
        with b.for_range(0, b.load(outcomes), hint="scalar"):
            outcome = b.gep(outcomes, position.get())
            position.add(b.load_at(outcome, int(OutcomeWord.LENGTH)))
            yield outcome


def apply_outcome(ctx: EmitContext, stub: InterpretedAction, outcome: Value) -> None:
    """Emit the body of a stub: change the state as in one of its outcomes, and end the step as that does."""
    b = ctx.b
    state, words = ctx.frame.states[0], ctx.layout.words
    kept = b.gep(outcome, int(OutcomeWord.KEPT))
    new = b.gep(kept, words)
    for word in each_word(b, words):
        index = as_value(word)
        b.store_at(state, word, b.or_(b.and_(b.load_at(state, word), b.load_at(kept, index)), b.load_at(new, index)))
    if stub.effects:
        _apply_effects(ctx, stub, outcome)
    ending = b.load_at(outcome, int(OutcomeWord.ENDING))
    with b.if_(b.icmp_unsigned("!=", ending, i64(Ending.TAKEN))):
        ctx.fail_if(b.icmp_unsigned("==", ending, i64(Ending.FAILED)), stub.sites[0])
        for position, site in enumerate(stub.sites[1:], 1):
            with b.if_(b.icmp_unsigned("==", ending, i64(Ending.FAILED + position))):
                ctx.fail_guard("within", site)
        ctx.fail_guard("require", stub.sites[0])


def _apply_effects(ctx: EmitContext, stub: InterpretedAction, outcome: Value) -> None:
    b = ctx.b
    position = b.variable(I64, i64(OutcomeWord.KEPT + 2 * ctx.layout.words))
    length = b.load_at(outcome, int(OutcomeWord.LENGTH))
    with b.while_(lambda: b.icmp_unsigned("<", position.get(), length), hint="scalar"):
        wanted = b.load_at(outcome, position.get())
        position.add(i64(1))
        for number, effect in enumerate(stub.effects):
            with b.if_(b.icmp_unsigned("==", wanted, i64(number))):
                for operand in effect.operands:
                    _load_operand(ctx, operand, b.gep(outcome, position.get()))
                    position.add(i64(word_count(operand.type)))
                ctx.emit_statements(effect.body)
        for number, site in enumerate(stub.send_sites, len(stub.effects)):
            with b.if_(b.icmp_unsigned("==", wanted, i64(number))):
                ctx.coverage.mark(site, 0)


def _load_operand(ctx: EmitContext, operand: ir.Local, address: Value) -> None:
    ctx.assign_local(operand.slot, access.load(ctx.b, PackedRef(operand.type, address, 0)))
