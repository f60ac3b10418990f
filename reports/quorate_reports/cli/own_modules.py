"""A short way to the modules of Quorate itself, of which a check loads two hundred.

Python is prepared for modules of any kind in any place: it lists folders, tries endings, and joins each path several
times. That takes longer than to run most modules. These are plain files whose bytecode lies in `__pycache__`; whatever
is different is left to Python.
"""

from __future__ import annotations

import marshal
import os
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import MAGIC_NUMBER
from types import CodeType, ModuleType

PACKAGES = ("quorate.", "quorate_reports.")
_ENDING = f".{sys.implementation.cache_tag}.pyc"


class _KnownFile(SourceFileLoader):
    """Loads a file from its `bytecode`, if that begins as PEP 552 says of the file as it was `found`."""

    def __init__(self, name: str, path: str, bytecode: str, found: os.stat_result) -> None:
        super().__init__(name, path)
        self.bytecode = bytecode
        numbers = (0, int(found.st_mtime) & 0xFFFF_FFFF, found.st_size)
        self.head = MAGIC_NUMBER + b"".join([number.to_bytes(4, "little") for number in numbers])

    def get_code(self, fullname: str) -> CodeType | None:
        """The code of the module."""
        try:
            with open(self.bytecode, "rb", buffering=0) as file:  # noqa: PTH123 - a path object for each module
                content = file.readall()
        except OSError:
            content = b""
        if content.startswith(self.head):
            code: CodeType = marshal.loads(memoryview(content)[len(self.head) :])
            # else the folder has been moved
            if code.co_filename == self.path:
                return code
        return super().get_code(fullname)


class OwnModules:
    """A finder for `sys.meta_path`."""

    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None, _: ModuleType | None = None) -> ModuleSpec | None:
        """The spec of a module or a package inside Quorate's packages; None for all others."""
        if not path or not name.startswith(PACKAGES):
            return None
        last = name.rpartition(".")[2]
        for folder, stem in ((path[0], last), (f"{path[0]}/{last}", "__init__")):
            file, bytecode = f"{folder}/{stem}.py", f"{folder}/__pycache__/{stem}{_ENDING}"
            try:
                found = os.stat(file)  # noqa: PTH116
            except OSError:
                continue
            spec = ModuleSpec(name, _KnownFile(name, file, bytecode, found), origin=file)
            spec.has_location, spec.cached = True, bytecode
            spec.submodule_search_locations = None if stem == last else [folder]
            return spec
        return None


def take_the_short_way() -> None:
    """Load Quorate's modules that way from now on, unless Python is told to keep other bytecode or to keep it
    elsewhere."""
    if sys.pycache_prefix is None and not sys.flags.optimize and OwnModules not in sys.meta_path:
        sys.meta_path.insert(0, OwnModules)
