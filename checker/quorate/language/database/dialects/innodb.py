"""What InnoDB does, the tables of MySQL and MariaDB, where PostgreSQL does something else.

A plain SELECT sees a snapshot. Whatever writes or locks sees each row as it is now, and locks the rows that it looks at
one after the other, also those that do not match. Above read committed it locks the gaps between them, too: nobody else
inserts there. At serializable a SELECT in a transaction locks like this, with locks that others may share. (MySQL's
manual, 17.7 InnoDB Locking and Transaction Model.)

Which rows a statement looks at is up to an index; see `innodb_indexes.py`. Locks are in
`innodb_locks.py`, statements in `statements/innodb.py`.
"""

from __future__ import annotations

from quorate.language.database.dialects.isolation import Isolation

LEVELS = {
    "read committed": Isolation(has_snapshot=False, refuses_changed=False, locks_looked_at=True),
    "repeatable read": Isolation(has_snapshot=True, refuses_changed=False, locks_looked_at=True, locks_gaps=True),
    "serializable": Isolation(
        has_snapshot=True, refuses_changed=False, locks_looked_at=True, locks_gaps=True, locks_reads=True
    ),
}
OF_MARIADB = {
    **LEVELS,
    "repeatable read": Isolation(has_snapshot=True, refuses_changed=True, locks_looked_at=True, locks_gaps=True),
}
"""From MariaDB 11.6 on nobody changes what has changed since their snapshot (innodb_snapshot_isolation)."""
