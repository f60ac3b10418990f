"""With the recorded version in git, a refactoring exits with 0, and only a weaker check loses a claim."""

from pathlib import Path

import pytest
from git_projects import commit_project, edit_model, git, record_project

from quorate import run_suite
from quorate.analyses.suite.claims.loss_entries import group_losses
from quorate.data.errors import UsageError

pytestmark = [pytest.mark.never_sampled, pytest.mark.usefixtures("without_hunts")]

REPLICA = """\
from quorate import *


class Replica(Model):
    top = Param(2, minimum=1)
    is_eager = Param(False)
    Update = Message(value=Int(0, top))
    network = Network(Update)
    primary = Int(0, top, init=0)
    backup = Int(0, top, init=0)
    turn = Int(0, 2, init=0)
    stale = Int(0, 1, init=0)

    def eager(self):
        return self.is_eager

    def is_behind(self):
        return self.backup <= self.primary

    def install(self, value):
        assert self.is_behind(), "the backup is never ahead"
        self.backup = value

    @action(fair="weak")
    def write(self):
        require(self.primary < self.top and self.is_behind())
        self.primary += 1
        self.network.send(self.Update(value=self.primary))

    @receive(Update, fair="weak")
    def on_update(self, m):
        require(m.value > self.backup)
        if self.eager():
            self.turn = 0
        self.install(m.value)

    @action
    def rotate(self):
        self.turn = (self.turn + 1) % 3

    @action
    def read(self):
        require(self.turn < 2)
        if self.backup > self.primary:
            require(self.stale < 1)
            self.stale += 1

    @invariant
    def ordered(self):
        return self.backup <= self.primary

    @invariant
    def no_stale_read(self):
        return self.stale == 0

    @step_invariant
    def grows(old, new):
        return new.primary >= old.primary

    @reachable
    def replicated(self):
        return self.backup == self.top

    @eventually
    def written(self):
        return self.primary == self.top

    @recoverable
    def first_turn(self):
        return self.turn == 0
"""
SEARCHES = '[[check]]\nmodel = "m.py"\nparameters = { top = [2, 4], is_eager = [false, true] }\n'
SEARCH = '[[check]]\nmodel = "m.py"\n'
PROOF = SEARCH + 'engine = "prove"\nparameters = { n = "any" }\n'
COUNTERS = """\
from quorate import *


class Counters(Model):
    n = Param(2, minimum=1)
    x = Int(0, n, init=0)
    y = Int(0, n, init=0)
    overtook = Bool(init=False)

    def is_behind(self):
        return self.y <= self.x

    @action
    def advance(self):
        require(self.x < self.n and self.is_behind())
        self.x += 1

    @action
    def catch_up(self):
        require(self.y != self.x)
        if not self.is_behind():
            self.overtook = True
        self.y = self.x

    @invariant
    def never_overtook(self):
        return not self.overtook

    @invariant
    def ordered(self):
        return self.x >= self.y
"""
ORDERED = "def ordered(self):\n        return self.backup <= self.primary"
INSTALL = "        self.install(m.value)\n"
GUARD = "        require(m.value > self.backup)\n"


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def record(model, suite):
    record_project(model, suite)
    commit_project()


def after(*replacements, model=REPLICA, suite=SEARCH, **options):
    record(model, suite)
    edit_model(*replacements)
    result = run_suite(workers=1, **options)
    assert not any(outcome.problems for outcome in result.outcomes)
    assert not any("internal error" in loss.obstacle for loss in result.uncompared)
    assert not any("internal error" in note for note in result.notes)
    return result


def ordered(condition):
    return ORDERED, f"def ordered(self):\n        return {condition}"


def install_if(condition):
    return INSTALL, f"        if {condition}:\n    {INSTALL}        else:\n            self.backup = m.value\n"


REFACTORINGS = {
    "equivalent invariant": ordered("not self.backup > self.primary"),
    "stronger invariant": ordered("self.backup <= self.primary and self.stale < 1"),
    "step invariant": ("new.primary >= old.primary", "new.primary - old.primary > -1"),
    "goal": ("return self.backup == self.top", "return self.backup >= self.top"),
    "liveness": ("return self.primary == self.top", "return not self.primary < self.top"),
    "recoverable": ("return self.turn == 0", "return self.turn < 1"),
    "guard": ("m.value > self.backup", "m.value - 1 >= self.backup"),
    "renamed and tidied fair action": ("def write", "def put", "self.primary < self.top", "self.primary != self.top"),
    "renamed message": ("Update", "Replicate", "on_update", "on_replicate"),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("replacements", REFACTORINGS.values(), ids=REFACTORINGS)
def test_a_refactoring_exits_with_0(replacements):
    assert after(*replacements).exit_code == 0


CHANGES = {
    "guard": ("m.value > self.backup", "m.value == self.backup + 1"),
    "same counts": ("self.turn + 1", "self.turn + 2"),
    "new action": (
        "    @action\n    def read",
        "    @action\n    def copy(self):\n        self.install(self.primary)\n\n    @action\n    def read",
    ),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("replacements", CHANGES.values(), ids=CHANGES)
def test_an_edited_protocol_loses_no_claim(replacements):
    result = after(*replacements, suite=SEARCHES)
    assert (result.exit_code, result.lost_claims) == (10, ())
    run_suite(update="behavior", workers=1).assert_verified()
    run_suite(workers=1).assert_verified()


WEAKER_PROPERTIES = {
    "invariant": (ordered("self.backup <= self.primary + 1"), "only the old version rejects this state:"),
    "step": (
        ("new.primary >= old.primary", "new.primary + 1 >= old.primary"),
        "only the old version rejects this step:",
    ),
    "goal": (("self.backup == self.top", "self.backup >= 1"), "only the new goal accepts this state:"),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("replacements", "heading"), WEAKER_PROPERTIES.values(), ids=WEAKER_PROPERTIES)
def test_a_weaker_property_is_shown_with_a_state(replacements, heading):
    [loss] = after(*replacements).lost_claims
    assert (loss.change, loss.details[0]) == ("is weaker", heading)


@pytest.mark.slow
def test_a_weaker_property_has_one_entry_for_searches_and_proofs():
    suite = SEARCH + "parameters = { n = 5 }\n" + PROOF
    result = after("return not self.overtook", "return not self.overtook or self.y > 3", model=COUNTERS, suite=suite)
    assert [entry.line for entry in group_losses(result.lost_claims)] == ['never_overtook is weaker, in "m.py -p n=5"']
    assert not result.uncompared


def test_only_the_old_invariant_rejects_the_state():
    [loss] = after(*ordered("self.backup <= self.primary + 1")).lost_claims
    state = dict(line.strip().split(" = ") for line in loss.details[1:3])
    assert int(state["backup"]) == int(state["primary"]) + 1


WEAKENINGS = {
    "liveness": ("return self.primary == self.top", "return self.primary >= 1"),
    "recoverable": ("return self.turn == 0", "return self.turn <= 1"),
    "assertion": ("assert self.is_behind(),", "assert self.is_behind() or value,"),
    "assertion after its write": (
        "        self.backup = value\n",
        "",
        "        assert self.is_behind()",
        "        self.backup = value\n        assert self.is_behind()",
    ),
    "helper that a guard shares": ("self.backup <= self.primary\n\n    def install", "True\n\n    def install"),
    "counter that guards its own range": ("self.stale += 1", "self.stale += 0"),
    "bypass": install_if("m.value == 1"),
    "bypass at a larger size": install_if("m.value < 3"),
    "bypass behind an unedited switch": install_if("self.eager()"),
    "bypass in another step": (INSTALL, f"        if self.is_behind():\n    {INSTALL}"),
    "bypass beside another type": ("turn = Int(0, 2,", "turn = Int(0, 3,", "% 3", "% 4", *install_if("m.value == 1")),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("replacements", WEAKENINGS.values(), ids=WEAKENINGS)
def test_a_weakening_is_lost_and_shown_with_its_diff(replacements):
    result = after(*replacements, suite=SEARCHES)
    # z3 cannot show that a moved assertion, which never fails in either place, is weaker.
    is_moved = replacements == WEAKENINGS["assertion after its write"]
    assert result.exit_code == (20 if is_moved else 10)
    [first, *_] = group_losses(result.uncompared if is_moved else result.lost_claims)
    assert any(line.startswith(("+", "-")) for line in first.details)


@pytest.mark.slow
def test_an_assertion_before_a_guard_also_checks_the_disabled_steps():
    is_new = "        is_new = m.value > self.backup\n"
    require = "        require(is_new)\n"
    model = REPLICA.replace(GUARD, is_new).replace(INSTALL, INSTALL + require)
    assert after(INSTALL + require, require + INSTALL, model=model).lost_claims


@pytest.mark.slow
def test_an_edited_check_has_one_entry_with_its_new_helper():
    helper = "    def is_stale(self):\n        return self.backup - self.primary > 0\n\n    def eager"
    result = after("if self.backup > self.primary", "if self.is_stale()", "    def eager", helper, suite=SEARCHES)
    [entry] = group_losses(result.lost_claims)
    assert entry.line == "no_stale_read may be weaker: the check in read was edited, in 4 checks"
    assert {"+     if self.is_stale():", "+ def is_stale(self):"} <= set(entry.details)
    assert not any("Param" in line for line in entry.details)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("replacements", "exit_code"),
    [
        (("self.x >= self.y", "self.x - self.y > -1"), 0),
        (("self.x < self.n and", "self.x != self.n and"), 0),
        (("return not self.overtook", "return not self.overtook or self.y > 9"), 20),
        (("return self.y <= self.x", "return self.y <= self.x or self.y > 2"), 10),
        (("return self.y <= self.x", "return self.y <= self.x or self.y > 9"), 20),
    ],
)
def test_a_proof_for_any_size_is_not_cleared_at_one_size(replacements, exit_code):
    result = after(*replacements, model=COUNTERS, suite=PROOF)
    assert (result.exit_code, bool(result.lost_claims)) == (exit_code, exit_code == 10)


@pytest.mark.slow
@pytest.mark.parametrize(("divisor", "is_undecided"), [(2, False), (50, True)])
def test_only_a_majority_is_no_threshold(divisor, is_undecided):
    edit = "return self.y <= self.x", f"return self.y <= self.x and self.n // {divisor} <= self.n"
    result = after(*edit, model=COUNTERS, suite=PROOF)
    assert bool(result.uncompared) == is_undecided


@pytest.mark.slow
def test_a_role_and_an_accessor_with_a_precondition_make_no_function_a_check():
    """A suite without a search lists every variable as a detector."""
    accessor = '\n    def room(self):\n        assert self.x <= self.n, "in range"\n        return self.n - self.x\n'
    model = COUNTERS.replace("self.x < self.n and", "self.is_up and self.room() > 0 and") + accessor
    model = model.replace("    overtook =", "    is_up = Bool(init=True)\n    overtook =")
    model = model.replace("self.x >= self.y", "self.x >= self.y or not self.is_up")
    model += "\n    @action\n    def wait(self):\n        require(self.is_up and self.room() > 0)\n"
    result = after(
        "require(self.is_up and self.room() > 0)", "require(self.room() >= 1 and self.is_up)", model=model, suite=PROOF
    )
    assert result.exit_code == 0


@pytest.mark.slow
def test_a_caller_cannot_tighten_a_bound_at_a_larger_size():
    model = COUNTERS.replace("require(self.x < self.n and self.is_behind())", "self.limit(self.n)")
    model += "\n    def limit(self, top):\n        within(self.x < top)\n"
    suite = SEARCH + "parameters = { n = [2, 5] }\n"
    result = after("self.limit(self.n)", "self.limit(min(self.n, 2))", model=model, suite=suite)
    assert any("tighter bound" in loss.change for loss in result.lost_claims)


@pytest.mark.slow
def test_the_history_that_a_checked_lemma_reads_is_a_detector():
    model = COUNTERS.replace("    overtook =", "    peak = History(Int(0, n, init=0))\n    overtook =")
    model = model.replace("self.x += 1\n", "self.x += 1\n        self.peak = self.x\n")
    model += "\n    def below_peak(self):\n        return self.x <= self.peak\n\n    lemmas = [invariant(below_peak)]\n"
    result = after(
        "self.peak = self.x", "self.peak = self.n", model=model, suite=SEARCH + 'properties = ["below_peak"]'
    )
    assert [loss.subject for loss in result.lost_claims] == ["below_peak"]


@pytest.mark.slow
def test_a_stronger_property_claims_less_if_it_must_be_violated():
    model = COUNTERS.replace("self.x >= self.y", "self.x != 2")
    suite = SEARCH + 'verdict = "violated"\nproperty = "ordered"\n'
    result = after("self.x != 2", "self.x == 0", model=model, suite=suite)
    assert [loss.subject for loss in result.lost_claims] == ["ordered"]


@pytest.mark.slow
def test_an_assertion_in_a_process_is_quoted_as_written():
    process = (
        '\n    @process\n    def audit(self):\n        yield "start"\n        assert self.y <= self.x, "ordered"\n'
    )
    result = after("assert self.y <= self.x", "assert self.y <= self.n", model=COUNTERS + process)
    assert '+     assert self.y <= self.n, "ordered"' in result.lost_claims[0].details


@pytest.mark.slow
def test_a_version_that_the_baseline_does_not_record_clears_nothing():
    """The weaker invariant was committed with a touched baseline, so git alone would show an equivalent edit."""
    record(REPLICA, SEARCH)
    edit_model(*ordered("self.backup <= self.primary + 1"))
    Path("quorate.lock").write_text(Path("quorate.lock").read_text() + "\n")
    git("commit", "-am", "Weaken")
    edit_model("self.primary + 1", "1 + self.primary + 0")
    assert [loss.subject for loss in run_suite(workers=1).uncompared] == ["ordered"]


def test_only_a_full_update_accepts_a_loss_and_notes_it():
    assert after(*ordered("self.backup <= self.primary + 1"), update="behavior").exit_code == 10
    git("diff", "--exit-code", "quorate.lock")
    with pytest.raises(UsageError):
        run_suite(update="behaviour", workers=1)

    sentence = '# Lost claim, accepted by --update: ordered is weaker, in "m.py"'
    result = run_suite(update=True, workers=1)
    assert (result.exit_code, [loss.subject for loss in result.accepted_losses]) == (0, ["ordered"])
    assert sentence in Path("quorate.lock").read_text().splitlines()
    # A later update does not hide it from the reviewer.
    run_suite(update=True, workers=1).assert_verified()
    assert Path("quorate.lock").read_text().splitlines().count(sentence) == 1
