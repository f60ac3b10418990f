"""A query on which z3 reaches its limit is retried at a higher one, and a report says where z3 gave up."""

from contextlib import nullcontext
from pathlib import Path

import pytest

from quorate import (
    Bool,
    Bound,
    Int,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    Var,
    action,
    invariant,
    prove,
    require,
    within,
)
from quorate.analyses.prove import small_instance
from quorate.analyses.prove.parameterized import hypothesis_selection, prover
from quorate.analyses.prove.parameterized.query_solver import MAX_SECONDS, ParameterizedSolver
from quorate.analyses.prove.queries import QueryAnswer
from quorate.analyses.prove.workers import InProcessPool
from quorate.data.reasons.unproved import StepLimitReached

pytestmark = pytest.mark.slow


class Broadcast(Model):
    peers = Param(3)
    max_log = Bound(2)
    Peer = Node(peers)
    Log = Seq(Bool(), max_log)
    Append = Message(dst=Peer, entries=Log)
    network = Network(Append)
    log = Var(Log, init=[])

    @action
    def write(self):
        within(len(self.log) < self.max_log)
        self.log.append(True)
        for peer in self.Peer:
            self.network.send(self.Append(peer, self.log))

    @invariant
    def only_true(self):
        return all(self.log)


class Lock(Model):
    clients = Param(3)
    Client = Node(clients)
    holders = Set(Client, init=set())
    uses = Int(0, 1, init=0)

    @action(c=Client)
    def acquire(self, c):
        require(not self.holders)
        self.holders.add(c)

    @action(c=Client)
    def use(self, c):
        require(c in self.holders)
        assert all(other == c for other in self.holders)
        self.uses = 1

    @invariant
    def exclusive(self):
        return all(a == b for a in self.holders for b in self.holders)


@pytest.fixture
def limit(monkeypatch, tmp_path):
    """Return a function that makes z3 give up on some queries below a limit. It returns the list of retries."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(prover, "open_solver_pool", lambda make, _: nullcontext(InProcessPool(make())))
    # As in a large model, the instance at the given size refutes no step.
    monkeypatch.setattr(hypothesis_selection, "MAX_ENCODING_TERMS", 0)
    refute = ParameterizedSolver._refute

    def set_limit(is_hard, needed_factor):
        retries = []

        def limited(self, claims, assumed, query, start, **options):
            if query.is_retry and query not in retries:
                retries.append(query)
            if is_hard(query) and self._nominal_seconds(query) < needed_factor * MAX_SECONDS:
                return QueryAnswer("unknown", 0.1, why=StepLimitReached())
            return refute(self, claims, assumed, query, start, **options)

        monkeypatch.setattr(ParameterizedSolver, "_refute", limited)
        return retries

    return set_limit


def prove_for_any(model):
    return prove(model, unbounded=list(model._meta.parameters()), generalize=False, workers=1, explore_time=1)


def report(result):
    return " ".join(str(result).split())


def test_a_capacity_check_in_a_loop_assumes_the_earlier_guards(limit):
    retries = limit(lambda query: False, 1)
    assert prove_for_any(Broadcast).assert_proved().possible_failures == ()
    assert retries == []


@pytest.mark.parametrize(
    ("model", "kind"), [(Lock, "first"), (Lock, "step"), (Lock, "no failure"), (Broadcast, "no failure")]
)
def test_a_query_at_the_limit_is_retried_at_a_higher_one(limit, model, kind):
    retries = limit(lambda query: query.kind == kind and (query.action >= 0 or kind == "first"), 5)
    assert prove_for_any(model).assert_proved().possible_failures == ()
    assert {query.kind for query in retries} == {kind}


@invariant(uses=[])
def is_idle(m):
    return not m.is_busy


@invariant(uses=[])
def is_quiet(m):
    return not m.is_loud


class Alarm(Model):
    bells = Param(3)
    Bell = Node(bells)
    is_busy = Bool(init=False)
    is_loud = Bool(init=False)
    properties = [is_quiet]
    lemmas = [is_idle]

    @action(b=Bell)
    def ring(self, b):
        self.is_loud = self.is_busy


def test_a_retry_goes_on_to_all_lemmas(limit):
    retries = limit(lambda query: query.kind == "step", 5)
    assert prove_for_any(Alarm).properties["is_quiet"].proof.for_any
    assert [query.hypotheses for query in retries] == [(0,), (0, 1)]


def test_a_step_with_a_small_counterexample_is_not_retried(limit):
    class Unsupported(Alarm):
        lemmas = []

    retries = limit(lambda query: query.kind == "step", 5)
    result = prove_for_any(Unsupported)
    assert not result.properties["is_quiet"].proof.for_any
    assert retries == []
    assert "gave up" not in report(result)


def test_a_small_instance_with_a_large_encoding_does_not_delay_the_retry(limit, monkeypatch):
    class Unsupported(Lock):
        def acquire(self, c):
            self.holders.add(c)

    monkeypatch.setattr(small_instance, "MAX_ENCODING_TERMS", 0)
    retries = limit(lambda query: query.kind == "step", 5)
    prove_for_any(Unsupported)
    assert len(retries) == 1


def test_a_failed_retry_is_the_last_and_names_its_action(limit):
    class TwoGoals(Lock):
        @invariant
        def has_no_rival(self):
            return all(a == b or b not in self.holders for a in self.holders for b in self.Client)

    retries = limit(lambda query: query.kind == "step", 6)
    result = prove_for_any(TwoGoals)
    assert (bool(result), len(retries)) == (False, 1)
    assert "z3 gave up at its limit on exclusive after acquire" in report(result)
    assert 'query_time = "5m"' in report(result)


@pytest.mark.parametrize(("model", "name", "code"), [(Lock, "use", "assert"), (Broadcast, "write", "append")])
def test_an_undecided_failure_is_reported_with_its_line(limit, model, name, code):
    limit(lambda query: query.kind == "no failure" and query.action >= 0, 6)
    result = prove_for_any(model)
    failure = result.possible_failures[0]
    assert code in failure.span.source_line().lower()
    assert f"on whether {name} can fail ({Path(__file__).name}:{failure.span.line})" in report(result)


def test_a_proof_for_one_value_says_what_failed_for_the_others():
    result = prove(Gate, unbounded=["clients"], for_any=["width"], generalize=False, workers=1)
    assert result.only_at == (("width", 1),)
    assert "Other values of width were tried, but the proof failed at is_narrow after widen" in report(result)


class Gate(Lock):
    width = Param(1, minimum=1)
    opening = Int(0, width, init=0)

    @action
    def widen(self):
        self.opening = self.width

    @invariant
    def is_narrow(self):
        return self.opening < 50


@pytest.mark.parametrize("needed_factor", [1, 5])
def test_false_invariants_that_imply_each_other_are_not_proved_in_a_retry(limit, monkeypatch, needed_factor):
    class Circle(Alarm):
        properties = [invariant(is_quiet, uses=["is_silent"])]
        lemmas = [is_idle]

        @action
        def shout(self):
            self.is_loud = True

        @invariant(uses=["is_quiet"])
        def is_silent(self):
            return not self.is_loud

    monkeypatch.setattr(small_instance, "MAX_ENCODING_TERMS", 0)
    limit(lambda query: query.kind == "step", needed_factor)
    # The second proof reads the answers of the first.
    for _ in range(2):
        result = prove(Circle, unbounded=["bells"], generalize=False, workers=1, explore_time=0)
        assert [item.verdict.name == "proved" for item in result.properties] == [False, False]
