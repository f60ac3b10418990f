"""The files that 1.3.0 and 1.6.0 stored for module-level node types still open, although they call the nodes n1 and n2.

`module_nodes` is from 1.3.0, and `module_nodes_1_6` from 1.6.0. The traces in their `traces` folders were
saved before the models were fixed.
"""

import json
import re
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.trace_file import trace_to_json

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

OF_1_3, OF_1_6 = "module_nodes", "module_nodes_1_6"
FORMER_NAME = re.compile(r"\b(n[1-3]|party)\b")
BUGS = {"self.grants(c) >= 2)": "self.grants(c) >= 1)", "m.seat not in self.taken and ": ""}
SAVED_TRACES = {
    "traces/exclusive.trace.json": ("Lock", Exit.SAFETY),
    "saved/exclusive.itf.json": ("Lock", Exit.SAFETY),
    "traces/booked_once.trace.json": ("Booking", Exit.SAFETY),
    "saved/booked_once.itf.json": ("Booking", Exit.SAFETY),
    "saved/none_lost.trace.json": ("Post", Exit.SAFETY),
    "saved/none_lost.itf.json": ("Post", Exit.SAFETY),
    "saved/overflow.trace.json": ("Tally", Exit.MODEL_FAULT),
    "saved/overflow.itf.json": ("Tally", Exit.MODEL_FAULT),
    "saved/enters.trace.json": ("HopefulLock", Exit.LIVENESS),
    "saved/enters.itf.json": ("HopefulLock", Exit.LIVENESS),
}


@pytest.fixture
def enter(tmp_path, monkeypatch):
    def enter_copy(folder):
        monkeypatch.chdir(shutil.copytree(Path(__file__).with_name(folder) / "project", tmp_path / "project"))

    return enter_copy


def restore_bugs(file):
    source = Path(file).read_text()
    for fixed, broken in BUGS.items():
        source = source.replace(fixed, broken)
    Path(file).write_text(source)


def test_the_baseline_of_1_3_passes_without_a_lost_claim(quorate, enter):
    """The invariant of `Counters` cannot fail on three servers, so that check is now vacuous."""
    enter(OF_1_3)
    outcome = quorate("test", "--workers", 1)
    report = json.loads(quorate("test", "--workers", 1, "--format", "json").out)
    assert [(check["model"], check["verdict"]) for check in report["checks"] if check["exit_code"]] == [
        ("shop.py:Counters", "vacuous")
    ]
    assert not report["lost_claims"]
    assert "proved for any number of candidates with 3 servers" in outcome.out


def test_the_suite_of_1_6_passes_before_and_after_an_update(quorate, enter):
    """The suite has former names in `allow`, `forbid`, `properties`, `property` and `highlight`."""
    enter(OF_1_6)
    before = Path("quorate.lock").read_text()
    for options in ([], ["--update"], []):
        outcome = quorate("test", "--workers", 1, *options)
        assert outcome.code == 0, outcome.out
    after = Path("quorate.lock").read_text()
    assert "Lost claim" not in after
    assert '"asks(n1)" = "holds"' in before
    assert '"asks(c1)" = "holds"' in after


def test_the_baseline_of_1_6_notices_a_weaker_instance_of_a_property(quorate, enter):
    enter(OF_1_6)
    model = Path("desk.py")
    model.write_text(model.read_text().replace("return c in self.asked", "return c in self.asked or bool(self.taken)"))
    outcome = quorate("test", "--workers", 1, "--only", "desk.py:Booking")
    # The copy is not in git.
    assert outcome.code == Exit.INCONCLUSIVE
    assert "asks(c1)" in outcome.out


@pytest.mark.parametrize(
    ("folder", "model", "states"),
    [(OF_1_3, "shop.py:Counters", 61**3), (OF_1_6, "desk.py:Counters", 11 * 21**2 * 3**2)],
)
def test_the_stored_search_resumes(quorate, enter, folder, model, states):
    enter(folder)
    outcome = quorate("check", model, "--store", "search", "--resume", "--no-z3", "--format", "json")
    assert json.loads(outcome.out)["states"]["distinct"] == states


@pytest.mark.parametrize(("folder", "file"), [(OF_1_3, "shop.py"), (OF_1_6, "desk.py")])
def test_the_suite_reproduces_each_saved_trace_once_its_bug_is_back(quorate, enter, folder, file):
    enter(folder)
    restore_bugs(file)
    traces = list(Path("traces").iterdir())
    assert traces
    for trace in traces:
        outcome = quorate("test", "--workers", 1, "--only", f"*{trace.name}*")
        assert "the saved failure still reproduces" in outcome.out


@pytest.mark.parametrize("path", SAVED_TRACES)
def test_a_trace_of_1_6_replays_with_the_current_names(quorate, enter, path):
    enter(OF_1_6)
    restore_bugs("desk.py")
    model, code = SAVED_TRACES[path]
    outcome = quorate("show", path, "--model", f"desk.py:{model}", "--format", "json")
    assert outcome.code == code
    data = json.loads(outcome.out)
    assert data["version"] == 2
    assert not FORMER_NAME.search(json.dumps([data["property"], data["steps"], data["again"]]))


@pytest.mark.parametrize("path", [path for path in SAVED_TRACES if path.endswith(".trace.json")])
def test_a_trace_with_labels_is_renamed_without_its_model(quorate, enter, path):
    enter(OF_1_6)
    Path("desk.py").unlink()
    assert FORMER_NAME.search(Path(path).read_text())
    assert not FORMER_NAME.search(trace_to_json(replace(read_trace(Path(path)), reproduce=None)))
    assert quorate("show", path).code == 0


@pytest.mark.parametrize("form", ["json", "itf"])
def test_a_trace_without_labels_still_replays_after_an_export(quorate, enter, form):
    enter(OF_1_3)
    restore_bugs("shop.py")
    assert quorate("show", "traces/exclusive.trace.json", "--format", form, "-o", "copy.json").code == 0
    assert quorate("show", "copy.json", "--model", "shop.py:Lock").code == Exit.SAFETY


def test_a_trace_of_version_2_is_not_migrated(quorate, enter):
    enter(OF_1_3)
    restore_bugs("shop.py")
    data = json.loads(Path("traces/exclusive.trace.json").read_text())
    Path("copy.json").write_text(json.dumps(data | {"version": 2}))
    assert "can no longer have the value" in quorate("show", "copy.json", "--model", "shop.py:Lock").out


@pytest.mark.parametrize(("options", "code"), [(["--why", "enter(c1)"], 0), (["--format", "dot"], Exit.SAFETY)])
def test_the_states_of_a_trace_without_labels_can_be_inspected(quorate, enter, options, code):
    enter(OF_1_3)
    restore_bugs("shop.py")
    outcome = quorate("show", "traces/exclusive.trace.json", "--model", "shop.py:Lock", *options)
    assert outcome.code == code, outcome.err
    assert "c1" in outcome.out


def test_the_graph_around_a_trace_without_labels_is_drawn(quorate, enter):
    enter(OF_1_3)
    restore_bugs("shop.py")
    outcome = quorate("show", "shop.py:Lock", "--around", "traces/exclusive.trace.json", "--format", "dot")
    assert outcome.code == 0, outcome.err
    assert "enter(c1)" in outcome.out


@pytest.mark.parametrize("model", ["Booking", "HopefulLock"])
def test_a_receipt_of_1_6_is_still_valid(quorate, enter, model):
    enter(OF_1_6)
    outcome = quorate("receipt", "--verify", f"saved/{model}.receipt.json")
    assert outcome.code == 0, outcome.out
