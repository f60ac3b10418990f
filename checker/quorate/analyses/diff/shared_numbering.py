"""States and steps of two models, numbered together."""

from __future__ import annotations

from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

from quorate.data.errors import InternalError
from quorate.search.liveness.mapped_states import Words

Ids: TypeAlias = NDArray[np.int64]


def numbered(rows: Words) -> Ids:
    """A number for each row, the same for equal ones."""
    order = np.lexsort(rows.T)
    ordered = rows[order]
    begins = np.zeros(len(rows), np.int64)
    begins[1:] = (ordered[1:] != ordered[:-1]).any(axis=1)
    numbers = np.empty(len(rows), np.int64)
    numbers[order] = np.cumsum(begins)
    return numbers


def pairs(sources: Ids, targets: Ids) -> NDArray[np.uint64]:
    """Pairs of states as single numbers."""
    if len(sources) and max(int(sources.max()), int(targets.max())) >= 2**32:
        raise InternalError("more states than can be compared")
    return sources.astype(np.uint64) << np.uint64(32) | targets.astype(np.uint64)
