"""Proofs for any size of unrolled loops, distinctness, tuples and Byzantine quorums.

Each `false_` twin goes to the solver without validation or a search, and a separate search confirms that it is false.
"""

import pytest
from lemma_models import Byzantine, Distinct, Successor, Tuples, Unrolled
from validating import skip_validation, validate_fully

from quorate import (
    Bool,
    Model,
    Param,
    action,
    check,
    invariant,
    prove,
)
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import prover, query_solver
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.slow


FREE = {Unrolled: ["nodes"], Distinct: ["nodes"], Tuples: ["nodes"], Byzantine: ["nodes", "f"], Successor: ["top"]}


def names(model, *, are_true):
    return {prop.name for prop in model._meta.model_properties() if prop.name.startswith("false_") != are_true}


@pytest.mark.parametrize("model", FREE)
def test_only_the_true_invariants_are_proved(model, monkeypatch):
    skip_validation(monkeypatch)
    monkeypatch.setattr(query_solver, "MAX_SECONDS", 1.0)
    result = prover.prove_parameterized(
        ModelBuild(model), model._meta.model_properties(), (), FREE[model], ProofOptions(), Deadline()
    ).validated()
    assert not result.unsupported
    assert {goal.name for goal in result.goals} == names(model, are_true=True)


@pytest.mark.parametrize("model", FREE)
def test_a_search_violates_each_twin(model):
    for name in names(model, are_true=False):
        assert check(model(), properties=[name]).verdict.name == "violated", name


@pytest.mark.parametrize("model", FREE)
def test_the_encoding_is_exact(model):
    solver = query_solver.ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), FREE[model])
    assert all(solver.transition(index).is_exact for index in range(len(solver.system.actions)))
    result = validate_fully(solver, model(), range(len(solver.properties)), walks_everywhere=False)
    # Only samples can validate a quantifier over a computed range.
    sampled = ("property has_no_gap", "property false_last_is_missing") if model is Successor else ()
    assert result.coverage().undecided == sampled


GIGA = 10**9
HUGE = 2**59


class BeyondMachineIntegers(Successor):
    """In Python, each of these is false at x = 4 * GIGA."""

    @invariant
    def quotient_is_small(self):
        return all(value <= 3 * GIGA for value in {abs(self.x * GIGA) // GIGA})

    @invariant
    def minimum_is_large(self):
        return all(value >= -4 * HUGE for value in {min(-self.x * GIGA, 0)})

    @invariant
    def loop_is_short(self):
        total = 0
        for number in range(max(self.x * GIGA, 0) // HUGE):
            total = 2 * number - total
        return total <= 4


@pytest.mark.parametrize("name", ["quotient_is_small", "minimum_is_large", "loop_is_short"])
def test_no_bound_follows_from_the_range_of_machine_integers(name):
    assert prove(BeyondMachineIntegers, properties=[name], for_any=["top"], workers=1, generalize=False).unbounded == ()


class DistantRanges(Model):
    """In Python, each of these is false at top = 4 * GIGA."""

    top = Param(0)
    flag = Bool(init=False)

    @action
    def flip(self):
        self.flag = not self.flag

    @invariant
    def element_is_small(self):
        first = self.top * GIGA
        return all(value <= 4 for number in range(first, first + 1) for value in {number // HUGE})

    @invariant
    def element_is_large(self):
        first = -self.top * GIGA
        return all(value >= -4 for number in range(first, first + 1) for value in {number // HUGE})

    @invariant
    def even_element_is_small(self):
        first = self.top * GIGA
        return all(value <= 4 for number in range(first, first + 1, 2) for value in {number // HUGE})

    @invariant
    def count_is_small(self):
        return all(value <= 2 for value in {sum(1 for _ in range(4 * HUGE - 2, 4 * HUGE - 100 + self.top))})


@pytest.mark.parametrize("name", ["element_is_small", "element_is_large", "even_element_is_small", "count_is_small"])
def test_a_loop_variable_can_exceed_the_range_of_machine_integers(name):
    assert prove(DistantRanges, properties=[name], for_any=["top"], workers=1, generalize=False).unbounded == ()


def test_the_length_of_an_unrolled_sequence_stays_fixed():
    without = sorted(names(Unrolled, are_true=False))
    result = prove(Unrolled, without=without, for_any=["nodes", "length"], workers=1, generalize=False)
    assert result.unbounded == ("nodes",)
    assert result.only_at == (("length", 2),)
