"""The mutation score of a receipt does not depend on the order in which the workers finish."""

import pytest

from quorate.analyses.mutation import mutation_testing
from quorate.analyses.mutation.checks import CheckSetup
from quorate.analyses.mutation.mutation_testing import MutantResult
from quorate.extensions.receipt import mutation_check
from quorate.host.deadline import Deadline

MODEL = """
from quorate import *


class Counter(Model):
    x = Int(0, 3, init=0)

    @action
    def up(self):
        require(self.x < 2)
        self.x += 1

    @invariant
    def small(self):
        return self.x < 3
"""


@pytest.mark.slow
@pytest.mark.parametrize("direction", [1, -1])
def test_search_for_a_kill_counts_mutants_up_to_the_first_violation(tmp_path, monkeypatch, direction):
    def run(self, mutants, workers):
        results = [
            MutantResult(mutant, "killed", "small", 0, ("small",))
            if i >= 2
            else MutantResult(mutant, "survived", "", 0)
            for i, mutant in enumerate(mutants)
        ]
        return results[::direction]

    monkeypatch.setattr(mutation_testing._MutantRunner, "run", run)
    monkeypatch.setattr(mutation_check, "FIRST_SAMPLE_SIZE", 1)
    (tmp_path / "counter.py").write_text(MODEL)
    inputs = {"small": mutation_check.PropertyInputs(True, False, frozenset({"up"}))}
    summary, findings, _ = mutation_check.run_mutation_stage(
        CheckSetup(str(tmp_path / "counter.py"), {}, {}), inputs, workers=2, deadline=Deadline(600)
    )
    assert (summary.killed, summary.tried, findings) == (1, 3, [])
