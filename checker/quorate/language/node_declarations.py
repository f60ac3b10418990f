"""The declarations of node types, and the constant that names one node in a class body."""

from dataclasses import dataclass
from typing import Any

from quorate.data.errors import DeclarationError, ParameterError
from quorate.language.declarations import Declaration, Resolver
from quorate.language.params import Expression, NodeCount, require_literal
from quorate.language.type_forms.aliases import type_in_running_model
from quorate.language.types import NodeType, Type, node_types


class Node(Declaration):
    """A type of `n` node identities: `Server = Node(3)`.

    Nodes are interchangeable, which allows symmetry reduction. `symmetric=False` orders them instead (`i < j`,
    `i.index`). They print as s1, s2, …, using `prefix` or else the first letter of the type's name.

    Diagrams give a lane to the nodes that act, and none to data such as keys. `data=True` or `data=False` overrides
    that inference, and has no effect on the search.
    """

    keeps_default_names = False
    """True for a module-level type that had no name up to version 1.3, so that its nodes were n1, n2, …."""

    def __init__(
        self, n: int | Expression, *, symmetric: bool = True, prefix: str | None = None, data: bool | None = None
    ) -> None:
        super().__init__()
        require_literal(symmetric=symmetric, prefix=prefix, data=data)
        count: Any = n
        if not isinstance(count, int | Expression):
            hint = "write Node(3); use an Enum class for named values"
            raise DeclarationError("Q015", "Node needs the number of nodes as an integer", hint)
        if not isinstance(data, bool | None):
            raise DeclarationError("Q015", f"data must be True or False, not {data!r}", "write Node(3, data=True)")
        self.n, self.symmetric, self.prefix = n, symmetric, prefix
        self.is_data = data

    def __set_name__(self, owner: type, name: str) -> None:
        super().__set_name__(owner, name)
        self.keeps_default_names = False
        self._name_count(name)

    def _name_count(self, name: str) -> None:
        if isinstance(self.n, int):
            self.n = NodeCount(self.n, name)

    def resolve(self, resolver: Resolver) -> Type:
        n = resolver.resolve_int(self.n, "the size of a Node type")
        if not 1 <= n <= resolver.max_nodes:
            raise ParameterError(f"{self.name or 'a Node type'} has {n} nodes: it must be 1..{resolver.max_nodes}")
        kind = NodeType(n, symmetric=self.symmetric, prefix=self.prefix or (self.name or "n")[0].lower())
        return self._with_stored_names(kind, "n", resolver)

    def _with_stored_names(self, kind: NodeType, default_prefix: str, resolver: Resolver) -> NodeType:
        """Record the names that older files, and the fingerprints in baselines and stored searches, have for a type."""
        if self.keeps_default_names:
            if not self.prefix and kind.prefix != default_prefix:
                kind.former_prefix = default_prefix
            # Unnamed types of one size were the same type. Only the first keeps that identity.
            unnamed = [other for other in node_types(resolver.resolved_types()) if other.is_stored_unnamed]
            kind.is_stored_unnamed = all((other.n, other.symmetric) != (kind.n, kind.symmetric) for other in unnamed)
        return kind

    def __getitem__(self, index: Any) -> Any:
        """Return a node. In a class body, which does not know the size, that is a constant for `init=`."""
        if type_in_running_model(self) is not None:
            return super().__getitem__(index)
        if self.symmetric or type(index) is not int or index < 0:
            hint = "write symmetric=False and an index from 0, or choose the node in a method under @init(x=T)"
            raise DeclarationError("Q003", "a class body can name only a node of an ordered type, by its index", hint)
        return NodeConstant(self, index)

    def __call__(self, *_: Any) -> Any:
        """Raise DeclarationError: nodes cannot be constructed, only chosen as arguments."""
        hint = "choose one in a method under @init(x=T), for a variable that is declared as Var(T, init=...)"
        raise DeclarationError("Q003", "a Node type cannot be called to create a node", hint)


class Party(Node):
    """A singleton node, such as a broker, a database or a coordinator: `broker = Party()`.

    In the class body it is a type, as in `Ask = Message(src=Client, dst=broker)`. In a method, `self.broker` is the
    node itself. It prints as `called`, or else as its name. Steps that involve no other node are attributed to it.
    """

    def __init__(self, *, called: str | None = None) -> None:
        require_literal(called=called)
        super().__init__(1, symmetric=False, prefix=called)

    def _name_count(self, name: str) -> None:
        """Do nothing, because the size of a party is no parameter."""

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        value = super().__get__(instance, owner)
        return value.unrank(0) if isinstance(value, NodeType) else value

    def resolve(self, resolver: Resolver) -> Type:
        kind = NodeType(1, symmetric=False, prefix=self.prefix or self.name or "party", is_party=True)
        return self._with_stored_names(kind, "party", resolver)


@dataclass(frozen=True)
class NodeConstant:
    """The node with a zero-based `index` in an ordered node type, as a class-body constant."""

    type: Declaration
    index: int
