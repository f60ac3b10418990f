"""Source templates of the helper methods for InnoDB's row locks, gap locks and unique-key locks."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from quorate.language.database.innodb_indexes import TableIndex

ROW_BLOCKER = """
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
"""
"""Template that finds the client blocking a row lock: a holder, or an earlier waiter with a conflicting request."""
IS_WRITTEN = "return self._TABLE_new[r] is not None and r not in self._TABLE_begun"
"""Template that tests for an uncommitted write. A row whose INSERT is still waiting is in no secondary index yet."""
CLEAR_INSERTS = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        self._TABLE_begun.discard(r)
"""
HAS_ID = "return self.TABLE[s] is not None or self._TABLE_new[s] is not None"
HAS_VALUE = """
return any(
    (self.TABLE[r] is not None and self.TABLE[r].COLUMN == s)
    or (self._TABLE_is_written(r) and self._TABLE_new[r].row is not None and self._TABLE_new[r].row.COLUMN == s)
    for r in self.TABLE_id
)
"""
"""Template that tests whether a unique index contains a value, in a committed or an uncommitted row."""
LOCK_GAP = """
last = None
is_behind = False
for s in self._TABLE_any_COLUMN:
    if s == value:
        is_behind = True
    if not is_behind and self._TABLE_has_COLUMN(s):
        last = s
is_open = last is None
for s in self._TABLE_any_COLUMN:
    if is_open:
        if (s != value or only_below) and self._TABLE_has_COLUMN(s):
            break
        self._TABLE_gap_COLUMN[w].add(s)
    if s == last:
        is_open = True
"""
"""Template that locks the index gap that contains a value, or only the gap below it."""
GAP_HOLDER = """
v = None
for other in self._Client:
    if other != w and value in self._TABLE_gap_COLUMN[other]:
        v = other
return v
"""
"""Template that finds another client with a lock on the gap that contains a value."""
HAS_ENTRY = """
return (self.TABLE[r] is not None and self.TABLE[r].COLUMN == s) or (
    self._TABLE_is_written(r) and self._TABLE_new[r].row is not None and self._TABLE_new[r].row.COLUMN == s
)
"""
LOCK_GAP_NONUNIQUE = """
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
"""
"""Gap locking for a non-unique index, ordered by (value, id). The gap spans all entries with the value."""
GAP_HOLDER_NONUNIQUE = GAP_HOLDER.replace(
    "value in self._TABLE_gap_COLUMN[other]", "r in self._TABLE_gap_COLUMN[other][value]"
)
KEY_HOLDER = """
v = None
for other in self._Client:
    if other != w and value in self._TABLE_keys_COLUMN[other]:
        if writes or any(
            self._TABLE_lock[r] == other and self.TABLE[r] is not None and self.TABLE[r].COLUMN == value
            for r in self.TABLE_id
        ):
            v = other
return v
"""
"""Template that finds the client whose lock on a unique-index value conflicts with a new request."""
RELEASE_SHARED_LOCKS = """
self._TABLE_asks[w] = None
for r in self.TABLE_id:
    self._TABLE_share[r].discard(w)
"""
RELEASE_KEYS = "self._TABLE_keys_COLUMN[w] = set()\n"
RELEASE_GAPS = "self._TABLE_gap_COLUMN[w] = set()\n"
RELEASE_GAPS_NONUNIQUE = "for s in self._TABLE_any_COLUMN:\n    self._TABLE_gap_COLUMN[w][s] = set()\n"
UNLOCK_NEW = """
if self.TABLE[r] is None:
    self._TABLE_lock[r] = None
"""
"""Template for a rollback to a savepoint, after which only newly inserted rows are unlocked."""


def lock_methods(indexes: Iterable[TableIndex]) -> Iterator[tuple[str, str, str]]:
    """Yield (name, parameters, source) for each locking helper method of a table."""
    yield "_TABLE_in_the_way", "w, r, writes", ROW_BLOCKER
    yield "_TABLE_is_written", "r", IS_WRITTEN
    for index in indexes:
        unique = (
            ("has", "s", HAS_ID if index.column == "id" else HAS_VALUE),
            ("lock_gap", "w, value, only_below", LOCK_GAP),
            ("gap_holder", "w, value, r", GAP_HOLDER),
        )
        nonunique = (
            ("has", "s, r", HAS_ENTRY),
            ("lock_gap", "w, value, only_below", LOCK_GAP_NONUNIQUE),
            ("gap_holder", "w, value, r", GAP_HOLDER_NONUNIQUE),
        )
        for name, parameters, source in unique if index.is_unique else nonunique:
            yield f"_TABLE_{name}_{index.column}", parameters, source.replace("COLUMN", index.column)
        if index.has_key_locks:
            yield f"_TABLE_key_holder_{index.column}", "w, value, writes", KEY_HOLDER.replace("COLUMN", index.column)


def emit_lock_release(indexes: Iterable[TableIndex]) -> str:
    """Return the source that releases a client's shared, gap and key locks when its transaction ends."""
    parts = [
        ((RELEASE_GAPS if index.is_unique else RELEASE_GAPS_NONUNIQUE) + RELEASE_KEYS * index.has_key_locks).replace(
            "COLUMN", index.column
        )
        for index in indexes
    ]
    return "".join([RELEASE_SHARED_LOCKS, *parts])
