"""Progress of `raft-full` has no false alarms, and the suite combines every pair of features."""

from itertools import combinations

import pytest

from quorate import check, require
from quorate.analyses.suite.shipped import read_shipped_suite
from quorate_models.raft_full import Recovery

SWITCHES = ["async_disk", "transfer", "learners", "snapshots", "check_quorum", "pre_vote"]
FEATURES = [*SWITCHES, "crashes", "reads", "single", "joint"]


def features_of(entry):
    values = entry.parameters
    return {name for name in FEATURES if values.get(name, "0") not in ("0", "false")} | {values.get("membership")}


@pytest.mark.parametrize("model", ["raft-full:Recovery", "raft-full:RulesWithFallbacks"])
def test_every_pair_of_features_meets_in_a_search(model):
    checks = read_shipped_suite("raft-full").checks
    searches = [entry for entry in checks if entry.spec == model and entry.verdict != "sampled" and not entry.is_big]
    apart = [
        pair for pair in combinations(FEATURES, 2) if not any(features_of(entry) >= set(pair) for entry in searches)
    ]
    assert apart == [("single", "joint")]


class OneEntryPerRequest(Recovery):
    def append_entries(self, i, j, last):
        require(last <= self.next_index[i][j])
        super().append_entries(i, j, last)


@pytest.mark.full
def test_a_batch_limit_is_no_stall():
    assert (
        check(OneEntryPerRequest(servers=2, reads=0, fault_terms=3, fault_entries=2), strategy="exact").verdict.name
        == "holds"
    )


# The suite has one term of faults with a membership change, and at most two entries.
ADDITIONS = [*({name: True} for name in SWITCHES), {"crashes": 1}, {"reads": 1}, {"changes": 2}]
NEIGHBORS = [
    *({"fault_terms": 2, "fault_entries": 2} | addition for addition in ADDITIONS),
    {"fault_terms": 3, "fault_entries": 2},
    {"fault_terms": 1, "fault_entries": 3},
    {"fault_terms": 1, "fault_entries": 2, "late": 1},
]


@pytest.mark.full
@pytest.mark.parametrize("membership", ["single", "joint"])
@pytest.mark.parametrize("parameters", NEIGHBORS, ids=str)
def test_unedited_raft_recovers_just_outside_the_bounds_of_the_suite(membership, parameters):
    model = Recovery(servers=2, membership=membership, max_log=10, max_term=31, **{"reads": 0} | parameters)
    assert check(model, threads=1, strategy="exact").verdict.name == "holds"
