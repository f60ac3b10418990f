"""A trace whose argument no longer exists is undecided. Regression: it was said to no longer reproduce, with exit 0."""

from pathlib import Path

import pytest

from quorate import run_suite
from quorate.data.errors import Exit

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

SOURCE = """
from enum import Enum
from quorate import *

class Counter(Model):
    class Color(Enum):
        RED = 1

    Worker = Node(1)
    Ping = Message(size=Int(0, 1))
    network = Network(Ping, capacity=2, loss=True)
    x = Int(0, 3, init=0)

    @action(kind={"add"}, color=Color, w=Worker, n=Int(2, 2), k=(5, 7))
    def start(self, kind, color, w, n, k):
        require(self.x == 0 and k != 7)
        self.x = 1
        self.network.send(self.Ping(1))

    @receive(Ping)
    def on_ping(self, m):
        self.x = 2

    @invariant
    def small(self):
        return self.x < 2
"""
LOSS = ("return self.x < 2", "return self.x != 1 or len(self.network) > 0")


@pytest.fixture
def replay(quorate, tmp_path, monkeypatch):
    """A function that returns the exit codes of `show` and of a suite for a trace from before an edit."""
    monkeypatch.chdir(tmp_path)

    def run(source, old, new):
        Path("counter.py").write_text(source)
        assert quorate("check", "counter.py", "--no-z3", "--out", "traces").code == Exit.SAFETY
        assert old in source
        Path("counter.py").write_text(source.replace(old, new))
        Path("quorate.toml").write_text('[[check]]\nmodel = "counter.py"\n')
        [replayed] = (item for item in run_suite(workers=1).outcomes if item.check.model.endswith(".json"))
        return quorate("show", "traces/small.trace.json", "--model", "counter.py").code, replayed.exit_code

    return run


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ('"add"', '"addition"'),
        ("RED", "CRIMSON"),
        ("Worker", "Server"),
        ("Ping", "Probe"),
        ("size=", "length="),
        ("Int(2, 2)", "Int(1, 1)"),
        ("(5, 7)", "(4, 7)"),
    ],
)
def test_a_missing_value_is_undecided(replay, old, new):
    assert replay(SOURCE, old, new) == (Exit.INCONCLUSIVE, Exit.INCONCLUSIVE)


def test_the_loss_of_a_renamed_message_is_undecided(replay):
    assert replay(SOURCE.replace(*LOSS), "Ping", "Probe") == (Exit.INCONCLUSIVE, Exit.INCONCLUSIVE)


@pytest.mark.parametrize("source", [SOURCE, SOURCE.replace(*LOSS)], ids=["receipt", "loss"])
@pytest.mark.parametrize(("old", "new"), [("self.Ping(1)", "self.Ping(0)"), ("k != 7", "k == 7")])
def test_an_unsent_message_and_a_false_guard_block_the_trace(replay, source, old, new):
    assert replay(source, old, new) == (Exit.HOLDS, Exit.HOLDS)
