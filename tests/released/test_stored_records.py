"""What version 2.0.0 stored of a model with `@after_step` is used again only if the model's steps are the same."""

import json
import shutil
import tarfile
from pathlib import Path

import pytest

from quorate.data.errors import Exit

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow]

STORED = Path(__file__).with_name("after_step")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    shutil.copy(STORED / "models.py", tmp_path)
    with tarfile.open(STORED / "stored.tar.xz") as archive:
        archive.extractall(tmp_path, filter="data")
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(("name", "code"), [("Leaders", Exit.HOLDS), ("Crashing", Exit.USAGE), ("Timed", Exit.USAGE)])
def test_a_search_resumes_unless_the_correction_changes_its_model(quorate, name, code):
    outcome = quorate("check", f"models.py:{name}", "--no-z3", "--store", name, "--resume")
    assert outcome.code == code
    assert ("@after_step after version 2.0.0" in " ".join(outcome.err.split())) == (code == Exit.USAGE)


def test_a_trace_in_which_a_crash_erased_a_record_is_rechecked(quorate):
    shown = quorate("show", "remembers.trace.json", "--model", "models.py:Forgetful", "--format", "json")
    again = json.loads(shown.out)["again"]
    assert (again["outcome"], again["divergence"]) == ("gone", {"step": 2, "variables": ["has_led"]})
