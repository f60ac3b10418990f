"""The statements that only one version of an edited function has, and that a search must therefore run."""

from __future__ import annotations

import ast
import difflib
import linecache
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from quorate.analyses.suite.edits.function_edits import EditedFunction, SourcePair
from quorate.analyses.suite.edits.functions import FunctionSource, ModelFunction, names_in
from quorate.language.source.locations import is_generated_path


class EditedStatement(NamedTuple):
    """The first line of a statement of the old or the new version."""

    path: str
    line: int
    is_old: bool

    def __str__(self) -> str:
        text = linecache.getline(self.path, self.line).strip()
        return f"{'the removed' if self.is_old else 'the edited'} line `{text}` ({Path(self.path).name}:{self.line})"


class _Statement(NamedTuple):
    """A statement's place, and a `key` that an edit of it, of its indentation or of a constant in it changes."""

    path: str
    line: int
    key: object


def edited_statements(sources: SourcePair, edited: Iterable[EditedFunction]) -> Iterator[EditedStatement]:
    """Yield the new statements, and then the old ones."""
    for function in edited:
        old = _statements(sources.old, function.old)
        new = _statements(sources.new, function.new)
        matcher = difflib.SequenceMatcher(None, [item.key for item in old], [item.key for item in new], autojunk=False)
        changes = [ranges for kind, *ranges in matcher.get_opcodes() if kind != "equal"]
        # If no statement explains the edit, as when a default value has changed, it may affect any of them.
        for old_start, old_end, new_start, new_end in changes or [[0, 0, 0, len(new)]]:
            yield from (EditedStatement(path, line, is_old=False) for path, line, _ in new[new_start:new_end])
            yield from (EditedStatement(path, line, is_old=True) for path, line, _ in old[old_start:old_end])


def _statements(source: FunctionSource, functions: Sequence[ModelFunction]) -> list[_Statement]:
    statements = []
    for function in functions:
        path = function.code.__code__.co_filename
        # The code around a generated function, or a lambda, has the edited line.
        if is_generated_path(path) or function.code.__name__ == "<lambda>":
            continue
        for node, nesting in _nested(function.tree, ()):
            head = [child for child in ast.iter_child_nodes(node) if not isinstance(child, _BLOCK_PARTS)]
            constants = source.definitions(names_in(head), functions)
            key = nesting, type(node), tuple(map(ast.dump, head)), tuple(constants)
            statements.append(_Statement(path, node.lineno, key))
    return statements


_BLOCK_PARTS = (ast.stmt, ast.match_case)


def _nested(node: ast.AST, nesting: tuple[str, ...]) -> Iterator[tuple[ast.stmt, tuple[str, ...]]]:
    """Yield the statements in a node that have an effect, each with the blocks around it."""
    if isinstance(node, ast.match_case):
        nesting = (*nesting, ast.dump(node.pattern), ast.dump(node.guard or ast.Pass()))
    for block in ("body", "orelse", "cases"):
        for child in getattr(node, block, ()):
            is_text = isinstance(child, ast.Expr) and isinstance(child.value, ast.Constant)
            if isinstance(child, ast.stmt) and not is_text and not isinstance(child, ast.Pass):
                yield child, (*nesting, block)
            yield from _nested(child, (*nesting, block))
