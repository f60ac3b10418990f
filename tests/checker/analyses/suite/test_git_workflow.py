"""Shallow clones, merges, outdated baselines and edits beyond a search do not change the answer silently."""

from pathlib import Path

import pytest
from git_projects import git

from quorate import run_suite
from quorate.data.errors import UsageError

pytestmark = pytest.mark.slow

MODEL = """\
from quorate import *

class Counter(Model):
    top = Param(2)
    n = Int(0, 9, init=0)

    @action
    def step(self):
        require(self.n < self.top and self.n < 5)
        self.n += 1

    @action
    def reset(self):
        self.n = 0

    @invariant
    def safe(self):
        return self.n <= 8
"""
EXTRA = "\n    @invariant\n    def extra(self):\n        return self.n != 7\n"
SUITE = '[[check]]\nmodel = "m.py"\n'
LOCK = Path("quorate.lock")
BUG = "self.n = 0", "self.n = 9 if self.n == 3 else 0"
HARMLESS = "self.n = 0", "self.n = 1 if self.n == 3 else 0"


def run(**options):
    return run_suite(workers=1, **options)


def commit(model, suite=SUITE, *, update=False):
    Path("m.py").write_text(model)
    Path("quorate.toml").write_text(suite)
    if update:
        run(update=True).assert_verified()
    git("add", ".")
    git("commit", "--allow-empty", "-m", "Edit")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    git("init")
    commit(MODEL, update=True)


@pytest.mark.parametrize("edit", [BUG, ("<= 8", "< 9")])
def test_a_shallow_clone_is_named_with_its_remedy(edit, tmp_path, monkeypatch):
    commit(MODEL.replace(*edit))
    git("commit", "--allow-empty", "-m", "Unrelated")
    git("clone", "--depth=2", tmp_path.as_uri(), "clone")
    monkeypatch.chdir("clone")
    for result in (run(), run(base="HEAD~")):
        assert not result
        assert any("git fetch --unshallow" in edit.obstacle for edit in result.uncompared)


def test_base_notices_losses_that_were_never_recorded():
    stronger = MODEL.replace("<= 8", "<= 6").replace("self.n += 1", "self.n += 1\n        assert self.n > 0, 'up'")
    commit(stronger + EXTRA, SUITE * 2 + 'name = "large"\nparameters = { top = 4 }\n')
    Path("m.py").write_text(stronger.replace("<= 6", "< 7") + EXTRA)
    unchanged = run(base="HEAD").base
    assert (unchanged.lost, unchanged.notes) == ((), ())
    commit(MODEL)
    subjects = {loss.subject for loss in run(base="HEAD~").base.lost}
    assert subjects == {'the check "large"', "safe", "extra", "the assertion 'up' in step"}


@pytest.mark.parametrize(("model", "lost"), [(MODEL + EXTRA, set()), (MODEL, {"extra"})], ids=["kept", "removed"])
def test_base_follows_a_check_that_names_its_default(model, lost):
    commit(MODEL + EXTRA)
    commit(model, SUITE + "parameters = { top = 2 }\n")
    assert {loss.subject for loss in run(base="HEAD~").base.lost} == lost


def test_a_merge_keeps_the_claims_of_both_sides():
    ours = LOCK.read_text()
    commit(MODEL + EXTRA, update=True)
    LOCK.write_text(f"<<<<<<< ours\n{ours}=======\n{LOCK.read_text()}>>>>>>> theirs\n")
    Path("m.py").write_text(MODEL)
    assert [loss.subject for loss in run(update="behavior").lost_claims] == ["extra"]
    Path("m.py").write_text(MODEL + EXTRA)
    run(update="behavior").assert_verified()


def test_only_a_full_update_replaces_an_unreadable_baseline():
    LOCK.write_text("[")
    with pytest.raises(UsageError, match="not valid TOML"):
        run(update="behavior")
    run(update=True).assert_verified()


@pytest.mark.parametrize("suite", [SUITE, SUITE + 'strategy = "cover"\n'], ids=["exact", "cover"])
def test_a_bug_beyond_the_search_is_found(suite):
    commit(MODEL, suite, update=True)
    commit(MODEL.replace(*BUG), suite)
    result = run(update="behavior")
    assert result.exit_code == 12
    assert "top = 3" in result.outcomes[-1].check_to_add


def test_a_hunt_says_what_it_tried():
    commit(MODEL.replace(*HARMLESS))
    result = run(update="behavior").assert_verified()
    assert any("larger top found no violation" in note for note in result.notes)


def test_an_older_violation_is_not_blamed_on_the_edit():
    tight = MODEL.replace("<= 8", "<= 2")
    commit(tight, update=True)
    commit(tight.replace(*HARMLESS))
    result = run(update="behavior").assert_verified()
    assert any("predates the edit" in note for note in result.notes)


@pytest.mark.parametrize(
    ("edit", "suite", "hunts"),
    [
        pytest.param(("self.n = 0", "self.n -= self.n"), SUITE, True, id="equivalent"),
        pytest.param(("self.n < 5", "self.n < 1"), SUITE, True, id="exercised"),
        pytest.param(HARMLESS, SUITE * 2 + 'engine = "prove"\nparameters = { top = "any" }\n', False, id="proved"),
    ],
)
def test_every_edit_that_no_proof_covers_starts_a_hunt(edit, suite, hunts):
    commit(MODEL, suite, update=True)
    commit(MODEL.replace(*edit), suite)
    result = run()
    assert result.answer == "verified"
    assert any("hunt" in note for note in result.notes) == hunts
