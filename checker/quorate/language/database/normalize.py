"""The body of a method with each statement of the database on a line of its own, as `x = query` or `query`."""

from __future__ import annotations

import ast
from collections.abc import Container, Iterator
from typing import Any

from quorate.language.database.query_parser import IDS, LastingName, QueryReader, TableQuery
from quorate.language.declarations import Int
from quorate.language.transform.errors import StatementMistake
from quorate.language.transform.text_templates import expression, statements

APART = (ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp, ast.Lambda)
"""What is evaluated again and again, or never."""
PERHAPS = (ast.BoolOp, ast.IfExp)
"""What evaluates a part of itself only where another part says so."""
KINDS = {"rows": "rows", "first": "row", "get": "row", "create": "row", "exists": "flag"}
"""What the statements give that give no number."""


EACH_ROW = """
while any(ROWS[r_] is not None for r_ in self.TABLE_id):
    for r_ in self.TABLE_id:
        if ROWS[r_] is not None:
            NAME = ROWS[r_]
            ROWS[r_] = None
            break
    BODY
"""
EACH_TIME = """
NAME = -1
while NAME < LAST:
    NAME = NAME + 1
    BODY
"""


class Simplifier:
    """Takes statements out of larger expressions, and notes the names that their answers are given to."""

    def __init__(self, reader: QueryReader, asking: Container[str]) -> None:
        """`asking` are the names of other methods that ask the database."""
        self.reader, self.answers, self.asking = reader, 0, asking
        self.transactions = 0
        """How many transactions, or savepoints, one is in."""
        self.over: set[str] = set()
        """The rows that were read in a transaction that is over."""
        self.mistakes: list[StatementMistake] = []
        """What cannot be meant: one mistake does not hide the others."""

    def body(self, statements: list[ast.stmt]) -> list[ast.stmt]:
        """Statements that mean the same. The tree is changed in place."""
        found: list[ast.stmt] = []
        for statement in statements:
            try:
                found += self._statement(statement)
            except StatementMistake as mistake:
                self.mistakes.append(mistake)
        return found

    def _statement(self, node: ast.stmt) -> list[ast.stmt]:
        refuse = self.reader.mistake
        self._refuse_old_rows(node)
        match node:
            case ast.Expr(ast.Call(ast.Attribute(ast.Call() as inner, "update" | "delete" | "save") as method)) if (
                _last_word(inner) in ("first", "get") and (query := self.reader.query(inner)) is not None
            ):
                given, method.value = self.answer(inner, query)
                return [given, *self._statement(node)]
            case ast.Assign([ast.Name(name)], value) if self.reader.begins(value):
                self.reader.begin(name, value)
                return []
            case ast.Assign([ast.Name(name)], value) if (query := self.reader.query(value)) is not None:
                if query.does == "rows":
                    cure = f"write for job in {ast.unparse(value.args[0])}:"  # type: ignore[attr-defined]
                    raise refuse("Q706", "some rows have no name of their own", value, cure)
                before = self._asked_before(value)
                self._note(name, query, node)
                return [*before, node]
            case ast.Assign([ast.Name(name)], ast.Name(other)) if self._is_row(other):
                self._name(name, self.reader.locals[other], node)
                return [node]
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if (
                len(targets) == len(values) and next(self._queries(node), None) is not None
            ):
                pairs = zip(targets, values, strict=True)
                return self.body([ast.copy_location(ast.Assign([one], value), node) for one, value in pairs])
            case ast.Expr(value) if self.reader.query(value) is not None:
                return [*self._asked_before(value), node]
            case ast.While():
                before, node.test = self._taken_out(node.test)
                node.body = self.body(node.body)
                if before:
                    # the condition is asked for anew in each turn
                    stop = ast.copy_location(ast.If(ast.UnaryOp(ast.Not(), node.test), [ast.Break()], []), node)
                    node.test, node.body = ast.Constant(True), [*before, stop, *node.body]
                return [ast.fix_missing_locations(node)]
            case ast.If():
                before, node.test = self._taken_out(node.test)
                node.body, node.orelse = self.body(node.body), self.body(node.orelse)
                return [*before, node]
            case ast.With():
                if not all(_is_atomic(item.context_expr) for item in node.items):
                    cure = "write with self.db.atomic():, or take it away"
                    raise refuse("Q706", "this with is no transaction", node.items[0].context_expr, cure)
                self.transactions += 1
                node.body = self.body(node.body)
                self.transactions -= 1
                if not self.transactions:
                    self.over |= {name for name in _given(node) if self._is_row(name)}
                return [node]
            case ast.Try():
                if node.finalbody or node.orelse:
                    raise refuse("Q706", "this try has an else or a finally", node, "write what follows behind the try")
                node.body = self.body(node.body)
                for handler in node.handlers:
                    handler.body = self.body(handler.body)
                return [node]
            case ast.For(ast.Name(name), _) if self.reader.begins(node.iter):
                return self._each_row(name, node)
            case ast.For(ast.Name(name), ast.Call(ast.Name("range"), [ast.Constant(int(times))])) if (
                next(self._queries(node), None) is not None
            ):
                return self._each_time(name, times, node)
            case ast.For() | ast.Match() if (asked := next(self._queries(node), None)) is not None:
                what, cure = "a for loop", "write a while loop that asks for one row in each turn"
                if isinstance(node, ast.Match):
                    what, cure = "a match", "write if, elif and else"
                raise refuse("Q706", f"a statement stands in {what}", asked, cure)
            case ast.Return(ast.expr()):
                cure = "keep it in a variable of the model, as in self.answer[w] = ..."
                raise refuse("Q706", "nobody gets what a transaction returns", node, cure)
            case ast.Return() | ast.Raise() | ast.Pass() | ast.Break() | ast.Continue():
                return [node]
        hoisting = _Hoisting(self)
        changed: Any = hoisting.visit(node)
        return [*hoisting.before, changed]

    def _each_row(self, name: str, node: ast.For) -> list[ast.stmt]:
        """A loop over the rows of a query, which asks for all of them at once."""
        given, rows = self.all_rows(node.iter, name)
        table = self.reader.locals[ast.unparse(rows)].table
        self._name(name, LastingName("row", table), node)
        text = EACH_ROW.replace("TABLE", table).replace("NAME", name)
        loop = statements(text, node, {"ROWS": rows, "BODY": self.body(node.body)})
        return [given, *loop]

    def _each_time(self, name: str, times: int, node: ast.For) -> list[ast.stmt]:
        """A loop that goes round so many times."""
        self._name(name, LastingName("value", type=Int(-1, max(times, 1) - 1)), node)
        text = EACH_TIME.replace("NAME", name).replace("LAST", str(times - 1))
        return statements(text, node, {"BODY": self.body(node.body)})

    def _asked_before(self, query: ast.expr) -> list[ast.stmt]:
        """The statements in the arguments of another one."""
        hoisting = _Hoisting(self)
        hoisting.take_out_arguments(query)
        return hoisting.before

    def _taken_out(self, test: ast.expr) -> tuple[list[ast.stmt], ast.expr]:
        """The statements in a condition, and what is left of it. One row, or more, is true."""
        hoisting = _Hoisting(self)
        left: Any = hoisting.visit(test)
        return hoisting.before, self._truth(left)

    def _truth(self, test: ast.expr) -> ast.expr:
        match test:
            case ast.Name(name) if name in self.reader.locals:
                asked = {"row": " is not None", "number": " > 0"}.get(self.reader.locals[name].kind, "")
                return expression(f"{name}{asked}", test) if asked else test
            case ast.UnaryOp(ast.Not()):
                test.operand = self._truth(test.operand)
            case ast.BoolOp():
                test.values = [self._truth(one) for one in test.values]
        return test

    def _is_row(self, name: str) -> bool:
        return name in self.reader.locals and self.reader.locals[name].kind == "row"

    def _refuse_old_rows(self, node: ast.stmt) -> None:
        """Raises StatementMistake where a statement makes use of a row whose transaction is over. An id stays."""
        if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name):
            self.over.discard(node.targets[0].id)
        parts = [getattr(node, "test", None)] if hasattr(node, "body") else [node]
        for part in (one for whole in parts if whole is not None for one in ast.walk(whole)):
            match part:
                case ast.Attribute(ast.Name(name), attribute) if name in self.over and attribute not in IDS:
                    what = f"{name} was read in a transaction that is over, and may have changed since"
                    cure = f"take out what you need before it ends, as in {attribute} = {name}.{attribute}"
                    if attribute in ("save", "update", "delete"):
                        cure = "do it before the transaction ends, or read the row again"
                    raise self.reader.mistake("Q709", what, part, cure)

    def _note(self, name: str, query: TableQuery, node: ast.stmt) -> None:
        """Note what a name holds."""
        kind = KINDS.get(query.does, "number") if not query.on_conflict else "number"
        self._name(name, LastingName(kind, query.table), node)  # type: ignore[arg-type]

    def _name(self, name: str, found: LastingName, node: ast.stmt) -> None:
        if self.reader.locals.setdefault(name, found) != found:
            cure = "give the second one a name of its own"
            raise self.reader.mistake("Q706", f"{name} holds something else before", node, cure)

    def all_rows(self, node: ast.expr, name: str) -> tuple[ast.stmt, ast.expr]:
        """A statement that asks for all rows that an expression means, and the name for them. Each is called `name`."""
        call = expression("list(ROWS)", node, {"ROWS": node})
        query = self.reader.query(call)
        assert query is not None
        given, rows = self.answer(call, query)
        self.reader.members[ast.unparse(rows)] = name
        return given, rows

    def answer(self, call: ast.expr, query: TableQuery) -> tuple[ast.stmt, ast.expr]:
        """A statement that gives the answer of a query a name, and this name."""
        self.answers += 1
        name = f"answer{self.answers}_"
        given = ast.copy_location(ast.Assign([ast.Name(name, ast.Store())], call), call)
        self._note(name, query, given)
        return ast.fix_missing_locations(given), ast.copy_location(ast.Name(name, ast.Load()), call)

    def _queries(self, node: ast.AST) -> Iterator[ast.expr]:
        return (one for one in ast.walk(node) if isinstance(one, ast.Call) and self.reader.query(one) is not None)


def _last_word(node: ast.Call) -> str:
    return node.func.attr if isinstance(node.func, ast.Attribute) else ""


def _is_atomic(node: ast.expr) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "atomic"


def _given(node: ast.AST) -> set[str]:
    """The names that get a value in a statement."""
    return {one.id for one in ast.walk(node) if isinstance(one, ast.Name) and isinstance(one.ctx, ast.Store)}


class _Hoisting(ast.NodeTransformer):
    """Takes the queries out of an expression, in the order in which they are evaluated."""

    def __init__(self, simplifier: Simplifier) -> None:
        self.simplifier, self.before = simplifier, list[ast.stmt]()
        self.inside: list[ast.AST] = []

    def visit_BoolOp(self, node: ast.BoolOp) -> ast.AST:
        # the first part is asked for in any case
        self.inside.pop()
        first: Any = self.visit(node.values[0])
        self.inside.append(node)
        node.values = [first, *map(self.visit, node.values[1:])]  # type: ignore[list-item]
        return node

    def visit_comprehension(self, node: ast.comprehension) -> ast.AST:
        reader = self.simplifier.reader
        around = [one for one in self.inside if isinstance(one, APART)]
        is_once = len(around) == 1 and getattr(around[0], "generators", [None])[0] is node
        if is_once and isinstance(node.target, ast.Name) and reader.begins(node.iter):
            given, rows = self.simplifier.all_rows(node.iter, node.target.id)
            self.before.append(given)
            node.iter = expression("ROWS.values()", node.iter, {"ROWS": rows})
            node.ifs.insert(0, expression(f"{node.target.id} is not None", node.target))
        return self.generic_visit(node)

    def take_out_arguments(self, node: ast.expr) -> None:
        """Take the queries out of what another one is told."""
        while isinstance(node, ast.Call | ast.Attribute):
            if isinstance(node, ast.Call):
                for keyword in node.keywords:
                    keyword.value = self.visit(keyword.value)  # type: ignore[assignment]
            node = node.func if isinstance(node, ast.Call) else node.value

    def visit(self, node: ast.AST) -> ast.AST:
        reader = self.simplifier.reader
        match node:
            case ast.Subscript(ast.Attribute(ast.Name(), name)) if name in reader.tables:
                cure = f"write self.{name}.get(id=...), or self.{name}.filter(...).update(...)"
                raise reader.mistake("Q704", "this goes past the database", node, cure)
            case ast.Call(ast.Attribute(ast.Name(), name)) if name in self.simplifier.asking:
                cure = "write its statements here, or make it a transaction of its own"
                raise reader.mistake("Q706", f"{name} asks the database, and is cut into no steps", node, cure)
        query = reader.query(node) if isinstance(node, ast.Call) else None
        if query is None:
            self.inside.append(node)
            changed: ast.AST = super().visit(node)
            self.inside.pop()
            return changed
        assert isinstance(node, ast.Call)
        if any(isinstance(one, APART) for one in self.inside):
            cure = "write it on a line of its own before, and use its answer here"
            raise reader.mistake("Q707", "a statement stands inside a comprehension", node, cure)
        if any(isinstance(one, PERHAPS) for one in self.inside):
            cure = "write it on a line of its own, under an if where it is not always wanted"
            raise reader.mistake("Q707", "whether this statement is sent depends on what stands beside it", node, cure)
        self.take_out_arguments(node)
        given, answer = self.simplifier.answer(node, query)
        self.before.append(given)
        return answer
