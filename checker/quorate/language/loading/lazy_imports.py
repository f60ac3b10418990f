"""The resolution of `lazy` imports.

A lazy import would run at its first use, during a search. By then the model's folder has left the import path, and
the imported file would be missing from the sources that caches and stored searches are keyed by.
"""

from __future__ import annotations

import contextlib
import sys
import types
from collections.abc import Collection, Iterator

from quorate.language.source.parse_cache import SOURCES_KEY

LAZY_IMPORT: type | None = getattr(types, "LazyImportType", None)
"""None in the browser playground, which runs Python 3.14."""


@contextlib.contextmanager
def eager_submodules() -> Iterator[None]:
    """Make `lazy import package.module` eager within this context.

    Python records a pending submodule under the import name of its package. Quorate names a user's package after its
    path instead, so the submodule would never be found.
    """
    if LAZY_IMPORT is None:
        yield
        return
    outer = sys.get_lazy_imports_filter()

    def stays_lazy(importer: str | None, name: str, from_list: tuple[str, ...] | None) -> bool:
        is_submodule = "." in name and not from_list
        return not is_submodule and (outer is None or outer(importer, name, from_list))

    sys.set_lazy_imports_filter(stays_lazy)
    try:
        yield
    finally:
        sys.set_lazy_imports_filter(outer)


def resolve_lazy_imports(files: Collection[str]) -> None:
    """Run the pending imports of the modules loaded from `files`, to which Quorate's importer adds each new file."""
    while pending := _pending_imports(files):
        for module, name in pending:
            # Reading the attribute runs the import.
            setattr(module, name, getattr(module, name))


def _pending_imports(files: Collection[str]) -> list[tuple[types.ModuleType, str]]:
    if LAZY_IMPORT is None:
        return []
    modules = [module for module in list(sys.modules.values()) if SOURCES_KEY in getattr(module, "__dict__", {})]
    return [
        (module, name)
        for module in modules
        if module.__file__ in files
        for name, value in vars(module).items()
        if isinstance(value, LAZY_IMPORT)
    ]
