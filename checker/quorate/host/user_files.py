"""The one function that writes files in a user's project: sources, baselines, traces and reports."""

import errno
import os
import shutil
import stat
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from pathlib import Path
from typing import BinaryIO, Literal

from quorate.data.errors import UsageError
from quorate.host.digest import digest
from quorate.host.files import replace_file

SOURCE_SUFFIXES = (".py", ".pyi", ".ipynb", ".toml", ".tla", ".cfg")
"""The suffixes of files that generated output never replaces."""
LOCK_WAIT_SECONDS = 5.0


class FileChangedError(OSError):
    """A refusal to replace a file that no longer has the content from which its new content was computed."""

    def __init__(self, path: Path) -> None:
        super().__init__(errno.EBUSY, "it has changed since it was read", str(path))


def write_user_file(
    path: Path,
    content: bytes,
    *,
    replaces: bytes | Literal["output", "nothing"] = "output",
    interrupted: Callable[[], bool] = lambda: False,
) -> Path:
    """Write a file atomically and return `path`. Follow symbolic links, and keep the permissions and the owner.

    `replaces` is what may be overwritten: earlier "output", which is any file but a source file; "nothing"; or exactly
    these bytes. Of several concurrent calls that replace the same bytes, one succeeds. The next such call deletes the
    hidden files of a call that was killed.

    Raises OSError, whose `strerror` is the reason, or KeyboardInterrupt if `interrupted()` is true just before the file
    would be replaced. In both cases the file is unchanged.
    """
    is_output = isinstance(replaces, str) and replaces == "output"
    if is_output and path.exists() and not path.is_file():
        # A rename would replace the device or pipe itself, such as /dev/stdout.
        path.write_bytes(content)
        return path
    target = Path(os.path.realpath(path))
    # A conditional write uses fixed names, by which the other writers of the file find its lock and its leftovers.
    key = os.urandom(8).hex() if is_output else digest(os.fsencode(target.name))[:16]
    temporary = target.with_name(f".quorate-{key}.part")
    with nullcontext() if is_output else _writer_lock(temporary), _temporary_file(temporary) as file:
        with file:
            require_replaceable(path, replaces)
            if target.exists():
                _copy_metadata(target, temporary, must_keep_owner=not is_output)
            file.write(content)
            if not is_output:
                file.flush()
                os.fsync(file.fileno())
        # Editors do not take the lock, so compare again as late as possible.
        require_replaceable(path, replaces)
        if interrupted():
            raise KeyboardInterrupt
        replace_file(temporary, target)
    return path


def require_replaceable(path: Path, replaces: bytes | Literal["output", "nothing"] = "output") -> None:
    """Raise OSError if `write_user_file` would refuse to replace the file that is at `path` now."""
    if isinstance(replaces, bytes):
        if not path.is_file() or path.read_bytes() != replaces:
            raise FileChangedError(path)
    elif replaces == "nothing" and os.path.lexists(path):
        raise FileExistsError(errno.EEXIST, "it already exists", str(path))
    try:
        status = path.stat()
    except FileNotFoundError:
        return
    # The mode is tested too, because `access` grants everything to root.
    if not (status.st_mode & (stat.S_IWUSR | stat.S_IWGRP | stat.S_IWOTH) and os.access(path, os.W_OK)):
        raise PermissionError(errno.EACCES, "it is read-only", str(path))
    if isinstance(replaces, bytes):
        if status.st_nlink > 1:
            raise OSError(errno.EMLINK, "it has other hard links, which would keep the old content", str(path))
    elif path.resolve().suffix.lower() in SOURCE_SUFFIXES:
        raise FileExistsError(errno.EEXIST, "it is a source file", str(path))


@contextmanager
def _writer_lock(temporary: Path) -> Iterator[None]:
    """Exclude the other writers of a temporary file, by a lock that the system releases if the process is killed.

    Where there are no such locks, only the exclusive creation of the temporary file excludes them.
    """
    path = temporary.with_suffix(".lock")
    # A missing folder must raise FileNotFoundError here, because filelock would create it.
    path.parent.stat()
    with ExitStack() as release:
        try:
            # Imported lazily, because the browser build does not have it.
            from filelock import FileLock

            release.enter_context(FileLock(path, LOCK_WAIT_SECONDS, fallback_to_soft=False))
        except TimeoutError:
            raise OSError(errno.EBUSY, "another process is writing it") from None
        except PermissionError:
            raise
        except ImportError, OSError:
            _delete_if_possible(path)
        else:
            # filelock deletes the file only on Windows. Elsewhere the holder may, because filelock retries if the file
            # that it has locked was deleted.
            release.callback(_delete_if_possible, path)
            # Only a writer that was killed can have left it.
            temporary.unlink(missing_ok=True)
        yield


@contextmanager
def _temporary_file(path: Path) -> Iterator[BinaryIO]:
    """Create and open a file, waiting for another writer to rename or delete it first. Delete it after an error."""
    deadline = time.monotonic() + LOCK_WAIT_SECONDS
    while True:
        with suppress(FileExistsError):
            file = path.open("xb")
            break
        if time.monotonic() >= deadline:
            raise OSError(errno.EBUSY, f"another process is writing it (if that process was killed, delete {path})")
        time.sleep(0.01)
    try:
        yield file
    except BaseException:
        _delete_if_possible(path)
        raise


def _delete_if_possible(path: Path) -> None:
    with suppress(OSError):
        path.unlink()


def _copy_metadata(original: Path, copy: Path, *, must_keep_owner: bool) -> None:
    """Copy the owner, permissions and extended attributes of a file."""
    old, new = original.stat(), copy.stat()
    if hasattr(os, "chown") and (old.st_uid, old.st_gid) != (new.st_uid, new.st_gid):
        try:
            os.chown(copy, old.st_uid, old.st_gid)
        except OSError:
            if must_keep_owner:
                raise PermissionError(errno.EPERM, "its owner or group would change", str(original)) from None
    # Some file systems, such as FAT, have no permissions to set.
    with suppress(PermissionError):
        shutil.copystat(original, copy)
        os.utime(copy)


def require_writable(folder: Path, option: str) -> None:
    """Raise UsageError if `folder` cannot be created or written to, so that a command fails before it searches."""
    try:
        existing = next(path for path in (folder, *folder.absolute().parents) if path.exists())
        reason = "" if existing.is_dir() else f"{existing} is not a folder"
        if not reason and not os.access(existing, os.W_OK | os.X_OK):
            reason = f"{existing} is not writable"
    except OSError as error:
        reason = error.strerror or str(error)
    if reason:
        raise UsageError(f"{option} {folder}: cannot save files there: {reason}", hint="choose another folder")
