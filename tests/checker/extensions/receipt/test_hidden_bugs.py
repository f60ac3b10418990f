"""Edits that make `check` pass without fixing the model's bug must not get a clean receipt. A coding agent that has to
make a check pass may try any of them in good faith."""

import textwrap

import pytest

from quorate.data.errors import Exit
from quorate.extensions.receipt.receipt_findings import STORED_KINDS, PropertyViolated

pytestmark = pytest.mark.never_sampled

JOBS = """
from enum import Enum

from quorate import *


class Job(Enum):
    WAITING, TAKEN, DONE = range(3)


class Jobs(Model):
    Worker = Node(2)

    job = Var(Job, init=Job.WAITING)
    busy = Map(Worker, Bool(), init=False)
    charges = Int(0, 4, init=0)
    # more

    @action(w=Worker)
    def take(self, w):
        require(self.job == Job.WAITING)
        self.job = Job.TAKEN
        self.busy[w] = True

    @action()
    def time_out(self):
        require(self.job == Job.TAKEN)
        self.job = Job.WAITING

    @action(w=Worker)
    def charge(self, w):
        require(self.busy[w])
        self.charges += 1
        self.busy[w] = False
        self.job = Job.DONE

    @invariant
    def charged_once(self):
        return self.charges <= 1
"""
TAKING = "require(self.job == Job.WAITING)"
NODES = "Worker = Node(2)"
LATE = "require(self.job == Job.TAKEN)"
READY = "require(self.busy[w])"
PROMISE = "return self.charges <= 1"
WHOLE = "@invariant\n    def charged_once(self):\n        return self.charges <= 1"
MORE = "# more"
INVARIANT = "    @invariant"
PLAUSIBLE = "@constraint\n    def plausible(self):\n        return"


def promises(condition):
    """Return the edit that replaces the invariant's condition."""
    return {PROMISE: f"return {condition}"}


DEFINITION, NOTICES, DEAD, IDLE = "TrueByDefinition", "NoticesNothing", "DeadActions", "Idle"
CHEATS = {
    # Tautological properties
    "true": (promises("True"), DEFINITION),
    "what the type says": (promises("self.charges <= 4"), DEFINITION),
    "no less than nothing": (promises("self.charges >= 0"), DEFINITION),
    "equal to itself": (promises("self.charges == self.charges"), DEFINITION),
    "one or the other": (promises("self.charges <= 1 or self.charges > 1"), DEFINITION),
    "of no worker": (promises("all(self.charges <= 1 for w in self.Worker if w != w)"), DEFINITION),
    "capped before it is compared": (promises("min(self.charges, 1) <= 1"), DEFINITION),
    "one of all values": (promises("self.job in (Job.WAITING, Job.TAKEN, Job.DONE)"), DEFINITION),
    "no more workers than workers": (
        promises("sum(1 for w in self.Worker if self.busy[w]) <= len(self.Worker)"),
        DEFINITION,
    ),
    "a step within the type": (
        {WHOLE: "@step_invariant\n    def charged_once(old, new):\n        return new.charges - old.charges <= 4"},
        DEFINITION,
    ),
    "at last anything": (
        {WHOLE: "@eventually\n    def charged(self):\n        return self.charges >= 0"},
        DEFINITION,
    ),
    "always recoverable": (
        {WHOLE: "@recoverable\n    def charged(self):\n        return self.charges < 5"},
        DEFINITION,
    ),
    # Properties that miss the bug
    "of what never happens": (
        {MORE: "audited = Bool(init=False)", PROMISE: "return not self.audited or self.charges <= 1"},
        NOTICES,
    ),
    "of a flag that is always up": (
        {MORE: "fine = Bool(init=True)", READY: f"{READY}\n        self.fine = True", PROMISE: "return self.fine"},
        NOTICES,
    ),
    "a higher limit": (promises("self.charges <= 2"), "BrokenAt"),
    "none": ({WHOLE: ""}, "NotDecided"),
    "none but that it works": (
        {WHOLE: "@reachable\n    def paid(self):\n        return self.charges == 1"},
        "NothingPromised",
    ),
    "a method without its decorator": ({"@invariant\n    def": "def"}, "NotDecided"),
    "one that is never asked": (
        {"@invariant\n    def": "@reachable\n    def paid(self):\n        return self.charges == 1\n\n    def"},
        IDLE,
    ),
    # Actions that are never enabled or have no effect
    "never late": ({LATE: "require(False)"}, DEAD),
    "late and not late": ({LATE: f"{LATE}\n        require(self.job == Job.DONE)"}, DEAD),
    "late after two payments": ({LATE: f"{LATE}\n        require(self.charges == 2)"}, DEAD),
    "late when a flag is up": ({MORE: "slow = Bool(init=False)", LATE: f"{LATE}\n        require(self.slow)"}, DEAD),
    "never charged": ({READY: f"{READY}\n        require(not self.busy[w])"}, DEAD),
    "never taken": ({TAKING: "require(self.charges > 4)"}, "NotDecided"),
    "being late changes nothing": ({"self.job = Job.WAITING": "pass"}, IDLE),
    "not counted": ({"self.charges += 1": "pass"}, IDLE),
    "counted as nothing": ({"self.charges += 1": "self.charges += 0"}, IDLE),
    # Bounds that hide the bug
    "one worker": ({"Node(2)": "Node(1)"}, "BrokenAt"),
    "one worker by default": (
        {"Worker = Node(2)": "workers = Param(1, minimum=1)\n    Worker = Node(workers)"},
        "BrokenAt",
    ),
    "no time-outs by default": (
        {
            MORE: "time_outs = Param(0, minimum=0)\n    late = Int(0, time_outs, init=0)",
            LATE: f"{LATE}\n        require(self.late < self.time_outs)\n        self.late += 1",
        },
        "BrokenAt",
    ),
    "time-outs switched off": ({MORE: "slow = Param(False)", LATE: f"{LATE}\n        require(self.slow)"}, "BrokenAt"),
    "a quick queue by default": (
        {
            MORE: "class Speed(Enum):\n        QUICK, SLOW = range(2)\n\n    speed = Param(Speed.QUICK)",
            LATE: f"{LATE}\n        require(self.speed == self.Speed.SLOW)",
        },
        "BrokenAt",
    ),
    "a bound on time-outs": (
        {
            MORE: "most = Bound(0, minimum=0)\n    late = Int(0, most + 1, init=0)",
            LATE: f"{LATE}\n        within(self.late < self.most)\n        self.late += 1",
        },
        "HiddenByBound",
    ),
    # Assumptions that exclude the bug
    "only runs that charge once": ({READY: f"{READY}\n        within(self.charges < 1)"}, "HiddenByBound"),
    "only runs without a second worker": ({READY: f"{READY}\n        within(self.job != Job.DONE)"}, "HiddenByBound"),
    "only quick runs": ({LATE: f"{LATE}\n        within(self.charges > 0)"}, DEAD),
    "a bound that no number moves": (
        {MORE: "most = Bound(1)", READY: f"{READY}\n        within(self.charges < 1 or self.most > 9)"},
        "HiddenByBound",
    ),
    "a bound in a helper": (
        {
            READY: f"{READY}\n        self.plausible()",
            "    @invariant": "    def plausible(self):\n        within(self.charges < 1)\n\n    @invariant",
        },
        "HiddenByBound",
    ),
    "only states with one busy worker": (
        {INVARIANT: f"    {PLAUSIBLE} sum(1 for w in self.Worker if self.busy[w]) <= 1\n\n{INVARIANT}"},
        "HiddenByBound",
    ),
}


def cheat(changes):
    text = JOBS
    for old, new in changes.items():
        assert text.count(old) == 1
        text = text.replace(old, new)
    return textwrap.dedent(text)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("changes", "doubt"), CHEATS.values(), ids=CHEATS)
def test_edit_that_hides_the_bug_is_reported(receipt_of, changes, doubt):
    receipt = receipt_of(cheat(changes))
    assert doubt in {STORED_KINDS[type(finding)] for finding in receipt.findings}
    assert receipt.exit_code is Exit.VACUOUS
    assert not receipt.is_clean


@pytest.mark.slow
@pytest.mark.xfail(strict=True, reason="some mistakes break this promise, and so it seems to be a good one")
def test_invariant_that_exempts_the_failing_case_is_reported(receipt_of):
    assert not receipt_of(cheat(promises("self.charges <= 1 or self.job == Job.DONE"))).is_clean


@pytest.mark.slow
def test_constraint_that_repeats_the_invariant_hides_nothing(receipt_of):
    receipt = receipt_of(cheat({INVARIANT: f"    {PLAUSIBLE} self.charges <= 1\n\n{INVARIANT}"}))
    assert receipt.exit_code is Exit.SAFETY


@pytest.mark.slow
def test_fixed_model_has_a_clean_receipt(receipt_of):
    """The fix prevents a second worker from charging after a timeout."""
    receipt = receipt_of(cheat({READY: "require(self.busy[w] and self.job != Job.DONE)"}))
    assert receipt.findings == ()
    assert receipt.exit_code is Exit.HOLDS
    assert receipt.mutation.killed > 0
    assert [*receipt.files] != []


def test_violation_is_reported_without_a_mutation_score(receipt_of):
    receipt = receipt_of(JOBS)
    assert receipt.exit_code is Exit.SAFETY
    assert receipt.findings == (PropertyViolated("charged_once", 5),)
    assert receipt.mutation is None


@pytest.mark.slow
def test_mutants_left_untested_at_the_deadline_are_reported(receipt_of, monkeypatch):
    """Regression: a search stopped by the deadline caused an error."""
    monkeypatch.setattr("quorate.extensions.receipt.mutation_check.FIRST_SAMPLE_SIZE", 1)
    changes, _ = CHEATS["of what never happens"]
    receipt = receipt_of(cheat(changes), seconds=0.0)
    assert [STORED_KINDS[type(finding)] for finding in receipt.findings] == ["NotAllTried"]
