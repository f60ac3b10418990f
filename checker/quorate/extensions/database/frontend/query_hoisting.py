"""Hoisting of the queries in an expression into assignments that precede it."""

import ast
from collections.abc import Callable
from typing import Any, cast

from quorate.extensions.database.frontend.helper_inlining import QueryHelperInliner
from quorate.extensions.database.frontend.query_results import QueryResults
from quorate.language.transform.text_templates import parse_expr

NESTED_SCOPES = (ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp, ast.Lambda)
"""Expressions whose bodies may be evaluated any number of times."""
SHORT_CIRCUITS = (ast.BoolOp, ast.IfExp)
"""Expressions that evaluate some operands only conditionally."""
ORDER_FREE = ("sum", "any", "all", "len", "min", "max", "set", "frozenset", "sorted")
"""The functions whose result does not depend on the order of their argument's elements."""


class QueryHoister(ast.NodeTransformer):
    """A pass that replaces the queries in an expression with temporaries, in evaluation order."""

    def __init__(
        self, results: QueryResults, helpers: QueryHelperInliner, inline: Callable[[ast.Call, str], list[ast.stmt]]
    ) -> None:
        """`inline` returns the normalized body of a helper call, which assigns its result to the given local."""
        self.parser, self.results, self.helpers, self.inline = results.parser, results, helpers, inline
        self.hoisted: list[ast.stmt] = []
        self.ancestors: list[ast.AST] = []

    def visit_BoolOp(self, node: ast.BoolOp) -> ast.AST:
        # The first operand is always evaluated.
        self.ancestors.pop()
        first: Any = self.visit(node.values[0])
        self.ancestors.append(node)
        node.values = [first, *map(self.visit, node.values[1:])]  # type: ignore[list-item]
        return node

    def visit_comprehension(self, node: ast.comprehension) -> ast.AST:
        parser = self.parser
        scopes = [outer for outer in self.ancestors if isinstance(outer, NESTED_SCOPES)]
        runs_once = len(scopes) == 1 and getattr(scopes[0], "generators", [None])[0] is node
        if runs_once and isinstance(node.target, ast.Name) and parser.is_queryset(node.iter):
            outer, self.ancestors = self.ancestors, [a for a in self.ancestors if a is not scopes[0]]
            self._check_unconditional(node.iter, "a query")
            self.hoist_arguments(node.iter)
            self.ancestors = outer
            if not self._ignores_order(scopes[0]):
                parser.reject_unordered(node.iter)
            fetch, rows = self.results.fetch_rows(node.iter, node.target.id)
            self.hoisted.append(fetch)
            node.iter = parse_expr("ROWS.values()", node.iter, {"ROWS": rows})
            node.ifs.insert(0, parse_expr(f"{node.target.id} is not None", node.target))
        return self.generic_visit(node)

    def _ignores_order(self, comprehension: ast.AST) -> bool:
        """Return True if the use of a comprehension, which is an ancestor, does not depend on its order."""
        position = self.ancestors.index(comprehension)
        match self.ancestors[position - 1]:
            case ast.Call(ast.Name(function), _, keywords) if function in ORDER_FREE:
                # With a key, the order breaks ties.
                return all(keyword.arg != "key" for keyword in keywords)
        return isinstance(comprehension, ast.SetComp)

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
        parser = self.parser
        match node:
            case ast.Subscript(ast.Attribute(_, name) as table) if parser.is_table(table):
                hint = f"write self.{name}.get(id=...), or self.{name}.filter(...).update(...)"
                raise parser.error("Q704", "indexing a table bypasses the database", node, hint)
            case ast.Call() if self.helpers.resolve(node) is not None:
                self._check_unconditional(node, "a helper with a query")
                name = self.helpers.result_name(node)
                self.results.sources[name] = ast.unparse(node)
                self.hoisted += self.inline(node, name)
                return ast.copy_location(ast.Name(name, ast.Load()), node)
        query = parser.parse(node) if isinstance(node, ast.Call) else None
        if query is None:
            self.ancestors.append(node)
            node = cast("ast.AST", super().visit(node))
            self.ancestors.pop()
            # A method call on a helper's result is recognizable as a query only now.
            if (query := parser.parse(node)) is None:
                return node
        assert isinstance(node, ast.Call)
        self._check_unconditional(node, "a query")
        self.hoist_arguments(node)
        assignment, result = self.results.bind_result(node, query)
        self.hoisted.append(assignment)
        return result

    def _check_unconditional(self, node: ast.expr, subject: str) -> None:
        """Raise TransformError unless the enclosing expression evaluates `node` exactly once."""
        error = self.parser.error
        if any(isinstance(outer, NESTED_SCOPES) for outer in self.ancestors):
            hint = "assign the query to a local first, and use that here"
            raise error("Q707", f"{subject} is not supported inside a comprehension", node, hint)
        if any(isinstance(outer, SHORT_CIRCUITS) for outer in self.ancestors):
            hint = "move it to its own line, under an if statement if it is conditional"
            raise error("Q707", f"{subject} cannot be conditionally evaluated in an expression", node, hint)
