"""Line-based rewriting of a method's body, for repairs that move statements and must keep their comments and layout."""

import ast
import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from quorate.extensions.repair.edits import Edit, EditableMethod
from quorate.extensions.repair.unparse import most_common_quote, tidy_source
from quorate.language.source.edits import FileText


class BodyText:
    """The source lines of a method's body. Each operation returns the new body as an edit of the kind "body"."""

    def __init__(self, method: EditableMethod, suffixes: Sequence[tuple[ast.expr, str]] = ()) -> None:
        """`suffixes` holds text that every edit also inserts, each after an expression."""
        self.method, file = method, FileText(Path(method.path))
        self.quote = most_common_quote(file)
        statements = method.source.tree.body
        self.first, self.end = statements[0].lineno, _end(statements[-1])
        self.lines = {number: file.line(number).rstrip("\r\n") for number in range(self.first, self.end)}
        self.is_editable = all(
            not self.lines[node.lineno].encode()[: node.col_offset].strip()
            for block in find_blocks(method)
            for node in block
        )
        """False if a statement shares its line with another statement or with a header."""
        for node, suffix in sorted(suffixes, key=lambda pair: -(pair[0].end_col_offset or 0)):
            line, column = self.lines[_end(node) - 1].encode(), node.end_col_offset
            self.lines[_end(node) - 1] = line[:column].decode() + suffix + line[column:].decode()

    def move(self, run: Sequence[ast.stmt], anchor: ast.stmt, summary: str, *, after: bool = False) -> Edit:
        """Move consecutive statements before or `after` the statement `anchor`, at its indentation."""
        old, position = self._range(run), _end(anchor) if after else self._range([anchor]).start
        moved = self._shift(old, self._indent(run[0]), self._indent(anchor))
        if position <= old.start:
            return self._replace(range(position, old.stop), moved + self._copy(range(position, old.start)), summary)
        return self._replace(range(old.start, position), self._copy(range(old.stop, position)) + moved, summary)

    def replace(self, run: Sequence[ast.stmt], code: str, nested: Sequence[ast.stmt] = (), summary: str = "") -> Edit:
        """Replace consecutive statements with a line of `code`. If it is a header, the statements `nested`, which
        follow `run`, become its block."""
        indent = self._indent((*run, *nested)[0])
        code = tidy_source(f"{code} pass" if nested else code, self.quote).removesuffix(" pass")
        start = run[0].lineno if run else self._range(nested).start
        kept = _end(run[-1]) if run else start
        stop = _end(nested[-1]) if nested else kept
        comments = [line for line in self._copy(range(start, kept)) if line.lstrip().startswith("#")]
        block = self._shift(range(kept, stop), indent, indent + ("\t" if "\t" in indent else "    "))
        return self._replace(range(start, stop), [*comments, indent + code, *block], summary or code)

    def delete(self, node: ast.stmt) -> Edit:
        return self._replace(range(node.lineno, _end(node)), [], f"without {tidy_source(ast.unparse(node))}")

    def _range(self, run: Sequence[ast.stmt]) -> range:
        """Return the line numbers of consecutive statements, including the comments directly above the first."""
        start = run[0].lineno
        while self.lines.get(start - 1, "").lstrip().startswith("#"):
            start -= 1
        return range(start, _end(run[-1]))

    def _indent(self, node: ast.stmt) -> str:
        return re.split(r"\S", self.lines[node.lineno], maxsplit=1)[0]

    def _copy(self, numbers: range) -> list[str]:
        return [self.lines[number] for number in numbers]

    def _shift(self, numbers: range, old: str, new: str) -> list[str]:
        return [new + line.removeprefix(old) if line.startswith(old) else line for line in self._copy(numbers)]

    def _replace(self, numbers: range, new: list[str], summary: str) -> Edit:
        lines = [*self._copy(range(self.first, numbers.start)), *new, *self._copy(range(numbers.stop, self.end))]
        return Edit(self.method.name, 0, "body", "\n".join(lines), summary)


def _end(node: ast.stmt | ast.expr) -> int:
    """Return the number of the first line after a node."""
    return (node.end_lineno or node.lineno) + 1


def find_blocks(method: EditableMethod) -> Iterator[list[ast.stmt]]:
    """Yield each list of statements in a method, outermost first."""
    yield method.body
    for node in (node for statement in method.body for node in ast.walk(statement)):
        for field in ("body", "orelse", "finalbody"):
            if isinstance(block := getattr(node, field, None), list) and block:
                yield block


def quote_statements(run: Sequence[ast.stmt]) -> str:
    """Return the first line of consecutive statements in backticks, with an ellipsis if there is more."""
    first, *others = tidy_source("\n".join(map(ast.unparse, run))).splitlines()
    return f"`{first}{' ...' if others else ''}`"
