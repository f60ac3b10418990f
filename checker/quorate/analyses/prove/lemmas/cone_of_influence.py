"""The state variables that an action or claim reads. Lemma search tries atoms over these variables first.

After Schultz et al., "Scalable, interpretable distributed protocol verification by inductive proof slicing" (2024).
"""

from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes
from quorate.language.types import MapType, UnionType

VariableRead = tuple[int, str]
"""The index of a state variable, with a message type name for a network and "" otherwise."""


def read_set(root: Any) -> frozenset[VariableRead]:
    """Return the state variables that an IR node reads, distinguishing the message types of a network."""
    reads, todo = set[VariableRead](), [root]
    while todo:
        node = todo.pop()
        match node:
            case ir.Variable(type=kind, index=index):
                # Reading a whole network reads every message type.
                reads |= {(index, option.name) for option in _message_types(kind)} or {(index, "")}
            case ir.Elements(container=ir.Variable(type=kind, index=index), option=int(option)):
                reads.add((index, _message_types(kind)[option].name))
            case ir.Operate(
                operator="contains" | "count",
                arguments=(ir.Variable(index=index), ir.Convert(type=UnionType(), value=message)),
            ):
                reads.add((index, str(message.type.name)))
                todo.append(message)
            case _:
                todo += child_nodes(node)
    return frozenset(reads)


def _message_types(kind: Any) -> tuple[Any, ...]:
    """Return the message types of a network, which may be a map of per-link queues, or () for any other type."""
    element = getattr(kind.value_type if isinstance(kind, MapType) else kind, "element", None)
    return element.options if isinstance(element, UnionType) else ()
