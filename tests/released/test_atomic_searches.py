"""What version 2.0.0 stored of a model that sends before a durable write, when a crash interrupted no step."""

import json
import shutil
import tarfile
from pathlib import Path

import pytest

from quorate.data.errors import Exit

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

STORED = Path(__file__).with_name("interrupted_steps")
SEARCH = ("check", "models.py", "--faults", "crash=1", "--no-z3", "--threads", 1, "--resume", "--store")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    with tarfile.open(STORED / "stored.tar.xz") as archive:
        archive.extractall(tmp_path, filter="data")
    shutil.copy(STORED / "models.py", tmp_path)
    monkeypatch.chdir(tmp_path)


def test_older_search_resumes_with_atomic_steps_and_says_so(quorate):
    assert quorate(*SEARCH, "search", "--max-depth", 4).code == Exit.INCONCLUSIVE
    outcome = quorate(*SEARCH, "search", "--format", "json")
    assert outcome.code == Exit.HOLDS
    report = json.loads(outcome.out)
    # Each node has one of 3 votes. No node has crashed, one of 2 is down, or it has restarted.
    assert report["states"]["distinct"] == 3 * 3 * 4
    assert report["atomic_steps"] == {"names": ["vote"], "is_all": False}


def test_new_search_resumes_with_interrupted_steps(quorate):
    assert quorate(*SEARCH, "new", "--max-depth", 2).code == Exit.INCONCLUSIVE
    assert quorate(*SEARCH, "new").code == Exit.SAFETY


def test_older_baseline_names_the_upgrade(quorate):
    outcome = quorate("test", "--workers", 1)
    assert outcome.code == Exit.SAFETY
    assert "crashes inside a step after version 2.0.0" in " ".join(outcome.out.split())
