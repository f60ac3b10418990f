"""Emission of work on several numbers at once. LLVM makes vector instructions of it where the processor has some, and
others with the same result where it has none.

`quorate.codegen.llvm.wasm.intrinsics` has the WebAssembly of those operations that a browser needs.
"""

from __future__ import annotations

from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.module import I1, VOID, Value


def add_words(b: Builder, sums: Value, more: Value, count: int) -> None:
    """Add each of so many words at an address to those at another."""
    kind = f"<{count} x i64>"
    b.call_defined(
        f"add_words.{count}",
        VOID,
        {"sums": sums, "more": more},
        f"%left = load {kind}, ptr %sums, align 8",
        f"%right = load {kind}, ptr %more, align 8",
        f"%both = add {kind} %left, %right",
        f"store {kind} %both, ptr %sums, align 8",
        "ret void",
    )


def copy_twice(b: Builder, source: Value, compared: Value, target: Value, count: int) -> Value:
    """Copy `count` words to `compared` and to `target`. Returns True if that changed `compared`."""
    kind = f"<{count} x i64>"
    return b.call_defined(
        f"copy_twice.{count}",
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


def have_one_in_common(b: Builder, left: Value, right: Value, count: int) -> Value:
    """Whether any of so many words at one address is among as many at another."""
    kind, bits = f"<{count} x i64>", f"<{count} x i1>"
    theirs, found = b.result(kind, f"load {kind}, ptr {right.name}, align 8"), Value(bits, "zeroinitializer")
    for place in range(count):
        first = b.result(kind, f"insertelement {kind} poison, i64 {b.load_at(left, place).name}, i32 0")
        mine = b.result(kind, f"shufflevector {kind} {first.name}, {kind} poison, <{count} x i32> zeroinitializer")
        found = b.or_(found, b.result(bits, f"icmp eq {kind} {mine.name}, {theirs.name}"))
    lanes = b.result(f"i{count}", f"bitcast {bits} {found.name} to i{count}")
    return b.icmp_unsigned("!=", lanes, Value(lanes.type, "0"))
