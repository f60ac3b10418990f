"""The default output of `check`: grouped properties, statistics, vacuous invariants and the closing hints."""

import json
import re
import shlex
from pathlib import Path

import pytest

from quorate.data.errors import Exit

MODEL = '''
from quorate import *

class Steps(Model):
    x = Int(0, 2, init=0)

    @action()
    def up(self):
        require(self.x < 2)
        self.x += 1

class Counter(Model):
    top = Param(2)
    x = Int(0, top, init=0)

    @action()
    def up(self):
        require(self.x < 2)
        self.x += 1

    @reachable
    def full(self):
        return self.x == 2

    @invariant
    def small(self):
        return self.x <= 2

    @step_invariant
    def grows(self, new):
        """The counter only ever grows, whatever else happens, for as long as anybody cares to watch it do so."""
        return new.x >= self.x

class Live(Counter):
    fairness = [weak("up")]

    @eventually
    def fills(self):
        return self.x == 2

    @recoverable
    def can_fill(self):
        return self.x == 2

    counts = refines(Steps)

class Wrong(Counter):
    @invariant
    def low(self):
        return self.x < 2

    @reachable
    def negative(self):
        return self.x < 0
'''


@pytest.fixture(autouse=True)
def _model(_apart):
    Path("counter.py").write_text(MODEL)


def groups_in(text):
    """Return `{first word of a heading: {property: verdict}}`."""
    blocks = re.findall(r"^([A-Z][a-z]+).*(?<!:)\n((?:  .*\n)+)", text, re.MULTILINE)
    # A line with a deeper indent continues the remark of the row above.
    first_lines = {title: re.findall(r"(?m)^  (\S.*)", rows) for title, rows in blocks}
    return {title: dict(re.split(r"  +", row)[:2] for row in rows) for title, rows in first_lines.items()}


def test_properties_are_grouped_by_kind_one_per_line(quorate):
    out = quorate("check", "counter.py:Live", "--no-z3").out
    assert groups_in(out) == {
        "Invariants": {"small": "holds", "grows": "holds"},
        "Refinement": {"counts": "holds"},
        "Liveness": {"fills": "holds"},
        "Reachability": {"full": "reached", "can_fill": "recoverable"},
    }
    assert out.startswith("✓ 2 invariants, 1 refinement and 1 liveness property hold ")
    assert "up is weakly fair" in out
    assert max(map(len, out.splitlines())) <= 80
    assert "watch it" not in out
    assert "watch it" in " ".join(quorate("check", "counter.py:Live", "--no-z3", "-v").out.split())


def test_deadlock_freedom_is_listed_as_invariant(quorate):
    out = quorate("check", "heartbeats", "--deadlock", "--no-z3").out
    assert groups_in(out)["Invariants"]["no deadlock"] == "holds"


@pytest.mark.parametrize(("name", "code", "word"), [("full", 0, "reached"), ("negative", Exit.VACUOUS, "not reached")])
def test_reachability_verdict_is_not_worded_as_holds(quorate, name, code, word):
    outcome = quorate("check", "counter.py:Wrong", "--only", name)
    assert (outcome.code, groups_in(outcome.out)) == (code, {"Reachability": {name: word}})
    assert "hold" not in outcome.out


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "words", [["counter.py:Counter"], ["counter.py:Wrong"], ["counter.py:Counter", "--max-states", "2"]], ids=" ".join
)
def test_text_statistics_match_json(quorate, words):
    states = json.loads(quorate("check", *words, "--no-z3", "--format", "json").out)["states"]
    queued = f", {states['left_on_queue']} queued" if states["left_on_queue"] else ""
    line = f"{states['distinct']} distinct states, {states['generated']} generated{queued}, depth {states['depth']}, "
    assert re.search(f"^  {line}<?[0-9.]+ m?s$", quorate("check", *words, "--no-z3").out, re.MULTILINE)


@pytest.mark.slow
@pytest.mark.never_sampled
def test_vacuous_invariant_is_flagged_until_hint_is_followed(quorate):
    outcome = quorate("check", "counter.py:Counter", "--report", "report.html")
    assert (outcome.code, groups_in(outcome.out)["Invariants"]["small"]) == (0, "cannot fail")
    assert "cannot fail" in Path("report.html").read_text()
    properties = json.loads(quorate("check", "counter.py:Counter", "--format", "json").out)["properties"]
    flags = {prop["name"]: prop["cannot_fail"] for prop in properties}
    finding = {"unless": {"top": 3}, "cause": "types", "within_bounds": False}
    assert flags == {"full": None, "small": finding, "grows": None}
    command = shlex.split(outcome.out.rpartition("quorate ")[2])
    assert "top=3" in command
    assert "cannot fail" not in quorate(*command).out
    assert "cannot fail" not in quorate("check", "counter.py:Counter", "--no-z3").out


def commands_in(text):
    return re.findall(r"  quorate (.*)", text)


def test_model_without_liveness_suggests_subclass_with_liveness(quorate):
    assert "check counter.py:Live" in commands_in(quorate("check", "counter.py:Counter", "--no-z3").out)
    assert len(commands_in(quorate("check", "counter.py:Live", "--no-z3").out)) == 1


def test_gossip_does_not_present_reachability_as_convergence(quorate):
    out = quorate("check", "gossip", "--no-z3").out
    assert groups_in(out)["Reachability"] == {"converged": "reached"}
    assert commands_in(out) == ["check gossip:Convergence", "test gossip"]


@pytest.mark.slow
def test_suite_is_suggested_only_for_shipped_protocols(quorate):
    assert commands_in(quorate("check", "paxos", "--no-z3").out)[-1] == "test paxos"
    assert commands_in(quorate("check", "two-phase-commit", "--no-z3").out)[-1] == "test two-phase-commit"
    # A user's file takes precedence over a shipped protocol with the same name.
    Path("paxos.py").write_text(MODEL)
    assert "quorate test" not in quorate("check", "paxos.py:Counter", "--no-z3").out


OPTIONAL_WITNESS = """\
from quorate import Int, Model, Param, action, reachable, require


class Flaky(Model):
    crashes = Param(0)
    crashed = Int(0, 1, init=0)

    @action
    def crash(self):
        require(self.crashed == 0)
        self.crashed = 1

    @reachable
    def after_crash(self):
        return self.crashes == 0 or self.crashed > 0

    @reachable
    def before_crash(self):
        return self.crashed == 0
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("crashes", "label"), [(0, "not applicable"), (1, "reached")])
def test_a_witness_that_the_parameters_switch_off_is_not_reported_as_reached(quorate, crashes, label):
    Path("flaky.py").write_text(OPTIONAL_WITNESS)
    words = ("check", "flaky.py", "-p", f"crashes={crashes}", "--no-z3")
    outcome = quorate(*words)
    assert outcome.code == (0 if crashes else 10)
    assert groups_in(outcome.out)["Reachability"] == {"after_crash": label, "before_crash": "cannot fail"}
    properties = json.loads(quorate(*words, "--format", "json").out)["properties"]
    # Baselines record the verdict, so it stays the same.
    assert [(prop["verdict"], prop["applicable"]) for prop in properties] == [("holds", crashes > 0), ("holds", True)]


UNOWNED_TIMER = """\
from quorate import Model, Node, Timer, action, invariant, reachable, require


class Pulse(Model):
    N = Node(1)
    beat = Timer(2, init=2)

    @action(n=N)
    def send(self, n):
        require(self.beat == 0)
        self.beat = 2

    @invariant
    def running(self):
        return self.beat is not None

    @reachable
    def due(self):
        return self.beat == 0
"""


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--only", "running"), ("--only", "running", "--reduce")])
def test_a_check_is_refused_if_a_crash_can_stop_time(quorate, options):
    Path("pulse.py").write_text(UNOWNED_TIMER)
    outcome = quorate("check", "pulse.py", "--faults", "crash=1", "--no-z3", *options)
    assert outcome.code == 150
    assert "Q619" in outcome.err
