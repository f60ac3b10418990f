"""Shipped models have a clean receipt, but for those of which it says why not."""

import inspect

import pytest

from quorate import check
from quorate.analyses.mutation.mutation_testing import Setting
from quorate.analyses.receipt.receipt import receipt
from quorate.language.loading.finder import find_model, shipped_names
from quorate.language.properties.base import Violates

DOUBTS = {
    # the leader never falls silent, and so nobody stands against it
    "heartbeats": "DeadActions",
    # these show what a store cannot promise
    "consistency": "BreaksPromise",
    "nacos": "BreaksPromise",
    # a theorem about all rules at once: no small mistake in a step makes it false
    "cap": "NoticesNothing",
    # a theorem about quorums, which no step has a part in
    "proof-of-stake": "TrueByDefinition",
}
QUICK = ("consensus", "two-generals", "heartbeats", "consistency")


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[] if name in QUICK else [pytest.mark.full]) for name in shipped_names()]
)
def test_a_model_has_a_clean_receipt_if_it_deserves_one(name):
    doubts = [type(one).__name__ for one in receipt(Setting(name, {}, {}), workers=2).doubts]
    assert doubts[:1] == ([DOUBTS[name]] if name in DOUBTS else [])


LIMITS = [
    pytest.param(name, limit, id=f"{name}: {called}")
    for name in shipped_names()
    for called, limit in inspect.getmembers_static(find_model(name))
    if isinstance(limit, Violates)
]


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("name", "limit"), LIMITS)
def test_what_a_model_is_not_meant_for_does_break_it(name, limit, cache):
    model = find_model(name)(**limit.found_at)
    check(model, properties=[limit.property], cache_dir=cache).assert_violates(limit.property)
