"""The queries, locks and transaction blocks in the source of a transaction or of a helper that it calls."""

import ast
import functools
from collections.abc import Iterator
from dataclasses import dataclass

from quorate.extensions.database.build import DeclaredDatabase
from quorate.extensions.database.queries import ADVISORY_METHODS, ID_COLUMNS, WRITE_METHODS
from quorate.extensions.repair.body_text import BodyText
from quorate.extensions.repair.edits import EditableMethod

ROW_LOCKS = ("select_for_update", "select_for_share")
WRITES = (*WRITE_METHODS, "save", "get_or_create")


@dataclass(frozen=True)
class QueryChain:
    """A chain of method `calls` on the table expression `root`, in source order."""

    root: ast.Attribute
    calls: tuple[ast.Call, ...]

    def calls_to(self, *names: str) -> list[ast.Call]:
        return [call for call in self.calls if called_name(call) in names]

    @property
    def keys(self) -> list[ast.expr]:
        """The row ids that the query selects."""
        keywords = [keyword for call in self.calls_to("filter", "get") for keyword in call.keywords]
        return [keyword.value for keyword in keywords if keyword.arg in ID_COLUMNS]


def called_name(node: ast.AST) -> str:
    """Return the name of the method that a node calls, or "" if it is not a method call."""
    return node.func.attr if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) else ""


def receiver(call: ast.Call) -> ast.expr:
    """Return the object on which a method is called."""
    assert isinstance(call.func, ast.Attribute)
    return call.func.value


def calls_any(tree: ast.AST, *names: str) -> bool:
    return any(called_name(node) in names for node in ast.walk(tree))


def is_atomic_block(node: ast.AST) -> bool:
    return isinstance(node, ast.With) and any(called_name(item.context_expr) == "atomic" for item in node.items)


class SqlMethod:
    """A method that runs SQL statements. `transaction` is its declaration, or None for a helper."""

    def __init__(self, method: EditableMethod, database: DeclaredDatabase, helpers: frozenset[str]) -> None:
        """`helpers` holds the names of the model's methods that run SQL statements."""
        self.method, self.database, self.helpers = method, database, helpers
        self.transaction = database.transactions.get(method.name)
        self.db = f"{method.self_name}.{database.db.name or 'db'}"
        self.text = BodyText(method)

    def parse_chain(self, node: ast.AST) -> QueryChain | None:
        """Return the chain of calls that ends at a node, or None if it does not start at a table."""
        calls: list[ast.Call] = []
        while isinstance(node, ast.Call) and called_name(node):
            calls.insert(0, node)
            node = receiver(node)
        match node:
            case ast.Attribute(ast.Name(owner), name) if owner == self.method.self_name:
                return QueryChain(node, tuple(calls)) if name in self.database.tables else None
        return None

    @functools.cached_property
    def queries(self) -> list[QueryChain]:
        """The maximal chains of calls on tables, in source order."""
        chains: dict[ast.Attribute, QueryChain] = {}
        for node in (node for statement in self.method.body for node in ast.walk(statement)):
            if chain := self.parse_chain(node):
                chains.setdefault(chain.root, chain)
        return sorted(chains.values(), key=lambda chain: (chain.root.lineno, chain.root.col_offset))

    @property
    def lockable_reads(self) -> list[ast.Attribute]:
        """The table expression of each SELECT that takes no lock but could. SQL cannot lock an aggregate."""
        return [query.root for query in self.queries if not query.calls_to(*ROW_LOCKS, *WRITES, "count")]

    def runs_sql(self, statement: ast.stmt) -> bool:
        uses_table = any(self.parse_chain(node) for node in ast.walk(statement))
        return uses_table or calls_any(statement, *WRITES, *ADVISORY_METHODS, "refresh_from_db", *self.helpers)

    def transaction_blocks(self) -> Iterator[list[ast.stmt]]:
        """Yield the statements of each transaction that starts in this method."""
        if self.transaction is not None and self.transaction.is_atomic:
            yield self.method.body
        else:
            yield from (node.body for node in self.method.nodes if isinstance(node, ast.With) and is_atomic_block(node))
