"""`write_user_file` replaces a file completely or leaves it as it was."""

import errno
import os
import stat
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from unittest.mock import Mock

import pytest

from quorate.host import user_files
from quorate.host.files import WINDOWS
from quorate.host.user_files import FileChangedError, write_user_file

posix_only = pytest.mark.skipif(WINDOWS, reason="needs POSIX links, owners or pipes")


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "notes.txt"
    path.write_bytes(b"old")
    return path


def assert_untouched(file):
    assert file.read_bytes() == b"old"
    assert list(file.parent.glob(".quorate-*")) == []


@pytest.fixture(params=["native", "without locks", "without filelock"])
def locking(request, monkeypatch):
    """The locks of this system, a file system that has none, or the browser build."""
    if request.param == "without locks":
        monkeypatch.setattr("fcntl.flock", Mock(side_effect=OSError(errno.ENOLCK, "no locks")))
    elif request.param == "without filelock":
        monkeypatch.setitem(sys.modules, "filelock", None)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("event", ["os.rename", "os.chmod", "os.remove"])
def test_killed_writer_does_not_block_the_next(file, event):
    """Regression: the temporary file was the lock, and stayed behind."""
    script = f"""
import os, pathlib, sys
import filelock  # some releases delete a temporary file when they are imported
from quorate.host.user_files import write_user_file
sys.addaudithook(lambda event, _: event == {event!r} and os._exit(9))
write_user_file(pathlib.Path(sys.argv[1]), b"killed", replaces=b"old")
"""
    assert subprocess.run([sys.executable, "-B", "-c", script, file], check=False).returncode == 9
    assert len(list(file.parent.iterdir())) > 1
    write_user_file(file, b"new", replaces=b"old")
    assert file.read_bytes() == b"new"
    assert list(file.parent.iterdir()) == [file]


@pytest.mark.usefixtures("locking")
def test_concurrent_writers_lose_no_update(file):
    def append(letter):
        while True:
            content = file.read_bytes()
            with suppress(FileChangedError):
                return write_user_file(file, content + letter, replaces=content)

    letters = [bytes([code]) for code in b"ABCDEFGHIJKL"]
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(append, letters))
    assert sorted(file.read_bytes()) == sorted(b"oldABCDEFGHIJKL")
    assert list(file.parent.iterdir()) == [file]


@posix_only
def test_lock_on_a_deleted_file_is_not_trusted(file, monkeypatch):
    """`write_user_file` deletes its lock file, and relies on filelock to notice that in a waiting writer."""
    lock = pytest.importorskip("fcntl").flock

    def lock_after_another_writer(descriptor, operation):
        monkeypatch.setattr("fcntl.flock", lock)
        write_user_file(file, b"old", replaces=b"old")
        return lock(descriptor, operation)

    def write_meanwhile():
        monkeypatch.setattr(user_files, "LOCK_WAIT_SECONDS", 0)
        with pytest.raises(OSError, match="another process is writing it"):
            write_user_file(file, b"second", replaces=b"old")

    monkeypatch.setattr("fcntl.flock", lock_after_another_writer)
    write_user_file(file, b"first", replaces=b"old", interrupted=write_meanwhile)
    assert file.read_bytes() == b"first"


@pytest.mark.usefixtures("locking")
def test_one_of_many_concurrent_writers_succeeds(file):
    barrier = threading.Barrier(8)

    def write(content):
        barrier.wait()
        try:
            write_user_file(file, content, replaces=b"old")
        except FileChangedError:
            return None
        return content

    with ThreadPoolExecutor(8) as pool:
        winners = [content for content in pool.map(write, [bytes([n]) * 999 for n in range(8)]) if content]
    assert winners == [file.read_bytes()]
    assert list(file.parent.iterdir()) == [file]


@pytest.mark.usefixtures("locking")
def test_second_writer_cannot_enter_between_comparison_and_rename(file, monkeypatch):
    monkeypatch.setattr(user_files, "LOCK_WAIT_SECONDS", 0)

    def write_meanwhile():
        with pytest.raises(OSError, match="another process is writing it"):
            write_user_file(file, b"second", replaces=b"old")

    write_user_file(file, b"first", replaces=b"old", interrupted=write_meanwhile)
    assert file.read_bytes() == b"first"


@pytest.mark.parametrize(("replaces", "reason"), [(b"other", "has changed"), ("nothing", "already exists")])
def test_unexpected_content_is_kept(file, replaces, reason):
    with pytest.raises(OSError, match=reason):
        write_user_file(file, b"new", replaces=replaces)
    assert_untouched(file)


@pytest.mark.parametrize("replaces", [b"old", "output"])
def test_read_only_file_is_kept(file, replaces):
    file.chmod(0o444)
    with pytest.raises(OSError, match="read-only"):
        write_user_file(file, b"new", replaces=replaces)
    assert_untouched(file)


@pytest.mark.parametrize("replaces", [b"old", "nothing", "output"])
def test_missing_folder_is_not_created(tmp_path, replaces):
    with pytest.raises(FileNotFoundError):
        write_user_file(tmp_path / "missing" / "notes.txt", b"new", replaces=replaces)
    assert list(tmp_path.iterdir()) == []


def test_hard_links_are_not_separated(file):
    file.with_name("twin").hardlink_to(file)
    with pytest.raises(OSError, match="hard links"):
        write_user_file(file, b"new", replaces=b"old")
    assert_untouched(file)


def test_full_disk_and_interrupt_leave_the_file(file, monkeypatch):
    with pytest.raises(KeyboardInterrupt):
        write_user_file(file, b"new", replaces=b"old", interrupted=lambda: True)
    assert_untouched(file)

    def fail(_):
        raise OSError(errno.ENOSPC, "disk full")

    monkeypatch.setattr(os, "fsync", fail)
    with pytest.raises(OSError, match="disk full"):
        write_user_file(file, b"new", replaces=b"old")
    assert_untouched(file)


@posix_only
def test_symbolic_link_mode_and_owner_are_kept(file):
    link = file.with_name("link")
    link.symlink_to(file.name)
    file.chmod(0o750)
    if os.geteuid() == 0:
        os.chown(file, 1234, 5678)
    before = file.stat()
    write_user_file(link, b"new", replaces=b"old")
    after = file.stat()
    assert link.is_symlink()
    assert file.read_bytes() == b"new"
    assert (after.st_mode, after.st_uid, after.st_gid) == (before.st_mode, before.st_uid, before.st_gid)


@posix_only
def test_output_does_not_replace_a_source_file_through_a_link(file):
    source = file.rename(file.with_name("model.py"))
    file.symlink_to(source)
    with pytest.raises(OSError, match="source file"):
        write_user_file(file, b"<html>")
    assert_untouched(source)


@posix_only
def test_output_is_written_into_a_pipe(tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    with os.fdopen(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        write_user_file(pipe, b"new")
        assert reader.read() == b"new"
    assert stat.S_ISFIFO(pipe.stat().st_mode)
