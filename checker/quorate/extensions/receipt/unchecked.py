"""The sizes that a receipt cannot raise, and the faults that its model leaves out."""

from collections.abc import Iterator

from quorate.analyses.vacuity.vacuity import larger_parameters
from quorate.data.errors import QuorateError
from quorate.extensions.receipt.receipt_caveats import FAULT_CAVEATS, FaultNotModeled, SizeNotRaised
from quorate.language.declarations import Declaration, Int
from quorate.language.faults.injection import with_faults
from quorate.language.model import Model, user_classes
from quorate.language.networks import DuplicatingNetworkType
from quorate.language.node_declarations import Node, Party
from quorate.language.params import Expression, FixedNodeCount
from quorate.language.source.locations import find_declaration
from quorate.language.types import NetworkType


def fixed_sizes(model: Model) -> Iterator[SizeNotRaised]:
    """Yield a caveat for each parameter, node type and named integer type that no larger instance enlarges."""
    cls = type(model)
    raised = {name for values in larger_parameters(model) for name in values}
    for name, param in model._meta.parameters().items():
        if param.choices is None and name not in raised:
            yield SizeNotRaised(f"{name}={model._meta.parameters_in_use[name]}", "its declared maximum")
    for name, count in model._meta.literal_counts().items():
        if name == count.name and name not in raised and not isinstance(model._meta.lookup(name), Party):
            size = count.resolve(model._meta.parameters_in_use)
            why = "the maximum" if size == count.maximum else "its nodes are ordered"
            yield SizeNotRaised(f"{name}={size}", "not a parameter" if isinstance(count, FixedNodeCount) else why)
    for name, declared in model._declarations(Declaration).items():
        is_literal = isinstance(declared, Int) and not any(isinstance(v, Expression) for v in vars(declared).values())
        is_written = is_literal and any(find_declaration(owner, name) for owner in user_classes(cls))
        if is_written and name not in model._meta.variables:
            yield SizeNotRaised(f"the range of {name}", "not a parameter")


def untested_faults(model: Model) -> Iterator[FaultNotModeled]:
    """Yield a caveat for each kind of fault that could be injected and that the model does not include."""
    included = {"duplication" if kind == "repeat" else kind for kind in model.fault_actions.values()}
    if all(kind.loss or kind.form == "set" for kind in model._meta.variables.values() if isinstance(kind, NetworkType)):
        included.add("loss")
    networks = [kind for kind in model._meta.variables.values() if isinstance(kind, NetworkType)]
    if all(kind.form == "set" or isinstance(kind, DuplicatingNetworkType) for kind in networks):
        included.add("duplication")
    node_types = model._declarations(Node)
    for kind in FAULT_CAVEATS:
        # With several node types, a crash or a partition has to name one.
        spellings = [kind, *(f"{kind}({name})" for name in node_types if kind in ("crash", "partition"))]
        if kind not in included and any(_can_inject(model, fault) for fault in spellings):
            yield FaultNotModeled(kind)


def _can_inject(model: Model, fault: str) -> bool:
    try:
        with_faults(type(model), **{fault: 1})(**model._meta.parameters_in_use)
    except QuorateError:
        return False
    return True
