"""The facts about Python's objects that the lowering knows and the IR omits.

Marks allocate no slot and no site, so they never change the IR.
"""

import ast
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from quorate.compiler import ir
from quorate.compiler.source import SourceFunction
from quorate.data.errors import Span


@dataclass(frozen=True)
class WriteMark:
    """The Python write that an IR statement stands for, if the IR rebuilds more than Python changes.

    The write concerns the place `below` the statement's target, and gives it `value`. The place receives another
    object, unless the write is `in_place`.
    """

    below: tuple[str | ir.Expr, ...] = ()
    value: ir.Expr | None = None
    in_place: bool = False
    operand: ast.expr | None = None
    """The right side of `|=` or `+=`. These operators replace a frozenset or a tuple."""
    has_generator: bool = False
    """True if the write consumes a generator, which runs while the collection changes."""


class SourceNode(NamedTuple):
    """A simple statement, or the header of a compound one."""

    function: SourceFunction
    node: ast.AST

    @property
    def span(self) -> Span:
        return self.function.name_span() if self.node is self.function.tree else self.function.span(self.node)


class _ByIdentity[Mark]:
    """A table of marks for IR nodes, which compare by value. It keeps the nodes alive, so that no `id` is reused."""

    def __init__(self) -> None:
        self._entries: dict[int, tuple[object, Mark]] = {}

    def get(self, node: object) -> Mark | None:
        entry = self._entries.get(id(node))
        return None if entry is None else entry[1]

    def __setitem__(self, node: object, mark: Mark) -> None:
        self._entries[id(node)] = node, mark


@dataclass
class ObjectMarks:
    """The marks of one action or property."""

    conversions: set[int] = field(default_factory=set)
    """The temporaries of conversions, which rebuild a value although Python keeps the object."""
    lazy: set[int] = field(default_factory=set)
    """The slots of the lists, and of the loops, whose items Python produces one at a time."""
    names: dict[int, str] = field(default_factory=dict)
    """The source names of slots."""
    constants: _ByIdentity[int] = field(default_factory=_ByIdentity)
    """The expressions that yield the same object every time, such as a module-level list, with its identity."""
    repeated: _ByIdentity[bool] = field(default_factory=_ByIdentity)
    """True for a comprehension whose elements are all one object, and False for one that only reorders a list."""
    shallow_copies: _ByIdentity[ir.Expr] = field(default_factory=_ByIdentity)
    deep_copies: _ByIdentity[bool] = field(default_factory=_ByIdentity)
    sources: _ByIdentity[SourceNode] = field(default_factory=_ByIdentity)
    """The source of each statement. A nested statement without one belongs to the source of its parent."""
    has_local_writes: bool = False
    _writes: _ByIdentity[WriteMark] = field(default_factory=_ByIdentity)

    def write(self, statement: ir.Statement) -> WriteMark:
        return self._writes.get(statement) or _NO_MARK

    def mark_write(self, statement: ir.Statement, **changes: Any) -> None:
        self.has_local_writes |= isinstance(statement, ir.Assign)
        self._writes[statement] = replace(self.write(statement), **changes)

    def locate(self, body: Iterable[ir.Statement], function: SourceFunction, statement: ast.stmt) -> None:
        """Attribute IR statements to a source statement, unless they come from a statement nested in it."""
        source = SourceNode(function, _header(statement))
        for lowered in body:
            if self.sources.get(lowered) is None:
                self.sources[lowered] = source

    def shallow_copy(self, value: ir.Expr) -> ir.Expr:
        """Return the IR of a copy that needs no operation. It equals `value`, but can be told from it."""
        copied = replace(value)
        self.shallow_copies[copied] = value
        return copied

    def carry_over(self, value: ir.Expr, converted: ir.Expr) -> None:
        """Give the marks of a value to its conversion, which rebuilds a constructor instead of wrapping it."""
        if (identity := self.constants.get(value)) is not None:
            self.constants[converted] = identity
        if self.deep_copies.get(value):
            self.deep_copies[converted] = True

    def converted(self, value: ir.Expr) -> ir.Expr | None:
        """Return the operand if `value` only converts it to another type."""
        match value:
            case ir.Convert(_, operand):
                return operand
            case ir.Do(_, (ir.Assign(slot, operand),)) if slot in self.conversions:
                return operand
            case ir.Fold(_, _, (ir.Loop(slot, ir.Elements(_, operand)),)) if slot in self.conversions:
                return operand
        return None


_NO_MARK = WriteMark()


def _header(statement: ast.stmt) -> ast.AST:
    """Return the part of a statement that precedes its nested statements."""
    match statement:
        case ast.For(iter=header) | ast.If(test=header) | ast.Match(subject=header):
            return header
    return statement
