"""A search directory belongs to one model and one process at a time, and late tasks cannot overwrite its files."""

import errno
import fcntl
import json
import os
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

import quorate
from quorate import Int, Model, action, init, require
from quorate.analyses.disk_search import explore as stored
from quorate.analyses.disk_search import results
from quorate.data.errors import QuorateError, UsageError


class Branches(Model):
    """A tree: each state has one way to it, so that whoever loses one loses those behind it."""

    node = Int(1, 242, init=1)

    @action(branch=Int(0, 2))
    def grow(self, branch):
        require(self.node < 81)
        self.node = 3 * self.node + branch


def test_late_tasks_do_not_corrupt_resumed_search(tmp_path, monkeypatch):
    """Regression: a canceled Dask task kept running and replaced a complete file with a partial one, so the resumed
    search silently lost states."""
    monkeypatch.setattr(stored, "BLOCK_STATES", 4)
    monkeypatch.setattr(results, "MIN_TASK_BLOCKS", 2)
    begun = []

    def submit(function, task):
        # Tasks of the previous search finish after this search has written its files.
        for late in begun if b"merge" in task else ():
            with suppress(OSError):
                function(late)
        return pool.submit(function, task)

    def first(function, task):
        if b"expand" in task and b"level-3-" in task:
            begun.append(task)
        return pool.submit(function, task)

    with ThreadPoolExecutor(1) as pool:
        monkeypatch.setattr(stored, "MAX_TASK_STATES", 16)
        once, again = (type("Dask", (), {"submit": staticmethod(method)})() for method in (first, submit))
        stopped = quorate.check(Branches(), store=tmp_path, executor=once, interrupted=lambda: bool(begun))
        monkeypatch.setattr(stored, "MAX_TASK_STATES", 1024)
        result = quorate.check(Branches(), store=tmp_path, executor=again, resume=True)
    assert (stopped.levels, len(begun) > 1) == ((1, 3, 9, 27), True)
    assert result.levels == (1, 3, 9, 27, 81)


class Tap(Model):
    """What it begins with is no part of any action."""

    first = 0
    drops = Int(0, 5, init=...)

    @init
    def begin(self):
        self.drops = self.first

    @action
    def drip(self):
        require(self.drops < 5)
        self.drops += 1


def test_resume_rejects_different_initial_states(tmp_path, monkeypatch):
    assert quorate.check(Tap(), store=tmp_path).states.distinct == 6
    monkeypatch.setattr(Tap, "first", 3)
    with pytest.raises(UsageError, match="initial states"):
        quorate.check(Tap(), store=tmp_path, resume=True)


def test_resume_rejects_newer_format(tmp_path):
    quorate.check(Tap(), store=tmp_path)
    metadata = json.loads((tmp_path / "search.json").read_text())
    (tmp_path / "search.json").write_text(json.dumps({**metadata, "format": metadata["format"] + 1}))
    with pytest.raises(UsageError, match="newer"):
        quorate.check(Tap(), store=tmp_path, resume=True)


@pytest.mark.parametrize("name", ["search.json", "levels.json"])
def test_corrupt_directory_is_rejected_and_left_untouched(name, tmp_path):
    quorate.check(Tap(), store=tmp_path)
    original = (tmp_path / name).read_text()
    (tmp_path / name).write_text(original[:-9])
    with pytest.raises(QuorateError, match="damaged"):
        quorate.check(Tap(), store=tmp_path, resume=True)
    (tmp_path / name).write_text(original)
    assert quorate.check(Tap(), store=tmp_path, resume=True).states.distinct == 6


@pytest.mark.parametrize("error", [errno.ENOLCK, errno.ENOSYS, errno.EOPNOTSUPP])
def test_locking_falls_back_to_owner_file(error, tmp_path, monkeypatch):
    """Some network file systems do not support `flock`."""

    def flock(*_):
        raise OSError(error, os.strerror(error))

    monkeypatch.setattr(fcntl, "flock", flock)
    assert quorate.check(Tap(), store=tmp_path).states.distinct == 6
    owner = tmp_path / "owner"
    assert not owner.exists()
    owner.write_text(json.dumps({"host": socket.gethostname(), "process": os.getpid()}))
    with pytest.raises(UsageError, match="another search"):
        quorate.check(Tap(), store=tmp_path, resume=True)
    # This process id exceeds the Linux maximum.
    owner.write_text(json.dumps({"host": socket.gethostname(), "process": 2**22 + 1}))
    assert quorate.check(Tap(), store=tmp_path, resume=True).states.distinct == 6
    assert not owner.exists()
