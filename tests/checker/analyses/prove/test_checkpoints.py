"""A checkpoint splits a step for the parameterized prover, and never proves what a search refutes."""

import textwrap

import pytest

from quorate import check
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import ModelBuild
from quorate.language.loading.finder import find_model

MODEL = """
from quorate import *

class Split(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    x = Int(0, 9, init=0)
    y = Int(0, 9, init=0)

    @invariant
    def small(self):
        return self.x <= 3

    @step_invariant
    def slow(old, new):
        return new.y <= old.y + 1

    @action(flag=Bool())
    def step(self, flag):
"""


@pytest.fixture
def load(tmp_path):
    def load(body):
        path = tmp_path / "split.py"
        path.write_text(MODEL + textwrap.indent(body, " " * 8))
        model = find_model(str(path))()
        return model, ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["nodes"])

    return load


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("body", "holds", "is_proved"),
    [
        ("self.x = 1; checkpoint(self.x < 3); self.x += 1", True, True),
        ("self.x = 1; checkpoint(self.x < 2); self.x += 1; checkpoint(self.x < 3); self.x += 1", True, True),
        # The second part knows only the invariants and the fact, which must all hold at the checkpoint.
        ("self.x = 1; checkpoint(); self.x += 1", True, False),
        ("self.x = 4; checkpoint(); self.x = 1", True, False),
        ("self.x = 3; checkpoint(self.x < 3); self.x += 1", False, False),
        ("self.y = 1; checkpoint(False); self.x = 4", False, False),
        # A local and a branch condition belong to the earlier state.
        ("self.x = 4; old = self.x; self.x = 0; checkpoint(); self.x = old", False, False),
        ("if self.x == 0:\n    self.x = 3; checkpoint(); self.x += 1", False, False),
        # A path can bypass the checkpoint.
        ("self.y = 1\nif flag:\n    checkpoint(); return\nself.x = 4", False, False),
        ("self.y = 1\nif flag:\n    checkpoint()\nif flag:\n    self.x = 4", False, False),
    ],
)
def test_each_part_must_preserve_the_invariant(load, body, holds, is_proved):
    model, solver = load(body)
    assert bool(check(model, properties=["small"])) == holds
    assert (solver.answer(Query("step", 0, 0, (0,))).status == "yes") == is_proved


def test_a_step_invariant_is_proved_on_the_whole_step(load):
    _, solver = load("self.y += 1; checkpoint(); self.y += 1")
    assert solver.answer(Query("step", 1, 0, (0,))).status != "yes"


def test_a_checkpoint_in_a_loop_is_refused(load):
    _, solver = load("for n in self.N:\n    checkpoint()")
    assert ["checkpoint inside a loop" in error.message for error in solver.step_errors()] == [True]
