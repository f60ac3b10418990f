"""An incomplete proof states its weakest scope, and says what to do next."""

import json
import re
from pathlib import Path

import pytest

from quorate.analyses.prove.lemmas.inference import LemmaInference

pytestmark = pytest.mark.slow

BRIDGE = """\
from quorate import *


class Bridge(Model):
    drivers = Param(2)
    permit = Param(3, minimum=1)
    patience = Param(2, minimum=1)
    Driver = Node(drivers)
    reserved_for = Int(0, permit, init=0)
    crossing = Set(Driver, init=set())
    time_left = Map(Driver, Int(0, patience), init=0)

    @action(d=Driver)
    def enter(self, d):
        require(self.reserved_for == 0)
        self.reserved_for = self.permit
        self.time_left[d] = self.patience
        self.crossing.add(d)

    @action(d=Driver)
    def leave(self, d):
        self.crossing.discard(d)

    @action
    def wait(self):
        require(all(self.time_left[d] > 0 for d in self.crossing))
        self.reserved_for = max(0, self.reserved_for - 1)
        for d in self.Driver:
            self.time_left[d] = max(0, self.time_left[d] - 1)

    @invariant
    def one_at_a_time(self):
        return len(self.crossing) <= 1
"""
LEMMAS = """\
from itertools import combinations

from quorate import *


@invariant
def is_zero(m):
    return all(m.position[w] == 0 for w in m.Walker)


@invariant
def is_aligned(m):
    return all(m.position[w] % 3 == 0 for w in m.Walker)


@invariant
def is_sorted(m):
    return all(earlier.number < later.number for earlier, later in combinations(m.network.of(m.Quote), 2))
"""
# The missing lemma is that a counter is a multiple of 3, which no atom expresses.
STRIDES = """\
from quorate import *
from lemmas import is_aligned, is_zero


class Strides(Model):
    Walker = Node(2)
    position = Map(Walker, Int(0, 13), init=0)
    is_ready = Bool(init=False)
    has_started = Bool(init=False)
    has_slipped = Bool(init=False)

    @action
    def start(self):
        self.is_ready = True
        self.has_started = True

    @action
    def hurry(self):
        self.has_slipped = self.has_slipped or (self.has_started and not self.is_ready)

    @action(w=Walker)
    def stride(self, w):
        require(self.position[w] < 10)
        self.has_slipped = self.has_slipped or self.position[w] * 5 == 35
        self.position[w] += 3

    @invariant
    def never_slips(self):
        return not self.has_slipped
"""
BALLOTS = """\
from quorate import *


class Referendum(Model):
    voters = Param(3)
    Voter = Node(voters)
    Ballot = Message(src=Voter, yes=Bool(), ink=Int(1, 2))
    network = Network(Ballot)

    @action(v=Voter, yes=Bool(), ink=Int(1, 2))
    def vote(self, v, yes, ink):
        require(not any(b.src == v for b in self.network.of(self.Ballot)))
        self.network.send(self.Ballot(src=v, yes=yes, ink=ink))

    def wins(self, yes):
        return len([b for b in self.network.of(self.Ballot) if b.yes == yes]) > self.voters // 2

    @invariant
    def one_winner(self):
        return not (self.wins(True) and self.wins(False))

    @invariant
    def one_ballot_each(self):
        return all(a == b for a in self.network.of(self.Ballot) for b in self.network.of(self.Ballot) if a.src == b.src)
"""
PRIMARY = """\
from quorate import *


class Begin(Model):
    Key = Node(2)
    primary = Option(Key, init=None)
    is_started = Bool(init=False)
    done = Set(Key, init=set())

    @action(k=Key)
    def begin(self, k):
        self.primary = k
        self.is_started = True

    @action
    def finish(self):
        require(self.is_started)
        self.done.add(self.primary)

    @invariant
    def done_after_start(self):
        return self.is_started or not self.done
"""
TICKER = """\
from quorate import *


@invariant
def is_newer(m):
    return m.shown <= m.sent and all(m.shown < quote.number <= m.sent for quote in m.network.of(m.Quote))


class Ticker(Model):
    feed = Party()
    screen = Party()
    Quote = Message(src=feed, dst=screen, number=Int(1, 2))
    network = Network(Quote, order="fifo", capacity=2)
    sent = Int(0, 2, init=0)
    shown = Int(0, 2, init=0)

    @action
    def publish(self):
        require(self.sent < 2)
        self.sent += 1
        self.network.send(self.Quote(src=self.feed, dst=self.screen, number=self.sent))

    @receive(Quote)
    def show(self, m):
        self.shown = m.number

    @invariant
    def has_the_latest(self):
        numbers = [quote.number for quote in self.network.of(self.Quote)]
        return len(numbers) == len(set(numbers)) == self.sent - self.shown and is_newer(self)
"""


@pytest.fixture
def prove(quorate, tmp_path, monkeypatch):
    """A function that proves a model's source, and returns the exit code and the report on one line."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    Path("lemmas.py").write_text(LEMMAS)

    def run(source, *options):
        Path("model.py").write_text(source)
        outcome = quorate("prove", "model.py", "--workers", 1, *options)
        return outcome.code, " ".join(outcome.out.split())

    return run


def test_a_claim_that_is_false_for_other_values_gets_an_assumption_that_proves_it(prove):
    code, text = prove(BRIDGE)
    assert code == 0
    assert text.startswith("✓ one_at_a_time is proved only with permit=3 and patience=2, for any number of drivers")
    assert "one_at_a_time is false with patience=3" in text
    line = "valid_values = Assume(permit, greater_than=patience)"
    assert line in text

    code, text = prove(BRIDGE.replace("    Driver =", f"    {line}\n    Driver ="))
    assert code == 0
    assert "for any number of drivers, any permit and any patience, if permit > patience" in text
    assert "is false" not in text


def test_a_violation_at_the_given_values_gets_no_assumption(prove):
    code, text = prove(BRIDGE.replace("Param(2, minimum=1)", "Param(3, minimum=1)"))
    assert code == 12
    assert "Assume" not in text


def test_a_headline_starts_with_what_is_proved_at_one_size_and_the_rewrite_proves_it(prove):
    _, text = prove(BALLOTS)
    assert text.startswith("✓ one_winner is proved at one size only, and one_ballot_each for any number of voters")
    assert "model.py:16: one_winner evaluates a count other than that of one set of nodes" in text
    assert "checkpoint" not in text

    senders = "{b.src for b in self.network.of(self.Ballot) if b.yes == yes}"
    _, text = prove(BALLOTS.replace("[b for b in self.network.of(self.Ballot) if b.yes == yes]", senders))
    assert text.startswith("✓ 2 properties are proved for any number of voters")


def test_a_failed_proof_shows_the_difference_and_saves_the_lemmas_that_help(prove, quorate):
    code, text = prove(STRIDES)
    assert code == 20
    assert re.search(r"`stride` breaks `never_slips` if position\[w\d\] is 7, not \d The", text)
    assert 'def missing_lemma(m): """What always holds for m.position[i]' in text
    assert "for i in m.Walker" in text
    folder = Path("quorate-out/model")
    assert "m.is_ready" in (folder / "inferred_lemmas.py").read_text()
    assert "is 7, not" in (folder / "never_slips-induction.svg").read_text()
    assert "is 7, not" in " ".join(quorate("show", folder / "never_slips-induction.trace.json").out.split())

    missing = json.loads(quorate("prove", "model.py", "--workers", 1, "--format", "json").out)["missing_lemma"]
    first, nearest = missing["trace"]["steps"][0]["state"], missing["trace"]["nearest_state"]
    assert [name for name in first if first[name] != nearest[name]] == ["position"]
    assert all(position % 3 == 0 for _, position in nearest["position"]["#map"])

    assert prove(STRIDES, "--with", "lemmas.py:is_aligned")[0] == 0


def test_a_lemma_about_the_order_in_a_queue_gets_a_skeleton_that_proves_it(prove):
    code, text = prove(TICKER)
    assert code == 20
    assert "What always holds for the order of the messages in m.network" in text
    assert "for earlier, later in combinations(m.network.of(m.Quote), 2)" in text
    assert prove(TICKER, "--with", "lemmas.py:is_sorted")[0] == 0


def test_a_false_lemma_fails_without_repeating_the_inference(prove, monkeypatch):
    assert prove(STRIDES)[0] == 20
    monkeypatch.delattr(LemmaInference, "run")
    code, text = prove(STRIDES + "\n    lemmas = [is_zero]\n")
    assert code == 20
    assert "is_zero after stride: false in a reachable state" in text
    assert Path("quorate-out/model/is_zero.trace.json").exists()


def test_a_false_lemma_does_not_cost_a_proof_that_needs_none(prove):
    code, text = prove(STRIDES + "\n    lemmas = [is_zero, is_aligned]\n")
    assert code == 0
    assert "is_zero is violated" in text


def test_a_lemma_that_rules_out_none_is_inferred(prove):
    _, text = prove(PRIMARY)
    assert text.startswith("✓ done_after_start is proved for any number of keys Scope")
    assert "m.primary is not None if m.is_started" in text

    _, text = prove(PRIMARY, "--k", 1)
    assert "cannot rule out a use of None in finish" in text


@pytest.mark.never_sampled
def test_a_use_of_none_that_can_happen_is_not_ruled_out(prove):
    code, _ = prove(PRIMARY.replace("        self.primary = k\n", ""))
    assert code == 75
