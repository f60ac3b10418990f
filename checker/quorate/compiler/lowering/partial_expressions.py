"""Flow-sensitive analysis of which expressions can fail: in `x is not None and x.term > 0`, `x.term` cannot.

A *fact* follows from an earlier test or loop range: an expression is not None, a message has or lacks a certain
type, a collection has or exceeds a constant length, or an expression is a valid index or length of a sequence. Facts
refer to normalized expressions, without sites, and end when a statement may change their operands.
"""

import dataclasses
import math
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, locals_read, map_children, read_set, walk_ir, write_set
from quorate.compiler.lowering.loop_order import excluded_values
from quorate.compiler.search_loops import assigned_slots
from quorate.compiler.speculation_safety import always_fits, node_may_fail
from quorate.language.types import BagType, EnumType, IntType, OptionType, RecordType, SeqType, SetType, UnionType

type PathFact = tuple[str, Any, Any]
type PathFacts = frozenset[PathFact]
NO_FACTS: PathFacts = frozenset()


class PartialityAnalysis:
    """A walk over an action or property in evaluation order, which finds the operations that can fail.

    `order_sensitive` has the `id` of each `any` or `all` that can fail on an element which short-circuiting might skip.
    """

    def __init__(self, part: ir.ActionIR | ir.PropertyIR) -> None:
        self.order_sensitive: set[int] = set()
        self.failing: set[int] = set()
        self.written = write_set(part)
        self.reassigned = {slot for slot, times in assigned_slots(part).items() if times > 1}
        # Locals that are assigned once inside an expression, where the state cannot change.
        self.single_assignment: set[int] = set()
        self.definitions: dict[int, Any] = {}
        self.may_fail(part)

    def has_failing_node(self, code: Any) -> bool:
        """Return True if some code of the analyzed part may raise a runtime error."""
        return any(id(node) in self.failing for node in walk_ir(code))

    def may_fail(self, node: Any, facts: PathFacts = NO_FACTS) -> bool:
        """Return True if evaluating `node` may raise a runtime error, given its types and `facts`."""
        match node:
            case ir.Lazy(_, operator, arguments):
                fails = False
                for argument in arguments:
                    fails |= self.may_fail(argument, facts)
                    facts |= self.implied_facts(argument, operator == "and")
                return fails
            case (first, *_) if isinstance(first, ir.Statement):
                return self._statements_may_fail(node, facts)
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
                is_constant = slot not in self.reassigned and self.written.isdisjoint(read_set(value))
                if (is_constant or slot in self.single_assignment) and self.reassigned.isdisjoint(locals_read(value)):
                    self.definitions[slot] = self.normalize(value)
                return fails
        children_fail = [self.may_fail(part, facts) for part in reversed(child_nodes(node))]
        return (not isinstance(node, tuple) and self._record_failure(node, facts)) or any(children_fail)

    def _record_failure(self, node: Any, facts: PathFacts) -> bool:
        if fails := self._operation_may_fail(node, facts):
            self.failing.add(id(node))
        return fails

    def _statements_may_fail(self, body: tuple[ir.Statement, ...], facts: PathFacts) -> bool:
        """Analyze statements in order. After `if x is None: return ...`, x is known not to be None."""
        fails = False
        for statement in body:
            # A later iteration of a loop runs after the writes of an earlier one.
            fails |= self.may_fail(statement, _unchanged(facts, statement) if isinstance(statement, ir.For) else facts)
            match statement:
                case ir.Branch(condition, (*_, ir.Leave())):
                    facts |= self.implied_facts(condition, False)
                case ir.Guard("require", condition):
                    facts |= self.implied_facts(condition, True)
            facts = _unchanged(facts, statement)
        return fails

    def _helper_may_fail(self, node: ir.Do, facts: PathFacts) -> bool:
        self.single_assignment |= {slot for slot, times in assigned_slots(node).items() if times == 1}
        fails = self.may_fail(node.body, facts)
        return self.may_fail(node.result, _unchanged(facts, node.body)) or fails

    def _fold_may_fail(self, fold: ir.Fold, facts: PathFacts) -> bool:
        fails = self._record_failure(fold, facts)
        fails |= fold.default is not None and self.may_fail(fold.default, facts)
        body_fails = False
        self.single_assignment |= {let.slot for loop in fold.loops for let in loop.lets}
        for depth, loop in enumerate(fold.loops):
            domain_fails = self.may_fail(loop.domain, facts)
            fails, body_fails = fails or domain_fails, body_fails or (domain_fails and depth > 0)
            if isinstance(loop.domain, ir.Range):
                facts |= self._index_facts(loop)
            elif isinstance(loop.domain, ir.Elements):
                facts |= _row_facts(ir.Local(loop.domain.type, loop.slot), self.normalize(loop.domain.container))
            for clause in (*loop.lets, *loop.conditions):
                body_fails |= self.may_fail(clause, facts)
                if not isinstance(clause, ir.Assign):
                    facts |= self.implied_facts(clause, True)
        body_fails |= self.may_fail(fold.element, facts)
        if body_fails and fold.kind in ("any", "all"):
            self.order_sensitive.add(id(fold))
        return fails or body_fails

    def _operation_may_fail(self, node: Any, facts: PathFacts) -> bool:
        if not node_may_fail(node):
            return False
        match node:
            case ir.Convert(target, value) if isinstance(value.type, OptionType) and not isinstance(target, OptionType):
                return ("some", self.normalize(value), None) not in facts or not always_fits(value.type.of, target)
            case ir.Convert(RecordType() as target, value) if isinstance(value.type, UnionType):
                message = self.normalize(value)
                others = {("other variant", message, option) for option in value.type.options if option != target}
                return ("variant", message, target) not in facts and not (
                    target in value.type.options and others <= facts
                )
            case ir.Index(_, container, index):
                return not self._is_position(self.normalize(index), self.normalize(container), facts)
            case ir.Fold(_, "min" | "max", loops):
                return not all(self._has_iteration(loop, facts) for loop in loops)
            case ir.Fold(SeqType(max_len=capacity) | SetType(capacity=int(capacity)), "seq" | "set", loops):
                return math.prod(_max_size(loop.domain) for loop in loops) > capacity
            case ir.Display(SeqType(max_len=capacity), elements):
                return len(elements) > capacity
        return True

    def _is_position(self, key: Any, sequence: Any, facts: PathFacts) -> bool:
        match key:
            case ir.Const(_, int(position)):
                return self._min_size(sequence, facts) > (position if position >= 0 else -position - 1)
            case ir.Operate(_, "sub", (ir.Operate(_, "len", (measured,)) as count, ir.Const(_, 1))):
                fits = measured == sequence or ("count", count, sequence) in facts
                return fits and self._min_size(measured, facts) > 0
            case ir.Operate(_, "sub", (count, ir.Const(_, 1))) if ("count", count, sequence) in facts:
                return isinstance(count.type, IntType) and count.type.lo > 0
            case ir.Choose(_, ir.Operate(_, "eq", (ir.Operate(_, "len", (row,)), ir.Const(_, width))), position):
                # Unpacking reads this position if the length is right.
                return ("length", row, width) in facts and self._is_position(position, sequence, facts)
            case ir.Choose(_, ir.Operate(_, "eq", (member, _))) if isinstance(member.type, EnumType):
                # A lookup in a constant dict compares its key with each of the dict's keys.
                positions: dict[int, Any] = {}
                while isinstance(key, ir.Choose) and (rank := _compared_rank(key.condition, member)) is not None:
                    positions.setdefault(rank, key.then)
                    key = key.otherwise
                is_total = len(positions) == member.type.cardinality
                return is_total and all(self._is_position(option, sequence, facts) for option in positions.values())
            case ir.Local(IntType(lo=lo, hi=hi)) if lo >= 0 and hi < self._min_size(sequence, facts):
                return True
        return ("position", key, sequence) in facts

    def _has_iteration(self, loop: ir.Loop, facts: PathFacts) -> bool:
        """Return True if at least one element of a loop's domain passes its filters."""
        match loop.domain:
            case ir.AllOf(kind):
                # The filter `k != e` rejects at most one value, unless `e` depends on `k`.
                own_slots = {loop.slot, *(let.slot for let in loop.lets)}
                tests = [test for test in loop.conditions if _is_inequality(test, loop.slot, own_slots)]
                return len(tests) == len(loop.conditions) < kind.cardinality
            case ir.Range(_, ir.Const(_, int(start)), ir.Const(_, int(stop))):
                return not loop.conditions and start < stop
            case ir.Elements(_, container, None):
                return not loop.conditions and self._min_size(self.normalize(container), facts) > 0
        return False

    def _min_size(self, collection: Any, facts: PathFacts) -> int:
        """Return a lower bound on the number of elements of a normalized collection."""
        match collection:
            case ir.Display(kind, elements):
                return len(elements) if isinstance(kind, SeqType) else min(1, len(elements))
            case ir.Fold(_, "seq" | "set", loops) if all(self._has_iteration(loop, facts) for loop in loops):
                built = 1
            case _:
                built = 0
        return max([built, *(int(n) + 1 for kind, subject, n in facts if kind == "longer" and subject == collection)])

    # -- deriving facts

    def implied_facts(self, condition: Any, value: bool) -> PathFacts:
        match condition:
            case ir.Operate(_, "not", (inner,)):
                return self.implied_facts(inner, not value)
            case ir.Lazy(_, operator, arguments) if value == (operator == "and"):
                return NO_FACTS.union(*(self.implied_facts(argument, value) for argument in arguments))
            case ir.Operate(_, "eq", (ir.Operate(_, "tag", (message,)), ir.Const(_, int(tag)))):
                assert isinstance(message.type, UnionType)
                kind = "variant" if value else "other variant"
                return frozenset({(kind, self.normalize(message), message.type.options[tag])})
            case ir.Operate(_, "eq", (left, right)) if not value:
                pair = self.normalize(left), self.normalize(right)
                if isinstance(pair[1], ir.Const) and pair[1].value == 0:
                    return self._length_facts(left, right, is_strict=True)
                return frozenset(("some", a, None) for a, b in (pair, pair[::-1]) if _is_none(b))
            case ir.Operate(_, "gt" | "ge" | "lt" | "le" as operator, (left, right)):
                larger, smaller = (left, right) if (operator in ("gt", "ge")) == value else (right, left)
                return self._length_facts(larger, smaller, is_strict=(operator in ("gt", "lt")) == value)
        return NO_FACTS

    def _length_facts(self, length: Any, bound: Any, *, is_strict: bool) -> PathFacts:
        """Return the facts that `length > bound` implies, or `length >= bound` unless `is_strict`."""
        length, bound = self.normalize(length), self.normalize(bound)
        if isinstance(length, ir.Operate) and length.operator == "min2":
            return NO_FACTS.union(*(self._length_facts(part, bound, is_strict=is_strict) for part in length.arguments))
        if not isinstance(length, ir.Operate) or length.operator != "len":
            return NO_FACTS
        [collection] = length.arguments
        if isinstance(bound, ir.Const):
            return frozenset({("longer", collection, int(bound.value or 0) - int(not is_strict))})
        if not isinstance(bound.type, IntType) or bound.type.lo < 0:
            return NO_FACTS
        return frozenset({("position" if is_strict else "count", bound, collection)})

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
                index = ir.Local(loop.domain.type, loop.slot)
                facts |= {(kind, index, expr.arguments[0]) for kind in ("position", "count")}
        return frozenset(facts)

    def normalize(self, node: Any) -> Any:
        """Strip source locations and type conversions from an expression, and inline the locals that cannot change."""
        if isinstance(node, tuple):
            return tuple(map(self.normalize, node))
        if isinstance(node, ir.Convert):
            return self.normalize(node.value)
        if isinstance(node, ir.Local):
            return self.definitions.get(node.slot, node)
        if not dataclasses.is_dataclass(node) or not hasattr(node, "type") or isinstance(node, ir.Const):
            return node
        match node := map_children(node, self.normalize, keep_sites=False):
            case ir.Index(_, ir.Display(SeqType(), items), ir.Const(_, int(position))) if 0 <= position < len(items):
                return items[position]
        return node


def _compared_rank(condition: Any, member: Any) -> int | None:
    match condition:
        case ir.Operate(_, "eq", (left, ir.Const(_, int(rank), None))) if left == member:
            return rank
    return None


def _row_facts(row: ir.Local, table: Any) -> PathFacts:
    """Return the facts about an element of a normalized collection, if all its elements are tuples of one length."""
    match table:
        case ir.Operate(_, "combinations" | "permutations"):
            widths = {2}
        case ir.Display(_, rows):
            widths = set(map(_width, rows))
        case ir.Fold(_, "seq" | "set", _, element):
            widths = {_width(element)}
        case _:
            return NO_FACTS
    width = widths.pop() if len(widths) == 1 else 0
    return frozenset({("length", row, width), ("longer", row, width - 1)}) if width else NO_FACTS


def _width(row: Any) -> int:
    return len(row.elements) if isinstance(row, ir.Display) and isinstance(row.type, SeqType) else 0


def _unchanged(facts: PathFacts, code: Any) -> PathFacts:
    """Return the facts whose operands `code` does not write."""
    if not facts:
        return facts
    variables, slots = write_set(code), set(assigned_slots(code))
    return frozenset(fact for fact in facts if not (read_set(fact) & variables or locals_read(fact) & slots))


def _is_inequality(test: ir.Expr, slot: int, own_slots: set[int]) -> bool:
    """Return True if a test only compares the local in `slot` with a value that does not read `own_slots`."""
    match test:
        case ir.Operate(_, "not", (ir.Operate(_, "eq"),)):
            return any(own_slots.isdisjoint(locals_read(value)) for value in excluded_values(test, slot, True))
    return False


def _max_size(domain: ir.Domain) -> float:
    match domain:
        case ir.AllOf(kind):
            return kind.cardinality
        case ir.Range(_, start, stop) if isinstance(start.type, IntType) and isinstance(stop.type, IntType):
            return max(0, stop.type.hi - start.type.lo)
        case ir.Elements(_, container) if isinstance(container.type, SeqType):
            return container.type.max_len
        case ir.Elements(_, container) if isinstance(container.type, SetType | BagType):
            return container.type.max_elements
    return math.inf


def _is_none(value: Any) -> bool:
    return isinstance(value, ir.Const) and value.value is None
