"""What the body of a model says of its database: `Postgres`, `table`, `@transaction` and `@autocommit`."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Mapping
from types import FunctionType
from typing import Any, ClassVar

from quorate.data.errors import DeclarationError, listed
from quorate.language.actions import Fairness
from quorate.language.database.dialects import innodb, postgres, sqlite
from quorate.language.database.dialects.isolation import Isolation
from quorate.language.declarations import Declaration, Members, Node, Record, Resolver, declared
from quorate.language.params import Expression
from quorate.language.types import Type

MOST_ROWS = 64
"""The rows of a table whose ids are numbers."""


class _DatabasePart:
    """What makes a class a model with a database."""

    name = ""

    def __set_name__(self, owner: type, name: str) -> None:
        self.name = name
        # by which `Model` sees that something is to be built of the class
        owner._has_database = True  # type: ignore[attr-defined]


class Database(_DatabasePart):
    """A database system: `levels` are its isolation levels, or what takes their place."""

    levels: ClassVar[Mapping[str, Isolation]]
    begins: ClassVar[str]
    """How a transaction begins, with LEVEL for its level."""
    shell: ClassVar[str]
    """The program into which people type SQL."""
    outside: ClassVar[str] = ""
    """What sets the LEVEL of statements outside of a transaction, where that makes a difference."""
    isolation: str
    lost_commits: int | Expression = 0
    advisory: Declaration | None = None

    def level(self, isolation: str) -> str:
        """A level that it has. Raises DeclarationError for another one."""
        if isolation not in self.levels:
            cure = f"write {' or '.join(map(repr, self.levels))}"
            raise DeclarationError("Q701", f"there is no isolation level {isolation!r}", cure)
        return isolation

    def atomic(self) -> contextlib.AbstractContextManager[None]:
        """The statements in the block take effect together, or not at all."""
        return contextlib.nullcontext()


class Postgres(Database):
    """A PostgreSQL: `db = Postgres("repeatable read")` says at which level a transaction runs that names none.

    `with self.db.atomic():` is a transaction, or, inside of one, a savepoint. `lost_commits` is how often the
    connection may break at a COMMIT: the client gets an OperationalError, and does not know whether it is done.
    `advisory` is the type of the keys of advisory locks, such as `Int(1, 2)` or a table.
    """

    levels = postgres.LEVELS
    begins, shell = "begin isolation level LEVEL", "psql"

    def __init__(
        self, isolation: str = "read committed", *, lost_commits: int | Expression = 0, advisory: Any = None
    ) -> None:
        """Raises DeclarationError for a level that there is not."""
        self.isolation, self.lost_commits = self.level(isolation), lost_commits
        self.advisory = None if advisory is None else declared(advisory)

    def advisory_lock(self, key: Any) -> None:
        """Wait for an advisory lock, and keep it until the transaction ends (`pg_advisory_xact_lock`)."""

    def try_advisory_lock(self, key: Any) -> bool:
        """The same without waiting: False if somebody else has it."""
        return True


class SQLite(Database):
    """An SQLite in WAL mode, in which one client writes at a time.

    A transaction is "deferred", and locks the database when it first writes, or "immediate", and locks it from the
    start. Locks of rows have no effect, as in Django.
    """

    levels = sqlite.LEVELS
    begins, shell = "begin LEVEL", "sqlite3"

    def __init__(self, isolation: str = "deferred") -> None:
        """Raises DeclarationError for anything else."""
        self.isolation = self.level(isolation)


class MySQL(Database):
    """A MySQL, or a MariaDB before 11.6, with tables of InnoDB: `db = MySQL("read committed")` says at which level a
    transaction runs that names none.

    `lost_commits` is how often the connection may break at a COMMIT: the client gets an OperationalError, and does not
    know whether it is done.
    """

    levels = innodb.LEVELS
    begins, shell = "set transaction isolation level LEVEL; begin", "mysql"
    outside = "set session transaction isolation level LEVEL"

    def __init__(self, isolation: str = "repeatable read", *, lost_commits: int | Expression = 0) -> None:
        """Raises DeclarationError for a level that there is not."""
        self.isolation, self.lost_commits = self.level(isolation), lost_commits


class MariaDB(MySQL):
    """A MariaDB from 11.6 on. At "repeatable read" a transaction fails that changes, or locks, what somebody else has
    changed since its first SELECT; an older one is a `MySQL`.
    """

    levels = innodb.OF_MARIADB
    shell = "mariadb"


class DatabaseTable(_DatabasePart):
    """A table: rows by their `id`, each a `record`. `rows` are those that it has at first."""

    def __init__(self, record: Record, identity: Declaration, rows: Any, unique: tuple[tuple[str, ...], ...]) -> None:
        self.record, self.id, self.rows, self.unique = record, identity, rows, unique
        self.reference = RowReference(self)

    @property
    def columns(self) -> dict[str, Declaration]:
        """The types of the columns, but for the id."""
        return self.record.fields

    @property
    def room(self) -> Any:
        """The most rows that it has."""
        if isinstance(self.id, Node):
            return self.id.n
        return len(self.id.members) if isinstance(self.id, Members) else MOST_ROWS


class RowReference(Declaration):
    """The id of a row of a table: a foreign key."""

    def __init__(self, table: DatabaseTable) -> None:
        super().__init__()
        self.table = table

    def resolve(self, resolver: Resolver) -> Type:
        return resolver.type(self.table.id)


def table(record: Any, count: Any = None, *, id: Any = None, rows: Any = ..., unique: Iterable[Any] = ()) -> Any:
    """A table of the database: `jobs = table(Job, count=2)`, with `Job = Record(status=Status, owner=Worker | None)`.

    It has room for `count` rows; with `id=Customer` there is one for each customer. `rows` is what every row is at
    first, or a dict by id, or None for an empty table. Without it each column has its first value. `unique` names
    columns, or tuples of columns, that no two rows may have in common. In a model it is a map from ids to rows, with
    None where there is no row. As a type, such as `Payment = Record(job=jobs)`, it stands for its ids: a foreign key.
    """
    if not isinstance(record, Record):
        raise DeclarationError(
            "Q702", "a table is declared with its row", "write table(Job, count=2), with Job = Record(...)"
        )
    if (count is None) == (id is None):
        raise DeclarationError("Q702", "a table needs the number of its rows", "write table(Job, count=2)")
    keys = tuple((one,) if isinstance(one, str) else tuple(one) for one in unique)
    for column in (name for key in keys for name in key):
        if column not in record.fields:
            cure = f"its columns are {listed([*record.fields])}"
            raise DeclarationError("Q702", f"unique= names {column}, which is no column", cure)
    return DatabaseTable(record, Node(count) if id is None else declared(id), rows, keys)


class Transaction(_DatabasePart):
    """A method that is cut at its statements. `is_atomic` says that they are one transaction."""

    def __init__(
        self, body: FunctionType, arguments: dict[str, Any], isolation: str | None, fair: Fairness, *, is_atomic: bool
    ) -> None:
        if not arguments:
            cure = f"write @{'transaction' if is_atomic else 'autocommit'}(w=Worker), with Worker = Node(2)"
            raise DeclarationError("Q703", f"{body.__name__} does not say who takes it", cure)
        if isolation is not None and not any(isolation in system.levels for system in (Postgres, MySQL, SQLite)):
            Postgres().level(isolation)
        self.body, self.isolation, self.fair, self.is_atomic = body, isolation, fair, is_atomic
        self.arguments = {name: declared(kind) for name, kind in arguments.items()}

    def overridden_by(self, body: FunctionType) -> Transaction:
        """The same with the body that a subclass gives it."""
        return Transaction(body, dict(self.arguments), self.isolation, self.fair, is_atomic=self.is_atomic)


def transaction(*, isolation: str | None = None, fair: Fairness = None, **arguments: Any) -> Callable[[Any], Any]:
    """A method whose statements are one transaction, taken by its first argument: `@transaction(w=Worker)`.

    Each statement is a step, and so is COMMIT: what others do comes between. An error that nothing catches rolls back.
    """
    return lambda body: Transaction(body, arguments, isolation, fair, is_atomic=True)


def autocommit(*, isolation: str | None = None, fair: Fairness = None, **arguments: Any) -> Callable[[Any], Any]:
    """A method in which each statement commits by itself, but for those in a `with self.db.atomic():`."""
    return lambda body: Transaction(body, arguments, isolation, fair, is_atomic=False)


class F:
    """A column of the row that a statement changes: `update(stock=F("stock") - 1)`."""

    def __init__(self, column: str) -> None:
        self.column = column

    def __add__(self, other: Any) -> Any:
        return self

    __sub__ = __mul__ = __mod__ = __floordiv__ = __radd__ = __rsub__ = __rmul__ = __add__


class DatabaseError(Exception):
    """What a statement fails with; for `except`, as in Django and psycopg."""


class IntegrityError(DatabaseError):
    """A unique constraint or a foreign key is violated."""


class OperationalError(DatabaseError):
    """A lock that is not waited for, a deadlock, a transaction that cannot be serialized, a lost connection."""


class DoesNotExist(Exception):  # noqa: N818 - Django's name
    """`get` finds no row."""
