"""A folder is used by one search at a time."""

from __future__ import annotations

import json
import os
import socket
from pathlib import Path

from quorate.data.errors import UsageError

LOCK, OWNER = "lock", "owner"


class FolderLock:
    """Holds a folder until it is closed, or this process ends.

    That takes a lock on a file. Some network file systems have none. There a file names the owner, and stays behind if
    that is killed.
    """

    def __init__(self, folder: Path) -> None:
        """Raises UsageError if another search is using the folder, OSError if nobody can write there."""
        # imported late, since a browser has neither filelock nor psutil
        from filelock import lock_descriptor

        self.folder, self.owns = folder, False
        # The file also marks the folder as a store, so it has to stay: `FileLock` would delete it on Windows.
        self.file = (folder / LOCK).open("ab")
        try:
            self.is_locked = lock_descriptor(self.file.fileno(), blocking=False)
        except OSError:
            # this file system has no locks
            self.is_locked = False
            self._own()
        if not self.is_locked and not self.owns:
            self.file.close()
            raise UsageError(f"--store {folder}: another search is using this folder")

    def _own(self) -> None:
        """Put a file there that nobody else has put there."""
        owner, me = self.folder / OWNER, {"host": socket.gethostname(), "process": os.getpid()}
        if _is_gone(owner, str(me["host"])):
            owner.unlink(missing_ok=True)
        try:
            with owner.open("x", encoding="utf-8") as file:
                json.dump(me, file)
        except FileExistsError:
            self.file.close()
            raise UsageError(
                f"--store {self.folder}: another search is using this folder: {owner.read_text('utf-8').strip()}",
                hint=f"if that one was killed, delete {owner}",
            ) from None
        self.owns = True

    def close(self) -> None:
        """Let others use the folder."""
        from filelock import unlock_descriptor

        if self.owns:
            (self.folder / OWNER).unlink(missing_ok=True)
        if self.is_locked:
            # Windows may release the lock of a closed file only later
            self.is_locked = False
            unlock_descriptor(self.file.fileno())
        self.file.close()


def _is_gone(owner: Path, host: str) -> bool:
    """True if a file names a process of this machine that has ended."""
    import psutil

    try:
        named = json.loads(owner.read_bytes())
        return named["host"] == host and not psutil.pid_exists(named["process"])
    except (OSError, ValueError, KeyError, TypeError):
        return False
