"""SHA-256 digests of the files that a receipt covers. A receipt is valid only for exactly these contents."""

from __future__ import annotations

import hashlib
import inspect
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path

from quorate.host.files import relative_path
from quorate.language.loading.importer import SOURCES_KEY
from quorate.language.model import Model, user_classes


def model_source_files(model: type[Model]) -> list[Path]:
    """Return the source files of a model's class, its base classes and the modules that they import."""
    files: dict[Path, None] = {}
    for owner in user_classes(model):
        module = sys.modules.get(owner.__module__)
        record = None if module is None else vars(module).get(SOURCES_KEY)
        files |= dict.fromkeys(entry.path for entry in record.files.values()) if record is not None else {}
        source = Path(inspect.getsourcefile(owner) or "")
        files |= {source.resolve(): None} if source.is_file() else {}
    return list(files)


def digest_files(files: Iterable[Path]) -> Mapping[str, str]:
    """Return the SHA-256 of each file, keyed by its path relative to the working directory."""
    return {relative_path(file): file_sha256(file) or "" for file in sorted(set(files))}


def file_sha256(file: Path) -> str | None:
    """Return the hexadecimal SHA-256 of a file, or None if it cannot be read."""
    try:
        return hashlib.sha256(file.read_bytes()).hexdigest()
    except OSError:
        return None
