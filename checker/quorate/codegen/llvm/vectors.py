"""SIMD operations on arrays of 64-bit words. LLVM falls back to scalar code on CPUs without vector instructions.

The playground's `wasm/intrinsics.py` implements the ones that the WebAssembly back end needs.
"""

from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I1, VOID, Value
from quorate.codegen.llvm.words import WordArray, is_unrolled


def add_words(b: LLVMBuilder, sums: Value, addends: Value, count: int) -> None:
    """Emit `sums[i] += addends[i]` for `count` words."""
    kind = f"<{count} x i64>"
    b.call_intrinsic(
        f"add_words.{count}",
        VOID,
        {"sums": sums, "addends": addends},
        f"%left = load {kind}, ptr %sums, align 8",
        f"%right = load {kind}, ptr %addends, align 8",
        f"%both = add {kind} %left, %right",
        f"store {kind} %both, ptr %sums, align 8",
        "ret void",
    )


def copy_and_compare(b: LLVMBuilder, source: Value, compared: Value, target: Value, count: int) -> Value:
    """Copy `count` words to both `compared` and `target`; return an i1 that is true if `compared` changed."""
    if not is_unrolled(count):
        words = WordArray.load(b, source, count)
        is_same = words.equals(WordArray.load(b, compared, count))
        with b.if_(b.not_(is_same)):
            words.store(compared)
        words.store(target)
        return b.not_(is_same)
    kind = f"<{count} x i64>"
    return b.call_intrinsic(
        f"copy_and_compare.{count}",
        I1,
        {"source": source, "compared": compared, "target": target},
        f"%new = load {kind}, ptr %source, align 8",
        f"%old = load {kind}, ptr %compared, align 8",
        f"store {kind} %new, ptr %compared, align 8",
        f"store {kind} %new, ptr %target, align 8",
        f"%each = icmp ne {kind} %new, %old",
        f"%bits = bitcast <{count} x i1> %each to i{count}",
        f"%any = icmp ne i{count} %bits, 0",
        "ret i1 %any",
    )


def have_common_word(b: LLVMBuilder, left: Value, right: Value, count: int) -> Value:
    """Emit a test that any of the `count` words at `left` equals any of the `count` words at `right`."""
    kind, bits = f"<{count} x i64>", f"<{count} x i1>"
    right_words, matches = b.emit_value(kind, f"load {kind}, ptr {right.name}, align 8"), Value(bits, "zeroinitializer")
    for index in range(count):
        lane = b.emit_value(kind, f"insertelement {kind} poison, i64 {b.load_at(left, index).name}, i32 0")
        splat = b.emit_value(kind, f"shufflevector {kind} {lane.name}, {kind} poison, <{count} x i32> zeroinitializer")
        matches = b.or_(matches, b.emit_value(bits, f"icmp eq {kind} {splat.name}, {right_words.name}"))
    lanes = b.emit_value(f"i{count}", f"bitcast {bits} {matches.name} to i{count}")
    return b.icmp_unsigned("!=", lanes, Value(lanes.type, "0"))
