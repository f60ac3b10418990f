"""The places where extensions attach to the checker. No other core module names a module of an extension.

Each hook is written `module:attribute`, and its module is imported on first use. The public names of the extensions are
lazy exports of `quorate/__init__.py`, and `quorate_reports.extension_table` lists their commands and renderers.
"""

import importlib
from typing import Any

from quorate.data.errors import UsageError

# -- models with a database. The core calls these only for a class that has a database declaration.

BUILD_DATABASE = "quorate.extensions.database.build:build_database"
"""The model transformation that lowers tables and transactions to variables and actions."""
EXPLAIN_LOCK_CYCLE = "quorate.extensions.database.lock_cycle:with_lock_cycle"
"""The function that adds the waits of a database deadlock to its trace."""
CRASH_DATABASE_CLIENT = "quorate.extensions.database.crashes:crash_client"
"""The function that supplies the database's part of an injected `crash` action."""
DATABASE_MUTANTS = "quorate.extensions.database.mutants:drop_unique_constraints"
"""The mutation operator for table declarations."""

# -- the error reference

DIAGNOSTICS = {"Q7": "quorate.extensions.database.diagnostics"}
"""The module that documents the error codes with each prefix. It defines `ENTRIES` and their `EXAMPLE_MODEL`."""

# -- code generation targets

BACK_ENDS = {"emscripten": "quorate.extensions.playground.wasm.shared_library"}
"""The back end module for each `sys.platform` on which LLVM is unavailable."""


def load_hook(hook: str) -> Any:
    """Import `module` or `module:attribute`. Raise UsageError if it belongs to an extension that is not installed."""
    name, _, attribute = hook.partition(":")
    try:
        module = importlib.import_module(name)
    except ModuleNotFoundError as error:
        extension = _missing_extension(error.name or "")
        if extension is None:
            raise
        raise UsageError(f"this copy of Quorate lacks {extension}", hint="reinstall Quorate") from None
    return getattr(module, attribute) if attribute else module


def _missing_extension(module: str) -> str | None:
    """Describe a module that was not found if it is the folder of one extension or of all, and return None if not."""
    match module.split("."):
        case ["quorate" | "quorate_reports", "extensions"]:
            return "its extensions"
        case ["quorate" | "quorate_reports", "extensions", name]:
            return f"the {name} extension"
    return None
