"""The statements that only one version of an edited function has, and that a search must therefore run.

Each arm of a conditional expression counts as a statement, as it would in an `if`.
"""

import ast
import difflib
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from quorate.analyses.suite.definitions.source_analysis import CodeSlice
from quorate.analyses.suite.edits.function_edits import EditedFunction, SourcePair
from quorate.analyses.suite.edits.functions import FunctionSource, ModelFunction
from quorate.data.errors import Span
from quorate.language.source.locations import is_generated_path, node_span

type Context = tuple[str, ...]
"""The conditions and blocks around a statement."""


class EditedStatement(NamedTuple):
    place: Span
    is_arm: bool
    is_old: bool

    def __str__(self) -> str:
        line = f"the {'removed' if self.is_old else 'edited'} line `{self.place.source_line().strip()}`"
        return f"{'an arm of ' if self.is_arm else ''}{line} ({Path(self.place.path).name}:{self.place.line})"


def edited_statements(sources: SourcePair, edited: Iterable[EditedFunction]) -> Iterator[EditedStatement]:
    """Yield the statements with another text, with other constants, or under other conditions."""
    for function in edited:
        old = dict(_statements(sources.old, function.old))
        new = dict(_statements(sources.new, function.new))
        matcher = difflib.SequenceMatcher(None, list(old.values()), list(new.values()), autojunk=False)
        for kind, old_start, old_end, new_start, new_end in matcher.get_opcodes():
            if kind != "equal":
                yield from (EditedStatement(*place, is_old=False) for place in list(new)[new_start:new_end])
                yield from (EditedStatement(*place, is_old=True) for place in list(old)[old_start:old_end])


def _statements(
    source: FunctionSource, functions: Sequence[ModelFunction]
) -> Iterator[tuple[tuple[Span, bool], object]]:
    """Yield the place of each statement and whether it is an arm, with a key that changes with its own meaning."""
    for function in functions:
        path = function.code.__code__.co_filename
        # The code around a generated function, or a lambda, has the edited line.
        if is_generated_path(path) or function.code.__name__ == "<lambda>":
            continue
        defaults = source.fingerprint("", (function.code.__defaults__, function.code.__kwdefaults__)).digest
        for node, context in _nested(function.tree, (defaults,)):
            is_arm = isinstance(node, ast.expr)
            constants, _ = source.own_fingerprint(CodeSlice(function.code, (_head(node),)))
            yield (node_span(node, path), is_arm), (context, _head_text(node), constants.digest)


def _head_text(node: ast.stmt | ast.expr) -> str:
    return ast.dump(_head(node)) + (ast.dump(node.target) if isinstance(node, ast.For) else "")


def _head(node: ast.stmt | ast.expr) -> ast.stmt:
    """Return a statement without its blocks."""
    match node:
        case ast.expr():
            return ast.copy_location(ast.Expr(node), node)
        case ast.If(test=value) | ast.While(test=value) | ast.For(iter=value) | ast.Match(subject=value):
            return ast.copy_location(ast.Expr(value), node)
    return node


def _nested(node: ast.AST, context: Context) -> Iterator[tuple[ast.stmt | ast.expr, Context]]:
    """Yield the statements in a node that have an effect, and their arms."""
    if isinstance(node, ast.match_case):
        context = (*context, ast.dump(node.pattern), ast.dump(node.guard or ast.Pass()))
    elif isinstance(node, ast.stmt) and _head(node) is not node:
        context = (*context, _head_text(node))
    for block in ("body", "orelse", "cases"):
        for child in getattr(node, block, ()):
            is_text = isinstance(child, ast.Expr) and isinstance(child.value, ast.Constant)
            if isinstance(child, ast.stmt) and not is_text and not isinstance(child, ast.Pass):
                yield child, (*context, block)
                yield from _arms(_head(child), (*context, block))
            yield from _nested(child, (*context, block))


def _arms(node: ast.AST, context: Context) -> Iterator[tuple[ast.expr, Context]]:
    for child in ast.iter_child_nodes(node):
        inner = context
        if isinstance(node, ast.IfExp) and isinstance(child, ast.expr) and child is not node.test:
            inner = (*context, ast.dump(node.test), "body" if child is node.body else "orelse")
            yield child, inner
        yield from _arms(child, inner)
