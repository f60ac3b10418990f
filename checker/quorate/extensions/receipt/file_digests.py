"""SHA-256 digests of the files that a receipt covers. A receipt is valid only for these contents."""

import hashlib
import inspect
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from quorate.host.files import relative_path
from quorate.language.model import Model, user_classes
from quorate.language.source.parse_cache import SOURCES_KEY

DIGEST_METHOD = "sha256-lf"
"""SHA-256 of the contents with LF line endings, so that a digest is the same in every checkout."""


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
    return {relative_path(file): _sha256(next(_line_ending_variants(file), None)) for file in sorted(set(files))}


def matches_digest(file: Path, digest: object) -> bool:
    """Return whether a file has this digest with any line endings. Format 1 digested the unmodified bytes."""
    return any(_sha256(contents) == digest for contents in _line_ending_variants(file))


def _line_ending_variants(file: Path) -> Iterator[bytes]:
    """Yield the contents with LF, with CRLF, and unmodified. Yield nothing unless it is a readable regular file."""
    try:
        if not file.is_file():
            return
        contents = file.read_bytes()
    except OSError:
        return
    normalized = contents.replace(b"\r\n", b"\n").replace(b"\r", b"\n")
    yield from (normalized, normalized.replace(b"\n", b"\r\n"), contents)


def _sha256(contents: bytes | None) -> str:
    return "" if contents is None else hashlib.sha256(contents).hexdigest()
