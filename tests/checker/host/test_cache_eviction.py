"""The cache stays within its limits, and loses the entries that were used least recently."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate.host import cache_eviction
from quorate.host.cache import cache_entry

DAY = 24 * 3600


@pytest.fixture
def room_for(monkeypatch):
    """A function that limits the cache to a number of small entries."""
    return lambda count: monkeypatch.setattr(cache_eviction, "MAX_BYTES", count * cache_eviction.BLOCK_BYTES)


def backdate(path, seconds):
    os.utime(path, (time.time() - seconds,) * 2)


def test_the_least_recently_used_entries_make_room(tmp_path, room_for):
    room_for(3)
    entries = [cache_entry(tmp_path, "answer", number) for number in range(4)]
    for entry, age in zip(entries, (30, 20, 10), strict=False):
        entry.write(b"stored")
        backdate(entry.path, age)
    assert entries[0].read() == b"stored"
    entries[3].write(b"stored")
    assert [entry.read() for entry in entries] == [b"stored", None, b"stored", b"stored"]


def test_idle_entries_expire_but_other_files_stay(tmp_path):
    idle, recent, new = (cache_entry(tmp_path, "quick.object", number) for number in range(3))
    idle.write(b"idle")
    recent.write(b"recent")
    abandoned = tmp_path / f"{idle.path.stem[:16]}.1.2.part"
    foreign = [tmp_path / name for name in ("notes.txt", f"{64 * 'a'}.tar.gz", f"copy-of-{idle.path.name}")]
    for path in (abandoned, *foreign):
        path.write_text("")
    for path in tmp_path.iterdir():
        backdate(path, 89 * DAY if path == recent.path else 91 * DAY)
    new.write(b"new")
    assert set(tmp_path.iterdir()) == {recent.path, new.path, tmp_path / cache_eviction.STAMP, *foreign}


def test_runs_that_evict_each_other_read_the_right_answer_or_none(tmp_path, room_for):
    room_for(4)

    def run(first):
        for number in range(first, first + 50):
            entry = cache_entry(tmp_path, "answer", number % 9)
            assert entry.read_json() in (None, number % 9)
            entry.write_json(number % 9)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(run, range(4)))
    cache_entry(tmp_path, "answer", "last").write(b"")
    assert len(list(tmp_path.glob("*.answer"))) == 4
