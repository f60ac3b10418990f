"""Replacement of the generated action names in a result by the source lines that they come from."""

from collections.abc import Mapping
from dataclasses import fields, is_dataclass, replace
from typing import Any

from quorate.data.trace import Trace


def with_step_labels[T](result: T, labels: Mapping[str, str]) -> T:
    """Return a copy of `result` for display, with `labels` applied to each nested `action` or `actions` field."""

    def relabel(value: Any, is_action: bool) -> Any:
        if isinstance(value, str):
            return labels.get(value, value) if is_action else value
        if isinstance(value, tuple):
            return type(value)(relabel(item, is_action) for item in value)
        # A trace has titles for its steps.
        if not is_dataclass(value) or isinstance(value, Trace | type):
            return value
        names = [field.name for field in fields(value) if field.init]
        return replace(value, **{name: relabel(getattr(value, name), name in ("action", "actions")) for name in names})

    relabeled: T = relabel(result, False) if labels else result
    return relabeled
