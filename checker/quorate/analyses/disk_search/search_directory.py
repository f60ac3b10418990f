"""The folder of a search: what it is a search of, and what is known after each level that is complete.

`search.json` has the number of the format, the `identity` of the search, and the types of interchangeable nodes;
`levels.json` has the last `Checkpoint`. The other files have states.
"""

from __future__ import annotations

import errno
import json
import os
import shutil
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, Self, TypeAlias

from quorate.analyses.disk_search.checkpoint import Checkpoint, CountedPlaces
from quorate.analyses.disk_search.format_2 import Format2Fingerprints
from quorate.analyses.disk_search.lock import LOCK, FolderLock
from quorate.analyses.disk_search.resume_key import difference
from quorate.compiler.fingerprint import Fingerprints
from quorate.data.errors import QuorateError, UsageError
from quorate.host.files import discard_file, replace_file, sync

FORMAT = 3
"""The format of the files. Earlier ones are read by `format_1` (which had no number) and `format_2`."""
Identify: TypeAlias = Callable[[type[Fingerprints]], dict[str, Any]]
ABOUT, KNOWN = "search.json", "levels.json"
_OURS = ("level-", "run-", "old-", "model-")
"""How the names of files begin that a search makes and removes."""
LEAST_FREE = 1 << 30
"""The disk space that a search leaves to others, in bytes; or a tenth of what is free at first, if that is less."""


class Folder:
    """A folder that belongs to one search, as long as it is open to one process."""

    def __init__(self, path: Path, identify: Identify, places: CountedPlaces, *, resume: bool) -> None:
        """Open the folder, or make it. `identify` computes the identity of the search with a fingerprint method.

        Raises UsageError if the folder is in use, or has anything but the same search to `resume`.
        """
        self.path, self.identify, self.places = path.resolve(), identify, places
        self.wanted = identify(Fingerprints)
        try:
            if self.path.exists() and not self.path.is_dir():
                raise UsageError(f"--store {path}: this is no folder", hint="name a new folder")
            self.path.mkdir(parents=True, exist_ok=True)
            self._refuse_others()
            self.lock = FolderLock(self.path)
        except OSError as error:
            raise UsageError(f"--store {path}: {error.strerror}") from None
        self.least_free = min(LEAST_FREE, self.disk[1] // 10)
        self.secure: set[str] = set()
        # files that are there for the workers, and end with the search
        self.in_use: set[str] = set()
        try:
            self.about = self._begun(resume)
        except BaseException:
            self.close()
            raise

    def _refuse_others(self) -> None:
        """Refuse a folder in which somebody else has files."""
        names = {entry.name for entry in self.path.iterdir()}
        if names and LOCK not in names:
            raise UsageError(f"--store {self.path}: there are other files in this folder", hint="name a new folder")

    def _begun(self, resume: bool) -> dict[str, Any] | None:
        """What the folder says of its search; None if nothing was complete when that ended."""
        about = self.read(ABOUT)
        if about is None:
            return None
        number = about.get("format", 1)
        if number > FORMAT:
            raise UsageError(
                f"--store {self.path}: a newer version of Quorate began this search (format {number})",
                hint="go on with that version, or name a new folder",
            )
        if number == 1:
            from quorate.analyses.disk_search.format_1 import FirstFormat

            first = FirstFormat(self.path, about, self.wanted, self.places.system)
            self._refuse(first.difference(), resume)
            if (known := first.known()) is not None:
                self.write(KNOWN, known)
            about = {"format": FORMAT, **self.wanted, "symmetric": first.symmetric()}
            self.write(ABOUT, about)
            first.remove()
        if number == 2:
            self._refuse(difference(about, {**about, **self.identify(Format2Fingerprints)}), resume)
            about = {**about, **self.wanted, "format": FORMAT}
            self.write(ABOUT, about)
        self._refuse(difference(about, {**about, **self.wanted}), resume)
        return about

    def _refuse(self, why: str | None, resume: bool) -> None:
        if why is not None:
            raise UsageError(f"--store {self.path}: {why}", hint="name a new folder")
        if not resume:
            raise UsageError(
                f"--store {self.path}: there is a search in this folder",
                hint="--resume continues it; or name a new folder",
            )

    def begin(self, symmetric: list[str]) -> None:
        """Note what a new search is of, and the types of interchangeable nodes."""
        self.about = {"format": FORMAT, **self.wanted, "symmetric": symmetric}
        self.write(ABOUT, self.about)

    def known(self) -> Checkpoint | None:
        """All that is known already, if anything is."""
        data = self.read(KNOWN)
        return None if data is None else self.places.from_data(data)

    def tidy(self, known: Checkpoint) -> None:
        """Remove the files that do not belong to what is known: of a level that was not completed, or of tasks that
        went on after their search had ended."""
        self.remove({entry.name for entry in self.path.iterdir()} - known.files - self.in_use)

    def keep(self, known: Checkpoint) -> None:
        """Note what is known, so that a search can go on from there even after a power cut. Raises OSError."""
        for name in known.files - self.secure:
            sync(self.path / name)
        self.secure = known.files
        self.write(KNOWN, self.places.to_data(known))

    def read(self, name: str) -> dict[str, Any] | None:
        """The content of a file; None if there is none. Raises QuorateError if it is not what was written."""
        try:
            data: dict[str, Any] = json.loads((self.path / name).read_bytes())
        except FileNotFoundError:
            return None
        except ValueError as error:
            raise QuorateError(f"{self.path / name} is damaged", hint="begin anew with an empty folder") from error
        return data

    def write(self, name: str, data: dict[str, Any]) -> None:
        """Write a file, whole or not at all, and have it on the disk."""
        temporary = self.path / f"{name}.part"
        temporary.write_bytes(json.dumps(data, indent=2 if name == ABOUT else None).encode())
        sync(temporary)
        replace_file(temporary, self.path / name)
        sync(self.path)

    def remove(self, names: Iterable[str]) -> None:
        """Remove files, if they are such as a search makes."""
        for name in names:
            if name.startswith(_OURS):
                discard_file(self.path / name)

    @property
    def disk(self) -> tuple[int, int]:
        """The bytes that the search takes on the disk, and those that are left there."""
        taken = 0
        with os.scandir(self.path) as entries:
            for entry in entries:
                try:
                    taken += entry.stat().st_size
                except FileNotFoundError:
                    continue
        return taken, shutil.disk_usage(self.path).free

    def refuse_full(self) -> None:
        """Raises OSError as a full disk does, while there is still room for others."""
        if shutil.disk_usage(self.path).free < self.least_free:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Let others use the folder."""
        self.lock.close()
