"""The guards that only keep a network within its capacity, which a parameterized proof does not assume.

Ignoring a guard adds transitions, so it is sound. It spares z3 a sum over all messages, whose axioms are instantiated
with every combination of field values.
"""

from __future__ import annotations

from collections.abc import Collection

from quorate.analyses.prove.assumptions import parameter_names
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.params import Param


def find_network_limits(model: Model, system: ir.System, free: Collection[str]) -> dict[int, int]:
    """Return the network's variable index for each `within` or `require` of `len(network) < capacity`, by the `id` of
    the guard.

    The capacity must be a `free` parameter that no property reads, since such a property may depend on the guard.
    """
    constants = (node for node in walk_ir(system.properties) if isinstance(node, ir.Const))
    unread = set(free).difference(name for constant in constants for name in parameter_names(constant.source))
    limits = {}
    for node in walk_ir(system.actions):
        match node:
            case ir.Guard(
                "within" | "require",
                ir.Operate(
                    _,
                    "lt",
                    (ir.Operate(_, "len", (ir.Variable(index=index, state=0),)), ir.Const(source=Param() as limit)),
                ),
            ):
                declared = model._declared.get(system.variables[index][0])
                capacity = declared.capacity if isinstance(declared, Network) else None
                if isinstance(capacity, Param) and str(capacity) == str(limit) and str(limit) in unread:
                    limits[id(node)] = index
    return limits
