"""Formulas about runs whose parts Python has joined: to it, `eventually(a and b)` is `eventually(b)`."""

from __future__ import annotations

import ast
from collections.abc import Iterator

from quorate.data.errors import Diagnostic
from quorate.language.declaration_hints import FORMULAS, PLAIN
from quorate.language.source.locations import set_values, span_of

WORDS: dict[type[ast.AST], tuple[str, str]] = {
    ast.And: ("and_", "`and` between conditions gives the last one, and drops the others"),
    ast.Or: ("or_", "`or` between conditions gives the first one, and drops the others"),
    ast.Not: ("not_", "`not` before a condition gives False"),
}
"""For each of Python's words: how it stands in the text, and the function to write for it."""


def joined_by_python(model: type) -> Iterator[Diagnostic]:
    """The mistakes of this kind in the body of a class, and in its module."""
    for path, value in set_values(model):
        for node in _joined(value, inside=False):
            what = WORDS[type(node.op)][1]
            yield Diagnostic("Q021", what, span_of(node, path), f"write {ast.unparse(_meant(node))}")


def _joined(node: ast.expr, *, inside: bool) -> Iterator[ast.BoolOp | ast.UnaryOp]:
    """The outermost places where Python joins formulas, or conditions `inside` of one."""
    match node:
        case ast.BoolOp() | ast.UnaryOp(op=ast.Not()):
            if inside or any(_is_formula(part) for part in ast.walk(node)):
                yield node
        case ast.Call() if _is_formula(node):
            for given in node.args:
                yield from _joined(given, inside=True)
        case ast.List(elts=parts) | ast.Tuple(elts=parts):
            for part in parts:
                yield from _joined(part, inside=inside)
        case ast.IfExp():
            for part in (node.body, node.orelse):
                yield from _joined(part, inside=inside)


def _is_formula(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id in (*FORMULAS, *PLAIN)


def _meant(node: ast.expr) -> ast.expr:
    """The formula with the words for formulas."""
    match node:
        case ast.BoolOp(op=word, values=parts):
            return ast.Call(ast.Name(WORDS[type(word)][0]), [_meant(part) for part in parts], [])
        case ast.UnaryOp(op=ast.Not(), operand=part):
            return ast.Call(ast.Name("not_"), [_meant(part)], [])
        case ast.Call() if _is_formula(node):
            return ast.Call(node.func, [_meant(part) for part in node.args], node.keywords)
    return node
