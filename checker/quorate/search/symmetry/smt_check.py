"""Does a part of a model tell two nodes apart? Not if what it does commutes with exchanging them, as z3 may show."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import z3

from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes
from quorate.host.deadline import Patience
from quorate.language.types import BagType, MapType, NodeType, OptionType, RecordType, SeqType, SetType, Type, UnionType
from quorate.search.symmetry.permutations import exchanged_ranks, nodes_in
from quorate.smt.collections import added
from quorate.smt.solving import answer_of
from quorate.smt.statements import condition, execute
from quorate.smt.terms import Truth, and_, if_, implies, not_, or_, pick, same, truth
from quorate.smt.type_encodings import Unknowns, fitted, terms_of
from quorate.smt.values import BoundedSequence, CannotEncode, Maybe, Tagged, Value, merge


def is_blind(
    system: ir.System, part: ir.ActionIR | ir.PropertyIR, node: NodeType, seconds: float, patience: Patience
) -> bool:
    """True if z3 shows, within so many seconds for each pair, that a part of a system cannot tell any two neighbouring
    nodes of a type apart; then it cannot tell any apart. Raises what `Patience.check` does."""
    cuts = {one.site for loop in nodes(part) if isinstance(loop, ir.For) for one in nodes(loop) if _is_bound(one)}
    if len(cuts) > 1:
        # which of them cuts a step may hang on the order of the nodes, and they are counted one by one
        return False
    try:
        with patience.over():
            return all(_commutes(system, part, node, first, seconds, patience) for first in range(node.n - 1))
    except CannotEncode:
        return False


def _is_bound(one: Any) -> bool:
    return isinstance(one, ir.Guard) and one.kind == "within"


def _commutes(
    system: ir.System,
    part: ir.ActionIR | ir.PropertyIR,
    node: NodeType,
    first: int,
    seconds: float,
    patience: Patience,
) -> bool:
    unknowns = Unknowns("s")

    def state() -> list[Value]:
        return [unknowns.value(kind, name) for name, kind in system.variables]

    def renamed(values: Sequence[Value]) -> list[Value]:
        pairs = zip(system.variables, values, strict=True)
        return [exchanged(kind, value, node, first) for (_, kind), value in pairs]

    if isinstance(part, ir.ActionIR):
        before, number = state(), system.actions.index(part)
        one, other = execute(system, number, before, "a"), execute(system, number, renamed(before), "b")
        kinds = [choice.domain.type for choice in part.choices]
        choices = zip(kinds, one.choices, other.choices, strict=True)
        given = and_(*(terms_of(kind).equal(exchanged(kind, a, node, first), b) for kind, a, b in choices))
        ends = zip((kind for _, kind in system.variables), renamed(one.after), other.after, strict=True)
        alike = [
            _both(one.enabled, other.enabled),
            _both(one.cut, other.cut),
            _both(_fails(one.faults), _fails(other.faults)),
            implies(one.enabled, and_(*(terms_of(kind).equal(a, b) for kind, a, b in ends))),
        ]
    else:
        given = True
        states = [state(), state()] if part.kind == "step_invariant" else [state()] * 2
        values = [condition(system, part, [list(one) for one in some]) for some in (states, list(map(renamed, states)))]
        faults = [_fails(found) for _, found in values]
        alike = [_both(*faults), or_(faults[0], _both(values[0][0], values[1][0]))]
    solver = z3.SolverFor("QF_FD")
    solver.add(*map(truth, unknowns.constraints), truth(given), truth(not_(and_(*alike))))
    found: bool = answer_of(solver, patience, most=seconds) == z3.unsat
    return found


def _both(one: Truth, other: Truth) -> Truth:
    return if_(one, other, not_(other))


def _fails(faults: Sequence[tuple[int, Truth]]) -> Truth:
    return or_(*(fails for _, fails in faults))


def exchanged(kind: Type, value: Value, node: NodeType, first: int) -> Value:
    """A value in which a node and the next one of a type have changed names."""
    if value is None or node not in nodes_in(kind):
        return value

    def inner(part: Type, item: Value) -> Value:
        return exchanged(part, item, node, first)

    match kind:
        case NodeType():
            back = pick(same(value, first + 1), first, value)
            return fitted(kind, pick(same(value, first), first + 1, back))
        case OptionType():
            return Maybe(value.present, inner(kind.of, value.value))
        case RecordType():
            return tuple(inner(part, item) for part, item in zip(kind.fields.values(), value, strict=True))
        case UnionType():
            return Tagged(value.tag, tuple(inner(*pair) for pair in zip(kind.options, value.options, strict=True)))
        case MapType():
            return _moved(exchanged_ranks(kind.key_type, node, first), [inner(kind.value_type, one) for one in value])
        case SetType(capacity=None):
            return _moved(exchanged_ranks(kind.element, node, first), value)
        case SeqType():
            return BoundedSequence(value.length, tuple(inner(kind.element, item) for item in value.items))
        case SetType() | BagType():
            whole = terms_of(kind).zero()
            for slot in value:
                if slot.present is not False:
                    more, _ = added(kind, whole, inner(kind.element, slot.value))
                    whole = merge(slot.present, more, whole)
            return whole
        case _:
            raise CannotEncode(f"unsupported renaming of nodes in {kind.describe()}")


def _moved(ranks: Sequence[int], items: Sequence[Any]) -> tuple[Any, ...]:
    """The items, each at the rank that it has now."""
    return tuple(items[rank] for rank in ranks)
