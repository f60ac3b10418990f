"""`prove` does not pass if something that it leaves unproved fails.

Release 1.6.0 exited with 0 after it had printed a lasso, never searched the other skipped properties, and assumed that
no step fails after a search of 200,000 states. Each expected verdict follows from the text of its model.
"""

import json
import re
from pathlib import Path

import pytest

from quorate import prove
from quorate.analyses.prove import failure_search
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

BATCHED = """\
from quorate import *


class Counter(Model):
    n = Int(0, 4, init=0)

    @action
    def add(self):
        require(self.n < 4)
        self.n += 1


class Batched(Model):
    total = Int(0, 4, init=0)

    @action
    def add_batch(self):
        require(self.total < 3)
        self.total += 2

    @invariant
    def is_even(self):
        return self.total % 2 == 0

    def is_empty(self):
        return self.total == 0

    def is_full(self):
        return self.total == 4

    def is_odd(self):
        return self.total % 2 == 1

    def as_counter(self):
        return {"n": self.total}

    def as_halves(self):
        return {"n": self.total // 2}

"""
SEQUENCER = """\
from quorate import *


class Sequencer(Model):
    top = Param(64, minimum=1, maximum=64)
    Client = Node(3)
    sent = Map(Client, Int(0, top), init=0)
    acked = Map(Client, Int(0, top), init=0)

    @action(c=Client)
    def send(self, c):
        require(self.sent[c] < self.top)
        self.sent[c] += 1
        assert self.sent[c] - self.acked[c] < 40

    @action(c=Client)
    def ack(self, c):
        require(self.acked[c] < self.sent[c])
        self.acked[c] += 1

    @invariant
    def acks_only_what_was_sent(self):
        return all(self.acked[c] <= self.sent[c] for c in self.Client)
"""
WINDOW = """\
from quorate import *


class Window(Model):
    top = Param(64, minimum=1, maximum=64)
    Data = Message(number=Int(0, top))
    Ack = Message(number=Int(0, top))
    network = Network(Data, Ack)
    sent = Int(0, top, init=0)
    acked = Int(0, top, init=0)

    @action()
    def send(self):
        require(self.sent < self.top)
        self.sent += 1
        assert self.sent - self.acked < 40
        self.network.send(self.Data(self.sent))

    @receive(Data)
    def on_data(self, m):
        self.network.send(self.Ack(m.number))

    @receive(Ack)
    def on_ack(self, m):
        require(self.acked < m.number <= self.sent)
        self.acked = m.number

    @invariant
    def acks_only_what_was_sent(self):
        return self.acked <= self.sent
"""
LATE_OVERFLOW = """\
from quorate import *


class Clock(Model):
    N = Node(2)
    Ping = Message(dst=N, value=Int(0, 7))
    network = Network(Ping)
    clock = Int(0, 12, init=0)
    seen = Option({kind}, init={empty})

    @action(n=N, value=Int(0, 7))
    def ping(self, n, value):
        self.network.send(self.Ping(n, value))

    @receive(Ping)
    def on_ping(self, m):
        pass

    @action
    def tick(self):
        require(self.clock < 12 and self.seen is not None)
        self.clock += 1
        self.seen.{add}(self.clock)

    @invariant
    def starts_empty(self):
        return self.clock > 0 or not self.seen
"""
STORE = """\
from quorate import *


class Store(Model):
    Client = Node(1)
    Value = Int(0, 1)
    primary = Var(Value, init=0)
    backup = Var(Value, init=0)
    atomic = linearizable(Client, Var(Value, init=0))

    @process(c=Client)
    def run(self, c):
        yield "write"
        self.invoke_write(c, 1)
        self.primary = 1
        self.return_write(c)
        yield "read"
        self.invoke_read(c)
        self.return_read(c, self.backup)

    @invariant
    def backup_lags(self):
        return self.backup <= self.primary
"""
LOSSY = """\
from quorate import *


class Lossy(Model):
    n = Param(2)
    N = Node(n)
    M = Message(dst=N)
    net = Network(M, loss=True)
    sent = Map(N, Bool(), init=False)
    got = Map(N, Bool(), init=False)

    @action(p=N)
    def go(self, p):
        self.sent[p] = True
        self.net.send(self.M(dst=p))

    @receive(M)
    def on_message(self, m):
        self.got[m.dst] = True

    @invariant
    def in_flight(self):
        return all(self.sent[p] == (self.M(dst=p) in self.net) for p in self.N)

    @invariant
    def causal(self):
        return all(self.sent[p] for p in self.N if self.got[p])
"""


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("declaration", "code"),
    [
        ("eventually(is_full)", Exit.LIVENESS),
        ("leads_to(is_empty, is_full)", Exit.LIVENESS),
        ("until(is_empty, is_full)", Exit.LIVENESS),
        ("recoverable(is_empty)", Exit.LIVENESS),
        ("refines(Counter, as_counter)", Exit.LIVENESS),
        ("reachable(is_odd)", Exit.VACUOUS),
    ],
)
def test_a_skipped_property_that_fails_is_the_verdict(quorate, declaration, code):
    Path("batched.py").write_text(f"{BATCHED}    other = {declaration}\n")
    Path("quorate.toml").write_text('[[check]]\nmodel = "batched.py:Batched"\nengine = "prove"\n')
    for options in ([], ["-q"], ["--format", "json"], ["--find-lemmas"]):
        assert quorate("prove", "batched.py:Batched", *options).code == code
    assert quorate("test", "--workers", 1).code == code
    assert prove(find_model("batched.py:Batched"), generalize=False).exit_code == code
    assert quorate("prove", "batched.py:Batched", "--only", "is_even").code == Exit.HOLDS


def test_a_stale_read_violates_linearizability():
    """A read of the backup can miss a write that has returned."""
    Path("store.py").write_text(STORE)
    result = prove(find_model("store.py"))
    assert (result.exit_code, result.verdict.trace.property) == (Exit.SAFETY, "atomic")


def test_the_headline_counts_the_skipped_properties(quorate):
    Path("batched.py").write_text(f"{BATCHED}    a = refines(Counter, as_halves)\n    b = reachable(is_full)\n")
    outcome = quorate("prove", "batched.py:Batched", "-q")
    assert outcome.code == Exit.HOLDS
    assert "2 properties skipped" in " ".join(outcome.out.split())


def test_an_assertion_that_fails_late_is_a_violation(quorate):
    """One client sends 40 messages without an acknowledgment."""
    Path("sequencer.py").write_text(SEQUENCER)
    result = prove(find_model("sequencer.py"))
    assert result.exit_code == Exit.ASSERTION
    assert len(result.verdict.trace) == 40


def dividing(source):
    """Replace the assertion with a division by zero in the same steps, which a proof may assume not to happen."""
    return re.sub(r"assert (.*) < 40", r"require(1 // (40 - (\1)) >= 0)", source)


@pytest.mark.parametrize(("max_states", "code"), [(100, Exit.INCONCLUSIVE), (1_000_000, Exit.HOLDS)])
def test_an_assumption_that_no_step_fails_needs_a_finished_search(quorate, monkeypatch, max_states, code):
    """With top=3 there are 10**3 states, in which no step fails. One fails only from top=40 on."""
    monkeypatch.setattr(failure_search, "MAX_CONFIRMING_STATES", max_states)
    Path("sequencer.py").write_text(dividing(SEQUENCER).replace("Param(64,", "Param(3,"))
    Path("quorate.toml").write_text('[[check]]\nmodel = "sequencer.py"\nengine = "prove"\n')
    report = json.loads(quorate("prove", "sequencer.py", "--format", "json").out)
    assert (report["exit_code"], [failure["kind"] for failure in report["possible_failures"]]) == (code, ["division"])
    assert quorate("test", "--workers", 1).code == code


@pytest.mark.slow
@pytest.mark.parametrize(("top", "code"), [(30, Exit.HOLDS), (40, Exit.MODEL_FAULT)])
def test_covering_decides_whether_a_step_fails(monkeypatch, top, code):
    """The exact search would list every subset of the acknowledgments."""
    monkeypatch.setattr(failure_search, "MAX_CONFIRMING_STATES", 50_000)
    Path("window.py").write_text(dividing(WINDOW).replace("Param(64,", f"Param({top},"))
    assert prove(find_model("window.py")).exit_code == code


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("kind", "empty", "add"), [("Set(Int(0, 11))", "set()", "add"), ("Seq(Int(0, 11), 20)", "[]", "append")]
)
def test_an_element_out_of_range_is_not_excused_as_a_capacity(kind, empty, add):
    """Below an `Option`, the proof passed "assuming no capacity is exceeded" if a brief search missed the failure."""
    Path("clock.py").write_text(LATE_OVERFLOW.format(kind=kind, empty=empty, add=add))
    assert prove(find_model("clock.py")).exit_code == Exit.MODEL_FAULT


def test_a_lemma_that_a_loss_violates_is_not_listed_as_proved(quorate):
    Path("lossy.py").write_text(LOSSY)
    outcome = quorate("prove", "lossy.py", "--only", "causal")
    assert outcome.code == Exit.HOLDS
    assert "in_flight  proved without losses" in outcome.out
    assert json.loads(quorate("prove", "lossy.py", "--only", "causal", "--format", "json").out)["omits_losses"]
    assert quorate("prove", "lossy.py", "--only", "in_flight").code == Exit.SAFETY
