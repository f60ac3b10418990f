"""`check --watch` reruns after each edit to the model or its imports, until Ctrl-C."""

import signal
from pathlib import Path

import pytest

from quorate.data.errors import Exit

MODEL = """
from quorate import Int, Model, action, invariant, require
from limits import MOST

class Counter(Model):
    x = Int(0, 4, init=0)

    @action()
    def count(self):
        require(self.x < 3)
        self.x += 1

    @invariant
    def small(m):
        return m.x <= MOST
"""


@pytest.fixture
def answer(start):
    """A function that returns the next report of a running `check --watch`, up to its "Watching" line."""
    Path("limits.py").write_text("MOST = 3")
    Path("counter.py").write_text(MODEL)
    process = start("check", "counter.py", "--watch")

    def following():
        lines = iter(process.stdout.readline, "")
        return "".join(iter(lambda: next(lines), "Watching counter.py. Press Ctrl-C to stop.\n"))

    yield following
    process.send_signal(signal.SIGINT)
    assert process.wait() == Exit.SAFETY
    assert "Traceback" not in process.stderr.read()


@pytest.mark.slow
def test_watch_reruns_after_each_edit(answer):
    assert "✓ small holds" in answer()
    # Edit a file that the model imports.
    Path("limits.py").write_text("MOST = 2")
    assert "x <= MOST  is false" in answer()
    # Imported files stay watched while the model is half written and fails to load.
    Path("counter.py").write_text(MODEL[:-20])
    answer()
    Path("limits.py").write_text("MOST = 1")
    answer()
    Path("counter.py").write_text(MODEL.replace("<= MOST", "< MOST"))
    assert "x < MOST  is false" in answer()


def test_watch_rejects_json_format(quorate, models):
    assert quorate("check", f"{models}:Counter", "--watch", "--format", "json").code == Exit.USAGE
