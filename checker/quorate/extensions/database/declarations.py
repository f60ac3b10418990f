"""The database declarations of a model's class body: `Postgres`, `table`, `@transaction` and `@autocommit`."""

import contextlib
from collections.abc import Callable, Iterable, Mapping
from types import FunctionType
from typing import TYPE_CHECKING, Any, ClassVar, cast

from quorate.data.errors import DeclarationError, join_names
from quorate.extensions.database.dialects import innodb, postgres, sqlite
from quorate.extensions.database.dialects.isolation import Isolation
from quorate.language.actions import Fairness
from quorate.language.declarations import Declaration, Members, Option, Record, RecordConstant, Resolver, as_declaration
from quorate.language.node_declarations import Node, NodeConstant
from quorate.language.params import Expression, NodeCount
from quorate.language.transform.generated_steps import DeclaredTransaction
from quorate.language.types import Type

if TYPE_CHECKING:
    from quorate.language.static_types import Table

MAX_ROWS = 64
"""The row count assumed for a table whose ids are integers."""


class _DatabaseDeclaration:
    """Base class of the declarations that mark their owner as a model with a database."""

    name = ""

    def __set_name__(self, owner: type, name: str) -> None:
        self.name = name
        # This flag makes `Model` call `build_database` on the class.
        owner._has_database = True  # type: ignore[attr-defined]


def _require_bool(option: str, value: object) -> bool:
    """Return the value of a database option. Raises DeclarationError for a `Param` or any other non-Boolean."""
    if not isinstance(value, bool):
        hint = f"write {option}=True, and repeat the declaration in a subclass to check {option}=False"
        raise DeclarationError("Q701", f"{option}= must be True or False", hint)
    return value


class Database(_DatabaseDeclaration):
    """A database system. `levels` maps the names of its isolation levels or transaction modes to their rules."""

    levels: ClassVar[Mapping[str, Isolation]]
    begins: ClassVar[str]
    """The SQL that begins a transaction, with the placeholder LEVEL for its isolation level."""
    shell: ClassVar[str]
    """The name of the command-line SQL client."""
    outside: ClassVar[str] = ""
    """The SQL that sets the LEVEL of statements outside a transaction; empty if the level does not affect them."""
    isolation: str
    lost_commits: int | Expression = 0
    advisory: Declaration | None = None
    foreign_keys: bool = True
    """Whether the database enforces foreign keys."""
    deferred: bool = False
    """Whether foreign keys are checked at COMMIT (DEFERRABLE INITIALLY DEFERRED) instead of after each statement."""

    def level(self, isolation: str) -> str:
        """Return `isolation` if this system supports that level, and raise DeclarationError otherwise."""
        if isolation not in self.levels:
            hint = f"write {' or '.join(map(repr, self.levels))}"
            raise DeclarationError("Q701", f"unknown isolation level {isolation!r}", hint)
        return isolation

    def atomic(self) -> contextlib.AbstractContextManager[None]:
        """Run the statements of a `with` block as a transaction, or as a savepoint inside a transaction."""
        return contextlib.nullcontext()


class Postgres(Database):
    """A PostgreSQL database. `db = Postgres("repeatable read")` sets the default isolation level of transactions.

    `with self.db.atomic():` opens a transaction, or a savepoint inside one. `lost_commits` is the number of times the
    connection may break during a COMMIT: the client gets an OperationalError and cannot tell whether it committed.
    `advisory` is the key type of advisory locks, such as `Int(1, 2)` or a table. `deferred=True` checks foreign keys at
    COMMIT, as in the tables that Django creates.
    """

    levels = postgres.LEVELS
    begins, shell = "begin isolation level LEVEL", "psql"

    def __init__(
        self,
        isolation: str = "read committed",
        *,
        lost_commits: int | Expression = 0,
        advisory: Any = None,
        deferred: bool = False,
    ) -> None:
        """Declare the database. Raises DeclarationError for an unknown isolation level."""
        self.isolation, self.lost_commits = self.level(isolation), lost_commits
        self.advisory = None if advisory is None else as_declaration(advisory)
        self.deferred = _require_bool("deferred", deferred)

    def advisory_lock(self, key: Any) -> None:
        """Wait for the advisory lock `key`, and hold it until the transaction ends (`pg_advisory_xact_lock`)."""

    def try_advisory_lock(self, key: Any) -> bool:
        """Acquire the advisory lock `key` without waiting. Return False if another client holds it."""
        return True

    def session_lock(self, key: Any) -> None:
        """Wait for the advisory lock `key`, and hold it until `session_unlock`, even after a rollback."""

    def try_session_lock(self, key: Any) -> bool:
        """Acquire the session-level advisory lock `key` without waiting. Return False if another client holds it."""
        return True

    def session_unlock(self, key: Any) -> bool:
        """Release the session-level advisory lock `key` (`pg_advisory_unlock`). Return whether it was held."""
        return True


class SQLite(Database):
    """An SQLite database in WAL mode, which allows one writer at a time.

    `isolation` is "deferred" (a transaction locks the database at its first write) or "immediate" (it locks the
    database from the start). Row locks have no effect, as in Django. `foreign_keys=False` is a connection without
    `PRAGMA foreign_keys = ON`, and `deferred=True` checks foreign keys at COMMIT, as in the tables that Django creates.
    """

    levels = sqlite.LEVELS
    begins, shell = "begin LEVEL", "sqlite3"

    def __init__(self, isolation: str = "deferred", *, foreign_keys: bool = True, deferred: bool = False) -> None:
        """Declare the database. Raises DeclarationError unless `isolation` is "deferred" or "immediate"."""
        self.isolation = self.level(isolation)
        self.foreign_keys = _require_bool("foreign_keys", foreign_keys)
        self.deferred = _require_bool("deferred", deferred)


class MySQL(Database):
    """A MySQL database with InnoDB tables, or MariaDB before 11.6.

    `db = MySQL("read committed")` sets the default isolation level. `lost_commits` is the number of times the
    connection may break during a COMMIT: the client gets an OperationalError and cannot tell whether it committed.
    """

    levels = innodb.LEVELS
    begins, shell = "set transaction isolation level LEVEL; begin", "mysql"
    outside = "set session transaction isolation level LEVEL"

    def __init__(self, isolation: str = "repeatable read", *, lost_commits: int | Expression = 0) -> None:
        """Declare the database. Raises DeclarationError for an unknown isolation level."""
        self.isolation, self.lost_commits = self.level(isolation), lost_commits


class MariaDB(MySQL):
    """A MariaDB database, version 11.6 or later. Use `MySQL` for older versions.

    At "repeatable read", a transaction fails if it writes or locks a row that has changed since its first SELECT.
    """

    levels = innodb.MARIADB_LEVELS
    shell = "mariadb"


class DatabaseTable(_DatabaseDeclaration):
    """A table declaration: rows of type `record`, keyed by `id`. `rows` is the initial content."""

    def __init__(self, record: Record, id_type: Declaration, rows: Any, unique: tuple[tuple[str, ...], ...]) -> None:
        self.record, self.id, self.rows, self.unique = record, id_type, rows, unique
        self.reference = RowReference(self)
        self.is_counted = False
        """True if the table was declared with `count=`, so that its ids are numbered from 1."""

    def counted_table(self, column: str) -> DatabaseTable | None:
        """Return the table declared with `count=` whose ids a column holds, or None."""
        kind = self.id if column in ("id", "pk") else self.columns.get(column)
        kind = kind.of if isinstance(kind, Option) else kind
        if isinstance(kind, RowReference):
            return kind.table.counted_table("id")
        return self if self.is_counted and kind is self.id else None

    def order_ids(self, column: str) -> None:
        """Give up the symmetry of the row ids in a column, because the model compares or names them."""
        if (target := self.counted_table(column)) is not None and isinstance(target.id, Node):
            target.id.symmetric = False

    def has_row_number(self, number: int) -> bool:
        """Return False if `number` is not an id of this table. A count that is a parameter is checked later."""
        count = self.room.default if isinstance(self.room, NodeCount) else self.room
        return number >= 1 and (not isinstance(count, int) or number <= count)

    def with_row_ids(self, value: Any, column: str = "") -> Any:
        """Return initial rows, or the value of one column, with row numbers replaced by ids."""
        match value:
            case dict() if not column:
                return {self.with_row_ids(key, "id"): self.with_row_ids(row) for key, row in value.items()}
            case RecordConstant(record, fields) if not column:
                return RecordConstant(record, tuple((name, self.with_row_ids(item, name)) for name, item in fields))
            case int() if (target := self.counted_table(column)) is not None:
                if not target.has_row_number(value):
                    hint = "rows are numbered from 1 to count="
                    raise DeclarationError("Q702", f"rows= names the {column} {value}, which is not a row id", hint)
                self.order_ids(column)
                return NodeConstant(target.id, value - 1)
        return value

    def __or__(self, other: Any) -> Declaration:
        """Return the type of a nullable foreign key, `jobs | None`."""
        kind: Declaration = self.reference | other
        return kind

    def __ror__(self, other: Any) -> Declaration:
        return self.reference.__ror__(other)

    @property
    def columns(self) -> dict[str, Declaration]:
        """The column types by name, excluding the id."""
        return self.record.fields

    @property
    def room(self) -> Any:
        """The maximum number of rows."""
        if isinstance(self.id, Node):
            return self.id.n
        return len(self.id.members) if isinstance(self.id, Members) else MAX_ROWS


class RowReference(Declaration):
    """The type of a foreign key column: the id of a row in `table`."""

    def __init__(self, table: DatabaseTable) -> None:
        super().__init__()
        self.table = table

    def resolve(self, resolver: Resolver) -> Type:
        return resolver.type(self.table.id)


def table(
    record: Any,
    count: Any = None,
    *,
    id: Any = None,
    rows: Any = ...,
    unique: Iterable[Any] = (),
    symmetric: bool = True,
) -> Table:
    """Declare a table: `jobs = table(Job, count=2)`, with `Job = Record(status=Status, owner=Worker | None)`.

    The table holds up to `count` rows; with `id=Customer` it holds up to one per customer. `rows` is the initial value
    of every row, a dict by id, or None for an empty table; by default each column has its type's first value. `unique`
    lists columns, or tuples of columns, with a unique constraint. In the model, the table is a map from ids to rows,
    with None for an absent row. Used as a type, as in `Payment = Record(job=jobs)`, it is a foreign key.

    With `count`, `rows` and queries can name the ids as 1, 2, and so on, and transactions can compare them.
    `symmetric=False` also orders the ids for properties and plain actions.
    """
    if not isinstance(record, Record):
        hint = "write table(Job, count=2), with Job = Record(...)"
        raise DeclarationError("Q702", "table needs a Record as its row type", hint)
    if (count is None) == (id is None):
        raise DeclarationError("Q702", "table needs exactly one of count= and id=", "write table(Job, count=2)")
    if not _require_bool("symmetric", symmetric) and count is None:
        raise DeclarationError("Q702", "symmetric= applies only with count=", "declare it on the Node type of id=")
    for column in record.fields:
        if column in ("id", "pk", "on_conflict") or "__" in column:
            hint = "rename it; every table already has an id, whose type id= sets"
            raise DeclarationError("Q702", f"{column} cannot be the name of a column", hint)
    constraints = [unique] if isinstance(unique, str) else unique
    keys = tuple((key,) if isinstance(key, str) else tuple(key) for key in constraints)
    if () in keys:
        raise DeclarationError("Q702", "unique= has a constraint without columns", "remove the empty tuple")
    for column in (name for key in keys for name in key):
        if column not in record.fields:
            hint = f"its columns are {join_names([*record.fields])}"
            raise DeclarationError("Q702", f"unique= names {column}, which is not a column", hint)
    declared = DatabaseTable(record, Node(count, symmetric=symmetric) if id is None else as_declaration(id), rows, keys)
    declared.is_counted = id is None
    declared.rows = declared.with_row_ids(rows)
    return cast("Table", declared)


class Transaction(_DatabaseDeclaration, DeclaredTransaction):
    """A method declared with `@transaction` (`is_atomic`) or `@autocommit`, to be split at its SQL statements."""

    def __init__(
        self, body: FunctionType, arguments: dict[str, Any], isolation: str | None, fair: Fairness, *, is_atomic: bool
    ) -> None:
        if not arguments:
            hint = f"write @{'transaction' if is_atomic else 'autocommit'}(w=Worker), with Worker = Node(2)"
            raise DeclarationError("Q703", f"{body.__name__} needs a client argument", hint)
        if isolation is not None and not any(isolation in system.levels for system in (Postgres, MySQL, SQLite)):
            Postgres().level(isolation)
        super().__init__(body)
        self.isolation = isolation
        self.fair = fair
        self.is_atomic = is_atomic
        self.arguments = {name: as_declaration(kind) for name, kind in arguments.items()}

    def overridden_by(self, body: FunctionType) -> Transaction:
        """Return a copy with the body that a subclass provides."""
        return Transaction(body, dict(self.arguments), self.isolation, self.fair, is_atomic=self.is_atomic)


def transaction(*, isolation: str | None = None, fair: Fairness = None, **arguments: Any) -> Callable[[Any], Any]:
    """Declare a method that runs as one transaction, with its first argument as the client: `@transaction(w=Worker)`.

    Each statement and the COMMIT is a separate step, so other clients interleave. An uncaught error rolls back.
    `isolation` overrides the database's default level, and `fair` makes each step fair for each client.
    """
    return lambda body: Transaction(body, arguments, isolation, fair, is_atomic=True)


def autocommit(*, isolation: str | None = None, fair: Fairness = None, **arguments: Any) -> Callable[[Any], Any]:
    """Declare a method like `@transaction`, but commit each statement outside `with self.db.atomic():` at once."""
    return lambda body: Transaction(body, arguments, isolation, fair, is_atomic=False)


class F:
    """A reference to a column of the row being updated, as in Django: `update(stock=F("stock") - 1)`."""

    def __init__(self, column: str) -> None:
        self.column = column

    def __add__(self, other: Any) -> Any:
        return self

    __sub__ = __mul__ = __mod__ = __floordiv__ = __radd__ = __rsub__ = __rmul__ = __add__


class DatabaseError(Exception):
    """Base class of the errors that a statement can raise, for use in `except` as in Django and psycopg."""


class IntegrityError(DatabaseError):
    """A violation of a unique constraint or a foreign key."""


class OperationalError(DatabaseError):
    """A failed `nowait` lock, a deadlock, a serialization failure or a lost connection."""


class DoesNotExist(Exception):  # noqa: N818 - Django's name
    """The error that `get` raises when no row matches."""


class MultipleObjectsReturned(Exception):  # noqa: N818 - Django's name
    """The error that `get` raises when several rows match."""
