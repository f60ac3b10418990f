"""Proofs for any size run beside the searches, but reports do not depend on which of them finishes first."""

from dataclasses import replace

import pytest

from quorate.analyses.suite import scheduler
from quorate.analyses.suite.checks import ProofCheck
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.run import load_suites
from quorate.analyses.suite.runner import run_check
from quorate.data.errors import Exit

MODEL = """\
from quorate import Model, Node, Param, Set, action, invariant, require

class Lock(Model):
    clients = Param(2)
    Client = Node(clients)
    holders = Set(Client, init=set())

    @action(c=Client)
    def acquire(self, c):
        require(GUARD)
        self.holders.add(c)

    @invariant
    def is_exclusive(self):
        return all(a == b for a in self.holders for b in self.holders)
"""
SUITE = """\
[[check]]
name = "search"
model = "lock.py"

[[check]]
name = "proof"
model = "lock.py"
engine = "prove"
parameters = { clients = "any" }
"""


@pytest.fixture
def checks(tmp_path):
    def load(guard):
        (tmp_path / "lock.py").write_text(MODEL.replace("GUARD", guard))
        (tmp_path / "quorate.toml").write_text(SUITE)
        [suite] = load_suites([tmp_path])
        return suite.checks

    return load


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guard", "verdicts"), [("not self.holders", ["holds", "proved"]), ("True", ["violated", "not run"])]
)
def test_a_proof_that_finishes_first_is_reported_last_and_skipped_after_a_violation(
    checks, monkeypatch, guard, verdicts
):
    started = []

    def one_after_another(batch, _):
        for check in batch:
            started.append(check.label)
            yield run_check(check)

    monkeypatch.setattr(scheduler, "_run_in_parallel", one_after_another)
    outcomes = list(scheduler.run_checks(checks(guard), 2, bool))
    assert started == ["proof", "search"]
    assert [outcome.verdict for outcome in outcomes] == verdicts


@pytest.mark.slow
@pytest.mark.parametrize("workers", [1, 2])
def test_a_violation_cancels_the_proof_with_any_number_of_workers(checks, workers):
    started = []
    search, proof = scheduler.run_checks(checks("True"), workers, bool, lambda label, _: started.append(label))
    assert (search.verdict, proof.is_skipped) == ("violated", True)
    assert (proof.check.label in started) == (workers > 1)


def test_a_proof_is_recognized_although_its_outcome_has_other_defaults(checks, monkeypatch):
    def finish(check, _):
        changed = replace(check, fixed_defaults=("top=1",)) if isinstance(check, ProofCheck) else check
        return CheckOutcome(changed, "holds", Exit.HOLDS)

    monkeypatch.setattr(scheduler, "run_check", finish)
    monkeypatch.setattr(scheduler, "_run_in_parallel", scheduler._run_in_this_process)
    search, proof = checks("True")
    outcomes = scheduler.run_checks([search, proof], 2, bool)
    assert [isinstance(outcome.check, ProofCheck) for outcome in outcomes] == [False, True]


def test_each_proof_may_use_every_core(checks, monkeypatch):
    solvers = []

    def finish(check, resources):
        solvers.append(resources.solvers)
        return CheckOutcome(check, "holds", Exit.HOLDS)

    def run_here(work, jobs, *_):
        return ((job, work(job, bool, bool)) for job in jobs)

    monkeypatch.setattr(scheduler, "run_check", finish)
    monkeypatch.setattr(scheduler, "run_jobs", run_here)
    list(scheduler.run_checks(checks("True"), 8, bool))
    assert solvers == [8, 4]
