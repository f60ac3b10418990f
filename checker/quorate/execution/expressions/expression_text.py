"""Printing of an expression's source for explanations, with names replaced by their values or arguments."""

import ast
import linecache
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from quorate.data.trace import StatePath

PRECEDENCE = (ast.Lambda, ast.IfExp, ast.Or, ast.And, ast.Not, ast.Compare, ast.BinOp, ast.USub, ast.Attribute)
"""Python's operators, lowest precedence first. All binary operators count as one."""


@dataclass(frozen=True)
class SourcePrinter:
    """A printer for the expressions of one source file.

    `names` maps loop variables and indices to their values, and parameters to the caller's source. `locations` maps
    parameters and locals to the state locations that they stand for, and `reads` to those that they were computed from.
    Enum members are printed without their class.

    `as_written` keeps the names of loop variables, whose values are in `bindings`, and substitutes only `written`.
    `aliases` maps a name for a record or collection of the state to the expression for its cell, and
    `definitions` maps a local to the expression that computed it.
    """

    path: str
    names: Mapping[str, str]
    locations: Mapping[str, StatePath] = field(default_factory=dict)
    reads: Mapping[str, tuple[StatePath, ...]] = field(default_factory=dict)
    written: Mapping[str, str] = field(default_factory=dict)
    aliases: Mapping[str, str] = field(default_factory=dict)
    definitions: Mapping[str, str] = field(default_factory=dict)
    bindings: tuple[tuple[str, str], ...] = ()
    locals: frozenset[str] = frozenset()

    def with_binding(self, name: str, value: str) -> SourcePrinter:
        """Add a loop variable. It gets a prime if a caller or an outer loop has a variable of the same name."""
        unique = name
        while unique in dict(self.bindings):
            unique += "'"
        return replace(self, written={**self.written, name: unique}, bindings=(*self.bindings, (unique, value)))

    def as_written(self, node: ast.expr) -> str:
        """Return the source of an expression in the names of the property, with `self.` only where it is needed."""
        text = replace(self, names=self.written).format(node)
        taken = self.locals | set(dict(self.bindings)) | loop_variables(_clauses(node))
        text = re.sub(r"(?<![\w.])self\.(\w+)", lambda use: use[0] if use[1] in taken else use[1], text)
        return text.replace("[: ", "[:")

    def with_names(self, names: Mapping[str, str]) -> SourcePrinter:
        return replace(self.without(set(names)), names={**self.names, **names})

    def without(self, names: set[str]) -> SourcePrinter:
        """Return a copy of the printer that no longer substitutes the given names, because they were rebound."""
        return SourcePrinter(
            self.path,
            {name: text for name, text in self.names.items() if name.partition(".")[0] not in names},
            {name: location for name, location in self.locations.items() if name not in names},
            {name: paths for name, paths in self.reads.items() if name not in names},
            {name: text for name, text in self.written.items() if name not in names},
            {name: text for name, text in self.aliases.items() if name not in names},
            {name: text for name, text in self.definitions.items() if name not in names},
            self.bindings,
            self.locals,
        )

    def format(self, node: ast.expr) -> str:
        """Return the source of an expression on one line, with the substitutions applied."""
        if getattr(node, "is_sourceless", False):
            return re.sub(r"(?<![\w.])\w+", lambda name: self.names.get(name[0], name[0]), ast.unparse(node))
        lines = [linecache.getline(self.path, number).encode() for number in range(node.lineno, _end_pos(node)[0] + 1)]
        pieces, (line, column) = [], (node.lineno, node.col_offset)
        for part, text in sorted(self._substitutions(node), key=lambda pair: (pair[0].lineno, pair[0].col_offset)):
            pieces += [_source_between(lines, node.lineno, (line, column), (part.lineno, part.col_offset)), text]
            line, column = _end_pos(part)
        pieces.append(_source_between(lines, node.lineno, (line, column), _end_pos(node)))
        text = " ".join("".join(pieces).split()).replace("( ", "(").replace(" )", ")")
        return re.sub(r"\[: (\d+)\]", r"[:\1]", text)

    def _substitutions(self, node: ast.AST, parent: ast.AST | None = None) -> Iterator[tuple[ast.expr, str]]:
        if isinstance(node, ast.Name) and node.id in self.names:
            text = self.names[node.id]
            yield node, text if parent is None else parenthesize_operand(text, parent)
        elif isinstance(parent, ast.Subscript) and isinstance(node, ast.Attribute) and ast.unparse(node) in self.names:
            yield node, self.names[ast.unparse(node)]
        elif isinstance(node, ast.NamedExpr) and node.target.id in self.names:
            # A value in place of the target would read as `1 := x`.
            yield node, self.format(node.value)
        elif isinstance(node, ast.GeneratorExp | ast.ListComp | ast.SetComp | ast.DictComp):
            # Only the first iterable is evaluated outside the scope of the loop variables.
            first, *rest = node.generators
            yield from self._substitutions(first.iter)
            inner = self.without(loop_variables(node.generators))
            # A loop variable must not capture a name in an argument that is substituted.
            texts = (inner.names.get(name.id, "") for name in ast.walk(node) if isinstance(name, ast.Name))
            captured = loop_variables(node.generators).intersection(re.findall(r"(?<![\w.])\w+", " ".join(texts)))
            inner = inner.with_names({name: f"{name}'" for name in captured})
            elements = (node.key, node.value) if isinstance(node, ast.DictComp) else (node.elt,)
            for child in (*filter(None, elements), first.target, *first.ifs, *rest):
                yield from inner._substitutions(child)
        elif isinstance(node, ast.Attribute) and _is_enum_member(node):
            # A bare NONE would be mistaken for Python's None.
            is_ambiguous = node.attr in ("NONE", "TRUE", "FALSE")
            yield node, ".".join(ast.unparse(node).split(".")[-2:]) if is_ambiguous else node.attr
        elif isinstance(parent, ast.Slice | ast.Subscript) and (index := self._folded_index(node)) is not None:
            assert isinstance(node, ast.expr)
            yield node, str(index)
        else:
            for child in ast.iter_child_nodes(node):
                yield from self._substitutions(child, node)

    def _folded_index(self, node: ast.AST) -> int | None:
        """Return the value of an index such as `k + 1` if `k` is printed as a number, and otherwise None."""
        match node:
            case ast.BinOp(ast.Name(name), ast.Add() | ast.Sub() as operator, ast.Constant(int(offset))):
                if self.names.get(name, "").isdecimal():
                    return int(self.names[name]) + (offset if isinstance(operator, ast.Add) else -offset)
        return None


def _clauses(node: ast.AST) -> list[ast.comprehension]:
    return [part for part in ast.walk(node) if isinstance(part, ast.comprehension)]


def _end_pos(node: ast.expr) -> tuple[int, int]:
    return node.end_lineno or node.lineno, node.end_col_offset or node.col_offset


def _source_between(lines: list[bytes], first_line: int, start: tuple[int, int], stop: tuple[int, int]) -> str:
    """Return the source between two (line, column) positions, without comments."""
    pieces = []
    for number in range(start[0], stop[0] + 1):
        line = lines[number - first_line]
        low = start[1] if number == start[0] else 0
        text = line[low : stop[1]] if number == stop[0] else line[low:].split(b"  #")[0]
        pieces.append(text.decode())
    return "\n".join(pieces)


def _is_enum_member(node: ast.Attribute) -> bool:
    """Return True if an attribute is capitalized like an enum member, as in `m.Role.LEADER`."""
    inner = node.value
    owner = inner.attr if isinstance(inner, ast.Attribute) else inner.id if isinstance(inner, ast.Name) else ""
    return owner[:1].isupper() and node.attr.isupper()


def _precedence(node: ast.AST) -> int:
    """Return the index of a node's operator in `PRECEDENCE`. Atoms rank above all operators."""
    operator = node.op if isinstance(node, ast.BoolOp | ast.UnaryOp) else node
    return PRECEDENCE.index(type(operator)) if type(operator) in PRECEDENCE else len(PRECEDENCE)


def parenthesize_operand(text: str, operator: ast.AST) -> str:
    """Parenthesize an expression if it would otherwise change its meaning as an operand of `operator`."""
    outer = _precedence(operator)
    try:
        node = ast.parse(text, mode="eval").body
    except SyntaxError, ValueError:
        # The text is a printed value, not Python source.
        return text
    # An expression that is already parenthesized starts after column 0.
    inner, is_enclosed = _precedence(node), node.col_offset > 0
    may_chain = isinstance(operator, ast.BoolOp | ast.UnaryOp | ast.Attribute)
    is_safe = inner > outer or (inner == outer and may_chain) or len(PRECEDENCE) in (inner, outer)
    return text if is_safe or is_enclosed else f"({text})"


def loop_variables(generators: Iterable[ast.comprehension]) -> set[str]:
    """Return the names that the generators of a comprehension bind."""
    return {node.id for clause in generators for node in ast.walk(clause.target) if isinstance(node, ast.Name)}
