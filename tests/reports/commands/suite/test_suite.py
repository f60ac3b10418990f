"""The command `verify`: what a suite must find, its baseline, and what is said when a model is edited."""

import errno
import json
import os
import tomllib
from multiprocessing import synchronize
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate.data.errors import Exit
from quorate_reports.commands.suite.baseline import differences, read_baseline
from quorate_reports.commands.suite.config import read_suite
from quorate_reports.commands.suite.runner import BaselineCounts

MODEL = '''\
from quorate import Int, Map, Model, Node, Param, action, invariant, require, violates


class Door(Model):
    """Guests come in one at a time."""

    room = Param(2, minimum=1, maximum=4, doc="how many fit")
    Guest = Node(3)
    inside = Map(Guest, Int(0, 1), init=0)

    @action(g=Guest)
    def enter(self, g):
        require(self.inside[g] == 0 and self.fits())
        self.inside[g] = 1

    @action(g=Guest)
    def leave(self, g):
        require(self.inside[g] == 1)
        self.inside[g] = 0

    def fits(self):
        return sum(self.inside[g] for g in self.Guest) < self.room

    @invariant
    def not_crowded(self):
        return sum(self.inside[g] for g in self.Guest) <= self.room


class Pushing(Door):
    expected = violates("not_crowded", found_at={"room": 1}, hidden_at={"room": 3})

    def fits(self):
        return True
'''
SUITE = """\
[[check]]
model = "door.py:Door"
parameters = { room = "1..3" }
verdict = "holds"

[[check]]
model = "door.py:Pushing"
parameters = { room = 1 }
verdict = "violated"
property = "not_crowded"
steps = 2

[[check]]
model = "door.py:Door"
engine = "prove"
verdict = "proved"
"""


@pytest.fixture
def suite(tmp_path, monkeypatch):
    """A folder with a model and a suite, the current one."""
    monkeypatch.chdir(tmp_path)
    Path("door.py").write_text(MODEL)
    Path("quorate.toml").write_text(SUITE)
    return tmp_path


@pytest.fixture
def verify(quorate):
    """The command in this process, and its report as JSON."""

    def run(*arguments):
        result = quorate("test", "--workers", "1", "--format", "json", *arguments)
        return result.code, json.loads(result.out)

    return run


def edit(old, new):
    text = Path("door.py").read_text()
    assert text.count(old) == 1
    Path("door.py").write_text(text.replace(old, new))


@pytest.mark.slow
def test_a_suite_that_finds_what_it_must_is_green(suite, verify):
    code, report = verify()
    assert code == report["exit_code"] == Exit.HOLDS
    assert [check["verdict"] for check in report["checks"]] == ["holds"] * 3 + ["violated", "proved"]
    # one guest more each time: 1 + 3, 1 + 3 + 3, and all subsets of three
    assert [check["states"]["distinct"] for check in report["checks"][:3]] == [4, 7, 8]


@pytest.mark.slow
def test_several_at_a_time_find_the_same(suite, verify, quorate, monkeypatch):
    """The workers need no semaphores, which a system without a writable /dev/shm lacks."""

    def refuse(*_, **__):
        raise OSError(errno.EROFS, os.strerror(errno.EROFS))

    monkeypatch.setattr(synchronize, "SemLock", refuse)
    monkeypatch.setattr(synchronize, "Lock", refuse)
    alone, together = verify()[1], json.loads(quorate("test", "--workers", "2", "--format", "json").out)
    for report in (alone, together):
        for check in report["checks"]:
            del check["seconds"]
    assert alone["checks"] == together["checks"]


@pytest.mark.slow
def test_a_violation_that_was_not_expected_has_its_code_and_its_trace(suite, verify, quorate):
    edit("return sum(self.inside[g] for g in self.Guest) < self.room", "return True")
    code, report = verify()
    assert code == Exit.SAFETY
    wrong = [check for check in report["checks"] if check["problems"]]
    # with room for all three nothing is wrong
    assert [check["verdict"] for check in wrong] == ["violated"] * 3
    assert all(check["trace"]["property"] == "not_crowded" for check in wrong)
    assert quorate("test", "--workers", "1", "--out", "kept").code == Exit.SAFETY
    assert list(Path("kept").rglob("not_crowded.trace.json"))


def test_another_violation_than_the_one_expected_has_its_code(suite, verify):
    """It was once counted as a failed assumption, as if the bug were no longer caught."""
    assert 'property = "not_crowded"' in SUITE
    Path("quorate.toml").write_text(SUITE.replace('property = "not_crowded"', 'property = "door_shut"'))
    code, report = verify()
    assert code == Exit.SAFETY
    assert [check["exit_code"] for check in report["checks"] if check["problems"]] == [Exit.SAFETY]


@pytest.mark.parametrize("promise", ["gets_in", "gets_out", "gets_in(g2)"])
def test_any_promise_that_is_broken_may_be_the_one_that_is_named(promise, tmp_path, monkeypatch, verify):
    """All promises about runs are decided, and only the first that was broken counted; one that is made for each guest
    had to be named with its guest."""
    monkeypatch.chdir(tmp_path)
    Path("door.py").write_text("""\
from quorate import *


class Door(Model):
    Guest = Node(2)
    inside = Map(Guest, Bool(), init=False)

    @action(g=Guest)
    def go(self, g):
        self.inside[g] = not self.inside[g]

    def is_in(self, g):
        return self.inside[g]

    def is_out(self, g):
        return not self.inside[g]

    gets_in = eventually(is_in, g=Guest)
    gets_out = leads_to(is_in, is_out, g=Guest)
""")
    text = f'[[check]]\nmodel = "door.py"\nverdict = "violated"\nproperty = "{promise}"\n'
    Path("quorate.toml").write_text(text)
    code, _ = verify()
    assert code == Exit.HOLDS


def test_a_misspelt_property_is_met_with_the_right_name(suite, verify):
    Path("quorate.toml").write_text(SUITE.replace('property = "not_crowded"', 'property = "not_crowdd"'))
    _, report = verify()
    (wrong,) = [check for check in report["checks"] if check["problems"]]
    assert "did you mean not_crowded?" in wrong["problems"][0]


@pytest.mark.slow
def test_a_bug_that_is_caught_no_longer_is_a_failed_assumption(suite, verify):
    edit("    def fits(self):\n        return True\n", "")
    code, report = verify()
    assert code == Exit.VACUOUS
    assert [check["verdict"] for check in report["checks"] if check["problems"]] == ["holds"]


def test_a_pinned_number_that_is_not_met_is_a_failed_assumption(suite, verify):
    Path("quorate.toml").write_text(SUITE.replace("steps = 2", "steps = 3"))
    assert verify()[0] == Exit.VACUOUS


def test_a_model_that_does_not_load_is_told_and_the_others_run(suite, verify):
    Path("quorate.toml").write_text(SUITE.replace("door.py:Pushing", "door.py:Nothing"))
    code, report = verify()
    assert code == Exit.LOAD
    assert [bool(check["error"]) for check in report["checks"]] == [False, False, False, True, False]


# -- sequences


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("said", "code"),
    [
        ('allow = "enter(g1), enter(g2), leave(g1)"', 0),
        ('allow = "enter(g=g1), ..., enter(g3)"', 0),
        ('allow = "enter, enter"', 0),
        ('forbid = "enter(g1), enter(g1)"', 0),
        ('forbid = "enter(g1), enter(g2), enter(g3)"', 0),
        ('allow = "enter(g1), enter(g2), enter(g3)"', Exit.SAFETY),
        ('allow = "leave(...)"', Exit.SAFETY),
        ('forbid = "..., leave(g2)"', Exit.SAFETY),
        ('allow = "..., enter(g3), ..., leave"\nmax_states = 2', Exit.INCONCLUSIVE),
        ('allow = "enter(g9)"', Exit.PARAMETER),
        ('allow = "entre(g1)"', Exit.PARAMETER),
        ('allow = "enter(g1"', Exit.PARAMETER),
        ('allow = ""\nverdict = "holds"', Exit.USAGE),
        ('allow = "enter"\nverdict = "holds"', Exit.USAGE),
        ('allow = "enter"\nforbid = "leave"', Exit.USAGE),
    ],
)
def test_sequences_that_must_be_possible_and_that_must_not(suite, quorate, said, code):
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "door.py:Door"\n{said}\n')
    assert quorate("test", "--workers", "1").code == code


def test_what_blocks_a_sequence_is_told_with_its_guard(suite, verify):
    Path("quorate.toml").write_text('[[check]]\nmodel = "door.py:Door"\nallow = "enter(g1), enter(g1)"\n')
    _, report = verify()
    assert "self.inside[g1] == 0" in report["checks"][0]["problems"][1]


# -- kept traces


@pytest.mark.slow
def test_a_trace_that_is_kept_must_not_happen_any_more(suite, verify, quorate):
    edit("return sum(self.inside[g] for g in self.Guest) < self.room", "return True")
    assert quorate("check", "door.py:Door", "--out", "found").code == Exit.SAFETY
    Path("traces").mkdir()
    Path("found/not_crowded.trace.json").rename("traces/crowded.json")
    Path("quorate.toml").write_text('[[check]]\nmodel = "door.py:Door"\nverdict = "violated"\n')
    code, report = verify()
    check = report["checks"][-1]
    assert (code, check["verdict"], check["name"]) == (Exit.SAFETY, "still", "traces/crowded.json")
    Path("door.py").write_text(MODEL)
    Path("quorate.toml").write_text('[[check]]\nmodel = "door.py:Door"\n')
    code, report = verify()
    assert (code, report["checks"][-1]["verdict"]) == (0, "blocked")
    # as a test too, and from another folder
    assert verify("../" + Path.cwd().name + "/quorate.toml")[0] == 0
    Path("traces/crowded.json").write_text("{}")
    assert verify()[0] == Exit.USAGE


# -- the baseline


@pytest.mark.slow
def test_a_baseline_is_written_read_and_agrees(suite, verify):
    assert verify("--update")[0] == 0
    written = Path("quorate.lock").read_text()
    assert len(tomllib.loads(written)["check"]) == 4
    code, report = verify()
    assert (code, report["stale"], report["new"]) == (0, [], [])
    verify("--update")
    assert Path("quorate.lock").read_text() == written


@pytest.mark.slow
def test_a_change_that_breaks_nothing_is_told_in_words(suite, verify):
    verify("--update")
    # the first guest never leaves; every property still holds
    edit("require(self.inside[g] == 1)", "require(self.inside[g] == 1 and self.fits())")
    code, report = verify()
    assert code == Exit.VACUOUS
    told = {check["name"]: check["differences"] for check in report["checks"] if check["differences"]}
    assert "action leave no longer fires" in told["door.py:Door -p room=1"]
    assert "condition require: self.inside[g] == 1 and self.fits() is never true" in told["door.py:Door -p room=1"]
    assert not any(check["problems"] for check in report["checks"])


@pytest.mark.slow
def test_entries_that_are_gone_are_stale_and_entries_that_came_are_new(suite, verify):
    verify("--update")
    Path("quorate.toml").write_text(SUITE.replace('"1..3"', '"2..4"'))
    code, report = verify()
    assert code == Exit.VACUOUS
    assert report["stale"] == ["door.py:Door -p room=1"]
    assert report["new"] == ["door.py:Door -p room=4"]
    # those that were not asked for are not stale
    assert verify("--update")[0] == 0
    assert verify("--only", "*room=4")[0] == 0


@pytest.mark.slow
def test_what_does_not_run_keeps_its_baseline(suite, verify):
    Path("quorate.toml").write_text(SUITE.replace("steps = 2", 'steps = 2\nsize = "big"'))
    assert verify("--all", "--update")[1]["left_out"] == 0
    before = Path("quorate.lock").read_text()
    assert verify("--update")[1]["left_out"] == 1
    assert Path("quorate.lock").read_text() == before


@pytest.mark.slow_after_first
@pytest.mark.parametrize("text", ["version = 99", "version = 3\n[[check]]\nname = 3", "version ="])
def test_a_broken_baseline_is_refused_with_the_cure(suite, verify, quorate, text):
    Path("quorate.lock").write_text(text)
    result = quorate("test", "--workers", "1")
    assert result.code == Exit.USAGE
    assert "--update" in result.err
    # and the cure is one
    assert verify("--update")[0] == 0
    assert len(read_baseline(Path("quorate.lock"))) == 4


FACTS = BaselineCounts(
    "holds",
    None,
    None,
    20,
    9,
    3,
    0,
    0,
    "0" * 32,
    (1, 3, 5),
    {"go": (9, 19, 8)},
    {"safe": "holds"},
    {"branch: x > 1": "never true"},
)


@pytest.mark.parametrize(
    ("changed", "words"),
    [
        ({"levels": (1, 3, 8), "distinct": 12}, "3 more states at depth 3"),
        ({"levels": (1, 3), "distinct": 4}, "5 fewer states at depth 3"),
        ({"actions": {"go": (9, 0, 0)}}, "action go no longer fires"),
        ({"actions": {}}, "action go is gone"),
        ({"actions": {"go": (9, 18, 8)}}, "action go: 1 fewer step"),
        ({"coverage": {}}, "condition branch: x > 1 was never true, and is no longer so, or is gone"),
        ({"coverage": {"branch: x > 1": "never false"}}, "condition branch: x > 1 was never true, and is never false"),
        (
            {"coverage": {"branch: x > 1": "never true", "require: y": "never false"}},
            "condition require: y is never false",
        ),
        ({"digest": "1" * 16}, "as many states as before at each depth, but not the same ones"),
        ({"verdict": "violated", "property": "safe", "steps": 3}, "it was holds, and is violated (safe)"),
        ({"properties": {"safe": "vacuous"}}, "property safe was holds, and is vacuous"),
        ({"properties": {}}, "property safe is gone"),
        ({"terminal": 1}, "1 more terminal state"),
    ],
)
def test_each_kind_of_difference_has_its_words(changed, words):
    assert words in differences(FACTS, BaselineCounts(**{**vars(FACTS), **changed}))


def test_no_difference_is_told_where_there_is_none(suite, verify):
    assert differences(FACTS, FACTS) == ()
    verify("--update")
    kept = read_baseline(Path("quorate.lock"))
    assert len(kept) == 4
    assert all(differences(facts, facts) == () for facts in kept.values())


# -- other formats


def test_junit_has_a_case_for_each_check_and_a_failure_for_each_that_is_wrong(suite, quorate):
    edit("return sum(self.inside[g] for g in self.Guest) < self.room", "return True")
    result = quorate("test", "--workers", "1", "--format", "junit")
    root = ElementTree.fromstring(result.out)
    cases = root.findall("./testsuite/testcase")
    assert len(cases) == int(root.get("tests")) == 5
    assert len(root.findall(".//failure")) == int(root.get("failures")) > 0


def test_github_has_an_annotation_for_each_that_is_wrong(suite, quorate):
    Path("quorate.toml").write_text(SUITE.replace("steps = 2", "steps = 3"))
    lines = quorate("test", "--workers", "1", "--format", "github").out.splitlines()
    assert [line.startswith("::error title=") for line in lines] == [True, False]


def test_markdown_is_a_table_with_what_is_wrong_first(suite, quorate):
    Path("quorate.toml").write_text(SUITE.replace("steps = 2", "steps = 3"))
    lines = quorate("test", "--workers", "1", "--format", "markdown").out.splitlines()
    rows = [line for line in lines if "|" in line]
    assert rows[2].startswith("| ✗ |")
    assert len(rows) == 2 + 5
    assert len({row.count("|") for row in rows}) == 1


# -- mistakes in a suite


@pytest.mark.parametrize(
    "text",
    [
        "[[check]]\n",
        '[[check]]\nmodel = "door.py:Door"\nverdict = "hold"',
        '[[check]]\nmodel = "door.py:Door"\nparameter = {}',
        '[[check]]\nmodel = "door.py:Door"\ndistinct = "7"',
        '[[check]]\nmodel = "door.py:Door"\nmax_time = "soon"',
        'check = "door.py"',
        'include = ["quorate.toml"]',
        'include = ["missing.toml"]',
        "checks = []",
        "[[check]",
    ],
)
def test_a_mistake_in_a_suite_is_a_usage_error(suite, quorate, text):
    Path("quorate.toml").write_text(text)
    result = quorate("test", "--workers", "1")
    assert result.code == Exit.USAGE
    assert result.err.startswith("error: ")


@pytest.mark.parametrize(
    "line",
    [
        'size = "Big"', 'verdict = "Holds"', 'engine = "bmc"', 'deadlock = "yes"', "properties = [1]", "distinct = -1",
        "distinct = 1.5", "max_time = true", "faults = { crash = 1.5 }", "parameters = { room = { from = 1 } }",
        # what would never be looked at
        'verdict = "holds"\nsteps = 3', 'property = "not_crowded"', 'engine = "prove"\ndistinct = 3',
        'engine = "prove"\nmax_states = 3', 'allow = "enter"\ndistinct = 3', 'forbid = "enter"\nproperties = ["x"]',
    ],
)  # fmt: skip
def test_no_value_is_taken_and_ignored(suite, quorate, line):
    """A check with `size = "Big"` ran as if it were small, and nobody saw that its counts were never compared."""
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "door.py:Door"\n{line}\n')
    result = quorate("test", "--workers", "1")
    assert result.code == Exit.USAGE
    assert result.err.startswith("error: quorate.toml, check 1: ")
    assert "help: " in result.err


@pytest.mark.parametrize(
    ("key", "values"),
    [
        ("parameters", ['{ room = "1,3" }', "{ room = [1, 3] }", '{ room = ["1", "3"] }']),
        ("faults", ['"crash=1,loss=2"', "{ crash = 1, loss = 2 }", '["crash", "loss=2"]']),
        ("properties", ['"not_crowded"', '["not_crowded"]']),
        ("max_time", ["1.5", '"1.5"', '"1.5s"', '"1500ms"']),
        ("max_states", ["20000", "20_000", '"20,000"', '"20k"']),
        ("allow", ['"enter(g1), ..., leave"', '["enter(g1)", "...", "leave"]']),
    ],
)
def test_a_value_may_be_written_as_toml_has_it_or_as_on_the_command_line(tmp_path, key, values):
    found = []
    for value in values:
        path = tmp_path / "quorate.toml"
        path.write_text(f'[[check]]\nmodel = "raft"\n{key} = {value}\n')
        found.append(read_suite(path).entries)
    assert found.count(found[0]) == len(values)


@pytest.mark.parametrize(
    "text",
    [
        '[[tool.quorate.check]]\nmodel = "raft"\n',
        '[tool.quorate.check]\nmodel = "raft"\n',
        '[tool.quorate]\n\n[[check]]\nmodel = "raft"\n',
        '[tool.quorate]\ninclude = "other.toml"\n',
    ],
)
def test_a_suite_in_pyproject_may_be_written_in_any_of_these_ways(tmp_path, text):
    (tmp_path / "other.toml").write_text('[[check]]\nmodel = "raft"\n')
    (tmp_path / "pyproject.toml").write_text(text)
    assert [entry.model for entry in read_suite(tmp_path / "pyproject.toml").entries] == ["raft"]


def test_without_a_suite_it_says_how_to_write_one(tmp_path, monkeypatch, quorate):
    monkeypatch.chdir(tmp_path)
    result = quorate("test")
    assert result.code == Exit.USAGE
    assert "[[check]]" in result.err


@pytest.mark.slow
def test_a_suite_may_stand_in_pyproject_and_its_models_beside_it(suite, verify, monkeypatch):
    Path("quorate.toml").rename("rest.toml")
    Path("pyproject.toml").write_text('[tool.quorate]\ninclude = ["rest.toml"]\n')
    assert verify()[0] == 0
    elsewhere = suite / "elsewhere"
    elsewhere.mkdir()
    monkeypatch.chdir(elsewhere)
    assert verify("../pyproject.toml")[0] == 0


@pytest.mark.parametrize(("format", "start"), [("junit", "<?xml"), ("github", "::error")])
def test_an_error_is_told_in_the_format_that_was_asked_for(suite, quorate, format, start):
    Path("quorate.toml").write_text("checks = 3")
    result = quorate("test", "--format", format)
    assert result.code == Exit.USAGE
    assert result.out.startswith(start)
    assert "means nothing in a suite" in result.out


# Checks with the same name once shared one result: a suite passed though one of its checks was violated. Each of these
# suites has several checks that read alike, and what each must find differs.
COUNTER = """\
from quorate import Int, action, invariant, require, Model


class Counter(Model):
    most = {most}
    n = Int(0, 3, init=0)

    @action
    def count(self):
        require(self.n < self.most)
        self.n += 1

    @invariant
    def small(self):
        return self.n <= 1
"""
QUICK = '[[check]]\nmodel = "counter.py"\nmax_depth = 1\nverdict = "inconclusive"\n'
THOROUGH = '[[check]]\nmodel = "counter.py"\nverdict = "violated"\n'
SWEEP = '[[check]]\nmodel = "door.py:Door"\nparameters = { room = "1..2" }\n'
POINT = '[[check]]\nmodel = "door.py:Door"\nparameters = { room = 2 }\ndistinct = 8\n'


@pytest.fixture
def alike(tmp_path, monkeypatch):
    """A folder in which suites of checks that read alike can be written."""
    monkeypatch.chdir(tmp_path)
    Path("door.py").write_text(MODEL)
    for folder, most in ((".", 3), ("services/payments", 3), ("services/stock", 1)):
        Path(folder).mkdir(parents=True, exist_ok=True)
        Path(folder, "counter.py").write_text(COUNTER.format(most=most))
        Path(folder, "quorate.toml").write_text('[[check]]\nmodel = "counter.py"\n')
    Path("services/quorate.toml").write_text('include = ["payments/quorate.toml", "stock/quorate.toml"]\n')
    return tmp_path


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "verdicts", "good", "workers"),
    [
        (QUICK + THOROUGH, ["inconclusive", "violated"], [True, True], "1"),
        (THOROUGH + QUICK, ["violated", "inconclusive"], [True, True], "2"),
        # with room for two, all subsets of three guests but the whole: 7 states, not 8
        (SWEEP + POINT, ["holds"] * 3, [True, True, False], "1"),
        (THOROUGH + THOROUGH.replace("violated", "holds"), ["violated"] * 2, [True, False], "1"),
        ('include = ["services/quorate.toml"]\n', ["violated", "holds"], [False, True], "2"),
    ],
)
def test_checks_that_read_alike_are_judged_each_by_itself(alike, quorate, workers, text, verdicts, good):
    Path("quorate.toml").write_text(text)
    result = quorate("test", "--workers", workers, "--format", "json")
    report = json.loads(result.out)
    assert [check["verdict"] for check in report["checks"]] == verdicts
    assert [not check["problems"] for check in report["checks"]] == good
    assert (result.code == Exit.HOLDS) == all(good)
    names = [check["name"] for check in report["checks"]]
    assert len(set(names)) == len(names)

    cases = ElementTree.fromstring(quorate("test", "--workers", "1", "--format", "junit").out).iter("testcase")
    assert [case.find("failure") is None for case in cases] == good

    # a baseline has each of them
    quorate("test", "--workers", workers, "--update")
    known = read_baseline(Path("quorate.lock"))
    assert {name: facts.verdict for name, facts in known.items()} == dict(zip(names, verdicts, strict=True))
    again = json.loads(quorate("test", "--workers", "1", "--format", "json").out)
    assert [check["differences"] for check in again["checks"]] == [[]] * len(names)
    assert not again["stale"]


def test_a_check_that_reads_like_no_other_keeps_its_name(alike, quorate):
    """Baselines know checks by their names, and a suite elsewhere in the folder does not matter to them."""
    Path("quorate.toml").write_text(f'include = ["services/stock/quorate.toml"]\n{SWEEP}')
    report = json.loads(quorate("test", "--workers", "1", "--format", "json").out)
    assert [check["name"] for check in report["checks"]] == [
        "counter.py", "door.py:Door -p room=1", "door.py:Door -p room=2",
    ]  # fmt: skip
