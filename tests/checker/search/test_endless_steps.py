"""A time limit or an interrupt ends interpreted code that never returns, and the verdict names that code."""

import sys

import pytest

from quorate import check, simulate
from quorate.analyses.show.state_graph import state_graph
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

MODEL = """\
from itertools import product
from quorate import *

def paths(n):
    return 1 if n < 2 else paths(n - 1) + paths(n - 2)

class M(Model):
    x = Int(0, 3, init=0)

    @action
    def step(self):
        self.x = 1

    @invariant
    def small(self):
        return self.x < 3

    @{decorator}
    def endless(self):
        def run():
            {code}
        {ending}
"""
RECURSION = "return paths(99)"


@pytest.fixture
def model(tmp_path, monkeypatch):
    monkeypatch.setattr("quorate.search.limits.STEP_GRACE_SECONDS", 0)

    def load(code, decorator="action"):
        ending = "run()" if decorator in ("action", "init") else "return bool(run())"
        (tmp_path / "m.py").write_text(MODEL.format(code=code, decorator=decorator, ending=ending))
        return find_model(str(tmp_path / "m.py"))()

    return load


def interrupt_inside():
    """Return a stop signal that is set from the moment at which it is polled inside the endless code."""
    seen = []

    def interrupted():
        frame = sys._getframe()
        while frame is not None and not seen:
            seen.extend([True] if frame.f_code.co_name == "endless" else [])
            frame = frame.f_back
        return bool(seen)

    return interrupted


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("code", "decorator"),
    [
        *((RECURSION, decorator) for decorator in ("action", "init", "invariant", "constraint", "eventually")),
        ("for _ in iter(lambda: self.x, 3): pass", "action"),
        ("for _ in range(2**70): pass", "action"),
        ("return sum(range(2**62))", "action"),
        ("return max(product(range(99), repeat=9))", "action"),
        ("return (99,) in product(range(99), repeat=9)", "action"),
        ("return {(99,)}.isdisjoint(product(range(99), repeat=9))", "action"),
        ("return None in iter(int, 1)", "action"),
        ("return set(iter(int, 1))", "action"),
        ("return frozenset(range(2**62))", "action"),
    ],
)
def test_an_interrupt_ends_the_code(model, code, decorator):
    verdict = check(model(code, decorator), interrupted=interrupt_inside()).verdict
    assert verdict.cause == "interrupted"
    assert "endless (m.py:" in verdict.reason


@pytest.mark.slow
@pytest.mark.parametrize("decorator", ["action", "init", "invariant"])
def test_an_interrupt_ends_a_simulation(model, decorator):
    verdict = simulate(model(RECURSION, decorator), walks=1, interrupted=interrupt_inside()).verdict
    assert verdict.cause == "interrupted"
    assert "endless (m.py:5)" in verdict.reason


def test_an_interrupt_ends_the_state_graph(model):
    with pytest.raises(KeyboardInterrupt):
        state_graph(model(RECURSION), interrupted=interrupt_inside())


@pytest.mark.slow
@pytest.mark.parametrize("command", ["check", "simulate"])
def test_the_time_limit_ends_a_command(model, quorate, tmp_path, command):
    """The suggested commands must not run the step again."""
    model(RECURSION)
    assert quorate(command, str(tmp_path / "m.py"), "--max-time", "0.2").code == Exit.INCONCLUSIVE


UNEXPLORED = """\
from quorate import *

def paths(n):
    return 1 if n < 2 else paths(n - 1) + paths(n - 2)

class M(Model):
    Ping = Message()
    net = Network(Ping)
    x = Int(0, 3, init=0)

    @action
    def start(self):
        require(self.x == 0)
        self.net.send(self.Ping())
        self.x = 1

    @action
    def fail(self):
        require(self.x == 1)
        self.x = 2 * paths(1 if self.Ping() in self.net else 99)

    @action
    def after(self):
        require(self.x == 2)
        paths(99)

    @invariant
    def small(self):
        return paths(99 if self.x == 3 else 1) + self.x != 3
"""


@pytest.mark.slow
@pytest.mark.parametrize("command", [["check"], ["check", "--report", "m.html"], ["simulate", "--walks", "1"]])
def test_an_endless_step_outside_the_search_keeps_the_verdict(quorate, tmp_path, monkeypatch, command):
    """The drawings run `after`, the search for read messages runs `fail` without them, and the explanation sets x."""
    monkeypatch.setattr("quorate.host.step_polling.OPTIONAL_POLLS", 10)
    monkeypatch.chdir(tmp_path)
    (tmp_path / "m.py").write_text(UNEXPLORED)
    assert quorate(command[0], "m.py", *command[1:]).code == Exit.SAFETY
    assert {path.suffix for path in tmp_path.glob("quorate-out/m/small.*")} == {".json", ".svg"}
