"""`strategy="auto"` reaches a verdict on models whose exact search does not end."""

import threading

import pytest

from quorate import (
    Bool,
    Int,
    Message,
    Model,
    Network,
    Set,
    action,
    check,
    eventually,
    invariant,
    receive,
    recoverable,
    require,
    within,
)
from quorate.analyses.check.auto import policy
from quorate.analyses.cover.space import CoveredSpace
from quorate.data.errors import Exit, UsageError
from quorate.language.loading.finder import find_model
from quorate_reports.commands.check.options import CheckOptions
from quorate_reports.commands.check.strategy import chosen_strategy

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MEMORY = 40 * 2**20


@pytest.fixture(autouse=True)
def early_turns(monkeypatch):
    monkeypatch.setattr(policy, "HEAD_START", policy.HEAD_START / 100)
    monkeypatch.setattr(policy, "SHARES", {method: 20 * share for method, share in policy.SHARES.items()})
    monkeypatch.setattr(policy, "LAST_CHANCE", policy.LAST_CHANCE / 1000)


class Chatter(Model):
    """The network has 2**40 values."""

    Note = Message(n=Int(0, 39))
    net = Network(Note)
    last = Int(0, 40, init=0)

    @action(n=Int(0, 39))
    def post(self, n):
        self.net.send(self.Note(n=n))

    @receive(Note)
    def hear(self, m):
        self.last = m.n

    @invariant
    def small(self):
        return self.last < 40


class Noisy(Model):
    noise = Set(Int(0, 39), init=set())

    @action(n=Int(0, 39))
    def work(self, n):
        self.noise.add(n)


class DeepBug(Noisy):
    @invariant
    def quiet(self):
        return len(self.noise) < 20


class LostJob(Noisy):
    is_lost = Bool(init=False)
    is_done = Bool(init=False)

    @action
    def lose(self):
        self.is_lost = True

    @action(fair="weak")
    def finish(self):
        require(not self.is_lost)
        self.is_done = True

    @eventually
    def finishes(self):
        return self.is_done


@pytest.mark.parametrize(
    ("model", "code", "line"),
    [
        (Chatter, Exit.HOLDS, "Covering search: 40 states"),
        (DeepBug, Exit.SAFETY, "Found by random walks"),
        (LostJob, Exit.LIVENESS, "Found by a search for cycles"),
    ],
)
def test_each_engine_answers_alike_on_any_number_of_threads(model, code, line):
    one, two = (check(model, strategy="auto", threads=threads, max_states=20_000_000) for threads in (1, 2))
    assert one.exit_code == code
    assert line in str(one)
    assert (one.states, one.trace) == (two.states, two.trace)


def test_covering_runs_beside_the_exact_search_with_the_same_result(monkeypatch):
    threads = set()
    check_limits = CoveredSpace.check_time_and_memory

    def record(space):
        threads.add(threading.get_ident())
        check_limits(space)

    monkeypatch.setattr(CoveredSpace, "check_time_and_memory", record)
    monkeypatch.setattr("quorate.analyses.cover.space.WORK_PER_SLICE", 2000)
    model = find_model("paxos-paper")
    alone = check(model, strategy="auto", threads=1, z3_time=None)
    assert len(threads) == 1
    beside = check(model, strategy="auto", threads=2, z3_time=None)
    assert len(threads) == 2
    assert (beside.strategy, beside.states, beside.covering) == ("cover", alone.states, alone.covering)


def test_a_small_check_keeps_its_counts():
    model = find_model("two-phase-commit")
    assert check(model, strategy="auto").states == check(model, strategy="exact").states


@pytest.mark.parametrize(("model", "code"), [(Chatter, Exit.HOLDS), (DeepBug, Exit.SAFETY)])
def test_the_other_engines_continue_after_the_exact_search_runs_out_of_memory(model, code, monkeypatch):
    monkeypatch.setattr(policy, "HEAD_START", float("inf"))
    assert check(model, strategy="auto", max_memory=MEMORY).exit_code == code


def test_an_answer_counts_although_another_property_stays_open():
    class Resetting(Chatter):
        @recoverable
        def resets(self):
            return self.last == 0

    result = check(Resetting, strategy="auto", max_memory=MEMORY)
    assert result.verdict.cause == "memory"
    assert [(item.verdict.name, item.method) for item in result.properties] == [
        ("holds", "covering"),
        ("inconclusive", None),
    ]
    assert "Decided by covering: small" in str(result)


def test_a_complete_search_that_is_inconclusive_at_a_bound_ends_the_run():
    class Bounded(Chatter):
        @action(fair="weak")
        def finish(self):
            within(self.last == 40)

        @receive(Chatter.Note)
        def hear(self, m):
            self.last = max(self.last, m.n)

        @eventually
        def finishes(self):
            return self.last == 40

    assert "no violation lies within the bounds" in check(Bounded, strategy="auto", max_memory=MEMORY).verdict.reason


@pytest.mark.parametrize("strategy", ["exact", "cover"])
@pytest.mark.parametrize("limit", [{"max_memory": MEMORY}, {"max_time": 0.3}])
def test_a_stopped_search_still_looks_for_a_fair_cycle(strategy, limit):
    assert check(LostJob, strategy=strategy, **limit).exit_code == Exit.LIVENESS


@pytest.mark.parametrize("option", [{"reduce": True}, {"max_depth": 3}, {"audit": True}, {"along": "post, ..."}])
def test_an_option_of_the_exact_search_is_refused(option):
    with pytest.raises(UsageError, match="--strategy auto cannot be used with"):
        check(Chatter, strategy="auto", **option)


@pytest.mark.parametrize(
    ("options", "strategy"),
    [
        ({}, "auto"),
        ({"max_time": "5"}, "auto"),
        ({"format": "json"}, "auto"),
        ({"format": "junit"}, "auto"),
        ({"strategy": "exact"}, "exact"),
        ({"max_states": "5"}, "exact"),
        ({"coverage": True}, "auto"),
    ],
)
def test_the_default_depends_on_the_options(options, strategy):
    assert chosen_strategy(CheckOptions("model.py", **options)) == strategy


def test_python_chooses_its_engines_by_default():
    """The exact search of this model does not end, so Python used to be inconclusive where the command passed."""
    result = check(Chatter, max_memory=500_000_000, threads=1)
    assert (result.exit_code, result.counted) == (Exit.HOLDS, "covering states")


@pytest.mark.parametrize(
    "options",
    [
        {"max_states": 1_000},
        {"max_depth": 50},
        {"deadlock": True},
        {"symmetry": False},
        {"audit": True},
        {"reduce": True},
        {"with_digest": True},
        {"along": "..., grant"},
        {"store": "search"},
    ],
)
def test_an_option_that_needs_the_exact_search_selects_it(options, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(policy.Portfolio, "run", lambda self: pytest.fail("the strategy is auto"))
    assert check(find_model("lock-server"), properties=["mutual_exclusion"], **options).states.distinct


@pytest.mark.parametrize(("base", "name", "verdict"), [(Chatter, "small", "holds"), (LostJob, "finishes", "violated")])
def test_with_keep_going_a_violation_does_not_stop_the_other_engines(base, name, verdict, monkeypatch):
    class Flawed(base):
        @invariant
        def never(self):
            return False

    monkeypatch.setattr(policy, "HEAD_START", float("inf"))
    assert check(Flawed, strategy="auto", keep_going=True, max_memory=MEMORY).properties[name].verdict.name == verdict


def test_ctrl_c_after_the_exact_search_is_not_reported_as_a_lack_of_memory(monkeypatch):
    def interrupt(space):
        raise KeyboardInterrupt

    monkeypatch.setattr(policy, "HEAD_START", float("inf"))
    monkeypatch.setattr("quorate.analyses.cover.space.CoveredSpace.advance", interrupt)
    assert check(Chatter, strategy="auto", max_memory=MEMORY).verdict.cause == "interrupted"
