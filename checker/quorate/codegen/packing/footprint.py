"""The bits of a state that a part of a model depends on. A set of messages counts only with the kinds it reads."""

from __future__ import annotations

from collections import Counter
from typing import Any

from quorate.codegen.packing.layout import WORD, StateLayout, own_bits
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes
from quorate.language.types import RecordType, SetType, UnionType


def bits_read(part: Any, system: ir.System, layout: StateLayout) -> dict[int, int]:
    """The bits whose values a part of the IR asks for, by word."""
    bits, uses = 0, Counter[int]()
    for node in nodes(part):
        if isinstance(node, ir.Variable):
            uses[node.index] += 1
        elif (asked := _kind_asked_for(node)) is not None:
            index, union, message = asked
            uses[index] -= 1
            first = layout.firsts[system.variables[index][0]] + union.offsets[message.name]
            bits |= (1 << message.cardinality) - 1 << first
    for name, kind in (system.variables[index] for index in +uses):
        bits |= (1 << own_bits(kind)) - 1 << layout.firsts[name]
    masks = {word: bits >> WORD * word & (1 << WORD) - 1 for word in range(layout.words)}
    return {word: mask for word, mask in masks.items() if mask}


def _kind_asked_for(node: Any) -> tuple[int, UnionType, RecordType] | None:
    """The variable, its union of messages and the kind, if a node reads only one kind from a set of bits."""
    match node:
        case ir.Elements(_, ir.Variable(SetType(element=UnionType() as union) as kind, index), int(option)):
            return (index, union, union.options[option]) if kind.has_bits else None
        case ir.Operate(_, "contains", (ir.Variable(SetType(element=UnionType() as union) as kind, index), item)):
            if kind.has_bits and isinstance(item, ir.Convert) and isinstance(item.value.type, RecordType):
                return index, union, union.options[union.position(item.value.type.name)]
    return None
