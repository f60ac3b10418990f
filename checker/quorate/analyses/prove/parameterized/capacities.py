"""Detection of writes that may exceed a capacity. A parameterized proof treats most collections as unbounded."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.analyses.prove.parameterized.symbolic_parameters import UNBOUNDED_LENGTH
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import walk_ir
from quorate.data.results import PossibleFailure
from quorate.language.types import BagType, SeqType, SetType, Type


def capacity_failures(build: ModelBuild, parameterized: ir.System) -> Iterator[PossibleFailure]:
    """Yield the first write to each variable that may exceed a capacity that the proof does not encode."""
    system, seen = build.system(()), set[int]()
    for action in system.actions:
        for node in walk_ir(action.body):
            if isinstance(node, ir.Store | ir.Update) and (index := node.target.variable) not in seen:
                name, kind = parameterized.variables[index]
                if _may_exceed_capacity(node, kind):
                    seen.add(index)
                    span = system.sites[node.site].span if isinstance(node, ir.Update) else None
                    yield PossibleFailure(action.name, "capacity", span, name)


def _may_exceed_capacity(write: ir.Store | ir.Update, kind: Type) -> bool:
    """Return True if the write may exceed a capacity and the encoding does not check for that."""
    bounded = [part for part in _nested_types(write.target.type) if _has_capacity(part)]
    if isinstance(write, ir.Store):
        return bool(bounded) and not (isinstance(write.value, ir.Display) and not write.value.elements)
    if write.operator in ("discard", "pop", "clear"):
        return False
    is_unbounded = any(isinstance(part, SeqType) and part.max_len >= UNBOUNDED_LENGTH for part in _nested_types(kind))
    is_encoded = write.operator == "append" and len(bounded) == 1 and not is_unbounded
    return bool(bounded) and not is_encoded


def _has_capacity(kind: Type) -> bool:
    return isinstance(kind, SeqType | BagType) or (isinstance(kind, SetType) and kind.capacity is not None)


def _nested_types(kind: Type) -> Iterator[Type]:
    yield kind
    for part in kind.parts:
        yield from _nested_types(part)
