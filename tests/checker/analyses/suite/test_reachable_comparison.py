"""An edit that z3 finds different is compared in the reachable states. The oracle is a brute force in CPython."""

import shutil
from collections import Counter
from pathlib import Path

import pytest
from git_projects import commit_project, edit_model, record_project

from quorate import run_suite
from quorate.analyses.suite.edits import changed_actions, examiner, reachable_comparison
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model
from quorate.language.model import iter_initial_states
from quorate.smt.values import CannotEncode

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow, pytest.mark.usefixtures("without_hunts")]

MODEL = """\
from enum import Enum
from quorate import *


class Role(Enum):
    BACKUP = 0
    PRIMARY = 1


class Views(Model):
    last = Bound(2)
    Server = Node(2)
    View = Int(0, last)
    Sync = Message(src=Server, dst=Server, view=View)
    Ack = Message(src=Server, dst=Server, view=View)
    net = Network(Sync, Ack)
    view = Map(Server, View, init=0)
    acked = Map(Server, View, init=0)
    role = Map(Server, Role, init=Role.BACKUP)

    @action(s=Server)
    def lead(self, s):
        require(self.acked[s] == self.view[s])
        within(self.view[s] < self.last)
        self.view[s] += 1
        self.role[s] = Role.PRIMARY
        for b in self.Server:
            if b != s:
                self.net.send(self.Sync(src=s, dst=b, view=self.view[s]))

    @receive(Sync)
    def on_sync(self, m):
        self.net.send(self.Ack(src=m.dst, dst=m.src, view=m.view))

    @receive(Ack)
    def on_ack(self, m):
        if m.view > self.acked[m.dst]:
            self.acked[m.dst] = m.view
            self.role[m.dst] = Role.BACKUP

    @invariant
    def acks_are_old(self):
        return all(self.acked[s] <= self.view[s] for s in self.Server)
"""
NETWORKS = {"default": "", "fifo": ', order="fifo", capacity=2', "bag": ", duplicates=False, capacity=4"}
STORE = "self.acked[m.dst] = m.view"
REPLY = "        self.net.send(self.Ack(src=m.dst, dst=m.src, view=m.view))\n"
REFACTORING = (STORE, "self.acked[m.dst] = min(m.view, self.view[m.dst])")
EDITS = {
    "an equal value": REFACTORING,
    "an equal guard": ("self.acked[s] == self.view[s])", "self.acked[s] >= self.view[s])"),
    "an equal message in a loop": ("view=self.view[s]))", "view=self.acked[s] + 1))", "== self.view", ">= self.view"),
    "an equal enum": (
        "if m.view > self.acked[m.dst]:",
        "if m.view > self.acked[m.dst] and self.role[m.dst] == Role.PRIMARY:",
    ),
    "a write that no property reads": ("self.role[m.dst] = Role.BACKUP", "self.role[m.dst] = Role.PRIMARY"),
    "a late write": (
        "self.role[m.dst] = Role.BACKUP",
        "self.role[m.dst] = Role.PRIMARY if m.view == 2 else Role.BACKUP",
    ),
    "a late guard": (REPLY, "        require(m.view + self.view[m.dst] < 4)\n" + REPLY),
    "a message without effect": (REPLY, REPLY + "        self.net.send(self.Ack(src=m.dst, dst=m.src, view=0))\n"),
}


@pytest.fixture
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def start(strategy="cover", network="", model=MODEL):
        suite = f'[[check]]\nmodel = "m.py"\nstrategy = "{strategy}"\n'
        record_project(model.replace("Network(Sync, Ack", "Network(Sync, Ack" + network), suite)
        commit_project()

    return start


def run():
    result = run_suite(workers=1)
    assert not any("failed" in note for note in result.notes)
    return result


def steps_of(path):
    """Return all steps between the reachable states of a model, as text."""
    model = find_model(path)()
    states = list(iter_initial_states(model))
    seen, steps = set(states), Counter()
    for state in states:
        for step in model._interpreter.successors(state):
            steps[str(state.to_data()), step.action, str(step.arguments), str(step.state.to_data())] += 1
            states += [] if step.state in seen else [step.state]
            seen.add(step.state)
    return steps


def product_cases():
    """CI tries every edit under covering, and two on the other networks. The idle message would overflow those."""
    for edit in EDITS:
        yield "cover", "default", edit
        marks = () if edit in ("an equal message in a loop", "a late guard") else pytest.mark.full
        for strategy, network in () if edit == "a message without effect" else (("cover", "fifo"), ("exact", "bag")):
            yield pytest.param(strategy, network, edit, marks=marks)


@pytest.mark.parametrize(("strategy", "network", "edit"), list(product_cases()))
def test_the_search_of_the_product_agrees_with_brute_force(project, monkeypatch, edit, strategy, network):
    """Without any walks, only the search can find a difference, even in a state that it covers."""
    monkeypatch.setattr(reachable_comparison, "WALK_BLOCKS", 0)
    monkeypatch.setattr(examiner, "MAX_WALKED_CHECKS", 0)
    project(strategy, NETWORKS[network])
    shutil.copy("m.py", "old.py")
    edit_model(*EDITS[edit])
    is_equal = steps_of("old.py") == steps_of("m.py")
    assert is_equal == edit.startswith("an equal")
    result = run()
    assert (result.exit_code, bool(result.reachably_equal)) == (
        (Exit.HOLDS, True) if is_equal else (Exit.VACUOUS, False)
    )
    assert is_equal or any(change.executions for change in result.changes)


def test_the_headline_names_the_scope(project):
    project()
    edit_model(*REFACTORING)
    result = run()
    assert "on_ack was compared only in the states" in " ".join(str(result).split())
    assert not any("counts" in note for note in result.notes)


def test_a_difference_beyond_the_suites_sizes_is_shown(project):
    project()
    edit_model(STORE, "self.acked[m.dst] = min(m.view, self.view[m.dst], 2)")
    [change] = run().changes
    assert change.gained.parameters["last"] == 3


@pytest.mark.parametrize("strategy", ["exact", "cover"])
def test_a_repeated_message_is_a_difference(project, strategy):
    """No state shows that a message in transit is sent again, but liveness may depend on it."""
    resend = "            self.net.send(self.Sync(src=m.dst, dst=m.src, view=m.view))\n"
    project(strategy, model=MODEL.replace("= Role.BACKUP\n\n", f"= Role.BACKUP\n{resend}\n"))
    edit_model(resend, "")
    assert run().exit_code == Exit.VACUOUS


DORMANT = "        if m.view > self.view[m.dst]:\n            self.role[m.dst] = Role.PRIMARY\n"
UNUSED_ARM = "self.role[m.dst] = Role.PRIMARY if {} else self.role[m.dst]"
NESTED_ARM = UNUSED_ARM.format("self.view[m.dst] >= m.view").replace(
    "Role.PRIMARY", "(Role.PRIMARY if m.view > self.view[m.dst] else self.role[m.dst])"
)


@pytest.mark.parametrize("strategy", ["exact", "cover"])
@pytest.mark.parametrize("is_removed", [False, True])
def test_an_edited_line_that_no_search_runs_is_named(project, strategy, is_removed):
    plain, longer = "def on_ack(self, m):\n", "def on_ack(self, m):\n" + DORMANT
    project(strategy, model=MODEL.replace(plain, longer) if is_removed else MODEL)
    edit_model(*((longer, plain) if is_removed else (plain, longer)))
    result = run()
    assert result.exit_code == Exit.VACUOUS
    [line] = [line for change in result.changes for line in change.lines if "no search runs" in line]
    assert "`self.role[m.dst] = Role.PRIMARY` (m.py:38)" in line


def test_the_searches_decide_if_z3_gives_up(project, monkeypatch):
    def give_up(*_):
        raise CannotEncode("z3 has reached its limit")

    project()
    monkeypatch.setattr(changed_actions, "compare_action", give_up)
    edit_model(*REFACTORING)
    assert run().exit_code == Exit.HOLDS
    edit_model("def on_ack(self, m):\n", "def on_ack(self, m):\n" + DORMANT)
    assert run().exit_code == Exit.VACUOUS


def test_a_missing_old_version_stays_undecided(project):
    project()
    edit_model(*REFACTORING)
    shutil.rmtree(".git")
    result = run()
    assert result.exit_code == Exit.INCONCLUSIVE
    assert not any("counts" in note for note in result.notes)


@pytest.mark.parametrize(("members", "code"), [("", Exit.HOLDS), ("    CORRUPT = 2\n", Exit.VACUOUS)])
def test_a_variable_is_a_flag_only_if_it_has_a_value_that_no_run_gives_it(project, members, code):
    model = MODEL.replace("    PRIMARY = 1\n", "    PRIMARY = 1\n" + members)
    model = model.replace("def on_ack(self, m):\n", "def on_ack(self, m):\n" + DORMANT)
    model = model.replace("require(self.acked[s] == self.view[s])", "require(self.role[s] == Role.BACKUP)")
    model = model.replace(REPLY, "        require(self.role[m.src] == Role.PRIMARY)\n" + REPLY)
    model = model.replace("self.acked[s] <= self.view[s]", "self.role[s] == Role.BACKUP or self.view[s] > 0")
    project(model=model)
    edit_model(
        "self.role[s] = Role.PRIMARY", "self.role[s] = [Role.BACKUP, Role.PRIMARY][int(self.acked[s] < self.view[s])]"
    )
    assert run().exit_code == code


def test_an_equal_edit_does_not_excuse_a_new_constraint(project):
    project()
    constraint = "    @constraint\n    def few(self):\n        return sum(self.view.values()) < 5\n\n    @invariant"
    edit_model(*REFACTORING, "    @invariant", constraint)
    assert [loss.kind for loss in run().lost_claims] == ["assumption"]


def test_a_first_constraint_is_not_blamed_on_an_upgrade(project):
    project("exact")
    constraint = "    @constraint\n    def few(self):\n        return sum(self.view.values()) < 3\n\n    @invariant"
    edit_model("    @invariant", constraint)
    [outcome] = run().outcomes
    assert outcome.differences
    assert outcome.upgrade_note is None


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (
            "if m.view > self.view[m.dst]: self.role[m.dst] = Role.PRIMARY",
            ("]: self.role[m.dst]", "]: self.role[m.src]"),
        ),
        (DORMANT.strip(), ("m.view > self.view[m.dst]", "m.view > self.view[m.dst] + 1")),
        (UNUSED_ARM.format("m.view > self.view[m.dst]"), ("Role.PRIMARY if", "Role.BACKUP if")),
        (UNUSED_ARM.format("self.last > 9"), ("Role.PRIMARY if", "Role.BACKUP if", *REFACTORING)),
        (NESTED_ARM, (">= m.view else", ">= 1 else", *REFACTORING)),
    ],
    ids=["one line", "an edited condition", "an arm", "an arm that the compiler omits", "an arm inside an arm"],
)
def test_a_statement_has_not_run_because_its_condition_has(project, old, new):
    project(model=MODEL.replace("def on_ack(self, m):\n", f"def on_ack(self, m):\n        {old}\n"))
    edit_model(*new)
    assert any("no search runs" in line for change in run().changes for line in change.lines)


def test_an_edit_of_the_arm_that_runs_is_verified(project):
    project(model=MODEL.replace(STORE, "self.acked[m.dst] = m.view if m.view <= self.view[m.dst] else 0"))
    edit_model("= m.view if", "= m.view + max(0, self.acked[m.src] - self.view[m.src]) if")
    assert run().reachably_equal == ("on_ack",)


def test_a_helper_of_one_expression_runs(project):
    project()
    helper = "    def is_acked(self, s):\n        return self.acked[s] >= self.view[s]\n\n    @action"
    edit_model("self.acked[s] == self.view[s]", "self.is_acked(s)", "    @action", helper)
    assert run().reachably_equal == ("lead",)


def test_any_search_of_the_suite_may_run_an_edited_line(project):
    subclass = "\n\nclass Longer(Views):\n    pass\n"
    late = "        if m.view > 2:\n            self.acked[m.dst] = max(self.acked[m.dst], m.view)\n"
    project(model=MODEL.replace("def on_ack(self, m):\n", "def on_ack(self, m):\n" + late))
    Path("m.py").write_text(Path("m.py").read_text() + subclass)
    checks = [("Views", 2), ("Longer", 3)]
    Path("quorate.toml").write_text(
        "".join(f'[[check]]\nmodel = "m.py:{n}"\nparameters = {{ last = {v} }}\n' for n, v in checks)
    )
    run_suite(update=True, workers=1)
    commit_project()
    edit_model("max(self.acked[m.dst], m.view)", "max(self.acked[m.dst], min(m.view, self.view[m.dst]))", *REFACTORING)
    assert run().exit_code == Exit.HOLDS
