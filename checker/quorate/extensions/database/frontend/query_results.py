"""The locals that receive the results of queries: their kinds, their truth values and their lifetimes."""

import ast

from quorate.extensions.database.frontend.query_parser import QueryParser
from quorate.extensions.database.queries import ID_COLUMNS, LiveLocal, TableQuery
from quorate.language.transform.text_templates import parse_expr

RESULT_KINDS = {"rows": "rows", "first": "row", "get": "row", "create": "row", "exists": "flag"}
"""The kind of result of each query operation. All other operations return a row count."""


class QueryResults:
    """The result locals of one method, which are recorded in `parser.locals`."""

    def __init__(self, parser: QueryParser) -> None:
        self.parser, self.temp_count = parser, 0
        self.sources: dict[str, str] = {}
        """The source text of the call whose result each generated local holds."""
        self.stale: set[str] = set()
        """The locals that hold a row read in a transaction that has ended."""

    def to_boolean(self, test: ast.expr) -> ast.expr:
        match test:
            case ast.Name(name) if name in self.parser.locals:
                comparison = {"row": " is not None", "number": " > 0"}.get(self.parser.locals[name].kind, "")
                return parse_expr(f"{name}{comparison}", test) if comparison else test
            case ast.UnaryOp(ast.Not()):
                test.operand = self.to_boolean(test.operand)
            case ast.BoolOp():
                test.values = [self.to_boolean(value) for value in test.values]
        return test

    def is_row(self, name: str) -> bool:
        return name in self.parser.locals and self.parser.locals[name].kind == "row"

    def reject_stale_rows(self, node: ast.stmt) -> None:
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

    def declare_result(self, name: str, query: TableQuery, node: ast.stmt) -> None:
        kind = RESULT_KINDS.get(query.op, "number") if not query.on_conflict else "number"
        self.declare_local(name, LiveLocal(kind, query.table), node)  # type: ignore[arg-type]

    def declare_local(self, name: str, local: LiveLocal, node: ast.stmt) -> None:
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
        self.sources[name] = ast.unparse(call)
        assignment = ast.copy_location(ast.Assign([ast.Name(name, ast.Store())], call), call)
        self.declare_result(name, query, assignment)
        return ast.fix_missing_locations(assignment), ast.copy_location(ast.Name(name, ast.Load()), call)
