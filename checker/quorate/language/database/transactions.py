"""What all steps of a database share: what a client sees of a row, COMMIT, ROLLBACK, and who is in a deadlock."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.language.database import innodb_locks
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.dialects import serializable, sqlite
from quorate.language.database.foreign_keys import References
from quorate.language.database.innodb_indexes import indexes_of
from quorate.language.transform.text_templates import with_lines

OLD = "self._TABLE_old[w][r].row if self._TABLE_old[w][r] is not None else "
COMMIT = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        if self._TABLE_new[r] is not None:
            CHANGED
            KEEP
            if self._TABLE_new[r].fresh:
                for v in self._Client:
                    LOSE
            self.TABLE[r] = self._TABLE_new[r].row
            self._TABLE_new[r] = None
        self._TABLE_lock[r] = None
"""
KEEP = """
for v in self._Client:
    if v != w and v in self._snapshot and self._TABLE_old[v][r] is None:
        self._TABLE_old[v][r] = self._TABLE_version(row=self.TABLE[r])
"""
KEEP_REFERENCED = """
for v in self._Client:
    if v != w and v in self._snapshot:
        old = self._TABLE_old[v][r]
        if old is None:
            self._TABLE_old[v][r] = self._TABLE_version(row=self.TABLE[r], is_gone=self._TABLE_new[r].is_gone)
        elif self._TABLE_new[r].is_gone:
            self._TABLE_old[v][r] = self._TABLE_version(row=old.row, is_gone=True)
"""
"""Who has a snapshot keeps the old version; `is_gone` says that nothing new may refer to it."""
LOSE = "self._TABLE_todo[v].discard(r)"
"""A row that was deleted and is there anew is another one."""
ROLLBACK = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        self._TABLE_new[r] = None
        self._TABLE_lock[r] = None
self._TABLE_todo[w] = set()
"""
FORGET = """
for r in self.TABLE_id:
    self._TABLE_old[w][r] = None
"""
SHARES = """
for r in self.TABLE_id:
    self._TABLE_share[r].discard(w)
    if self._TABLE_lock[r] is None:
        self._TABLE_strong[r] = False
"""
SAVE = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        self._TABLE_savedN[r] = self._TABLE_kept(change=self._TABLE_new[r])
"""
RELEASE = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        self._TABLE_savedN[r] = None
"""
GO_BACK = """
for r in self.TABLE_id:
    if self._TABLE_lock[r] == w:
        if self._TABLE_savedN[r] is None:
            self._TABLE_new[r] = None
            UNLOCK
        else:
            self._TABLE_new[r] = self._TABLE_savedN[r].change
            self._TABLE_savedN[r] = None
self._TABLE_todo[w] = set()
"""
WAKE = """
for v in self._Client:
    if self._waits[v] == w:
        self._waits[v] = None
"""
END = f"self._waits[w] = None\n{WAKE}"
DEADLOCKED = """
v = self._waits[w]
for _ in range(len(self._Client)):
    if v is not None and v != w:
        v = self._waits[v]
return v == w
"""


@dataclass(frozen=True)
class DatabaseTraits:
    """What the transactions of a model need besides rows and locks."""

    has_snapshots: bool
    saves: Sequence[int]
    """The savepoints by their numbers; 0 is for a statement that may be taken back alone."""

    is_serializable: bool
    has_one_writer: bool
    locks_looked_at: bool


def helpers(
    tables: Mapping[str, DatabaseTable], references: References, traits: DatabaseTraits
) -> Iterator[tuple[str, str, str]]:
    """The methods that the steps call: name, parameters and text of each.

    `_jobs_now` is the newest version of a row that a client may see, `_jobs_seen` the one that its transaction sees.
    """

    def of_each(text: str, between: str = "") -> str:
        return between.join(text.replace("TABLE", name) for name in tables)

    commit, rollback, end_of_all = "", "", ""
    back = with_lines(GO_BACK, UNLOCK="self._TABLE_lock[r] = None")
    if traits.locks_looked_at:
        back = innodb_locks.NOT_BEGUN + with_lines(GO_BACK, UNLOCK=innodb_locks.UNLOCK)
    if traits.is_serializable:
        commit = of_each(serializable.NOTICE)
        yield "_has_old", "w", f"return {of_each(serializable.HAS_OLD, ' or ')}"
        yield "_is_refused", "w", with_lines(serializable.REFUSED, ROWS=of_each(serializable.REFUSED_FOR))
    for name, table in tables.items():
        own = "self._TABLE_new[r].row if self._TABLE_new[r] is not None and self._TABLE_lock[r] == w else "
        old = OLD if traits.has_snapshots else ""
        yield f"_{name}_now", "w, r", f"return {own}self.TABLE[r]".replace("TABLE", name)
        yield f"_{name}_seen", "w, r", f"return {own}{old}self.TABLE[r]".replace("TABLE", name)
        forget = (FORGET if traits.has_snapshots else "") + (SHARES if references.is_referenced(name) else "")
        if traits.locks_looked_at:
            indexes = indexes_of(table)
            forget += innodb_locks.end(indexes)
            for method, parameters, text in innodb_locks.helpers(indexes):
                yield method.replace("TABLE", name), parameters, text.replace("TABLE", name)
        keep = (KEEP_REFERENCED if references.is_referenced(name) else KEEP) if traits.has_snapshots else ""
        changed = sqlite.CHANGED if traits.has_one_writer else ""
        # who has a snapshot still waits for the old row
        lose = f"if v not in self._snapshot:\n    {LOSE}" if traits.has_snapshots else LOSE
        lose = "pass" if traits.locks_looked_at else lose
        commit += (with_lines(COMMIT, CHANGED=changed, KEEP=keep, LOSE=lose) + "\n").replace("TABLE", name)
        saved = "".join(RELEASE.replace("savedN", f"saved{number}") for number in traits.saves)
        saved += innodb_locks.NOT_BEGUN if traits.locks_looked_at else ""
        rollback += (saved + ROLLBACK).replace("TABLE", name)
        end_of_all += forget.replace("TABLE", name)
    for number in traits.saves:
        for method, text, end in (("_save", SAVE, ""), ("_release", RELEASE, ""), ("_roll_back_to", back, END)):
            yield f"{method}{number}", "w", of_each(text.replace("savedN", f"saved{number}")) + end
    end = end_of_all + END + ("self._snapshot.discard(w)\n" if traits.has_snapshots else "")
    end += sqlite.END if traits.has_one_writer else ""
    if traits.is_serializable:
        commit += of_each(serializable.WATCH)
        end += of_each(serializable.FORGET) + serializable.END
    yield "_commit", "w", commit + end
    yield "_rollback", "w", rollback + end
    yield "_is_deadlocked", "w", DEADLOCKED
