"""Database clients: the nodes, of one or several types, that run the transactions of a model."""

from collections.abc import Mapping
from typing import Any

from quorate.extensions.database.declarations import Transaction
from quorate.extensions.database.variables import declare
from quorate.language.declarations import Declaration, Int
from quorate.language.node_declarations import Node
from quorate.language.reserved_names import error_at


class DatabaseClients:
    """The clients of a database. `type` is the type that covers all of them.

    Clients of a single type are its nodes and keep its symmetry. Clients of several types are numbered consecutively.
    """

    def __init__(self, model: type, transactions: Mapping[str, Transaction]) -> None:
        """Collect the client types. Raises LoadError if there are several and one is not a node type."""
        kinds = {name: next(iter(method.arguments.values())) for name, method in transactions.items()}
        self.types: list[Declaration] = []
        for name, kind in kinds.items():
            if not any(kind is seen for seen in self.types):
                self.types.append(kind)
            if len(self.types) > 1 and not all(isinstance(other, Node) for other in self.types):
                message = f"{name} has a different client type than the preceding transactions"
                raise error_at(model, "Q703", message, name, "declare both as nodes, as in Admin = Node(1)")
        self.type, self._offsets = self.types[0], [0]
        if len(self.types) > 1:
            total: Any = 0
            for kind in self.types:
                assert isinstance(kind, Node)
                # Numbering needs `index`, which symmetric nodes do not have.
                kind.symmetric = False
                total = kind.n + total
                self._offsets.append(total)
            self.type = Int(0, total - 1)
            for index, offset in enumerate(self._offsets[:-1]):
                declare(model, f"_first_client{index}", offset)
            declare(model, "_who", _who)
        declare(model, "_client_types", tuple(self.types))

    def client_source(self, name: str, kind: Declaration) -> str:
        """Return source code for the client that the method argument `name` denotes."""
        if len(self.types) == 1:
            return name
        index = next(index for index, other in enumerate(self.types) if other is kind)
        return f"({name}.index + self._first_client{index})"

    def title_source(self, client: str) -> str:
        """Return source code that shows the value of the expression `client` as a node, rather than as a number."""
        return client if len(self.types) == 1 else f"self._who({client})"


def _who(self: Any, number: int) -> Any:
    """Return the node with a given client number. Only native Python execution calls this."""
    nodes = [node for kind in self._client_types for node in self._resolver.type(kind).values()]
    return nodes[number]
