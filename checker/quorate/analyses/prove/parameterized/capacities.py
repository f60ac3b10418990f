"""The writes that may exceed a capacity, and the conditions under which they do.

The encoding treats most collections as unbounded, so capacities are a separate proof obligation.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from quorate.analyses.prove.parameterized.network_limits import grows_with_late
from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.statements import CapacityCheck
from quorate.analyses.prove.parameterized.values import Value, exists, free_variables
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import walk_ir
from quorate.data.proof_results import PossibleFailure
from quorate.language.collections import Map, Seq
from quorate.language.declarations import Declaration, Record, Var
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.types import UNBOUNDED, BagType, RecordType, SeqType, SetType, Type
from quorate.smt.terms import BoolTerm, and_, int_lt, not_, or_

SHRINKING_UPDATES = ("discard", "pop", "clear")


def capacity_failures(build: ModelBuild, systems: Sequence[ir.System]) -> Iterator[PossibleFailure]:
    """Yield the first write to each variable that may exceed a capacity that the proof does not encode.

    The records that a step builds are checked together with any variable. If there is none, yield the first record.
    `systems` are the parameterized steps and initial steps. The concrete `build` provides only the types, because it
    lacks the branches that its own parameter values rule out.
    """
    seen = set[int]()
    records: list[PossibleFailure] = []
    concrete_variables = build.system(()).variables
    for system in systems:
        for action in system.actions:
            for node in walk_ir(action.body):
                if isinstance(node, ir.Make) and _builds_bounded_record(node):
                    # A record has no site that tells whether a history update builds it.
                    records.append(
                        PossibleFailure(action.name, "capacity", None, node.type.describe(), in_history=True)
                    )
                if isinstance(node, ir.Store | ir.Update) and (index := node.target.variable) not in seen:
                    name, kind = system.variables[index]
                    if _may_exceed_capacity(node, kind, concrete_variables[index][1]):
                        seen.add(index)
                        span = system.sites[node.site].span if isinstance(node, ir.Update) else None
                        is_history = build.model._declared[name]._is_history
                        yield PossibleFailure(action.name, "capacity", span, name, in_history=is_history)
    if not seen:
        yield from records[:1]


def _may_exceed_capacity(write: ir.Store | ir.Update, kind: Type, concrete: Type) -> bool:
    """Return True if the write may exceed a capacity and the encoding does not check for that. `kind` and `concrete`
    are the parameterized and the concrete type of the variable."""
    bounded = [part for part in _type_at(concrete, write.target.path).walk() if _has_capacity(part)]
    if isinstance(write, ir.Store):
        return bool(bounded) and not (isinstance(write.value, ir.Display) and not write.value.elements)
    if write.operator in SHRINKING_UPDATES:
        return False
    is_unbounded = any(isinstance(part, SeqType) and part.max_len == UNBOUNDED for part in kind.walk())
    is_encoded = write.operator == "append" and len(bounded) == 1 and not is_unbounded
    return bool(bounded) and not is_encoded


def _type_at(kind: Any, path: Sequence[Any]) -> Any:
    """Return the type of the part of a variable that `path` selects."""
    for step in path:
        if isinstance(kind, RecordType):
            kind = kind.fields[step]
        else:
            kind = kind.element if isinstance(kind, SeqType) else kind.value_type
    return kind


def _builds_bounded_record(node: ir.Make) -> bool:
    return node.type.has_unenforced_capacity or any(map(_has_capacity, node.type.walk()))


def _has_capacity(kind: Type) -> bool:
    return isinstance(kind, SeqType | BagType) or (isinstance(kind, SetType) and kind.capacity is not None)


def overflow_conditions(
    theory: ModelTheory, model: Model, system: ir.System, growths: Sequence[CapacityCheck], variable: str
) -> Iterator[tuple[BoolTerm, int | None]]:
    """Yield conditions of which one holds if a step exceeds a capacity in `variable`, or in a record that it builds.
    Each comes with its site, if it has one.

    Messages are checked where they are built, so the check of a `send` need not look into them.
    """
    for growth in growths:
        node = growth.node
        if isinstance(node, ir.Make):
            if not _builds_bounded_record(node):
                continue
            records = [
                entry for entry in theory.params.resolver.declarations_of(node.type) if isinstance(entry, Record)
            ]
            exceeded = (
                or_(*(_exceeds_in_record(theory, record, growth.value) for record in records)) if records else True
            )
        elif system.variables[node.target.variable][0] == variable:
            exceeded = _exceeds_in_write(theory, model._declared[variable], node, growth)
        else:
            continue
        condition = and_(growth.reached, exceeded)
        if condition is not False:
            yield exists(free_variables(condition), condition), _nearest_site(node, growths)


def _nearest_site(node: ir.Store | ir.Update | ir.Make, growths: Sequence[CapacityCheck]) -> int | None:
    """Return a site in the statement that contains `node`, because an assignment and a record have none themselves."""
    statements = (growth.node for growth in growths if any(part is node for part in walk_ir(growth.node)))
    parts = (part for statement in statements for part in walk_ir(statement))
    return next((site for part in parts if (site := getattr(part, "site", None)) is not None), None)


def _exceeds_in_write(
    theory: ModelTheory, root: Declaration, write: ir.Store | ir.Update, growth: CapacityCheck
) -> BoolTerm:
    if isinstance(write, ir.Update) and write.operator in SHRINKING_UPDATES:
        return False
    if isinstance(root, Network):
        if root._is_unbounded:
            return False
        if grows_with_late(root, theory.params.resolver.free):
            # `late_capacity.py` checks this capacity.
            return False
        if not isinstance(write, ir.Update):
            return True
        return root.capacity is not None and not_(growth.has_room)
    declared = _declaration_at(theory, root, write.target.path)
    if declared is None:
        return True
    if isinstance(write, ir.Store):
        return _exceeds(theory, declared, growth.value)
    if isinstance(declared, Seq) and write.operator == "append":
        is_full = not_(int_lt(growth.old.length, theory.params.term(declared.max_len)))
        return or_(is_full, _exceeds(theory, declared.element, growth.value))
    return True


def _declaration_at(theory: ModelTheory, declared: Declaration, path: Sequence[Any]) -> Declaration | None:
    """Return the declaration of the part of a variable that `path` selects, or None if it is unknown."""
    match declared, path:
        case Var(), _:
            return _declaration_at(theory, declared.of, path)
        case _, ():
            return declared
        case Map(), _:
            # A key can exceed a capacity too.
            return (
                None
                if _is_bounded(theory, declared.key_type)
                else _declaration_at(theory, declared.value_type, path[1:])
            )
        case Seq(), _:
            return _declaration_at(theory, declared.element, path[1:])
        case Record(), (str() as field, *rest):
            return _declaration_at(theory, declared.fields[field], rest)
    return None


def _exceeds_in_record(theory: ModelTheory, record: Record, fields: Sequence[Value]) -> BoolTerm:
    return or_(*(_exceeds(theory, part, value) for part, value in zip(record.fields.values(), fields, strict=True)))


def _exceeds(theory: ModelTheory, declared: Declaration, value: Value) -> BoolTerm:
    """Return a condition that holds if `value` does not fit `declared`. It is True for an unsupported collection."""
    if not _is_bounded(theory, declared):
        return False
    if isinstance(declared, Seq) and not _is_bounded(theory, declared.element):
        return int_lt(theory.params.term(declared.max_len), value.length)
    return True


def _is_bounded(theory: ModelTheory, declared: Declaration) -> bool:
    """Return True if the declaration or a part of it has a capacity. A set's parameterized type omits its capacity."""
    return (
        getattr(declared, "capacity", None) is not None
        or any(map(_has_capacity, theory.params.resolver.type(declared).walk()))
        or any(_is_bounded(theory, part) for part in declared._parts())
    )
