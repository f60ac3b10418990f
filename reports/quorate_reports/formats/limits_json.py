"""The JSON form of the limits that stayed fixed in a search or a proof."""

from collections.abc import Sequence
from typing import Any

from quorate.data.proof_scope import ScopeLimit


def limits_to_data(limits: Sequence[ScopeLimit]) -> list[dict[str, Any]]:
    return [
        {"kind": limit.kind, "name": limit.name, "value": list(limit.value) if limit.kind == "range" else limit.value}
        for limit in limits
    ]
