"""A broken variant and a suite can expect a failed `assert` by its message."""

import json
from pathlib import Path

import pytest

from quorate.data.errors import Exit

MODEL = """\
from quorate import Int, Model, action, violates


class Counter(Model):
    count = Int(0, 3, init=0)

    @action
    def step(self):
        assert self.count >= 0, "never negative"
        assert self.count < 3, "stays below three"
        self.count = self.following()

    def following(self):
        return (self.count + 1) % 3


class Overshoots(Counter):
    expected = violates("stays below three")

    def following(self):
        return self.count + 1
"""


@pytest.fixture(autouse=True)
def model_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("counter.py").write_text(MODEL)


@pytest.mark.parametrize(
    ("name", "answer", "code"),
    [
        ("stays below three", "verified", Exit.HOLDS),
        ("assertions", "verified", Exit.HOLDS),
        ("fault", "verified", Exit.HOLDS),
        ("never negative", "broken", Exit.ASSERTION),
    ],
)
def test_suite_accepts_only_the_assertion_that_fails(quorate, name, answer, code):
    check = f'model = "counter.py:Overshoots"\nverdict = "violated"\nproperty = "{name}"\nsteps = 3\n'
    Path("quorate.toml").write_text(f"[[check]]\n{check}")
    report = json.loads(quorate("test", "--workers", "1", "--format", "json").out)
    assert (report["answer"], report["exit_code"]) == (answer, code)


def test_examples_lists_the_assertion_of_a_variant(quorate):
    assert "violates stays below three" in quorate("examples", "counter.py").out
