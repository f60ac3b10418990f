"""The audit, which cross-checks a search against native Python and z3. Regression: it used only engines that share the
compiler's view, and passed a property that was false in Python. To plant such a disagreement, the tests replace a
function's bytecode after compilation and leave its source, which the other engines read, unchanged."""

import signal

import pytest
import z3

import quorate
from quorate import Int, Model, action, constraint, invariant, reachable, require, step_invariant, within
from quorate.analyses.check.audit import audit_search
from quorate.codegen.kernel import build_kernel
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_model
from quorate.data.errors import Exit, InternalError
from quorate.host.deadline import Deadline, check_deadline
from quorate.language.runtime.interpreter import Interpreter
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.initial_states import enumerate_initial_states
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions

pytestmark = pytest.mark.never_sampled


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
        return self.n < 6 or self.n == 9

    @step_invariant
    def one_further(self, new):
        return new.n in (0, self.n + 1, 9)

    @reachable
    def never_seen(self):
        return self.n == 7


@pytest.fixture(scope="module")
def search():
    model = Clock()
    kernel = build_kernel(compile_model(model), None)
    first = enumerate_initial_states(model, kernel, Limits(), lambda: False)
    found = BreadthFirstSearch(kernel, first.states, first.dropped, SearchOptions(Limits(), keep_going=True, threads=1))
    found.run()
    yield found
    found.close()


def look(search, model=Clock):
    properties = model()._meta.model_properties()
    return audit_search(ModelBuild(model()), search, properties, [prop.name for prop in properties], Deadline())


def test_audit_agrees_with_correct_search():
    result = quorate.check(Clock(), audit=True)
    # States 0 to 5; five ticks and three falls, two of which the constraint drops.
    assert (result.audit.states, result.audit.all, result.audit.successors) == (6, True, 8)
    assert result.audit.z3_states == 6
    assert result.audit.values > 6 * 2


def test_ctrl_c_interrupts_native_audit(monkeypatch):
    steps = Interpreter.transitions

    def pressed(self, state, **options):
        signal.raise_signal(signal.SIGINT)
        return steps(self, state, **options)

    monkeypatch.setattr(Interpreter, "transitions", pressed)
    result = quorate.check(Clock(), audit=True)
    assert (result.exit_code, result.verdict.cause) == (Exit.INCONCLUSIVE, "interrupted")


def test_ctrl_c_interrupts_z3_audit(monkeypatch):
    """Regression: z3 catches Ctrl-C and returns unknown, which was reported as a disagreement between engines."""
    monkeypatch.setattr(z3.Solver, "check", lambda _: z3.unknown)
    monkeypatch.setattr(z3.Solver, "reason_unknown", lambda _: "interrupted from keyboard")
    result = quorate.check(Clock(), audit=True)
    assert (result.exit_code, result.verdict.cause) == (Exit.INCONCLUSIVE, "interrupted")
    assert (result.audit.states, result.audit.z3_states) == (6, 0)


@pytest.mark.slow
def test_audit_respects_time_limit(monkeypatch):
    def without_an_end(*_, **__):
        while True:
            check_deadline()

    monkeypatch.setattr(Interpreter, "transitions", without_an_end)
    result = quorate.check(Clock(), audit=True, max_time=0.5)
    assert (result.exit_code, result.verdict.cause) == (Exit.INCONCLUSIVE, "time")


def test_partial_search_is_audited():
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
def test_audit_detects_disagreement_with_native_python(name, search, monkeypatch):
    declared = vars(Clock)[name]
    function = declared.body if name in ("tick", "fall") else declared.predicate
    original = function.__code__
    replacement = OTHERWISE[name].__code__.replace(
        co_name=original.co_name, co_filename=original.co_filename, co_firstlineno=original.co_firstlineno
    )
    look(search)
    monkeypatch.setattr(function, "__code__", replacement)
    with pytest.raises(InternalError, match="audit disagrees with the search"):
        look(search)


def test_audit_detects_missing_state(search, monkeypatch):
    lost = search.kernel.codec.encode(Clock()._interpreter.state_from_data({"n": 4}))
    find = search.store.find
    monkeypatch.setattr(search.store, "find", lambda words: -1 if words == lost else find(words))
    with pytest.raises(InternalError, match="successor is missing"):
        look(search)


def test_audit_detects_missed_violation(search):
    class Stricter(Clock):
        @invariant
        def small(self):
            return self.n < 4

    with pytest.raises(InternalError, match="small is violated"):
        look(search, Stricter)
