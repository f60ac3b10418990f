"""The resolution of `lazy` imports.

A lazy import would run at its first use, in a step. By then the model's folder has left the import path, and the
imported file would be missing from the sources that identify the model.
"""

from __future__ import annotations

import contextlib
import sys
import types
from collections.abc import Collection, Iterator

from quorate.language.source.parse_cache import SOURCES_KEY

LAZY_IMPORT: type | None = getattr(types, "LazyImportType", None)
"""None in the playground, whose Python has no lazy imports."""


@contextlib.contextmanager
def eager_submodules() -> Iterator[None]:
    """Run `lazy import package.module` at once. Python would look the module up later under the name of its package,
    which the importer replaces."""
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
    """Run the pending imports of the modules loaded from `files`, a collection that grows with each import."""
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
