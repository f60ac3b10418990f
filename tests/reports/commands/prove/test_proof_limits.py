"""A suite says what limited its proof, and can raise the limit."""

from pathlib import Path

import pytest

from quorate.analyses.suite import proofs
from quorate.data.errors import Exit

GATE = """\
from quorate import *


class Gate(Model):
    guards = Param(2)
    width = Param(1, minimum=1, maximum=99)
    Guard = Node(guards)
    opening = Map(Guard, Int(0, 99), init=0)

    @action(g=Guard)
    def widen(self, g):
        self.opening[g] = self.width

    @invariant
    def is_narrow(self):
        return all(self.opening[g] < 50 for g in self.Guard)
"""


@pytest.fixture
def run_suite(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("gate.py").write_text(GATE)

    def run(settings):
        Path("quorate.toml").write_text(f'[[check]]\nmodel = "gate.py"\n{settings}\n')
        return quorate("test", "--workers", 1)

    return run


@pytest.mark.slow
def test_a_suite_says_why_its_proof_keeps_a_default(run_suite):
    outcome = run_suite('engine = "prove"\nparameters = { guards = "any" }')
    assert outcome.code == Exit.HOLDS
    assert "Other values of width were tried, but the proof failed at is_narrow" in " ".join(outcome.out.split())


@pytest.mark.slow
def test_a_suite_sets_the_query_time_of_a_proof(run_suite, monkeypatch):
    prove = proofs.prove_with_defaults

    def checked(*arguments, query_time, **options):
        assert query_time == 300
        return prove(*arguments, query_time=query_time, **options)

    monkeypatch.setattr(proofs, "prove_with_defaults", checked)
    assert run_suite('engine = "prove"\nquery_time = "5m"\nparameters = { width = 1 }').code == Exit.HOLDS


def test_a_search_has_no_query_time(run_suite):
    outcome = run_suite('query_time = "5m"')
    assert outcome.code == Exit.USAGE
    assert "query_time has no effect with check" in outcome.err
