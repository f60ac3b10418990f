"""What distinguishes the isolation levels of database systems."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Isolation:
    """A level of isolation.

    `has_snapshot`: all statements of a transaction see what was committed when its first one began; else each sees what
    is committed when it begins. `refuses_changed`: to lock, change or delete a row that somebody else has changed since
    the snapshot fails with a serialization error. `is_serializable`: so does what would not be possible if transactions
    came one after the other.

    `has_one_writer`: who writes has the whole database locked, and not single rows; see `dialects/sqlite.py`. `begins_locked`:
    it is locked from the first statement on, also if that only reads.

    `locks_looked_at`: who writes or locks sees each row as it is now, and locks it as it looks at it; see `dialects/innodb.py`.
    `locks_gaps`: also what is between rows. `locks_reads`: a plain SELECT of a transaction locks, too.
    """

    has_snapshot: bool
    refuses_changed: bool
    is_serializable: bool = False
    has_one_writer: bool = False
    begins_locked: bool = False
    locks_looked_at: bool = False
    locks_gaps: bool = False
    locks_reads: bool = False

    @property
    def undoes_statements(self) -> bool:
        """True if a statement that fails is taken back alone, and the transaction goes on."""
        return self.has_one_writer or self.locks_looked_at
