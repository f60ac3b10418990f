"""What PostgreSQL's isolation levels mean, as far as they differ.

Another database system gets a file like this, with its own levels. What all have in common, row locks and who waits for
whom, is in `statements/row_locks.py`, which asks these rules where they differ.

Random programs were compared with PostgreSQL 15 in every order of their statements. It does something else where one
transaction deletes a row and makes another with the same id: who has an old snapshot and writes that id too then sees
both rows, and who was about to refer to the old row gets an error.
"""

from __future__ import annotations

from quorate.language.database.dialects.isolation import Isolation

LEVELS = {
    "read committed": Isolation(has_snapshot=False, refuses_changed=False),
    "repeatable read": Isolation(has_snapshot=True, refuses_changed=True),
    "serializable": Isolation(has_snapshot=True, refuses_changed=True, is_serializable=True),
}
