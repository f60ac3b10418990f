"""Normalization of a transaction body so that every query is a statement of its own: `x = query` or `query`."""

import ast
import copy
from collections.abc import Iterator
from typing import Any

from quorate.extensions.database.frontend import templates
from quorate.extensions.database.frontend.django_shorthands import (
    ShorthandRewriter,
    expand_get_or_create,
    reject_cached_rows,
    reject_column_assignment,
)
from quorate.extensions.database.frontend.helper_inlining import QueryHelperInliner
from quorate.extensions.database.frontend.query_hoisting import QueryHoister
from quorate.extensions.database.frontend.query_parser import QueryParser
from quorate.extensions.database.frontend.query_results import QueryResults
from quorate.extensions.database.queries import LiveLocal, TableQuery
from quorate.language.declarations import Int
from quorate.language.transform.errors import TransformError
from quorate.language.transform.substitution import Part
from quorate.language.transform.templates import Template, TemplateScope
from quorate.language.transform.text_templates import parse_expr, replace_variables


class QueryNormalizer:
    """A pass that hoists queries out of expressions and records the locals that receive their results."""

    def __init__(self, parser: QueryParser, helpers: QueryHelperInliner) -> None:
        self.parser, self.helpers, self.results = parser, helpers, QueryResults(parser)
        self.self_name = helpers.scope.self_name
        self.queryset_blocks: dict[str, list[ast.stmt]] = {}
        """The block that binds each query set local."""
        self.atomic_depth = 0
        """The number of enclosing transaction and savepoint blocks."""
        self.try_depth = 0
        self.errors: list[TransformError] = []
        """The errors so far, collected so that one does not hide the others."""

    def normalize(self, statements: list[ast.stmt]) -> list[ast.stmt]:
        """Return the normalized form of a block. The tree is modified in place."""
        normalized: list[ast.stmt] = []
        for position, statement in enumerate(statements):
            try:
                self._expand_in_place(statement)
                match statement:
                    case _ if expansion := expand_get_or_create(self.parser, statement, self.self_name):
                        normalized += self.normalize(expansion)
                    case ast.Assign([ast.Name(name)], value) if self.parser.is_queryset(value):
                        normalized += self._bind_queryset(name, statement, statements, position)
                    case _:
                        normalized += self._specialize(self._normalize_statement(statement))
            except TransformError as error:
                self.errors.append(error)
        return normalized

    def _expand_in_place(self, node: ast.stmt) -> None:
        """Substitute query set locals and one-line helpers in the expressions of a statement, but not in its blocks."""
        shorthands = ShorthandRewriter(self.parser)
        for name in ("value", "test", "iter"):
            if isinstance(value := getattr(node, name, None), ast.expr):
                if self.parser.querysets:
                    value = replace_variables(value, copy.deepcopy(self.parser.querysets))
                setattr(node, name, shorthands.visit(self.helpers.expand_expressions(value)))
        match node:
            case ast.Assign(targets):
                node.targets = [shorthands.visit(target) for target in targets]
            case ast.For(_, ast.Call(ast.Name("list"), [rows], [])) if self.parser.is_queryset(rows):
                node.iter = rows
        reject_column_assignment(self.parser, node)

    def _bind_queryset(self, name: str, node: ast.Assign, block: list[ast.stmt], position: int) -> list[ast.stmt]:
        """Bind a query set, which is substituted at each use. Raises TransformError if that changes its meaning."""
        hoisted = self._hoist_nested(node.value)
        if self.queryset_blocks.setdefault(name, block) is not block:
            hint = "use a different name here, and evaluate the query set in this block"
            raise self.parser.error("Q706", f"the query set {name} is also assigned in another block", node, hint)
        later = block[position + 1 :]
        while later and name not in _names(later[-1]):
            later.pop()
        # A simple statement evaluates the query set before it assigns its result.
        between = later if later and hasattr(later[-1], "body") else later[:-1]
        stores = (
            n for part in between for n in ast.walk(part) if isinstance(getattr(n, "ctx", None), ast.Store | ast.Del)
        )
        reads = {ast.unparse(n) for n in ast.walk(node.value) if isinstance(n, ast.expr)}
        for target in stores:
            if isinstance(target, ast.expr) and (changed := ast.unparse(target)) in reads:
                hint = f"copy {changed} to another local, and use that in the query set"
                raise self.parser.error("Q706", f"{changed} changes before {name} is evaluated", target, hint)
        self.parser.bind_queryset(name, node.value)
        reject_cached_rows(self.parser, name, later)
        return self._specialize(hoisted)

    def _specialize(self, statements: list[ast.stmt]) -> list[ast.stmt]:
        """Rewrite the queries that have a run-time lock option, or that `get` a row by something other than a key."""
        result: list[ast.stmt] = []
        for node in statements:
            query = self.parser.parse(node.value) if isinstance(node, ast.Assign | ast.Expr) else None
            if query is not None and query.switches:
                result.append(self._branch_on(query.switches[0], node))
            elif query is not None and query.matches_many:
                result += self._lower_get(query, node)
            else:
                result.append(node)
        return result

    def _branch_on(self, option: ast.keyword, node: ast.stmt) -> ast.stmt:
        """Return an `if` on the value of a Boolean option, with a copy of the statement for each value."""
        test, arms = option.value, []
        for value in (True, False):
            option.value = ast.copy_location(ast.Constant(value), test)
            arms.append(self._specialize([copy.deepcopy(node)]))
        return ast.copy_location(ast.If(self.results.to_boolean(test), arms[0], arms[1]), node)

    def _lower_get(self, query: TableQuery, node: Any) -> list[ast.stmt]:
        """Rewrite a `get` as Django runs it: fetch all matching rows, and raise unless there is exactly one."""
        target = ast.unparse(node.targets[0]) if isinstance(node, ast.Assign) else ""
        node.value.func.attr = "filter"
        fetch, rows = self.results.fetch_rows(node.value, target)
        parts: dict[str, Part] = {"self": self.self_name, "TABLE": query.table, "ROWS": ast.unparse(rows)}
        scope = TemplateScope(node, parts)
        discard: list[ast.stmt] = [ast.copy_location(ast.Pass(), node)]
        store = scope.statements(templates.store_row, NAME=target) if target else discard
        return [fetch, *scope.statements(templates.only_row, STORE=store)]

    def inline(self, call: ast.Call, result: str | None) -> list[ast.stmt]:
        """Return the normalized body of a helper call, which assigns its return value to `result`."""
        with self.helpers.inline(call, result) as (statements, has_early_return):
            body = self.normalize(statements)
        # A `try` without handlers delimits the code that the helper's `return` leaves.
        return [ast.copy_location(ast.Try(body, [], [], []), call)] if has_early_return else body

    def _normalize_statement(self, node: ast.stmt) -> list[ast.stmt]:
        error = self.parser.error
        self.results.reject_stale_rows(node)
        match node:
            case ast.Expr(ast.Call(ast.Attribute(ast.Call() as inner, "update" | "delete" | "save") as method)) if (
                _method_name(inner) in ("first", "get") and (query := self.parser.parse(inner)) is not None
            ):
                hoisted = self._hoist_nested(inner)
                assignment, method.value = self.results.bind_result(inner, query)
                return [*hoisted, assignment, *self._normalize_statement(node)]
            case ast.Expr(ast.Call() as call) if self.helpers.resolve(call) is not None:
                return self.inline(call, None)
            case ast.Assign([ast.Name(name)], ast.Call() as call) if self.helpers.returns_only_at_end(call):
                return self.inline(call, name)
            case ast.Assign([ast.Name(name)], value) if (query := self.parser.parse(value)) is not None:
                if query.op == "rows":
                    hint = f"write for job in {ast.unparse(value.args[0])}:"  # type: ignore[attr-defined]
                    raise error("Q706", "a list of rows cannot be assigned to a local", value, hint)
                hoisted = self._hoist_nested(value)
                self.results.declare_result(name, query, node)
                return [*hoisted, node]
            case ast.Assign([ast.Name(name)], ast.Name(other)) if self.results.is_row(other):
                self.results.declare_local(name, self.parser.locals[other], node)
                if other in self.results.stale:
                    self.results.stale.add(name)
                return [node]
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if (
                len(targets) == len(values) and next(self._find_queries(node), None) is not None
            ):
                self._check_sequential(targets, values, node)
                pairs = zip(targets, values, strict=True)
                return self.normalize([ast.copy_location(ast.Assign([target], value), node) for target, value in pairs])
            case ast.Expr(value) if self.parser.parse(value) is not None:
                return [*self._hoist_nested(value), node]
            case ast.While():
                return [self._normalize_while(node)]
            case ast.If():
                hoisted, node.test = self._hoist_condition(node.test)
                node.body, node.orelse = self.normalize(node.body), self.normalize(node.orelse)
                return [*hoisted, node]
            case ast.With():
                return [self._normalize_with(node)]
            case ast.Try():
                if node.finalbody or node.orelse:
                    hint = "move that code after the try"
                    raise error("Q706", "try with else or finally is not supported", node, hint)
                self.try_depth += 1
                node.body = self.normalize(node.body)
                self.try_depth -= 1
                for handler in node.handlers:
                    handler.body = self.normalize(handler.body)
                return [node]
            case ast.For(ast.Name(name), _) if self.parser.is_queryset(node.iter):
                return self._lower_row_loop(name, node)
            case ast.For(ast.Name(name), ast.Call(ast.Name("range"), [ast.Constant(int(count))])) if (
                next(self._find_queries(node), None) is not None
            ):
                return self._lower_range_loop(name, count, node)
            case ast.For() | ast.Match() if (first_query := next(self._find_queries(node), None)) is not None:
                construct, hint = "this kind of for loop", "write a while loop that fetches one row per iteration"
                if isinstance(node, ast.Match):
                    construct, hint = "a match statement", "write if, elif and else"
                raise error("Q706", f"a query is not supported in {construct}", first_query, hint)
            case ast.Return(ast.expr()):
                hint = "store it in a state variable, as in self.answer[w] = ..."
                raise error("Q706", "a transaction cannot return a value", node, hint)
            case ast.Return() | ast.Raise() | ast.Pass() | ast.Break() | ast.Continue():
                return [node]
        hoister = QueryHoister(self.results, self.helpers, self.inline)
        rewritten: Any = hoister.visit(node)
        is_discarded = hoister.hoisted and isinstance(rewritten, ast.Expr) and isinstance(rewritten.value, ast.Name)
        match rewritten:
            case ast.Assign([ast.Name(name)], ast.Name(other)) if self.results.is_row(other):
                return [*hoister.hoisted, *self._normalize_statement(rewritten)]
        return hoister.hoisted if is_discarded else [*hoister.hoisted, rewritten]

    def _normalize_with(self, node: ast.With) -> ast.stmt:
        if not all(_is_atomic(item.context_expr) for item in node.items):
            hint = "write with self.db.atomic():, or remove the with"
            raise self.parser.error("Q706", "with supports only self.db.atomic()", node.items[0].context_expr, hint)
        for item in node.items:
            assert isinstance(item.context_expr, ast.Call)
            self.parser.keywords("atomic", item.context_expr)
            if item.optional_vars is not None:
                raise self.parser.error("Q706", "atomic() returns no value", item.optional_vars, "remove the as clause")
        self.atomic_depth += 1
        node.body = self.normalize(node.body)
        self.atomic_depth -= 1
        if not self.atomic_depth:
            self.results.stale |= {name for name in _assigned_names(node) if self.results.is_row(name)}
        return node

    def _normalize_while(self, node: ast.While) -> ast.stmt:
        hoisted, node.test = self._hoist_condition(node.test)
        node.body, node.orelse = self.normalize(node.body), self.normalize(node.orelse)
        if hoisted and node.orelse:
            hint = "write while True:, and move the else block into an if that ends with break"
            raise self.parser.error(
                "Q706", "a while loop with a query in its condition cannot have an else", node, hint
            )
        if hoisted:
            # Rerun the condition's queries in every iteration.
            stop = ast.copy_location(ast.If(ast.UnaryOp(ast.Not(), node.test), [ast.Break()], []), node)
            node.test, node.body = ast.Constant(True), [*self._specialize(hoisted), stop, *node.body]
        return ast.fix_missing_locations(node)

    def _check_sequential(self, targets: list[ast.expr], values: list[ast.expr], node: ast.stmt) -> None:
        """Raise TransformError unless `a, b = x, y` is equivalent to `a = x` followed by `b = y`."""
        for position, target in enumerate(targets[:-1], start=1):
            later = ast.Tuple(values[position:], ast.Load())
            is_read = any(isinstance(n, ast.Name) and n.id in _written_names(target) for n in ast.walk(later))
            # During a later query, other clients would see an early write to the state, and a handler one to a local.
            is_visible = not isinstance(target, ast.Name) or self.try_depth > 0
            if is_read or (is_visible and any(self._find_queries(later))):
                message = f"a tuple assignment with a query would set {ast.unparse(target)} before computing all values"
                raise self.parser.error("Q706", message, node, "assign each query to its own local first")

    def _lower_row_loop(self, name: str, node: ast.For) -> list[ast.stmt]:
        """Rewrite a `for` over a query as one fetch of all its rows, followed by a `while` loop."""
        hoisted = self._hoist_nested(node.iter)
        self.parser.reject_unordered(node.iter)
        fetch, rows = self.results.fetch_rows(node.iter, name)
        table = self.parser.locals[ast.unparse(rows)].table
        self.results.declare_local(name, LiveLocal("row", table), node)
        return [
            *hoisted,
            fetch,
            *self._emit_loop(templates.row_loop, node, NAME=name, TABLE=table, ROWS=ast.unparse(rows)),
        ]

    def _lower_range_loop(self, name: str, count: int, node: ast.For) -> list[ast.stmt]:
        """Rewrite `for name in range(count)` as a `while` loop with an explicit counter."""
        self.results.declare_local(name, LiveLocal("value", type=Int(-1, max(count, 1) - 1)), node)
        last = parse_expr(str(count - 1), node)
        return self._emit_loop(templates.range_loop, node, NAME=name, LAST=last)

    def _emit_loop(self, code: Template, node: ast.For, **parts: Part) -> list[ast.stmt]:
        """Instantiate a template that ends in a `while`, with the body and the `else` block of `node`."""
        scope = TemplateScope(node, {"self": self.self_name})
        *setup, loop = scope.statements(code, BODY=self.normalize(node.body), **parts)
        assert isinstance(loop, ast.While)
        loop.orelse = self.normalize(node.orelse)
        return [*setup, loop]

    def _hoist_nested(self, query: ast.expr) -> list[ast.stmt]:
        """Hoist the queries in the arguments of `query`, and return their assignments."""
        hoister = QueryHoister(self.results, self.helpers, self.inline)
        hoister.hoist_arguments(query)
        return hoister.hoisted

    def _hoist_condition(self, test: ast.expr) -> tuple[list[ast.stmt], ast.expr]:
        """Return the assignments of the queries hoisted from a condition, and the remaining condition."""
        hoister = QueryHoister(self.results, self.helpers, self.inline)
        remainder: Any = hoister.visit(test)
        return hoister.hoisted, self.results.to_boolean(remainder)

    def _find_queries(self, node: ast.AST) -> Iterator[ast.expr]:
        for child in ast.walk(node):
            if isinstance(child, ast.Call) and (
                self.helpers.resolve(child) or self.parser.is_queryset(child) or self.parser.parse(child)
            ):
                yield child


def _method_name(node: ast.Call) -> str:
    return node.func.attr if isinstance(node.func, ast.Attribute) else ""


def _is_atomic(node: ast.expr) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "atomic"


def _names(node: ast.AST) -> set[str]:
    return {child.id for child in ast.walk(node) if isinstance(child, ast.Name)}


def _assigned_names(node: ast.AST) -> set[str]:
    return {child.id for child in ast.walk(node) if isinstance(child, ast.Name) and isinstance(child.ctx, ast.Store)}


def _written_names(target: ast.expr) -> set[str]:
    """Return the names whose values an assignment to `target` changes, such as `job` for `job.status`."""
    while isinstance(target, ast.Attribute | ast.Subscript):
        target = target.value
    return {child.id for child in ast.walk(target) if isinstance(child, ast.Name)}
