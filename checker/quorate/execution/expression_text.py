"""The source text of an expression as an explanation prints it, with names replaced by what they stand for."""

from __future__ import annotations

import ast
import linecache
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from quorate.data.trace import Place

PRECEDENCE = (ast.Lambda, ast.IfExp, ast.Or, ast.And, ast.Not, ast.Compare, ast.BinOp, ast.USub, ast.Attribute)
"""Python's operators, lowest precedence first. All binary operators count as one."""


@dataclass(frozen=True)
class ExplainedText:
    """How the source of one file reads in the explanation: loop variables as their values, parameters as the caller
    wrote them, enum members by their name alone. `places` are the parameters that are given a place of the state."""

    path: str
    names: Mapping[str, str]
    places: Mapping[str, Place] = field(default_factory=dict)

    def bound(self, more: Mapping[str, str]) -> ExplainedText:
        places = {name: place for name, place in self.places.items() if name not in more}
        return ExplainedText(self.path, {**self.names, **more}, places)

    def without(self, names: set[str]) -> ExplainedText:
        """Return a copy that leaves these names as they are, because they were bound again."""
        texts = {name: text for name, text in self.names.items() if name not in names}
        return ExplainedText(self.path, texts, {name: one for name, one in self.places.items() if name not in names})

    def of(self, node: ast.expr) -> str:
        """The source of an expression, on one line."""
        if getattr(node, "is_sourceless", False):
            return re.sub(r"(?<![\w.])\w+", lambda name: self.names.get(name[0], name[0]), ast.unparse(node))
        lines = [linecache.getline(self.path, number).encode() for number in range(node.lineno, _end(node)[0] + 1)]
        pieces, (line, column) = [], (node.lineno, node.col_offset)
        for part, text in sorted(self._replaced(node), key=lambda found: (found[0].lineno, found[0].col_offset)):
            pieces += [_between(lines, node.lineno, (line, column), (part.lineno, part.col_offset)), text]
            line, column = _end(part)
        pieces.append(_between(lines, node.lineno, (line, column), _end(node)))
        return " ".join("".join(pieces).split()).replace("( ", "(").replace(" )", ")")

    def _replaced(self, node: ast.AST, parent: ast.AST | None = None) -> Iterator[tuple[ast.expr, str]]:
        if isinstance(node, ast.Name) and node.id in self.names:
            text = self.names[node.id]
            yield node, text if parent is None else as_operand(text, parent)
        elif isinstance(node, ast.GeneratorExp | ast.ListComp | ast.SetComp):
            # only the first iterable is evaluated outside the scope of the loop variables
            first, *rest = node.generators
            yield from self._replaced(first.iter)
            inner = self.without(loop_variables(node.generators))
            for child in (node.elt, *first.ifs, *rest):
                yield from inner._replaced(child)
        elif isinstance(node, ast.Attribute) and _is_member(node):
            yield node, node.attr
        else:
            for child in ast.iter_child_nodes(node):
                yield from self._replaced(child, node)


def _end(node: ast.expr) -> tuple[int, int]:
    return node.end_lineno or node.lineno, node.end_col_offset or node.col_offset


def _between(lines: list[bytes], first: int, start: tuple[int, int], stop: tuple[int, int]) -> str:
    """The text between two positions, without comments."""
    found = []
    for number in range(start[0], stop[0] + 1):
        line = lines[number - first]
        low = start[1] if number == start[0] else 0
        text = line[low : stop[1]] if number == stop[0] else line[low:].split(b"  #")[0]
        found.append(text.decode())
    return "\n".join(found)


def _is_member(node: ast.Attribute) -> bool:
    """True if this is `m.Role.LEADER`: a member of a class, written in capitals."""
    inner = node.value
    owner = inner.attr if isinstance(inner, ast.Attribute) else inner.id if isinstance(inner, ast.Name) else ""
    return owner[:1].isupper() and node.attr.isupper()


def _precedence(node: ast.AST) -> int:
    """The position of a node's operator in `PRECEDENCE`; an atom comes after all of them."""
    operator = node.op if isinstance(node, ast.BoolOp | ast.UnaryOp) else node
    return PRECEDENCE.index(type(operator)) if type(operator) in PRECEDENCE else len(PRECEDENCE)


def as_operand(text: str, operator: ast.AST) -> str:
    """Parenthesize an expression if it would otherwise change its meaning as an operand of `operator`."""
    outer = _precedence(operator)
    try:
        node = ast.parse(text, mode="eval").body
    except (SyntaxError, ValueError):
        # the printed form of a value
        return text
    # an expression that is parenthesized already starts after the opening parenthesis
    inner, is_enclosed = _precedence(node), node.col_offset > 0
    may_chain = isinstance(operator, ast.BoolOp | ast.UnaryOp | ast.Attribute)
    is_safe = inner > outer or (inner == outer and may_chain) or len(PRECEDENCE) in (inner, outer)
    return text if is_safe or is_enclosed else f"({text})"


def loop_variables(generators: Iterable[ast.comprehension]) -> set[str]:
    """Return the names that the generators of a comprehension bind."""
    return {node.id for one in generators for node in ast.walk(one.target) if isinstance(node, ast.Name)}
