# ruff: noqa: N803
"""Django's `save()` of a row that no longer exists: it inserts the row again, or fails if it has `update_fields=`."""

import ast
from collections.abc import Container, Iterator, Sequence
from typing import Any

from quorate.extensions.database.frontend.live_locals import TransactionMethod
from quorate.extensions.database.queries import LiveLocal, TableQuery
from quorate.language.transform.templates import Block, template
from quorate.language.transform.text_templates import parse_expr


@template
def if_no_row(COUNT: Any, BODY: Block) -> None:
    """Run BODY if the UPDATE matched no row."""
    if COUNT == 0:
        BODY()


@template
def reinsert(self: Any, ROW: Any, VALUES: Any) -> None:
    """Insert a fetched row under its old id."""
    self.TABLE.create(id=ROW.id, **VALUES)


@template
def fail(FAILURE: Any) -> None:
    """Raise the error that has the key FAILURE in `FAILURES`."""
    raise FAILURE


@template
def check_has_id(IS_DELETED: Any) -> None:
    """Fail the step where Django would insert under a new id."""
    assert not IS_DELETED, "save() after the row's own delete() is not modeled: write create(...)"


def _queries(method: TransactionMethod) -> Iterator[TableQuery]:
    statements = (node for part in method.body for node in ast.walk(part) if isinstance(node, ast.Assign | ast.Expr))
    return filter(None, (method.parser.parse(node.value) for node in statements))


def deleted_tables(method: TransactionMethod) -> set[str]:
    """Return the tables from which a method deletes rows."""
    return {query.table for query in _queries(method) if query.op == "delete"}


def tables_with_visible_sequence(methods: Sequence[TransactionMethod]) -> set[str]:
    """Return the tables for which the methods could notice that `create()` repeats the id of a deleted row."""
    created, deleted, read = set[str](), set[str](), set[str]()
    for method in methods:
        created |= {query.table for query in _queries(method) if query.op == "create" and query.key is None}
        deleted |= deleted_tables(method)
        for node in ast.walk(ast.Module(method.body, [])):
            match node:
                case ast.Attribute(ast.Name(name), "id" | "pk") if name in method.locals:
                    read.add(method.locals[name].table)
    return created & deleted & read


def expand_saves(method: TransactionMethod, tables: Container[str]) -> None:
    """Rewrite each `save()` on one of `tables`, whose rows may be deleted. Other saves always find their row."""
    module = ast.Module(method.body, [])
    calls = {call for node in ast.walk(module) if (call := _row_call(method, node))}
    saved = {row for row, name in calls if name == "save" and method.locals[row].table in tables}
    method.body = _SaveExpander(method, saved, {row for row in saved if (row, "delete") in calls}).visit(module).body


def _row_call(method: TransactionMethod, node: ast.AST) -> tuple[str, str] | None:
    """Return the local and the method name if a statement calls a method of a fetched row."""
    match node:
        case ast.Assign(value=call) | ast.Expr(call):
            match call:
                case ast.Call(ast.Attribute(ast.Name(row), name)) if method.normalizer.results.is_row(row):
                    return row, name
    return None


class _SaveExpander(ast.NodeTransformer):
    """A pass that expands the saves of the locals in `saved`. Those in `deleted` also have a `delete()` call."""

    def __init__(self, method: TransactionMethod, saved: set[str], deleted: set[str]) -> None:
        self.method, self.saved = method, saved
        self.flags = {row: f"{row}_is_deleted_" for row in sorted(deleted)}
        method.locals.update(dict.fromkeys(self.flags.values(), LiveLocal("flag")))

    def visit_Expr(self, node: ast.Expr | ast.Assign) -> list[ast.stmt]:
        row, name = _row_call(self.method, node) or ("", "")
        code: list[ast.stmt] = self._expand(row, node) if name == "save" and row in self.saved else [node]
        if name == "delete":
            code += self._set_flag(row, node, is_deleted=True)
        for target in node.targets if isinstance(node, ast.Assign) else ():
            code += self._set_flag(ast.unparse(target), node, is_deleted=False)
        return code

    visit_Assign = visit_Expr  # noqa: N815

    def _set_flag(self, row: str, node: ast.stmt, *, is_deleted: bool) -> list[ast.stmt]:
        return self.method.emit(f"{self.flags[row]} = {is_deleted}", node) if row in self.flags else []

    def _expand(self, row: str, node: ast.Expr | ast.Assign) -> list[ast.stmt]:
        method, call = self.method, node.value
        query = method.parser.parse(call)
        assert query is not None
        assert isinstance(call, ast.Call)
        if isinstance(node, ast.Assign):
            update, count = node, parse_expr(ast.unparse(node.targets[0]), node)
        else:
            update, count = method.normalizer.results.bind_result(call, query)  # type: ignore[assignment]
        if any(method.parser.constant(keyword.value) is not None for keyword in call.keywords):
            fallback = method.fill(fail, node, FAILURE="unsaved")
        else:
            fallback = method.fill(reinsert, node, TABLE=query.table, ROW=row, VALUES=dict(query.values))
        check = method.fill(check_has_id, node, IS_DELETED=self.flags[row]) if row in self.flags else []
        return [*check, update, *method.fill(if_no_row, node, COUNT=count, BODY=fallback)]
