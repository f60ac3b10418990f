"""Read footprints: the state bits that an IR subtree depends on, tracked per message type for message bitsets."""

from collections import Counter
from typing import Any

from quorate.codegen.packing.buffers import split_words
from quorate.codegen.packing.layout import StateLayout, occupied_bits
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.language.types import RecordType, SetType, UnionType


def bits_read(part: Any, system: ir.System, layout: StateLayout) -> dict[int, int]:
    """Return the state bits that the IR subtree `part` reads, as a mask per word index."""
    bits, uses = 0, Counter[int]()
    for node in walk_ir(part):
        if isinstance(node, ir.Variable):
            uses[node.index] += 1
        elif (access := _message_type_read(node)) is not None:
            index, union, message = access
            uses[index] -= 1
            first = layout.offsets[system.variables[index][0]] + union.offsets[message.name]
            bits |= (1 << message.cardinality) - 1 << first
    for name, kind in (system.variables[index] for index in +uses):
        bits |= (1 << occupied_bits(kind)) - 1 << layout.offsets[name]
    return {word: mask for word, mask in enumerate(split_words(bits, layout.words)) if mask}


def _message_type_read(node: Any) -> tuple[int, UnionType, RecordType] | None:
    """Return (variable index, union, message type) if `node` reads only one message type from a bitset."""
    match node:
        case ir.Elements(_, ir.Variable(SetType(element=UnionType() as union) as kind, index), int(option)):
            return (index, union, union.options[option]) if kind.has_bits else None
        case ir.Operate(_, "contains", (ir.Variable(SetType(element=UnionType() as union) as kind, index), item)):
            if kind.has_bits and isinstance(item, ir.Convert) and isinstance(item.value.type, RecordType):
                return index, union, union.options[union.variant_index(item.value.type.name)]
    return None
