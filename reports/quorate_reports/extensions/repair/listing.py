"""The saved list of repairs, from which `--apply N` writes exactly what was shown under that number."""

import inspect
import json
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.host.digest import digest
from quorate.host.files import relative_path
from quorate.host.user_files import require_replaceable, write_user_file
from quorate.language.model import Model, user_classes
from quorate.language.source.parse_cache import SOURCES_KEY

if TYPE_CHECKING:
    from quorate.analyses.mutation.file_change import FileChange
    from quorate.extensions.repair.results import MendResult

LISTING_FORMAT = 1


@dataclass(frozen=True)
class RepairedFile:
    """The complete new `content` of a file, with one character per byte, and its `diff`."""

    name: str
    content: str
    diff: str


@dataclass(frozen=True)
class Listing:
    """The `repairs` that `command` found for a `problem` (parameters and faults) and for source files with the digests
    in `sources`. File names are relative to the listing's folder, so that a project can be moved."""

    command: str
    problem: str
    sources: Mapping[str, str]
    repairs: Sequence[Sequence[RepairedFile]]


class RepairStore:
    """The listing of one model in an output folder, and the model's source files as they were loaded."""

    def __init__(self, model: type[Model], folder: Path, command: str, problem: str) -> None:
        self.folder, self.command, self.problem = folder.resolve(), command, problem
        self.loaded = {self._name(path): digest(text) for path, text in _loaded_sources(model).items()}
        identity = ascii((self._name(Path(inspect.getsourcefile(model) or "")), model.__qualname__))
        self.path = folder / f"repairs-{digest(identity)[:16]}.json"

    def _name(self, path: Path) -> str:
        return relative_path(path.resolve(), self.folder)

    def _file(self, name: str) -> Path:
        return Path(relative_path((self.folder / name).resolve()))

    def list_repairs(self, result: MendResult) -> Listing:
        """Return the listing of a search. Raises UsageError if a source file has changed since it was loaded."""
        edited = {file.path for change in result.changes for file in change.files}
        sources = {self._name(path): digest(path.read_bytes()) for path in edited if path.is_file()} | self.loaded
        repairs = [[self._repaired_file(file) for file in change.files] for change in result.changes]
        self.require_unchanged()
        return Listing(self.command, self.problem, sources, repairs)

    def _repaired_file(self, file: FileChange) -> RepairedFile:
        return RepairedFile(self._name(file.path), file.content().decode("latin-1"), file.diff())

    def require_unchanged(self) -> None:
        """Raise UsageError if a source file has changed since it was loaded."""
        self._read_sources(self.loaded, "during the search")

    def _read_sources(self, digests: Mapping[str, str], when: str) -> dict[str, bytes]:
        """Return the content of each file. Raises UsageError unless it has the given digest."""
        contents = {}
        for name, expected in digests.items():
            path = self._file(name)
            content = path.read_bytes() if path.is_file() else None
            if content is None or digest(content) != expected:
                raise UsageError(f"{path} has changed {when}", hint=f"list the repairs again: {self.command}")
            contents[name] = content
        return contents

    def save(self, listing: Listing) -> None:
        """Replace the saved listing. Raises OSError."""
        self.path.parent.mkdir(parents=True, exist_ok=True)
        write_user_file(self.path, json.dumps({"format": LISTING_FORMAT, **asdict(listing)}).encode())

    def load(self) -> Listing | None:
        """Return the saved listing, or None if there is none. Raises UsageError if it is damaged or was made for other
        file contents, parameters or faults."""
        hint = f"list the repairs again: {self.command}"
        try:
            data = json.loads(self.path.read_bytes())
            repairs = [[RepairedFile(**file) for file in files] for files in data["repairs"]]
            listing = Listing(data["command"], data["problem"], dict(data["sources"]), repairs)
            is_valid = data["format"] == LISTING_FORMAT
        except FileNotFoundError, NotADirectoryError:
            return None
        except OSError, ValueError, TypeError, KeyError:
            is_valid = False
        if not is_valid:
            raise UsageError(f"the list of repairs in {self.path} cannot be read", hint=hint)
        self._read_sources(listing.sources, "since the repairs were listed")
        if listing.problem != self.problem:
            message = f"the repairs were listed for other parameters or faults, by `{listing.command}`"
            raise UsageError(message, hint=f"add --apply to that command, or {hint}")
        return listing

    def apply(self, listing: Listing, number: int, interrupted: Callable[[], bool]) -> list[tuple[Path, str]]:
        """Write all files of a repair or none, and return each path with its diff. Raises UsageError, or
        KeyboardInterrupt if `interrupted()` becomes true first."""
        originals = self._read_sources(listing.sources, "since the repairs were listed")
        if number > len(listing.repairs):
            hint = f"choose a number up to {len(listing.repairs)}" if listing.repairs else "the search found no repair"
            raise UsageError(f"there is no repair {number}", hint=hint)
        files = listing.repairs[number - 1]
        if unknown := [file.name for file in files if file.name not in originals]:
            raise UsageError(f"{self._file(unknown[0])} is not a source file of the model", hint="edit it by hand")
        writes = [(self._file(file.name), originals[file.name], file.content.encode("latin-1")) for file in files]
        written = []
        try:
            for path, old, _ in writes:
                require_replaceable(path, old)
            for path, old, new in writes:
                write_user_file(path, new, replaces=old, interrupted=interrupted)
                written.append((path, old, new))
        except (OSError, KeyboardInterrupt) as error:
            _undo_writes(written)
            if not isinstance(error, OSError):
                raise
            hint = f"no file was changed; `{self.command}` lists the repairs"
            raise UsageError(f"{path} cannot be written: {error.strerror or error}", hint=hint) from None
        return [(self._file(file.name), file.diff) for file in files]


def _undo_writes(written: Sequence[tuple[Path, bytes, bytes]]) -> None:
    """Restore the old content of each (path, old, new). Raises UsageError if that fails."""
    for path, old, new in written:
        try:
            write_user_file(path, old, replaces=new)
        except OSError as error:
            message = f"only part of the repair was applied, and {path} cannot be restored: {error.strerror or error}"
            raise UsageError(message, hint=f"review {path}") from None


def _loaded_sources(model: type[Model]) -> dict[Path, bytes]:
    """Return the content, as loaded, of the user's files that define a model or that those files import."""
    modules = [sys.modules.get(owner.__module__) for owner in user_classes(model)]
    records = [record for module in modules if (record := getattr(module, SOURCES_KEY, None)) is not None]
    return {file.path: file.text for record in records for file in record.files.values() if file.path.is_file()}
