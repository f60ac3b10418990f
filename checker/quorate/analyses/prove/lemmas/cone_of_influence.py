"""What a step looks at, and what a claim speaks of. Why a step breaks a claim is said in these words, if it can be.

After Schultz et al., "Scalable, interpretable distributed protocol verification by inductive proof slicing" (2024).
"""

from __future__ import annotations

from typing import Any, TypeAlias

from quorate.compiler import ir
from quorate.compiler.ir_walk import parts
from quorate.language.types import MapType, UnionType

Word: TypeAlias = tuple[int, str]
"""A variable of the state; of a network also the kind of the messages."""


def words(part: Any) -> frozenset[Word]:
    """The variables whose values a part of the IR asks for."""
    found, todo = set[Word](), [part]
    while todo:
        one = todo.pop()
        match one:
            case ir.Variable(type=kind, index=index):
                # all messages
                found |= {(index, option.name) for option in _options(kind)} or {(index, "")}
            case ir.Elements(container=ir.Variable(type=kind, index=index), option=int(option)):
                found.add((index, _options(kind)[option].name))
            case ir.Operate(
                operator="contains" | "count",
                arguments=(ir.Variable(index=index), ir.Convert(type=UnionType(), value=message)),
            ):
                found.add((index, str(message.type.name)))
                todo.append(message)
            case _:
                todo += parts(one)
    return frozenset(found)


def _options(kind: Any) -> tuple[Any, ...]:
    """The kinds of messages in a network, which may be queues for its links; none in anything else."""
    element = getattr(kind.value_type if isinstance(kind, MapType) else kind, "element", None)
    return element.options if isinstance(element, UnionType) else ()
