"""Edits that add, change, reorder or drop the locks of a transaction."""

import ast
import functools
import itertools
from collections.abc import Iterator, Sequence

from quorate.extensions.database.declarations import Postgres
from quorate.extensions.database.queries import ADVISORY_METHODS
from quorate.extensions.repair.body_text import find_blocks, quote_statements
from quorate.extensions.repair.edits import Edit, is_require
from quorate.extensions.repair.sql_method import ROW_LOCKS, WRITES, SqlMethod, called_name, calls_any, receiver
from quorate.language.declarations import Int

FOR_UPDATE = ".select_for_update()"
LOCKS = (*ROW_LOCKS, "advisory_lock", "session_lock")


def add_row_locks(sql: SqlMethod) -> list[Edit]:
    """Return an edit for each SELECT without a lock, which adds FOR UPDATE."""
    return [sql.method.edit(table, "instead", ast.unparse(table) + FOR_UPDATE) for table in sql.lockable_reads]


def advisory_keys(methods: Sequence[SqlMethod]) -> list[str]:
    """Return the advisory lock keys to try: those in use, then the methods' arguments, then the least integer key."""
    kind = methods[0].database.db.advisory if methods else None
    if kind is None:
        return []
    calls = [node for sql in methods for node in sql.method.nodes if isinstance(node, ast.Call)]
    keys = [ast.unparse(key) for call in calls if called_name(call) in ADVISORY_METHODS for key in call.args]
    for sql in methods:
        arguments = sql.transaction.arguments if sql.transaction else {}
        keys += [name for name, declared in arguments.items() if declared is kind]
    keys += [str(kind.lo)] if isinstance(kind, Int) and isinstance(kind.lo, int) else []
    return list(dict.fromkeys(keys))


def add_advisory_lock(sql: SqlMethod, key: str) -> Iterator[Edit]:
    """Yield an edit for each transaction of a method, which takes the advisory lock `key` first."""
    code = f"{sql.db}.advisory_lock({key})"
    for block in sql.transaction_blocks():
        if _needs_only_arguments(sql, ast.parse(key)) and not any(ast.unparse(node) == code for node in block):
            yield from _prepend(sql, block, code)


def lock_rows_in_order(sql: SqlMethod) -> Iterator[Edit]:
    """Yield edits that start a transaction by locking, in the order of their ids, the rows that it locks one by one."""
    for block in sql.transaction_blocks():
        nodes = {node for statement in block for node in ast.walk(statement)}
        for table in sql.database.tables:
            queries = [query for query in sql.queries if query.root in nodes and query.root.attr == table]
            keys = [key for query in queries if query.calls_to(*ROW_LOCKS, *WRITES, "get") for key in query.keys]
            ids = dict.fromkeys(ast.unparse(key) for key in keys if _needs_only_arguments(sql, key))
            if len(ids) > 1:
                rows = f'{sql.method.self_name}.{table}.filter(id__in=[{", ".join(ids)}]).order_by("id")'
                yield from _prepend(sql, block, f"len({rows}{FOR_UPDATE})")


def _prepend(sql: SqlMethod, block: Sequence[ast.stmt], code: str) -> Iterator[Edit]:
    """Yield the edit that inserts a statement after a block's leading guards, unless the block has nothing else."""
    for first in itertools.islice(itertools.dropwhile(is_require, block), 1):
        yield sql.method.edit(first, "before", code)


def _needs_only_arguments(sql: SqlMethod, tree: ast.AST) -> bool:
    return _names(tree, ast.Load) <= {sql.method.self_name, *sql.method.arguments}


def _names(tree: ast.AST, context: type[ast.expr_context]) -> set[str]:
    return {node.id for node in ast.walk(tree) if isinstance(node, ast.Name) and isinstance(node.ctx, context)}


def strengthen_locks(sql: SqlMethod) -> Iterator[Edit]:
    """Yield edits that make a row lock wait instead of skipping or failing, or make it exclusive."""
    for call in _row_locks(sql):
        rows, name = ast.unparse(receiver(call)), called_name(call)
        for dropped in call.keywords:
            if dropped.arg != "of":
                options = ", ".join(ast.unparse(keyword) for keyword in call.keywords if keyword is not dropped)
                yield sql.method.edit(call, "instead", f"{rows}.{name}({options})")
        if name == "select_for_share":
            options = ", ".join(map(ast.unparse, call.keywords))
            yield sql.method.edit(call, "instead", f"{rows}.select_for_update({options})")


def weaken_locks(sql: SqlMethod) -> Iterator[Edit]:
    """Yield edits that turn FOR UPDATE into FOR NO KEY UPDATE, which does not conflict with foreign key checks."""
    for call in _row_locks(sql) if isinstance(sql.database.db, Postgres) else ():
        if called_name(call) == "select_for_update" and all(keyword.arg != "no_key" for keyword in call.keywords):
            keywords = [*call.keywords, ast.keyword("no_key", ast.Constant(True))]
            yield sql.method.edit(call, "instead", ast.unparse(ast.Call(call.func, [], keywords)))


def drop_locks(sql: SqlMethod) -> Iterator[Edit]:
    """Yield edits that drop one row lock or advisory lock."""
    for call in _row_locks(sql):
        yield sql.method.edit(call, "instead", ast.unparse(receiver(call)))
    for block in find_blocks(sql.method) if sql.text.is_editable else ():
        for node in block:
            if isinstance(node, ast.Expr) and called_name(node.value) == "advisory_lock" and len(block) > 1:
                yield sql.text.delete(node)


def _row_locks(sql: SqlMethod) -> list[ast.Call]:
    return [node for node in sql.method.nodes if isinstance(node, ast.Call) and called_name(node) in ROW_LOCKS]


def reorder_locks(sql: SqlMethod) -> Iterator[Edit]:
    """Yield edits that move a statement that takes a lock ahead of earlier statements, shortest move first."""
    for block in find_blocks(sql.method) if sql.text.is_editable else ():
        for index, node in enumerate(block):
            for earlier in itertools.takewhile(functools.partial(_may_precede, node), reversed(block[:index])):
                if sql.runs_sql(earlier):
                    summary = f"move {quote_statements([node])} before {quote_statements([earlier])}"
                    yield sql.text.move([node], earlier, summary)


def _may_precede(node: ast.stmt, earlier: ast.stmt) -> bool:
    """Return True if a statement takes a lock and does not depend on an earlier one. A write passes only other writes
    and locks, because a read or a check that followed it would have a different meaning."""
    if not isinstance(node, ast.Expr | ast.Assign) or is_require(earlier):
        return False
    assigned, assigned_earlier = _names(node, ast.Store), _names(earlier, ast.Store)
    if assigned_earlier & (assigned | _names(node, ast.Load)) or assigned & _names(earlier, ast.Load):
        return False
    if calls_any(node, *WRITES):
        return isinstance(earlier, ast.Expr) and calls_any(earlier, *WRITES, *LOCKS)
    return calls_any(node, *LOCKS)
