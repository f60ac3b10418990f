"""PostgreSQL's serializable snapshot isolation (SSI), for every query plan at once.

SSI aborts a transaction when it finds a dangerous structure: two consecutive rw-conflicts T1 → T2 → T3 in which T3
commits first (Cahill, Röhm and Fekete, 2008; Ports and Grittner, 2012). It aborts the pivot T2, or T1 if T2 has
committed. The conflicts that the server finds depend on the plan, which may lock rows, index pages or whole tables.

* An abort is *certain* if the conflicts that every plan finds form such a structure. These are writes that change the
  result of a query, so every committed history is serializable.
* An abort is *possible*, as a separate action without fairness, once an overlapping serializable transaction that wrote
  has committed (`_may_abort`). Every structure contains such a transaction.

A *key* is a row's id with its values in the columns that serializable queries test. A predicate is stored as the set of
keys that satisfy it, whether or not such rows exist, which covers phantoms. Each open transaction has, per table:

* `read`: the keys that its queries have covered;
* `missed`: the keys written since its snapshot, each with the epoch of the first such commit;
* `risky`: those first written by a transaction with a conflict to an earlier commit, so that reading one is fatal;
* `watched`: the keys that committed transactions have read, each with the epoch of the last such transaction.

A transaction's *epoch* counts the commits that have added to its `missed` keys. It decides whether T3 committed first.
"""

import ast
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from quorate.data.errors import ParameterError, join_names
from quorate.extensions.database import serializable_templates as templates
from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.queries import ADVISORY_TABLE, WRITE_METHODS, TableQuery
from quorate.language.collections import Map, Set
from quorate.language.declarations import MAX_SIZE, Declaration, Int, Record, Resolver
from quorate.language.transform.substitution import substitute
from quorate.language.transform.templates import Template, TemplateScope
from quorate.language.transform.text_templates import parse_expr
from quorate.language.types import Type

WITNESS = "witness_"
"""The step argument that chooses the matching row at which EXISTS stops."""

KeyColumns = Mapping[str, tuple[str, ...]]
"""For each table that serializable statements read, the columns that their conditions test."""


def key_columns(queries: Iterable[TableQuery]) -> KeyColumns:
    """Return the key columns for the given serializable statements."""
    columns: dict[str, set[str]] = {}
    for query in filter(_reads_table, queries):
        for node in ast.walk(query.where or ast.Constant(True)):
            tested = columns.setdefault(query.table, set())
            match node:
                case ast.Attribute(ast.Name("row_"), column):
                    tested.add(column)
    return {table: tuple(sorted(tested)) for table, tested in columns.items()}


def _reads_table(query: TableQuery) -> bool:
    return query.op != "create" and query.table != ADVISORY_TABLE


class _Key(Record):
    """The key type of a table."""

    table = ""

    def resolve(self, resolver: Resolver) -> Type:
        key = super().resolve(resolver)
        if key.cardinality > MAX_SIZE:
            message = (
                f"serializable queries on {self.table} test {join_names(list(self.fields))}, which have "
                f"{key.cardinality} combinations of values: at most {MAX_SIZE} are allowed"
            )
            raise ParameterError(message, hint="give these columns smaller types")
        return key


class _Epoch(Declaration):
    """The type of epochs. Each epoch adds a missed key, so there are at most as many epochs as keys."""

    def __init__(self, keys: Iterable[_Key]) -> None:
        super().__init__()
        self._keys = tuple(keys)

    def resolve(self, resolver: Resolver) -> Type:
        return Int(0, max(1, sum(key.resolve(resolver).cardinality for key in self._keys))).resolve(resolver)


def declarations(
    client: Declaration, tables: Mapping[str, DatabaseTable], columns: KeyColumns
) -> Iterator[tuple[str, Declaration]]:
    """Yield the names and declarations of the key types and state variables."""
    server: dict[str, Any] = {"durable": True, "hidden": True}
    keys: dict[str, _Key] = {}
    for name, tested in columns.items():
        fields: dict[str, Any] = {column: tables[name].columns[column] for column in tested}
        keys[name] = _Key(id=tables[name].id, **fields)
        keys[name].table = name
        yield f"_{name}_key", keys[name]
    epoch = _Epoch(keys.values())
    for name in ("_serializable", "_wrote", "_may_abort", "_doomed"):
        yield name, Set(client, init=set(), **server)
    yield "_epoch", Map(client, epoch, init=0, **server)
    yield "_epoch_at_begin", Map(client, Map(client, epoch), init=0, **server)
    for name, key in keys.items():
        for suffix in ("read", "risky"):
            yield f"_{name}_{suffix}", Map(client, Set(key), init=set(), **server)
        for suffix in ("missed", "watched"):
            yield f"_{name}_{suffix}", Map(client, Map(key, epoch), init=0, **server)


class ConflictTracking:
    """The generator of the helper methods, and of the code that runs when a transaction ends."""

    def __init__(self, origin: ast.AST, tables: Iterable[str], columns: KeyColumns) -> None:
        self.origin, self.scope, self.tables, self.columns = origin, TemplateScope(origin), tuple(tables), columns

    def methods(self) -> Iterator[ast.FunctionDef]:
        """Yield the helper methods."""
        scope = self.scope
        for table, tested in self.columns.items():
            fields = {column: parse_expr(f"row.{column}", self.origin) for column in tested}
            yield scope.function(templates.define_key_of, TABLE=table, FIELDS=fields)
        yield scope.function(templates.define_begin)
        writes = [node for table in self.tables for node in scope.statements(templates.has_writes, TABLE=table)]
        yield scope.function(templates.define_has_writes, TABLES=writes)
        yield scope.function(templates.define_first_conflict, TABLES=self._per_table(templates.first_conflict))
        yield scope.function(templates.define_overwrites, TABLES=self._per_table(templates.overwrites))
        yield scope.function(templates.define_must_abort, TABLES=self._per_table(templates.overwrites_committed))

    def before_commit(self) -> list[ast.stmt]:
        """Emit the code that runs before a COMMIT installs its writes."""
        writes: list[ast.stmt] = []
        for name in self.columns:
            table = self.scope.bind(TABLE=name)
            before, after = (
                table.statements(templates.publish_key, ROW=parse_expr(row, self.origin))
                for row in (f"self.{name}[r]", f"self._{name}_new[r].row")
            )
            writes += table.statements(templates.publish_writes, BEFORE=before, AFTER=after)
        reads = self._per_table(templates.publish_reads)
        return self.scope.statements(templates.publish, WRITES=writes, READS=reads)

    def end_transaction(self) -> list[ast.stmt]:
        """Emit the cleanup that follows both COMMIT and ROLLBACK."""
        return self.scope.statements(templates.end, TABLES=self._per_table(templates.clear_keys))

    def _per_table(self, code: Template) -> list[ast.stmt]:
        return [node for table in self.columns for node in self.scope.statements(code, TABLE=table)]


class StatementTracking:
    """The generator of the code that records a statement's reads and writes.

    `scope` binds W, TABLE and SERIALIZE. `where` is the statement's condition, and `result` the variable that receives
    its result, if any.
    """

    def __init__(self, scope: TemplateScope, query: TableQuery, where: ast.expr, result: ast.expr | None) -> None:
        self.scope, self.query, self.where, self.result = scope, query, where, result
        self.needs_witness = query.op == "exists" and query.is_read_only and not _selects_by_id(where)

    def at_start(self) -> list[ast.stmt]:
        """Emit the code that runs when the statement starts."""
        return self.scope.statements(templates.begin_statement) + self.note_write()

    def note_write(self) -> list[ast.stmt]:
        """Emit the code that marks the transaction as a writer if the statement may write a row."""
        if self.query.op not in WRITE_METHODS:
            return []
        writes = ast.Constant(True) if self.query.op == "create" else self._any_match()
        return self.scope.statements(templates.note_write, WRITES=writes)

    def after_scan(self) -> list[ast.stmt]:
        """Emit the code that records the keys read. A statement that fails earlier may not have read any."""
        if not _reads_table(self.query):
            return []
        scope, code = self.scope, list[ast.stmt]()
        covers = self._condition_on(ast.Name("key_", ast.Load()))
        if self.needs_witness:
            code += scope.statements(templates.choose_witness, ANY_MATCH=self._any_match(), MATCHES=self._matches())
            covers = scope.expression(templates.covered_by_exists, CONDITION=covers)
        has_limit = self.query.op in ("first", "get", "exists") and not self.needs_witness
        find_first = scope.statements(templates.find_first_missed, COVERS=covers)
        for prepare, action in ((find_first, templates.check_key), ([], templates.record_key)):
            body = scope.statements(action)
            if has_limit and not _selects_by_id(self.where):
                code += scope.statements(
                    templates.for_each_key_until, COVERS=covers, IS_LAST=self._is_last(), PREPARE=prepare, BODY=body
                )
            else:
                code += scope.statements(templates.for_each_key, COVERS=covers, PREPARE=prepare, BODY=body)
        return code

    def _is_last(self) -> ast.expr:
        if self.query.lock == "skip" and self.query.op != "exists" and self.result is not None:
            return self.scope.expression(templates.is_result, RESULT=self.result)
        return self._matches()

    def _any_match(self) -> ast.expr:
        return self.scope.expression(templates.any_match, MATCHES=self._matches())

    def _matches(self) -> ast.expr:
        row = self.scope.expression(templates.visible_row)
        return self.scope.expression(templates.matches, ROW=row, CONDITION=self._condition_on(row))

    def _condition_on(self, row: ast.expr) -> ast.expr:
        condition: ast.expr = substitute([self.where], {"row_": row}, is_template=False)[0]
        return condition


def _selects_by_id(where: ast.expr) -> bool:
    match where:
        case ast.BoolOp(ast.And(), conjuncts):
            return any(map(_selects_by_id, conjuncts))
        case ast.Compare(ast.Name("r_"), [ast.Eq()], _):
            return True
    return False
