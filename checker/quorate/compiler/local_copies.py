"""Locals that copy a part of the state, as in `me = self.peer[s]`.

With ordinary Python objects, `me` would be an alias. In a model it is a snapshot, which a later write leaves stale.
The analysis compares the source text of access paths within one method.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from dataclasses import dataclass, replace

from quorate.compiler.source import SourceFunction, assigned_names
from quorate.data.errors import Diagnostic, join_names
from quorate.language.enabled import MUTATING_METHODS

AccessPath = tuple[str, ...]
"""The source of a name, and of the attributes and subscripts after it: `("self", ".peer", "[s]")`."""


@dataclass(frozen=True, order=True)
class _LocalCopy:
    """A local that was read from `source`. If `written_in` is a line, that has changed the `part` below the source."""

    name: str
    source: AccessPath
    line: int
    written_in: int = 0
    part: AccessPath = ()


def replacement_hint(function: SourceFunction, name: str) -> str | None:
    """Return the edit that makes a copy of the state behave as an alias, or None if `name` is no such copy."""
    copies = [copy for node in function.nodes for copy in _copies_made(function, node) if copy.name == name]
    if len({copy.source for copy in copies}) != 1:
        return None
    uses = {node.lineno for node in function.nodes if isinstance(node, ast.Name) and node.id == name}
    lines = [str(line) for line in sorted(uses - {copy.line for copy in copies} or uses)]
    where = f"line{'s' * (len(lines) > 1)} {join_names(lines)}"
    return f"{name} is a copy: replace it with {''.join(copies[0].source)} in {where}"


def stale_read_warnings(function: SourceFunction) -> list[Diagnostic]:
    """Warn of each read of a copy that would give another value if the copy were an alias."""
    if not any(True for node in function.nodes for _ in _copies_made(function, node)):
        return []
    flow = _CopyFlow(function)
    flow.after_block(function.tree.body, set())
    return list(flow.warnings.values())


class _CopyFlow:
    """A forward analysis of the copies that may exist at each statement."""

    def __init__(self, function: SourceFunction) -> None:
        self.function = function
        self.warnings: dict[ast.expr, Diagnostic] = {}
        self.at_loop_exits: set[_LocalCopy] = set()

    def after_block(self, body: list[ast.stmt], copies: set[_LocalCopy]) -> set[_LocalCopy]:
        for statement in body:
            copies = self._after_statement(statement, copies)
        return copies

    def _after_statement(self, node: ast.stmt, copies: set[_LocalCopy]) -> set[_LocalCopy]:
        match node:
            case ast.If(test, body, orelse):
                self._check_reads(test, copies)
                return self.after_block(body, copies) | self.after_block(orelse, copies)
            case ast.Match(subject, cases):
                self._check_reads(subject, copies)
                return copies.union(*(self.after_block(case.body, copies) for case in cases))
            case ast.For(_, source, body, orelse):
                self._check_reads(source, copies)
                outer_exits, self.at_loop_exits = self.at_loop_exits, set()
                # The second iteration reads what the first has written.
                for _ in range(2):
                    copies = copies | self.after_block(body, copies) | self.at_loop_exits
                self.at_loop_exits = outer_exits
                return self.after_block(orelse, copies)
            case ast.Break() | ast.Continue():
                self.at_loop_exits |= copies
                return set()
        self._check_reads(node, copies)
        if isinstance(node, ast.Return):
            return set()
        rebound = set(assigned_names(ast.walk(node)))
        for path in _written_paths(node):
            copies = {later for copy in copies for later in _after_write(copy, path, node.lineno)}
        return {copy for copy in copies if copy.name not in rebound} | set(_copies_made(self.function, node))

    def _check_reads(self, node: ast.AST, copies: set[_LocalCopy]) -> None:
        for read, (name, *part) in _reads(node):
            for copy in sorted(copies):
                if copy.written_in and copy.name == name and _may_overlap(copy.part, part):
                    source = "".join(copy.source)
                    origin = f"{name} in line {read.lineno} is a copy from line {copy.line}"
                    message = f"{origin}, and misses the write in line {copy.written_in}"
                    hint = f"write {source}{''.join(part)} for the new value, or read the old one before that write"
                    self.warnings.setdefault(
                        read, Diagnostic("Q910", message, self.function.span(read), hint, "warning")
                    )


def _after_write(copy: _LocalCopy, path: AccessPath, line: int) -> Iterator[_LocalCopy]:
    # Replacing the whole object would leave an alias with the old one too.
    if copy.written_in or copy.source[: len(path)] != path:
        yield copy
    depth = len(copy.source)
    if not copy.written_in and len(path) > depth and path[:depth] == copy.source:
        yield replace(copy, written_in=line, part=path[depth:])


def _may_overlap(written: AccessPath, read: list[str]) -> bool:
    """Return False if the paths lead to different fields. Any two subscripts may be equal."""
    return not any(one != other and one[0] == other[0] == "." for one, other in zip(written, read, strict=False))


def _path_of(node: ast.AST) -> AccessPath:
    match node:
        case ast.Name(name):
            return (name,)
        case ast.Attribute(owner, attribute) if prefix := _path_of(owner):
            return (*prefix, f".{attribute}")
        case ast.Subscript(owner, index) if prefix := _path_of(owner):
            return (*prefix, f"[{ast.unparse(index)}]")
    return ()


def _copies_made(function: SourceFunction, node: ast.AST) -> Iterator[_LocalCopy]:
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
            pairs = list(zip(targets, values, strict=False))
        case ast.Assign([target], value) | ast.AnnAssign(target, _, ast.expr() as value):
            pairs = [(target, value)]
        case _:
            return
    for target, value in pairs:
        path = _path_of(value)
        is_state = len(path) > 1 and [path[0]] == function.parameters[:1]
        if (
            isinstance(target, ast.Name)
            and is_state
            and not any(isinstance(part, ast.Slice) for part in ast.walk(value))
        ):
            yield _LocalCopy(target.id, path, node.lineno)


def _written_paths(statement: ast.stmt) -> Iterator[AccessPath]:
    for node in ast.walk(statement):
        match node:
            case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store() | ast.Del()):
                yield _path_of(node)
            case ast.Call(ast.Attribute(owner, method)) if method in MUTATING_METHODS:
                yield (*_path_of(owner), "[...]")
            case ast.AugAssign(target, _, ast.Set() | ast.List() | ast.SetComp() | ast.ListComp()):
                yield (*_path_of(target), "[...]")


def _reads(node: ast.AST) -> Iterator[tuple[ast.expr, AccessPath]]:
    """Yield the longest access paths that a node reads."""
    if isinstance(node, ast.Name | ast.Attribute | ast.Subscript) and (path := _path_of(node)):
        if isinstance(node.ctx, ast.Load):
            yield node, path
        while isinstance(node, ast.Attribute | ast.Subscript):
            if isinstance(node, ast.Subscript):
                yield from _reads(node.slice)
            node = node.value
    else:
        for child in ast.iter_child_nodes(node):
            yield from _reads(child)
