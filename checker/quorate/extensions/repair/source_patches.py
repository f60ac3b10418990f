"""Conversion of AST edits into minimal text patches that preserve the layout of the source file."""

import ast
import re
import textwrap
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

from quorate.analyses.mutation.file_change import FileChange
from quorate.extensions.repair.declaration_edits import KEEP_MESSAGES, NO_LOSS
from quorate.extensions.repair.edits import (
    DISABLE_ACTION,
    Edit,
    EditableMethod,
    VariableSource,
    apply_edits,
    parse_expr,
)
from quorate.extensions.repair.results import MendPlace
from quorate.extensions.repair.unparse import most_common_quote, tidy_source, unparse_one_line, unparse_reusing
from quorate.language.source.edits import FileText, TextEdit, diff_hunks

INDENT = "    "


class UnpatchableError(Exception):
    """An edit that cannot be expressed as a text patch, given the layout of the source."""


def patch_files(
    edits: Sequence[Edit], sources: Mapping[str, EditableMethod | VariableSource], *, with_imports: bool = True
) -> tuple[FileChange, ...]:
    """Convert AST edits into the changes to each file. Raise UnpatchableError if the layout prevents it."""
    by_file: dict[Path, list[TextEdit]] = {}
    for name in dict.fromkeys(edit.method for edit in edits):
        source, selected = sources.get(name), [edit for edit in edits if edit.method == name]
        if source is None:
            raise UnpatchableError
        path = Path(source.path)
        file, patches = FileText(path), by_file.setdefault(path, [])
        if isinstance(source, VariableSource):
            patches += [set_keywords(file, source.call, edit.code) for edit in selected]
            continue
        patches += _MethodPatcher(source, file).patch(selected)
        if with_imports and any("require(" in edit.code for edit in selected) and "require" not in source.namespace:
            patches += _import_require(file)
    return tuple(FileChange(path, tuple(dict.fromkeys(patches))) for path, patches in by_file.items())


def locate_edits(
    edits: Sequence[Edit], sources: Mapping[str, EditableMethod | VariableSource]
) -> tuple[MendPlace, ...]:
    """Return the location and summary of each edit. Lines are numbered as in the patched file, except that a removed
    method has its original line. Raise UnpatchableError if an edit cannot be patched."""
    locations = []
    changes = [(edit.method, patch_files([edit], sources, with_imports=False)[0]) for edit in edits]
    for located, (method, change) in zip(edits, changes, strict=True):
        file = FileText(change.path)
        data = file.text.encode()
        first = min(change.edits, key=lambda edit: edit.start)
        leading = first.replacement[: len(first.replacement) - len(first.replacement.lstrip())]
        line = data[: first.start].count(b"\n") + leading.count("\n") + 1
        summary = located.summary or _summarize_patch(file.text, change.after(), line)
        if summary == f"without {method}":
            line += data[first.start : data.find(b"def ", first.start)].count(b"\n")
        else:
            above = [edit for _, other in changes for edit in other.edits if other.path == change.path]
            above = [edit for edit in above if edit.start < first.start]
            line += sum(edit.replacement.count("\n") - data[edit.start : edit.end].count(b"\n") for edit in above)
        locations.append(MendPlace(method, line, summary))
    return tuple(sorted(locations, key=lambda location: (location.is_gone, location.line)))


def _summarize_patch(before: str, after: str, line: int) -> str:
    """Summarize a patch in one line: the removed or added statements, or the statement that encloses the change."""
    removed, added = (
        textwrap.dedent("\n".join(row for hunk in hunks for row in hunk))
        for hunks in zip(*diff_hunks(before, after), strict=True)
    )
    if not added:
        # A removed method is identified by its name alone.
        name = re.search(r"^def (\w+)", removed, re.MULTILINE)
        return f"without {name[1] if name else _join_statements(removed) or removed.strip()}"
    return _join_statements(added) or _statement_at(after, line) or " ".join(row.strip() for row in added.splitlines())


def _join_statements(text: str) -> str:
    """Join source lines into one, without comments. Return "" if they are not complete statements."""
    for suffix in ("", "\n    pass", "\ndef f(): pass"):
        try:
            line = unparse_one_line(ast.parse(text + suffix).body)
        except SyntaxError:
            continue
        return line.removesuffix(suffix.strip()).rstrip()
    return ""


def _statement_at(text: str, line: int) -> str:
    """Return the innermost statement that contains a line, or only its header if it is a compound statement."""
    enclosing = [
        node
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.stmt) and node.lineno <= line <= (node.end_lineno or 0)
    ]
    if not enclosing:
        return ""
    innermost = max(enclosing, key=lambda node: node.lineno)
    return tidy_source(ast.unparse(innermost)).splitlines()[0]


class _MethodPatcher:
    """A converter from the AST edits of one method to text edits of its file."""

    def __init__(self, method: EditableMethod, file: FileText) -> None:
        self.method, self.file = method, file

    def patch(self, edits: Sequence[Edit]) -> list[TextEdit]:
        """Return text edits that parse to the edited AST, trying several formats, or raise UnpatchableError."""
        if all(edit.code == DISABLE_ACTION for edit in edits) and self._is_unreferenced():
            return [self._delete_method()]
        expected = _dump_body(apply_edits(self.method, edits))
        for render in (self._render_preserving, self._render_tidy, self._render_parenthesized):
            patches = [patch for edit in edits for patch in self._patch_edit(edit, render)]
            if self._reparse_body(self.file.apply_edits(patches)) == expected:
                return patches
        raise UnpatchableError

    def _reparse_body(self, text: str) -> str:
        """Parse a patched file and return the AST dump of the method's body, or "" on a syntax error."""
        tree = self.method.source.tree
        try:
            matches = [n for n in ast.walk(ast.parse(text)) if isinstance(n, ast.FunctionDef) and n.name == tree.name]
        except SyntaxError:
            return ""
        # Edits come after the `def` line, except for an import, so the method has barely moved.
        nearest = min(matches, key=lambda node: abs(node.lineno - tree.lineno))
        return _dump_body(nearest)

    def _is_unreferenced(self) -> bool:
        """Return True if the method's name occurs in the file only in its definition."""
        return len(re.findall(rf"\b{self.method.name}\b", self.file.text)) == 1

    def _delete_method(self) -> TextEdit:
        """Return an edit that deletes the method with its decorators and the comments and blank lines above it."""
        tree = self.method.source.tree
        first = min([tree.lineno, *(decorator.lineno for decorator in tree.decorator_list)])
        while self.file.line(first - 1).lstrip().startswith("#"):
            first -= 1
        while not self.file.line(first - 1).strip():
            first -= 1
        return TextEdit(self.file.offset(first, 0), self.file.line_end(tree.end_lineno or tree.lineno), "")

    def _replace_body(self, new: list[str]) -> TextEdit:
        """Return an edit that gives the method's body new lines, starting at the first line that differs."""
        body = self.method.source.tree.body
        first, last = body[0].lineno, body[-1].end_lineno or 0
        while first < last and new[1:] and self.file.line(first).rstrip("\r\n") == new[0]:
            first, new = first + 1, new[1:]
        end = self.file.offset(last, len(self.file.line(last).rstrip("\r\n").encode()))
        return TextEdit(self.file.offset(first, 0), end, self.file.newline.join(new))

    def _render_preserving(self, edit: Edit, old: ast.AST) -> str:
        return unparse_reusing(edit.code, old, self.file) if isinstance(old, ast.expr) else self._render_tidy(edit, old)

    def _render_tidy(self, edit: Edit, _: ast.AST) -> str:
        return tidy_source(edit.code, most_common_quote(self.file))

    def _render_parenthesized(self, edit: Edit, old: ast.AST) -> str:
        return f"({self._render_tidy(edit, old)})"

    def _patch_edit(self, edit: Edit, render: Callable[[Edit, ast.AST], str]) -> Iterator[TextEdit]:
        if edit.kind == "fair":
            decorators = self.method.source.tree.decorator_list
            if len(decorators) != 1:
                raise UnpatchableError
            yield set_keywords(self.file, decorators[0], edit.code)
            return
        if edit.kind == "body":
            yield self._replace_body(edit.code.split("\n"))
            return
        node = self.method.nodes[edit.node_index]
        assert isinstance(node, ast.stmt | ast.expr)
        assert node.end_lineno is not None
        start, end = self.file.span(node)
        if edit.kind == "instead":
            yield TextEdit(start, end, render(edit, node))
            return
        line = self.file.line(node.lineno).encode()
        indent, trailing = (
            line[: node.col_offset].decode(),
            self.file.line(node.end_lineno).encode()[node.end_col_offset :],
        )
        if indent.strip() or trailing.decode().partition("#")[0].strip():
            # The statement shares its line with other code.
            raise UnpatchableError
        newline, line_start = self.file.newline, self.file.offset(node.lineno, 0)
        if edit.kind == "without":
            yield TextEdit(line_start, self.file.line_end(node.end_lineno), "")
            return
        if edit.kind == "only if":
            yield TextEdit(line_start, line_start, f"{indent}if {self._render_tidy(edit, node)}:{newline}{INDENT}")
            for lineno in range(node.lineno + 1, node.end_lineno + 1):
                yield TextEdit(self.file.offset(lineno, 0), self.file.offset(lineno, 0), INDENT)
            return
        lines = textwrap.indent(self._render_tidy(edit, node), indent).splitlines()
        new = "".join(f"{text}{newline}" for text in lines)
        if edit.kind == "before":
            yield TextEdit(line_start, line_start, new)
        elif node.end_lineno < self.file.line_count:
            pos = self.file.offset(node.end_lineno + 1, 0)
            yield TextEdit(pos, pos, new)
        else:
            pos = end + len(trailing)
            eol = self.file.text.endswith(("\n", "\r"))
            yield TextEdit(pos + len(newline) * eol, pos + len(newline) * eol, new if eol else newline + new.rstrip())


def _dump_body(function: ast.FunctionDef) -> str:
    """Return the AST dump of a function's body, ignoring top-level `pass` statements."""
    return ast.dump(ast.Module([node for node in function.body if not isinstance(node, ast.Pass)], []))


def set_keywords(file: FileText, call: ast.expr, new: str) -> TextEdit:
    """Return an edit that adds the keyword arguments `new` to a decorator or declaration, replacing those with the same
    names. Raise UnpatchableError if the old ones are not adjacent."""
    match call:
        case ast.Name():
            _, end = file.span(call)
            return TextEdit(end, end, f"({new})")
        case ast.Call(args=args, keywords=keywords):
            names = {keyword.arg for keyword in parse_expr(f"dict({new})").keywords}  # type: ignore[attr-defined]
            end, old = file.span(call)[1] - 1, [keyword for keyword in keywords if keyword.arg in names]
            if not old:
                return TextEdit(end, end, f", {new}" if args or keywords else new)
            if old == keywords[keywords.index(old[0]) :][: len(old)]:
                start, stop = file.span(old[0])[0], file.span(old[-1].value)[1]
                if new == KEEP_MESSAGES and args and old[0] == keywords[0]:
                    # The other two values are the network's defaults.
                    return TextEdit(file.span(args[-1])[1], stop, f", {NO_LOSS}")
                return TextEdit(start, stop, new)
    raise UnpatchableError


def _import_require(file: FileText) -> list[TextEdit]:
    """Return the edit that adds `require` to the file's `from quorate import`, or raise UnpatchableError."""
    for node in ast.parse(file.text).body:
        if isinstance(node, ast.ImportFrom) and node.module == "quorate":
            _, offset = file.span(node.names[-1])
            return [TextEdit(offset, offset, ", require")]
    raise UnpatchableError
