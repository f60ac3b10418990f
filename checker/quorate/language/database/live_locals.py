"""The names of a method: those that outlive a statement are variables of the model while it stands between two."""

from __future__ import annotations

import ast
import copy
from collections.abc import Container
from types import FunctionType
from typing import Any

from quorate.data.errors import LoadError
from quorate.language.database.clients import Clients
from quorate.language.database.declarations import Database, DatabaseTable, Transaction
from quorate.language.database.foreign_keys import References
from quorate.language.database.local_type_inference import KindFinder
from quorate.language.database.normalize import Simplifier
from quorate.language.database.query_parser import CHOOSES, READS, WRITES, LastingName, QueryReader
from quorate.language.source.parse_cache import tree_in_text
from quorate.language.transform.text_templates import Part, expression, statements


class LearntLocal(Exception):  # noqa: N818 - the method is cut anew
    """One more name outlives a statement."""


class TransactionMethod:
    """A method with statements: its text, its names, and what is written for it."""

    def __init__(
        self,
        owner: type,
        name: str,
        method: Transaction,
        tables: dict[str, DatabaseTable],
        db: Database,
        clients: Clients,
    ) -> None:
        """Raises StatementMistake for other arguments than the decorator names."""
        self.name, self.method, self.tables = name, method, tables
        self.references = References(tables)
        level = db.level(method.isolation or db.isolation)
        self.isolation, self.begins = db.levels[level], db.begins.replace("LEVEL", level)
        self.loses_commits = db.lost_commits != 0
        body: FunctionType = method.body
        code = body.__code__
        self.path = code.co_filename
        found = tree_in_text(body)
        if found is None:
            cure = "write it in a .py file or a notebook"
            raise LoadError(f"the source of {name} cannot be found in {self.path}", hint=cure)
        self.tree = copy.deepcopy(found)
        self.me, *parameters = [argument.arg for argument in self.tree.args.args] or ["self"]
        self.client = next(iter(method.arguments))
        self.extra = others = tuple(name for name in parameters if name != self.client)
        self.names: dict[str, Part] = {"self": ast.Name(self.me, ast.Load())}
        self.clients = clients
        whose = clients.called(self.client, method.arguments[self.client])
        self.names["W"] = expression(whose, self.tree, self.names)
        self.reader = QueryReader(self.path, tables, {})
        self._check_arguments(parameters)
        for argument in others:
            self.reader.locals[argument] = LastingName("value", type=method.arguments[argument])
        self.kinds = KindFinder(self.reader, owner, body)
        self.simplifier = Simplifier(self.reader, _asking(owner, tables))
        docstring = ast.get_docstring(self.tree) is not None
        self.body = self.simplifier.body(self.tree.body[docstring:])

    def _check_arguments(self, parameters: list[str]) -> None:
        """Each argument of the method has a type, and each type an argument."""
        arguments = self.method.arguments
        for name in arguments:
            if name not in parameters:
                cure = f"write def {self.name}(self, {', '.join(arguments)})"
                raise self.reader.mistake("Q602", f"{self.name} takes no {name}", self.tree, cure)
        for name in parameters:
            if name not in arguments:
                what = f"the argument {name} of {self.name} has no type"
                raise self.reader.mistake("Q601", what, self.tree, f"write @transaction(..., {name}=T)")

    @property
    def locals(self) -> dict[str, LastingName]:
        """The names that outlive a statement."""
        return self.reader.locals

    def forget(self, needed: set[str]) -> list[ast.stmt]:
        """Names that nothing reads any more are forgotten: that keeps the states few."""
        gone = [name for name in self.locals if name not in needed]
        return [one for name in gone for one in self.text(f"{self.variable(name)} = {self.nothing(name)}", self.tree)]

    def nothing(self, name: str) -> str:
        """What a name holds before it is given anything."""
        local = self.locals[name]
        # some rows are a map: None for each id
        return f"{{r_: None for r_ in self.{local.table}_id}}" if local.kind == "rows" else repr(local.nothing)

    def variable(self, name: str) -> str:
        """The variable that a name has become, as text."""
        return f"self._{self.name}_{name}[W]"

    def learn(self, node: ast.stmt) -> None:
        """Note the types that a statement says."""
        if isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Name):
            kind = self.kinds.annotated(node.annotation)
            if kind is not None and node.target.id not in self.locals:
                self.locals[node.target.id] = LastingName("value", type=kind)
                raise LearntLocal

    def keep(self, name: str) -> None:
        """Keep a plain name of the method, if it is one. Raises StatementMistake if its type is not plain."""
        given = [
            one for one in ast.walk(ast.Module(self.body, [])) if isinstance(one, ast.Assign) and _gives(one, name)
        ]
        if not given:
            return
        kind = self.kinds.together([one.value for one in given])
        if kind is None:
            cure = f"write {name}: Int(0, 9) = ..., or another type that it has"
            raise self.reader.mistake(
                "Q706", f"what {name} may be after the next statement is not plain", given[0], cure
            )
        self.locals[name] = LastingName("value", type=kind)
        raise LearntLocal

    def lasting(self, node: Any) -> Any:
        """The author's Python, with the names that outlive a statement in the state."""
        return _Lasting(self).visit(copy.deepcopy(node))

    def told(self, node: ast.stmt) -> list[ast.stmt]:
        """Python that others notice, in a step of its own: it is called by what it does."""

        def say(said: ast.AST) -> list[ast.stmt]:
            text = ast.unparse(said).replace(f"{self.me}.", "").partition("\n")[0]
            return self.text(f"title_(self, {f'{text};'!r})", node)

        if isinstance(node, ast.If):
            ways = [[one for inner in way for one in self.told(inner)] for way in (node.body, node.orelse)]
            otherwise = ways[1] or say(ast.UnaryOp(ast.Not(), node.test))
            return [ast.copy_location(ast.If(node.test, ways[0], otherwise), node)]
        return [*say(node), node]

    def text(self, text: str, where: Any, **parts: Part) -> list[ast.stmt]:
        """Statements that Quorate writes: W is the client."""
        return statements(self.clients.told(text), where, self.names | parts)


class _Lasting(ast.NodeTransformer):
    """Puts the variables of the state in the place of names that outlive a statement."""

    def __init__(self, cutter: TransactionMethod) -> None:
        self.cutter = cutter

    def visit_Name(self, node: ast.Name) -> ast.expr:
        if node.id not in self.cutter.locals:
            return node
        text = self.cutter.variable(node.id)
        found = expression(text, node, self.cutter.names)
        assert isinstance(found, ast.Subscript)
        found.ctx = node.ctx
        return found

    def visit_Compare(self, node: ast.Compare) -> Any:
        if (column := self._column(node.left)) is not None:
            node.comparators = [self.cutter.reader.value(*column, one) for one in node.comparators]
        return self.generic_visit(node)

    def visit_Assign(self, node: ast.Assign) -> Any:
        if (column := self._column(node.targets[0])) is not None:
            node.value = self.cutter.reader.value(*column, node.value)
        return self.generic_visit(node)

    def _column(self, node: ast.expr) -> tuple[DatabaseTable, str] | None:
        """The column that is meant by an attribute of a row."""
        match node:
            case ast.Attribute(ast.Name(name), column) if name in self.cutter.locals:
                table = self.cutter.tables.get(self.cutter.locals[name].table)
                return None if table is None else (table, column)
        return None

    def visit_AnnAssign(self, node: ast.AnnAssign) -> Any:
        if node.value is None:
            return ast.copy_location(ast.Pass(), node)
        return self.visit(ast.copy_location(ast.Assign([node.target], node.value), node))


def _asking(owner: type, tables: Container[str]) -> set[str]:
    """The names of plain methods that ask the database."""
    found = set()
    for name, method in ((name, one) for base in owner.__mro__ for name, one in vars(base).items()):
        names = method.__code__.co_names if isinstance(method, FunctionType) else ()
        if any(one in tables for one in names) and not {*CHOOSES, *READS, *WRITES}.isdisjoint(names):
            found.add(name)
    return found


def _gives(node: ast.Assign, name: str) -> bool:
    return any(isinstance(target, ast.Name) and target.id == name for target in node.targets)
