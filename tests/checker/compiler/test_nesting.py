"""The compiler's nesting limit: every engine handles the deepest accepted code, and deeper code is refused. Regression:
the engines are recursive, and an `elif` chain with 250 branches caused an internal error."""

import pytest

import quorate
from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

MODEL = """
from quorate import *


class M(Model):
    y = Int(0, 400, init=0)

    @action()
    def go(self):
{body}

    @invariant
    def holds(self):
        return {holds}
"""
STEP = "        require(self.y < 3)\n        self.y += 1"


def chain(n):
    branches = (f"        elif self.y == {i}:\n            self.y = {i + 1}\n" for i in range(1, n))
    return "        if self.y == 0:\n            self.y = 1\n" + "".join(branches), "self.y <= 400"


def returns(n):
    branches = (f"        if self.y == {i}:\n            self.y = {i + 1}\n            return\n" for i in range(n))
    return "".join(branches), "self.y <= 400"


DEEP = {
    "elif": chain,
    "sum": lambda n: (STEP, " + ".join(["self.y"] * n) + " < 400000"),
    "and, or": lambda n: (
        STEP,
        "".join(f"(self.y < 400 {'or' if i % 2 else 'and'} " for i in range(n)) + "True" + ")" * n,
    ),
    "if, else": lambda n: (STEP, "".join(f"self.y < 9 if self.y == {i} else " for i in range(n)) + "self.y > 0"),
    "calls": lambda n: (STEP, "max(self.y, " * n + "0" + ")" * n + " < 400"),
    "not": lambda n: (STEP, "not " * 2 * n + "self.y < 400"),
}


@pytest.fixture
def written(tmp_path):
    def write(make, n):
        body, holds = make(n)
        path = tmp_path / f"deep_{n}.py"
        path.write_text(MODEL.format(body=body, holds=holds))
        return find_model(f"{path}:M")()

    return write


@pytest.mark.parametrize("kind", DEEP)
def test_excessive_nesting_gives_one_diagnostic(kind, written):
    with pytest.raises(LoadError) as caught:
        compile_model(written(DEEP[kind], 150))
    assert [diagnostic.code for diagnostic in caught.value.diagnostics] == ["Q101"]


@pytest.mark.parametrize("kind", DEEP)
def test_nesting_beyond_pythons_limit_gives_at_most_one_diagnostic(kind, written):
    """Python's limit and error message vary between releases."""
    with pytest.raises(LoadError) as caught:
        compile_model(written(DEEP[kind], 20_000))
    assert len(caught.value.diagnostics) <= 1
    assert all(diagnostic.code in ("Q001", "Q101") for diagnostic in caught.value.diagnostics)


def deepest(make, written):
    """Return the most deeply nested model that the compiler accepts, found by bisection."""
    low, high = 10, 150
    while high - low > 1:
        middle = (low + high) // 2
        try:
            compile_model(written(make, middle))
            low = middle
        except LoadError:
            high = middle
    return written(make, low)


@pytest.mark.slow
@pytest.mark.parametrize("kind", DEEP)
def test_all_engines_handle_the_maximum_nesting_depth(kind, written):
    model = deepest(DEEP[kind], written)
    result = quorate.check(model, audit=True, z3_time=5)
    assert result.states.distinct >= 4
    prop = model._meta.model_properties()[0]
    assert quorate.explain_property(prop, model.at(model.initial_states()[0])) is not None
    assert quorate.prove(model, max_time=5, generalize=False).properties


def test_long_chain_of_early_returns_is_accepted(written):
    assert quorate.check(written(returns, 250)).states.distinct == 251
