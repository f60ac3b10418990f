"""The isolation levels of InnoDB, the storage engine of MySQL and MariaDB.

A nonlocking SELECT reads a snapshot. A statement that writes or locks reads the latest version of each row and locks
the rows it scans one by one, including those that do not match. Above read committed it also takes gap locks, which
block inserts. At serializable, a SELECT in a transaction takes shared locks in the same way. (MySQL manual, 17.7,
InnoDB Locking and Transaction Model.)

Indexes determine which rows a statement scans; see `innodb_indexes.py`. Locks are in `innodb_locks.py`, and statements
in `statements/innodb.py`.
"""

from quorate.extensions.database.dialects.isolation import Isolation

LEVELS = {
    "read committed": Isolation(has_snapshot=False, first_updater_wins=False, locks_scans=True),
    "repeatable read": Isolation(has_snapshot=True, first_updater_wins=False, locks_scans=True, locks_gaps=True),
    "serializable": Isolation(
        has_snapshot=True, first_updater_wins=False, locks_scans=True, locks_gaps=True, locks_reads=True
    ),
}
MARIADB_LEVELS = {
    **LEVELS,
    "repeatable read": Isolation(has_snapshot=True, first_updater_wins=True, locks_scans=True, locks_gaps=True),
}
"""MariaDB 11.6 and later reject writes to rows that changed since the snapshot (innodb_snapshot_isolation)."""
