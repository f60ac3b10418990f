"""The state that a program reports with a step. `tests/conformance/test_log_oracle.py` compares random logs."""

from collections.abc import Mapping

import pytest

from quorate import (
    Adapter,
    Bool,
    Int,
    Map,
    Model,
    NotAsTheModel,
    Seq,
    action,
    check_log,
    during,
    judged,
    schedules,
    step,
)
from quorate.data.errors import Exit
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.matching_steps import CompiledEngine, PythonEngine
from quorate_models.raft_election import RaftElection

pytestmark = pytest.mark.never_sampled

ELECTIONS = ["s1 time_out 1", "s2 time_out 1", "s1 time_out 2", "s1 become_leader 2"]
SECOND_LEADER_CODES = [("s2 become_leader 2", Exit.SAFETY), ("s2 become_leader 1", Exit.HOLDS)]
"""Two leaders of one term would share a voter, but s3 can vote for s2 in term 1 and then for s1 in term 2."""


class Elections(Adapter):
    model = RaftElection(max_term=2)
    hidden = ("on_request_vote", "on_vote")

    def observe(self, line):
        server, name, term = line.split()
        return {"action": name, "arguments": {"i": server}, "state": {"term": {server: int(term)}}}


@pytest.mark.slow
@pytest.mark.parametrize(("last", "code"), SECOND_LEADER_CODES)
def test_two_leaders_in_one_term_are_rejected(last, code, tmp_path, monkeypatch):
    """Regression: the last line was read as "s2 becomes leader in term 1, and then learns of term 2"."""
    monkeypatch.chdir(tmp_path)
    lines = [*ELECTIONS, last]
    (tmp_path / "run.log").write_text("\n".join(lines))
    assert check_log(Elections, "run.log").exit_code == code

    def report():
        for server, name, term in map(str.split, lines):
            step(name, {"term": {server: int(term)}}, i=server)

    for test in (judged(Elections)(report), schedules(Elections, runs=1)(report)):
        if code == Exit.HOLDS:
            test()
        else:
            with pytest.raises(NotAsTheModel, match="become_leader"):
                test()


class Lamps(Model):
    is_on = Map(Int(0, 1), Bool(), init=False)
    presses = Seq(Int(0, 1), 3, init=[])

    @action(lamp=Int(0, 1))
    def switch(self, lamp):
        self.is_on[lamp] = not self.is_on[lamp]

    @action(lamp=Int(0, 1))
    def press(self, lamp):
        self.presses.append(lamp)


class Room(Adapter):
    model = Lamps


def test_pending_call_cannot_run_between_a_step_and_its_state():
    with judged(Room), during("press", lamp=0):
        step("press", {"presses": [0, 1]}, lamp=1)
    with pytest.raises(NotAsTheModel), judged(Room), during("press", lamp=0):
        step("press", {"presses": [1, 0]}, lamp=1)


class Panel(Mapping):
    """A mapping whose `repr` does not show its contents."""

    def __init__(self):
        self.lamps = {0: False}

    def __getitem__(self, lamp):
        return self.lamps[lamp]

    def __iter__(self):
        return iter(self.lamps)

    def __len__(self):
        return len(self.lamps)


def test_object_is_compared_by_its_current_value():
    """Regression: a step was looked up by the object's `repr`, so an earlier verdict was reused after a change."""
    panel = Panel()

    def report():
        step("switch", {"is_on": panel}, lamp=1)
        step("switch", lamp=1)
        panel.lamps[0] = True
        step("switch", {"is_on": panel}, lamp=1)

    with pytest.raises(NotAsTheModel), judged(Room):
        report()


def test_failure_report_uses_the_values_as_they_were_reported():
    presses = []

    def report():
        for lamp in (0, 1, 1):
            presses.append(lamp * (len(presses) < 2))
            step("press", {"presses": presses}, lamp=lamp)

    with pytest.raises(NotAsTheModel, match="step 3"), judged(Room):
        report()


def test_ellipsis_matches_any_value_in_both_engines():
    model = Lamps()
    event = Event(1, "press", {"lamp": ...}, {"presses": [...], "is_on": {0: ...}})
    for engine in (PythonEngine(model), CompiledEngine(model)):
        assert len(engine.steps(engine.pack(model.initial_states()[0]), event)) == 2
