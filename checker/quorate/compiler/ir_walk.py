"""Generic traversal and rewriting of the IR, and the read and write sets of IR nodes."""

import dataclasses
import functools
import weakref
from collections.abc import Callable, Iterator
from typing import Any

from quorate.compiler import ir
from quorate.language.types import Type

# The annotations of dataclass fields that cannot contain IR nodes.
_LEAF_ANNOTATIONS = (Type, int, int | None, str, bool)


class once_per_object[Part, Fact]:  # noqa: N801 - a decorator
    """Memoize a function of an IR node or a type while that lives. `functools.cache` would hash the whole tree, and
    confuse objects whose differences `==` ignores. The result must not refer to the argument."""

    def __init__(self, compute: Callable[[Part], Fact]) -> None:
        self._compute = compute
        self._known: dict[int, Fact] = {}

    def __call__(self, part: Part) -> Fact:
        identity = id(part)
        if identity not in self._known:
            self.remember(part, self._compute(part))
        return self._known[identity]

    def remember(self, part: Part, fact: Fact) -> None:
        self._known[id(part)] = fact
        weakref.finalize(part, self._known.pop, id(part), None).atexit = False


def walk_ir(root: Any) -> Iterator[Any]:
    """Yield an IR node, or each node of a tuple, and all descendants in preorder."""
    stack = [root]
    while stack:
        node = stack.pop()
        if isinstance(node, tuple):
            stack += node[::-1]
        elif (fields := _child_fields(node.__class__)) is not None:
            yield node
            stack += [getattr(node, name) for name in fields]


def child_nodes(node: Any) -> list[Any]:
    """Return the direct children of an IR node or tuple, in reverse order."""
    if isinstance(node, tuple):
        return list(node[::-1])
    return [getattr(node, name) for name in _child_fields(node.__class__) or ()]


def nesting_depth(root: Any) -> int:
    """Return the height of an IR tree. The traversal is iterative, so any depth is safe."""
    deepest, stack = 0, [(root, 0)]
    while stack:
        node, level = stack.pop()
        if isinstance(node, tuple):
            stack += [(item, level) for item in node]
        elif (fields := _child_fields(node.__class__)) is not None:
            deepest = max(deepest, level + 1)
            stack += [(getattr(node, name), level + 1) for name in fields]
    return deepest


@functools.cache
def _child_fields(cls: type) -> tuple[str, ...] | None:
    """Return the fields of an IR class that may hold children, in reverse order, or None for other classes."""
    if not dataclasses.is_dataclass(cls) or issubclass(cls, Type):
        return None
    return tuple(field.name for field in reversed(dataclasses.fields(cls)) if field.type not in _LEAF_ANNOTATIONS)


def read_set(root: Any) -> set[int]:
    """Return the indices of the state variables that an IR tree reads."""
    return {node.index for node in walk_ir(root) if isinstance(node, ir.Variable)}


def locals_read(root: Any) -> set[int]:
    """Return the slots of the locals that an IR tree reads."""
    return {node.slot for node in walk_ir(root) if isinstance(node, ir.Local)}


def locals_read_outside(root: Any, part: Any) -> set[int]:
    """Return the slots of the locals that an IR tree reads outside its subtree `part`."""
    slots = set()
    stack = [root]
    while stack:
        node = stack.pop()
        if isinstance(node, ir.Local):
            slots.add(node.slot)
        elif node is not part:
            stack += child_nodes(node)
    return slots


def inline_locals(node: Any, values: dict[int, Any]) -> Any:
    """Replace reads of locals with the expressions in `values`, which is keyed by slot."""
    if values.keys().isdisjoint(locals_read(node)):
        return node
    return values[node.slot] if isinstance(node, ir.Local) else map_children(node, lambda c: inline_locals(c, values))


def map_children(node: Any, transform: Callable[[Any], Any], *, keep_sites: bool = True) -> Any:
    """Copy a node, applying `transform` to each child in order. Sites become `NO_SITE` unless `keep_sites`."""
    if isinstance(node, tuple):
        return tuple(map(transform, node))
    changed = {name: transform(getattr(node, name)) for name in reversed(_child_fields(node.__class__) or ())}
    if not keep_sites:
        changed |= {name: ir.NO_SITE for name in ("site", "overflow") if hasattr(node, name)}
    return dataclasses.replace(node, **changed)


def write_set(root: Any) -> set[int]:
    """Return the indices of the state variables that an IR tree may write."""
    return {node.target.variable for node in walk_ir(root) if isinstance(node, ir.Store | ir.Update)}


def has_assert(root: Any) -> bool:
    return any(isinstance(node, ir.Guard) and node.kind == "assert" for node in walk_ir(root))
