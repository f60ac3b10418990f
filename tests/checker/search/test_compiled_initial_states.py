"""Tests that compiled `@init` methods produce the same initial states as running them in Python."""

import pytest

from quorate import Bool, Int, Map, Model, Node, Param, Set, Var, init, require, within
from quorate.codegen.kernel import kernel_for_build
from quorate.compiler.build import ModelBuild
from quorate.language.loading.finder import find_model, installed_model_names
from quorate.search.compiled_initial_states import compile_initial_states
from quorate.search.exploration import Exploration
from quorate.search.initial_states import MIN_CHOICES_TO_COMPILE
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions

SHIPPED = [
    name for name in installed_model_names() if any(one.kind == "init" for one in find_model(name)()._meta.actions)
]


class Ring(Model):
    """A variable for each way to give one a value."""

    size = Param(3)
    N = Int(0, size - 1)
    flags = Map(N, Bool(), init=...)
    marks = Map(N, Int(0, 2), init=...)
    place = Var(N, init=...)
    old = Int(0, 5, init=5)

    @init(flags=Map(N, Bool()), n=N)
    def begin(self, flags, n):
        require(n > 0 or flags[0])
        within(n < 2)
        self.flags = flags
        for i in self.N:
            self.marks[i] = 1 if i < n else 0
        self.place = n

    @init(n=N)
    def begin_anew(self, n):
        self.flags = {i: i == n for i in self.N}
        self.marks = {i: 2 for i in self.N}  # noqa: C420
        self.place = n
        self.old = 0


class Zero(Model):
    """The least values are initial ones, too: a step to them would change nothing."""

    N = Node(2)
    x = Int(0, 3, init=...)
    chosen = Set(N, init=...)

    @init(x=Int(0, 3), chosen=Set(N))
    def begin(self, x, chosen):
        self.x, self.chosen = x, chosen


class Perhaps(Model):
    """Not plain: whether a value is there hangs on the choice."""

    x = Int(0, 3, init=...)

    @init(y=Int(0, 3))
    def begin(self, y):
        if y > 1:
            return
        self.x = y


class Reads(Model):
    """What stood there before would be read."""

    x = Int(0, 3, init=...)

    @init(y=Int(0, 3))
    def begin(self, y):
        self.x = y
        self.x += 0


def made(model, folder):
    """Return the compiled result, the packed initial states from Python, and the number of choices Python pruned."""
    kernel = ModelBuild(model, folder).cached(kernel_for_build, ())
    compiled = compile_initial_states(model, kernel)
    transitions = list(model._interpreter.initial_transitions())
    states = [transition.state for transition in transitions if transition.state is not None]
    native = list(dict.fromkeys(map(kernel.codec.encode, states)))
    return compiled, native, sum(transition.cut for transition in transitions)


@pytest.mark.parametrize("model", [Ring, Zero], ids=lambda model: model.__name__)
def test_compiled_initial_states_match_python(model, tmp_path):
    compiled, native, pruned = made(model(), tmp_path)
    assert len(native) > 3
    assert compiled.states == native
    assert sum(compiled.cuts.values()) == pruned


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", SHIPPED)
def test_compiled_initial_states_match_python_for_shipped_models(name, tmp_path):
    compiled, native, _ = made(find_model(name)(), tmp_path)
    assert compiled is None or sorted(compiled.states) == sorted(native)


@pytest.mark.parametrize("model", [Perhaps, Reads], ids=lambda model: model.__name__)
def test_init_with_early_return_or_state_read_is_not_compiled(model, tmp_path):
    kernel = ModelBuild(model(), tmp_path).cached(kernel_for_build, ())
    assert compile_initial_states(model(), kernel) is None


@pytest.mark.slow
def test_search_with_many_init_choices_finds_all_initial_states(tmp_path):
    model = Ring(size=10)
    assert MIN_CHOICES_TO_COMPILE < 10 * 2**10
    limits = Limits(None, None, None, None)
    with Exploration(ModelBuild(model, tmp_path), (), SearchOptions(limits, lambda: False, threads=1)) as run:
        states = {run.kernel.codec.encode(state) for state in model.initial_states()}
        assert set(run.initial.states) == states
        assert sum(run.initial.cuts.values()) == 8 * 2**10
