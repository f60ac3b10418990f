"""Parser for Django-style queries: `self.jobs.filter(status="new").select_for_update().first()`."""

import ast
from dataclasses import dataclass, field, replace
from typing import Literal

from quorate.data.errors import did_you_mean, join_names
from quorate.extensions.database import conditions
from quorate.extensions.database.declarations import Database, DatabaseTable, MariaDB, MySQL
from quorate.extensions.database.frontend.method_scope import UNKNOWN
from quorate.extensions.database.frontend.operand_parser import OperandParser
from quorate.extensions.database.frontend.unsupported_orm_hints import (
    KEYWORD_HINTS,
    ORDER_HINT,
    UNLOCK_HINT,
    hint_for_method,
)
from quorate.extensions.database.queries import (
    ADVISORY_METHODS,
    ADVISORY_TABLE,
    COLUMN_METHODS,
    ID_COLUMNS,
    KEYWORDS,
    QUERYSET_METHODS,
    READ_METHODS,
    ROW_METHODS,
    WRITE_METHODS,
    LiveLocal,
    TableQuery,
)
from quorate.language.transform.text_templates import parse_expr


@dataclass
class QueryParser(OperandParser):
    """A parser for the queries of one method."""

    querysets: dict[str, ast.expr] = field(default_factory=dict)
    """The locals bound to an unevaluated query set: `new = self.jobs.filter(status="new")`."""

    loop_vars: dict[str, str] = field(default_factory=dict)
    """The loop variable that iterates over each fetched result set."""
    db: Database | None = None

    def is_table(self, node: ast.expr) -> bool:
        """Return True for a table of the model, but not for another object's attribute of the same name."""
        match node:
            case ast.Attribute(ast.Name(owner), name):
                return name in self.tables and (self.scope is None or owner in ("self", self.scope.self_name))
        return False

    def is_queryset(self, node: ast.expr) -> bool:
        """Return True if an expression only selects rows, without executing a statement."""
        chain = [node]
        while isinstance(chain[-1], ast.Call) and isinstance(chain[-1].func, ast.Attribute):
            chain.append(chain[-1].func.value)
        calls = [c.func.attr for c in chain if isinstance(c, ast.Call) and isinstance(c.func, ast.Attribute)]
        match chain[-1]:
            case ast.Attribute():
                return self.is_table(chain[-1]) and all(call in QUERYSET_METHODS for call in calls)
            case ast.Name(name):
                return name in self.querysets and all(call in QUERYSET_METHODS for call in calls)
        return False

    def bind_queryset(self, name: str, node: ast.expr) -> None:
        """Bind a local to an unevaluated query set. Raises TransformError if the expression is invalid."""
        self._parse_chain(node, "rows")
        self.querysets[name] = node

    def reject_unordered(self, rows: ast.expr) -> None:
        """Raise TransformError if a server may return the rows of a query set in several orders."""
        query = self._parse_chain(rows, "rows")
        assert query is not None
        if not (query.is_ordered or self.fixes_key(self.tables[query.table], query.where)):
            hint = f'write {ast.unparse(rows)}.order_by("id"), here and in your code; sum, any and all need no order'
            raise self.error("Q704", "without order_by, a server may return these rows in any order", rows, hint)

    def parse(self, node: ast.AST | None) -> TableQuery | None:
        """Return the query that an expression executes, or None. Raises TransformError for an invalid query."""
        match node:
            case ast.Call(ast.Name("len" | "list"), [inner], []) if not self.is_queryset(inner):
                return None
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
            case ast.Attribute(_, name) if self.is_table(node) and (calls or default_op):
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
                return self._parse_advisory_lock(*self._only_call(calls))
            case ast.Attribute(ast.Name()) if calls and calls[0][0] == "advisory_unlock":
                raise self.error("Q704", "an advisory_lock lasts until its transaction ends", calls[0][1], UNLOCK_HINT)
            case ast.Name(name) if self.locals.get(name, LiveLocal("value")).kind == "row" and calls:
                return self._parse_row_method(name, *self._only_call(calls))
        return None

    def _only_call(self, calls: list[tuple[str, ast.Call]]) -> tuple[str, ast.Call]:
        if len(calls) > 1:
            raise self.error(
                "Q704", f"no call can be chained after .{calls[0][0]}()", calls[1][1], "write two statements"
            )
        return calls[0]

    def keywords(self, name: str, call: ast.Call) -> dict[str, ast.expr]:
        """Return the arguments of a call to the method `name`. Raises TransformError for any that it does not take."""
        options, takes_columns = KEYWORDS[name], name in COLUMN_METHODS
        usage = f"it takes {join_names([f'{option}=' for option in options])}" if options else f"write .{name}()"
        if call.args and takes_columns:
            hint = "write filter(status=...) for each condition, and exclude(...) to negate one"
            raise self.error("Q704", f".{name}() takes only keyword arguments", call.args[0], hint)
        if call.args:
            raise self.error("Q704", f".{name}() takes no positional arguments", call.args[0], usage)
        for keyword in call.keywords:
            if keyword.arg is None:
                hint = "write out each argument as name=value"
                raise self.error("Q704", f".{name}() does not support ** arguments", keyword.value, hint)
            if keyword.arg not in options and not takes_columns:
                hint = KEYWORD_HINTS.get((name, keyword.arg)) or did_you_mean(keyword.arg, options) or usage
                raise self.error("Q704", f".{name}() has no argument {keyword.arg}", call, hint)
        return {str(keyword.arg): keyword.value for keyword in call.keywords}

    def _apply_call(self, query: TableQuery, name: str, call: ast.Call) -> TableQuery:
        """Return `query` extended by the next method call of its chain."""
        table = self.tables[query.table]
        if query.op:
            raise self.error("Q704", f"no call can be chained after .{query.op}()", call, "write two statements")
        if name not in (methods := (*QUERYSET_METHODS, *READ_METHODS, *WRITE_METHODS)):
            raise self.error("Q704", f"a table has no .{name}()", call, hint_for_method(name, methods))
        if name == "order_by":
            if call.keywords or [*map(self.constant, call.args)] not in (["id"], ["pk"]):
                raise self.error("Q704", '.order_by() supports only "id"', call, ORDER_HINT)
            return replace(query, is_ordered=True)
        kwargs = self.keywords(name, call)
        if name in WRITE_METHODS:
            query = self._without_lock(query, name, call)
        if name in ("filter", "exclude", "get"):
            query = replace(query, bounds=(*query.bounds, *self._nullable_bounds(table, kwargs)))
        match name:
            case "all":
                return query
            case "filter" | "exclude":
                return replace(query, where=self._extend_where(query, kwargs, call, is_negated=name == "exclude"))
            case "get":
                where = self._extend_where(query, kwargs, call)
                return replace(query, op=name, where=where, matches_many=not self.fixes_key(table, where))
            case "select_for_update" | "select_for_share":
                return self._parse_lock(query, name, call)
            case "update":
                return replace(query, op=name, values=self._parse_changes(table, kwargs, call))
            case "create":
                return self._parse_insert(query, kwargs, call)
            case "exists" if query.lock in ("nowait", "skip") and not self.fixes_key(table, query.where):
                hint = "write .first() is not None, which locks the row with the lowest id"
                raise self.error("Q704", "a server may lock any matching row for .exists()", call, hint)
            case "count":
                # SQL rejects FOR UPDATE with an aggregate, so Django omits the lock.
                return replace(query, op=name, lock=None, strength="update", switches=())
        return replace(query, op=name)

    def _without_lock(self, query: TableQuery, name: str, call: ast.Call) -> TableQuery:
        """Drop the locking clause of a write, as Django does. Raises TransformError if that would ignore an option."""
        if query.lock in ("nowait", "skip") or query.switches:
            hint = f"lock the row with .first(), then {name} it in a second statement"
            raise self.error("Q704", f"nowait= and skip_locked= have no effect on .{name}()", call, hint)
        return replace(query, lock=None, strength="update")

    def _parse_lock(self, query: TableQuery, name: str, call: ast.Call) -> TableQuery:
        enabled, switches = set[str](), list[ast.keyword]()
        for keyword in call.keywords:
            value = self.constant(keyword.value)
            if keyword.arg == "of":
                if not isinstance(value, tuple | list) or any(item != "self" for item in value):
                    hint = 'write of=("self",), or remove it: a query reads only one table'
                    raise self.error("Q704", "of= can name only the queried table", keyword.value, hint)
            elif value is UNKNOWN:
                switches.append(keyword)
            elif not isinstance(value, int | None):
                raise self.error("Q704", f"{keyword.arg}= must be a Boolean", keyword.value, "write True or False")
            if value is not UNKNOWN and value:
                enabled.add(str(keyword.arg))
        if {"nowait", "skip_locked"} <= enabled:
            hint = "pass one of them; to choose at run time, write an if with one query in each branch"
            raise self.error("Q704", "nowait= and skip_locked= cannot both be true", call, hint)
        for option, system in (("no_key", MySQL), ("of", MariaDB)):
            if option in enabled and isinstance(self.db, system):
                raise self.error(
                    "Q704", f"{type(self.db).__name__} does not support {option}=", call, f"remove {option}="
                )
        return replace(
            query,
            lock="nowait" if "nowait" in enabled else "skip" if "skip_locked" in enabled else "wait",
            strength="share" if name == "select_for_share" else "no_key" if "no_key" in enabled else "update",
            switches=tuple(switches),
        )

    def _parse_insert(self, query: TableQuery, kwargs: dict[str, ast.expr], call: ast.Call) -> TableQuery:
        table = self.tables[query.table]
        if query.where is not None:
            raise self.error("Q704", "a condition has no effect on .create()", call, "call create on the table itself")
        conflict = self._parse_on_conflict(kwargs.pop("on_conflict", None))
        keys = [self._parse_python_value(table, "id", kwargs.pop(alias)) for alias in ID_COLUMNS if alias in kwargs]
        if len(keys) > 1:
            raise self.error("Q705", "id= and pk= name the same column", call, "remove pk=")
        for column in kwargs:
            self._check_column(table, column, call)
        values = {column: self._parse_python_value(table, column, value) for column, value in kwargs.items()}
        values |= {column: self._default_value(table, column, call) for column in table.columns if column not in kwargs}
        key = next((key for key in keys if not conditions.is_null(key)), None)
        return replace(query, op="create", key=key, values=values, on_conflict=conflict)

    def _parse_on_conflict(self, node: ast.expr | None) -> Literal["", "nothing", "update"]:
        if node is None:
            return ""
        match self.constant(node):
            case "nothing":
                return "nothing"
            case "update":
                return "update"
        hint = 'write "nothing" or "update"; to choose at run time, write an if with one create in each branch'
        raise self.error("Q704", "on_conflict= has an invalid value", node, hint)

    def _parse_advisory_lock(self, name: str, call: ast.Call) -> TableQuery:
        """Translate an advisory lock to a row lock in the hidden advisory table."""
        if ADVISORY_TABLE not in self.tables:
            hint = "declare their keys: Postgres(advisory=Int(1, 2)), or advisory=jobs for one lock per job"
            raise self.error("Q704", "this database has no advisory locks", call, hint)
        if len(call.args) != 1 or call.keywords or isinstance(call.args[0], ast.Starred):
            raise self.error(
                "Q704", "an advisory lock takes exactly one key, by position", call, f"write self.db.{name}(1)"
            )
        key = self._parse_python_value(self.tables[ADVISORY_TABLE], "id", call.args[0])
        where = parse_expr("(r_) == KEY", call, {"KEY": key})
        query = TableQuery(ADVISORY_TABLE, "exists", where, "skip" if name.startswith("try") else "wait")
        if name == "session_unlock":
            return replace(query, session="unlock")
        return replace(query, session="lock") if "session" in name else query

    def _parse_row_method(self, row: str, name: str, call: ast.Call) -> TableQuery | None:
        """Translate a method call on a previously fetched row to a query by its id."""
        table = self.tables[self.locals[row].table]
        query = TableQuery(table.name, "", parse_expr(f"r_ == {row}.id", call), row=row)
        if name not in ROW_METHODS:
            hint = did_you_mean(name, ROW_METHODS) or f"it has {', '.join(ROW_METHODS)}"
            raise self.error("Q704", f"a row has no .{name}()", call, hint)
        kwargs = self.keywords(name, call)
        match name:
            case "save":
                columns = self._parse_update_fields(table, kwargs.get("update_fields"), call)
                values = {column: parse_expr(f"{row}.{column}", call) for column in columns}
                return replace(query, op="update", values=values)
            case "update":
                return replace(query, op="update", values=self._parse_changes(table, kwargs, call))
        return replace(query, op="delete" if name == "delete" else "get")

    def _parse_update_fields(self, table: DatabaseTable, node: ast.expr | None, call: ast.Call) -> list[str]:
        if node is None or (fields := self.constant(node)) is None:
            return [*table.columns]
        if not isinstance(fields, tuple | list | set | frozenset) or not all(isinstance(name, str) for name in fields):
            hint = 'write update_fields=["status"]; to choose at run time, write an if with one save in each branch'
            raise self.error("Q704", "update_fields= must be a constant list of column names", node, hint)
        columns = [*fields] if isinstance(fields, tuple | list) else sorted(fields)
        self._check_updated_columns(table, columns, call)
        return columns
