"""Creation of z3 contexts. z3's Python API crashes the process if it cannot allocate one."""

import z3

from quorate.host.memory_errors import require_memory
from quorate.smt.turns import allow_concurrent_release

CONTEXT_BYTES = 24 << 20
"""An upper bound on the memory of an empty context."""


def new_z3_context() -> z3.Context:
    """Return a new context. Raises MemoryError if it does not fit the memory limit of the process."""
    require_memory(CONTEXT_BYTES)
    allow_concurrent_release(context := z3.Context())
    return context
