"""A baseline loses no claim when an edit decides whether a crash can interrupt a step."""

import subprocess
from pathlib import Path

import pytest

from quorate.data.errors import Exit

pytestmark = pytest.mark.slow

MODEL = """
from quorate import *

class Store(Model):
    N = Node(2)
    Ack = Message(src=N)
    network = Network(Ack)
    saved = Map(N, Bool(), init=False, durable=True)
    told = Map(N, Bool(), init=False, durable=True)
    seen = Set(N, init=set())

    @action(n=N)
    def store(self, n):
        self.saved[n] = True
        assert self.saved[n]
        {}

    @invariant
    def acked_is_saved(self):
        return all(self.saved[m.src] for m in self.network)
"""
SEND, TELL, SEE = "self.network.send(self.Ack(n))", "self.told[n] = True", "self.seen.add(n)"


def write_model(*statements):
    Path("store.py").write_text(MODEL.format("\n        ".join(statements)))


@pytest.mark.parametrize(("statements", "is_named"), [((SEND, TELL, SEE), True), ((SEE, TELL, SEND), False)])
def test_step_that_is_no_longer_interrupted_loses_no_claim(statements, is_named, quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("quorate.toml").write_text('[[check]]\nmodel = "store.py"\nfaults = { crash = 1 }\n')
    write_model(SEE, SEND, TELL)
    assert quorate("test", "--update", "--workers", 1).code == Exit.HOLDS
    author = ("-c", "user.name=Test", "-c", "user.email=test@example.com")
    for command in (("init", "-q"), ("add", "."), (*author, "commit", "-q", "-m", "Start")):
        subprocess.run(["git", *command], check=True)
    write_model(*statements)
    outcome = quorate("test", "--update-behavior", "--workers", 1)
    assert outcome.code == Exit.HOLDS
    assert ("no crash interrupts store" in " ".join(outcome.out.split())) == is_named
