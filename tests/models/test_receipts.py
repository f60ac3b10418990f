"""The receipts of shipped models have no findings, apart from the listed exceptions."""

import inspect

import pytest
from sample_sizes import IS_OPEN_ENDED

from quorate import check
from quorate.analyses.mutation.checks import CheckSetup
from quorate.extensions.receipt.receipt import build_receipt
from quorate.extensions.receipt.receipt_findings import STORED_KINDS
from quorate.language.loading.finder import find_model, installed_model_names
from quorate.language.properties.base import ExpectedViolation
from quorate_reports.cli.catalog import model_kinds, needs_covering

DOUBTS = {
    # The leader never stops sending heartbeats, so no follower starts an election.
    "heartbeats": "DeadActions",
    # These models exist to show guarantees that a store cannot give.
    "consistency": "BreaksPromise",
    "nacos": "BreaksPromise",
    # A theorem about quorums that does not depend on any action.
    "proof-of-stake": "TrueByDefinition",
}
QUICK = ("consensus", "two-generals", "heartbeats", "consistency")
# The mutants of one specification are slow, so only `make test-random` has the receipts of all.
SPECIFICATIONS = ("raft", "paxos", "gossip", "two-phase-commit")
NAMES = [
    name for name, kind in model_kinds().items() if IS_OPEN_ENDED or kind == "illustration" or name in SPECIFICATIONS
]
# A receipt needs the exact search, which is too large for some models.
NAMES = [name for name in NAMES if not needs_covering(name)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[] if name in QUICK else [pytest.mark.full]) for name in NAMES]
)
def test_receipt_is_clean_except_for_known_findings(name):
    findings = [STORED_KINDS[type(finding)] for finding in build_receipt(CheckSetup(name, {}, {}), workers=2).findings]
    assert findings[:1] == ([DOUBTS[name]] if name in DOUBTS else [])


LIMITS = [
    pytest.param(name, limit, id=f"{name}: {called}")
    for name in installed_model_names()
    for called, limit in inspect.getmembers_static(find_model(name))
    if isinstance(limit, ExpectedViolation)
]


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("name", "limit"), LIMITS)
def test_declared_limitation_violates_its_property(name, limit, cache):
    model = find_model(name)(**limit.found_at)
    check(model, properties=[limit.property], cache_dir=cache, strategy="exact").assert_violates(limit.property)
