"""The source lines that make two versions of a model take the same step differently.

Both versions run the step under a tracer. A statement counts as edited if one version ran it, and the other entered a
function of the same name that lacks it. This needs no textual diff, so it also compares a subclass with its base.
Generated statements take part in the comparison, but the declarations behind them are quoted instead.
"""

import ast
import copy
import functools
import linecache
import re
import sys
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain
from pathlib import Path
from types import CodeType, FrameType
from typing import Any

from quorate.data.divergence import OMITTED_LINES, EditedLine
from quorate.data.errors import Span
from quorate.execution.divergence.edited_constants import edited_constants
from quorate.execution.divergence.edited_declarations import DeclarationPart, declaration_parts, edited_declarations
from quorate.execution.step_replay import guard_of
from quorate.host.step_polling import call_traced
from quorate.language.code_analysis.call_graph import tree_nodes
from quorate.language.code_analysis.members import method_function
from quorate.language.history.erasure import history_lines
from quorate.language.model import Model
from quorate.language.source.locations import is_generated_path, is_quorate_source, name_span, node_span
from quorate.language.source.parse_cache import parse_file

MAX_LINES_PER_VERSION = 3
_source_text = functools.lru_cache(maxsize=4096)(ast.unparse)
"""The text of a node of a parsed file, which is never modified."""


@dataclass(frozen=True)
class SourceEdit:
    """The edited `lines` that a step ran, their place in the new version, and the functions that have them."""

    lines: tuple[EditedLine, ...]
    span: Span | None
    functions: tuple[str, ...]


@dataclass(frozen=True)
class _RanStatement:
    """A simple statement, or the condition or iterable of a compound one."""

    path: str
    qualified_name: str
    function: ast.FunctionDef
    node: ast.stmt | ast.expr

    @property
    def name(self) -> tuple[str, bool]:
        """The function's name, and whether it is a method."""
        return self.function.name, "." in self.qualified_name

    @property
    def is_generated(self) -> bool:
        return is_generated_path(self.path)

    @property
    def mentioned_names(self) -> list[str]:
        """The attributes that the statement uses, and the name of its function."""
        return [*(node.attr for node in ast.walk(self.node) if isinstance(node, ast.Attribute)), self.function.name]


def find_edit(
    run_old: Callable[[], object],
    run_new: Callable[[], object],
    models: tuple[Model, Model],
    *,
    at_end: bool,
    reads: Collection[str] = (),
) -> SourceEdit:
    """Compare the code that two calls run. `at_end` prefers the last edits, which are nearest to a false guard.

    Otherwise, if there are too many edits, those are preferred that mention a variable which the property `reads`.
    """
    old, new = _ran_statements(run_old), _ran_statements(run_new)
    differing = [list(_edited_lines(old, new, is_old=True)), list(_edited_lines(new, old, is_old=False))]
    history = {line for model in models for line in _omitted_history(model)}
    differing = [[(ran, number) for ran, number in side if (ran.path, number) not in history] for side in differing]
    written = [[(ran, number) for ran, number in side if not ran.is_generated] for side in differing]
    removed, added = (_most_telling(side, reads, at_end=at_end) for side in written)
    functions = tuple(ran.function.name for ran, _ in (*removed, *added))
    quoted = [(ran.path, number, side is written[0]) for side in written for ran, number in side]
    omitted = {(ran.path, number) for ran, number in chain(*written)} - {(ran.path, n) for ran, n in (*removed, *added)}
    spans = [Span(ran.path, number, 0, number, 0) for ran, number in added]

    old_code, new_code = ([(ran.path, ran.node) for ran in side] for side in (old, new))
    if generated := [ran for side in differing for ran, _ in side if ran.is_generated]:
        names = [name for ran in generated for name in ran.mentioned_names]
        # An edit of a method also changes the code that wraps it.
        edits = edited_declarations(*models, names, may_guess=not quoted)
        for old_parts, new_parts in edits[:MAX_LINES_PER_VERSION]:
            quoted += [(path, number, True) for path, number in _lines_missing_from(old_parts, new_parts)]
            new_lines = _lines_missing_from(new_parts, old_parts)
            quoted += [(path, number, False) for path, number in new_lines]
            spans += [Span(path, number, 0, number, 0) for path, number in new_lines]
            spans += [node_span(node, path) for path, node in new_parts]
        # An unchanged declaration may read an edited constant.
        old_code += [part for name in names for part in declaration_parts(models[0], name)]
        new_code += [part for name in names for part in declaration_parts(models[1], name)]
    for before, after in edited_constants(models[0], old_code, models[1], new_code)[:MAX_LINES_PER_VERSION]:
        quoted += [(before.path, before.node.lineno, True), (after.path, after.node.lineno, False)]
        spans.append(after.span())

    # A deletion leaves no line to point at, only its function.
    entered = [ran for ran in new if not ran.is_generated and (ran.function.name in functions or not old)]
    spans += [name_span(ran.function, ran.path) for ran in entered]
    lines: list[EditedLine] = []
    for path, number, is_removed in dict.fromkeys(quoted):
        text = OMITTED_LINES if (path, number) in omitted else _line_text(path, number)
        if text != OMITTED_LINES or not lines or (lines[-1].text, lines[-1].is_removed) != (text, is_removed):
            lines.append(EditedLine(Path(path).name, number, text, is_removed))
    return SourceEdit(tuple(lines), next(iter(spans), None), functions)


def last_call_of_generated_code(run: Callable[[], object]) -> Span | None:
    """Call `run`, and return the last of the user's statements that calls a generated method, if it stops in one."""
    statements = _ran_statements(run)
    called = {ran.function.name for ran in statements if ran.is_generated}
    last = next((ran for ran in reversed(statements) if not ran.is_generated), None)
    if last is None or called.isdisjoint(getattr(node, "attr", None) for node in ast.walk(last.node)):
        return None
    return node_span(last.node, last.path)


def _omitted_history(model: Model) -> Iterator[tuple[str, int]]:
    """Yield the lines of the history updates that a model skips. A tracer sees the skip as a run of the first line."""
    for base in () if model._keeps_history else model._declaring_classes():
        for function in filter(None, map(method_function, vars(base).values())):
            yield from ((function.__code__.co_filename, number) for number in history_lines(function))


def _lines_missing_from(own: Sequence[DeclarationPart], other: Sequence[DeclarationPart]) -> list[tuple[str, int]]:
    texts = {_line_text(path, number) for path, node in other for number in _line_numbers(node)}
    lines = [(path, number) for path, node in own for number in _line_numbers(node)]
    return [line for line in lines if _line_text(*line) not in texts][:MAX_LINES_PER_VERSION]


def _most_telling(
    lines: list[tuple[_RanStatement, int]], reads: Collection[str], *, at_end: bool
) -> list[tuple[_RanStatement, int]]:
    """Choose the lines to quote: a changed condition, those that mention one of the `reads`, and other effects."""
    ordered = lines[::-1] if at_end else lines
    conditions = [line for line in ordered if isinstance(line[0].node, ast.expr) or guard_of(line[0].node)]

    def rank(line: tuple[_RanStatement, int]) -> tuple[bool, bool, bool]:
        node = line[0].node
        is_relevant = not at_end and any(getattr(part, "attr", None) in reads for part in ast.walk(node))
        assigns_local = isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Name)
        return line not in conditions[:1], assigns_local, not is_relevant

    kept = sorted(ordered, key=rank)[:MAX_LINES_PER_VERSION]
    return [line for line in lines if line in kept]


def _edited_lines(
    own: list[_RanStatement], other: list[_RanStatement], *, is_old: bool
) -> Iterator[tuple[_RanStatement, int]]:
    """Yield the statements of `own` that the other version lacks, with the number of each line that differs."""
    if not other:
        # Only this version has the action.
        first = next((ran for ran in own if not ran.is_generated), next(iter(own), None))
        yield from ((ran, ran.node.lineno) for ran in own if first and ran.function is first.function)
    for ran in own:
        namesakes = {(item.path, item.function) for item in other if item.name == ran.name}
        statements = {_source_text(node) for _, function in namesakes for node in _statements(function)}
        statements |= {text for _, function in namesakes for text in _with_locals_of(ran.function, function)}
        source = _source_text(ran.node)
        # An override that stopped before its call of `super()` has not removed what it inherits.
        is_unreached = all(item.qualified_name != ran.qualified_name for item in other)
        has_stopped = all(_extends(function) for _, function in namesakes)
        is_inherited = is_unreached and has_stopped and (is_old or not _extends(ran.function))
        if not namesakes or is_inherited or source in statements or _only_delegates(ran) or _is_docstring(ran.node):
            continue
        texts = {_line_text(path, number) for path, function in namesakes for number in _line_numbers(function)}
        numbers = [number for number in _line_numbers(ran.node) if _line_text(ran.path, number) not in texts]
        # The lines that only open or close a long call say nothing.
        telling = [number for number in numbers if not re.fullmatch(r".*\(|\W+", _line_text(ran.path, number))]
        yield from ((ran, number) for number in telling or numbers)


@functools.lru_cache(maxsize=64)
def _with_locals_of(model: ast.FunctionDef, function: ast.FunctionDef) -> list[str]:
    """Return the statements of `function`, with each local that `model` has renamed under its name there."""
    wanted = _local_names(model)
    own = _local_names(function)
    gone = [name for name in own if name not in wanted]
    names = dict(zip(gone, (name for name in wanted if name not in own), strict=False))
    if not names:
        return []
    renamed = copy.deepcopy(function)
    for node in ast.walk(renamed):
        if isinstance(node, ast.Name):
            node.id = names.get(node.id, node.id)
    return list(map(ast.unparse, _statements(renamed)))


def _local_names(function: ast.FunctionDef) -> list[str]:
    stored = (node.id for node in ast.walk(function) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store))
    return list(dict.fromkeys([*(argument.arg for argument in function.args.args), *stored]))


def _extends(function: ast.FunctionDef) -> bool:
    return f"super().{function.name}(" in _source_text(function)


def _only_delegates(ran: _RanStatement) -> bool:
    """Return True for an override's call of the overridden method with its own arguments."""
    arguments = ", ".join(argument.arg for argument in ran.function.args.args[1:])
    return _source_text(ran.node).removeprefix("return ") == f"super().{ran.function.name}({arguments})"


def _ran_statements(run: Callable[[], object]) -> list[_RanStatement]:
    statements = []
    for code, line in ran_lines(run):
        if (function := _source_function(code)) is not None:
            nodes = [node for node in _statements(function) if line in _line_numbers(node)]
            # A function that consists of its docstring is entered too.
            nodes = [*function.body] if len(function.body) == 1 and _is_docstring(function.body[0]) else nodes
            statements += [_RanStatement(code.co_filename, code.co_qualname, function, node) for node in nodes]
    return list(dict.fromkeys(statements))


def _source_function(code: CodeType) -> ast.FunctionDef | None:
    """Return the function that has the source of a code object. That of a step is its process or transaction."""
    functions = parse_file(code.co_filename).functions
    function = functions.get((code.co_firstlineno, code.co_name))
    if function is not None or code.co_name.startswith("<"):
        return function
    enclosing = [item for item in functions.values() if code.co_firstlineno in _line_numbers(item)]
    return max(enclosing, key=lambda item: item.lineno, default=None)


def ran_lines(run: Callable[[], object]) -> list[tuple[CodeType, int]]:
    """Call `run`, and return the lines outside of Quorate that it executes, in order."""
    lines: dict[tuple[CodeType, int], None] = {}

    def trace(frame: FrameType, event: str, _argument: object) -> Any:
        if is_quorate_source(frame.f_code.co_filename):
            return None
        if frame.f_globals.get("__name__", "").partition(".")[0] in sys.stdlib_module_names:
            return None
        if event == "line":
            lines[frame.f_code, frame.f_lineno] = None
        return trace

    call_traced(trace, run)
    return list(lines)


def _statements(function: ast.FunctionDef) -> Iterator[ast.stmt | ast.expr]:
    for node in tree_nodes(function):
        match node:
            case ast.If(test=head) | ast.While(test=head) | ast.For(iter=head) | ast.Match(subject=head):
                yield head
            case ast.stmt() if not hasattr(node, "body"):
                yield node


def _line_numbers(node: ast.stmt | ast.expr) -> range:
    return range(node.lineno, (node.end_lineno or node.lineno) + 1)


def _line_text(path: str, number: int) -> str:
    return linecache.getline(path, number).strip()


def _is_docstring(node: ast.AST) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)
