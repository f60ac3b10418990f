"""Rejection of a write that an `@after_step` method would miss (Q620).

The method runs only for the node that takes the step. An action may therefore change the variables that the method
uses, its `watched` ones, only in that node's entry.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import Span
from quorate.language.actions import Action
from quorate.language.types import MapType, NodeType, SetType, Type

UNOBSERVED_HINT = "keep the variable in a Map by node, and let each node change only its own entry"
NO_NODE_HINT = "if the action writes through a local, write through self; otherwise give it a node argument"


def unobserved_write_errors(
    action: Action, lowered: ir.ActionIR, variables: Sequence[tuple[str, Type]], sites: Sequence[ir.Site], header: Span
) -> Iterator[CompileError]:
    """Yield an error for each such write. One that has no site is reported at the `header` of the action."""
    for method in action.after_steps:
        acting = ActingNode(lowered, method.node_type, method.node)
        hint = UNOBSERVED_HINT if method.node else NO_NODE_HINT
        for write in walk_ir(lowered.body):
            if not isinstance(write, ir.Store | ir.Update):
                continue
            name, kind = variables[write.target.variable]
            if name in method.watched and not acting.owns(write, kind):
                key_sites = [step[1] for step in write.target.path if isinstance(step, tuple)]
                places = [site for site in (*key_sites, getattr(write, "site", ir.NO_SITE)) if site != ir.NO_SITE]
                span = sites[places[0]].span if places else header
                yield CompileError("Q620", method.describe_miss(action.name, name), span, hint)


class ActingNode:
    """The expressions of an action that always denote the node at the path `node`, such as ("m", "dst")."""

    def __init__(self, action: ir.ActionIR, node_type: NodeType, node: tuple[str, ...]) -> None:
        self.node_type, self.node = node_type, node
        self.arguments = {choice.slot: choice.name for choice in action.choices}
        self.assigned: dict[int, list[ir.Expr | None]] = defaultdict(list)
        for part in walk_ir(action.body):
            if isinstance(part, ir.Assign | ir.For | ir.Loop):
                self.assigned[part.slot].append(part.value if isinstance(part, ir.Assign) else None)

    def owns(self, write: ir.Store | ir.Update, kind: Type) -> bool:
        """Return True if a write to a variable of type `kind` changes only this node's entry, or its membership."""
        for step in write.target.path:
            if not isinstance(kind, MapType) or isinstance(step, str):
                return False
            if kind.key_type == self.node_type:
                return self._is_node(step[0])
            kind = kind.value_type
        if not isinstance(write, ir.Update) or not isinstance(kind, SetType) or kind.element != self.node_type:
            return False
        return write.operator in ("add", "discard") and self._is_node(write.arguments[0])

    def _is_node(self, value: ir.Expr) -> bool:
        return self._path(value, frozenset()) == self.node

    def _path(self, value: ir.Expr | None, visited: frozenset[int]) -> tuple[str, ...] | None:
        """Return the argument and the fields that an expression always equals, such as ("m", "dst"), or None."""
        match value:
            case ir.Convert(_, inner):
                return self._path(inner, visited)
            case ir.Field(_, record, name):
                owner = self._path(record, visited)
                return owner and (*owner, name)
            case ir.Choose(_, _, then, otherwise):
                paths = {self._path(then, visited), self._path(otherwise, visited)}
            case ir.Local(_, slot) if slot not in visited:
                paths = {self._path(source, visited | {slot}) for source in self.assigned[slot]}
                paths |= {(self.arguments[slot],)} if slot in self.arguments else set()
            case _:
                return None
        return paths.pop() if len(paths) == 1 else None
