"""Compare-and-set repairs for transactions, such as `filter(id=job.id, status="new").update(...)`."""

import ast
import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.extensions.database.queries import ID_COLUMNS
from quorate.extensions.repair.body_text import find_blocks
from quorate.extensions.repair.edits import Edit, parse_expr
from quorate.extensions.repair.guard_synthesis import negate
from quorate.extensions.repair.sql_method import SqlMethod, called_name, calls_any

LOOKUP_SUFFIXES = {ast.Eq: "", ast.NotEq: "__ne", ast.Gt: "__gt", ast.GtE: "__gte", ast.Lt: "__lt", ast.LtE: "__lte"}


@dataclass(frozen=True)
class _RowRead:
    """A row that a method reads: the variable that holds it, its table, and the query's conditions."""

    variable: str
    table: str
    conditions: tuple[ast.keyword, ...]


def conditional_update_edits(sql: SqlMethod) -> Iterator[Edit]:
    """Yield edits that add one condition to an UPDATE or DELETE. The condition repeats one that the method has checked
    on a row, or tests that a column is unchanged. Later edits also skip the rest of the block if no row matches."""
    reads, checked = list(_row_reads(sql)), []
    blocks = list(find_blocks(sql.method)) if sql.text.is_editable else []
    for node in sql.method.nodes:
        if not isinstance(node, ast.Call) or called_name(node) not in ("update", "delete", "save"):
            continue
        block = next((block for block in blocks for other in block if _is_statement_of(other, node)), [])
        index = next((index for index, other in enumerate(block) if _is_statement_of(other, node)), -1)
        # A session lock must be released whether or not a row matches.
        rest = list(itertools.takewhile(lambda later: not calls_any(later, "session_unlock"), block[index + 1 :]))
        for read in reads:
            for run, code in _conditional_writes(sql, node, read, block[: index + 1]):
                yield sql.text.replace(run, code) if run[1:] else sql.method.edit(node, "instead", code)
                checked += [sql.text.replace(run, f"if {code}:", rest)] if rest else []
    yield from checked


def _is_statement_of(statement: ast.stmt, call: ast.Call) -> bool:
    return isinstance(statement, ast.Expr) and statement.value is call


def _conditional_writes(
    sql: SqlMethod, write: ast.Call, read: _RowRead, statements: Sequence[ast.stmt]
) -> Iterator[tuple[Sequence[ast.stmt], str]]:
    """Yield the conditional forms of a write, each with the statements that it replaces. `statements` is the block up
    to and including the write, or empty if the write is part of a larger statement."""
    row, run, name, values = read.variable, statements[-1:], called_name(write), write.keywords
    query = sql.parse_chain(write)
    if query is None:
        if ast.unparse(write.func) != f"{row}.{name}":
            return
        if name == "save":
            name, values = "update", _assigned_columns(row, statements[:-1])
            run = statements[-len(values) - 1 :]
            if not _saves_exactly(sql, write, row, run):
                return
        if _reads_later(sql, write, row, {keyword.arg for keyword in values}):
            return
        rows = parse_expr(f"{sql.method.self_name}.{read.table}.filter(id={row}.id)")
        query = sql.parse_chain(ast.Call(ast.Attribute(rows, name, ast.Load()), [], values))
    if query is None or query.root.attr != read.table:
        return
    filters = query.calls_to("filter")
    filtered = {*ID_COLUMNS, *(keyword.arg for call in filters for keyword in call.keywords)}
    columns = sql.database.tables[read.table].columns
    unchanged = [ast.keyword(column, _seen_value(sql, write, row, column)) for column in columns]
    # A new value that is computed from the old one is a lost update under any weaker condition.
    used = {ast.unparse(node) for keyword in values for node in ast.walk(keyword.value)}
    stale = [same for same in unchanged if f"{row}.{same.arg}" in used and same.arg in {new.arg for new in values}]
    for condition in stale or (*read.conditions, *_checked_conditions(sql, write, row), *unchanged):
        if condition.arg not in filtered:
            code = ast.unparse(query.root) + ("" if filters else f".filter({ast.unparse(condition)})")
            for call in query.calls:
                arguments = [*call.args, *call.keywords, *([condition] if call in filters[-1:] else [])]
                code += f".{called_name(call)}({', '.join(map(ast.unparse, arguments))})"
            yield run, code


def _row_reads(sql: SqlMethod) -> Iterator[_RowRead]:
    """Yield the rows that `row = <query>.first()`, `row = <query>.get()` and `for row in <query>` read."""
    for node in sql.method.nodes:
        match node:
            case ast.Assign([ast.Name(variable)], rows) if called_name(rows) in ("first", "get"):
                query = sql.parse_chain(rows)
            case ast.For(ast.Name(variable), rows):
                query = sql.parse_chain(rows)
            case _:
                continue
        if query is not None:
            conditions = [keyword for call in query.calls_to("filter", "get") for keyword in call.keywords]
            yield _RowRead(variable, query.root.attr, tuple(conditions))


def _assigned_columns(row: str, statements: Sequence[ast.stmt]) -> list[ast.keyword]:
    """Return the values that the last statements assign to columns of a row, as far back as they are independent."""
    values: list[ast.keyword] = []
    for statement in reversed(statements):
        match statement:
            case ast.Assign([ast.Attribute(ast.Name(name), column)], value) if name == row:
                pass
            case ast.AugAssign(ast.Attribute(ast.Name(name), column) as target, op, operand) if name == row:
                value = ast.BinOp(target, op, operand)
            case _:
                break
        if any(later.arg == column or f"{row}.{column}" in ast.unparse(later.value) for later in values):
            break
        values.insert(0, ast.keyword(column, value))
    return values


def _saves_exactly(sql: SqlMethod, save: ast.Call, row: str, run: Sequence[ast.stmt]) -> bool:
    """Return True if `save()` writes the columns that `run` assigns, and the method assigns no others."""
    assigned = [node for node in _columns_of(sql, row) if isinstance(node.ctx, ast.Store)]
    listed = {node.value for node in ast.walk(save) if isinstance(node, ast.Constant)}
    return 0 < len(assigned) == len(run) - 1 and (not save.keywords or listed == {node.attr for node in assigned})


def _reads_later(sql: SqlMethod, write: ast.Call, row: str, columns: set[str | None]) -> bool:
    """Return True if later code uses the row's new values, which a write through the table does not store in it."""
    later = [node.attr for node in _columns_of(sql, row) if node.lineno > (write.end_lineno or 0)]
    return not {*columns, "save"}.isdisjoint(later)


def _columns_of(sql: SqlMethod, row: str) -> list[ast.Attribute]:
    return [node for node in sql.method.nodes if isinstance(node, ast.Attribute) and ast.unparse(node.value) == row]


def _checked_conditions(sql: SqlMethod, write: ast.Call, row: str) -> Iterator[ast.keyword]:
    """Yield, as lookups, the comparisons of a row's columns that an `if` establishes before a write."""
    for node in sql.method.nodes:
        if not isinstance(node, ast.If) or node.lineno > write.lineno:
            continue
        inside, otherwise = (any(write in ast.walk(part) for part in block) for block in (node.body, node.orelse))
        if not (inside or otherwise or isinstance(node.body[-1], ast.Return | ast.Raise | ast.Continue)):
            continue
        test, joiner = node.test, ast.And if inside else ast.Or
        for part in test.values if isinstance(test, ast.BoolOp) and isinstance(test.op, joiner) else [test]:
            match part if inside else parse_expr(negate(part)):
                case ast.Compare(ast.Attribute(ast.Name(name), column), [op], [value]) if name == row:
                    if type(op) in LOOKUP_SUFFIXES:
                        yield ast.keyword(column + LOOKUP_SUFFIXES[type(op)], value)


def _seen_value(sql: SqlMethod, write: ast.Call, row: str, column: str) -> ast.expr:
    """Return an expression for the value that the method wrote to a column before `write`, or else the value read."""
    for node in sql.method.nodes:
        match node:
            case ast.Call(ast.Attribute(ast.Name(name), "update")) if name == row and node.lineno < write.lineno:
                for keyword in node.keywords:
                    if keyword.arg == column:
                        return keyword.value
    return ast.Attribute(ast.Name(row, ast.Load()), column, ast.Load())
