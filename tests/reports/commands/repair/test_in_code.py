"""A change of a model as a sentence about the code that a test holds to it."""

from pathlib import Path

import pytest

from quorate.analyses.repair.results import Mend, MendPlace
from quorate_reports.commands.repair.code_advice import held_by, in_code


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
def test_a_sentence_names_what_is_to_be_checked(text, words):
    said = in_code(Mend((MendPlace("charge", 7, text),), (), 1))
    assert said is None if words is None else all(word in said for word in words)


def test_a_test_is_found_that_has_an_adapter_for_the_model(tmp_path):
    (tmp_path / "tests" / ".venv").mkdir(parents=True)
    (tmp_path / "tests" / "test_other.py").write_text("class Shop(Adapter): model = Shop")
    (tmp_path / "tests" / ".venv" / "test_jobs.py").write_text("class Jobs(Adapter): model = JobQueue")
    assert held_by("JobQueue", tmp_path) is None
    (tmp_path / "tests" / "test_jobs.py").write_text("class Jobs(Adapter): model = JobQueue")
    assert held_by("JobQueue", tmp_path) == Path(tmp_path, "tests", "test_jobs.py")
