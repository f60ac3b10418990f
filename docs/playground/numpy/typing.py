"""Stand-ins for the `numpy.typing` names used in annotations."""

from __future__ import annotations

from typing import Any


class NDArray:
    """An array of any element type."""

    def __class_getitem__(cls, kind: Any) -> type[NDArray]:
        return cls
