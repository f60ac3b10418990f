"""A shipped model has the same verdicts, counts and traces when CPython runs its actions and properties."""

import pytest

from quorate import check
from quorate.compiler.build import ModelBuild
from quorate.data.verdict import Violated
from quorate.language.loading.finder import find_model, find_variants, installed_model_names

MAX_STATES = 1_200
QUICK = ("two-phase-commit", "paxos", "gossip")


def search(model, interpreted=(), **limits):
    return check(ModelBuild(model, interpreted=interpreted), threads=1, symmetry=False, **limits)


def summary(result):
    def steps(verdict):
        return isinstance(verdict, Violated) and [
            (step.action, step.arguments, step.state) for step in verdict.trace.steps
        ]

    verdicts = [(item.name, item.verdict.name, steps(item.verdict)) for item in result.properties]
    cuts = sorted((cut.condition, cut.count) for cut in result.cuts)
    return result.verdict.name, steps(result.verdict), verdicts, result.states, result.levels, result.actions, cuts


def compare_engines(model, *, stride):
    """Search natively, and again with every `stride`-th part in CPython. A depth limit stops both at one point."""
    states = search(model, max_states=MAX_STATES).states
    limits = {} if states.distinct < MAX_STATES else {"max_depth": max(2, states.depth - 1)}
    properties = (*model._meta.model_properties(), *model._meta.constraints())
    parts = [part.name for part in (*model._meta.actions[::stride], *properties[::stride])]
    assert ModelBuild(model, interpreted=parts).fallback() is not None
    native = search(model, **limits)
    assert summary(search(model, parts, **limits)) == summary(native)
    return native


def cases():
    others = [name for name in installed_model_names() if name not in QUICK]
    return [*QUICK, *(pytest.param(name, marks=pytest.mark.full) for name in others)]


@pytest.mark.slow_after_first
@pytest.mark.never_demoted
@pytest.mark.parametrize("name", cases())
@pytest.mark.parametrize("stride", [1, 2], ids=["all", "half"])
def test_interpreted_parts_give_the_native_result(name, stride):
    assert compare_engines(find_model(name)(), stride=stride).states.distinct > 1


@pytest.mark.slow
def test_interpreted_parts_find_the_same_counterexamples():
    results = [compare_engines(variant(), stride=1) for variant in find_variants(find_model("two-phase-commit"))]
    assert any(isinstance(result.verdict, Violated) for result in results)
