"""A renaming, a new property and a new action lose no claim, and an update lists them."""

from pathlib import Path

import pytest
from git_projects import commit_project, edit_model, git, record_project

from quorate import check, run_suite
from quorate.analyses.suite.new_names import is_renamed_source
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow, pytest.mark.usefixtures("without_hunts")]

MODEL = """\
from quorate import *


class Counter(Model):
    top = Bound(2)
    Client = Node(2)
    Count = Int(0, top)
    count = Map(Client, Count, init=0)
    saved = Map(Client, Count, init=0)
    peak = Map(Client, Count, init=0)
    is_open = Map(Client, Bool(), init=False)

    @action(c=Client)
    def toggle(self, c):
        self.is_open[c] = not self.is_open[c]

    @action(c=Client)
    def bump(self, c):
        require(not self.is_open[c])
        within(self.count[c] < self.top)
        self.count[c] += 1

    @action(c=Client)
    def save(self, c):
        assert self.saved[c] >= 0, "in range"
        self.saved[c] = self.count[c]

    @after_step(c=Client)
    def record(self, c):
        self.peak[c] = max(self.peak[c], self.count[c])

    @invariant
    def lags(self):
        return all(self.saved[c] <= self.count[c] <= self.peak[c] for c in self.Client)
"""
SUITE = """\
[[check]]
model = "m.py"
parameters = { top = 1 }
properties = ["lags"]

[[check]]
model = "m.py"
strategy = "cover"

[[check]]
model = "m.py"
engine = "prove"
parameters = { top = "any" }

[[check]]
model = "m.py"
allow = "bump, save"
"""
PROPERTY = "    @invariant\n    def lags"
STEP = "        self.count[c] += 1\n"
BUG = STEP, STEP + "        if self.count[c] == 3:\n            self.count[c] = 0\n            self.saved[c] = 1\n"
RENAMINGS = {"top": "limit", "saved": "stored", "bump": "advance", "lags": "trails"}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch, quorate):
    """A committed project with the saved trace of a fixed bug, which only shows with a larger bound."""
    monkeypatch.chdir(tmp_path)
    Path("m.py").write_text(MODEL.replace(*BUG))
    assert quorate("check", "m.py", "-p", "top=3", "--no-z3").code == Exit.SAFETY
    Path("traces").mkdir()
    [trace] = Path("quorate-out").rglob("*.trace.json")
    trace.rename("traces/fixed.trace.json")
    record_project(MODEL, SUITE)
    commit_project()


def rename(names):
    for path in Path("m.py"), Path("quorate.toml"):
        for old, new in names.items():
            path.write_text(path.read_text().replace(old, new))


@pytest.mark.parametrize(
    "names",
    [RENAMINGS, *(pytest.param({old: new}, marks=pytest.mark.full) for old, new in RENAMINGS.items())],
    ids=" ".join,
)
def test_a_renaming_exits_with_0_before_and_after_an_update(names):
    rename(names)
    run_suite(workers=1).assert_verified()
    [update] = run_suite(update="behavior", workers=1).assert_verified().updates
    assert all(f"{old} to {new}" in update.edits[0] for old, new in names.items())
    git("commit", "-am", "Rename")
    run_suite(workers=1).assert_verified()


def test_a_saved_trace_still_catches_its_bug_after_two_renamings():
    for names in RENAMINGS, {"limit": "ceiling", "advance": "step_up"}:
        rename(names)
        run_suite(update="behavior", workers=1).assert_verified()
        git("commit", "-am", "Rename")
    edit_model(BUG[0], BUG[1].replace("saved", "stored"))
    [replay] = run_suite(only="*fixed*", workers=1).outcomes
    assert replay.exit_code == Exit.SAFETY


@pytest.mark.parametrize(
    "weakening",
    [
        ("Bound(2)", "Bound(1)"),
        ("Bound(2)", "Bound(2, maximum=9)"),
        (" <= self.peak[c] for", " for"),
        ('        assert self.saved[c] >= 0, "in range"\n', ""),
        ("< self.top)", "< min(self.top, 5))"),
    ],
)
def test_a_renaming_hides_no_weakening(weakening):
    edit_model(*weakening)
    rename(RENAMINGS)
    assert run_suite(workers=1).exit_code != Exit.HOLDS


def test_a_renaming_hides_no_change_of_the_suite():
    rename({"top": "limit", "limit = 1": "limit = 2"})
    assert run_suite(workers=1).lost_claims


def test_a_new_property_is_verified_and_listed():
    Path("quorate.toml").write_text(SUITE.replace('properties = ["lags"]\n', ""))
    edit_model(" <= self.peak[c] for", " for")
    run_suite(update=True, workers=1)
    git("commit", "-am", "Check all properties")
    condition = "all(self.count[c] <= self.peak[c] for c in self.Client)"
    new = f"    @invariant\n    def peaks(self):\n        return {condition}\n\n"
    edit_model(PROPERTY, new + PROPERTY)
    assert any("--update-behavior" in note for note in run_suite(workers=1).assert_verified().notes)
    assert run_suite(update="behavior", workers=1).updates[0].edits == ("new properties: peaks",)


def test_a_new_action_that_ends_in_after_step_puts_no_claim_in_doubt():
    new = "    @action(c=Client)\n    def lose(self, c):\n        self.is_open[c] = False\n\n"
    edit_model(PROPERTY, new + PROPERTY, "= not self.is_open[c]", "= True")
    result = run_suite(workers=1)
    assert (result.exit_code, result.lost_claims, result.uncompared) == (Exit.VACUOUS, (), ())
    assert run_suite(update="behavior", workers=1).updates[0].edits == ("new actions: lose", "changed actions: toggle")


def test_an_update_lists_a_removed_action(quorate):
    Path("quorate.toml").write_text(SUITE.replace("bump, save", "bump"))
    edit_model("    @action(c=Client)\n    def save", "    def save")
    assert "removed actions: save" in quorate("test", "--update", "--workers", 1).out


def test_a_new_monitor_keeps_the_proof_for_any_size_and_every_claim():
    feeding = "        self.invoke_read(c)\n        self.return_read(c, 0)\n"
    save = "        self.saved[c] = self.count[c]\n"
    edit_model(
        save, save + feeding, "    Count =", "    atomic = linearizable(Client, Var(Int(0, 1), init=0))\n    Count ="
    )
    assert check(find_model("m.py"), z3_time=None)
    result = run_suite(workers=1)
    assert (result.answer, result.lost_claims, result.uncompared) == ("verified", (), ())
    [proof] = [outcome for outcome in result.outcomes if outcome.proof]
    assert not any("client" in claim.subject.name for claim in proof.claims)
    assert {name for claim in proof.claims for name in claim.scope.integers.names} == {"top", "Client"}


def restart_with(model):
    Path("m.py").write_text(model)
    Path("traces/fixed.trace.json").unlink()
    Path("quorate.toml").write_text('[[check]]\nmodel = "m.py:Counter"\n')
    run_suite(update=True, workers=1)
    commit_project()


@pytest.mark.parametrize(
    ("other_edit", "code"),
    [
        ((), Exit.HOLDS),
        (("require(not self.is_open[c])", "require(self.is_open[c])"), Exit.VACUOUS),
        (("Bool(), init=False", "Bool(), init=True"), Exit.VACUOUS),
    ],
    ids=["alone", "with another guard", "with another initial state"],
)
def test_the_states_of_a_new_monitor_are_no_change_of_behavior(other_edit, code):
    restart_with(MODEL)
    toggle = "self.is_open[c] = not self.is_open[c]"
    feeding = ["if self.is_open[c]:", "    self.return_read(c, 0)", "else:", "    self.invoke_read(c)"]
    if "init=True" in "".join(other_edit):
        feeding[0] = "if not self.is_open[c]:"
    monitor = "    atomic = linearizable(Client, Var(Int(0, 1), init=0))\n"
    edit_model(toggle, "\n        ".join([*feeding, toggle]), "    Count =", monitor + "    Count =", *other_edit)
    assert run_suite(workers=1).exit_code == code


def test_a_local_that_is_renamed_at_only_some_uses_is_no_renaming():
    loop = "for c in self.Client:\n            peak = peak + self.saved[c]"
    counting = f"peak = 0\n        {loop}\n        return peak <= sum(self.count.values())"
    restart_with(MODEL + f"\n    @invariant\n    def total(self):\n        {counting}\n")
    edit_model("self.peak", "self.crest", "peak = Map", "crest = Map", "peak = peak +", "crest = peak +")
    assert run_suite(workers=1).exit_code != Exit.HOLDS


def test_a_new_name_that_overrides_a_member_of_a_base_class_is_no_renaming():
    base = "from quorate import *\n\n\nclass Base(Model):\n    limit = 1\n    x = Int(0, 3, init=0)\n\n"
    Path("base.py").write_text(base + "    @invariant\n    def small(self):\n        return self.x <= self.limit\n")
    step = "    @action\n    def step(self):\n        self.x = min(1, self.cap)\n"
    restart_with(f"from base import *\n\n\nclass Counter(Base):\n    cap = Param(3)\n\n{step}")
    rename({"cap": "limit"})
    assert run_suite(workers=1).exit_code != Exit.HOLDS


def test_a_project_that_the_process_loaded_earlier_does_not_affect_a_renaming(tmp_path_factory, monkeypatch):
    other = tmp_path_factory.mktemp("other")
    (other / "unrelated_counter.py").write_text(MODEL.replace("top", "limit"))
    monkeypatch.syspath_prepend(other)
    find_model("unrelated_counter:Counter")
    rename({"top": "limit"})
    run_suite(workers=1).assert_verified()


@pytest.mark.parametrize(("compared", "is_renaming"), [("done", True), ("ready", False)])
def test_a_string_must_be_renamed_at_all_its_uses(compared, is_renaming):
    source = "{0} = 1\nphase = '{0}'\nis_over = phase == '{1}'\n"
    old, new = source.format("ready", "ready"), source.format("done", compared)
    assert is_renamed_source(old.encode(), new.encode(), {"ready": "done"}) == is_renaming
