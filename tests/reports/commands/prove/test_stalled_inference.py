"""By default, lemma inference stops when it makes no progress. An explicit budget is used in full."""

import json
from contextlib import contextmanager
from pathlib import Path

import pytest

from quorate import prove
from quorate.analyses.prove.defaults import LEMMA_SECONDS, STALL_SECONDS
from quorate.analyses.prove.lemmas import work_budget
from quorate.analyses.prove.lemmas.clause_search import ClauseSearch
from quorate.analyses.prove.lemmas.inference import LemmaInference
from quorate.analyses.prove.lemmas.work_budget import SearchStalled, WorkBudget
from quorate.data.reasons.parameterized import LemmasStalled, LemmasTimedOut
from quorate.language.loading.finder import find_model

STALL_LIMIT = "quorate.analyses.prove.defaults.STALL_SECONDS"
# Each alarm needs a lemma of its own.
ALARMS = """\
from quorate import *


class Alarms(Model):
    a = Bool(init=False)
    b = Bool(init=False)
    is_on = Bool(init=False)
    has_rung = Bool(init=False)

    @action
    def toggle(self):
        self.is_on = not self.is_on

    @action
    def ring_a(self):
        self.has_rung = self.has_rung or (self.a and not self.b)

    @action
    def ring_b(self):
        self.has_rung = self.has_rung or (self.b and not self.a)

    @invariant
    def is_silent(self):
        return not self.has_rung
"""
VOTING = """\
from quorate import *


class Voting(Model):
    servers = Param(3)
    values = Param(2)
    Server = Node(servers)
    Value = Node(values)
    Vote = Message(src=Server, value=Value)
    network = Network(Vote)
    voted = Map(Server, Option(Value), init=None, durable=True)
    tally = Map(Server, Map(Value, Set(Server)), init=set())
    decided = Map(Server, Option(Value), init=None, durable=True)

    @receive(Vote, s=Server)
    def count(self, m, s):
        require(self.decided[s] is None)
        self.tally[s][m.value].add(m.src)
        if 2 * len(self.tally[s][m.value]) > self.servers:
            self.decided[s] = m.value

    @action(s=Server, v=Value)
    def vote(self, s, v):
        require(self.voted[s] is None)
        self.voted[s] = v
        self.network.send(self.Vote(src=s, value=v))

    @invariant
    def agreement(self):
        return all(
            self.decided[a] == self.decided[b]
            for a in self.Server
            for b in self.Server
            if self.decided[a] is not None and self.decided[b] is not None
        )
"""


@pytest.fixture
def alarms(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    # Only the test of encoding may stall there.
    monkeypatch.setattr(work_budget, "TERM_RATE", 1e15)
    Path("alarms.py").write_text(ALARMS)
    return find_model("alarms.py")


@pytest.mark.slow
def test_an_early_stop_names_the_option_that_finds_the_proof(quorate, alarms, monkeypatch):
    monkeypatch.setattr(STALL_LIMIT, 1e-6)
    outcome = quorate("prove", "alarms.py", "--workers", 1)
    assert outcome.code == 20
    assert "stopped early because it made no progress; `--max-time 5m`" in " ".join(outcome.out.split())
    assert "--max-time" in json.loads(quorate("prove", "alarms.py", "--format", "json").out)["why_no_lemmas"]
    assert quorate("prove", "alarms.py", "--workers", 1, "--max-time", "5m").code == 0


@pytest.mark.slow
@pytest.mark.parametrize("budget", [{"lemma_time": LEMMA_SECONDS}, {"max_time": 600}])
def test_an_explicit_budget_is_not_cut_short(alarms, monkeypatch, budget):
    monkeypatch.setattr(STALL_LIMIT, 1e-6)
    assert prove(alarms, workers=1).why_no_lemmas == LemmasStalled()
    assert prove(alarms, workers=1, **budget).verdict.name == "proved"


@pytest.mark.slow
def test_each_finished_round_renews_the_limit(alarms, monkeypatch):
    rounds = []
    original = WorkBudget.round

    @contextmanager
    def costly_round(budget):
        with original(budget):
            rounds.append(budget)
            budget.spend(0.9 * STALL_SECONDS, 1)
            yield

    monkeypatch.setattr(WorkBudget, "round", costly_round)
    assert prove(alarms, workers=1).verdict.name == "proved"
    assert len(rounds) > 1


@pytest.mark.slow
@pytest.mark.parametrize(("lemma_time", "reason"), [(None, LemmasStalled()), (20, LemmasTimedOut())])
def test_encoding_the_model_cannot_outlast_the_budget(alarms, monkeypatch, lemma_time, reason):
    """Regression: inference encoded a model for minutes, whatever its budget."""
    monkeypatch.setattr(work_budget, "TERM_RATE", 0.1)
    assert prove(alarms, lemma_time=lemma_time, workers=1, generalize=False).why_no_lemmas == reason


@pytest.mark.slow
@pytest.mark.parametrize("generalize", [False, True])
def test_a_budget_of_zero_infers_nothing(alarms, generalize):
    assert prove(alarms, generalize=generalize, lemma_time=0, workers=1).verdict.name == "inconclusive"


@pytest.mark.slow
@pytest.mark.parametrize(("stalls", "reason"), [(1, None), (2, LemmasStalled())])
def test_a_stalled_search_starts_again_once_without_its_lemmas(tmp_path, monkeypatch, stalls, reason):
    """Regression: with `count` above `vote` and one crash, the search stalled in a vocabulary that was too weak."""
    adopted = []
    original = ClauseSearch.run

    def stalling_run(search):
        adopted.append(list(search.lemmas))
        original(search)
        if len(adopted) <= stalls:
            raise SearchStalled

    monkeypatch.setattr(ClauseSearch, "run", stalling_run)
    monkeypatch.setattr(LemmaInference, "explain", lambda _: None)
    file = tmp_path / "voting.py"
    file.write_text(VOTING)
    result = prove(find_model(str(file)), workers=1, cache_dir=tmp_path / "cache")
    assert result.why_no_lemmas == reason
    assert result.scope.is_any_size == (reason is None)
    assert adopted[:2] == [[], []]


def test_the_help_states_the_default_budget(quorate):
    text = " ".join(quorate("prove", "--help").out.split())
    assert f"{LEMMA_SECONDS:.0f} s" in text
    assert f"{STALL_SECONDS:.0f} s without progress" in text
