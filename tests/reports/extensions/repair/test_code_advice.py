"""Translating a model repair into advice for the implementation, and finding its conformance test."""

from pathlib import Path

import pytest

from quorate.extensions.repair.results import Mend, MendPlace
from quorate_reports.extensions.repair.code_advice import describe_code_change, find_conformance_test


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("require(self.owner[j] == w)", ["owner of j is w", "before you charge"]),
        ("require(self.job != Job.DONE)", ["job is not DONE", "before you charge"]),
        ("if self.charges == 0: self.charges += 1", ["charges is 0"]),
        ("self.written = max(self.written, self.mine[c])", ["written"]),
        ("require(self.Done(order=m.order) not in self.network)", ["no Done was sent"]),
        ("network = Network(Asked", None),
        ("without self.done = True", None),
    ],
)
def test_advice_describes_condition_to_check(text, words):
    advice = describe_code_change(Mend((MendPlace("charge", 7, text),), (), 1))
    assert advice is None if words is None else all(word in advice for word in words)


def test_conformance_test_is_found_by_adapter_model(tmp_path):
    (tmp_path / "tests" / ".venv").mkdir(parents=True)
    (tmp_path / "tests" / "test_other.py").write_text("class Shop(Adapter): model = Shop")
    (tmp_path / "tests" / ".venv" / "test_jobs.py").write_text("class Jobs(Adapter): model = JobQueue")
    assert find_conformance_test("JobQueue", tmp_path) is None
    (tmp_path / "tests" / "test_jobs.py").write_text("class Jobs(Adapter): model = JobQueue")
    assert find_conformance_test("JobQueue", tmp_path) == Path(tmp_path, "tests", "test_jobs.py")
