"""When an edit outgrows a search, the suite names the one bound to raise, and a value with which the check passes."""

from pathlib import Path

import pytest

from quorate import run_suite

MODEL = """
from quorate import *

class Job(Model):
    max_retries = Bound(1, minimum=0)
    max_log = Bound(2, minimum=0, maximum=9)
    retries = Int(0, max_retries, init=0)
    log = Int(0, max_log, init=0)
    is_done = Bool(init=False)
    fairness = [weak("write"), weak("finish")]

    @action
    def retry(self):
        require(RETRIES)
        within(self.retries < self.max_retries)
        self.retries += 1

    @action
    def write(self):
        require(self.log < ENTRIES)
        within(self.log < self.max_log)
        self.log += 1

    @action
    def finish(self):
        require(self.log == ENTRIES)
        self.is_done = True

    @invariant
    def short_log(self):
        return self.log <= LIMIT

    @PROPERTY
    def finishes(self):
        return self.is_done
"""


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(entries, parameters="", *, kind="reachable", limit=99):
        text = MODEL.replace("PROPERTY", kind).replace("RETRIES", str(kind == "reachable"))
        Path("m.py").write_text(text.replace("ENTRIES", str(entries)).replace("LIMIT", str(limit)))
        Path("quorate.toml").write_text(f'[[check]]\nname = "job"\nmodel = "m.py"\nparameters = {{ {parameters} }}\n')
        return run_suite(workers=1)

    return run


def test_only_the_bound_that_helps_is_named_and_its_value_passes(run):
    result = run(entries=4)
    assert result.answer == "failed"
    assert result.outcomes[0].problems[-1] == "the check passes if you raise max_log to 4"
    assert result.notes == ('the edit needs a larger bound: set max_log = 4 in "job"',)
    run(entries=4, parameters="max_log = 4").assert_verified()


@pytest.mark.slow
def test_liveness_gets_room_up_to_the_maximum_of_the_bound(run):
    result = run(entries=9, kind="eventually")
    assert result.answer == "undecided"
    assert result.outcomes[0].problems[-1] == "the check passes if you raise max_log to 9"


@pytest.mark.slow
def test_no_value_is_suggested_unless_it_passed(run):
    result = run(entries=20)
    assert result.answer == "failed"
    assert result.outcomes[0].problems[-1] == "pruned by max_retries and max_log; no larger value is known to pass"


@pytest.mark.slow
def test_a_violation_at_a_larger_bound_is_reported(run):
    result = run(entries=4, limit=2)
    assert result.answer == "broken"
    assert "max_log = 3" in result.outcomes[-1].check_to_add
    assert not any("larger bound" in note for note in result.notes)
