"""The lock that restricts a search directory to one search at a time."""

import json
import os
import socket
from pathlib import Path

from quorate.data.errors import UsageError

LOCK_FILE, OWNER_FILE = "lock", "owner"


class DirectoryLock:
    """An exclusive lock on a directory, held until it is closed or the process ends.

    On network file systems without locks, an owner file is used instead, which stays behind if the process is killed.
    """

    def __init__(self, folder: Path) -> None:
        """Acquire the lock. Raises UsageError if another search holds it, and OSError if the directory is read-only."""
        # Imported lazily, because the browser build has neither filelock nor psutil.
        from filelock import lock_descriptor

        self.folder, self.has_owner_file = folder, False
        # The file also marks the folder as a store, so it has to stay: `FileLock` would delete it on Windows.
        self.file = (folder / LOCK_FILE).open("ab")
        try:
            self.is_locked = lock_descriptor(self.file.fileno(), blocking=False)
        except OSError:
            # This file system does not support locks.
            self.is_locked = False
            self._create_owner_file()
        if not self.is_locked and not self.has_owner_file:
            self.file.close()
            raise UsageError(f"--store {folder}: another search is using this folder")

    def _create_owner_file(self) -> None:
        """Create the owner file exclusively, replacing a stale one. Raises UsageError if it already exists."""
        owner, identity = self.folder / OWNER_FILE, {"host": socket.gethostname(), "process": os.getpid()}
        if _is_stale_owner(owner, str(identity["host"])):
            owner.unlink(missing_ok=True)
        try:
            with owner.open("x", encoding="utf-8") as file:
                json.dump(identity, file)
        except FileExistsError:
            self.file.close()
            raise UsageError(
                f"--store {self.folder}: another search is using this folder: {owner.read_text('utf-8').strip()}",
                hint=f"if that search was killed, delete {owner}",
            ) from None
        self.has_owner_file = True

    def close(self) -> None:
        from filelock import unlock_descriptor

        if self.has_owner_file:
            (self.folder / OWNER_FILE).unlink(missing_ok=True)
        if self.is_locked:
            # Unlock explicitly, because Windows may delay releasing the lock of a closed file.
            self.is_locked = False
            unlock_descriptor(self.file.fileno())
        self.file.close()


def _is_stale_owner(owner: Path, host: str) -> bool:
    """Return True if the owner file names a process on this host that has exited."""
    import psutil

    try:
        identity = json.loads(owner.read_bytes())
        return identity["host"] == host and not psutil.pid_exists(identity["process"])
    except OSError, ValueError, KeyError, TypeError:
        return False
