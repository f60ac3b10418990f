"""Replay strings and stored searches through the Python API."""

import pytest
import races
from lock import Lock

import quorate

SCHEDULES = {"double_click": "0:4", "two_threads": "t1@races.py:33.1x1"}


@pytest.mark.parametrize("name", SCHEDULES)
def test_replay_string_reproduces_the_failure(name, monkeypatch):
    monkeypatch.setenv("QUORATE_SCHEDULE", SCHEDULES[name])
    with pytest.raises(quorate.NotAsTheModel, match="charge"):
        getattr(races, name)()


@pytest.mark.parametrize("name", SCHEDULES)
def test_failure_needs_the_delay(name, monkeypatch):
    monkeypatch.setenv("QUORATE_SCHEDULE", "none")
    getattr(races, name)()


def test_stored_search_with_faults():
    model = quorate.with_faults(Lock, crash=1)()
    resumed = quorate.check(model, store="saved/searches/lock", resume=True)
    assert resumed.levels == quorate.check(model).levels
