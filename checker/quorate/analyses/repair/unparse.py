"""The text of a syntax tree as people write it. What was there before keeps its own words, lines and comments."""

from __future__ import annotations

import ast
import itertools
from collections.abc import Mapping, Sequence

from quorate.language.source.edits import FileText

MARK = "kept_{}_"


def plain(text: str, quote: str = '"') -> str:
    """A text that `ast.unparse` has made, without the second brackets around `any((... for ...))`, and with the quotes
    of the file that it comes into."""
    data = text.encode()
    starts = [*itertools.accumulate(map(len, data.splitlines(keepends=True)), initial=0)]
    changed: dict[int, bytes] = {}
    nodes = [*ast.walk(ast.parse(text))]
    in_words = {id(part) for node in nodes if isinstance(node, ast.JoinedStr) for part in ast.walk(node)}
    for node in nodes:
        one = node.args[0] if isinstance(node, ast.Call) and len(node.args) == 1 and not node.keywords else node
        if not isinstance(one, ast.expr) or id(one) in in_words or one.end_lineno is None:
            continue
        first = starts[one.lineno - 1] + one.col_offset
        last = starts[one.end_lineno - 1] + (one.end_col_offset or 0) - 1
        match one:
            case ast.GeneratorExp() if one is not node and data[first - 1 : first] == b"(":
                changed |= {first: b"", last: b""}
            case ast.Constant(value=str(value)) if data[first:last] == f"'{value}".encode() and quote not in value:
                changed |= {first: quote.encode(), last: quote.encode()}
    for at in sorted(changed, reverse=True):
        data = data[:at] + changed[at] + data[at + 1 :]
    return data.decode()


def quote_of(file: FileText) -> str:
    """The quotes that a file has most."""
    return "'" if file.text.count("'") > file.text.count('"') else '"'


def with_old_words(new: str, old: ast.expr, file: FileText) -> str:
    """The text of an expression in which all parts that `old` has, too, are as they stand in the file."""
    keeper = _Keeper(old)
    made = ast.unparse(keeper.visit(ast.parse(new, mode="eval").body))
    made = plain(made, quote_of(file))
    for number, node in enumerate(keeper.kept):
        assert node.end_lineno is not None
        start, end = (
            file.at(node.lineno, node.col_offset),
            file.at(node.end_lineno, node.end_col_offset or 0),
        )
        words = file.text.encode()[start:end].decode()
        is_loose = isinstance(node, ast.IfExp | ast.Lambda) or (
            isinstance(node, ast.BoolOp) and isinstance(node.op, ast.Or)
        )
        made = made.replace(MARK.format(number), f"({words})" if is_loose and made != MARK.format(number) else words)
    return made


class _Keeper(ast.NodeTransformer):
    """Puts marks in the place of what an expression had before."""

    def __init__(self, old: ast.expr) -> None:
        self.known: Mapping[str, ast.expr] = {
            ast.dump(part): part for part in ast.walk(old) if isinstance(part, ast.expr)
        }
        self.kept: list[ast.expr] = []

    def visit(self, node: ast.AST) -> ast.AST:
        """A part, or its mark."""
        before = self.known.get(ast.dump(node)) if isinstance(node, ast.expr) else None
        if before is not None:
            return self._mark(before)
        if isinstance(node, ast.BoolOp):
            for count in range(len(node.values) - 1, 1, -1):
                # one more condition comes behind those that there are
                first = self.known.get(ast.dump(ast.BoolOp(node.op, node.values[:count])))
                if first is not None:
                    node.values[:count] = [self._mark(first)]
                    break
        return self.generic_visit(node)

    def _mark(self, before: ast.expr) -> ast.expr:
        self.kept.append(before)
        return ast.Name(MARK.format(len(self.kept) - 1), ast.Load())


def in_a_line(statements: Sequence[ast.stmt]) -> str:
    """Some statements as one line to read."""
    said = ""
    for line in plain("\n".join(map(ast.unparse, statements))).splitlines():
        said += ("" if not said else " " if said.endswith(":") or said.startswith("@") else "; ") + line.strip()
    return said
