"""The scope of a model instance: its parameter values, constants, node counts, integer ranges and capacities."""

from collections.abc import Collection, Iterator
from typing import Any

from quorate.data.proof_scope import ProofScope, ScopeLimit
from quorate.language.actions import ActionDeclaration
from quorate.language.capacity_bounds import pruning_networks
from quorate.language.code_analysis.constant_reads import model_constants
from quorate.language.collections import Map, Seq
from quorate.language.declarations import Declaration, Int, Record, Tuple
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.node_declarations import Node, Party
from quorate.language.params import NodeCount, Param, ScaledCapacity, evaluate_constant, parameters_in
from quorate.language.versions import Version

KIND_ORDER = ("constant", "nodes", "range", "capacity")


def instance_scope(model: Model) -> ProofScope:
    """Return the scope of a search or a proof at the model's own parameter values."""
    fixed = tuple((name, size.value) for name, size in size_parameters(model).items())
    return ProofScope(fixed=fixed, limits=fixed_limits(model))


def fixed_limits(model: Model, free: Collection[str] = ()) -> tuple[ScopeLimit, ...]:
    """Return the limits of a model that remain in a proof for all values of the parameters `free`."""
    limits = [ScopeLimit("constant", name, value) for name, value in model_constants(type(model)).values]
    for name, declared in _named_parts(model):
        if isinstance(declared, Network) and isinstance(declared.late, int) and not free:
            limits.append(ScopeLimit("constant", f"{name}.late", declared.late))
        # Such a proof treats every collection but a sequence as unbounded, and reports if it may overflow.
        is_unbounded = free and not isinstance(declared, Node | Int | Seq)
        limit = None if is_unbounded else _limit_of(model, name, declared)
        if limit is not None and set(free).isdisjoint(limit.parameters):
            limits.append(limit)
    return tuple(sorted(dict.fromkeys(limits), key=lambda limit: KIND_ORDER.index(limit.kind)))


def length_parameters(model: Model, among: Collection[str]) -> tuple[str, ...]:
    """Return those of the parameters `among` that set the length of a sequence, but no number of nodes."""
    parts = [declared for _, declared in _named_parts(model)]
    lengths = _names_in(*(part.max_len for part in parts if isinstance(part, Seq)))
    counts = _names_in(*(part.n for part in parts if isinstance(part, Node)))
    return tuple(name for name in among if name in lengths and name not in counts)


def _named_parts(model: Model) -> Iterator[tuple[str, Declaration]]:
    """Yield each declaration in a model's variables and arguments once, with its name or else that of its place."""
    pending = [(name, declared) for name, declared in model._declared.items() if not name.startswith("_")]
    # A crash inside a step has the arguments of that step, and one whose range is no limit.
    actions = model._declarations(ActionDeclaration).values()
    for action in (action for action in actions if model.fault_actions.get(action.name) != "crash"):
        pending += [(f"{action.name}.{name}", declared) for name, declared in action.arguments.items()]
    pending += [(name, kind) for prop in type(model)._meta.model_properties() for name, kind in prop.each]
    seen = set()
    for place, declared in pending:  # the list grows
        if declared in seen:
            continue
        seen.add(declared)
        name = (declared.name or place).lstrip("_")
        yield name, declared
        if isinstance(declared, Record | Tuple):
            pending += [(f"{name}.{field}", part) for field, part in declared.fields.items()]
        elif isinstance(declared, Map):
            pending += [(f"keys of {name}", declared.key_type), (f"{name}[*]", declared.value_type)]
        else:
            pending += [(f"{name}[*]" if hasattr(declared, "element") else name, part) for part in declared._parts()]


def _limit_of(model: Model, name: str, declared: Declaration) -> ScopeLimit | None:
    values = model._meta.parameters_in_use
    capacity = getattr(declared, "capacity", None)
    if capacity is None and (network := pruning_networks(model).get(declared.name or "")) is not None:
        capacity = ScaledCapacity(network.capacity, counts={})
    match declared:
        case Node(n=count) if not isinstance(declared, Party):
            # A count that cannot change is no parameter.
            names = tuple(name for name in _names_in(count) if name in size_parameters(model))
            is_implied = isinstance(count, Param) and not isinstance(count, NodeCount)
            return ScopeLimit("nodes", declared.name or "", evaluate_constant(count, values), names, is_implied)
        case Int(lo=lo, hi=hi, is_endless=False):
            bounds = evaluate_constant(lo, values), evaluate_constant(hi, values)
            return ScopeLimit("range", name, bounds, _names_in(lo, hi), is_implied=bool(_names_in(hi)))
        case Seq(max_len=length) | Version(slots=length):
            names = _names_in(length)
            return ScopeLimit("capacity", name, evaluate_constant(length, values), names, bool(names))
        case _ if capacity is not None:
            if isinstance(declared, Network) and declared.chosen_order(model._resolver) == "fifo":
                name += "[link]"
            names = _names_in(capacity)
            return ScopeLimit("capacity", name, model._resolver.capacity(capacity, "a capacity"), names, bool(names))
    return None


def _names_in(*constants: Any) -> tuple[str, ...]:
    return tuple(dict.fromkeys(str(parameter) for constant in constants for parameter in parameters_in(constant)))
