"""Checks in a project's own pytest suite: results that are asserted, the items of a suite, xdist."""

import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

MODEL = '''\
from quorate import Bound, Int, Model, Param, action, invariant, require, within


class Counter(Model):
    limit = Param(3, minimum=1, maximum=9)
    x = Int(0, limit, init=0)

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
    """A folder with a model, tests and a suite."""
    monkeypatch.chdir(tmp_path)
    Path("counting.py").write_text(MODEL)
    Path("test_counting.py").write_text(TESTS)
    Path("quorate.toml").write_text(SUITE)
    return tmp_path


@pytest.fixture
def run(project):
    """Pytest in a process of its own: its exit code, how each test ended, and what it printed."""

    def run(*arguments):
        command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "--junit-xml", "report.xml", *arguments]
        done = subprocess.run([*command, "--rootdir", "."], capture_output=True, text=True, check=False)
        cases = ElementTree.parse("report.xml").getroot().iter("testcase")
        ends = {case.get("name"): {child.tag for child in case} & {"failure", "error", "skipped"} for case in cases}
        return done.returncode, {name: "".join(tags) or "passed" for name, tags in ends.items()}, done.stdout

    return run


@pytest.mark.slow
def test_tests_and_a_suite_run_in_several_processes_and_their_failures_can_be_read(run):
    code, ends, out = run("test_counting.py", "quorate.toml", "-n", "2")
    assert code == 1
    failed = {name for name, end in ends.items() if end == "failure"}
    assert failed == {"test_one_line", "test_whole", "counting.py:Counter -p limit=9"}
    assert [name for name, end in ends.items() if end == "skipped"] == ["counting.py:Counter"]
    assert list(ends.values()).count("passed") == 5
    assert "assert <Counter: ✗ small fails after 5 steps>" in out
    assert "count()  x = 5" in out
    assert "again: quorate check counting.py:Counter -p limit=9" in out
    # the whole text, and no way through Quorate
    assert "Never five." in out
    assert "verdict.py" not in out


def test_big_checks_run_on_request_and_are_marked(run):
    _, ends, _ = run("quorate.toml", "--quorate-big", "-m", "quorate_big")
    assert ends == {"counting.py:Counter": "passed"}


@pytest.mark.slow
def test_the_baseline_is_compared(run, quorate):
    assert quorate("test", "--workers", "1", "--update").code != 0
    text = Path("counting.py").read_text()
    Path("counting.py").write_text(text.replace("self.x < self.limit", "self.x < self.limit - 1"))
    _, ends, out = run("quorate.toml")
    assert ends["counting.py:Counter -p limit=2"] == "failure"
    assert "1 fewer state at depth 3" in out


@pytest.mark.slow
def test_a_suite_with_a_mistake_is_an_error_of_collection(run):
    Path("quorate.toml").write_text("[[check]]\n")
    code, _, out = run("quorate.toml")
    assert code == 2
    assert "it names no model" in out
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
def test_tests_of_real_code_are_tests_like_others(run):
    """They have names to choose by, they run on several processes, and what they leave open is in the report."""
    Path("test_real.py").write_text(REAL_CODE)
    code, ends, out = run("test_real.py", "-n", "2")
    assert (code, {*ends.values()}) == (0, {"passed"}), out
    assert {"test_counting", "test_code[reset() after count()]", "test_code[count() forbidden after count()]"} <= {
        *ends
    }
    assert "test_real.py::test_counting: reset" in out
    _, chosen, _ = run("test_real.py", "-k", "forbidden and after")
    assert [*chosen] == ["test_code[count() forbidden after count()]"]
