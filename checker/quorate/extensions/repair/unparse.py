"""Unparsing of ASTs into idiomatic source, reusing the original text and comments of unchanged subexpressions."""

import ast
import itertools
from collections.abc import Mapping, Sequence

from quorate.analyses.mutation.operators import format_operand
from quorate.language.source.edits import FileText

PLACEHOLDER = "kept_{}_"


def tidy_source(text: str, quote: str = '"') -> str:
    """Tidy `ast.unparse` output: remove the doubled parentheses in `any((... for ...))` and use `quote` for strings."""
    data = text.encode()
    line_starts = [*itertools.accumulate(map(len, data.splitlines(keepends=True)), initial=0)]
    replacements: dict[int, bytes] = {}
    nodes = [*ast.walk(ast.parse(text))]
    in_fstring = {id(part) for node in nodes if isinstance(node, ast.JoinedStr) for part in ast.walk(node)}
    for node in nodes:
        expr = node.args[0] if isinstance(node, ast.Call) and len(node.args) == 1 and not node.keywords else node
        if not isinstance(expr, ast.expr) or id(expr) in in_fstring or expr.end_lineno is None:
            continue
        first = line_starts[expr.lineno - 1] + expr.col_offset
        last = line_starts[expr.end_lineno - 1] + (expr.end_col_offset or 0) - 1
        match expr:
            case ast.GeneratorExp() if expr is not node and data[first - 1 : first] == b"(":
                replacements |= {first: b"", last: b""}
            case ast.Constant(value=str(value)) if data[first:last] == f"'{value}".encode() and quote not in value:
                replacements |= {first: quote.encode(), last: quote.encode()}
    for offset in sorted(replacements, reverse=True):
        data = data[:offset] + replacements[offset] + data[offset + 1 :]
    return data.decode()


def most_common_quote(file: FileText) -> str:
    return "'" if file.text.count("'") > file.text.count('"') else '"'


def unparse_reusing(new: str, old: ast.expr, file: FileText) -> str:
    """Format the expression `new`, copying from the file the text of each subexpression that it shares with `old`."""
    marker = _SubtreeMarker(old)
    source = ast.unparse(marker.visit(ast.parse(new, mode="eval").body))
    source = tidy_source(source, most_common_quote(file))
    for index, node in enumerate(marker.marked):
        placeholder, original = PLACEHOLDER.format(index), file.text.encode()[slice(*file.span(node))].decode()
        source = (
            original if source == placeholder else source.replace(placeholder, format_operand(node, ast.And, original))
        )
    return source


class _SubtreeMarker(ast.NodeTransformer):
    """A transformer that replaces the subexpressions shared with an old expression by numbered placeholders."""

    def __init__(self, old: ast.expr) -> None:
        self.old_by_dump: Mapping[str, ast.expr] = {
            ast.dump(part): part for part in ast.walk(old) if isinstance(part, ast.expr)
        }
        self.marked: list[ast.expr] = []

    def visit(self, node: ast.AST) -> ast.AST:
        original = self.old_by_dump.get(ast.dump(node)) if isinstance(node, ast.expr) else None
        if original is not None:
            return self._insert_placeholder(original)
        if isinstance(node, ast.BoolOp):
            for count in range(len(node.values) - 1, 1, -1):
                # A new operand is appended to the old ones, so look for the old expression as a prefix.
                prefix = self.old_by_dump.get(ast.dump(ast.BoolOp(node.op, node.values[:count])))
                if prefix is not None:
                    node.values[:count] = [self._insert_placeholder(prefix)]
                    break
        return self.generic_visit(node)

    def _insert_placeholder(self, original: ast.expr) -> ast.expr:
        self.marked.append(original)
        return ast.Name(PLACEHOLDER.format(len(self.marked) - 1), ast.Load())


def unparse_one_line(statements: Sequence[ast.stmt]) -> str:
    result = ""
    for line in tidy_source("\n".join(map(ast.unparse, statements))).splitlines():
        result += ("" if not result else " " if result.endswith(":") or result.startswith("@") else "; ") + line.strip()
    return result
