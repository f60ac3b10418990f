"""Each command runs a model with code that does not compile, or refuses it with the line to rewrite."""

import json
from pathlib import Path

import pytest

from quorate.data.errors import Exit

LOCK = """\
from dataclasses import dataclass
from typing import Annotated

from quorate import Int, Map, Model, Node, Option, Param, action, invariant, require


@dataclass
class Peer:
    holds: bool = False
    tries: Annotated[int, Int(0, 2)] = 0

    def enter(self):
        self.holds = True


class Lock(Model):
    is_fixed = Param(True)
    Client = Node(2)
    peers = Map(Client, Peer, init=Peer())
    owner = Option(Client, init=None)

    @action(c=Client)
    def acquire(self, c):
        require(self.owner is None or not self.is_fixed)
        me = self.peers[c]
        while me.tries < 2:
            me.tries += 1
        me.enter()
        self.owner = c

    @action(c=Client)
    def release(self, c):
        me = self.peers[c]
        require(me.holds)
        me.holds = False
        self.owner = None

    @invariant
    def is_exclusive(self):
        return sum(peer.holds for peer in self.peers.values()) <= 1
"""
COMPILED = LOCK.replace("while me.tries < 2:", "if me.tries < 2:").replace("tries += 1", "tries = 2")
NOTE = "acquire runs in CPython because of line 26"
SUITE = '[[check]]\nmodel = "lock.py"\n'


def unwrapped(text):
    return " ".join(text.split())


@pytest.fixture(autouse=True)
def lock(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("lock.py").write_text(LOCK)


def test_a_quick_check_names_the_line_only_in_json(quorate):
    run = quorate("check", "lock.py")
    assert "CPython" not in run.out + run.err
    assert NOTE in quorate("check", "lock.py", "--format", "json").out


@pytest.mark.usefixtures("slow_python")
@pytest.mark.parametrize(("value", "code"), [("true", Exit.HOLDS), ("false", Exit.SAFETY)])
def test_a_slow_check_names_the_line(quorate, value, code):
    run = quorate("check", "lock.py", "-p", f"is_fixed={value}")
    assert run.code == code
    assert NOTE in unwrapped(run.out)


@pytest.mark.slow
@pytest.mark.usefixtures("slow_python")
@pytest.mark.parametrize(
    "words", [["--format", "json"], ["--format", "junit"], ["--format", "github"], ["--quiet"], ["-p", "Client=1,2"]]
)
def test_every_report_keeps_the_note(quorate, words):
    assert NOTE in unwrapped(quorate("check", "lock.py", *words).out)


@pytest.mark.slow
@pytest.mark.usefixtures("slow_python")
def test_the_html_report_keeps_the_note(quorate):
    quorate("check", "lock.py", "--report", "report.html")
    assert NOTE in Path("report.html").read_text()


@pytest.mark.slow
@pytest.mark.parametrize(
    "words", [["prove"], ["check", "--reduce"], ["check", "--audit"], ["check", "--store", "search"]]
)
def test_a_command_that_needs_the_ir_refuses_with_the_line(quorate, words):
    run = quorate(*words, "lock.py")
    assert run.code == Exit.LOAD
    assert "lock.py:26" in run.err


@pytest.mark.slow
def test_show_and_diff_see_the_behavior_of_the_compiled_twin(quorate):
    Path("compiled.py").write_text(COMPILED)
    assert quorate("diff", "lock.py", "compiled.py").code == Exit.HOLDS
    interpreted, compiled = (quorate("show", name, "--format", "json") for name in ("lock.py", "compiled.py"))
    assert json.loads(interpreted.out)["nodes"] == json.loads(compiled.out)["nodes"]


@pytest.mark.slow
def test_mutate_edits_references_and_the_methods_of_a_dataclass(quorate):
    report = quorate("mutate", "lock.py", "--workers", "1", "--format", "json")
    mutated = {mutant["line"] for mutant in json.loads(report.out)["mutants"] if "skipped" in mutant["operator"]}
    assert {LOCK.splitlines()[line - 1].strip() for line in mutated} >= {"self.holds = True", "me.holds = False"}


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.usefixtures("slow_python")
def test_a_suite_keeps_the_note_and_is_undecided_without_its_proof(quorate):
    Path("quorate.toml").write_text(SUITE)
    assert quorate("test", "--update").code == Exit.HOLDS
    # The second run could reuse the results of the first.
    assert NOTE in unwrapped(quorate("test").out)

    Path("lock.py").write_text(COMPILED)
    Path("quorate.toml").write_text(f'{SUITE}\n{SUITE}engine = "prove"\n')
    assert quorate("test", "--update").code == Exit.HOLDS
    Path("lock.py").write_text(LOCK)
    run = quorate("test")
    assert run.code == Exit.INCONCLUSIVE
    assert "lock.py:26: while does not compile" in unwrapped(run.out)


@pytest.mark.slow
def test_a_suite_refuses_a_shared_object_in_every_run(quorate):
    shared = COMPILED.replace("    owner = ", "    last = Option(Peer, init=None)\n    owner = ", 1).replace(
        "self.owner = c", "self.owner = c\n        self.last = self.peers[c]"
    )
    Path("quorate.toml").write_text(SUITE)
    Path("lock.py").write_text(shared)
    for _ in range(2):
        assert "one object in self.last and self.peers[...]" in unwrapped(quorate("test", "--update").out)


@pytest.mark.slow
def test_the_trace_of_an_endless_loop_replays(quorate):
    Path("lock.py").write_text(LOCK.replace("me.tries += 1", "me.holds = False"))
    assert quorate("check", "lock.py").code == Exit.MODEL_FAULT
    [trace] = Path("quorate-out").rglob("*.trace.json")
    # The edit makes the replay import the file again, as a new process would.
    Path("lock.py").write_text(Path("lock.py").read_text() + "# Edited.\n")
    assert quorate("show", trace, "--model", "lock.py").code == Exit.MODEL_FAULT


@pytest.mark.slow
@pytest.mark.parametrize(("value", "code"), [("true", Exit.INCONCLUSIVE), ("false", Exit.SAFETY)])
def test_simulate_walks_like_the_compiled_twin(quorate, value, code):
    Path("compiled.py").write_text(COMPILED)
    words = ["-p", f"is_fixed={value}", "--seed", "1", "--walks", "40", "--depth", "9", "--format", "json"]
    interpreted, compiled = (quorate("simulate", name, *words) for name in ("lock.py", "compiled.py"))
    assert interpreted.code == compiled.code == code
    assert NOTE in interpreted.out
    if code == Exit.INCONCLUSIVE:
        assert json.loads(interpreted.out)["states"] == json.loads(compiled.out)["states"]
