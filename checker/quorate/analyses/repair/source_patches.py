"""From edits of syntax trees to changes of the text that people wrote, as small as they can be, in its own layout."""

from __future__ import annotations

import ast
import re
import textwrap
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

from quorate.analyses.repair.declaration_edits import KEPT
from quorate.analyses.repair.edits import NEVER, Edit, MethodText, VariableText, expression, with_edits
from quorate.analyses.repair.results import FileChange, MendPlace
from quorate.analyses.repair.unparse import in_a_line, plain, quote_of, with_old_words
from quorate.language.source.edits import FileText, TextEdit, changed_lines

INDENT = "    "


class Unwritten(Exception):  # noqa: N818 - an outcome, not an error
    """A change cannot be written into the text as it is laid out."""


def written(
    edits: Sequence[Edit], texts: Mapping[str, MethodText | VariableText], *, with_imports: bool = True
) -> tuple[FileChange, ...]:
    """The changes of the files that some edits are. Raises Unwritten."""
    by_file: dict[Path, list[TextEdit]] = {}
    for name in dict.fromkeys(edit.method for edit in edits):
        text, mine = texts.get(name), [edit for edit in edits if edit.method == name]
        if text is None:
            raise Unwritten
        path = Path(text.path)
        file, made = FileText(path), by_file.setdefault(path, [])
        if isinstance(text, VariableText):
            made += [said_besides(file, text.call, edit.new) for edit in mine]
            continue
        made += _Writer(text, file).all(mine)
        if with_imports and any("require(" in edit.new for edit in mine) and "require" not in text.names:
            made += _import_of_require(file)
    return tuple(FileChange(path, tuple(dict.fromkeys(made))) for path, made in by_file.items())


def places(edits: Sequence[Edit], texts: Mapping[str, MethodText | VariableText]) -> tuple[MendPlace, ...]:
    """The lines that some edits make, by their numbers once all are made; of a method that is gone the one where it
    was. Raises Unwritten."""
    found = []
    changes = [(edit.method, written([edit], texts, with_imports=False)[0]) for edit in edits]
    for method, change in changes:
        file = FileText(change.path)
        data = file.text.encode()
        first = min(change.edits, key=lambda edit: edit.start)
        begins = first.replacement[: len(first.replacement) - len(first.replacement.lstrip())]
        line = data[: first.start].count(b"\n") + begins.count("\n") + 1
        shown = _shown(file.text, change.after(), line)
        if shown == f"without {method}":
            line += data[first.start : data.find(b"def ", first.start)].count(b"\n")
        else:
            above = [edit for _, other in changes for edit in other.edits if other.path == change.path]
            above = [edit for edit in above if edit.start < first.start]
            line += sum(edit.replacement.count("\n") - data[edit.start : edit.end].count(b"\n") for edit in above)
        found.append(MendPlace(method, line, shown))
    return tuple(sorted(found, key=lambda place: (place.is_gone, place.line)))


def _shown(before: str, after: str, line: int) -> str:
    """What a change makes of a text, to be read in one line: the statements that are new, or the whole one in which
    something is."""
    gone, made = (
        textwrap.dedent("\n".join(one for part in parts for one in part))
        for parts in zip(*changed_lines(before, after), strict=True)
    )
    if not made:
        # of a method that is gone its name says enough
        name = re.search(r"^def (\w+)", gone, re.MULTILINE)
        return f"without {name[1] if name else _in_a_line(gone) or gone.strip()}"
    return _in_a_line(made) or _whole(after, line) or " ".join(one.strip() for one in made.splitlines())


def _in_a_line(text: str) -> str:
    """Some lines of a file as one, without comments; empty if they are no whole statements."""
    for more in ("", "\n    pass", "\ndef f(): pass"):
        try:
            said = in_a_line(ast.parse(text + more).body)
        except SyntaxError:
            continue
        return said.removesuffix(more.strip()).rstrip()
    return ""


def _whole(text: str, line: int) -> str:
    """The innermost statement around a line, a block only to its colon."""
    around = [
        node
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.stmt) and node.lineno <= line <= (node.end_lineno or 0)
    ]
    if not around:
        return ""
    nearest = max(around, key=lambda node: node.lineno)
    return plain(ast.unparse(nearest)).splitlines()[0]


class _Writer:
    """Writes edits of one method into the text of its file."""

    def __init__(self, method: MethodText, file: FileText) -> None:
        self.method, self.file = method, file

    def all(self, edits: Sequence[Edit]) -> list[TextEdit]:
        """The edits as edits of the text, once it is sure that Python reads there what was meant."""
        if all(edit.new == NEVER for edit in edits) and self._is_named_once():
            return [self._without_it()]
        wanted = _said(with_edits(self.method, edits))
        for how in (self._in_old_words, self._anew, self._in_brackets):
            made = [one for edit in edits for one in self._one(edit, how)]
            if self._read(self.file.changed(made)) == wanted:
                return made
        raise Unwritten

    def _read(self, text: str) -> str:
        """What Python reads in a text for the body of the method."""
        tree = self.method.source.tree
        try:
            found = [n for n in ast.walk(ast.parse(text)) if isinstance(n, ast.FunctionDef) and n.name == tree.name]
        except SyntaxError:
            return ""
        # edits stand behind the line of its `def`, but for an import
        nearest = min(found, key=lambda node: abs(node.lineno - tree.lineno))
        return _said(nearest)

    def _is_named_once(self) -> bool:
        """True if nothing else in the file speaks of the method."""
        return len(re.findall(rf"\b{self.method.name}\b", self.file.text)) == 1

    def _without_it(self) -> TextEdit:
        """The file without the method, the comment above it and the empty lines above that."""
        tree = self.method.source.tree
        first = min([tree.lineno, *(one.lineno for one in tree.decorator_list)])
        while self.file.line(first - 1).lstrip().startswith("#"):
            first -= 1
        while not self.file.line(first - 1).strip():
            first -= 1
        return TextEdit(self.file.at(first, 0), self.file.end(tree.end_lineno or tree.lineno), "")

    def _in_old_words(self, edit: Edit, old: ast.AST) -> str:
        return with_old_words(edit.new, old, self.file) if isinstance(old, ast.expr) else self._anew(edit, old)

    def _anew(self, edit: Edit, _: ast.AST) -> str:
        return plain(edit.new, quote_of(self.file))

    def _in_brackets(self, edit: Edit, old: ast.AST) -> str:
        return f"({self._anew(edit, old)})"

    def _one(self, edit: Edit, how: Callable[[Edit, ast.AST], str]) -> Iterator[TextEdit]:
        if edit.how == "fair":
            decorators = self.method.source.tree.decorator_list
            if len(decorators) != 1:
                raise Unwritten
            yield said_besides(self.file, decorators[0], edit.new)
            return
        node = self.method.nodes[edit.part]
        assert isinstance(node, ast.stmt | ast.expr)
        assert node.end_lineno is not None
        assert node.end_col_offset is not None
        start = self.file.at(node.lineno, node.col_offset)
        end = self.file.at(node.end_lineno, node.end_col_offset)
        if edit.how == "instead":
            yield TextEdit(start, end, how(edit, node))
            return
        line = self.file.line(node.lineno).encode()
        above, behind = (
            line[: node.col_offset].decode(),
            self.file.line(node.end_lineno).encode()[node.end_col_offset :],
        )
        if above.strip() or behind.decode().partition("#")[0].strip():
            # it shares its line
            raise Unwritten
        newline, first = self.file.newline, self.file.at(node.lineno, 0)
        if edit.how == "without":
            yield TextEdit(first, self.file.end(node.end_lineno), "")
            return
        if edit.how == "only if":
            yield TextEdit(first, first, f"{above}if {self._anew(edit, node)}:{newline}{INDENT}")
            for number in range(node.lineno + 1, node.end_lineno + 1):
                yield TextEdit(self.file.at(number, 0), self.file.at(number, 0), INDENT)
            return
        lines = textwrap.indent(self._anew(edit, node), above).splitlines()
        new = "".join(f"{one}{newline}" for one in lines)
        if edit.how == "before":
            yield TextEdit(first, first, new)
        elif node.end_lineno < self.file.lines:
            at = self.file.at(node.end_lineno + 1, 0)
            yield TextEdit(at, at, new)
        else:
            at = end + len(behind)
            ends = self.file.text.endswith(("\n", "\r"))
            yield TextEdit(at + len(newline) * ends, at + len(newline) * ends, new if ends else newline + new.rstrip())


def _said(function: ast.FunctionDef) -> str:
    """What the statements of a function say."""
    return ast.dump(ast.Module([one for one in function.body if not isinstance(one, ast.Pass)], []))


def said_besides(file: FileText, call: ast.expr, new: str) -> TextEdit:
    """What a decorator or a declaration says besides, in place of what it says of the same. Raises Unwritten."""
    match call:
        case ast.Name(end_lineno=int(line), end_col_offset=int(column)):
            at = file.at(line, column)
            return TextEdit(at, at, f"({new})")
        case ast.Call(args=args, keywords=keywords, end_lineno=int(line), end_col_offset=int(column)):
            names = {one.arg for one in expression(f"dict({new})").keywords}  # type: ignore[attr-defined]
            names |= {"fair_per"} if "fair" in names else set()
            end, old = file.at(line, column) - 1, [keyword for keyword in keywords if keyword.arg in names]
            if not old:
                return TextEdit(end, end, f", {new}" if args or keywords else new)
            last = old[-1].value
            if old == keywords[keywords.index(old[0]) :][: len(old)] and last.end_lineno is not None:
                start, until = (
                    file.at(old[0].lineno, old[0].col_offset),
                    file.at(last.end_lineno, last.end_col_offset or 0),
                )
                if new == KEPT and args and old[0] == keywords[0]:
                    # what a network is by default is not said
                    before = args[-1]
                    return TextEdit(file.at(before.end_lineno or 0, before.end_col_offset or 0), until, "")
                return TextEdit(start, until, new)
    raise Unwritten


def _import_of_require(file: FileText) -> list[TextEdit]:
    """What has a file import `require` too."""
    for node in ast.parse(file.text).body:
        if isinstance(node, ast.ImportFrom) and node.module == "quorate" and node.names[-1].end_lineno is not None:
            at = file.at(node.names[-1].end_lineno, node.names[-1].end_col_offset or 0)
            return [TextEdit(at, at, ", require")]
    raise Unwritten
