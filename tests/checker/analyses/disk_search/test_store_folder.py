"""A folder has one search, of one model, for one process at a time; and no file that a late task could put in the place
of another."""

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


def test_tasks_that_go_on_after_their_search_change_nothing(tmp_path, monkeypatch):
    """Dask takes tasks back that have begun, and they go on. A late one once put a file with half of the states in the
    place of a whole one, and the search that was resumed lost the others without a word."""
    monkeypatch.setattr(stored, "BLOCK", 4)
    monkeypatch.setattr(results, "LEAST_BLOCKS", 2)
    begun = []

    def submit(function, task):
        # those of the search before come to their end when the files of this one are there
        for late in begun if b"merge" in task else ():
            with suppress(OSError):
                function(late)
        return pool.submit(function, task)

    def first(function, task):
        if b"expand" in task and b"level-3-" in task:
            begun.append(task)
        return pool.submit(function, task)

    with ThreadPoolExecutor(1) as pool:
        monkeypatch.setattr(stored, "MOST_ROOM", 16)
        once, again = (type("Dask", (), {"submit": staticmethod(method)})() for method in (first, submit))
        stopped = quorate.check(Branches(), store=tmp_path, executor=once, interrupted=lambda: bool(begun))
        monkeypatch.setattr(stored, "MOST_ROOM", 1024)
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


def test_a_search_with_other_initial_states_is_another_one(tmp_path, monkeypatch):
    assert quorate.check(Tap(), store=tmp_path).states.distinct == 6
    monkeypatch.setattr(Tap, "first", 3)
    with pytest.raises(UsageError, match="initial states"):
        quorate.check(Tap(), store=tmp_path, resume=True)


def test_a_search_of_a_later_release_is_refused(tmp_path):
    quorate.check(Tap(), store=tmp_path)
    about = json.loads((tmp_path / "search.json").read_text())
    (tmp_path / "search.json").write_text(json.dumps({**about, "format": about["format"] + 1}))
    with pytest.raises(UsageError, match="newer"):
        quorate.check(Tap(), store=tmp_path, resume=True)


@pytest.mark.parametrize("name", ["search.json", "levels.json"])
def test_a_damaged_folder_is_refused_and_stays_as_it_is(name, tmp_path):
    quorate.check(Tap(), store=tmp_path)
    whole = (tmp_path / name).read_text()
    (tmp_path / name).write_text(whole[:-9])
    with pytest.raises(QuorateError, match="damaged"):
        quorate.check(Tap(), store=tmp_path, resume=True)
    (tmp_path / name).write_text(whole)
    assert quorate.check(Tap(), store=tmp_path, resume=True).states.distinct == 6


@pytest.mark.parametrize("error", [errno.ENOLCK, errno.ENOSYS, errno.EOPNOTSUPP])
def test_a_file_system_without_locks(error, tmp_path, monkeypatch):
    """Some network file systems have none: then a file says who uses the folder."""

    def flock(*_):
        raise OSError(error, os.strerror(error))

    monkeypatch.setattr(fcntl, "flock", flock)
    assert quorate.check(Tap(), store=tmp_path).states.distinct == 6
    owner = tmp_path / "owner"
    assert not owner.exists()
    owner.write_text(json.dumps({"host": socket.gethostname(), "process": os.getpid()}))
    with pytest.raises(UsageError, match="another search"):
        quorate.check(Tap(), store=tmp_path, resume=True)
    # no process has this number
    owner.write_text(json.dumps({"host": socket.gethostname(), "process": 2**22 + 1}))
    assert quorate.check(Tap(), store=tmp_path, resume=True).states.distinct == 6
    assert not owner.exists()
