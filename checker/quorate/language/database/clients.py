"""Who takes the transactions of a model: the nodes of one type, or of several."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from quorate.language.database.declarations import Transaction
from quorate.language.database.variables import put
from quorate.language.declarations import Declaration, Int, Node
from quorate.language.reserved_names import refused

WAITS = re.compile(r'title_\(self, "waits for", (.+)\)')


class Clients:
    """The clients of a database. `type` is that of all of them.

    Those of one type are its nodes, and interchangeable. Those of several have numbers, one type after the other.
    """

    def __init__(self, model: type, transactions: Mapping[str, Transaction]) -> None:
        """Raises LoadError for several types that are no nodes."""
        kinds = {name: next(iter(one.arguments.values())) for name, one in transactions.items()}
        self.types: list[Declaration] = []
        for name, kind in kinds.items():
            if not any(kind is known for known in self.types):
                self.types.append(kind)
            if len(self.types) > 1 and not all(isinstance(one, Node) for one in self.types):
                what = f"{name} is taken by another type than the transactions before it"
                raise refused(model, "Q703", what, name, "declare both as nodes, as in Admin = Node(1)")
        self.type, self._firsts = self.types[0], [0]
        if len(self.types) > 1:
            total: Any = 0
            for kind in self.types:
                assert isinstance(kind, Node)
                # a node of its own type has a number there
                kind.symmetric = False
                total = kind.n + total
                self._firsts.append(total)
            self.type = Int(0, total - 1)
            for number, first in enumerate(self._firsts[:-1]):
                put(model, f"_first_client{number}", first)
            put(model, "_who", _who)
        put(model, "_client_types", tuple(self.types))

    def called(self, name: str, kind: Declaration) -> str:
        """The client that an argument of a method stands for, as text."""
        if len(self.types) == 1:
            return name
        number = next(number for number, one in enumerate(self.types) if one is kind)
        return f"({name}.index + self._first_client{number})"

    def told(self, text: str) -> str:
        """A text whose titles name clients as a reader knows them."""
        return text if len(self.types) == 1 else WAITS.sub(r'title_(self, "waits for", self._who(\1))', text)


def _who(self: Any, number: int) -> Any:
    """The node that a number stands for; only native Python asks."""
    nodes = [node for kind in self._client_types for node in self._resolver.type(kind).values()]
    return nodes[number]
