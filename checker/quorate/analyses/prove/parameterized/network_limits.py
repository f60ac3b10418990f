"""The guards that only keep a network within its capacity, which a parameterized proof does not assume.

Ignoring a guard adds transitions, so it is sound. It spares z3 a sum over all messages, whose axioms are instantiated
with every combination of field values.
"""

from collections.abc import Collection

from quorate.analyses.prove.assumptions import offset_parameter, parameter_names
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.params import Param


def find_network_limits(model: Model, system: ir.System, free: Collection[str]) -> dict[int, int]:
    """Return the network's variable index for each `within` or `require` of `len(network) < capacity`, by the `id` of
    the guard.

    The capacity must be a `free` parameter that no property reads, since such a property may depend on the guard. If
    the capacity grows with the network's `late` parameter, the guards that compare with that parameter qualify.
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
                    "lt" | "le" as comparison,
                    (ir.Operate(_, "len", (ir.Variable(index=index, state=0),)), ir.Const(source=Param() as limit)),
                ),
            ):
                declared = model._declared.get(system.variables[index][0])
                if not isinstance(declared, Network) or str(limit) not in unread:
                    continue
                is_capacity = isinstance(declared.capacity, Param) and str(declared.capacity) == str(limit)
                if (is_capacity and comparison == "lt") or grows_with_late(declared, [str(limit)]):
                    limits[id(node)] = index
    return limits


def grows_with_late(network: Network, free: Collection[str]) -> bool:
    """Return True if `late` is a `free` parameter and the capacity is that parameter plus a constant. The proof is then
    about an unbounded network."""
    late = network.late
    return isinstance(late, Param) and str(late) in free and offset_parameter(network.capacity) == [str(late)]
