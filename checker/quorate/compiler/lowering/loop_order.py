"""Whether the iterations of a loop can run in any order. The analysis is sound but incomplete."""

import functools
import itertools
from collections import Counter
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any, assert_never

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, map_children, walk_ir
from quorate.compiler.lowering.conversion import conversion_operand
from quorate.compiler.search_loops import as_search
from quorate.compiler.speculation_safety import may_fail, node_may_fail
from quorate.data.reasons.symmetry import AsymmetryKind
from quorate.language.types import BagType, IntType, NetworkType, RecordType, SeqType, SetType, Type, UnionType

COMMUTATIVE_OPERATORS = ("add", "union", "intersection", "bitor", "bitand", "bitxor", "min2", "max2", "and", "or")
"""The operators with which a loop can accumulate a result in any order."""
SUBTRACTIVE_OPERATORS = ("sub", "difference")
"""The operators that are order-independent only if the accumulator is the first operand."""
type Region = tuple[int | str, ...]
"""The index of a variable, followed by field names. It stands for that field in every entry of the maps on the way."""


class LoopOrder:
    """The analysis of one loop in the action or property `part`, whose model has these `variables`."""

    def __init__(
        self, loop: ir.For, part: Any, variables: Sequence[tuple[str, Type]], may_fail: Callable[[Any], bool] = may_fail
    ) -> None:
        self.loop, self.part, self.variables, self.may_fail = loop, part, variables, may_fail
        self.body = list(walk_ir(loop.body))
        assigned = Counter(n.slot for n in self.body if isinstance(n, ir.Assign))
        self.definitions = {n.slot: n.value for n in self.body if isinstance(n, ir.Assign) and assigned[n.slot] == 1}
        self.varying_slots = {*assigned, loop.slot, *(n.slot for n in self.body if isinstance(n, ir.For | ir.Loop))}
        self.guarded_insertions = set(map(id, _guarded_insertions(loop)))

    def order_dependence(self, multisets: Container[int] = (), skipped: Iterable[ir.Expr] = ()) -> AsymmetryKind | None:
        """Return the reason why the iteration order may matter, or None if it cannot.

        The order of the `appended_lists` in the slots `multisets` is disregarded. The domain must exclude the values
        that the expressions in `skipped` have when the loop starts.
        """
        if self.loop.defers_guards:
            return None
        if self._ends_early():
            search = as_search(self.loop, self._escaping_locals())
            is_search = search is not None and search.as_quantifier() is not None
            return None if is_search and not self.may_fail(self.loop.body) else "ends early"
        if len(self._competing_outcomes(self.loop.body)) > 1:
            return "ends differ"
        return self._data_dependence(multisets, self._invariant_keys(skipped))

    def can_defer_guards(self, multisets: Container[int], skipped: Iterable[ir.Expr]) -> bool:
        """Return True if the order decides only between an error and one kind of guard, and the iterations have the
        heads and tails that `deferred_guards.py` needs. A tail starts at the first use of anything that they share."""
        domain = self.loop.domain
        # In a bag, an iteration could see the writes of an equal one that a guard has ended.
        is_set = isinstance(domain, ir.Elements) and isinstance(domain.container.type, SetType)
        if not is_set or self._ends_early() or len(self._competing_outcomes(self.loop.body)) <= 1:
            return False
        if len(self._abort_outcomes(self.loop.body) - {"fault"}) > 1:
            return False
        keys = self._invariant_keys(skipped)
        if self._data_dependence(multisets, keys) is not None:
            return False
        shared = [region for region in self._regions if not self._has_disjoint_accesses(region, keys)]
        accumulators = self._escaping_locals()
        steps = list(_straight_line(self.loop.body))
        tail = itertools.dropwhile(lambda step: not _uses_any(step, shared, accumulators), steps)
        return "fault" not in self._abort_outcomes(tuple(tail))

    def _ends_early(self) -> bool:
        labels = {self.loop.label, *(node.label for node in self.body if isinstance(node, ir.For | ir.Block))}
        return any(isinstance(node, ir.Leave) and node.label not in labels for node in self.body)

    def _data_dependence(self, multisets: Container[int], keys: set[Any]) -> AsymmetryKind | None:
        """Return the reason why an iteration may depend on what another has assigned, or None if it cannot."""
        if not all(slot in multisets or self._is_accumulator(slot) for slot in self._escaping_locals()):
            return "keeps"
        if all(self._has_disjoint_accesses(region, keys) or self._writes_commute(region) for region in self._regions):
            return None
        return "same place"

    @functools.cached_property
    def _regions(self) -> list[Region]:
        """The outermost written regions. They do not overlap, so each can be order-independent for its own reason."""
        written = _written_regions(self.loop.body)
        return [inner for inner in written if not any(_contains(outer, inner) for outer in written - {inner})]

    def _abort_outcomes(self, code: Any, holds: Container[ir.Expr] = ()) -> set[Any]:
        """Return the distinct ways in which some code can abort the step if the conditions `holds` are true: a guard,
        a bound or a runtime error."""
        nodes = list(walk_ir(code))
        guards = [node for node in nodes if isinstance(node, ir.Guard) and node.condition not in holds]
        outcomes = {guard.site if guard.kind == "within" else guard.kind for guard in guards}
        fails = self._may_fault(code) or any(isinstance(n, ir.Target) and self._indexes_sequence(n) for n in nodes)
        return (outcomes - {"assert"}) | ({"fault"} if fails or "assert" in outcomes else set())

    def _may_fault(self, code: Any) -> bool:
        """Like `may_fail`, except that an insertion cannot overflow after a guard has found room for it."""
        if id(code) in self.guarded_insertions:
            return self.may_fail((code.target, code.arguments))
        if self.guarded_insertions and isinstance(code, tuple | ir.Branch | ir.Block | ir.For):
            return any(map(self._may_fault, child_nodes(code)))
        return self.may_fail(code)

    def _competing_outcomes(self, body: Sequence[ir.Statement], holds: tuple[ir.Expr, ...] = ()) -> set[Any]:
        """Return the ways to abort the step among which the iteration order may decide.

        This omits each check that precedes all remaining aborts and has the same result in every iteration. If it
        fails, no iteration gets past it, so only it can abort the step. Otherwise it never does. Examples are the guard
        that `late=` puts before a `send`, and the range check of a message field that is the same for all receivers.
        """
        remaining = tuple(itertools.dropwhile(lambda statement: not self._abort_outcomes(statement, holds), body))
        match remaining:
            case [ir.Guard(_, ir.Local() as flag), *rest] if flag.slot not in self.varying_slots:
                return self._competing_outcomes(rest, (*holds, flag))
            case [ir.Assign(_, value), *rest] if self._aborts_uniformly(value):
                return self._competing_outcomes(rest, holds)
            case [ir.Branch(condition, inner, ()), *rest] if not self._abort_outcomes((condition, *rest)):
                return self._competing_outcomes(inner, holds)
            case [ir.Block(_, inner), *rest] if not self._abort_outcomes(tuple(rest)):
                return self._competing_outcomes(inner, holds)
        return self._abort_outcomes(remaining, holds)

    def _aborts_uniformly(self, value: ir.Expr) -> bool:
        """Return True if evaluating an expression aborts the step in the same way in every iteration, or in none."""
        match value:
            case ir.Make(_, fields):
                return all(map(self._aborts_uniformly, fields))
            case ir.Convert(_, inner) if not node_may_fail(value):
                return self._aborts_uniformly(inner)
        return not self._is_loop_variant(value) or not self._abort_outcomes(value)

    def _indexes_sequence(self, target: ir.Target) -> bool:
        """Return True if an assignment target indexes a sequence, which can fail with an index out of range."""
        kind: Any = self.variables[target.variable][1]
        kind = kind.contents if isinstance(kind, NetworkType) else kind
        for step in target.path:
            if isinstance(kind, SeqType | SetType):
                return isinstance(kind, SeqType)
            kind = kind.fields[step] if isinstance(step, str) else kind.value_type
        return False

    # -- locals

    def _escaping_locals(self) -> list[int]:
        """Return the slots of the locals that the loop changes and that also occur outside it."""
        inside = _count_local_uses(self.body)
        return [slot for slot in self.varying_slots if slot != self.loop.slot and self._uses[slot] > inside[slot]]

    @functools.cached_property
    def _uses(self) -> Counter[int]:
        return _count_local_uses(walk_ir(self.part))

    def _is_accumulator(self, slot: int) -> bool:
        """Return True if the loop uses a local only to accumulate with a single order-independent operator."""
        assigned = [node.value for node in self.body if isinstance(node, ir.Assign) and node.slot == slot]
        if len(set(assigned)) == 1 and isinstance(assigned[0], ir.Const):
            # A flag, which the loop sets but does not read
            return _count_local_uses(self.body)[slot] == len(assigned)
        operators = {
            _fold_operator(value, lambda node: isinstance(node, ir.Local) and node.slot == slot) for value in assigned
        }
        return len(operators) == 1 and None not in operators and _count_local_uses(self.body)[slot] == 2 * len(assigned)

    def appended_lists(self) -> dict[int, list[ir.Expr]]:
        """Map the slot of each list that the loop only appends to, and never reads, to the values that it assigns."""
        lists = {}
        for slot in self._escaping_locals():
            assigned = [node.value for node in self.body if isinstance(node, ir.Assign) and node.slot == slot]
            only_appends = assigned and all(_is_append(value, slot) for value in assigned)
            if only_appends and _count_local_uses(self.body)[slot] == 2 * len(assigned):
                lists[slot] = assigned
        return lists

    # -- state variables

    def _has_disjoint_accesses(self, region: Region, skipped: set[Any]) -> bool:
        """Return True if each iteration writes only its own element of a region, and reads only that element
        and those that no iteration writes.

        The domain may have duplicates: iterations with equal loop variables are identical, so their order is moot.
        """
        writes = [write for write in self._writes(self.loop.body, skipped) if _contains(region, _region_of(write[0]))]
        unwritten = set.intersection(*(keys for _, keys in writes))
        kind = self.loop.domain.type
        if isinstance(kind, IntType) and any(self._indexes_sequence(target) for target, _ in writes):
            # A negative index is another name for a position.
            if kind.lo < 0:
                return False
            unwritten = set()
        positions = [set(self._positions_of(list(map(_path_key, target.path)))) for target, _ in writes]
        positions += [set(self._positions_of(path, unwritten)) for path in _read_paths(self.loop.body, region)]
        # The keys (i, a) and (b, i) of two iterations can be equal, so the loop variable must have a common position.
        return bool(set.intersection(*positions))

    def _positions_of(self, keys: Sequence[Any], others: Collection[Any] = ()) -> Iterator[tuple[int, ...]]:
        """Yield the index of each key that is the loop variable or one of `others`, followed by the field indexes if it
        is in a record."""
        for index, key in enumerate(keys):
            match self._resolve_definition(key):
                case ir.Local(_, self.loop.slot):
                    yield (index,)
                case ir.Make(_, fields) | ir.Convert(UnionType(), ir.Make(_, fields)):
                    yield from ((index, *rest) for rest in self._positions_of(fields, others))
                case _ if others and self._normalize(key) in others:
                    yield (index,)

    def _writes(self, body: Iterable[ir.Statement], skipped: set[Any]) -> Iterator[tuple[ir.Target, set[Any]]]:
        """Yield each target that `body` writes, with the keys from which the loop variable then differs."""
        for statement in body:
            match statement:
                case ir.Update(ir.Target(SetType(capacity=None)) as target, "add" | "discard", (element,), site):
                    # Such a set is a map from its elements to booleans.
                    yield replace(target, path=(*target.path, (element, site))), skipped
                case ir.Store(target) | ir.Update(target):
                    yield target, skipped
                case ir.For(body=inner) | ir.Block(body=inner):
                    yield from self._writes(inner, skipped)
                case ir.Branch(condition, then, otherwise):
                    if_true = skipped | self._invariant_keys(excluded_values(condition, self.loop.slot, True))
                    if_false = skipped | self._invariant_keys(excluded_values(condition, self.loop.slot, False))
                    yield from self._writes(then, if_true)
                    yield from self._writes(otherwise, if_false)
                    if then and isinstance(then[-1], ir.Leave):
                        skipped = if_false
                case ir.Assign() | ir.Leave() | ir.Guard():
                    pass
                case _:
                    assert_never(statement)

    def _invariant_keys(self, keys: Iterable[ir.Expr]) -> set[Any]:
        """Return the normal forms of the keys that have the same value throughout the loop."""
        # Constants that depend on different parameters may compare equal.
        keys = [key for key in keys if not any(isinstance(n, ir.Const) and n.source is not None for n in walk_ir(key))]
        return {self._normalize(key) for key in keys if not self._is_loop_variant(key)}

    def _normalize(self, key: Any) -> Any:
        """Remove sites and conversions, which do not change a value, so that occurrences of a key compare equal."""
        if isinstance(key, ir.Convert):
            return self._normalize(key.value)
        return map_children(key, self._normalize, keep_sites=False) if isinstance(key, ir.Index | ir.Field) else key

    def _resolve_definition(self, value: Any) -> Any:
        """Resolve single-assignment locals, and fields of records built in the loop, to their defining expressions."""
        match value:
            case ir.Local(_, slot) if slot in self.definitions:
                return self._resolve_definition(self.definitions[slot])
            case ir.Field(_, record, name):
                resolved = self._resolve_definition(record)
                if isinstance(resolved, ir.Make) and isinstance(resolved.type, RecordType):
                    return self._resolve_definition(resolved.fields[list(resolved.type.fields).index(name)])
        return value

    def _writes_commute(self, region: Region) -> bool:
        """Return True if all iterations only add to a region, only remove from it, or store the same value."""
        reads = sum(1 for _ in _read_paths(self.loop.body, region))
        writes = [node for node in self.body if isinstance(node, ir.Store | ir.Update)]
        writes = [node for node in writes if _contains(region, _region_of(node.target))]
        updates = [node for node in writes if isinstance(node, ir.Update)]
        stores = [node for node in writes if isinstance(node, ir.Store)]
        if updates:
            # If every addition tests for room, some test fails exactly if the total does not fit, in any order.
            if all(id(node) in self.guarded_insertions for node in updates):
                reads -= len(updates)
            return not stores and not reads and {node.operator for node in updates} in ({"add"}, {"discard"})
        if not reads:
            return len({node.value for node in stores}) == 1 and not self._is_loop_variant(stores[0].value)
        operators = {_fold_operator(node.value, functools.partial(_reads_target, node.target)) for node in stores}
        return len(operators) == 1 and None not in operators and reads == len(stores)

    def _is_loop_variant(self, value: ir.Expr) -> bool:
        """Return False only if an expression has the same value, or aborts in the same way, in every iteration.

        An expression writes no state, so its result depends only on the state and the locals that it reads. The
        compiler rejects a read that no assignment precedes. Hence a local that occurs only inside the expression, such
        as a parameter of a helper, gets its value there, and carries nothing over from another iteration. Likewise, a
        local whose only assignment is in the loop has the value of that definition.
        """
        if any(True for region in self._regions for _ in _read_paths(value, region)):
            return True
        inside = _count_local_uses(walk_ir(value))
        inputs = {slot for slot in self.varying_slots if 0 < inside[slot] < self._uses[slot]}
        defined = self.definitions.keys() - self._escaping_locals() if inputs else set()
        return any(slot not in defined or self._is_loop_variant(self.definitions[slot]) for slot in inputs)


def _straight_line(body: Sequence[ir.Statement]) -> Iterator[ir.Statement | ir.Expr]:
    """Yield the statements and the conditions of branches, such that each path takes them in this order."""
    for statement in body:
        match statement:
            case ir.Branch(condition, then, otherwise):
                yield condition
                yield from _straight_line((*then, *otherwise))
            case ir.Block(_, inner):
                yield from _straight_line(inner)
            case _:
                yield statement


def _uses_any(code: Any, regions: Collection[Region], slots: Collection[int]) -> bool:
    """Return True if some code reads or writes one of the regions or locals."""
    writes = any(_contains(region, written) for region in regions for written in _written_regions(code))
    reads = any(True for region in regions for _ in _read_paths(code, region))
    return writes or reads or not _count_local_uses(walk_ir(code)).keys().isdisjoint(slots)


def _written_regions(code: Any) -> set[Region]:
    return {_region_of(node.target) for node in walk_ir(code) if isinstance(node, ir.Store | ir.Update)}


def _guarded_insertions(loop: ir.For) -> Iterator[ir.Update]:
    """Yield each insertion into a bag or sequence `x` that directly follows `within(len(x) < capacity)`."""
    blocks = [node.body for node in walk_ir(loop) if isinstance(node, ir.For | ir.Block)]
    blocks += [arm for node in walk_ir(loop) if isinstance(node, ir.Branch) for arm in (node.then, node.otherwise)]
    for pair in itertools.chain.from_iterable(map(itertools.pairwise, blocks)):
        match pair:
            case (
                ir.Guard(
                    "within", ir.Operate(_, "lt", (ir.Operate(_, "len", (queue,)), ir.Const(source=None) as limit))
                ),
                ir.Update(target, "add" | "append") as update,
            ) if isinstance(queue.type, BagType | SeqType):
                if limit.value == queue.type.max_elements and _reads_target(target, queue):
                    yield update


def excluded_values(condition: ir.Expr, slot: int, truth: bool) -> Iterator[ir.Expr]:
    """Yield the expressions from which the local in `slot` differs if `condition` has the value `truth`."""
    match condition:
        case ir.Operate(_, "not", (inner,)):
            yield from excluded_values(inner, slot, not truth)
        case ir.Lazy(_, operator, operands) if truth == (operator == "and"):
            for operand in operands:
                yield from excluded_values(operand, slot, truth)
        case ir.Operate(_, "eq", (left, right)) if not truth:
            yield from (other for one, other in ((left, right), (right, left)) if is_local(one, slot))


def is_local(value: ir.Expr, slot: int) -> bool:
    """Return True if an expression only reads the local in `slot`, and perhaps converts it."""
    value = _strip_conversions(value)
    return isinstance(value, ir.Local) and value.slot == slot


def _is_append(value: ir.Expr, slot: int) -> bool:
    value = _strip_conversions(value)
    return isinstance(value, ir.Operate) and value.operator == "concat" and is_local(value.arguments[0], slot)


def _count_local_uses(body: Iterable[Any]) -> Counter[int]:
    """Count the reads and writes of each local slot."""
    return Counter(node.slot for node in body if isinstance(node, ir.Local | ir.Assign | ir.For | ir.Loop | ir.Choice))


def _access_path(value: Any) -> tuple[int | None, tuple[Any, ...]]:
    """Split an expression like `v[k].f` into its root variable's index (or None) and its keys and field names."""
    steps: list[Any] = []
    while isinstance(value, ir.Index | ir.Field):
        steps.append(value.index if isinstance(value, ir.Index) else value.name)
        value = value.container if isinstance(value, ir.Index) else value.record
    return value.index if isinstance(value, ir.Variable) else None, tuple(reversed(steps))


def _region_of(target: ir.Target) -> Region:
    return target.variable, *(step for step in target.path if isinstance(step, str))


def _contains(outer: Region, inner: Region) -> bool:
    return inner[: len(outer)] == outer


def _read_paths(body: Any, region: Region) -> Iterator[tuple[Any, ...]]:
    """Yield the path of each read that overlaps a region."""
    stack = [body]
    while stack:
        node = stack.pop()
        match node:
            case ir.Operate(_, "contains", (container, element)) if isinstance(container.type, SetType):
                root, path = _access_path(container)
                path += (element,)
            case _:
                root, path = _access_path(node)
        if root is None:
            stack += child_nodes(node)
            continue
        read: Region = (root, *(step for step in path if isinstance(step, str)))
        if _contains(region, read) or _contains(read, region):
            yield path
        stack += [step for step in path if not isinstance(step, str)]


def _reads_target(target: ir.Target, value: ir.Expr) -> bool:
    return _access_path(value) == (target.variable, tuple(map(_path_key, target.path)))


def _path_key(step: str | tuple[ir.Expr, int]) -> str | ir.Expr:
    return step if isinstance(step, str) else step[0]


def _fold_operator(value: ir.Expr, is_accumulator: Callable[[ir.Expr], bool]) -> str | None:
    """Return the operator if `value` has the order-independent form `accumulator op x`, otherwise None."""
    may_overflow = isinstance(value, ir.Convert)
    value = _strip_conversions(value)
    if not isinstance(value, ir.Operate | ir.Lazy) or len(value.arguments) != 2:
        return None
    first, second = map(_strip_conversions, value.arguments)
    if value.operator in COMMUTATIVE_OPERATORS and is_accumulator(second):
        first, second = second, first
    if not is_accumulator(first) or value.operator not in (*COMMUTATIVE_OPERATORS, *SUBTRACTIVE_OPERATORS):
        return None
    if isinstance(value, ir.Lazy) and may_fail(second):
        return None
    if may_overflow and value.operator.startswith("bit"):
        # An intermediate result can be out of range, unless the results only grow or only shrink.
        is_signed = any(isinstance(operand.type, IntType) and operand.type.lo < 0 for operand in (first, second))
        return None if is_signed or value.operator == "bitxor" else value.operator
    if isinstance(second.type, IntType) and may_overflow and value.operator in ("add", "sub"):
        # A sum with mixed signs can overflow in one order but not in another.
        nonnegative = second.type.lo >= 0
        return f"{value.operator} {nonnegative}" if nonnegative or second.type.hi <= 0 else None
    return value.operator


def _strip_conversions(value: ir.Expr) -> ir.Expr:
    """Remove the conversions that preserve a value. One between a list and a set drops duplicates or the order."""
    inner = conversion_operand(value)
    if inner is None or (isinstance(value, ir.Fold) and type(inner.type) is not type(value.type)):
        return value
    return _strip_conversions(inner)
