"""The fingerprints in search folders of format 2, which covered fewer kinds of values.

Such a folder is compared by the method that wrote it, and then gets today's fingerprints.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from types import FunctionType
from typing import Any

from quorate.compiler.fingerprint import Fingerprints, Reach
from quorate.language.actions import Action
from quorate.language.model import own_classes
from quorate.language.types import Type


class Format2Fingerprints(Fingerprints):
    """Fingerprints that ignore default arguments, and all values but integers, enums, types, tables and functions."""

    def argument_types(self, action: Action) -> list[Type]:
        return list(action.arguments.values())

    def _classes(self) -> Iterable[type]:
        return own_classes(type(self.model))

    def _defaults(self, function: FunctionType) -> Iterator[tuple[str, Any]]:
        return iter(())

    def _detail(self, value: Any, reach: Reach) -> str:
        return ""

    def _enum_values(self) -> list[str]:
        return []
