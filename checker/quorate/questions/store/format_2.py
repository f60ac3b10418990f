"""The fingerprints in search folders of format 2, which covered fewer kinds of values.

Such a folder is compared by the method that wrote it, and then gets today's fingerprints.
"""

from __future__ import annotations

from collections.abc import Iterator
from types import FunctionType
from typing import Any

from quorate.compiler.fingerprint import Fingerprints, Reach


class Format2Fingerprints(Fingerprints):
    """Fingerprints that ignore default arguments, and all values but integers, enums, types, tables and functions."""

    def _defaults(self, function: FunctionType) -> Iterator[tuple[str, Any]]:
        return iter(())

    def _detail(self, value: Any, reach: Reach) -> str:
        return ""

    def _enum_values(self) -> list[str]:
        return []
