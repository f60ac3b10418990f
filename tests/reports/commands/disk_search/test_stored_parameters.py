"""`--resume` takes the parameters that it is not given from the folder."""

import json

import pytest

from quorate import check
from quorate.data.errors import Exit, UsageError
from quorate.language.loading.finder import find_model

MODEL = """\
import enum
from quorate import *

class Pace(enum.Enum):
    SLOW = "slow"
    FAST = "fast"

class Counters(Model):
    top = Param({top})
    pace = Param(Pace.{pace})
    resets = Param({resets})
    Worker = Node(2)
    count = Map(Worker, Int(0, top + 1), init=0, durable=True)

    @action(w=Worker)
    def add(self, w):
        require(self.count[w] < self.top)
        self.count[w] = self.top if self.pace == Pace.FAST else self.count[w] + 1

    @action(w=Worker)
    def reset(self, w):
        require(self.resets)
        self.count[w] = 0

    @invariant
    def is_low(self):
        return all(self.count[w] < 4 for w in self.Worker)

class Overflows(Counters):
    expected = violates("is_low", found_at={{"top": 4}})
"""
STORED = {"top": 3, "pace": "slow", "resets": False}
STORE = ("--store", "levels", "--no-z3")


@pytest.fixture(autouse=True)
def versions(tmp_path, monkeypatch):
    """Write a model, and a later version of it with other defaults."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "before.py").write_text(MODEL.format(top=3, pace="SLOW", resets=False))
    (tmp_path / "after.py").write_text(MODEL.format(top=2, pace="FAST", resets=True))


def begin(quorate, spec, *words):
    assert quorate("check", spec, *STORE, "--max-depth", 2, *words).code == Exit.INCONCLUSIVE


@pytest.mark.slow_after_first
@pytest.mark.parametrize("given", [(), ("-p", "top=3")])
def test_a_search_survives_changed_defaults(quorate, given):
    begin(quorate, "before.py:Counters", "-p", "Worker=3")
    outcome = quorate("check", "after.py:Counters", *STORE, "--resume", *given, "--format", "json")
    report = json.loads(outcome.out)
    assert outcome.code == Exit.HOLDS
    assert report["parameters"] == {**STORED, "Worker": 3}
    assert report["states"]["distinct"] == 4**3
    assert "-p top=3 -p pace=slow -p resets=false -p Worker=3" in report["reproduce"]


@pytest.mark.slow
@pytest.mark.parametrize(("spec", "differs"), [("before.py:Counters", False), ("after.py:Counters", True)])
def test_a_quiet_report_names_the_stored_values_that_are_no_longer_the_defaults(quorate, spec, differs):
    begin(quorate, "before.py:Counters")
    report = quorate("check", spec, *STORE, "--resume", "-q").out
    assert ("top=3" in report, "top=2" in report) == (differs, differs)


def test_a_newer_format_is_refused_before_its_parameters_are_read(quorate, tmp_path):
    begin(quorate, "before.py:Counters")
    (tmp_path / "levels/search.json").write_text('{"format": 99}')
    assert quorate("check", "before.py:Counters", *STORE, "--resume").code == Exit.USAGE


@pytest.mark.slow
def test_the_next_command_has_the_stored_parameters(quorate):
    begin(quorate, "before.py:Counters")
    stopped = quorate("check", "after.py:Counters", *STORE, "--resume", "--max-depth", 3)
    assert stopped.code == Exit.INCONCLUSIVE
    assert "-p top=3 -p pace=slow -p resets=false" in stopped.out.splitlines()[-1]


@pytest.mark.slow
@pytest.mark.parametrize(
    "given",
    [("--faults", "crash=1", "-p", "top=2"), ("--faults", "crash=1", "-p", "Worker=3"), ("--faults", "crash=2")],
)
def test_a_value_that_contradicts_the_folder_is_an_error(quorate, given):
    begin(quorate, "before.py:Counters", "--faults", "crash=1")
    outcome = quorate("check", "after.py:Counters", *STORE, "--resume", *given)
    assert outcome.code == Exit.USAGE
    assert "the stored search uses" in outcome.err
    assert quorate("check", "after.py:Counters", *STORE, "--resume", "--faults", "crash=1").code == Exit.HOLDS


@pytest.mark.slow
def test_the_folder_overrides_the_defaults_of_a_broken_variant(quorate):
    begin(quorate, "before.py:Overflows", "-p", "top=3")
    assert quorate("check", "before.py:Overflows", *STORE, "--resume").code == Exit.HOLDS
    assert quorate("check", "before.py:Overflows", "--store", "empty", "--resume").code == Exit.SAFETY


@pytest.mark.slow
def test_python_restores_the_parameters_of_a_class_but_not_of_an_instance():
    check(find_model("before.py:Counters"), store="levels", max_depth=2)
    edited = find_model("after.py:Counters")
    with pytest.raises(UsageError, match="the stored search uses top=3"):
        check(edited(), store="levels", resume=True)
    with pytest.raises(UsageError, match="the stored search is of Counters"):
        check(find_model("after.py:Overflows"), store="levels", resume=True)
    result = check(edited, store="levels", resume=True)
    assert (result.parameters, result.states.distinct) == (STORED, 4**2)


@pytest.mark.slow
def test_a_search_survives_a_default_that_a_subclass_overrides(quorate, tmp_path):
    source = (tmp_path / "before.py").read_text()
    (tmp_path / "overridden.py").write_text(f"{source}    top = Param(2)\n")
    begin(quorate, "before.py:Overflows", "-p", "top=3")
    assert quorate("check", "overridden.py:Overflows", *STORE, "--resume").code == Exit.HOLDS
