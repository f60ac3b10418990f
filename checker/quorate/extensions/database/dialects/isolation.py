"""The flags that distinguish the isolation levels of the supported database systems."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Isolation:
    """The rules of one isolation level.

    * `has_snapshot`: reads see the data committed before the transaction's first statement, not before the current one.
    * `first_updater_wins`: locking or writing a row that changed since the snapshot is a serialization failure.
    * `is_serializable`: an execution with no equivalent serial order is a serialization failure.
    * `has_one_writer`: a writer locks the whole database instead of rows; see `dialects/sqlite.py`.
    * `begins_locked`: the first statement takes that lock, even if it only reads.
    * `locks_scans`: writes and locking reads see the latest rows and lock each row they scan; see `dialects/innodb.py`.
    * `locks_gaps`: they also lock the gaps between rows.
    * `locks_reads`: every SELECT in a transaction is a locking read.
    """

    has_snapshot: bool
    first_updater_wins: bool
    is_serializable: bool = False
    has_one_writer: bool = False
    begins_locked: bool = False
    locks_scans: bool = False
    locks_gaps: bool = False
    locks_reads: bool = False

    @property
    def undoes_statements(self) -> bool:
        """True if a failed statement is rolled back alone and the transaction continues."""
        return self.has_one_writer or self.locks_scans
