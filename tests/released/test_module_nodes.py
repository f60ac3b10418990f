"""What 1.3.0 stored for models with module-level node types still opens, although it calls the nodes n1, n2 and n3."""

import json
import shutil
from pathlib import Path

import pytest

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(Path(__file__).with_name("module_nodes") / "project", tmp_path / "project"))


def test_the_baseline_passes_without_a_lost_claim(quorate):
    outcome = quorate("test", "--workers", 1)
    assert outcome.code == 0, outcome.out
    assert "proved for any number of candidates with 3 servers" in outcome.out


def test_the_stored_search_resumes(quorate):
    outcome = quorate("check", "shop.py:Counters", "--store", "search", "--resume", "--no-z3", "--format", "json")
    assert json.loads(outcome.out)["states"]["distinct"] == 61**3


def test_the_saved_trace_reproduces_once_its_bug_is_back(quorate):
    model = Path("shop.py")
    model.write_text(model.read_text().replace("require(self.grants(c) >= 2)", "require(self.grants(c) >= 1)"))
    outcome = quorate("test", "--workers", 1)
    assert "the saved failure still reproduces" in outcome.out
