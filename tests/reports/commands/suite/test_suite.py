"""`quorate test`: expected verdicts, scenarios, regression traces, baselines and suite validation."""

import errno
import json
import os
import tomllib
from multiprocessing import synchronize
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate.analyses.suite.baseline.count_comparison import compare_with_baseline
from quorate.analyses.suite.baseline.lock_file import read_baseline
from quorate.analyses.suite.config import read_suite
from quorate.analyses.suite.outcome import BaselineCounts
from quorate.data.errors import Exit

MODEL = '''\
from quorate import Int, Map, Model, Node, Param, action, invariant, require, violates


class Door(Model):
    """Guests come in one at a time."""

    room = Param(2, minimum=1, maximum=4, doc="how many fit")
    Guest = Node(3)
    inside = Map(Guest, Int(0, 2), init=0)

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
    monkeypatch.chdir(tmp_path)
    Path("door.py").write_text(MODEL)
    Path("quorate.toml").write_text(SUITE)
    return tmp_path


@pytest.fixture
def verify(quorate):
    """A function that runs `quorate test` in process and returns the exit code and JSON report."""

    def run(*arguments):
        result = quorate("test", "--workers", "1", "--format", "json", *arguments)
        return result.code, json.loads(result.out)

    return run


def edit(old, new):
    text = Path("door.py").read_text()
    assert text.count(old) == 1
    Path("door.py").write_text(text.replace(old, new))


@pytest.mark.slow
def test_suite_passes_when_verdicts_match_expectations(suite, verify):
    code, report = verify()
    assert code == report["exit_code"] == Exit.HOLDS
    assert [check["verdict"] for check in report["checks"]] == ["holds"] * 3 + ["violated", "proved"]
    # Subsets of three guests with at most 1, 2 and 3 members: 1 + 3, 1 + 3 + 3, and all 8.
    assert [check["states"]["distinct"] for check in report["checks"][:3]] == [4, 7, 8]


@pytest.mark.slow
def test_parallel_workers_give_same_results(suite, verify, quorate, monkeypatch):
    """Workers must not need semaphores, which are unavailable without a writable /dev/shm."""

    def refuse(*_, **__):
        raise OSError(errno.EROFS, os.strerror(errno.EROFS))

    monkeypatch.setattr(synchronize, "SemLock", refuse)
    monkeypatch.setattr(synchronize, "Lock", refuse)
    serial, parallel = verify()[1], json.loads(quorate("test", "--fresh", "--workers", "2", "--format", "json").out)
    for report in (serial, parallel):
        for check in report["checks"]:
            del check["seconds"]
    assert serial["checks"] == parallel["checks"]


@pytest.mark.slow
def test_unexpected_violation_sets_exit_code_and_saves_trace(suite, verify, quorate):
    edit("return sum(self.inside[g] for g in self.Guest) < self.room", "return True")
    code, report = verify()
    assert code == Exit.SAFETY
    failed = [check for check in report["checks"] if check["problems"]]
    # The check with room for all three guests still passes.
    assert [check["verdict"] for check in failed] == ["violated"] * 3
    assert all(check["trace"]["property"] == "not_crowded" for check in failed)
    assert quorate("test", "--workers", "1", "--out", "kept").code == Exit.SAFETY
    assert list(Path("kept").rglob("not_crowded.trace.json"))


@pytest.mark.slow
@pytest.mark.never_sampled
def test_violation_of_different_property_exits_with_violation_code(suite, verify):
    """Regression: this counted as a failed assumption, as if the bug were no longer caught."""
    assert 'property = "not_crowded"' in SUITE
    Path("quorate.toml").write_text(SUITE.replace('property = "not_crowded"', 'property = "door_shut"'))
    code, report = verify()
    assert code == Exit.SAFETY
    assert [check["exit_code"] for check in report["checks"] if check["problems"]] == [Exit.SAFETY]


@pytest.mark.parametrize("promise", ["gets_in", "gets_out", "gets_in(g2)"])
def test_expected_property_may_be_any_violated_one(promise, tmp_path, monkeypatch, verify):
    """Regression: only the first violated temporal property matched, and a per-node one needed its argument."""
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


@pytest.mark.slow
def test_misspelled_property_gets_suggestion(suite, verify):
    Path("quorate.toml").write_text(SUITE.replace('property = "not_crowded"', 'property = "not_crowdd"'))
    _, report = verify()
    (failed,) = [check for check in report["checks"] if check["problems"]]
    assert "did you mean not_crowded?" in failed["problems"][0]


@pytest.mark.slow
def test_missing_expected_violation_is_failed_assumption(suite, verify):
    edit("    def fits(self):\n        return True\n", "")
    code, report = verify()
    assert code == Exit.VACUOUS
    assert [check["verdict"] for check in report["checks"] if check["problems"]] == ["holds"]


@pytest.mark.slow
def test_mismatched_step_count_is_failed_assumption(suite, verify):
    Path("quorate.toml").write_text(SUITE.replace("steps = 2", "steps = 3"))
    assert verify()[0] == Exit.VACUOUS


@pytest.mark.slow
def test_load_error_is_reported_and_other_checks_run(suite, verify):
    Path("quorate.toml").write_text(SUITE.replace("door.py:Pushing", "door.py:Nothing"))
    code, report = verify()
    assert code == Exit.LOAD
    assert [bool(check["error"]) for check in report["checks"]] == [False, False, False, True, False]


# -- scenarios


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
def test_exit_codes_of_allow_and_forbid_scenarios(suite, quorate, said, code):
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "door.py:Door"\n{said}\n')
    assert quorate("test", "--workers", "1").code == code


def test_blocked_scenario_reports_failing_guard(suite, verify):
    Path("quorate.toml").write_text('[[check]]\nmodel = "door.py:Door"\nallow = "enter(g1), enter(g1)"\n')
    _, report = verify()
    assert "self.inside[g1] == 0" in report["checks"][0]["problems"][1]


# -- regression traces


@pytest.mark.slow
def test_saved_trace_fails_suite_while_it_reproduces(suite, verify, quorate):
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
    # The suite also passes when given by a path through another directory.
    assert verify("../" + Path.cwd().name + "/quorate.toml")[0] == 0
    Path("traces/crowded.json").write_text("{}")
    assert verify()[0] == Exit.USAGE


# -- baselines


@pytest.mark.slow
def test_fresh_baseline_matches_and_is_stable(suite, verify):
    assert verify("--update")[0] == 0
    written = Path("quorate.lock").read_text()
    assert len(tomllib.loads(written)["check"]) == 5
    code, report = verify()
    assert (code, report["stale"], report["new"]) == (0, [], [])
    verify("--update")
    assert Path("quorate.lock").read_text() == written


@pytest.mark.slow
def test_behavior_change_without_violation_is_described(suite, verify):
    verify("--update")
    # No guest can leave a full room, but every property still holds.
    edit("require(self.inside[g] == 1)", "require(self.inside[g] == 1 and self.fits())")
    code, report = verify()
    assert code == Exit.VACUOUS
    changes = {check["name"]: check["differences"] for check in report["checks"] if check["differences"]}
    assert "action leave no longer fires" in changes["door.py:Door -p room=1"]
    assert (
        "condition require: self.inside[g] == 1 and self.fits() is now never true" in changes["door.py:Door -p room=1"]
    )
    assert not any(check["problems"] for check in report["checks"])


@pytest.mark.slow
def test_removed_entries_are_stale_and_added_entries_are_new(suite, verify):
    verify("--update")
    Path("quorate.toml").write_text(SUITE.replace('"1..3"', '"2..4"'))
    code, report = verify()
    assert code == Exit.VACUOUS
    assert report["stale"] == ["door.py:Door -p room=1"]
    assert report["new"] == ["door.py:Door -p room=4"]
    # Entries that --only filters out are not stale.
    assert verify("--update")[0] == 0
    assert verify("--only", "*room=4")[0] == 0


@pytest.mark.slow
def test_skipped_check_keeps_its_baseline(suite, verify):
    Path("quorate.toml").write_text(SUITE.replace("steps = 2", 'steps = 2\nsize = "big"'))
    assert verify("--all", "--update")[1]["left_out"] == 0
    before = Path("quorate.lock").read_text()
    assert verify("--update")[1]["left_out"] == 1
    assert Path("quorate.lock").read_text() == before


@pytest.mark.slow
@pytest.mark.parametrize("text", ["version = 99", "version = 3\n[[check]]\nname = 3", "version ="])
def test_corrupt_baseline_is_rejected_with_hint(suite, verify, quorate, text):
    Path("quorate.lock").write_text(text)
    result = quorate("test", "--workers", "1")
    assert result.code == Exit.USAGE
    assert "--update" in result.err
    assert verify("--update")[0] == 0
    assert len(read_baseline(Path("quorate.lock")).records) == 5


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
    {"go": (9, 19)},
    {"safe": "holds"},
    {"branch: x > 1": "never true"},
)


@pytest.mark.parametrize(
    ("changed", "words"),
    [
        ({"levels": (1, 3, 8), "distinct": 12}, "3 more states at depth 3"),
        ({"levels": (1, 3), "distinct": 4}, "5 fewer states at depth 3"),
        ({"actions": {"go": (9, 0)}}, "action go no longer fires"),
        ({"actions": {}}, "action go was removed"),
        ({"actions": {"go": (9, 18)}}, "action go: 1 fewer step"),
        ({"terminal": 1, "coverage": {}}, "condition branch: x > 1 was removed or is no longer reported as never true"),
        (
            {"terminal": 1, "coverage": {"branch: x > 1": "never false"}},
            "condition branch: x > 1 changed from never true to never false",
        ),
        (
            {"terminal": 1, "coverage": {"branch: x > 1": "never true", "require: y": "never false"}},
            "condition require: y is now never false",
        ),
        ({"digest": "1" * 16}, "the reachable states changed, although their number at each depth did not"),
        ({"verdict": "violated", "property": "safe", "steps": 3}, "the verdict changed from holds to violated (safe)"),
        ({"properties": {"safe": "vacuous"}}, "property safe changed from holds to vacuous"),
        ({"properties": {}}, "property safe was removed"),
        ({"terminal": 1}, "1 more terminal state"),
    ],
)
def test_message_for_each_kind_of_baseline_difference(changed, words):
    assert words in compare_with_baseline(FACTS, BaselineCounts(**{**vars(FACTS), **changed}))


@pytest.mark.slow
def test_identical_baselines_have_no_differences(suite, verify):
    assert compare_with_baseline(FACTS, FACTS) == ()
    verify("--update")
    baseline = read_baseline(Path("quorate.lock")).records
    searches = [record.counts for record in baseline.values() if record.counts]
    assert len(searches) == 4
    assert all(compare_with_baseline(counts, counts) == () for counts in searches)


# -- output formats


@pytest.mark.slow
def test_junit_has_one_case_per_check_and_counts_failures(suite, quorate):
    edit("return sum(self.inside[g] for g in self.Guest) < self.room", "return True")
    result = quorate("test", "--workers", "1", "--format", "junit")
    root = ElementTree.fromstring(result.out)
    cases = root.findall("./testsuite/testcase")
    assert len(cases) == int(root.get("tests")) == 5
    assert len(root.findall(".//failure")) == int(root.get("failures")) > 0


@pytest.mark.slow
def test_github_annotates_each_failed_check(suite, quorate):
    Path("quorate.toml").write_text(SUITE.replace("steps = 2", "steps = 3"))
    lines = quorate("test", "--workers", "1", "--format", "github").out.splitlines()
    (error,) = [line for line in lines if line.startswith("::error ")]
    assert "steps is 2 (expected: 3)" in error


@pytest.mark.slow
def test_markdown_table_lists_failures_first(suite, quorate):
    Path("quorate.toml").write_text(SUITE.replace("steps = 2", "steps = 3"))
    lines = quorate("test", "--workers", "1", "--format", "markdown").out.splitlines()
    rows = [line for line in lines if "|" in line]
    assert rows[2].startswith("| ✗ |")
    assert len(rows) == 2 + 5
    assert len({row.count("|") for row in rows}) == 1


# -- suite configuration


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
def test_invalid_suite_is_usage_error(suite, quorate, text):
    Path("quorate.toml").write_text(text)
    result = quorate("test", "--workers", "1")
    assert result.code == Exit.USAGE
    assert result.err.startswith("error: ")


@pytest.mark.parametrize(
    "line",
    [
        'size = "Big"', 'verdict = "Holds"', 'engine = "bmc"', 'deadlock = "yes"', "properties = [1]", "distinct = -1",
        "distinct = 1.5", "max_time = true", "faults = { crash = 1.5 }", "parameters = { room = { from = 1 } }",
        # Keys that would have no effect:
        'verdict = "holds"\nsteps = 3', 'property = "not_crowded"', 'engine = "prove"\ndistinct = 3',
        'engine = "prove"\nmax_states = 3', 'allow = "enter"\ndistinct = 3', 'forbid = "enter"\nproperties = ["x"]',
    ],
)  # fmt: skip
def test_invalid_or_ineffective_value_is_rejected(suite, quorate, line):
    """Regression: a check with `size = "Big"` ran as a small one, and its counts were silently never compared."""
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
def test_toml_and_command_line_value_syntax_are_equivalent(tmp_path, key, values):
    parsed = []
    for value in values:
        path = tmp_path / "quorate.toml"
        path.write_text(f'[[check]]\nmodel = "raft"\n{key} = {value}\n')
        parsed.append(read_suite(path).checks)
    assert parsed.count(parsed[0]) == len(values)


@pytest.mark.parametrize(
    "text",
    [
        '[[tool.quorate.check]]\nmodel = "raft"\n',
        '[tool.quorate.check]\nmodel = "raft"\n',
        '[tool.quorate]\n\n[[check]]\nmodel = "raft"\n',
        '[tool.quorate]\ninclude = "other.toml"\n',
    ],
)
def test_supported_pyproject_layouts(tmp_path, text):
    (tmp_path / "other.toml").write_text('[[check]]\nmodel = "raft"\n')
    (tmp_path / "pyproject.toml").write_text(text)
    assert [entry.model for entry in read_suite(tmp_path / "pyproject.toml").checks] == ["raft"]


def test_missing_suite_error_shows_example(tmp_path, monkeypatch, quorate):
    monkeypatch.chdir(tmp_path)
    result = quorate("test")
    assert result.code == Exit.USAGE
    assert "[[check]]" in result.err


@pytest.mark.slow
def test_model_paths_are_relative_to_pyproject(suite, verify, monkeypatch):
    Path("quorate.toml").rename("rest.toml")
    Path("pyproject.toml").write_text('[tool.quorate]\ninclude = ["rest.toml"]\n')
    assert verify()[0] == 0
    elsewhere = suite / "elsewhere"
    elsewhere.mkdir()
    monkeypatch.chdir(elsewhere)
    assert verify("../pyproject.toml")[0] == 0


@pytest.mark.parametrize(("format", "start"), [("junit", "<?xml"), ("github", "::error")])
def test_error_uses_requested_format(suite, quorate, format, start):
    Path("quorate.toml").write_text("checks = 3")
    result = quorate("test", "--format", format)
    assert result.code == Exit.USAGE
    assert any(line.startswith(start) for line in result.out.splitlines()[: 1 if format == "junit" else None])
    assert "unknown key checks" in result.out


# Regression: checks with the same name shared one result, so a suite passed despite a violation. The suites below
# contain same-named checks with different expectations.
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
    """A working directory with several models named `counter.py`, for suites with same-named checks."""
    monkeypatch.chdir(tmp_path)
    Path("door.py").write_text(MODEL)
    for folder, most in ((".", 3), ("services/payments", 3), ("services/stock", 1)):
        Path(folder).mkdir(parents=True, exist_ok=True)
        Path(folder, "counter.py").write_text(COUNTER.format(most=most))
        Path(folder, "quorate.toml").write_text('[[check]]\nmodel = "counter.py"\n')
    Path("services/quorate.toml").write_text('include = ["payments/quorate.toml", "stock/quorate.toml"]\n')
    return tmp_path


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("text", "verdicts", "good", "workers"),
    [
        (QUICK + THOROUGH, ["inconclusive", "violated"], [True, True], "1"),
        (THOROUGH + QUICK, ["violated", "inconclusive"], [True, True], "2"),
        # With room for two, all subsets of three guests except the full set are reachable: 7 states, not 8.
        (SWEEP + POINT, ["holds"] * 3, [True, True, False], "1"),
        (THOROUGH + THOROUGH.replace("violated", "holds"), ["violated"] * 2, [True, False], "1"),
        ('include = ["services/quorate.toml"]\n', ["violated", "holds"], [False, True], "2"),
    ],
)
def test_same_named_checks_have_separate_results(alike, quorate, workers, text, verdicts, good):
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

    quorate("test", "--workers", workers, "--update")
    baseline = read_baseline(Path("quorate.lock")).records
    recorded = {name: record.counts.verdict for name, record in baseline.items()}
    assert recorded == (dict(zip(names, verdicts, strict=True)) if all(good) else {})
    rerun = json.loads(quorate("test", "--workers", "1", "--format", "json").out)
    assert [check["differences"] for check in rerun["checks"]] == [[]] * len(names)
    assert not rerun["stale"]


def test_uniquely_named_check_keeps_its_name(alike, quorate):
    """Baselines are keyed by check name, so an unrelated suite in the directory must not change the names."""
    Path("quorate.toml").write_text(f'include = ["services/stock/quorate.toml"]\n{SWEEP}')
    report = json.loads(quorate("test", "--workers", "1", "--format", "json").out)
    assert [check["name"] for check in report["checks"]] == [
        "counter.py", "door.py:Door -p room=1", "door.py:Door -p room=2",
    ]  # fmt: skip
