# ruff: noqa: N803, N806
"""Templates for the control flow of a transaction. ROWS maps each id to a fetched row or None."""

from typing import Any

from quorate.extensions.database.declarations import DoesNotExist, IntegrityError, MultipleObjectsReturned
from quorate.extensions.database.step_globals import in_sql_, title_
from quorate.language.transform.templates import Block, template


@template
def row_loop(self: Any, ROWS: Any, NAME: Any, BODY: Block) -> None:
    """Run BODY for each fetched row, in id order."""
    while any(ROWS[r_] is not None for r_ in self.TABLE_id):
        for r_ in self.TABLE_id:
            if ROWS[r_] is not None:
                NAME = ROWS[r_]  # noqa: F841
                ROWS[r_] = None
                break
        BODY()


@template
def range_loop(LAST: Any, BODY: Block) -> None:
    """Run BODY for each value from 0 to LAST."""
    NAME = -1
    while NAME < LAST:
        NAME = NAME + 1
        BODY()


@template
def only_row(self: Any, ROWS: Any, STORE: Block) -> None:
    """Run STORE for the only fetched row, or raise as Django's `get` does."""
    if all(ROWS[r_] is None for r_ in self.TABLE_id):
        raise DoesNotExist
    if sum(1 for r_ in self.TABLE_id if ROWS[r_] is not None) > 1:
        ROWS = {r_: None for r_ in self.TABLE_id}  # noqa: C420
        raise MultipleObjectsReturned
    for r_ in self.TABLE_id:
        if ROWS[r_] is not None:
            STORE()
            ROWS[r_] = None


@template
def store_row(ROWS: Any, r_: Any) -> None:
    """Assign the current row to the local NAME."""
    NAME = ROWS[r_]  # noqa: F841


@template
def assign(VALUE: Any) -> None:
    """Assign a value to the local NAME."""
    NAME = VALUE  # noqa: F841


@template
def get_row(ROWS: Any, LOOKUPS: Any) -> None:
    """Assign the only matching row of the query set ROWS to the local NAME."""
    NAME = ROWS.get(**LOOKUPS)  # noqa: F841


@template
def get_or_create(self: Any, VALUES: Any, GET: Block, CREATED: Block, GET_AGAIN: Block, FOUND: Block) -> None:
    """Fetch a row or insert it, and fetch it again if another client inserted it first, as Django does."""
    try:
        GET()
    except DoesNotExist:
        try:
            with self.db.atomic():
                NAME = self.TABLE.create(**VALUES)  # noqa: F841
            CREATED()
        except IntegrityError:
            try:
                GET_AGAIN()
            except DoesNotExist:
                raise IntegrityError  # noqa: B904
            FOUND()


@template
def check_not_none(VALUE: Any, MESSAGE: Any) -> None:
    """Fail the step if an argument of its statement is None."""
    assert VALUE != None, MESSAGE  # noqa: E711 - unlike `is`, this compiles for every type


@template
def go_to(self: Any, W: Any) -> None:
    """End the step, and continue at the program point LABEL."""
    self._doing[W] = self._Place.LABEL
    return


@template
def roll_back(self: Any, W: Any) -> None:
    """Roll back the transaction after an error."""
    self._rollback(W)
    title_(self, "ROLLBACK")
    in_sql_(self, None, "ROLLBACK")


@template
def savepoint(self: Any, W: Any, BEGIN: Any, SQL: Any) -> None:
    """Run the savepoint operation HELPER, and record its SQL."""
    self.HELPER(W)
    in_sql_(self, BEGIN, SQL)
