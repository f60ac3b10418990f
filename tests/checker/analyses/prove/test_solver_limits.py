"""A proof reports what limited it, and more time never buys less work."""

import pytest

from quorate import Bool, Int, Model, Node, Seq, Set, action, invariant, prove, require
from quorate.analyses.prove.defaults import lemma_seconds
from quorate.analyses.prove.parameterized import hypothesis_selection, query_solver
from quorate.analyses.prove.parameterized.validation.samples import InstanceSampler
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.unproved import PossibleCti, StepLimitReached
from quorate.data.search_statistics import ProofNotice


class Lock(Model):
    Client = Node(2)
    holders = Set(Client, init=set())

    @action(c=Client)
    def acquire(self, c):
        require(not self.holders)
        self.holders.add(c)

    @invariant
    def exclusive(self):
        return all(a == b for a in self.holders for b in self.holders)


def test_a_longer_query_time_raises_the_step_limit(monkeypatch):
    monkeypatch.setattr(query_solver, "RLIMIT_PER_SECOND", 1)
    solver = query_solver.ParameterizedSolver(ModelBuild(Lock), Lock._meta.model_properties(), ["Client"])
    assert solver.answer(Query("step", 0, 0, (0,))).why == StepLimitReached()
    assert solver.answer(Query("step", 0, 0, (0,), seconds=1e7)).status == "yes"


def test_a_counterexample_at_the_given_size_ends_the_retries(monkeypatch):
    """Regression: z3 exhausted every strategy on a step that has a counterexample to induction with two nodes."""
    monkeypatch.setattr(query_solver, "RLIMIT_PER_SECOND", 1)
    solver = query_solver.ParameterizedSolver(ModelBuild(Relay), [x_is_off, y_is_off, z_is_off], ["Client"])
    relay = [action.name for action in solver.system.actions].index("relay")
    assert solver.answer(Query("step", 0, relay, (0,))).why == PossibleCti()
    assert solver.answer(Query("step", 0, relay, (0, 1, 2))).why == StepLimitReached()


def test_a_goal_that_only_raises_an_error_at_the_given_size_is_not_refuted():
    class Trail(Model):
        marks = Seq(Int(0, 1), 2, init=())

        @action
        def mark(self):
            self.marks.append(1)

        @invariant
        def reads_beyond_the_end(self):
            return len(self.marks) == 0 or self.marks[2 * len(self.marks) - 2] >= 0

    selector = hypothesis_selection.HypothesisSelector(ModelBuild(Trail), Trail._meta.model_properties())
    assert selector.select(0, 0, (0,)) is None
    assert not selector.refuted


def test_hypothesis_selection_skips_a_large_encoding(monkeypatch):
    def select():
        return hypothesis_selection.HypothesisSelector(ModelBuild(Lock), Lock._meta.model_properties()).select(
            0, 0, (0,)
        )

    assert select() == (0,)
    monkeypatch.setattr(hypothesis_selection, "MAX_ENCODING_TERMS", 1)
    assert select() is None


@pytest.mark.parametrize("max_time", [1, 15, 600])
def test_a_time_limit_does_not_lower_the_budget_of_lemma_inference(max_time):
    assert lemma_seconds(max_time) >= lemma_seconds(None)


@pytest.mark.slow
def test_a_live_action_that_validation_did_not_compare_is_reported(monkeypatch):
    assert prove(Lock, unbounded=["Client"], generalize=False).uncompared == ()
    monkeypatch.setattr(InstanceSampler, "outcomes", lambda *_: [None])
    result = prove(Lock, unbounded=["Client"], generalize=False)
    assert result.uncompared == ("acquire",)
    assert "could not compare acquire with Python" in str(result)


@invariant(uses=[])
def z_is_off(m):
    return not m.z


@invariant(uses=[z_is_off])
def y_is_off(m):
    return not m.y


@invariant(uses=[y_is_off])
def x_is_off(m):
    return not m.x


class Relay(Lock):
    x = Bool(init=False)
    y = Bool(init=False)
    z = Bool(init=False)
    properties = [x_is_off]
    lemmas = [y_is_off, z_is_off]

    @action
    def relay(self):
        self.x = self.y or self.z
        self.y = self.z


class StuckRelay(Relay):
    def relay(self):
        self.z = True
        super().relay()


@pytest.mark.slow
def test_the_uses_of_uses_are_tried_before_all_lemmas_and_a_failure_is_named_at_once():
    messages = []
    result = prove(Relay, unbounded=["Client"], on_progress=messages.append, generalize=False).assert_proved()
    assert [str(hint).partition("write ")[2] for hint in result.incomplete_uses] == ['uses=["y_is_off", "z_is_off"]']
    assert not any(isinstance(message, ProofNotice) for message in messages)
    prove(StuckRelay, unbounded=["Client"], on_progress=messages.append, generalize=False)
    assert next(text for text in messages if isinstance(text, ProofNotice)).startswith("x_is_off after relay")
