"""Integer IDs for the states and transitions of two graphs, so that they can be compared as arrays."""

import numpy as np
from numpy.typing import NDArray

from quorate.data.errors import InternalError
from quorate.search.liveness.mapped_states import PackedStates

type IdArray = NDArray[np.int64]


def assign_row_ids(rows: PackedStates) -> IdArray:
    """Return a dense ID for each row, such that equal rows have equal IDs."""
    order = np.lexsort(rows.T)
    ordered = rows[order]
    is_new = np.zeros(len(rows), np.int64)
    is_new[1:] = (ordered[1:] != ordered[:-1]).any(axis=1)
    ids = np.empty(len(rows), np.int64)
    ids[order] = np.cumsum(is_new)
    return ids


def pack_edges(sources: IdArray, targets: IdArray) -> NDArray[np.uint64]:
    """Pack each (source, target) pair of 32-bit state IDs into one 64-bit integer."""
    if len(sources) and max(int(sources.max()), int(targets.max())) >= 2**32:
        raise InternalError("too many states to compare: their IDs exceed 32 bits")
    return sources.astype(np.uint64) << np.uint64(32) | targets.astype(np.uint64)
