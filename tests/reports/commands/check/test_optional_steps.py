"""A hint, a suggestion or a drawing that fails is left out, and the verdict stays.

Regression: the suggestion of `--reduce` needed compiled code, and its error replaced the verdict.
"""

import pytest

from quorate.data.errors import Exit

pytestmark = [pytest.mark.slow_after_first, pytest.mark.never_sampled]

MODEL = """
import math
from quorate import *

class Counter(Model):
    n = Int(0, 9, init=0)

    @action
    def count(self):
        require(self.n < 3)
        self.n += 1

    @invariant
    def small(self):
        return self.n < 9

    @invariant
    def tiny(self):
        return self.n < 2

    @eventually
    def done(self):
        return self.n == 3

class Interpreted(Counter):
    @action
    def count(self):
        require(math.sqrt(self.n) < 2)
        self.n += 1
"""
STEPS = {
    "quorate_reports.commands.check.command.suggest_reduce": ("small", Exit.HOLDS),
    "quorate_reports.commands.check.command.suggest_next_steps": ("small", Exit.HOLDS),
    "quorate.analyses.vacuity.vacuity.vacuous_invariants": ("small", Exit.HOLDS),
    "quorate.execution.explanation.explain_violation.condition_lines": ("tiny", Exit.SAFETY),
    "quorate_reports.diagrams.sequence.svg.sequence_to_svg": ("tiny", Exit.SAFETY),
    "quorate.search.liveness.liveness.LivenessChecker._fairness_hints": ("done", Exit.LIVENESS),
}


@pytest.fixture(autouse=True)
def model(tmp_path, monkeypatch):
    (tmp_path / "counter.py").write_text(MODEL, encoding="utf-8")
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("step", STEPS)
@pytest.mark.hidden_bug("RuntimeError: planted")
def test_a_failing_step_is_named_and_keeps_the_verdict(quorate, monkeypatch, step):
    def fail(*_, **__):
        raise RuntimeError("planted")

    monkeypatch.setattr(step, fail)
    name, code = STEPS[step]
    outcome = quorate("check", "counter.py:Counter", "--only", name)
    assert outcome.code == code
    assert "planted" in outcome.out + outcome.err


@pytest.mark.parametrize(("limit", "code"), [(2, Exit.INCONCLUSIVE), (100, Exit.HOLDS)])
def test_an_interpreted_search_gets_no_suggestion_that_needs_compiled_code(quorate, monkeypatch, limit, code):
    monkeypatch.setattr("quorate_reports.commands.check.next_commands.LONG_SEARCH_SECONDS", 0.0)
    outcome = quorate("check", "counter.py:Interpreted", "--only", "small", "--max-states", limit)
    assert outcome.code == code
    assert "--reduce" not in outcome.out
    assert "suggestion" not in outcome.err
