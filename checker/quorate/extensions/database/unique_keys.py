# ruff: noqa: N803
"""The entries of PostgreSQL's unique indexes that differ from the committed and uncommitted rows.

A write first stores the row, then adds its key to each unique index in turn. It waits for any open transaction that has
added or removed that key, even in a version that the transaction has since overwritten.

* `_jobs_unindexed` has the rows whose writer waits in a unique check. Their old version is already removed, and their
  new version is not yet in every index.
* `_jobs_claims_0` has, per client, the other keys that the transaction has added to the first unique index: those of
  overwritten versions and of unindexed rows. In the templates, INDEX is the index's number.
"""

import ast
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from quorate.data.errors import ParameterError, join_names
from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.shared_locks import LockUsage
from quorate.language.collections import Map, Set
from quorate.language.declarations import MAX_SIZE, Declaration, Record, Resolver
from quorate.language.transform.templates import Block, Template, TemplateScope, template
from quorate.language.types import Type


class _UniqueKey(Record):
    """The type of the keys in a unique index."""

    def resolve(self, resolver: Resolver) -> Type:
        key = super().resolve(resolver)
        if key.cardinality > MAX_SIZE:
            message = (
                f"the unique constraint on {join_names(list(self.fields))} has {key.cardinality} possible keys: "
                f"at most {MAX_SIZE} are allowed"
            )
            raise ParameterError(message, hint="give these columns smaller types")
        return key


class UniqueIndexes:
    """The generator of the state variables, and of the code that runs at savepoints and when a transaction ends."""

    def __init__(self, tables: Mapping[str, DatabaseTable], locks: LockUsage, savepoints: Iterable[int]) -> None:
        self.tables = [table for name, table in tables.items() if name in locks.indexed_tables]
        self.claimed = [table for table in self.tables if table.name in locks.claimed_tables]
        self.saved = [f"saved{number}" for number in savepoints]

    def declarations(self, client: Declaration) -> Iterator[tuple[str, Declaration]]:
        """Yield the names and declarations of the key types and state variables."""
        server: dict[str, Any] = {"durable": True, "hidden": True}
        for table in self.tables:
            yield f"_{table.name}_unindexed", Set(table.id, init=set(), **server)
        for table in self.claimed:
            for index, columns in enumerate(table.unique):
                fields: dict[str, Any] = {column: table.columns[column] for column in columns}
                key = _UniqueKey(**fields)
                yield f"_{table.name}_unique_{index}", key
                for name in ("claims", *self.saved):
                    yield f"_{table.name}_{name}_{index}", Map(client, Set(key), init=set(), **server)

    def save(self, scope: TemplateScope, number: int) -> list[ast.stmt]:
        return self._per_index(scope, copy_keys, SOURCE="claims", TARGET=f"saved{number}")

    def release(self, scope: TemplateScope, number: int) -> list[ast.stmt]:
        return self._per_index(scope, clear_keys, TARGET=f"saved{number}")

    def roll_back_to(self, scope: TemplateScope, number: int) -> list[ast.stmt]:
        """Emit the code that restores the claims at a savepoint."""
        restore = self._per_index(scope, copy_keys, SOURCE=f"saved{number}", TARGET="claims")
        return restore + self.release(scope, number)

    def cancel_write(self, scope: TemplateScope) -> list[ast.stmt]:
        """Emit the code that abandons a waiting write. It must precede the release of row locks."""
        return [node for table in self.tables for node in scope.statements(cancel_write, TABLE=table.name)]

    def end_transaction(self, scope: TemplateScope) -> list[ast.stmt]:
        return [node for name in ("claims", *self.saved) for node in self._per_index(scope, clear_keys, TARGET=name)]

    def _per_index(self, scope: TemplateScope, code: Template, **names: str) -> list[ast.stmt]:
        indexes = ((table.name, str(index)) for table in self.claimed for index in range(len(table.unique)))
        return [node for name, index in indexes for node in scope.statements(code, TABLE=name, INDEX=index, **names)]


@template
def copy_keys(self: Any, w: Any) -> None:
    """Copy a client's claims to or from a savepoint."""
    self._TABLE_TARGET_INDEX[w] = {k for k in self._TABLE_unique_INDEX if k in self._TABLE_SOURCE_INDEX[w]}


@template
def clear_keys(self: Any, w: Any) -> None:
    """Forget a client's claims, or a copy of them."""
    self._TABLE_TARGET_INDEX[w] = set()


@template
def cancel_write(self: Any, w: Any) -> None:
    """Forget that a client waits in a unique check."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_unindexed.discard(r)


@template
def claim(self: Any, W: Any, CONDITION: Any, KEY: Any) -> None:
    """Keep other writers of a key waiting until the transaction ends."""
    if CONDITION:
        self._TABLE_claims_INDEX[W].add(KEY)


@template
def wait_for_claim(self: Any, W: Any, IS_KNOWN: Any, KEY: Any, WAIT: Block) -> None:
    """Wait for a client that has claimed the new key."""
    for v_ in self._Client:
        if v_ != W and IS_KNOWN and KEY in self._TABLE_claims_INDEX[v_]:
            WAIT()
