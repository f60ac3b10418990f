"""A receipt's results in format 2, which may call an instance of a property `served(n1)` instead of `served(c1)`."""

import json
from collections.abc import Mapping
from typing import Any

from quorate.language.loading.property_selection import renamed_properties
from quorate.language.model import Model


def to_format_2(model: Model, current: Mapping[str, Any]) -> dict[str, Any]:
    """Convert `current`, the JSON data of a receipt for `model`, to format 2, to compare it with a saved receipt."""
    text = json.dumps(current, ensure_ascii=False)
    for former, name in renamed_properties(model._meta.model_properties()).items():
        text = text.replace(name, former)
    return {**json.loads(text), "format": 2}
