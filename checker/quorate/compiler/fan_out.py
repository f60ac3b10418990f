"""Upper bounds on the number of successors per state, used to size the successor buffer."""

import math
from typing import Any

from quorate.compiler import ir
from quorate.compiler.stubs import InterpretedAction
from quorate.language.types import MapType

MAX_FAN_OUT = 1 << 20
SPARE_OUTCOMES = 4096
"""The room for the further outcomes of the picks of a stub in one state. Only its runs show how many there are."""


def max_fan_out(action: ir.ActionIR) -> int:
    """Return the maximum number of steps that `action` can take from one state."""
    arguments = math.prod(max_domain_size(choice.domain) for choice in action.arguments)
    return arguments + SPARE_OUTCOMES if isinstance(action, InterpretedAction) else arguments * max_outcomes(action)


def max_outcomes(action: ir.ActionIR) -> int:
    """Return the maximum number of outcomes of one step."""
    if isinstance(action, InterpretedAction):
        return SPARE_OUTCOMES
    return math.prod(pick.max_candidates for pick in action.picks)


def max_domain_size(domain: ir.Domain) -> int:
    match domain:
        case ir.AllOf(kind) | ir.Range(kind):
            return kind.cardinality
        case ir.Elements(kind, container, _):
            container_type: Any = container.type
            if isinstance(container_type, MapType):
                return container_type.key_type.cardinality
            return kind.cardinality if container_type.has_bits else int(container_type.slots)
