"""Parser for Django-style queries: `self.jobs.filter(status="new").select_for_update().first()`."""

from __future__ import annotations

import ast
import copy
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from quorate.data.errors import did_you_mean, join_names
from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.unsupported_orm_hints import hint_for_method
from quorate.language.declarations import Bool, Declaration, Int, Members, Option
from quorate.language.transform.errors import TransformError
from quorate.language.transform.text_templates import parse_expr

LOOKUPS = {"": "==", "exact": "==", "gt": ">", "gte": ">=", "lt": "<", "lte": "<=", "ne": "!=", "in": "in"}
"""The Python operator for each Django field lookup, as in `stock__gt=0`."""
QUERYSET_METHODS = ("filter", "exclude", "all", "select_for_update", "select_for_share")
READ_METHODS = ("first", "get", "count", "exists")
WRITE_METHODS = ("update", "delete", "create")
ADVISORY_METHODS = ("advisory_lock", "try_advisory_lock", "session_lock", "try_session_lock", "session_unlock")
ID_COLUMNS = ("id", "pk")
ADVISORY_TABLE = "advisory_locks"
"""The name of the hidden table whose row locks model advisory locks."""

LocalKind = Literal["row", "rows", "number", "flag", "value"]


@dataclass(frozen=True)
class LiveLocal:
    """A local that is live across steps: a `row` or `rows` of `table`, a row count, a flag, or a value of `type`."""

    kind: LocalKind
    table: str = ""
    type: Declaration | None = None

    @property
    def default(self) -> Any:
        """The value that the local holds while it is dead; None for most types."""
        if self.kind == "flag" or isinstance(self.type, Bool):
            return False
        if isinstance(self.type, Int) and isinstance(self.type.lo, int):
            return self.type.lo
        return 0 if self.kind == "number" else None


@dataclass(frozen=True)
class TableQuery:
    """An SQL statement: the operation `op` on the rows that satisfy `where`, an expression over `row_` and its id `r_`.

    `lock` is the behavior on a row that another client has locked, "share" for a shared lock, or None if no lock is
    requested. `values` holds the new column values, and `key` the id of an inserted row. `row` names the local on which
    a row method such as `save()` was called, if any. `strength` is the row lock mode: FOR UPDATE, FOR NO KEY UPDATE or
    FOR SHARE. `session` marks a statement that acquires or releases a session-level advisory lock.
    """

    table: str
    op: str
    where: ast.expr | None = None
    lock: Literal["wait", "nowait", "skip", "share"] | None = None
    values: Mapping[str, ast.expr] = field(default_factory=dict)
    key: ast.expr | None = None
    on_conflict: Literal["", "nothing", "update"] = ""
    row: str = ""
    strength: Literal["update", "no_key", "share"] = "update"
    session: Literal["", "lock", "unlock"] = ""

    @property
    def is_read_only(self) -> bool:
        return self.lock is None and self.op in (*READ_METHODS, "len", "rows")


@dataclass
class QueryParser:
    """A parser for the queries of one method. `locals` holds the live locals discovered so far."""

    path: str
    tables: Mapping[str, DatabaseTable]
    locals: dict[str, LiveLocal]
    constants: dict[str, Any] = field(default_factory=dict)
    querysets: dict[str, ast.expr] = field(default_factory=dict)
    """The locals bound to an unevaluated query set: `new = self.jobs.filter(status="new")`."""

    loop_vars: dict[str, str] = field(default_factory=dict)
    """The loop variable that iterates over each fetched result set."""

    def is_queryset(self, node: ast.expr) -> bool:
        """Return True if an expression only selects rows, without executing a statement."""
        chain = [node]
        while isinstance(chain[-1], ast.Call) and isinstance(chain[-1].func, ast.Attribute):
            chain.append(chain[-1].func.value)
        calls = [c.func.attr for c in chain if isinstance(c, ast.Call) and isinstance(c.func, ast.Attribute)]
        match chain[-1]:
            case ast.Attribute(ast.Name(), name):
                return name in self.tables and all(call in QUERYSET_METHODS for call in calls)
            case ast.Name(name):
                return name in self.querysets and all(call in QUERYSET_METHODS for call in calls)
        return False

    def bind_queryset(self, name: str, node: ast.expr) -> None:
        """Bind a local to an unevaluated query set. Raises TransformError if the expression is invalid."""
        self._parse_chain(node, "rows")
        self.querysets[name] = node

    def parse(self, node: ast.AST | None) -> TableQuery | None:
        """Return the query that an expression executes, or None. Raises TransformError for an invalid query."""
        match node:
            case ast.Call(ast.Name("len"), [inner], []):
                return self._parse_chain(inner, "len")
            case ast.Call(ast.Name("list"), [inner], []):
                return self._parse_chain(inner, "rows")
            case ast.Call(ast.Attribute()):
                return self._parse_chain(node)
        return None

    def _parse_chain(self, node: ast.expr, default_op: str = "") -> TableQuery | None:
        calls: list[tuple[str, ast.Call]] = []
        while True:
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
                calls.insert(0, (node.func.attr, node))
                node = node.func.value
            elif isinstance(node, ast.Name) and node.id in self.querysets:
                node = self.querysets[node.id]
            else:
                break
        match node:
            case ast.Attribute(ast.Name(), name) if name in self.tables and (calls or default_op):
                query = TableQuery(name, "")
                for link in calls:
                    query = self._apply_call(query, *link)
                if not query.op and default_op:
                    return replace(query, op=default_op)
                if not query.op:
                    hint = "end it with .first(), .get(...), .count(), .exists(), .update(...) or .delete()"
                    raise self.error("Q704", "this query set is never evaluated", calls[-1][1], hint)
                return query
            case ast.Attribute(ast.Name()) if calls and calls[0][0] in ADVISORY_METHODS:
                return self._parse_advisory_lock(*calls[0])
            case ast.Name(name) if self.locals.get(name, LiveLocal("value")).kind == "row" and calls:
                return self._parse_row_method(name, *calls[0])
        return None

    def _apply_call(self, query: TableQuery, name: str, call: ast.Call) -> TableQuery:
        """Return `query` extended by the next method call of its chain."""
        table = self.tables[query.table]
        kwargs = {str(keyword.arg): keyword.value for keyword in call.keywords}
        if call.args and name in ("filter", "exclude", "get", "update", "create"):
            hint = "write filter(status=...) for each condition, and exclude(...) to negate one"
            raise self.error("Q704", f".{name}() takes only keyword arguments", call.args[0], hint)
        if query.op:
            raise self.error("Q704", f"no call can be chained after .{query.op}()", call, "write two statements")
        match name:
            case "all":
                return query
            case "filter" | "exclude":
                return replace(query, where=self._extend_where(query, kwargs, call, is_negated=name == "exclude"))
            case "get":
                return replace(query, op=name, where=self._extend_where(query, kwargs, call) if kwargs else query.where)
            case "select_for_update":
                no_key = getattr(kwargs.get("no_key"), "value", False) is True
                return replace(query, lock=self._parse_lock_mode(kwargs), strength="no_key" if no_key else "update")
            case "select_for_share":
                return replace(query, lock=self._parse_lock_mode(kwargs), strength="share")
            case "update":
                return replace(query, op=name, values=self._parse_values(table, kwargs, call))
            case "create":
                conflict = kwargs.pop("on_conflict", None)
                key = next((kwargs.pop(alias) for alias in ID_COLUMNS if alias in kwargs), None)
                missing = [column for column in table.columns if column not in kwargs]
                values = self._parse_values(table, kwargs, call) | {
                    column: self._default_value(table, column, call) for column in missing
                }
                return replace(query, op=name, key=key, values=values, on_conflict=self._parse_on_conflict(conflict))
            case "count":
                # SQL rejects FOR UPDATE with an aggregate, so Django omits the lock.
                return replace(query, op=name, lock=None)
            case "first" | "exists" | "delete":
                return replace(query, op=name)
        hint = hint_for_method(name, ("filter", "exclude", "select_for_update", *READ_METHODS, *WRITE_METHODS))
        raise self.error("Q704", f"a table has no .{name}()", call, hint)

    @staticmethod
    def _parse_lock_mode(kwargs: Mapping[str, ast.expr]) -> Literal["wait", "nowait", "skip"]:
        enabled = [name for name, value in kwargs.items() if isinstance(value, ast.Constant) and value.value]
        return "nowait" if "nowait" in enabled else "skip" if "skip_locked" in enabled else "wait"

    def _parse_on_conflict(self, node: ast.expr | None) -> Literal["", "nothing", "update"]:
        match node:
            case None:
                return ""
            case ast.Constant("nothing" | "update" as action):
                return action
        raise self.error("Q704", "on_conflict= has an invalid value", node, 'write "nothing" or "update"')

    def _parse_advisory_lock(self, name: str, call: ast.Call) -> TableQuery:
        """Translate an advisory lock to a row lock in the hidden advisory table."""
        if ADVISORY_TABLE not in self.tables:
            hint = "declare their keys: Postgres(advisory=Int(1, 2)), or advisory=jobs for one lock per job"
            raise self.error("Q704", "this database has no advisory locks", call, hint)
        if len(call.args) != 1:
            raise self.error("Q704", "an advisory lock takes exactly one key", call, f"write self.db.{name}(1)")
        key = self.lower_operand(self.tables[ADVISORY_TABLE], "id", call.args[0])
        where = parse_expr("(r_) == KEY", call, {"KEY": key})
        query = TableQuery(ADVISORY_TABLE, "exists", where, "skip" if name.startswith("try") else "wait")
        if name == "session_unlock":
            return replace(query, session="unlock")
        return replace(query, session="lock") if "session" in name else query

    def _parse_row_method(self, row: str, name: str, call: ast.Call) -> TableQuery | None:
        """Translate a method call on a previously fetched row to a query by its id."""
        table = self.tables[self.locals[row].table]
        query = TableQuery(table.name, "", parse_expr(f"r_ == {row}.id", call), row=row)
        match name:
            case "save":
                fields = next((keyword.value for keyword in call.keywords if keyword.arg == "update_fields"), None)
                names = [str(item.value) for item in getattr(fields, "elts", ()) if isinstance(item, ast.Constant)]
                columns = names or [*table.columns]
                return replace(
                    query, op="update", values={column: parse_expr(f"{row}.{column}", call) for column in columns}
                )
            case "update":
                kwargs = {str(keyword.arg): keyword.value for keyword in call.keywords}
                return replace(query, op="update", values=self._parse_values(table, kwargs, call))
            case "delete":
                return replace(query, op="delete")
            case "refresh_from_db":
                return replace(query, op="get")
        methods = ("save", "update", "delete", "refresh_from_db")
        hint = did_you_mean(name, methods) or f"it has {', '.join(methods)}"
        raise self.error("Q704", f"a row has no .{name}()", call, hint)

    # -- columns and values

    def _extend_where(
        self, query: TableQuery, lookups: Mapping[str, ast.expr], call: ast.Call, *, is_negated: bool = False
    ) -> ast.expr | None:
        """Return the query's condition, conjoined with the lookups of one `filter`, `exclude` or `get` call."""
        table, tests = self.tables[query.table], list[ast.expr]()
        for name, value in lookups.items():
            column, _, operator = name.partition("__")
            if operator == "isnull" and isinstance(value, ast.Constant):
                operator, value = ("" if value.value else "ne"), ast.copy_location(ast.Constant(None), value)
            if operator not in LOOKUPS:
                hint = did_you_mean(operator, [*filter(None, LOOKUPS)]) or "use gt, gte, lt, lte, ne, in or isnull"
                raise self.error("Q705", f"unknown lookup __{operator}", call, hint)
            self._check_column(table, column, call)
            operand = "r_" if column in ID_COLUMNS else f"row_.{column}"
            parts = {"VALUE": self.lower_operand(table, column, value)}
            tests.append(parse_expr(f"({operand}) {LOOKUPS[operator]} VALUE", value, parts))
        if not tests:
            return query.where
        test = tests[0] if len(tests) == 1 else ast.copy_location(ast.BoolOp(ast.And(), tests), call)
        test = ast.copy_location(ast.UnaryOp(ast.Not(), test), call) if is_negated else test
        return test if query.where is None else ast.copy_location(ast.BoolOp(ast.And(), [query.where, test]), call)

    def _parse_values(
        self, table: DatabaseTable, kwargs: Mapping[str, ast.expr], call: ast.Call
    ) -> dict[str, ast.expr]:
        for column in kwargs:
            self._check_column(table, column, call)
        return {column: self.lower_operand(table, column, value) for column, value in kwargs.items()}

    def _check_column(self, table: DatabaseTable, column: str, call: ast.Call) -> None:
        if column not in table.columns and column not in ID_COLUMNS:
            hint = did_you_mean(column, table.columns) or f"it has {join_names([*table.columns])}"
            raise self.error("Q705", f"{table.name} has no column {column}", call, hint)

    def lower_operand(self, table: DatabaseTable, column: str, node: ast.expr) -> ast.expr:
        """Lower a column operand: a string becomes its enum member, a row its id, and `F("stock")` that column."""
        kind = table.columns.get(column)
        members = kind.of if isinstance(kind, Option) else kind
        match node:
            case ast.Constant(str(text)) if isinstance(members, Members):
                matches = [m for m in members.members if text in (m.value, m.name)]
                if not matches:
                    choices = [str(m.value if isinstance(m.value, str) else m.name) for m in members.members]
                    hint = did_you_mean(text, choices) or f"write {' or '.join(map(repr, choices))}"
                    raise self.error("Q705", f"{text!r} is not a value of {column}", node, hint)
                return self.bind_constant(matches[0], node)
            case ast.Name(name) if self.locals.get(name, LiveLocal("value")).kind == "row":
                return parse_expr(f"{name}.id", node)
        return _ColumnRefRewriter().visit(copy.deepcopy(node))  # type: ignore[no-any-return]

    def bind_constant(self, value: Any, node: ast.expr) -> ast.expr:
        """Return a generated name that refers to `value`, which has no name in the user's source."""
        name = next((key for key, bound in self.constants.items() if bound is value), f"constant{len(self.constants)}_")
        self.constants[name] = value
        return ast.copy_location(ast.Name(name, ast.Load()), node)

    def _default_value(self, table: DatabaseTable, column: str, call: ast.Call) -> ast.expr:
        """Return NULL for a column omitted from `create`. Raises TransformError if it is not nullable."""
        if not isinstance(table.columns[column], Option):
            raise self.error("Q705", f"the new row needs a value for {column}", call, f"write {column}=...")
        return ast.copy_location(ast.Constant(None), call)

    def error(self, code: str, message: str, node: ast.expr | ast.stmt, hint: str) -> TransformError:
        return TransformError(code, message, node, self.path, hint)


class _ColumnRefRewriter(ast.NodeTransformer):
    """A pass that replaces `F("stock")` with that column of the current row."""

    def visit_Call(self, node: ast.Call) -> ast.AST:
        match node:
            case ast.Call(ast.Name("F"), [ast.Constant(str(column))], []):
                return parse_expr("r_" if column in ID_COLUMNS else f"row_.{column}", node)
        return self.generic_visit(node)
