"""Lowering of the tables and transactions of a model class to ordinary variables and actions."""

import ast
import contextlib
from collections.abc import Iterator
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError, Diagnostic
from quorate.extensions.database import labels, serializable
from quorate.extensions.database.clients import DatabaseClients
from quorate.extensions.database.declarations import Database, DatabaseTable, Postgres, Transaction
from quorate.extensions.database.foreign_keys import ForeignKeys
from quorate.extensions.database.frontend.helper_inlining import InlinedAttributes, overrides_inlined
from quorate.extensions.database.frontend.non_transactional_access import check_helper_calls, check_table_access
from quorate.extensions.database.frontend.row_saves import deleted_tables, expand_saves, tables_with_visible_sequence
from quorate.extensions.database.frontend.split_transaction import TransactionSplitter
from quorate.extensions.database.program_points import TransactionStep
from quorate.extensions.database.properties import lower_property_queries
from quorate.extensions.database.queries import ADVISORY_TABLE, WRITE_METHODS, TableQuery
from quorate.extensions.database.reference_checks import queue_variables
from quorate.extensions.database.shared_locks import LockUsage
from quorate.extensions.database.step_globals import STEP_GLOBALS
from quorate.extensions.database.steps import generate_steps
from quorate.extensions.database.transactions import DatabaseTraits, helper_methods
from quorate.extensions.database.unique_keys import UniqueIndexes
from quorate.extensions.database.variables import DatabaseVariables, declare, declare_committed_table
from quorate.language.actions import action
from quorate.language.declarations import Bool, Int, Record
from quorate.language.properties.base import Property
from quorate.language.reserved_names import error_at, load_error
from quorate.language.transform.errors import TransformError
from quorate.language.transform.generated_functions import compile_function
from quorate.language.transform.text_templates import parse_statements


def build_database(model: type) -> None:
    """Lower the tables and transactions of a class to variables and actions. Raises LoadError with all diagnostics."""
    schema = DeclaredDatabase(model)
    if not schema.needs_build:
        _lower_properties(model, schema.tables, [])
        return
    for name in getattr(model, "_made_steps", ()):
        # Hide inherited steps, because this class may override the methods they came from.
        setattr(model, name, None)
    if schema.transactions:
        _DatabaseBuilder(model, schema).build()
    elif schema.tables:
        # Any transactions on these tables are declared by a subclass.
        _save_table_declarations(model)
        for table in schema.tables.values():
            declare_committed_table(model, table)
        _check_and_lower(model, schema.tables, [])


def _save_table_declarations(model: type) -> None:
    """Save the table declarations for subclasses, before state variables replace them."""
    tables = {name: value for name, value in vars(model).items() if isinstance(value, DatabaseTable)}
    declare(model, "_database", tables)


def _check_and_lower(model: type, tables: dict[str, DatabaseTable], earlier: list[Diagnostic]) -> None:
    """Check a class's ordinary actions and lower the queries in its properties. Raise LoadError for any diagnostic."""
    _lower_properties(model, tables, [*earlier, *check_table_access(model, tables)])


def _lower_properties(model: type, tables: dict[str, DatabaseTable], earlier: list[Diagnostic]) -> None:
    diagnostics = [*earlier, *check_helper_calls(model, tables)]
    for name, prop in [(name, value) for name, value in vars(model).items() if isinstance(value, Property)]:
        try:
            declare(model, name, lower_property_queries(model, prop, tables))
        except TransformError as error:
            diagnostics.append(error.diagnostic)
    if diagnostics:
        raise load_error(model, diagnostics)


class DeclaredDatabase:
    """The database declarations of a class and its bases. A method that overrides a transaction is a transaction."""

    def __init__(self, model: type) -> None:
        self.db: Database = Postgres()
        self.tables: dict[str, DatabaseTable] = {}
        self.transactions: dict[str, Transaction] = {}
        # True if the class itself, rather than only its bases, has a database declaration.
        self.needs_build = False
        for base in reversed(model.__mro__):
            for name, value in {**vars(base), **vars(base).get("_database", {})}.items():
                is_declaration = self._register(name, value)
                self.needs_build |= is_declaration and base is model

        # Bases that were built separately do not know each other's transactions.
        builds = [base for base in model.__mro__ if "_made_steps" in vars(base)]
        self.needs_build |= any(not issubclass(builds[0], base) for base in builds)
        if hasattr(model, "_inlined") and not self.needs_build:
            self.needs_build = overrides_inlined(model, self.tables)
        if self.db.advisory is not None:
            locks = DatabaseTable(Record(there=Bool()), self.db.advisory, ..., ())
            locks.name = ADVISORY_TABLE
            self.tables[ADVISORY_TABLE] = locks

    def _register(self, name: str, value: Any) -> bool:
        """Record a class attribute if it is a database declaration, and return whether it is."""
        if isinstance(value, Database):
            self.db = value
        elif isinstance(value, DatabaseTable):
            self.tables[name] = value
        elif isinstance(value, Transaction):
            self.transactions[name] = value
        elif isinstance(value, FunctionType) and name in self.transactions:
            self.transactions[name] = self.transactions[name].overridden_by(value)
        else:
            return False
        return True


class _DatabaseBuilder:
    """A builder that adds the database variables, helper methods and step actions to one model class."""

    def __init__(self, model: type, schema: DeclaredDatabase) -> None:
        self.model, self.schema = model, schema
        self.first_method = next(iter(schema.transactions.values())).body
        self.clients = DatabaseClients(model, schema.transactions)

    def build(self) -> None:
        _save_table_declarations(self.model)
        steps = self._split_transactions()
        splitters = list(dict.fromkeys(splitter for splitter, _ in steps))
        locks = LockUsage()
        while (needed := _lock_usage(splitters)) != locks:
            locks = needed
            # Every statement must respect these locks, including those of the methods that do not take them.
            for splitter in splitters:
                splitter.locks = locks
                splitter.points.clear()
            steps = [(splitter, step) for splitter in splitters for step in generate_steps(splitter)]
        levels = [splitter.isolation for splitter in splitters]
        traits = DatabaseTraits(
            has_snapshots=any(level.has_snapshot for level in levels),
            savepoints=range(
                0 if any(splitter.needs_undo for splitter in splitters) else 1,
                max(splitter.max_savepoint_depth for splitter in splitters) + 1,
            ),
            is_serializable=any(level.is_serializable for level in levels),
            key_columns=serializable.key_columns(_serializable_queries(splitters)),
            has_one_writer=any(level.has_one_writer for level in levels),
            locks_scans=any(level.locks_scans for level in levels),
            locks=locks,
            waits_for_several=any(splitter.waits_for_several for splitter in splitters),
            sequences=splitters[0].sequences,
        )
        references = ForeignKeys(self.schema.tables, self.schema.db)
        variables = DatabaseVariables(self.model, self.clients.type, references, traits)
        variables.declare_clients(point.label for splitter in splitters for point in splitter.points.values())
        if self.schema.db.lost_commits != 0:
            # `+ 0` turns a parameter into a derived expression, so that it does not get a second name.
            declare(self.model, "_may_be_lost", self.schema.db.lost_commits + 0)
            declare(self.model, "_lost", Int(0, self.schema.db.lost_commits, init=0, hidden=True))
        for table in self.schema.tables.values():
            variables.declare_table(table)
        for name, value in queue_variables(references, self.clients.type, self.schema.tables, traits.savepoints):
            declare(self.model, name, value)
        for name, value in UniqueIndexes(self.schema.tables, locks, traits.savepoints).declarations(self.clients.type):
            declare(self.model, name, value)
        if traits.is_serializable:
            for name, value in serializable.declarations(self.clients.type, self.schema.tables, traits.key_columns):
                declare(self.model, name, value)
        for splitter in splitters:
            for name, local in splitter.locals.items():
                variables.declare_local(f"_{splitter.name}_{name}", local)
        for helper in helper_methods(self.schema.tables, references, traits, _first_line_node(self.first_method)):
            declare(self.model, helper.name, compile_function(helper, self.first_method, STEP_GLOBALS))
        for splitter, step in steps:
            self._add_action(splitter, step)
        declare(self.model, "_step_labels", labels.label_steps(steps))
        declare(self.model, "_variable_labels", labels.label_variables(splitters))
        declare(self.model, "_type_labels", labels.label_types(self.schema.tables))
        declare(self.model, "_local_sources", {each.name: each.normalizer.results.sources for each in splitters})
        inlined = {name: value for splitter in splitters for name, value in splitter.scope.inlined.items()}
        declare(self.model, "_inlined", InlinedAttributes(inlined))
        declare(self.model, "_plan_dependent_steps", {step.name for _, step in steps if step.is_plan_dependent})
        declare(self.model, "_made_steps", {step.name: (splitter.name, splitter.client) for splitter, step in steps})

    def _split_transactions(self) -> list[tuple[TransactionSplitter, TransactionStep]]:
        """Return the steps of all transactions. Raises LoadError with all diagnostics."""
        splitters, diagnostics = list[TransactionSplitter](), list[Diagnostic]()
        for name, method in self.schema.transactions.items():
            with self._collecting(diagnostics, name):
                splitter = TransactionSplitter(
                    self.model, name, method, self.schema.tables, self.schema.db, self.clients
                )
                diagnostics += [problem.diagnostic for problem in splitter.normalizer.errors]
                splitters += [] if splitter.normalizer.errors else [splitter]
        steps, deleted = [], {table for splitter in splitters for table in deleted_tables(splitter)}
        sequences = tables_with_visible_sequence(splitters)
        for splitter in splitters:
            splitter.sequences = sequences
            with self._collecting(diagnostics, splitter.name):
                expand_saves(splitter, deleted)
                steps += [(splitter, step) for step in generate_steps(splitter)]
        _check_and_lower(self.model, self.schema.tables, diagnostics)
        return steps

    @contextlib.contextmanager
    def _collecting(self, diagnostics: list[Diagnostic], method: str) -> Iterator[None]:
        """Append the error in a method to `diagnostics`, so that it does not hide those of other methods."""
        try:
            yield
        except TransformError as problem:
            diagnostics.append(problem.diagnostic)
        except DeclarationError as error:
            # The isolation level belongs to a different database system.
            raise error_at(self.model, error.code, str(error), method, error.hint or "") from None

    def _add_action(self, splitter: TransactionSplitter, step: TransactionStep) -> None:
        types = {**splitter.method.arguments, "done": Bool()}
        arguments = {name: types[name] for name in (splitter.client, *step.arguments)} | {**step.choices}
        parameters, names = ", ".join([splitter.self_name, *arguments]), splitter.parser.constants
        body = _compile_method(step.name, parameters, step.body, step.node, names, splitter.method.body)
        fair = None if step.is_plan_dependent else splitter.method.fair
        decorator = action(fair=fair, fair_per=(splitter.client,) if fair else (), **arguments)
        declare(self.model, step.name, decorator(body))


def _lock_usage(splitters: list[TransactionSplitter]) -> LockUsage:
    """Return the optional PostgreSQL locks that the methods take. InnoDB always has shared locks, and SQLite never."""
    if any(splitter.isolation.has_one_writer for splitter in splitters):
        return LockUsage()
    has_several_holders = any(splitter.waits_for_several for splitter in splitters)
    if any(splitter.isolation.locks_scans for splitter in splitters):
        return LockUsage(has_several_holders=has_several_holders)
    points = [point for splitter in splitters for point in splitter.points.values()]
    queries = [(point.op, point.block.transaction) for point in points if isinstance(point.op, TableQuery)]
    usage = LockUsage.of([query for query, _ in queries], splitters[0].tables)
    written = frozenset(query.table for query, block in queries if block is None and query.op in WRITE_METHODS)
    return replace(usage, has_several_holders=has_several_holders, autocommitted_tables=written)


def _serializable_queries(splitters: list[TransactionSplitter]) -> list[TableQuery]:
    points = (
        point for splitter in splitters if splitter.isolation.is_serializable for point in splitter.points.values()
    )
    return [point.op for point in points if isinstance(point.op, TableQuery)]


def _compile_method(
    name: str, parameters: str, body: list[ast.stmt], origin: ast.AST, names: dict[str, Any], original: FunctionType
) -> FunctionType:
    [tree] = parse_statements(f"def {name}({parameters}): pass", origin)
    assert isinstance(tree, ast.FunctionDef)
    tree.body = body
    return compile_function(tree, original, STEP_GLOBALS | names)


def _first_line_node(function: FunctionType) -> ast.stmt:
    """Return a dummy statement positioned at the first line of a function."""
    line = function.__code__.co_firstlineno
    return ast.Pass(lineno=line, col_offset=0, end_lineno=line, end_col_offset=1)
