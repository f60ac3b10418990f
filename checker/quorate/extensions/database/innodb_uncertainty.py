# ruff: noqa: N802, N803
"""The state behind the over-approximation of InnoDB's locks.

Some locks depend on facts that the model omits: when deleted index entries are purged, which entry follows a duplicate,
and which index the optimizer picks. A statement that may take or meet such a lock makes its client, and every other
client with locks in the table, *uncertain* until their transactions end. `statements/innodb_variants.py` lets a
statement wait for an uncertain client, and lets an uncertain client take only the locks that every server takes.

For a table `jobs`:

    _jobs_uncertain    the uncertain clients
    _jobs_anywhere     those of them that may have locked any row, because they had a choice of indexes
    _jobs_may_wake     the clients in a possible wait, which a purge may end
    _jobs_dead         the deleted ids, whose records may be unpurged
    _jobs_dead_email   the values that were removed from the unique index on `email`
    _jobs_has_dead     whether an entry was removed from any secondary index
    _jobs_pins0        the rows whose entries in secondary index 0 a client has locked, without locking the rows
"""

import ast
from collections.abc import Iterator
from typing import Any

from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.innodb_indexes import secondary_keys, table_indexes
from quorate.language.collections import Map, Set
from quorate.language.declarations import Bool, Declaration
from quorate.language.transform.templates import TemplateScope, template
from quorate.language.transform.text_templates import parse_expr


def declarations(table: DatabaseTable, client: Declaration) -> Iterator[tuple[str, Declaration]]:
    """Yield the names and types of a table's variables."""
    name = table.name
    yield f"_{name}_uncertain", Set(client, init=set())
    yield f"_{name}_anywhere", Set(client, init=set())
    yield f"_{name}_may_wake", Set(client, init=set())
    yield f"_{name}_dead", Set(table.id, init=set())
    for index in table_indexes(table):
        if index.has_key_locks:
            yield f"_{name}_dead_{index.column}", Set(index.type, init=set())
    if secondary_keys(table):
        yield f"_{name}_has_dead", Bool(init=False)
    for number in range(len(secondary_keys(table))):
        yield f"_{name}_pins{number}", Map(client, Set(table.id), init=set())


def methods(scope: TemplateScope, table: DatabaseTable) -> Iterator[ast.FunctionDef]:
    """Yield the helper methods of the table that is bound to TABLE."""
    assert scope.where is not None
    name, gaps = table.name, list[str]()
    others = [f"len(self._{name}_pins{number}[v]) > 0" for number in range(len(secondary_keys(table)))]
    for index in table_indexes(table):
        locked = f"self._{name}_gap_{index.column}[v]"
        if index.is_unique:
            gaps.append(f"len({locked}) > 0")
        else:
            gaps.append(f"any(len({locked}[s]) > 0 for s in self._{name}_any_{index.column})")
        if index.is_nullable:
            gaps.append(f"len(self._{name}_nullgap_{index.column}[v]) > 0")
        if index.has_key_locks:
            others.append(f"len(self._{name}_keys_{index.column}[v]) > 0")
    yield scope.function(define_meets_gaps, HAS_GAP=parse_expr(" or ".join(gaps), scope.where))
    yield scope.function(define_make_uncertain, HAS_INDEX_LOCK=parse_expr(" or ".join(gaps + others), scope.where))


def emit_release(scope: TemplateScope, table: DatabaseTable) -> list[ast.stmt]:
    """Emit the cleanup at the end of a client's transaction."""
    code = scope.statements(end_uncertainty)
    for number in range(len(secondary_keys(table))):
        code += scope.statements(release_pins, PINS=f"pins{number}")
    return code


@template
def define_meets_gaps(Any: Any, HAS_GAP: Any) -> None:
    """Test whether another client has a gap lock in any index of the table."""

    def _TABLE_meets_gaps(self: Any, w: Any) -> Any:
        return any(v != w and HAS_GAP for v in self._Client)


@template
def define_make_uncertain(Any: Any, HAS_INDEX_LOCK: Any) -> None:
    """Mark a client as uncertain, with every client that holds or requests a lock in the table."""

    def _TABLE_make_uncertain(self: Any, w: Any) -> None:
        for v in self._Client:
            if v not in self._TABLE_uncertain and (
                v == w
                or self._TABLE_asks[v] is not None
                or any(self._TABLE_lock[r] == v or v in self._TABLE_share[r] for r in self.TABLE_id)
                or HAS_INDEX_LOCK
            ):
                self._TABLE_uncertain.add(v)


@template
def end_uncertainty(self: Any, w: Any) -> None:
    """Unmark a client, and forget the deletions that were rolled back or overwritten."""
    self._TABLE_uncertain.discard(w)
    self._TABLE_anywhere.discard(w)
    self._TABLE_may_wake.discard(w)
    for r in self.TABLE_id:
        if self.TABLE[r] is not None and self._TABLE_new[r] is None:
            self._TABLE_dead.discard(r)


@template
def release_pins(self: Any, w: Any) -> None:
    """Release a client's shared locks on the entries of a secondary index."""
    self._TABLE_PINS[w] = set()
