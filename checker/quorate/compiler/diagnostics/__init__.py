"""The catalog of compile errors and warnings, from which docs/reference/errors.md is generated.

Read `entry` first: it defines the format of the entries, which the other modules list by topic. An extension
lists its own entries: see `quorate.extension_table.DIAGNOSTICS`.
"""

from quorate.compiler.diagnostics.declarations import DECLARATION_ERRORS
from quorate.compiler.diagnostics.entry import Entry
from quorate.compiler.diagnostics.history import HISTORY_ERRORS
from quorate.compiler.diagnostics.methods import METHOD_ERRORS
from quorate.compiler.diagnostics.names import CONSTRUCT_ERRORS, NAME_ERRORS
from quorate.compiler.diagnostics.processes import PROCESS_ERRORS
from quorate.compiler.diagnostics.proofs import PROOF_ERRORS
from quorate.compiler.diagnostics.values import LOOP_ERRORS, TYPE_ERRORS, WRITE_ERRORS
from quorate.compiler.diagnostics.warnings import WARNINGS

_UNSORTED = (
    *DECLARATION_ERRORS,
    *METHOD_ERRORS,
    *PROCESS_ERRORS,
    *CONSTRUCT_ERRORS,
    *NAME_ERRORS,
    *TYPE_ERRORS,
    *LOOP_ERRORS,
    *WRITE_ERRORS,
    *HISTORY_ERRORS,
    *PROOF_ERRORS,
    *WARNINGS,
)
ENTRIES: tuple[Entry, ...] = tuple(sorted(_UNSORTED, key=lambda entry: entry.code))

__all__ = ["ENTRIES", "Entry"]
