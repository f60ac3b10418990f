"""The pytest plugin: assertions on check results, suite entries as test items, and xdist."""

import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

MODEL = '''\
from quorate import Bound, Int, Model, Param, action, invariant, require, within


class Counter(Model):
    limit = Param(3, minimum=1, maximum=9)
    x = Int(0, 9, init=0)

    @action()
    def count(self):
        require(self.x < self.limit)
        self.x += 1

    @invariant
    def small(self):
        """Never five."""
        return self.x != 5


class Bounded(Counter):
    most = Bound(2)

    def count(self):
        within(self.x < self.most)
        self.x += 1
'''
TESTS = """\
from counting import Counter
from quorate import check


def test_good():
    assert check(Counter)


def test_one_line():
    assert check(Counter(limit=9))


def test_whole():
    check(Counter(limit=9)).assert_holds()
"""
SUITE = """\
[[check]]
model = "counting.py:Counter"
parameters = { limit = "2..4" }

[[check]]
model = "counting.py:Counter"
parameters = { limit = 8 }
verdict = "violated"

[[check]]
model = "counting.py:Counter"
parameters = { limit = 9 }

[[check]]
model = "counting.py:Counter"
size = "big"
"""


@pytest.fixture
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("counting.py").write_text(MODEL)
    Path("test_counting.py").write_text(TESTS)
    Path("quorate.toml").write_text(SUITE)
    return tmp_path


@pytest.fixture
def run(project):
    """A function that runs pytest in a subprocess and returns the exit code, test outcomes and stdout."""

    def run(*arguments):
        command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "--junit-xml", "report.xml", *arguments]
        done = subprocess.run([*command, "--rootdir", "."], capture_output=True, text=True, check=False)
        cases = ElementTree.parse("report.xml").getroot().iter("testcase")
        ends = {case.get("name"): {child.tag for child in case} & {"failure", "error", "skipped"} for case in cases}
        return done.returncode, {name: "".join(tags) or "passed" for name, tags in ends.items()}, done.stdout

    return run


@pytest.mark.slow
def test_tests_and_suite_run_under_xdist_with_readable_failures(run):
    code, outcomes, out = run("test_counting.py", "quorate.toml", "-n", "2")
    assert code == 1
    failed = {name for name, outcome in outcomes.items() if outcome == "failure"}
    assert failed == {"test_one_line", "test_whole", "counting.py:Counter -p limit=9"}
    assert [name for name, outcome in outcomes.items() if outcome == "skipped"] == ["counting.py:Counter"]
    assert list(outcomes.values()).count("passed") == 5
    assert "assert <Counter: ✗ small fails after 5 steps>" in out
    assert "count()  x = 5" in out
    assert "reproduce: quorate check counting.py:Counter -p limit=9" in out
    # The failure shows the full report and no traceback frames inside Quorate.
    assert "Never five." in out
    assert "verdict.py" not in out


@pytest.mark.slow
def test_big_checks_run_on_request_and_are_marked(run):
    _, outcomes, _ = run("quorate.toml", "--quorate-big", "-m", "quorate_big")
    assert outcomes == {"counting.py:Counter": "passed"}


@pytest.mark.slow
def test_baseline_difference_fails_test(run, quorate):
    assert quorate("test", "--workers", "1", "--update", "--only", "*limit=2").code == 0
    text = Path("counting.py").read_text()
    Path("counting.py").write_text(text.replace("self.x < self.limit", "self.x < self.limit - 1"))
    _, outcomes, out = run("quorate.toml")
    assert outcomes["counting.py:Counter -p limit=2"] == "failure"
    assert "1 fewer state at depth 3" in out


@pytest.mark.slow
def test_invalid_suite_is_collection_error(run):
    Path("quorate.toml").write_text("[[check]]\n")
    code, _, out = run("quorate.toml")
    assert code == 2
    assert "the model key is missing" in out
    assert "Traceback" not in out


REAL_CODE = """\
import asyncio

import pytest
from counting import Counter
from quorate import Adapter, action, covers, pause, schedules, step


class Two(Counter):
    @action()
    def reset(self):
        self.x = 0


class Code(Adapter):
    model = Two

    def __init__(self):
        self.x = 0

    def count(self):
        assert self.x < 3
        self.x += 1

    def reset(self):
        self.x = 0

    def state(self):
        return {"x": self.x}


test_code = covers(Code)


@pytest.fixture
async def inbox():
    await pause("connecting")
    yield asyncio.Queue()
    assert ended.append("inbox") is None


@pytest.fixture
def shop(inbox, tmp_path):
    return inbox, tmp_path


@pytest.fixture
def ends():
    yield
    assert ended == ["inbox"] * 3


ended = []


@schedules(Code, runs=3)
async def test_counting(ends, shop, inbox):
    # made by each run, on its loop
    assert shop[0] is inbox and inbox.empty()
    asyncio.get_running_loop().call_later(1, inbox.put_nowait, "count")
    step(await inbox.get(), {"x": 1})
"""


@pytest.mark.slow
def test_conformance_tests_are_ordinary_pytest_items(run):
    """They can be selected by name, run under xdist, and list uncovered actions in the report."""
    Path("test_real.py").write_text(REAL_CODE)
    code, outcomes, out = run("test_real.py", "-n", "2")
    assert (code, {*outcomes.values()}) == (0, {"passed"}), out
    assert {"test_counting", "test_code[reset() after count()]", "test_code[count() forbidden after count()]"} <= {
        *outcomes
    }
    assert "test_real.py::test_counting: reset" in out
    _, selected, _ = run("test_real.py", "-k", "forbidden and after")
    assert [*selected] == ["test_code[count() forbidden after count()]"]


@pytest.mark.slow
@pytest.mark.never_sampled
def test_lost_claims_fail_tests(run, quorate):
    search = '[[check]]\nname = "search"\nmodel = "counting.py:Counter"\n'
    Path("quorate.toml").write_text(search + '[[check]]\nmodel = "counting.py:Counter"\nallow = "count"')
    assert quorate("test", "--workers", "1", "--update").code == 0
    Path("quorate.toml").write_text(search)
    Path("counting.py").write_text(MODEL.replace("!= 5", "!= 6"))
    _, outcomes, _ = run("quorate.toml")
    assert outcomes == {"search": "failure", "baseline": "failure"}
