"""Flow-sensitive analysis of which expressions can fail: in `x is not None and x.term > 0`, `x.term` cannot.

A *fact* follows from an earlier test or loop range: an expression is not None, a sequence is longer than a constant, or
a local is a valid index of a sequence. Facts refer to normalized expressions, without sites.
"""

from __future__ import annotations

import dataclasses
from collections import Counter
from typing import Any, TypeAlias

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, map_children, walk_ir
from quorate.compiler.speculation_safety import always_fits, node_may_fail
from quorate.language.types import OptionType, SeqType

PathFact: TypeAlias = tuple[str, Any, Any]
PathFacts: TypeAlias = frozenset[PathFact]
NO_FACTS: PathFacts = frozenset()


class PartialityAnalysis:
    """A walk over the IR in evaluation order that finds operations that can fail. `order_sensitive` collects each `any`
    or `all` that can fail on an element which short-circuiting might skip."""

    def __init__(self) -> None:
        self.order_sensitive: list[ir.Fold] = []
        # Locals that are assigned once inside an expression, where the state cannot change.
        self.single_assignment: set[int] = set()
        self.definitions: dict[int, Any] = {}

    def may_fail(self, node: Any, facts: PathFacts = NO_FACTS) -> bool:
        """Return True if evaluating `node` may raise a runtime error, given its types and `facts`."""
        match node:
            case ir.Lazy(_, operator, arguments):
                fails = False
                for argument in arguments:
                    fails |= self.may_fail(argument, facts)
                    facts |= self.implied_facts(argument, operator == "and")
                return fails
            case ir.Choose(_, condition, then, otherwise) | ir.Branch(condition, then, otherwise):
                fails = self.may_fail(condition, facts)
                fails |= self.may_fail(then, facts | self.implied_facts(condition, True))
                return self.may_fail(otherwise, facts | self.implied_facts(condition, False)) or fails
            case ir.Fold():
                return self._fold_may_fail(node, facts)
            case ir.Do():
                return self._helper_may_fail(node, facts)
            case ir.Assign(slot, value):
                fails = self.may_fail(value, facts)
                if slot in self.single_assignment:
                    self.definitions[slot] = self.normalize(value)
                return fails
        children_fail = [self.may_fail(part, facts) for part in reversed(child_nodes(node))]
        return any(children_fail) or (not isinstance(node, tuple) and self._operation_may_fail(node, facts))

    def _helper_may_fail(self, node: ir.Do, facts: PathFacts) -> bool:
        """Analyze an inlined helper. After `if x is None: return ...`, x is known not to be None."""
        assignments = Counter(child.slot for child in walk_ir(node) if isinstance(child, ir.Assign))
        self.single_assignment |= {slot for slot, times in assignments.items() if times == 1}
        fails, body = False, node.body
        while len(body) == 1 and isinstance(body[0], ir.Block):
            body = body[0].body
        for statement in body:
            fails |= self.may_fail(statement, facts)
            if isinstance(statement, ir.Branch) and statement.then and isinstance(statement.then[-1], ir.Leave):
                facts |= self.implied_facts(statement.condition, False)
        return self.may_fail(node.result, facts) or fails

    def _fold_may_fail(self, fold: ir.Fold, facts: PathFacts) -> bool:
        fails, body_fails = False, False
        self.single_assignment |= {let.slot for loop in fold.loops for let in loop.lets}
        for depth, loop in enumerate(fold.loops):
            domain_fails = self.may_fail(loop.domain, facts)
            fails, body_fails = fails or domain_fails, body_fails or (domain_fails and depth > 0)
            if isinstance(loop.domain, ir.Range):
                facts |= self._index_facts(loop)
            for clause in (*loop.lets, *loop.conditions):
                body_fails |= self.may_fail(clause, facts)
                if not isinstance(clause, ir.Assign):
                    facts |= self.implied_facts(clause, True)
        body_fails |= self.may_fail(fold.element, facts)
        if body_fails and fold.kind in ("any", "all"):
            self.order_sensitive.append(fold)
        return fails or body_fails or node_may_fail(fold)

    def _operation_may_fail(self, node: Any, facts: PathFacts) -> bool:
        if not node_may_fail(node):
            return False
        match node:
            case ir.Convert(target, value) if isinstance(value.type, OptionType) and not isinstance(target, OptionType):
                return ("some", self.normalize(value), None) not in facts or not always_fits(value.type.of, target)
            case ir.Index(_, container, index):
                key, sequence = self.normalize(index), self.normalize(container)
                if isinstance(key, ir.Const) and isinstance(key.value, int):
                    last = key.value if key.value >= 0 else -key.value - 1
                    return not any(kind == "longer" and subject == sequence and n >= last for kind, subject, n in facts)
                return ("position", key, sequence) not in facts
        return True

    # -- deriving facts

    def implied_facts(self, condition: Any, value: bool) -> PathFacts:
        match condition:
            case ir.Operate(_, "not", (inner,)):
                return self.implied_facts(inner, not value)
            case ir.Lazy(_, operator, arguments) if value == (operator == "and"):
                return NO_FACTS.union(*(self.implied_facts(argument, value) for argument in arguments))
            case ir.Operate(_, "eq", (left, right)) if not value:
                pair = self.normalize(left), self.normalize(right)
                return frozenset(("some", a, None) for a, b in (pair, pair[::-1]) if _is_none(b))
            case ir.Operate(_, "gt" | "ge" as operator, (left, right)) if value:
                return self._length_facts(left, right, int(operator == "ge"))
            case ir.Operate(_, "lt" | "le" as operator, (left, right)) if value:
                return self._length_facts(right, left, int(operator == "le"))
        return NO_FACTS

    def _length_facts(self, length: Any, bound: Any, slack: int) -> PathFacts:
        length, bound = self.normalize(length), self.normalize(bound)
        if not isinstance(length, ir.Operate) or length.operator != "len" or not isinstance(bound, ir.Const):
            return NO_FACTS
        return frozenset({("longer", length.arguments[0], int(bound.value or 0) - slack)})

    def _index_facts(self, loop: ir.Loop) -> PathFacts:
        """Return the facts that a `range` loop implies: in `for i in range(len(s))`, `i` is a valid index of `s`."""
        assert isinstance(loop.domain, ir.Range)
        start, stop = self.normalize(loop.domain.start), self.normalize(loop.domain.stop)
        if not isinstance(start, ir.Const) or not isinstance(start.value, int) or start.value < 0:
            return NO_FACTS
        lengths = [stop]
        facts: set[PathFact] = set()
        while lengths:
            expr = lengths.pop()
            if isinstance(expr, ir.Operate) and expr.operator == "min2":
                lengths += expr.arguments
            elif (
                isinstance(expr, ir.Operate) and expr.operator == "len" and isinstance(expr.arguments[0].type, SeqType)
            ):
                facts.add(("position", ir.Local(loop.domain.type, loop.slot), expr.arguments[0]))
        return frozenset(facts)

    def normalize(self, node: Any) -> Any:
        """Strip source locations and type conversions from an expression, and inline single-assignment locals."""
        if isinstance(node, tuple):
            return tuple(map(self.normalize, node))
        if isinstance(node, ir.Convert):
            return self.normalize(node.value)
        if isinstance(node, ir.Local):
            return self.definitions.get(node.slot, node)
        if not dataclasses.is_dataclass(node) or not hasattr(node, "type") or isinstance(node, ir.Const):
            return node
        return map_children(node, self.normalize, keep_sites=False)


def _is_none(value: Any) -> bool:
    return isinstance(value, ir.Const) and value.value is None
