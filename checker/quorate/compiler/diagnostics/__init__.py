"""Every kind of mistake that Quorate finds in a model: one table, from which docs/reference/errors.md is made."""

from __future__ import annotations

from quorate.compiler.diagnostics.database import DATABASE
from quorate.compiler.diagnostics.declarations import DECLARATIONS
from quorate.compiler.diagnostics.entry import Entry
from quorate.compiler.diagnostics.methods import METHODS
from quorate.compiler.diagnostics.names import CONSTRUCTS, NAMES
from quorate.compiler.diagnostics.processes import PROCESSES
from quorate.compiler.diagnostics.proofs import PROOFS
from quorate.compiler.diagnostics.values import LOOPS, TYPES, WRITES
from quorate.compiler.diagnostics.warnings import WARNINGS

_METHODS = (*METHODS, *PROCESSES, *DATABASE)
_FOUND = (*DECLARATIONS, *_METHODS, *CONSTRUCTS, *NAMES, *TYPES, *LOOPS, *WRITES, *PROOFS, *WARNINGS)
ENTRIES: tuple[Entry, ...] = tuple(sorted(_FOUND, key=lambda entry: entry.code))

__all__ = ["ENTRIES", "Entry"]
