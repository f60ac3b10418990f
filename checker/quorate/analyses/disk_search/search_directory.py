"""The directory of a disk search: its metadata, checkpoint and state files.

`search.json` holds the format version, the resume key and the symmetric node types.
`levels.json` holds the latest `Checkpoint`. The other files hold states.
"""

import errno
import json
import os
import shutil
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, Self

from quorate.analyses.compatibility.corrections import CORRECTIONS, missing_corrections
from quorate.analyses.disk_search.checkpoint import Checkpoint, CheckpointCodec
from quorate.analyses.disk_search.key_mismatch import describe_mismatch
from quorate.analyses.disk_search.lock import LOCK_FILE, DirectoryLock
from quorate.analyses.disk_search.resume_key import ResumeFingerprinter
from quorate.compiler.fingerprint import Fingerprinter
from quorate.data.errors import QuorateError, UsageError
from quorate.host.files import discard_file, replace_file, sync_to_disk

FORMAT_VERSION = 6
"""The current format. `format_1` (which stored no version number) and `old_fingerprints` read the older ones."""
UNVALIDATED_FORMAT = 4
"""The format to which formats 1 to 3 are converted. All its levels need `revalidation`."""
PARTLY_VALIDATED_FORMAT = 5
"""The format with the same resume key that records the progress of `revalidation`."""
type ResumeKeyFactory = Callable[[type[Fingerprinter]], dict[str, Any]]
METADATA_FILE, CHECKPOINT_FILE = "search.json", "levels.json"
_DATA_FILE_PREFIXES = ("level-", "run-", "old-", "model-")
"""The name prefixes of the files that a search creates and may delete."""
MIN_FREE_BYTES = 1 << 30
"""The disk space that a search leaves free, or a tenth of the initially free space if that is less."""


class ExistingSearchError(UsageError):
    """A folder that has the requested search, which was not to be resumed."""


class SearchDirectory:
    """The directory of one disk search, locked by this process while it is open."""

    def __init__(self, path: Path, make_key: ResumeKeyFactory, codec: CheckpointCodec, *, resume: bool) -> None:
        """Open or create the directory. `make_key` computes the resume key with a given fingerprint method. Raises
        UsageError if the directory is in use, or holds anything other than the same search to `resume`."""
        self.path, self.make_key, self.codec = path.resolve(), make_key, codec
        self.resume_key = make_key(ResumeFingerprinter)
        try:
            if self.path.exists() and not self.path.is_dir():
                raise UsageError(f"--store {path}: not a folder", hint="name a new folder")
            self.path.mkdir(parents=True, exist_ok=True)
            self._reject_foreign_files()
            self.lock = DirectoryLock(self.path)
        except OSError as error:
            raise UsageError(f"--store {path}: {error.strerror}") from None
        self.min_free_bytes = min(MIN_FREE_BYTES, self.disk_usage[1] // 10)
        self.synced_files: set[str] = set()
        # Files that the workers need until the search ends.
        self.pinned: set[str] = set()
        try:
            self.metadata = self._load_metadata(resume)
        except BaseException:
            self.close()
            raise

    def _reject_foreign_files(self) -> None:
        """Raise UsageError if the directory is neither empty nor marked as a search directory by its lock file."""
        names = {entry.name for entry in self.path.iterdir()}
        if names and LOCK_FILE not in names:
            raise UsageError(f"--store {self.path}: the folder contains unrelated files", hint="name a new folder")

    def _load_metadata(self, resume: bool) -> dict[str, Any] | None:
        """Validate and return the stored metadata. Return None if no search was started."""
        meta = read_json(self.path / METADATA_FILE)
        if meta is None:
            return None
        version = meta.get("format", 1)
        if version > FORMAT_VERSION:
            raise UsageError(
                f"--store {self.path}: a newer version of Quorate began this search (format {version})",
                hint="resume with that version, or name a new folder",
            )
        if version < FORMAT_VERSION:
            return self._load_old_metadata(meta, version, resume)
        self._require_resumable(describe_mismatch(meta, self.resume_key), resume)
        return meta

    def _load_old_metadata(self, meta: dict[str, Any], version: int, resume: bool) -> dict[str, Any]:
        """Validate the metadata of an older format, and return it in format 4 or 5. `finish_migration` follows."""
        from quorate.analyses.disk_search.old_fingerprints import (
            OLD_FINGERPRINTS,
            Format5Fingerprints,
            Format5WithStoredCopies,
        )

        key = self.make_key(Format5Fingerprints)
        if version == 1:
            from quorate.analyses.disk_search.format_1 import Format1Reader

            legacy = Format1Reader(self.path, meta, key, self.codec.system)
            self._require_resumable(legacy.describe_mismatch(), resume)
            if (checkpoint := legacy.read_checkpoint()) is not None:
                self.write_json(CHECKPOINT_FILE, checkpoint)
            meta = {"format": UNVALIDATED_FORMAT, **key, "symmetric": legacy.read_symmetric_types()}
            self.write_json(METADATA_FILE, meta)
            legacy.remove_legacy_files()
        elif version in OLD_FINGERPRINTS:
            self._require_resumable(self._describe_old_mismatch(meta, OLD_FINGERPRINTS[version]), resume)
            meta = {**meta, **key, "format": UNVALIDATED_FORMAT}
            self.write_json(METADATA_FILE, meta)
        elif describe_mismatch(meta, unedited := self.make_key(Format5WithStoredCopies)) is None:
            key = unedited
        elif meta.get("revalidate_from") is None:
            # The model has gained a copy, which must not make a stored step fail.
            meta = {**meta, "revalidate_from": 0}
        self._require_resumable(describe_mismatch(meta, key), resume)
        return meta

    def _describe_old_mismatch(self, meta: dict[str, Any], methods: Iterable[type[Fingerprinter]]) -> str | None:
        """Compare the metadata of format 2 or 3 with the key that its release would compute for the model."""
        version = meta["format"]
        # These formats list no corrections. Version 1.0.0 wrote format 3, and had the corrections of 0.1.0.
        known = [correction.name for correction in CORRECTIONS if version == 3 and correction.after == "0.1.0"]
        stored = {**meta, "corrections": known}
        first_mismatch = None
        for method in methods:
            mismatch = describe_mismatch(stored, self.make_key(method), is_before_1_0=version == 2)
            if mismatch is None:
                return None
            first_mismatch = first_mismatch or mismatch
        return first_mismatch

    def _require_resumable(self, mismatch: str | None, resume: bool) -> None:
        if mismatch is not None:
            raise UsageError(f"--store {self.path}: {mismatch}", hint="name a new folder")
        if not resume:
            raise ExistingSearchError(
                f"--store {self.path}: the folder already contains a search",
                hint="continue it with --resume, or name a new folder",
            )

    def write_metadata(self, symmetric: list[str]) -> None:
        """Record the resume key and the symmetric node types in the current format."""
        self.metadata = {"format": FORMAT_VERSION, **self.resume_key, "symmetric": symmetric}
        self.write_json(METADATA_FILE, self.metadata)

    @property
    def needs_revalidation(self) -> bool:
        return self.metadata is not None and (
            self.metadata["format"] < FORMAT_VERSION or self.revalidate_from is not None
        )

    @property
    def revalidate_from(self) -> int | None:
        """The first level that needs revalidation, or None if all levels are valid."""
        if self.metadata is None:
            return None
        missing = missing_corrections(self.resume_key["corrections"], self.metadata["corrections"])
        if self.metadata["format"] == UNVALIDATED_FORMAT or any(row.needs_revalidation for row in missing):
            return 0
        level: int | None = self.metadata.get("revalidate_from")
        return level

    def record_revalidation(self, *, next_level: int) -> None:
        """Set `revalidate_from`. The format and the corrections keep the releases that missed errors from adding
        levels."""
        assert self.metadata is not None
        version = max(self.metadata["format"], PARTLY_VALIDATED_FORMAT)
        corrections = self.resume_key["corrections"]
        self.metadata = {**self.metadata, "format": version, "corrections": corrections, "revalidate_from": next_level}
        self.write_json(METADATA_FILE, self.metadata)

    def finish_migration(self) -> None:
        """Give a revalidated search the current format and resume key."""
        assert self.metadata is not None
        self.write_metadata(self.metadata["symmetric"])

    def load_checkpoint(self) -> Checkpoint | None:
        data = read_json(self.path / CHECKPOINT_FILE)
        return None if data is None else self.codec.from_data(data)

    def remove_orphans(self, checkpoint: Checkpoint) -> None:
        """Delete the data files that the checkpoint does not use, left by incomplete levels and abandoned tasks."""
        self.remove_data_files({entry.name for entry in self.path.iterdir()} - checkpoint.file_names - self.pinned)

    def save_checkpoint(self, checkpoint: Checkpoint) -> None:
        """Save the checkpoint and fsync its state files, so that it survives a power failure. Raises OSError."""
        for name in checkpoint.file_names - self.synced_files:
            sync_to_disk(self.path / name)
        self.synced_files = checkpoint.file_names
        self.write_json(CHECKPOINT_FILE, self.codec.to_data(checkpoint))

    def write_json(self, name: str, data: dict[str, Any]) -> None:
        """Write a file atomically and durably."""
        temporary = self.path / f"{name}.part"
        temporary.write_bytes(json.dumps(data, indent=2 if name == METADATA_FILE else None).encode())
        sync_to_disk(temporary)
        replace_file(temporary, self.path / name)
        sync_to_disk(self.path)

    def remove_data_files(self, names: Iterable[str]) -> None:
        """Delete the named files, but only those with a prefix that a search uses."""
        for name in names:
            if name.startswith(_DATA_FILE_PREFIXES):
                discard_file(self.path / name)

    @property
    def disk_usage(self) -> tuple[int, int]:
        """The bytes that the directory uses, and the free bytes on its disk."""
        used = 0
        with os.scandir(self.path) as entries:
            for entry in entries:
                try:
                    used += entry.stat().st_size
                except FileNotFoundError:
                    continue
        return used, shutil.disk_usage(self.path).free

    def require_free_space(self) -> None:
        """Raise OSError with ENOSPC if the free disk space has fallen below the reserve."""
        if shutil.disk_usage(self.path).free < self.min_free_bytes:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.lock.close()


def read_json(path: Path) -> dict[str, Any] | None:
    """Return the parsed file, or None if it does not exist. Raises QuorateError if it is damaged or unreadable."""
    try:
        data: dict[str, Any] = json.loads(path.read_bytes())
    except FileNotFoundError, NotADirectoryError:
        return None
    except OSError as error:
        raise UsageError(f"--store {path.parent}: {error.strerror}") from None
    except ValueError as error:
        raise QuorateError(f"{path} is damaged", hint="start over in an empty folder") from error
    return data
