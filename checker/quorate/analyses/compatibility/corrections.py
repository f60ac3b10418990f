"""The wrong results that Quorate has corrected, and that stored searches and baselines may still contain.

A stored file lists the corrections that applied to its model when it was written. If the model now has more, the file
is older than those corrections, and a message about the file names them instead of blaming an edit.

Add a row to `CORRECTIONS` when a change to Quorate alters the states, the properties or the resume key of a model.
"""

import re
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass

from quorate.data.errors import LoadError, join_names
from quorate.language.actions import written_body
from quorate.language.code_analysis.members import member_functions
from quorate.language.declarations import Declaration
from quorate.language.model import Model
from quorate.language.networks import DuplicatingNetworkType
from quorate.language.node_declarations import Node
from quorate.language.timers import Timer
from quorate.language.types.base import Type
from quorate.language.types.networks import NetworkType
from quorate.language.types.sets import SetType


@dataclass(frozen=True)
class Correction:
    """A change to Quorate that can alter the results of the models for which `affects` is true."""

    name: str
    """The identifier in stored files, which must never change."""
    after: str
    """The last version that gave the wrong result."""
    subject: str
    """A phrase that completes "Quorate corrected ..."."""
    affects: Callable[[Model], bool]
    forces_restart: bool
    """True if an older search must not resume. If False, it resumes unless its resume key differs."""
    needs_revalidation: bool = False
    """True if the resume key is unchanged, but an older search must have its states and steps checked again."""


def _has_transactions(model: Model) -> bool:
    return model._has_database


def _is_zookeeper_watches(model: Model) -> bool:
    return any(base.__module__ == "quorate_models.zookeeper_watches" for base in type(model).__mro__)


def _has_timers_and_crashes(model: Model) -> bool:
    has_crashes = model._failing is not None and "crash" in model.fault_actions.values()
    return has_crashes and any(map(_contains_timer, model._declared.values()))


def _has_party_steps_about_nodes(model: Model) -> bool:
    """Return True if a crash in version 1.6.0 disabled a step of a party that has the node as an argument."""
    if model._failing is None or "crash" not in model.fault_actions.values():
        return False
    # Few models get this far, so the guards are imported lazily.
    from quorate.language.faults.guards import actor_type, is_party

    has_network = any(isinstance(kind, NetworkType) for kind in model._meta.variables.values())
    actions = (action for action in model._meta.actions if action.message is not None or not has_network)
    failing = model._meta.types[model._failing]
    return any(is_party(actor_type(action)) and failing in action.arguments.values() for action in actions)


def _contains_timer(declared: Declaration) -> bool:
    return isinstance(declared, Timer) or any(map(_contains_timer, declared._parts()))


def _inherits_several_lists(model: Model) -> bool:
    if all(len(base.__bases__) < 2 for base in type(model).__mro__):
        return False
    # Most models have one base, so `inheritance` is imported lazily.
    from quorate.language.construction.inheritance import inherits_several_lists

    return inherits_several_lists(type(model))


def _init_lists_bounded_sets(model: Model) -> bool:
    inits = [action for action in model._meta.actions if action.kind == "init"]
    if any(_was_misenumerated(kind) for init in inits for kind in init.arguments.values()):
        return True
    if not inits or not any(map(_was_misenumerated, model._meta.types.values())):
        return False
    # Few models get this far, so the compiler is imported lazily.
    from quorate.compiler import ir
    from quorate.compiler.compile import compile_inits
    from quorate.compiler.ir_walk import walk_ir

    try:
        system = compile_inits(model)
    except LoadError:
        # Only CPython can run this `@init`, so its loops are unknown.
        return True
    nodes = (node for init in system.actions for node in walk_ir(init))
    return any(isinstance(node, ir.AllOf) and _was_misenumerated(node.type) for node in nodes)


def _was_misenumerated(kind: Type) -> bool:
    # Version 1.1.0 listed the bit masks 0, 1, 2, ..., which is correct only for a capacity of 0 or at least n - 1.
    sets = (part for part in kind.walk() if isinstance(part, SetType))
    return any(0 < part.max_elements < part.element.cardinality - 1 for part in sets)


def _duplicates_in_order(model: Model) -> bool:
    return any(isinstance(kind, DuplicatingNetworkType) for kind in model._meta.variables.values())


def _has_merged_node_types(model: Model) -> bool:
    """Return True if version 1.3.0 took two module-level node types for one, because they have the same size."""
    unnamed = [declared for declared in model._declarations(Node).values() if declared.keeps_default_names]
    return not all(getattr(model._resolver.type(declared), "is_stored_unnamed", True) for declared in unnamed)


def _has_constraint(model: Model) -> bool:
    return bool(model._meta.constraints())


def _locks_unordered_rows(model: Model) -> bool:
    return model._has_database and any(action.name.endswith("_unordered") for action in model._meta.actions)


def _has_sequence(model: Model) -> bool:
    return model._has_database and any(re.fullmatch("_.+_used", name) for name in model._meta.variables)


def _has_new_after_steps(model: Model) -> bool:
    """Return True if `@after_step` runs after other steps than in version 2.0.0, or keeps other records."""
    actions = [action for action in model._meta.actions if action.after_steps]
    # Fault injection replaces the body of an action that is also a helper, and could drop the methods with it.
    is_replaced = any(
        written_body(action.body) not in member_functions(model._meta.lookup(action.name)) for action in actions
    )
    runs_for_all = any(method.runs_for_all for action in actions for method in action.after_steps)
    return is_replaced or runs_for_all or bool(model._surviving_records)


def _may_interrupt_steps(model: Model) -> bool:
    """Return True even if no step needs an interruption yet. An edit that adds one is then not taken for an upgrade."""
    # `with_faults` declares one crash between steps, and one inside each step that may send.
    crash_count = list(model.fault_actions.values()).count("crash")
    return model._failing is not None and model._interrupts_steps and crash_count > 1


INTERRUPTED_STEPS = "interrupted-steps"
CORRECTIONS = (
    Correction("transactions", "0.1.0", "the transaction rules", _has_transactions, forces_restart=True),
    Correction("watches", "0.1.0", "the model zookeeper-watches", _is_zookeeper_watches, forces_restart=False),
    Correction("crashed-timers", "1.0.0", "the timers of crashed nodes", _has_timers_and_crashes, forces_restart=True),
    Correction("bases", "1.0.0", "inheritance from several bases", _inherits_several_lists, forces_restart=False),
    Correction("init-sets", "1.1.0", "the sets that @init lists", _init_lists_bounded_sets, forces_restart=True),
    Correction("fifo-duplicates", "1.3.0", "duplicates in FIFO networks", _duplicates_in_order, forces_restart=True),
    Correction("node-types", "1.3.0", "node types of equal size", _has_merged_node_types, forces_restart=True),
    Correction("party-steps", "1.6.0", "a party's steps in a crash", _has_party_steps_about_nodes, forces_restart=True),
    Correction(
        "dropped-steps",
        "1.6.0",
        "the checks of steps that @constraint drops",
        _has_constraint,
        forces_restart=False,
        needs_revalidation=True,
    ),
    Correction("row-order", "1.6.0", "locking reads without order_by", _locks_unordered_rows, forces_restart=False),
    Correction("row-ids", "1.6.0", "the ids that create() takes", _has_sequence, forces_restart=True),
    Correction("after-step", "2.0.0", "the records of @after_step", _has_new_after_steps, forces_restart=True),
    Correction(INTERRUPTED_STEPS, "2.0.0", "crashes inside a step", _may_interrupt_steps, forces_restart=False),
)
CORRECTIONS_IN_2_0 = tuple(correction.name for correction in CORRECTIONS if correction.after < "2.0.0")


def correction_names(model: Model) -> tuple[str, ...]:
    """Return the names of the corrections that affect a model, which a stored file of this model records."""
    return tuple(correction.name for correction in CORRECTIONS if correction.affects(model))


def missing_corrections(current: Collection[str], recorded: Collection[str]) -> list[Correction]:
    """Return the corrections among a model's `current` ones that a stored file has not `recorded`."""
    return [correction for correction in CORRECTIONS if correction.name in current and correction.name not in recorded]


def describe_corrections(corrections: Iterable[Correction]) -> str:
    """Return a clause such as "Quorate corrected the transaction rules after version 0.1.0"."""
    phrases = [f"{correction.subject} after version {correction.after}" for correction in corrections]
    return f"Quorate corrected {join_names(phrases)}"
