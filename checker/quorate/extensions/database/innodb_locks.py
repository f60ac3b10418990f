# ruff: noqa: N802, N803, SIM102, SIM300
"""The helper methods for InnoDB's row locks, gap locks and unique-key locks."""

import ast
from collections.abc import Iterable, Iterator
from typing import Any

from quorate.extensions.database.innodb_indexes import TableIndex
from quorate.language.transform.templates import Block, TemplateScope, template


def lock_methods(table: TemplateScope, indexes: Iterable[TableIndex]) -> Iterator[ast.FunctionDef]:
    """Yield the locking helper methods of the table that is bound to TABLE."""
    yield table.function(define_row_blocker)
    yield table.function(define_is_written)
    for index in indexes:
        scope = table.bind(COLUMN=index.column)
        scope = scope.bind(NULLS=scope.statements(lock_after_nulls) if index.is_nullable else [])
        if index.is_unique:
            yield scope.function(define_has_id if index.column == "id" else define_has_value)
            yield scope.function(define_lock_gap)
            yield scope.function(define_lock_value)
        else:
            yield scope.function(define_has_entry)
            yield scope.function(define_lock_gap_nonunique)
            yield scope.function(define_lock_value_nonunique)
        in_gap = scope.expression(in_unique_gap if index.is_unique else in_nonunique_gap)
        if index.is_nullable:
            in_gap = scope.expression(in_nullable_gap, IN_GAP=in_gap)
        yield scope.function(define_gap_holder, IN_GAP=in_gap)
        if index.has_key_locks:
            yield scope.function(define_key_holder)


def emit_lock_release(table: TemplateScope, indexes: Iterable[TableIndex]) -> list[ast.stmt]:
    """Emit the release of a client's shared, gap and key locks when its transaction ends."""
    code = table.statements(release_shared_locks)
    for index in indexes:
        code += table.statements(release_gaps if index.is_unique else release_gaps_nonunique, COLUMN=index.column)
        if index.is_nullable:
            code += table.statements(release_null_gaps, COLUMN=index.column)
        if index.has_key_locks:
            code += table.statements(release_keys, COLUMN=index.column)
    return code


# -- row locks


@template
def define_row_blocker(Any: Any) -> None:
    """Find the client blocking a row lock: a holder, or an earlier waiter with a conflicting request."""

    def _TABLE_in_the_way(self: Any, w: Any, r: Any, writes: Any) -> Any:
        v = self._TABLE_lock[r]
        if v == w:
            return None
        if v is None and writes:
            for other in self._Client:
                if other != w and other in self._TABLE_share[r]:
                    v = other
        has_waited = self._TABLE_asks[w] is not None and self._TABLE_asks[w].row == r
        if v is None and not has_waited and (writes or w not in self._TABLE_share[r]):
            for other in self._Client:
                if other != w and self._TABLE_asks[other] is not None and self._TABLE_asks[other].row == r:
                    if writes or self._TABLE_asks[other].writes:
                        v = other
        return v


@template
def define_is_written(Any: Any) -> None:
    """Test for an uncommitted write. A row whose INSERT is still waiting is in no secondary index yet."""

    def _TABLE_is_written(self: Any, r: Any) -> Any:
        return self._TABLE_new[r] is not None and r not in self._TABLE_begun


# -- index locks


@template
def define_has_id(Any: Any) -> None:
    """Test whether the primary key contains an id, in a committed or an uncommitted row."""

    def _TABLE_has_COLUMN(self: Any, s: Any) -> Any:
        return self.TABLE[s] is not None or self._TABLE_new[s] is not None


@template
def define_has_value(Any: Any) -> None:
    """Test whether a unique index contains a value, in a committed or an uncommitted row."""

    def _TABLE_has_COLUMN(self: Any, s: Any) -> Any:
        return any(
            (self.TABLE[r] is not None and self.TABLE[r].COLUMN == s)
            or (self._TABLE_is_written(r) and self._TABLE_new[r].row is not None and self._TABLE_new[r].row.COLUMN == s)
            for r in self.TABLE_id
        )


@template
def define_has_entry(Any: Any) -> None:
    """Test whether a non-unique index contains the entry (value, id), committed or not."""

    def _TABLE_has_COLUMN(self: Any, s: Any, r: Any) -> Any:
        return (self.TABLE[r] is not None and self.TABLE[r].COLUMN == s) or (
            self._TABLE_is_written(r) and self._TABLE_new[r].row is not None and self._TABLE_new[r].row.COLUMN == s
        )


@template
def define_lock_gap(Any: Any, NULLS: Block) -> None:
    """Lock the index gap that contains a value, or only the gap below it."""

    def _TABLE_lock_gap_COLUMN(self: Any, w: Any, value: Any, only_below: Any) -> None:
        last = None
        is_behind = False
        for s in self._TABLE_any_COLUMN:
            if s == value:
                is_behind = True
            if not is_behind and self._TABLE_has_COLUMN(s):
                last = s
        is_open = last is None
        NULLS()
        for s in self._TABLE_any_COLUMN:
            if is_open:
                if (s != value or only_below) and self._TABLE_has_COLUMN(s):
                    break
                self._TABLE_gap_COLUMN[w].add(s)
            if s == last:
                is_open = True


@template
def define_lock_gap_nonunique(Any: Any, NULLS: Block) -> None:
    """Lock a gap of a non-unique index, ordered by (value, id). The gap spans all entries with the value."""

    def _TABLE_lock_gap_COLUMN(self: Any, w: Any, value: Any, only_below: Any) -> None:
        last = None
        last_row = None
        is_behind = False
        for s in self._TABLE_any_COLUMN:
            if s == value:
                is_behind = True
            for r in self.TABLE_id:
                if not is_behind and self._TABLE_has_COLUMN(s, r):
                    last = s
                    last_row = r
        is_open = last is None
        NULLS()
        is_over = False
        is_behind = False
        for s in self._TABLE_any_COLUMN:
            for r in self.TABLE_id:
                if is_open and not is_over:
                    if (is_behind or (only_below and s == value)) and self._TABLE_has_COLUMN(s, r):
                        is_over = True
                    else:
                        self._TABLE_gap_COLUMN[w][s].add(r)
                if s == last and r == last_row:
                    is_open = True
            if s == value:
                is_behind = True


@template
def define_lock_value(Any: Any) -> None:
    """Lock the narrowest gap that contains a value, as if unpurged entries surrounded it."""

    def _TABLE_lock_value_COLUMN(self: Any, w: Any, value: Any, only_below: Any) -> None:
        for s in self._TABLE_any_COLUMN:
            if s == value and not only_below:
                self._TABLE_gap_COLUMN[w].add(s)


@template
def define_lock_value_nonunique(Any: Any) -> None:
    """Lock the narrowest gap of a non-unique index that contains all entries with a value."""

    def _TABLE_lock_value_COLUMN(self: Any, w: Any, value: Any, only_below: Any) -> None:
        for s in self._TABLE_any_COLUMN:
            for r in self.TABLE_id:
                if s == value and not only_below:
                    self._TABLE_gap_COLUMN[w][s].add(r)


@template
def lock_after_nulls(self: Any, w: Any, last: Any) -> None:
    """Extend a gap that precedes all values down to the last NULL entry."""
    if last is None:
        for n in self.TABLE_id:
            is_after = True
            for m in self.TABLE_id:
                if m == n:
                    is_after = True
                if (self.TABLE[m] is not None and self.TABLE[m].COLUMN is None) or (
                    self._TABLE_is_written(m)
                    and self._TABLE_new[m].row is not None
                    and self._TABLE_new[m].row.COLUMN is None
                ):
                    is_after = False
            if is_after:
                self._TABLE_nullgap_COLUMN[w].add(n)


@template
def define_gap_holder(Any: Any, IN_GAP: Any) -> None:
    """Find another client with a lock on the gap that contains a value."""

    def _TABLE_gap_holder_COLUMN(self: Any, w: Any, value: Any, r: Any) -> Any:
        v = None
        for other in self._Client:
            if other != w and IN_GAP:
                v = other
        return v


@template
def in_unique_gap(self: Any, value: Any, other: Any) -> Any:
    """Test whether a value lies in a gap that the client `other` has locked."""
    return value in self._TABLE_gap_COLUMN[other]


@template
def in_nonunique_gap(self: Any, r: Any, other: Any, value: Any) -> Any:
    """Test whether the entry (value, id) lies in a gap that the client `other` has locked."""
    return r in self._TABLE_gap_COLUMN[other][value]


@template
def in_nullable_gap(self: Any, r: Any, other: Any, value: Any, IN_GAP: Any) -> Any:
    """Extend the test IN_GAP to the entry (NULL, id)."""
    return r in self._TABLE_nullgap_COLUMN[other] if value is None else IN_GAP


@template
def define_key_holder(Any: Any) -> None:
    """Find the client whose lock on a unique-index value conflicts with a new request."""

    def _TABLE_key_holder_COLUMN(self: Any, w: Any, value: Any, writes: Any) -> Any:
        v = None
        for other in self._Client:
            if other != w and value in self._TABLE_keys_COLUMN[other]:
                if writes or any(
                    self._TABLE_lock[r] == other and self.TABLE[r] is not None and self.TABLE[r].COLUMN == value
                    for r in self.TABLE_id
                ):
                    v = other
        return v


# -- releases


@template
def release_shared_locks(self: Any, w: Any) -> None:
    """Withdraw a client's lock request and release its shared row locks."""
    self._TABLE_asks[w] = None
    for r in self.TABLE_id:
        self._TABLE_share[r].discard(w)


@template
def release_keys(self: Any, w: Any) -> None:
    """Release a client's locks on the values of a unique index."""
    self._TABLE_keys_COLUMN[w] = set()


@template
def release_gaps(self: Any, w: Any) -> None:
    """Release a client's gap locks in a unique index."""
    self._TABLE_gap_COLUMN[w] = set()


@template
def release_null_gaps(self: Any, w: Any) -> None:
    """Release a client's gap locks among the NULL entries of an index."""
    self._TABLE_nullgap_COLUMN[w] = set()


@template
def release_gaps_nonunique(self: Any, w: Any) -> None:
    """Release a client's gap locks in a non-unique index."""
    for s in self._TABLE_any_COLUMN:
        self._TABLE_gap_COLUMN[w][s] = set()


@template
def clear_inserts(self: Any, w: Any) -> None:
    """Forget a client's unfinished inserts."""
    for r in self.TABLE_id:
        if self._TABLE_lock[r] == w:
            self._TABLE_begun.discard(r)


@template
def unlock_new(self: Any, r: Any) -> None:
    """Unlock a row only if it is newly inserted, as a rollback to a savepoint does."""
    if self.TABLE[r] is None:
        self._TABLE_lock[r] = None
