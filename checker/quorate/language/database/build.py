"""A class with a database as an ordinary model: its tables, and the steps of its transactions."""

from __future__ import annotations

import ast
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError, Diagnostic, LoadError
from quorate.language.actions import action, require, within
from quorate.language.database.clients import Clients
from quorate.language.database.declarations import Database, DatabaseTable, Postgres, Transaction
from quorate.language.database.foreign_keys import References
from quorate.language.database.non_transactional_access import statements_outside
from quorate.language.database.program_points import CutStep
from quorate.language.database.properties import with_queries
from quorate.language.database.query_parser import ADVISORY
from quorate.language.database.split_transaction import MethodCutter
from quorate.language.database.steps import steps_of
from quorate.language.database.transactions import DatabaseTraits, helpers
from quorate.language.database.variables import DatabaseVariables, put, put_table
from quorate.language.declarations import Bool, Int, Record
from quorate.language.display_hints import in_sql, title
from quorate.language.properties.base import Property
from quorate.language.reserved_names import refused
from quorate.language.transform.errors import StatementMistake
from quorate.language.transform.generated_functions import made_function
from quorate.language.transform.text_templates import statements

NAMES = {"require_": require, "within_": within, "title_": title, "in_sql_": in_sql}
"""What the steps call, under names that no author's text has."""


def build_database(model: type) -> None:
    """Give a class the variables and actions that its tables and transactions mean. Raises LoadError with all that
    cannot be meant."""
    found = DeclaredDatabase(model)
    if not found.is_new:
        return
    for name in getattr(model, "_made_steps", ()):
        # the steps of a base class, whose methods may be others here
        setattr(model, name, None)
    if found.transactions:
        _DatabaseBuilder(model, found).build()
    elif found.tables:
        # somebody else's transactions: those of a subclass, or none
        _keep_tables(model)
        for table in found.tables.values():
            put_table(model, table)
        _raise_all(model, [*statements_outside(model, found.tables), *_answer_properties(model, found.tables)])


def _keep_tables(model: type) -> None:
    """Keep what a class body says of its tables for subclasses."""
    put(model, "_database", {name: value for name, value in vars(model).items() if isinstance(value, DatabaseTable)})


def _answer_properties(model: type, tables: dict[str, DatabaseTable]) -> list[Diagnostic]:
    """Answer the queries in the properties of a class body; what cannot be meant in them."""
    mistakes = []
    for name, prop in [(name, one) for name, one in vars(model).items() if isinstance(one, Property)]:
        try:
            put(model, name, with_queries(prop, tables))
        except StatementMistake as mistake:
            mistakes.append(mistake.diagnostic)
    return mistakes


def _raise_all(model: type, mistakes: list[Diagnostic]) -> None:
    if mistakes:
        found = tuple(dict.fromkeys(mistakes))
        raise LoadError(f"{model.__name__} has {len(found)} mistake{'s' * (len(found) > 1)}", diagnostics=found)


class DeclaredDatabase:
    """What a class and its bases say of their database. A plain method that overrides a transaction is one."""

    def __init__(self, model: type) -> None:
        self.db: Database = Postgres()
        self.tables: dict[str, DatabaseTable] = {}
        self.transactions: dict[str, Transaction] = {}
        # whether the class itself says anything that its bases do not
        self.is_new = False
        for base in reversed(model.__mro__):
            for name, value in {**vars(base), **vars(base).get("_database", {})}.items():
                is_said = self._note(name, value)
                self.is_new |= is_said and base is model

        if self.db.advisory is not None:
            locks = DatabaseTable(Record(there=Bool()), self.db.advisory, ..., ())
            locks.name = ADVISORY
            self.tables[ADVISORY] = locks

    def _note(self, name: str, value: Any) -> bool:
        """Note an attribute; True if it says something of the database."""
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
    """Builds the parts of one class."""

    def __init__(self, model: type, found: DeclaredDatabase) -> None:
        self.model, self.found = model, found
        self.like = next(iter(found.transactions.values())).body
        self.clients = Clients(model, found.transactions)

    def build(self) -> None:
        """Put all parts into the class."""
        _keep_tables(self.model)
        steps = self._steps()
        cutters = list(dict.fromkeys(cutter for cutter, _ in steps))
        levels = [cutter.isolation for cutter in cutters]
        traits = DatabaseTraits(
            has_snapshots=any(level.has_snapshot for level in levels),
            saves=range(
                0 if any(cutter.takes_back for cutter in cutters) else 1,
                max(cutter.savepoints for cutter in cutters) + 1,
            ),
            is_serializable=any(level.is_serializable for level in levels),
            has_one_writer=any(level.has_one_writer for level in levels),
            locks_looked_at=any(level.locks_looked_at for level in levels),
        )
        references = References(self.found.tables)
        variables = DatabaseVariables(self.model, self.clients.type, references, traits)
        variables.clients(place.label for cutter in cutters for place in cutter.places.values())
        if self.found.db.lost_commits != 0:
            # of a parameter a number that follows it, and no second name for it
            put(self.model, "_may_be_lost", self.found.db.lost_commits + 0)
            put(self.model, "_lost", Int(0, self.found.db.lost_commits, init=0, hidden=True))
        for table in self.found.tables.values():
            variables.table(table)
        for cutter in cutters:
            for name, local in cutter.locals.items():
                variables.name(f"_{cutter.name}_{name}", local)
        for name, parameters, text in helpers(self.found.tables, references, traits):
            where = _place(self.like)
            body = statements(text, where)
            put(self.model, name, self._function(name, f"self, {parameters}", body, where, {}, self.like))
        for cutter, step in steps:
            self._put_step(cutter, step)
        put(self.model, "_made_steps", {step.name: (cutter.name, cutter.client) for cutter, step in steps})

    def _steps(self) -> list[tuple[MethodCutter, CutStep]]:
        """The steps of all transactions. Raises LoadError with all that cannot be meant."""
        steps, mistakes = [], list[Diagnostic]()
        for name, method in self.found.transactions.items():
            try:
                cutter = MethodCutter(self.model, name, method, self.found.tables, self.found.db, self.clients)
                mistakes += [mistake.diagnostic for mistake in cutter.simplifier.mistakes]
                steps += [(cutter, step) for step in steps_of(cutter)] if not cutter.simplifier.mistakes else []
            except StatementMistake as mistake:
                mistakes.append(mistake.diagnostic)
            except DeclarationError as error:
                # another database system has that level
                raise refused(self.model, error.code, str(error), name, error.hint or "") from None
        mistakes += statements_outside(self.model, self.found.tables)
        _raise_all(self.model, mistakes + _answer_properties(self.model, self.found.tables))
        return steps

    def _put_step(self, cutter: MethodCutter, step: CutStep) -> None:
        """A step as an action."""
        types = {**cutter.method.arguments, "done": Bool()}
        arguments = {name: types[name] for name in (cutter.client, *step.arguments)}
        parameters, names = ", ".join([cutter.me, *arguments]), cutter.reader.constants
        body = self._function(step.name, parameters, step.body, step.node, names, cutter.method.body)
        fair = cutter.method.fair
        put(self.model, step.name, action(fair=fair, fair_per=(cutter.client,) if fair else (), **arguments)(body))

    def _function(
        self,
        name: str,
        parameters: str,
        body: list[ast.stmt],
        where: ast.AST,
        names: dict[str, Any],
        like: FunctionType,
    ) -> FunctionType:
        [tree] = statements(f"def {name}({parameters}): pass", where)
        assert isinstance(tree, ast.FunctionDef)
        tree.body = body
        return made_function(tree, like, NAMES | names)


def _place(function: FunctionType) -> ast.stmt:
    """The first line of a function."""
    line = function.__code__.co_firstlineno
    return ast.Pass(lineno=line, col_offset=0, end_lineno=line, end_col_offset=1)
