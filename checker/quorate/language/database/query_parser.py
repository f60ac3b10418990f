"""The author's queries, in Django's words: `self.jobs.filter(status="new").select_for_update().first()`."""

from __future__ import annotations

import ast
import copy
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from quorate.data.errors import listed, nearest
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.unsupported_orm_hints import of_method
from quorate.language.declarations import Bool, Declaration, Int, Members, Option
from quorate.language.transform.errors import StatementMistake
from quorate.language.transform.text_templates import expression

OPERATORS = {"": "==", "exact": "==", "gt": ">", "gte": ">=", "lt": "<", "lte": "<=", "ne": "!=", "in": "in"}
"""What stands behind two underscores: `stock__gt=0`."""
CHOOSES = ("filter", "exclude", "all", "select_for_update")
READS = ("first", "get", "count", "exists")
WRITES = ("update", "delete", "create")
IDS = ("id", "pk")
ADVISORY = "advisory_locks"
"""The table whose rows are advisory locks."""

Kind = Literal["row", "rows", "number", "flag", "value"]


@dataclass(frozen=True)
class LastingName:
    """A name of a method that outlives a statement: a `row` or some `rows` of a table, a `number` of rows, a `flag`, or
    a `value` of some type."""

    kind: Kind
    table: str = ""
    type: Declaration | None = None

    @property
    def nothing(self) -> Any:
        """What it holds while nobody needs it. Most values are None then."""
        if self.kind == "flag" or isinstance(self.type, Bool):
            return False
        if isinstance(self.type, Int) and isinstance(self.type.lo, int):
            return self.type.lo
        return 0 if self.kind == "number" else None


@dataclass(frozen=True)
class TableQuery:
    """A statement: what it `does` with the rows for which `where` is true, in terms of `row_` and its id `r_`.

    `lock` says what it does about a row that somebody else has locked; None if it does not ask for locks, "share" if
    others may have them, too. `sets` are the new values of columns, `key` is the id of a new row. `row` is the name of
    the row that it is about, if any.
    """

    table: str
    does: str
    where: ast.expr | None = None
    lock: Literal["wait", "nowait", "skip", "share"] | None = None
    sets: Mapping[str, ast.expr] = field(default_factory=dict)
    key: ast.expr | None = None
    on_conflict: Literal["", "nothing", "update"] = ""
    row: str = ""

    @property
    def only_reads(self) -> bool:
        """True if it neither changes nor locks anything."""
        return self.lock is None and self.does in (*READS, "len", "rows")


@dataclass
class QueryReader:
    """Reads the queries of a method. `locals` are its names that are known so far."""

    path: str
    tables: Mapping[str, DatabaseTable]
    locals: dict[str, LastingName]
    constants: dict[str, Any] = field(default_factory=dict)
    begun: dict[str, ast.expr] = field(default_factory=dict)
    """The names of queries that ask for nothing yet: `new = self.jobs.filter(status="new")`."""

    members: dict[str, str] = field(default_factory=dict)
    """What each row is called of those that a name stands for."""

    def begins(self, node: ast.expr) -> bool:
        """True if an expression only says which rows are meant."""
        found = [node]
        while isinstance(found[-1], ast.Call) and isinstance(found[-1].func, ast.Attribute):
            found.append(found[-1].func.value)
        calls = [one.func.attr for one in found if isinstance(one, ast.Call) and isinstance(one.func, ast.Attribute)]
        match found[-1]:
            case ast.Attribute(ast.Name(), name):
                return name in self.tables and all(one in CHOOSES for one in calls)
            case ast.Name(name):
                return name in self.begun and all(one in CHOOSES for one in calls)
        return False

    def begin(self, name: str, node: ast.expr) -> None:
        """Give a name to an expression that only says which rows are meant. Raises StatementMistake."""
        self._read_query(node, "rows")
        self.begun[name] = node

    def query(self, node: ast.AST | None) -> TableQuery | None:
        """The query that an expression is; None if it is something else. Raises StatementMistake."""
        match node:
            case ast.Call(ast.Name("len"), [inner], []):
                return self._read_query(inner, "len")
            case ast.Call(ast.Name("list"), [inner], []):
                return self._read_query(inner, "rows")
            case ast.Call(ast.Attribute()):
                return self._read_query(node)
        return None

    def _read_query(self, node: ast.expr, last: str = "") -> TableQuery | None:
        calls: list[tuple[str, ast.Call]] = []
        while True:
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
                calls.insert(0, (node.func.attr, node))
                node = node.func.value
            elif isinstance(node, ast.Name) and node.id in self.begun:
                node = self.begun[node.id]
            else:
                break
        match node:
            case ast.Attribute(ast.Name(), name) if name in self.tables and (calls or last):
                query = TableQuery(name, "")
                for called in calls:
                    query = self._with(query, *called)
                if not query.does and last:
                    return replace(query, does=last)
                if not query.does:
                    cure = "end it with .first(), .get(...), .count(), .exists(), .update(...) or .delete()"
                    raise self.mistake("Q704", "this asks the database for nothing yet", calls[-1][1], cure)
                return query
            case ast.Attribute(ast.Name()) if calls and calls[0][0] in ("advisory_lock", "try_advisory_lock"):
                return self._advisory(*calls[0])
            case ast.Name(name) if self.locals.get(name, LastingName("value")).kind == "row" and calls:
                return self._of_row(name, *calls[0])
        return None

    def _with(self, query: TableQuery, name: str, call: ast.Call) -> TableQuery:
        """A query with one call more."""
        table = self.tables[query.table]
        given = {str(keyword.arg): keyword.value for keyword in call.keywords}
        if call.args and name in ("filter", "exclude", "get", "update", "create"):
            cure = "write filter(status=...) for each condition, and exclude(...) for what is not meant"
            raise self.mistake("Q704", f".{name}() is told the columns by name", call.args[0], cure)
        if query.does:
            raise self.mistake("Q704", f"nothing follows .{query.does}()", call, "write two statements")
        match name:
            case "all":
                return query
            case "filter" | "exclude":
                return replace(query, where=self._where(query, given, call, is_negated=name == "exclude"))
            case "get":
                return replace(query, does=name, where=self._where(query, given, call) if given else query.where)
            case "select_for_update":
                return replace(query, lock=self._lock(given))
            case "update":
                return replace(query, does=name, sets=self._sets(table, given, call))
            case "create":
                conflict = given.pop("on_conflict", None)
                key = next((given.pop(one) for one in IDS if one in given), None)
                missing = [column for column in table.columns if column not in given]
                sets = self._sets(table, given, call) | {column: self._first(table, column, call) for column in missing}
                return replace(query, does=name, key=key, sets=sets, on_conflict=self._on_conflict(conflict))
            case "count":
                # nothing is locked that is only counted: SQL refuses it, and Django leaves the lock out
                return replace(query, does=name, lock=None)
            case "first" | "exists" | "delete":
                return replace(query, does=name)
        cure = of_method(name, ("filter", "exclude", "select_for_update", *READS, *WRITES))
        raise self.mistake("Q704", f"a table has no .{name}()", call, cure)

    @staticmethod
    def _lock(given: Mapping[str, ast.expr]) -> Literal["wait", "nowait", "skip"]:
        on = [name for name, value in given.items() if isinstance(value, ast.Constant) and value.value]
        return "nowait" if "nowait" in on else "skip" if "skip_locked" in on else "wait"

    def _on_conflict(self, node: ast.expr | None) -> Literal["", "nothing", "update"]:
        match node:
            case None:
                return ""
            case ast.Constant("nothing" | "update" as action):
                return action
        raise self.mistake("Q704", "on_conflict= says what happens", node, 'write "nothing" or "update"')

    def _advisory(self, name: str, call: ast.Call) -> TableQuery:
        """An advisory lock: that of a row that is there for nothing else."""
        if ADVISORY not in self.tables:
            cure = "say which there are: write Postgres(advisory=Int(1, 2)), or advisory=jobs for one for each job"
            raise self.mistake("Q704", "this database has no advisory locks", call, cure)
        if len(call.args) != 1:
            raise self.mistake("Q704", "an advisory lock has a key", call, f"write self.db.{name}(1)")
        where = expression("(r_) == KEY", call, {"KEY": self.value(self.tables[ADVISORY], "id", call.args[0])})
        return TableQuery(ADVISORY, "exists", where, "skip" if name.startswith("try") else "wait")

    def _of_row(self, row: str, name: str, call: ast.Call) -> TableQuery | None:
        """What is done with a row that was read before, by its id."""
        table = self.tables[self.locals[row].table]
        query = TableQuery(table.name, "", expression(f"r_ == {row}.id", call), row=row)
        match name:
            case "save":
                only = next((one.value for one in call.keywords if one.arg == "update_fields"), None)
                names = [str(one.value) for one in getattr(only, "elts", ()) if isinstance(one, ast.Constant)]
                columns = names or [*table.columns]
                return replace(query, does="update", sets={one: expression(f"{row}.{one}", call) for one in columns})
            case "update":
                given = {str(keyword.arg): keyword.value for keyword in call.keywords}
                return replace(query, does="update", sets=self._sets(table, given, call))
            case "delete":
                return replace(query, does="delete")
            case "refresh_from_db":
                return replace(query, does="get")
        cure = nearest(name, ("save", "update", "delete", "refresh_from_db"))
        raise self.mistake(
            "Q704", f"a row has no .{name}()", call, cure or "it has save, update, delete, refresh_from_db"
        )

    # -- columns and values

    def _where(
        self, query: TableQuery, given: Mapping[str, ast.expr], call: ast.Call, *, is_negated: bool = False
    ) -> ast.expr | None:
        """The condition of a query, and those of one call more."""
        table, parts = self.tables[query.table], list[ast.expr]()
        for name, value in given.items():
            column, _, operator = name.partition("__")
            if operator == "isnull" and isinstance(value, ast.Constant):
                operator, value = ("" if value.value else "ne"), ast.copy_location(ast.Constant(None), value)
            if operator not in OPERATORS:
                cure = (
                    nearest(operator, [one for one in OPERATORS if one])
                    or "there are gt, gte, lt, lte, ne, in and isnull"
                )
                raise self.mistake("Q705", f"there is no condition __{operator}", call, cure)
            self._column(table, column, call)
            place = "r_" if column in IDS else f"row_.{column}"
            put = {"VALUE": self.value(table, column, value)}
            parts.append(expression(f"({place}) {OPERATORS[operator]} VALUE", value, put))
        if not parts:
            return query.where
        both = parts[0] if len(parts) == 1 else ast.copy_location(ast.BoolOp(ast.And(), parts), call)
        both = ast.copy_location(ast.UnaryOp(ast.Not(), both), call) if is_negated else both
        return both if query.where is None else ast.copy_location(ast.BoolOp(ast.And(), [query.where, both]), call)

    def _sets(self, table: DatabaseTable, given: Mapping[str, ast.expr], call: ast.Call) -> dict[str, ast.expr]:
        for column in given:
            self._column(table, column, call)
        return {column: self.value(table, column, value) for column, value in given.items()}

    def _column(self, table: DatabaseTable, column: str, call: ast.Call) -> None:
        if column not in table.columns and column not in IDS:
            cure = nearest(column, table.columns) or f"it has {listed([*table.columns])}"
            raise self.mistake("Q705", f"{table.name} has no column {column}", call, cure)

    def value(self, table: DatabaseTable, column: str, node: ast.expr) -> ast.expr:
        """What a column is compared with or set to: a text is the member that has it, a row stands for its id, and
        `F("stock")` is the column itself."""
        kind = table.columns.get(column)
        members = kind.of if isinstance(kind, Option) else kind
        match node:
            case ast.Constant(str(text)) if isinstance(members, Members):
                found = [one for one in members.members if text in (one.value, one.name)]
                if not found:
                    known = [str(one.value if isinstance(one.value, str) else one.name) for one in members.members]
                    cure = nearest(text, known) or f"it may be {' or '.join(map(repr, known))}"
                    raise self.mistake("Q705", f"{column} is never {text!r}", node, cure)
                return self.constant(found[0], node)
            case ast.Name(name) if self.locals.get(name, LastingName("value")).kind == "row":
                return expression(f"{name}.id", node)
        return _Columns().visit(copy.deepcopy(node))  # type: ignore[no-any-return]

    def constant(self, value: Any, node: ast.expr) -> ast.expr:
        """A value that no name of the text stands for, under a name of its own."""
        name = next((known for known, one in self.constants.items() if one is value), f"constant{len(self.constants)}_")
        self.constants[name] = value
        return ast.copy_location(ast.Name(name, ast.Load()), node)

    def _first(self, table: DatabaseTable, column: str, call: ast.Call) -> ast.expr:
        """What a new row has in a column that is not given: NULL, where it may."""
        if not isinstance(table.columns[column], Option):
            raise self.mistake("Q705", f"the new row has no {column}", call, f"write {column}=...")
        return ast.copy_location(ast.Constant(None), call)

    def mistake(self, code: str, message: str, node: ast.expr | ast.stmt, cure: str) -> StatementMistake:
        """Something that cannot be meant, at its place."""
        return StatementMistake(code, message, node, self.path, cure)


class _Columns(ast.NodeTransformer):
    """`F("stock")` as the column of the row that a statement looks at."""

    def visit_Call(self, node: ast.Call) -> ast.AST:
        match node:
            case ast.Call(ast.Name("F"), [ast.Constant(str(column))], []):
                return expression("r_" if column in IDS else f"row_.{column}", node)
        return self.generic_visit(node)
