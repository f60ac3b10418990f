"""The isolation levels of PostgreSQL. Row locking, common to all levels, is in `statements/row_locks.py`.

The rules were compared with PostgreSQL 15 on random programs in every interleaving. They differ in one known case,
where a transaction deletes a row and inserts another with the same id. In PostgreSQL, a client with an older snapshot
that also writes that id then sees both rows, and a client about to reference the old row gets an error.
"""

from quorate.extensions.database.dialects.isolation import Isolation

LEVELS = {
    "read committed": Isolation(has_snapshot=False, first_updater_wins=False),
    "repeatable read": Isolation(has_snapshot=True, first_updater_wins=True),
    "serializable": Isolation(has_snapshot=True, first_updater_wins=True, is_serializable=True),
}
