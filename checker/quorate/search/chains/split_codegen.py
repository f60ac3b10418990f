"""LLVM code generation for the function that separates transient successors from those to store."""

from __future__ import annotations

from quorate.codegen import collections
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I32, I64, POINTER, Module, i64
from quorate.codegen.llvm.words import copy_words, each_word
from quorate.codegen.packing import access
from quorate.codegen.packing.layout import state_layout
from quorate.language.types import Type


def emit_split(variables: tuple[tuple[str, Type], ...], network: str) -> Module:
    """Return a module with the function
    `split(states, origins, count, roots, limit, kept, kept_origins, reference, varying) -> transient count`.

    The states with more than `limit` messages are compacted in place, and the others are copied to `kept`. Unless
    `roots` is null, an origin is an index into it and is replaced by that entry. `varying` accumulates the bits in
    which a state differs from the state `reference`.
    """
    module, layout = Module(), state_layout(variables)
    inputs = {"states": POINTER, "origins": POINTER, "count": I64, "roots": POINTER, "limit": I64}
    outputs = {"kept": POINTER, "kept_origins": POINTER, "reference": POINTER, "varying": POINTER}
    b, (states, origins, count, roots, limit, kept, kept_origins, reference, varying) = begin_function(
        module, "split", I64, **inputs, **outputs
    )
    words, state = layout.words, b.stack_array(I64, layout.words)
    with b.if_(b.icmp_unsigned("!=", b.ptrtoint(roots, I64), i64(0))), b.for_range(0, count) as i:
        parent = b.zext(b.trunc(b.load_at(origins, i), I32), I64)
        b.store_at(origins, i, b.load_at(roots, parent))
    transient = b.variable(I64, i64(0))
    with b.for_range(0, count) as i:
        origin = b.load_at(origins, i)
        copy_words(b, state, b.gep(states, b.mul(i, i64(words))), words)
        for word in each_word(b, words):
            difference = b.xor(b.load_at(state, word), b.load_at(reference, word))
            b.store_at(varying, word, b.or_(b.load_at(varying, word), difference))
        # The outcome is unpredictable, so write the state to both arrays and advance only one.
        targets = (states, origins, transient.get()), (kept, kept_origins, b.sub(i, transient.get()))
        for target, target_origins, position in targets:
            copy_words(b, b.gep(target, b.mul(position, i64(words))), state, words)
            b.store_at(target_origins, position, origin)
        messages = collections.length(b, access.state_var_ref(b, layout, network, dict(variables)[network], state))
        transient.add(b.zext(b.icmp_signed(">", messages, limit), I64))
    b.ret(transient.get())
    return module
