"""The locks of InnoDB, on rows, on the gaps between them, and on what is unique: methods that all steps share."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from quorate.language.database.innodb_indexes import TableIndex

IN_THE_WAY = """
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
"""Who is in the way of a new lock on a row: who has one, or has waited for one before."""
IS_WRITTEN = "return self._TABLE_new[r] is not None and r not in self._TABLE_begun"
"""Has a row been changed? Of one whose INSERT still waits the other indexes know nothing."""
NOT_BEGUN = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        self._TABLE_begun.discard(r)
"""
IS_THERE = "return self.TABLE[s] is not None or self._TABLE_new[s] is not None"
HAS_VALUE = """
return any(
    (self.TABLE[r] is not None and self.TABLE[r].COLUMN == s)
    or (self._TABLE_is_written(r) and self._TABLE_new[r].row is not None and self._TABLE_new[r].row.COLUMN == s)
    for r in self.TABLE_id
)
"""
"""Does an index have a value? Nobody knows yet whether what is not committed stays."""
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
"""Lock the gap of an index that a value is in, or the one below it."""
GAP_HOLDER = """
v = None
for other in self._Client:
    if other != w and value in self._TABLE_gap_COLUMN[other]:
        v = other
return v
"""
"""Who has locked the gap that a value is in."""
HAS_ENTRY = """
return (self.TABLE[r] is not None and self.TABLE[r].COLUMN == s) or (
    self._TABLE_is_written(r) and self._TABLE_new[r].row is not None and self._TABLE_new[r].row.COLUMN == s
)
"""
LOCK_GAP_OF_MANY = """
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
"""The same where many rows have one value, in the order of their ids: all of them are in the gap."""
GAP_HOLDER_OF_MANY = GAP_HOLDER.replace(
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
"""Whose lock on a value in a unique index is in the way of a new one."""
END = """
self._TABLE_asks[w] = None
for r in self.TABLE_id:
    self._TABLE_share[r].discard(w)
"""
END_OF_KEYS = "self._TABLE_keys_COLUMN[w] = set()\n"
END_OF_GAP = "self._TABLE_gap_COLUMN[w] = set()\n"
END_OF_GAP_OF_MANY = "for s in self._TABLE_any_COLUMN:\n    self._TABLE_gap_COLUMN[w][s] = set()\n"
UNLOCK = """
if self.TABLE[r] is None:
    self._TABLE_lock[r] = None
"""
"""What is taken back to a savepoint stays locked, but for new rows."""


def helpers(indexes: Iterable[TableIndex]) -> Iterator[tuple[str, str, str]]:
    """The methods of a table: name, parameters and text of each."""
    yield "_TABLE_in_the_way", "w, r, writes", IN_THE_WAY
    yield "_TABLE_is_written", "r", IS_WRITTEN
    for index in indexes:
        one = (
            ("has", "s", IS_THERE if index.column == "id" else HAS_VALUE),
            ("lock_gap", "w, value, only_below", LOCK_GAP),
            ("gap_holder", "w, value, r", GAP_HOLDER),
        )
        many = (
            ("has", "s, r", HAS_ENTRY),
            ("lock_gap", "w, value, only_below", LOCK_GAP_OF_MANY),
            ("gap_holder", "w, value, r", GAP_HOLDER_OF_MANY),
        )
        for name, parameters, text in one if index.is_unique else many:
            yield f"_TABLE_{name}_{index.column}", parameters, text.replace("COLUMN", index.column)
        if index.has_keys:
            yield f"_TABLE_key_holder_{index.column}", "w, value, writes", KEY_HOLDER.replace("COLUMN", index.column)


def end(indexes: Iterable[TableIndex]) -> str:
    """What is forgotten at the end of a transaction."""
    parts = [
        ((END_OF_GAP if index.is_unique else END_OF_GAP_OF_MANY) + END_OF_KEYS * index.has_keys).replace(
            "COLUMN", index.column
        )
        for index in indexes
    ]
    return "".join([END, *parts])
