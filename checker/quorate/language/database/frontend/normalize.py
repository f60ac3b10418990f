"""Normalization of a transaction body so that every query is a statement of its own: `x = query` or `query`."""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator
from typing import Any

from quorate.language.database.frontend.helper_inlining import QueryHelperInliner
from quorate.language.database.frontend.query_parser import QueryParser
from quorate.language.database.queries import ID_COLUMNS, LiveLocal, TableQuery
from quorate.language.declarations import Int
from quorate.language.transform.errors import TransformError
from quorate.language.transform.text_templates import parse_expr, parse_statements, replace_variables

NESTED_SCOPES = (ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp, ast.Lambda)
"""Expressions whose bodies may be evaluated any number of times."""
SHORT_CIRCUITS = (ast.BoolOp, ast.IfExp)
"""Expressions that evaluate some operands only conditionally."""
RESULT_KINDS = {"rows": "rows", "first": "row", "get": "row", "create": "row", "exists": "flag"}
"""The kind of result of each query operation. All other operations return a row count."""


ROW_LOOP = """
while any(ROWS[r_] is not None for r_ in self.TABLE_id):
    for r_ in self.TABLE_id:
        if ROWS[r_] is not None:
            NAME = ROWS[r_]
            ROWS[r_] = None
            break
    BODY
"""
RANGE_LOOP = """
NAME = -1
while NAME < LAST:
    NAME = NAME + 1
    BODY
"""
ONLY_ROW = """
if all(ROWS[r_] is None for r_ in IDS):
    raise DoesNotExist
if sum(1 for r_ in IDS if ROWS[r_] is not None) > 1:
    ROWS = {r_: None for r_ in IDS}
    raise MultipleObjectsReturned
for r_ in IDS:
    if ROWS[r_] is not None:
        STORE
        ROWS[r_] = None
"""


class QueryNormalizer:
    """A pass that hoists queries out of expressions and records the locals that receive their results."""

    def __init__(self, parser: QueryParser, helpers: QueryHelperInliner) -> None:
        self.parser, self.temp_count, self.helpers = parser, 0, helpers
        self.self_name = helpers.scope.self_name
        self.queryset_blocks: dict[str, list[ast.stmt]] = {}
        """The block that binds each query set local."""
        self.atomic_depth = 0
        """The number of enclosing transaction and savepoint blocks."""
        self.try_depth = 0
        self.stale: set[str] = set()
        """The locals that hold a row read in a transaction that has ended."""
        self.errors: list[TransformError] = []
        """The errors so far, collected so that one does not hide the others."""

    def normalize(self, statements: list[ast.stmt]) -> list[ast.stmt]:
        """Return the normalized form of a block. The tree is modified in place."""
        normalized: list[ast.stmt] = []
        for position, statement in enumerate(statements):
            try:
                self._expand_in_place(statement)
                match statement:
                    case ast.Assign([ast.Name(name)], value) if self.parser.is_queryset(value):
                        normalized += self._bind_queryset(name, statement, statements, position)
                    case _:
                        normalized += self._specialize(self._normalize_statement(statement))
            except TransformError as error:
                self.errors.append(error)
        return normalized

    def _expand_in_place(self, node: ast.stmt) -> None:
        """Substitute query set locals and one-line helpers in the expressions of a statement, but not in its blocks."""
        for name in ("value", "test", "iter"):
            if isinstance(value := getattr(node, name, None), ast.expr):
                if self.parser.querysets:
                    value = replace_variables(value, copy.deepcopy(self.parser.querysets))
                setattr(node, name, self.helpers.expand_expressions(value))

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
        stores = (n for part in between for n in ast.walk(part) if isinstance(getattr(n, "ctx", None), ast.Store))
        reads = {ast.unparse(n) for n in ast.walk(node.value) if isinstance(n, ast.expr)}
        for target in stores:
            if isinstance(target, ast.expr) and (changed := ast.unparse(target)) in reads:
                hint = f"copy {changed} to another local, and use that in the query set"
                raise self.parser.error("Q706", f"{changed} changes before {name} is evaluated", target, hint)
        self.parser.bind_queryset(name, node.value)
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
        return ast.copy_location(ast.If(self._to_boolean(test), arms[0], arms[1]), node)

    def _lower_get(self, query: TableQuery, node: Any) -> list[ast.stmt]:
        """Rewrite a `get` as Django runs it: fetch all matching rows, and raise unless there is exactly one."""
        target = ast.unparse(node.targets[0]) if isinstance(node, ast.Assign) else ""
        node.value.func.attr = "filter"
        fetch, rows = self.fetch_rows(node.value, target)
        source = ONLY_ROW.replace("STORE", f"{target} = ROWS[r_]" if target else "pass")
        source = source.replace("ROWS", ast.unparse(rows)).replace("IDS", f"{self.self_name}.{query.table}_id")
        return [fetch, *parse_statements(source, node)]

    def inline(self, call: ast.Call, result: str | None) -> list[ast.stmt]:
        """Return the normalized body of a helper call, which assigns its return value to `result`."""
        with self.helpers.inline(call, result) as (statements, has_early_return):
            body = self.normalize(statements)
        # A `try` without handlers delimits the code that the helper's `return` leaves.
        return [ast.copy_location(ast.Try(body, [], [], []), call)] if has_early_return else body

    def _normalize_statement(self, node: ast.stmt) -> list[ast.stmt]:
        error = self.parser.error
        self._reject_stale_rows(node)
        match node:
            case ast.Expr(ast.Call(ast.Attribute(ast.Call() as inner, "update" | "delete" | "save") as method)) if (
                _method_name(inner) in ("first", "get") and (query := self.parser.parse(inner)) is not None
            ):
                hoisted = self._hoist_nested(inner)
                assignment, method.value = self.bind_result(inner, query)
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
                self._declare_result(name, query, node)
                return [*hoisted, node]
            case ast.Assign([ast.Name(name)], ast.Name(other)) if self._is_row(other):
                self._declare_local(name, self.parser.locals[other], node)
                if other in self.stale:
                    self.stale.add(name)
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
        hoister = _QueryHoister(self)
        rewritten: Any = hoister.visit(node)
        is_discarded = hoister.hoisted and isinstance(rewritten, ast.Expr) and isinstance(rewritten.value, ast.Name)
        match rewritten:
            case ast.Assign([ast.Name(name)], ast.Name(other)) if self._is_row(other):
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
            self.stale |= {name for name in _assigned_names(node) if self._is_row(name)}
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
        fetch, rows = self.fetch_rows(node.iter, name)
        table = self.parser.locals[ast.unparse(rows)].table
        self._declare_local(name, LiveLocal("row", table), node)
        source = ROW_LOOP.replace("self.TABLE", f"{self.self_name}.{table}").replace("NAME", name)
        return [*hoisted, fetch, *self._emit_loop(source, node, ROWS=rows)]

    def _lower_range_loop(self, name: str, count: int, node: ast.For) -> list[ast.stmt]:
        """Rewrite `for name in range(count)` as a `while` loop with an explicit counter."""
        self._declare_local(name, LiveLocal("value", type=Int(-1, max(count, 1) - 1)), node)
        source = RANGE_LOOP.replace("NAME", name).replace("LAST", str(count - 1))
        return self._emit_loop(source, node)

    def _emit_loop(self, source: str, node: ast.For, **parts: ast.expr) -> list[ast.stmt]:
        """Instantiate a template that ends in a `while`, with the body and the `else` block of `node`."""
        *setup, loop = parse_statements(source, node, {**parts, "BODY": self.normalize(node.body)})
        assert isinstance(loop, ast.While)
        loop.orelse = self.normalize(node.orelse)
        return [*setup, loop]

    def _hoist_nested(self, query: ast.expr) -> list[ast.stmt]:
        """Hoist the queries in the arguments of `query`, and return their assignments."""
        hoister = _QueryHoister(self)
        hoister.hoist_arguments(query)
        return hoister.hoisted

    def _hoist_condition(self, test: ast.expr) -> tuple[list[ast.stmt], ast.expr]:
        """Return the assignments of the queries hoisted from a condition, and the remaining condition."""
        hoister = _QueryHoister(self)
        remainder: Any = hoister.visit(test)
        return hoister.hoisted, self._to_boolean(remainder)

    def _to_boolean(self, test: ast.expr) -> ast.expr:
        match test:
            case ast.Name(name) if name in self.parser.locals:
                comparison = {"row": " is not None", "number": " > 0"}.get(self.parser.locals[name].kind, "")
                return parse_expr(f"{name}{comparison}", test) if comparison else test
            case ast.UnaryOp(ast.Not()):
                test.operand = self._to_boolean(test.operand)
            case ast.BoolOp():
                test.values = [self._to_boolean(value) for value in test.values]
        return test

    def _is_row(self, name: str) -> bool:
        return name in self.parser.locals and self.parser.locals[name].kind == "row"

    def _reject_stale_rows(self, node: ast.stmt) -> None:
        """Raise TransformError if a statement uses a row after its transaction has ended. The id remains valid."""
        if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name):
            self.stale.discard(node.targets[0].id)
        roots = [getattr(node, "test", None)] if hasattr(node, "body") else [node]
        for part in (child for root in roots if root is not None for child in ast.walk(root)):
            match part:
                case ast.Attribute(ast.Name(name), attribute) if name in self.stale and attribute not in ID_COLUMNS:
                    message = f"{name} was read in a transaction that has ended, and may be stale"
                    hint = f"copy the value before the transaction ends, as in {attribute} = {name}.{attribute}"
                    if attribute in ("save", "update", "delete"):
                        hint = "do it before the transaction ends, or read the row again"
                    raise self.parser.error("Q709", message, part, hint)

    def _declare_result(self, name: str, query: TableQuery, node: ast.stmt) -> None:
        kind = RESULT_KINDS.get(query.op, "number") if not query.on_conflict else "number"
        self._declare_local(name, LiveLocal(kind, query.table), node)  # type: ignore[arg-type]

    def _declare_local(self, name: str, local: LiveLocal, node: ast.stmt) -> None:
        if self.parser.locals.setdefault(name, local) != local:
            hint = "use a different name here"
            raise self.parser.error("Q706", f"{name} already holds a different kind of value", node, hint)

    def fetch_rows(self, node: ast.expr, loop_var: str) -> tuple[ast.stmt, ast.expr]:
        """Return an assignment that fetches all rows of a query set, and the temporary that holds them."""
        call = parse_expr("list(ROWS)", node, {"ROWS": node})
        query = self.parser.parse(call)
        assert query is not None
        assignment, rows = self.bind_result(call, query)
        self.parser.loop_vars[ast.unparse(rows)] = loop_var
        return assignment, rows

    def bind_result(self, call: ast.expr, query: TableQuery) -> tuple[ast.stmt, ast.expr]:
        """Return an assignment of a query's result to a fresh temporary, and an expression that reads it."""
        self.temp_count += 1
        name = f"answer{self.temp_count}_"
        assignment = ast.copy_location(ast.Assign([ast.Name(name, ast.Store())], call), call)
        self._declare_result(name, query, assignment)
        return ast.fix_missing_locations(assignment), ast.copy_location(ast.Name(name, ast.Load()), call)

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


class _QueryHoister(ast.NodeTransformer):
    """A pass that replaces the queries in an expression with temporaries, in evaluation order."""

    def __init__(self, normalizer: QueryNormalizer) -> None:
        self.normalizer, self.hoisted = normalizer, list[ast.stmt]()
        self.ancestors: list[ast.AST] = []

    def visit_BoolOp(self, node: ast.BoolOp) -> ast.AST:
        # The first operand is always evaluated.
        self.ancestors.pop()
        first: Any = self.visit(node.values[0])
        self.ancestors.append(node)
        node.values = [first, *map(self.visit, node.values[1:])]  # type: ignore[list-item]
        return node

    def visit_comprehension(self, node: ast.comprehension) -> ast.AST:
        parser = self.normalizer.parser
        scopes = [outer for outer in self.ancestors if isinstance(outer, NESTED_SCOPES)]
        runs_once = len(scopes) == 1 and getattr(scopes[0], "generators", [None])[0] is node
        if runs_once and isinstance(node.target, ast.Name) and parser.is_queryset(node.iter):
            outer, self.ancestors = self.ancestors, [a for a in self.ancestors if a is not scopes[0]]
            self._check_unconditional(node.iter, "a query")
            self.hoist_arguments(node.iter)
            self.ancestors = outer
            fetch, rows = self.normalizer.fetch_rows(node.iter, node.target.id)
            self.hoisted.append(fetch)
            node.iter = parse_expr("ROWS.values()", node.iter, {"ROWS": rows})
            node.ifs.insert(0, parse_expr(f"{node.target.id} is not None", node.target))
        return self.generic_visit(node)

    def hoist_arguments(self, node: ast.expr) -> None:
        """Hoist the queries in the arguments of a call chain, in evaluation order."""
        match node:
            case ast.Call(ast.Name("len" | "list"), [inner]):
                self.hoist_arguments(inner)
            case ast.Call(ast.Attribute(inner)):
                self.hoist_arguments(inner)
                node.args = [self.visit(argument) for argument in node.args]  # type: ignore[misc]
                for keyword in node.keywords:
                    keyword.value = self.visit(keyword.value)  # type: ignore[assignment]

    def visit(self, node: ast.AST) -> ast.AST:
        parser = self.normalizer.parser
        match node:
            case ast.Subscript(ast.Attribute(ast.Name(), name)) if name in parser.tables:
                hint = f"write self.{name}.get(id=...), or self.{name}.filter(...).update(...)"
                raise parser.error("Q704", "indexing a table bypasses the database", node, hint)
            case ast.Call() if self.normalizer.helpers.resolve(node) is not None:
                self._check_unconditional(node, "a helper with a query")
                name = self.normalizer.helpers.result_name(node)
                self.hoisted += self.normalizer.inline(node, name)
                return ast.copy_location(ast.Name(name, ast.Load()), node)
        query = parser.parse(node) if isinstance(node, ast.Call) else None
        if query is None:
            self.ancestors.append(node)
            node = super().visit(node)
            self.ancestors.pop()
            # A method call on a helper's result is recognizable as a query only now.
            if (query := parser.parse(node)) is None:
                return node
        assert isinstance(node, ast.Call)
        self._check_unconditional(node, "a query")
        self.hoist_arguments(node)
        assignment, result = self.normalizer.bind_result(node, query)
        self.hoisted.append(assignment)
        return result

    def _check_unconditional(self, node: ast.expr, subject: str) -> None:
        """Raise TransformError unless the enclosing expression evaluates `node` exactly once."""
        error = self.normalizer.parser.error
        if any(isinstance(outer, NESTED_SCOPES) for outer in self.ancestors):
            hint = "assign the query to a local first, and use that here"
            raise error("Q707", f"{subject} is not supported inside a comprehension", node, hint)
        if any(isinstance(outer, SHORT_CIRCUITS) for outer in self.ancestors):
            hint = "move it to its own line, under an if statement if it is conditional"
            raise error("Q707", f"{subject} cannot be conditionally evaluated in an expression", node, hint)
