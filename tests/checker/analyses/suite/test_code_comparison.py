"""A property depends on every detector from which one that it reads may be computed."""

from dataclasses import replace

import pytest

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.claim import Fingerprinted, StepCode
from quorate.analyses.suite.claims.code_comparison import CodeComparison

LENGTH = 5
# Each action computes one flag from the next.
ACTIONS = tuple(Fingerprinted(f"copy{k}", "code", (f"flag{k}", f"flag{k + 1}")) for k in range(LENGTH))
DETECTORS = tuple(Fingerprinted(f"flag{k}", "init", steps=(f"copy{k}",)) for k in range(LENGTH))
PROPERTIES = tuple(Fingerprinted(f"safe{k}", "code", (f"flag{k}",)) for k in range(LENGTH))


def compare(old_actions, new_actions):
    old = CheckRecord(code=StepCode(old_actions, DETECTORS))
    new = CheckRecord(code=StepCode(new_actions, DETECTORS))
    return CodeComparison("check", old, new)


@pytest.mark.parametrize("edited", range(LENGTH))
def test_an_edit_affects_exactly_the_properties_downstream(edited):
    actions = list(ACTIONS)
    actions[edited] = replace(actions[edited], digest="other code")
    comparison = compare(ACTIONS, tuple(actions))
    assert tuple(filter(comparison.detector_losses, PROPERTIES)) == PROPERTIES[: edited + 1]


def test_further_claims_do_not_scan_the_actions_again():
    """A scan for each claim and detector dominated the time of a large suite whose results were all reused."""

    class CountedActions(tuple):
        scans = 0

        def __iter__(self):
            self.scans += 1
            return super().__iter__()

    actions = CountedActions(ACTIONS)
    comparison = compare(actions, ACTIONS)
    comparison.detector_losses(PROPERTIES[0])
    scans = actions.scans
    assert not any(map(comparison.detector_losses, PROPERTIES))
    assert actions.scans == scans > 0
