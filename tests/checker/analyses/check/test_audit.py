"""The audit: another opinion on a search. It passed a model whose property was false in every state in Python, because
it asked only what shares the compiler's view.

To plant such a disagreement, a function of a model is given other code after it was compiled: the text, which all other
engines read, still says what it said.
"""

import signal

import pytest
import z3

import quorate
from quorate import Int, Model, action, constraint, invariant, reachable, require, step_invariant, within
from quorate.analyses.check.audit import audit
from quorate.codegen.kernel import build_kernel
from quorate.compiler.build import Build
from quorate.compiler.compile import compile_model
from quorate.data.errors import Exit, InternalError
from quorate.host.deadline import Patience, go_on
from quorate.search.bfs import Search
from quorate.search.initial_states import initial
from quorate.search.limits import Limits


class Clock(Model):
    """0 to 5, where a bound cuts the next step; from 3 it can also fall back to 0, and 9 is dropped."""

    n = Int(0, 9, init=0)

    @action()
    def tick(self):
        within(self.n < 5)
        self.n += 1

    @action()
    def fall(self):
        require(self.n >= 3)
        self.n = 0 if self.n == 3 else 9

    @constraint
    def below_nine(self):
        return self.n < 9

    @invariant
    def small(self):
        return self.n < 6

    @step_invariant
    def one_further(self, new):
        return new.n in (0, self.n + 1)

    @reachable
    def never_seen(self):
        return self.n == 7


@pytest.fixture(scope="module")
def search():
    model = Clock()
    kernel = build_kernel(compile_model(model), None)
    first = initial(model, kernel, Limits(), lambda: False)
    found = Search(kernel, first.states, first.dropped, Limits(), keep_going=True)
    found.run()
    yield found
    found.close()


def look(search, model=Clock):
    properties = model().model_properties()
    return audit(Build(model()), search, properties, [prop.name for prop in properties], Patience())


def test_an_audit_agrees():
    result = quorate.check(Clock(), audit=True)
    # 0 to 5; five ticks, and three falls of which two are dropped
    assert (result.audit.states, result.audit.all, result.audit.successors) == (6, True, 8)
    assert result.audit.z3_states == 6
    assert result.audit.values > 6 * 2


def test_ctrl_c_ends_an_audit_by_native_python(monkeypatch):
    steps = Clock.transitions

    def pressed(self, state, **options):
        signal.raise_signal(signal.SIGINT)
        return steps(self, state, **options)

    monkeypatch.setattr(Clock, "transitions", pressed)
    result = quorate.check(Clock(), audit=True)
    assert (result.exit_code, result.verdict.cause) == (Exit.INCONCLUSIVE, "interrupted")


def test_ctrl_c_ends_an_audit_by_z3(monkeypatch):
    """z3 takes Ctrl-C for itself, and then knows no answer, which was taken for a disagreement of two engines."""
    monkeypatch.setattr(z3.Solver, "check", lambda _: z3.unknown)
    monkeypatch.setattr(z3.Solver, "reason_unknown", lambda _: "interrupted from keyboard")
    result = quorate.check(Clock(), audit=True)
    assert (result.exit_code, result.verdict.cause) == (Exit.INCONCLUSIVE, "interrupted")
    assert (result.audit.states, result.audit.z3_states) == (6, 0)


@pytest.mark.slow
def test_an_audit_keeps_to_the_limit_on_time(monkeypatch):
    def without_an_end(*_, **__):
        while True:
            go_on()

    monkeypatch.setattr(Clock, "transitions", without_an_end)
    result = quorate.check(Clock(), audit=True, max_time=0.5)
    assert (result.exit_code, result.verdict.cause) == (Exit.INCONCLUSIVE, "time")


def test_a_search_that_ends_early_is_audited_as_far_as_it_came():
    result = quorate.check(Clock(), audit=True, max_states=3)
    assert 0 < result.audit.states <= 3


OTHERWISE = {
    "small": lambda self: self.n != 4,
    "one_further": lambda old, new: new.n != 2,
    "never_seen": lambda self: self.n == 2,
    "below_nine": lambda self: self.n < 4,
    "tick": lambda self: setattr(self, "n", min(self.n + 1, 6)),
    "fall": lambda self: require(self.n > 9),
}


@pytest.mark.parametrize("name", OTHERWISE)
def test_whatever_python_means_otherwise_is_noticed(name, search, monkeypatch):
    declared = vars(Clock)[name]
    function = declared.body if name in ("tick", "fall") else declared.predicate
    own = function.__code__
    other = OTHERWISE[name].__code__.replace(
        co_name=own.co_name, co_filename=own.co_filename, co_firstlineno=own.co_firstlineno
    )
    look(search)
    monkeypatch.setattr(function, "__code__", other)
    with pytest.raises(InternalError, match="native Python"):
        look(search)


def test_a_state_that_is_missing_is_noticed(search, monkeypatch):
    lost = search.kernel.codec.encode(Clock().state_from_data({"n": 4}))
    found = search.store.find
    monkeypatch.setattr(search.store, "find", lambda words: -1 if words == lost else found(words))
    with pytest.raises(InternalError, match="has not"):
        look(search)


def test_a_violation_that_was_overlooked_is_noticed(search):
    class Stricter(Clock):
        @invariant
        def small(self):
            return self.n < 4

    with pytest.raises(InternalError, match="violates small"):
        look(search, Stricter)
