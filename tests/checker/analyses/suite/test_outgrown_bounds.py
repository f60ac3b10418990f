"""When an edit outgrows a search, the suite names the one bound to raise, and a value with which the check passes."""

from pathlib import Path

import pytest

from quorate import run_suite
from quorate.analyses.suite.run import SuiteObserver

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

    def run(entries, parameters="", *, kind="reachable", limit=99, **options):
        text = MODEL.replace("PROPERTY", kind).replace("RETRIES", str(kind == "reachable"))
        Path("m.py").write_text(text.replace("ENTRIES", str(entries)).replace("LIMIT", str(limit)))
        Path("quorate.toml").write_text(f'[[check]]\nname = "job"\nmodel = "m.py"\nparameters = {{ {parameters} }}\n')
        return run_suite(workers=1, **options)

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
    assert result.outcomes[0].problems[-1] == "the search was pruned, and raising max_retries and max_log did not help"


@pytest.mark.slow
def test_a_violation_at_a_larger_bound_is_reported(run):
    result = run(entries=4, limit=2)
    assert result.answer == "broken"
    assert "max_log = 3" in result.outcomes[-1].check_to_add
    assert not any("larger bound" in note for note in result.notes)


COUNTER = """
from quorate import *

class Counter(Model):
    room = Bound(1)
    nodes = Param(1)
    x = Int(0, 9, init=0)
    ASSUMPTION

    def has_room(self):
        return self.x < self.room * self.nodes

    @action
    def step(self):
        require(self.x < 2)
        within(GUARD)
        self.x += 1

    @reachable
    def done(self):
        return self.x == 2

    @invariant
    def small(self):
        return SMALL
"""
CHECK = '[[check]]\nname = "count"\nmodel = "m.py"\n'
KNOWN = '[[check]]\nmodel = "m.py"\nparameters = { room = 2 }\nverdict = "violated"\nproperty = "small"\n'
WITH_ROOM = "the search was pruned; with room = 2"
RAISE = "the check passes if you raise room to 2"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("suite", "changes", "advice"),
    [
        (CHECK, {"GUARD": "self.has_room()"}, RAISE),
        (CHECK, {"SMALL": "self.nodes == 1"}, RAISE),
        (CHECK + "distinct = 2", {}, f"{RAISE}; it then needs new expected counts (distinct)"),
        (CHECK + 'verdict = "holds within bounds"', {}, f'{RAISE}; it then needs verdict = "holds"'),
        (
            f'design_choices = ["small"]\n{CHECK}',
            {"SMALL": "self.x < 2"},
            f'{RAISE}; it then departs from the rule "small"',
        ),
        (CHECK + KNOWN, {"SMALL": "self.x < 2"}, f"{WITH_ROOM}, it has the violation that another check expects"),
        (CHECK, {"Int(0, 9": "Int(0, 1"}, f"{WITH_ROOM}, the model has a runtime error"),
        (CHECK, {"ASSUMPTION": "fits = Assume(nodes, at_least=room)", "SMALL": "self.x < 2"}, None),
    ],
    ids=["helper", "other parameter", "counts", "verdict", "departure", "known violation", "fixed type", "assumption"],
)
def test_advice_is_complete_and_reports_no_false_bug(suite, changes, advice, tmp_path):
    text = COUNTER
    defaults = {"GUARD": "self.x < self.room * self.nodes", "SMALL": "self.x < 3", "ASSUMPTION": ""}
    for placeholder, code in (defaults | changes).items():
        text = text.replace(placeholder, code)
    (tmp_path / "m.py").write_text(text)
    (tmp_path / "quorate.toml").write_text(suite)
    result = run_suite(tmp_path, workers=1)
    assert result.answer == "failed"
    assert [line for line in result.outcomes[0].problems if "room to" in line or "was pruned" in line] == (
        [advice] if advice else []
    )


@pytest.mark.slow
def test_a_violation_that_is_expected_only_with_other_parameters_is_a_bug(tmp_path):
    text = COUNTER.replace("ASSUMPTION", "").replace("GUARD", "self.has_room()").replace("SMALL", "self.x < 2")
    (tmp_path / "m.py").write_text(text)
    (tmp_path / "quorate.toml").write_text(CHECK + KNOWN.replace("room = 2", "nodes = 2"))
    assert run_suite(tmp_path, workers=1).answer == "broken"


@pytest.mark.slow
def test_an_interrupted_search_for_a_bound_says_so(run):
    class Interrupter(SuiteObserver):
        is_interrupted = False

        def on_hunt(self, activity):
            self.is_interrupted = True

    observer = Interrupter()
    result = run(entries=4, observer=observer, interrupted=lambda: observer.is_interrupted)
    assert result.outcomes[0].problems[-1].endswith("the search for a larger value did not finish")
