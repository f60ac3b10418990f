"""Django's shorthands, such as `post_id` and `get_or_create`, which are rewritten or refused before parsing."""

import ast
import copy
from collections.abc import Iterator

from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.foreign_keys import as_foreign_key
from quorate.extensions.database.frontend import templates
from quorate.extensions.database.frontend.method_scope import UNKNOWN
from quorate.extensions.database.frontend.query_parser import QueryParser
from quorate.extensions.database.queries import COLUMN_METHODS, LOOKUPS
from quorate.language.transform.templates import TemplateScope


class ShorthandRewriter(ast.NodeTransformer):
    """A pass that renames `post_id` to the foreign key `post`. Raises TransformError for joins and similar syntax."""

    def __init__(self, parser: QueryParser) -> None:
        self.parser = parser

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        self.generic_visit(node)
        parser = self.parser
        if node.attr == "objects" and parser.is_queryset(node.value):
            raise parser.error("Q704", "a table has no .objects", node, f"write {ast.unparse(node.value)}")
        if (table := _row_table(parser, node.value)) is not None:
            node.attr = _column_name(table, node.attr)
            self._reject_related_manager(table, node)
        match node.value:
            case ast.Attribute(row, column) if (table := _row_table(parser, row)) is not None:
                parent = _parent_table(table, column)
                if parent is not None and node.attr in parent.columns:
                    hint = f"fetch the row: self.{parent.name}.get(id={ast.unparse(node.value)}).{node.attr}"
                    raise parser.error("Q704", f"{ast.unparse(node.value)} is an id, not a row", node, hint)
        return node

    def _reject_related_manager(self, table: DatabaseTable, node: ast.Attribute) -> None:
        if node.attr in table.columns:
            return
        for child in self.parser.tables.values():
            keys = [column for column in child.columns if _parent_table(child, column) is table]
            if keys and node.attr in (child.name, f"{child.name.removesuffix('s')}_set"):
                key = f"{keys[0]}={ast.unparse(node.value)}"
                hint = f"write self.{child.name}.filter({key}), or self.{child.name}.create({key}, ...)"
                raise self.parser.error("Q704", "a row has no related manager", node, hint)

    def visit_Subscript(self, node: ast.Subscript) -> ast.AST:
        self.generic_visit(node)
        if isinstance(node.value, ast.Call) and self.parser.is_queryset(node.value):
            hint = "write .first(), which returns one row or None"
            raise self.parser.error("Q704", "a query set cannot be indexed or sliced", node, hint)
        return node

    def visit_Call(self, node: ast.Call) -> ast.AST:
        self.generic_visit(node)
        match node.func:
            case ast.Attribute(receiver, method) if method in COLUMN_METHODS:
                table = _row_table(self.parser, receiver) or _queried_table(self.parser, receiver)
                if table is not None:
                    self._rename_columns(table, node)
        return node

    def _rename_columns(self, table: DatabaseTable, call: ast.Call) -> None:
        names = set[str]()
        for keyword in call.keywords:
            if keyword.arg is None:
                continue
            column, separator, lookup = keyword.arg.partition("__")
            column = _column_name(table, column)
            parent = _parent_table(table, column)
            if parent is not None and lookup not in LOOKUPS and lookup.partition("__")[0] in parent.columns:
                hint = f"query {parent.name} first, then filter by {column}=..."
                raise self.parser.error("Q705", f"{keyword.arg} needs a join, which is not supported", call, hint)
            keyword.arg = column + separator + lookup
            if keyword.arg in names:
                raise self.parser.error("Q705", f"{keyword.arg} is given twice", call, "remove one of the arguments")
            names.add(keyword.arg)


def reject_column_assignment(parser: QueryParser, node: ast.stmt) -> None:
    """Raise TransformError for `job.tries = F("tries") + 1`, which Django evaluates in a later `save()`."""
    match node:
        case ast.Assign([ast.Attribute(row, column)], value) if _row_table(parser, row) is not None:
            if any(isinstance(call, ast.Call) and ast.unparse(call.func) == "F" for call in ast.walk(value)):
                hint = f"write {ast.unparse(row)}.update({column}={ast.unparse(value)})"
                raise parser.error("Q705", "F() cannot be assigned to a column", value, hint)


def reject_cached_rows(parser: QueryParser, name: str, block: list[ast.stmt]) -> None:
    """Raise TransformError if Django would answer a use of the query set `name` with the rows of an earlier use."""
    is_cached = False
    for use, method, is_in_loop in _uses(name, ast.Module(block, []), is_in_loop=False):
        if method not in ("", "count", "exists", "first"):
            continue
        if is_cached or (is_in_loop and not method):
            message = f"Django reuses the rows that it has fetched for {name}, but the model would query again"
            hint = f"write {name}.all() to query again, or keep the earlier result in a local"
            raise parser.error("Q706", message, use, hint)
        is_cached = not method


def _uses(name: str, node: ast.AST, *, is_in_loop: bool) -> Iterator[tuple[ast.Name, str, bool]]:
    """Yield each read of a local in source order, the method that it calls or "", and whether a loop repeats it."""
    for child in ast.iter_child_nodes(node):
        repeats = isinstance(node, ast.While) or (isinstance(node, ast.For) and child is not node.iter)
        if isinstance(child, ast.Name) and child.id == name and isinstance(child.ctx, ast.Load):
            yield child, node.attr if isinstance(node, ast.Attribute) else "", is_in_loop or repeats
        yield from _uses(name, child, is_in_loop=is_in_loop or repeats)


def expand_get_or_create(parser: QueryParser, node: ast.stmt, self_name: str) -> list[ast.stmt] | None:
    """Return the statements that Django runs for a `get_or_create` statement, or None for any other statement."""
    match node:
        case ast.Assign([ast.Tuple([ast.Name(row), ast.Name(flag)])], ast.Call() as call):
            pass
        case ast.Expr(ast.Call() as call):
            row = flag = "_"
        case _:
            return None
    if not isinstance(call.func, ast.Attribute) or call.func.attr != "get_or_create":
        return None
    if (table := _queried_table(parser, call.func.value)) is None:
        return None
    lookups = parser.keywords("get_or_create", call)
    defaults = _parse_defaults(parser, lookups.pop("defaults", None))
    for value in (*lookups.values(), *defaults.values(), *_chain_arguments(call.func.value)):
        # The expansion repeats each argument, but Django evaluates it once.
        names = {child.id for child in ast.walk(value) if isinstance(child, ast.Name)}
        is_pure = not names & {self_name, row} and not any(isinstance(child, ast.Call) for child in ast.walk(value))
        if not is_pure and parser.constant(value) is UNKNOWN:
            message = "this argument of .get_or_create() may change between its statements"
            raise parser.error("Q704", message, value, "assign it to another local first")
    values = {name: value for name, value in lookups.items() if "__" not in name} | defaults
    scope = TemplateScope(node, {"self": self_name, "NAME": f"{table.name}_row_" if row == "_" else row})
    rows = call.func.value

    def get() -> list[ast.stmt]:
        # Later passes rewrite the arguments in place, so each query needs its own copy.
        return scope.statements(templates.get_row, ROWS=copy.deepcopy(rows), LOOKUPS=copy.deepcopy(lookups))

    def set_flag(*, is_created: bool) -> list[ast.stmt]:
        return [] if flag == "_" else scope.statements(templates.assign, NAME=flag, VALUE=is_created)

    return scope.statements(
        templates.get_or_create,
        GET=get() + set_flag(is_created=False),
        GET_AGAIN=get(),
        FOUND=set_flag(is_created=False),
        CREATED=set_flag(is_created=True),
        TABLE=table.name,
        VALUES=values,
    )


def _parse_defaults(parser: QueryParser, node: ast.expr | None) -> dict[str, ast.expr]:
    if node is None:
        return {}
    if isinstance(node, ast.Dict):
        names = [key and parser.constant(key) for key in node.keys]
        if all(isinstance(name, str) and name.isidentifier() for name in names):
            return dict(zip(map(str, names), node.values, strict=True))
    raise parser.error("Q704", "defaults= must be a dict of column names", node, 'write defaults={"status": ...}')


def _chain_arguments(node: ast.expr) -> list[ast.expr]:
    match node:
        case ast.Call(ast.Attribute(inner), _, keywords):
            return [*_chain_arguments(inner), *(keyword.value for keyword in keywords)]
    return []


def _row_table(parser: QueryParser, node: ast.expr) -> DatabaseTable | None:
    """Return the table of a local that holds a row, or None."""
    local = parser.locals.get(node.id) if isinstance(node, ast.Name) else None
    return parser.tables[local.table] if local is not None and local.kind == "row" else None


def _queried_table(parser: QueryParser, node: ast.expr) -> DatabaseTable | None:
    """Return the table of a query set, or None."""
    if not parser.is_queryset(node):
        return None
    while isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        node = node.func.value
    return parser.tables[node.attr] if isinstance(node, ast.Attribute) else None


def _parent_table(table: DatabaseTable, column: str) -> DatabaseTable | None:
    """Return the table that a column references, or None if it is not a foreign key."""
    key = as_foreign_key(table.columns[column]) if column in table.columns else None
    return None if key is None else key.table


def _column_name(table: DatabaseTable, name: str) -> str:
    """Return `post` for `post_id` if that is a foreign key, and otherwise `name`."""
    column = name.removesuffix("_id")
    return column if name not in table.columns and _parent_table(table, column) is not None else name
