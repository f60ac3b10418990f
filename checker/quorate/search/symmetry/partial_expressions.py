"""Finds expressions that may fail where they stand: in `x is not None and x.term > 0` the second part cannot.

A *fact* is something that was asked before: an expression is not None, a sequence is longer than a number, a local is a
position of a sequence. Facts are about expressions without their sites.
"""

from __future__ import annotations

import dataclasses
from collections import Counter
from typing import Any, TypeAlias

from quorate.codegen.speculation_safety import always_fits, node_may_fail
from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes, parts, rebuilt
from quorate.language.types import OptionType, SeqType

Fact: TypeAlias = tuple[str, Any, Any]
Facts: TypeAlias = frozenset[Fact]
NOTHING: Facts = frozenset()


class Evaluation:
    """Goes through a part of the IR in the order of its evaluation.

    `unsure` has the `any` and `all` that may fail at an element, though one before it might have decided.
    """

    def __init__(self) -> None:
        self.unsure: list[ir.Fold] = []
        # locals of expressions, in which no state changes, that are set once
        self.constant: set[int] = set()
        self.values: dict[int, Any] = {}

    def may_fail(self, node: Any, known: Facts = NOTHING) -> bool:
        """True if evaluating a part may fail, as far as its types and what is `known` say."""
        match node:
            case ir.Lazy(_, operator, arguments):
                fails = False
                for argument in arguments:
                    fails |= self.may_fail(argument, known)
                    known |= self.facts(argument, operator == "and")
                return fails
            case ir.Choose(_, condition, then, otherwise) | ir.Branch(condition, then, otherwise):
                fails = self.may_fail(condition, known)
                fails |= self.may_fail(then, known | self.facts(condition, True))
                return self.may_fail(otherwise, known | self.facts(condition, False)) or fails
            case ir.Fold():
                return self._fold(node, known)
            case ir.Do():
                return self._do(node, known)
            case ir.Assign(slot, value):
                fails = self.may_fail(value, known)
                if slot in self.constant:
                    self.values[slot] = self.bare(value)
                return fails
        below = [self.may_fail(part, known) for part in reversed(parts(node))]
        return any(below) or (not isinstance(node, tuple) and self._fails_itself(node, known))

    def _do(self, node: ir.Do, known: Facts) -> bool:
        """A helper that was inlined; behind `if x is None: return ...` it is known that x is not None."""
        given = Counter(one.slot for one in nodes(node) if isinstance(one, ir.Assign))
        self.constant |= {slot for slot, times in given.items() if times == 1}
        fails, body = False, node.body
        while len(body) == 1 and isinstance(body[0], ir.Block):
            body = body[0].body
        for statement in body:
            fails |= self.may_fail(statement, known)
            if isinstance(statement, ir.Branch) and statement.then and isinstance(statement.then[-1], ir.Leave):
                known |= self.facts(statement.condition, False)
        return self.may_fail(node.result, known) or fails

    def _fold(self, fold: ir.Fold, known: Facts) -> bool:
        fails, inside = False, False
        self.constant |= {let.slot for loop in fold.loops for let in loop.lets}
        for number, loop in enumerate(fold.loops):
            failing = self.may_fail(loop.domain, known)
            fails, inside = fails or failing, inside or (failing and number > 0)
            if isinstance(loop.domain, ir.Range):
                known |= self._positions(loop)
            for one in (*loop.lets, *loop.conditions):
                inside |= self.may_fail(one, known)
                if not isinstance(one, ir.Assign):
                    known |= self.facts(one, True)
        inside |= self.may_fail(fold.element, known)
        if inside and fold.kind in ("any", "all"):
            self.unsure.append(fold)
        return fails or inside or node_may_fail(fold)

    def _fails_itself(self, node: Any, known: Facts) -> bool:
        if not node_may_fail(node):
            return False
        match node:
            case ir.Convert(target, value) if isinstance(value.type, OptionType) and not isinstance(target, OptionType):
                return ("some", self.bare(value), None) not in known or not always_fits(value.type.of, target)
            case ir.Index(_, container, index):
                place, whole = self.bare(index), self.bare(container)
                if isinstance(place, ir.Const) and isinstance(place.value, int):
                    least = place.value if place.value >= 0 else -place.value - 1
                    return not any(kind == "longer" and of == whole and n >= least for kind, of, n in known)
                return ("position", place, whole) not in known
        return True

    # -- facts

    def facts(self, condition: Any, value: bool) -> Facts:
        """The facts that follow from the value of a condition."""
        match condition:
            case ir.Operate(_, "not", (inner,)):
                return self.facts(inner, not value)
            case ir.Lazy(_, operator, arguments) if value == (operator == "and"):
                return NOTHING.union(*(self.facts(argument, value) for argument in arguments))
            case ir.Operate(_, "eq", (one, other)) if not value:
                pair = self.bare(one), self.bare(other)
                return frozenset(("some", a, None) for a, b in (pair, pair[::-1]) if _is_none(b))
            case ir.Operate(_, "gt" | "ge" as operator, (one, other)) if value:
                return self._longer(one, other, int(operator == "ge"))
            case ir.Operate(_, "lt" | "le" as operator, (one, other)) if value:
                return self._longer(other, one, int(operator == "le"))
        return NOTHING

    def _longer(self, length: Any, number: Any, less: int) -> Facts:
        length, number = self.bare(length), self.bare(number)
        if not isinstance(length, ir.Operate) or length.operator != "len" or not isinstance(number, ir.Const):
            return NOTHING
        return frozenset({("longer", length.arguments[0], int(number.value or 0) - less)})

    def _positions(self, loop: ir.Loop) -> Facts:
        """The sequences of which the local of a loop is a position."""
        assert isinstance(loop.domain, ir.Range)
        start, stop = self.bare(loop.domain.start), self.bare(loop.domain.stop)
        if not isinstance(start, ir.Const) or not isinstance(start.value, int) or start.value < 0:
            return NOTHING
        lengths = [stop]
        found: set[Fact] = set()
        while lengths:
            one = lengths.pop()
            if isinstance(one, ir.Operate) and one.operator == "min2":
                lengths += one.arguments
            elif isinstance(one, ir.Operate) and one.operator == "len" and isinstance(one.arguments[0].type, SeqType):
                found.add(("position", ir.Local(loop.domain.type, loop.slot), one.arguments[0]))
        return frozenset(found)

    def bare(self, part: Any) -> Any:
        """An expression without its sites and conversions, and with values in place of locals that stand for them."""
        if isinstance(part, tuple):
            return tuple(map(self.bare, part))
        if isinstance(part, ir.Convert):
            return self.bare(part.value)
        if isinstance(part, ir.Local):
            return self.values.get(part.slot, part)
        if not dataclasses.is_dataclass(part) or not hasattr(part, "type") or isinstance(part, ir.Const):
            return part
        return rebuilt(part, self.bare, sites=False)


def _is_none(value: Any) -> bool:
    return isinstance(value, ir.Const) and value.value is None
