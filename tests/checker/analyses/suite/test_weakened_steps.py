"""Generated edits of detectors and assertions: each weakening exits with 10, and each refactoring with 0.

No edit here changes a state or a step, so only the comparison of code can notice it.
"""

import shutil
import textwrap
from pathlib import Path

import pytest
from git_projects import commit_project

from quorate import run_suite
from quorate.analyses.suite.baseline.lock_file import read_baseline
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.never_sampled, pytest.mark.usefixtures("without_hunts")]

MODEL = """\
from dataclasses import dataclass

from quorate import *


@dataclass
class Session:
    has_read: bool = False
    is_stale: bool = False


class Register(Model):
    Client = Node(2)
    version = Int(0, 2, init=0)
    seen = Map(Client, Int(0, 2), init=0)
    log = Seq(Bool(), 2, init=[])
    alarm = {declaration}

    @action(fair="weak")
    def write(self):
        require(self.version < 2)
        self.version += 1

    @action(c=Client)
    def read(self, c):
        last = self.seen[c]
{code}
        self.seen[c] = self.version

    @invariant
    def is_fresh(self):
        return {holds}

    @eventually
    def is_written(self):
        return self.version == 2

    def expect(self, condition):
        assert condition, "expected"
{helper}
"""
STALE = "self.version + 1 <= last"
FLAG = "Bool(init=False)", "not self.alarm"
# The declaration, the property, the code, and the weakened form of its last line.
CHECKS = {
    "map": (
        "Map(Client, Bool(), init=False)",
        "not any(self.alarm.values())",
        "if STALE:\n    self.alarm[c] = True",
        "    pass",
    ),
    "set": ("Set(Client, init=set())", "not self.alarm", "if STALE:\n    self.alarm.add(c)", "    pass"),
    "option": ("Option(Client, init=None)", "self.alarm is None", "if STALE:\n    self.alarm = c", "    pass"),
    "counter": ("Int(0, 3, init=0)", "self.alarm == 0", "self.alarm += int(STALE)", "pass"),
    "sticky": (*FLAG, "self.alarm = self.alarm or STALE", "self.alarm = self.alarm"),
    "guarded": (*FLAG, "require(not self.alarm)\nself.alarm = STALE", "pass"),
    "sentinel": (
        "Int(0, 2, init=0)",
        "self.alarm < 2",
        "require(self.alarm < 2)\nself.alarm = 1\nif STALE:\n    self.alarm = 2",
        "    pass",
    ),
    "maximum": (
        "Int(0, 2, init=0)",
        "self.alarm <= self.version",
        "self.alarm = max(self.alarm, self.version)",
        "self.alarm = self.version",
    ),
    "reference": (
        "Map(Client, Session, init=Session())",
        "not any(s.is_stale for s in self.alarm.values())",
        "me = self.alarm[c]\nme.has_read = True\nme.is_stale = STALE",
        "pass",
    ),
    "assertion": (*FLAG, "assert not STALE", "pass"),
    "second call": (*FLAG, "self.expect(last >= 0)\nself.expect(not STALE)", "pass"),
    "break": (*FLAG, "for other in self.Client:\n    assert self.seen[other] <= self.version\n    pass", "    break"),
    "raise": (*FLAG, "if STALE:\n    raise AssertionError('stale')", "    pass"),
}
SUITE = '[[check]]\nname = "main"\nmodel = "m.py"\n'


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("quorate.toml").write_text(SUITE)


def source(declaration, holds, code, helper=""):
    parts = {"code": textwrap.indent(code, " " * 8), "helper": textwrap.indent(helper, " " * 4)}
    return MODEL.format(declaration=declaration, holds=holds, **parts).replace("STALE", STALE)


def run(text, **options):
    Path("m.py").write_text(text)
    return run_suite(workers=1, **options)


def claims_in_doubt(result):
    """Return the claims that need `--update`. Without git, most weakenings are only known to be edits."""
    return [loss for loss in (*result.lost_claims, *result.uncompared) if loss.kind != "action"]


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("declaration", "holds", "code", "weak"), CHECKS.values(), ids=CHECKS)
def test_a_weakening_is_lost_and_a_refactoring_is_not(declaration, holds, code, weak):
    original = source(declaration, holds, code)
    run(original, update=True).assert_verified()

    weakened = source(declaration, holds, "\n".join([*code.splitlines()[:-1], weak]))
    result = run(weakened)
    assert (bool(result), result.outcomes[0].differences) == (False, ())
    assert claims_in_doubt(result)

    extracted = "def audit(self, c, last):\n" + textwrap.indent(code, "    ")
    predicate = "def is_behind(self, known):\n    return self.version + 1 <= known"
    for refactored in (
        original.replace("last", "earlier").replace("def write", "def put").replace("def read", "def get"),
        original.replace(STALE, "last >= 1 + self.version"),
        source(declaration, holds, "self.audit(c, last)", extracted),
        source(declaration, holds, code.replace("STALE", "self.is_behind(last)"), predicate),
    ):
        run(refactored).assert_verified()

    # The old version clears no weakening, and supplies its diff.
    Path("m.py").write_text(original)
    commit_project()
    assert all(loss.details for loss in run(weakened).lost_claims or [None])


@pytest.mark.parametrize(
    ("first", "second", "helper"),
    [
        ("self.log = self.log + [True]", "self.log = [True] + self.log", ""),
        ("assert last - 1 < 2", "assert 1 - last < 2", ""),
        ("last = last or 1", "last = 1 or last", ""),
        ("assert last or self.f()", "assert self.f() or last", "def f(self):\n    self.alarm = True\n    return True"),
        (
            "self.version = 0\nassert self.version",
            "self.f(self.version)",
            "def f(self, v):\n    self.version = 0\n    assert v",
        ),
        ("last = 0", "self.f(last)", "def f(self, last):\n    last = 0"),
        ("if last:\n    return", "self.f(last)", "def f(self, last):\n    if last:\n        return"),
        (
            "assert all(c == c for c in self.Client)",
            "self.f(c)",
            "def f(self, d):\n    assert all(c == d for c in self.Client)",
        ),
        (
            "assert sum(x for x in self.log) == sum(x for x in self.log)",
            "self.f(x for x in self.log)",
            "def f(self, g):\n    assert sum(g) == sum(g)",
        ),
    ],
)
def test_different_meanings_have_different_normal_forms(first, second, helper):
    forms = set()
    for code in (first, second):
        Path("m.py").write_text(source(*FLAG, code, helper))
        forms.add(StepSource(find_model("m.py")()).step_code().actions)
    assert len(forms) == 2


@pytest.mark.slow
def test_a_detector_that_only_an_assertion_reads_is_part_of_it():
    text = source(
        FLAG[0], "self.version < 3", "self.alarm = STALE", "@action\ndef audit(self):\n    assert not self.alarm"
    )
    run(text, update=True).assert_verified()
    assert claims_in_doubt(run(text.replace(STALE, "False")))


@pytest.mark.slow
def test_ordinary_state_is_a_detector_only_without_a_search():
    text = source(FLAG[0], "max(self.seen.values()) <= self.version", "pass")
    for engine, is_detector in (("", False), ('engine = "simulate"\nwalks = 10', True)):
        Path("quorate.toml").write_text(SUITE + engine)
        run(text, update=True).assert_verified()
        assert bool(claims_in_doubt(run(text.replace("version < 2", "version != 2")))) == is_detector


@pytest.mark.slow
def test_a_check_that_becomes_big_or_gets_other_options_keeps_its_record():
    text = source(*FLAG, "pass")
    both = '[[check]]\nmodel = "m.py"\nproperties = ["is_written"]\n' + SUITE
    Path("quorate.toml").write_text(both)
    run(text, update=True)
    Path("quorate.toml").write_text(both + 'size = "big"')
    assert run(text).exit_code == 10
    assert run(text, update=True).updates[0].accepted
    run(text).assert_verified()

    Path("quorate.toml").write_text(both + "parameters = { Client = 3 }")
    assert "is_fresh was redefined" in map(
        str, claims_in_doubt(run(text.replace("not self.alarm", "self.version < 3")))
    )


@pytest.mark.slow
def test_a_baseline_of_version_5_still_reports_its_losses():
    """Quorate 1.2.0 wrote the baseline."""
    shutil.copy(Path(__file__).with_name("version_5.lock"), "quorate.lock")
    text = source(*FLAG, "self.alarm = STALE\nself.expect(last >= 0)")
    [note] = (note for note in run(text).assert_verified().notes if "log is never" not in note)
    assert "--update" in note
    for old, new in ((STALE, "False"), ("last >= 0", "True"), ('"weak"', '"strong"')):
        assert claims_in_doubt(run(text.replace(old, new)))
    assert not run(text, update=True).updates[0].accepted
    assert all("log is never" in note for note in run(text).assert_verified().notes)


@pytest.mark.slow
def test_a_history_variable_is_a_detector():
    run(source("History(Bool(init=False))", "self.version < 3", "self.alarm = True"), update=True).assert_verified()
    [record] = read_baseline(Path("quorate.lock")).records.values()
    assert ("alarm", ("read",)) in [(detector.name, detector.steps) for detector in record.code.detectors]
