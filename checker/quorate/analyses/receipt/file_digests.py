"""The files that a receipt speaks of, each with its digest: a receipt is true of these texts, and of no others."""

from __future__ import annotations

import hashlib
import inspect
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path

from quorate.host.files import relative
from quorate.language.loading.importer import RECORD
from quorate.language.model import Model, own_classes


def files_of(model: type[Model]) -> list[Path]:
    """The files that a model was loaded from: that of its class, and those of its bases and of what they import."""
    found: dict[Path, None] = {}
    for owner in own_classes(model):
        module = sys.modules.get(owner.__module__)
        texts = None if module is None else vars(module).get(RECORD)
        found |= dict.fromkeys(one.place for one in texts.found.values()) if texts is not None else {}
        source = Path(inspect.getsourcefile(owner) or "")
        found |= {source.resolve(): None} if source.is_file() else {}
    return list(found)


def digests(files: Iterable[Path]) -> Mapping[str, str]:
    """The SHA-256 of some files, by their paths from the current folder."""
    return {shown(file): digest(file) or "" for file in sorted(set(files))}


def digest(file: Path) -> str | None:
    """The SHA-256 of a file; None if it is not there."""
    try:
        return hashlib.sha256(file.read_bytes()).hexdigest()
    except OSError:
        return None


def shown(file: Path) -> str:
    """A file as seen from the current folder."""
    return relative(file)
