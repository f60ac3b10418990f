"""SMT-based symmetry check: z3 proves that an action or property commutes with every adjacent node transposition."""

from collections.abc import Sequence
from typing import Any

import z3

from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.host.deadline import Deadline, WorkLimit, WorkLimitExceeded
from quorate.host.interrupt import call_abortably
from quorate.language.types import BagType, MapType, NodeType, OptionType, RecordType, SeqType, SetType, Type, UnionType
from quorate.search.symmetry.permutations import symmetric_node_types, transposed_ranks
from quorate.smt.collections import add_element
from quorate.smt.contexts import new_z3_context
from quorate.smt.solving import check_sat
from quorate.smt.statements import encode_action, evaluate_property
from quorate.smt.terms import BoolTerm, and_, bool_ite, implies, int_eq, int_ite, not_, or_, to_z3_bool
from quorate.smt.type_encodings import SymbolFactory, encoder_for, fit_to_type
from quorate.smt.values import BoundedSequence, CannotEncode, Maybe, TaggedUnion, Value, merge

RLIMIT_PER_STEP = 100
"""The units of z3's resource limit that take about as long as one step of encoding."""


def prove_symmetric(
    system: ir.System, part: ir.ActionIR | ir.PropertyIR, node: NodeType, seconds: float, deadline: Deadline
) -> bool:
    """Return True if z3 proves, within `seconds` per query, that an action or property commutes with each adjacent
    transposition of a node type, and so with all permutations. Raises if the deadline expires. A `WorkLimit` as the
    deadline replaces `seconds`, and makes the outcome the same on every machine."""
    sites = {n.site for loop in walk_ir(part) if isinstance(loop, ir.For) for n in walk_ir(loop) if _is_within_guard(n)}
    if len(sites) > 1:
        # Node order could decide which bound prunes a step, and each bound is counted separately.
        return False
    try:
        with deadline.activate():
            return all(_prove_commutes(system, part, node, first, seconds, deadline) for first in range(node.n - 1))
    except CannotEncode:
        return False


def _is_within_guard(node: Any) -> bool:
    return isinstance(node, ir.Guard) and node.kind == "within"


def _prove_commutes(
    system: ir.System,
    part: ir.ActionIR | ir.PropertyIR,
    node: NodeType,
    first: int,
    seconds: float,
    deadline: Deadline,
) -> bool:
    unknowns = SymbolFactory("s")

    def fresh_state() -> list[Value]:
        return [unknowns.fresh_value(kind, name) for name, kind in system.variables]

    def permute(values: Sequence[Value]) -> list[Value]:
        pairs = zip(system.variables, values, strict=True)
        return [transpose_value(kind, value, node, first) for (_, kind), value in pairs]

    if isinstance(part, ir.ActionIR):
        before, index = fresh_state(), system.actions.index(part)
        original = encode_action(system, index, before, "a")
        swapped = encode_action(system, index, permute(before), "b")
        kinds = [choice.domain.type for choice in part.choices]
        choices = zip(kinds, original.choices, swapped.choices, strict=True)
        premise = and_(*(encoder_for(kind).equal(transpose_value(kind, a, node, first), b) for kind, a, b in choices))
        # Equality ignores the payload of a None, but a payload outside its type would disable one of the steps.
        premise = and_(premise, original.well_typed, swapped.well_typed)
        results = zip((kind for _, kind in system.variables), permute(original.after), swapped.after, strict=True)
        claims = [
            _iff(original.enabled, swapped.enabled),
            _iff(original.pruned, swapped.pruned),
            _iff(_any_fault(original.faults), _any_fault(swapped.faults)),
            implies(original.enabled, and_(*(encoder_for(kind).equal(a, b) for kind, a, b in results))),
        ]
    else:
        premise = True
        states = [fresh_state(), fresh_state()] if part.is_step_invariant else [fresh_state()] * 2
        values = [
            evaluate_property(system, part, [list(s) for s in pair]) for pair in (states, list(map(permute, states)))
        ]
        faults = [_any_fault(errors) for _, errors in values]
        claims = [_iff(*faults), or_(faults[0], _iff(values[0][0], values[1][0]))]
    assertions = list(map(to_z3_bool, (*unknowns.constraints, premise, not_(and_(*claims)))))
    if isinstance(deadline, WorkLimit):
        return _is_unsat_within(assertions, deadline)
    solver = z3.SolverFor("QF_FD")
    solver.add(*assertions)
    proved: bool = check_sat(solver, deadline, max_time=seconds) == z3.unsat
    return proved


def _is_unsat_within(assertions: Sequence[Any], work: WorkLimit) -> bool:
    """Decide a query, and charge z3's resource count to `work`. Raises WorkLimitExceeded."""
    # A fresh context makes z3's search independent of earlier queries.
    context = new_z3_context()
    solver = z3.SolverFor("QF_FD", ctx=context)
    # An rlimit of 0 means no limit. z3 would swallow Ctrl-C.
    solver.set(rlimit=max(1, work.steps_left * RLIMIT_PER_STEP), ctrl_c=False)
    solver.add(z3.And(*assertions).translate(context))
    answer = call_abortably(solver.check)
    if answer == z3.unknown:
        raise WorkLimitExceeded
    work.steps_left -= solver.statistics().get_key_value("rlimit count") // RLIMIT_PER_STEP
    return bool(answer == z3.unsat)


def _iff(left: BoolTerm, right: BoolTerm) -> BoolTerm:
    return bool_ite(left, right, not_(right))


def _any_fault(faults: Sequence[tuple[int, BoolTerm]]) -> BoolTerm:
    return or_(*(fails for _, fails in faults))


def transpose_value(kind: Type, value: Value, node: NodeType, first: int) -> Value:
    """Return a symbolic value with the nodes `first` and `first + 1` of type `node` swapped."""
    if value is None or node not in symmetric_node_types(kind):
        return value

    def recurse(part: Type, item: Value) -> Value:
        return transpose_value(part, item, node, first)

    match kind:
        case NodeType():
            otherwise = int_ite(int_eq(value, first + 1), first, value)
            return fit_to_type(kind, int_ite(int_eq(value, first), first + 1, otherwise))
        case OptionType():
            return Maybe(value.present, recurse(kind.of, value.value))
        case RecordType():
            return tuple(recurse(part, item) for part, item in zip(kind.fields.values(), value, strict=True))
        case UnionType():
            return TaggedUnion(
                value.tag, tuple(recurse(*pair) for pair in zip(kind.options, value.options, strict=True))
            )
        case MapType():
            return _reorder(transposed_ranks(kind.key_type, node, first), [recurse(kind.value_type, v) for v in value])
        case SetType(capacity=None):
            return _reorder(transposed_ranks(kind.element, node, first), value)
        case SeqType():
            return BoundedSequence(value.length, tuple(recurse(kind.element, item) for item in value.items))
        case SetType() | BagType():
            result = encoder_for(kind).zero()
            for slot in value:
                if slot.present is not False:
                    extended, _ = add_element(kind, result, recurse(kind.element, slot.value))
                    result = merge(slot.present, extended, result)
            return result
        case _:
            raise CannotEncode(f"unsupported permutation of nodes in {kind.describe()}")


def _reorder(ranks: Sequence[int], items: Sequence[Any]) -> tuple[Any, ...]:
    return tuple(items[rank] for rank in ranks)
