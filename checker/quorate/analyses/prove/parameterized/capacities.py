"""Writes that may exceed a capacity. A parameterized proof treats most collections as unbounded."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.analyses.prove.parameterized.symbolic_parameters import LONG
from quorate.compiler import ir
from quorate.compiler.build import Build
from quorate.compiler.ir_walk import nodes
from quorate.data.results import PossibleFailure
from quorate.language.types import BagType, SeqType, SetType, Type


def capacity_failures(build: Build, opened: ir.System) -> Iterator[PossibleFailure]:
    """Yield the first write to each variable that may exceed a capacity which a parameterized proof does not encode."""
    system, seen = build.system(()), set[int]()
    for action in system.actions:
        for node in nodes(action.body):
            if isinstance(node, ir.Store | ir.Update) and (index := node.target.variable) not in seen:
                name, kind = opened.variables[index]
                if _may_exceed(node, kind):
                    seen.add(index)
                    span = system.sites[node.site].span if isinstance(node, ir.Update) else None
                    yield PossibleFailure(action.name, "capacity", span, name)


def _may_exceed(write: ir.Store | ir.Update, opened: Type) -> bool:
    """Return True unless the write cannot exceed a capacity, or the encoding checks that it does not."""
    limited = [part for part in _parts(write.target.type) if _has_capacity(part)]
    if isinstance(write, ir.Store):
        return bool(limited) and not (isinstance(write.value, ir.Display) and not write.value.elements)
    if write.operator in ("discard", "pop", "clear"):
        return False
    has_open_length = any(isinstance(part, SeqType) and part.max_len >= LONG for part in _parts(opened))
    is_encoded = write.operator == "append" and len(limited) == 1 and not has_open_length
    return bool(limited) and not is_encoded


def _has_capacity(kind: Type) -> bool:
    return isinstance(kind, SeqType | BagType) or (isinstance(kind, SetType) and kind.capacity is not None)


def _parts(kind: Type) -> Iterator[Type]:
    yield kind
    for part in kind.parts:
        yield from _parts(part)
