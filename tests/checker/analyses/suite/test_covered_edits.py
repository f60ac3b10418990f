"""A covering search has no counts, and yet an edit of its model is compared, or the headline says that it was not."""

import shutil
from pathlib import Path

import pytest
from git_projects import commit_project, record_project

from quorate import run_suite
from quorate.analyses.suite.hunt import HUNT_SECONDS
from quorate.data.errors import Exit
from quorate.smt.values import CannotEncode

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow, pytest.mark.usefixtures("without_hunts")]

MODEL = """\
from quorate import *


class Rumor(Model):
    peers = Param(2, minimum=2)
    top = Bound(2, minimum=1)
    Peer = Node(peers)
    Update = Message(dst=Peer, version=Int(0, top), hops=Int(0, 999))
    Ack = Message(src=Peer, version=Int(0, top))
    net = Network(Update, Ack)
    version = Map(Peer, Int(0, top), init=0)
    writes = Int(0, 2, init=2)
    seen = Bool(init=False)
    is_broken = Bool(init=False)

    @action(p=Peer)
    def write(self, p):
        require(self.writes > 0)
        within(self.version[p] < self.top)
        self.writes -= 1
        self.version[p] += 1

    @action(p=Peer, q=Peer, fair="weak", fair_per=("p", "q"))
    def gossip(self, p, q):
        self.net.send(self.Update(dst=q, version=self.version[p], hops=0))
        self.net.send(self.Ack(src=p, version=0))

    @receive(Update, fair="weak")
    def merge(self, m):
        self.version[m.dst] = max(self.version[m.dst], m.version)
        self.seen = True

    @invariant
    def quiet(self):
        return len({self.version[p] for p in self.Peer}) <= 3 and not self.is_broken

    @eventually_always
    def converges(self):
        return min(self.version.values()) == max(self.version.values())
"""
CHECK = '[[check]]\nname = "{name}"\nmodel = "m.py"\nstrategy = "cover"\nparameters = {{ peers = {peers} }}\n'
SAFETY = CHECK.format(name="two", peers=2) + 'properties = ["quiet"]\n'
LIVENESS = CHECK.format(name="two", peers=2) + 'properties = ["converges"]\n'
ACK = "        self.net.send(self.Ack(src=p, version=0))\n"
PROPERTIES = "    @invariant\n"


@pytest.fixture
def after(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def after(*replacements, model=MODEL, suite=SAFETY, has_history=True):
        record_project(model, suite)
        commit_project()
        text = model
        for old, new in replacements:
            assert old in text
            text = text.replace(old, new)
        Path("m.py").write_text(text)
        if not has_history:
            shutil.rmtree(".git")
        return run_suite(workers=1)

    return after


def headline(result):
    [line] = (line for line in str(result).splitlines() if line.startswith(("✓", "?", "✗")))
    return line


def last_actions(result):
    [change] = result.changes
    return [trace and trace.steps[-1].action for trace in (change.gained, change.lost)]


@pytest.mark.parametrize("has_history", [True, False])
def test_a_lower_initial_budget_changes_a_temporal_check(after, has_history):
    result = after(("init=2", "init=1"), suite=LIVENESS, has_history=has_history)
    assert result.exit_code == Exit.VACUOUS
    assert headline(result).startswith("? Behavior changed")


def test_an_initial_value_that_no_property_reads_is_compared(after):
    result = after(
        ("writes = Int(0, 2, init=2)", "writes = Int(0, 3, init=3)"), suite=SAFETY.replace("2 }", "2, top = 1 }")
    )
    [change] = result.changes
    assert [trace.steps[-1].state["writes"] for trace in (change.gained, change.lost)] == [3, 2]


@pytest.mark.parametrize(
    ("old", "new", "actions"),
    [
        ("src=p, version=0", "src=p, version=self.version[p]", ["gossip", "gossip"]),
        ("hops=0))\n", "hops=0))\n        require(self.version[p] < 2 or p != q)\n", [None, "gossip"]),
        ("Ack = Message(src=Peer,", "Ack = Message(src=Peer | None,", [None, None]),
        (PROPERTIES, f"    @action(p=Peer)\n    def ping(self, p):\n    {ACK[4:]}\n{PROPERTIES}", ["ping", None]),
    ],
    ids=["another message", "a guard", "a wider field", "a new action"],
)
def test_a_step_that_no_property_observes_comes_with_an_example(after, old, new, actions):
    result = after((old, new))
    if any(actions):
        assert result.exit_code == Exit.VACUOUS
        assert last_actions(result) == actions
    else:
        assert not result.changes
        assert "the code of gossip could not be compared" in " ".join(str(result).split())


def test_an_example_has_no_needless_step(after):
    [change] = after(("src=p, version=0", "src=p, version=self.version[p] // 2")).changes
    assert [step.action for step in change.gained.steps[1:]] == ["write", "write", "gossip"]


def test_a_difference_at_one_size_is_found(after):
    suite = SAFETY + SAFETY.replace("two", "three").replace("= 2", "= 3")
    [change] = after(("src=p, version=0", "src=p, version=self.peers - 2"), suite=suite).changes
    assert change.gained.parameters["peers"] == 3


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (ACK, ACK + ACK),
        ("        self.seen = True\n", "        self.seen = True\n        self.net.send(m)\n"),
        (
            "max(self.version[m.dst], m.version)",
            "m.version if m.version > self.version[m.dst] else self.version[m.dst]",
        ),
    ],
    ids=["sent twice", "sent again", "rewritten"],
)
def test_an_equivalent_step_is_verified(after, old, new):
    result = after((old, new))
    assert result.exit_code == Exit.HOLDS
    assert headline(result).startswith("✓ Verified: every verdict is as expected; only searched")


@pytest.mark.parametrize(("new", "code"), [(ACK + ACK, Exit.HOLDS), (ACK.replace("=0", "=1"), Exit.VACUOUS)])
def test_searches_stand_in_for_z3(after, monkeypatch, new, code):
    def give_up(*_):
        raise CannotEncode("z3 has reached its limit")

    monkeypatch.setattr("quorate.analyses.suite.edits.changed_actions.compare_action", give_up)
    result = after((ACK, new))
    assert result.exit_code == code
    assert result.reachably_equal == (("gossip",) if code == Exit.HOLDS else ())


def test_without_git_the_headline_names_the_edit(after):
    result = after((ACK, ACK + ACK), has_history=False)
    assert result.exit_code == Exit.INCONCLUSIVE
    assert "the code of gossip could not be compared" in " ".join(str(result).split())


@pytest.mark.parametrize(("bound", "is_lost"), [("self.top", False), ("self.top - 1", True)])
def test_a_new_action_may_repeat_a_bound(after, bound, is_lost):
    action = f"    @action(p=Peer)\n    def bump(self, p):\n        within(self.version[p] < {bound})\n"
    edit = PROPERTIES, f"{action}        self.version[p] += 1\n\n{PROPERTIES}"
    result = after(edit, suite=SAFETY.replace("2 }", "2, top = 1 }"))
    assert bool(result.lost_claims) == is_lost


def test_a_renamed_action_cannot_hide_a_tighter_bound(after):
    early = "        self.version[p] = min(self.top, self.version[p] + 1)\n        within("
    edits = ("def write", "def put"), ("        self.version[p] += 1\n", ""), ("        within(", early)
    assert after(*edits, suite=SAFETY.replace("2 }", "2, top = 1 }")).lost_claims


def test_a_hunt_covers_if_the_suite_does(after, monkeypatch):
    """No run on three peers shows the edit."""
    monkeypatch.setattr("quorate.analyses.suite.hunt.HUNT_SECONDS", HUNT_SECONDS)
    suite = SAFETY.replace("= 2", "= 3")
    guarded = "        assert self.peers < 4 or not self.seen\n        self.seen = m.hops < 9\n"
    [*_, bug] = after(("        self.seen = True\n", guarded), suite=suite).outcomes
    assert bug.is_unexpected_violation
    assert 'strategy = "cover"' in bug.check_to_add


BAG = "Network(Update, Ack, duplicates=False, capacity=2, when_full='prune')"
CONSTRAINT = "    @constraint\n    def calm(self):\n        return self.writes > 0 or self.seen\n\n"


@pytest.mark.parametrize(
    ("old", "new", "action"),
    [(BAG, BAG.replace("2,", "2, loss=True,"), "lose_net"), (CONSTRAINT, "", "write")],
    ids=["loss is added to a bag", "a constraint is removed"],
)
def test_an_edited_declaration_is_compared(after, old, new, action):
    model = MODEL.replace("Network(Update, Ack)", BAG).replace(PROPERTIES, CONSTRAINT + PROPERTIES)
    assert last_actions(after((old, new), model=model.replace("Int(0, 999)", "Int(0, 0)"))) == [action, None]


def test_a_renaming_does_not_hide_another_initial_value(after):
    result = after(("seen = Bool(init=False)", "seen = Bool(init=True)"), ("seen", "has_merged"))
    assert not headline(result).startswith("✓")


def test_a_renamed_field_changes_no_behavior(after):
    assert headline(after(("hops", "ttl"))).startswith("✓ Verified")


def test_a_local_variable_cannot_disguise_a_new_bound(after):
    bound = "        top = self.top\n        within(self.version[p] < top)\n"
    model = MODEL.replace("        within(self.version[p] < self.top)\n", bound)
    action = f"    @action(p=Peer)\n    def bump(self, p):\n{bound.replace('self.top', 'min(self.top, 9)')}"
    edit = PROPERTIES, f"{action}        self.version[p] += 1\n\n{PROPERTIES}"
    assert after(edit, model=model, suite=SAFETY.replace("2 }", "2, top = 1 }")).lost_claims


def test_a_difference_that_only_z3_finds_is_verified_in_the_reachable_states(after):
    result = after(("src=p, version=0", "src=p, version=int(self.writes == 2 and self.version[p] > 0)"))
    assert (result.exit_code, result.reachably_equal) == (Exit.HOLDS, ("gossip",))


def test_a_change_that_two_checks_share_is_stated_once(after):
    model = MODEL + "\n\nclass Derived(Rumor):\n    pass\n"
    suite = SAFETY.replace("m.py", "m.py:Rumor") + SAFETY.replace("two", "derived").replace("m.py", "m.py:Derived")
    unreached = "self.seen = True\n        if self.is_broken:\n            self.seen = False"
    [change] = after(("self.seen = True", unreached), model=model, suite=suite).changes
    assert len(change.checks) == 2
    assert change.lines.count("the steps of merge changed") == 1


def test_exchanged_targets_of_a_loop_are_an_edit_that_must_run(after):
    loop = "for a, b in [(0, 1)]:\n                self.seen = a < b"
    model = MODEL.replace("self.seen = True", f"self.seen = True\n        if self.is_broken:\n            {loop}")
    assert after(("for a, b", "for b, a"), model=model).changes
