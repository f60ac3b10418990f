"""Repairs that make the properties hold but must not be proposed."""

from dataclasses import replace

import pytest

from quorate import check
from quorate.extensions.repair.edits import Edit
from quorate.extensions.repair.monitors import Monitor
from quorate.extensions.repair.repair import mend
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Mend
from quorate.extensions.repair.source_patches import patch_files
from quorate.extensions.repair.verification import Verifier
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

ROOM = """\
from quorate import *

class Room(Model):
    Person = Int(0, 1)
    inside = Option(Person, init=None)

    @action(p=Person, fair="weak", fair_per=("p",))
    def enter(self, p):
        require(self.inside is None)
        self.inside = p

    @action(fair="weak")
    def leave(self):
        require(self.inside is not None)
        self.inside = None

    @always_eventually
    def first_gets_in(self):
        return self.inside == 0
"""
PAGE = """\
from quorate import *

class Page(Model):
    Editor = Node(2)
    current = Int(0, 3, init=0)
    read = Map(Editor, Int(0, 3) | None, init=None)
    lost = Bool(init=False)

    @action(e=Editor)
    def load(self, e):
        self.read[e] = self.current

    def is_old(self, e):
        return self.read[e] < self.current

    def note(self, e):
        if self.read[e] >= self.current:
            return
        self.lost = True

    @action(e=Editor)
    def save(self, e):
        require(self.read[e] is not None and self.current < 3)
        DETECTOR
        self.current += 1

    @invariant
    def no_lost_update(self):
        return not self.lost
"""
# The first read after the acknowledgment may miss the write. A fresh read changes no variable.
REGISTER = """\
from quorate import *

class Register(Model):
    Replica = Node(3)
    has_new = Set(Replica, init=set())
    is_acked = Bool(init=False)
    is_stale = Bool(init=False)

    @action(r=Replica)
    def store(self, r):
        self.has_new.add(r)

    @action
    def ack(self):
        require(len(self.has_new) >= 1)
        self.is_acked = True

    @action(asked=Set(Replica))
    def read(self, asked):
        require(len(asked) >= 2)
        if self.is_acked and not asked & self.has_new:
            self.is_stale = True

    @invariant
    def fresh(self):
        return not self.is_stale
"""
CLOCK = """\
from quorate import *

class Clock(Model):
    ticks = Bound(2)
    now = Int(0, ticks, init=0)
    rang = Bool(init=False)

    @action
    def advance(self):
        within(self.now < self.ticks)
        self.now += 1

    @action
    def ring(self):
        self.rang = self.now > 1

    @invariant
    def quiet(self):
        return not self.rang
"""


@pytest.fixture
def load(tmp_path):
    def load_text(text):
        (tmp_path / "model.py").write_text(text)
        return RepairTarget(find_model(str(tmp_path / "model.py")), {}, {})

    return load_text


def verifier_for(target, seconds=600):
    return Verifier(target, target.cls(), None, Deadline(seconds))


@pytest.mark.slow
def test_the_written_text_decides_whether_a_repair_holds(load):
    target = load(ROOM)
    edits = (Edit("enter", 0, "fair", 'fair="strong"'),)
    repair, verifier = Mend((), patch_files(edits, target.sources), 0, edits=edits), verifier_for(target)
    assert verifier.holds_as_written(repair)
    other_text = patch_files([Edit("enter", 0, "fair", 'fair="strong", fair_per=()')], target.sources)
    assert not verifier.holds_as_written(replace(repair, files=other_text))
    late = verifier_for(target, seconds=0)
    assert not late.holds_as_written(repair)
    assert (+verifier.rejected, +late.rejected) == ({"text": 1}, {"time": 1})
    assert check(load(repair.files[0].after()).cls, z3_time=0)


@pytest.mark.slow
def test_a_guard_that_moves_the_bug_past_a_bound_is_detected(load):
    target = load(CLOCK)
    ring = target.methods["ring"]
    changes = [(ring.edit(ring.body[0], "before", f"require(self.now {test})"),) for test in ("!= 2", "< 2")]
    verifier = verifier_for(target)
    hidden, sound = verifier.check_larger(changes, verifier.limit)
    assert (hidden.hides_behind_bound, hidden.fails) == (True, ["ticks=3"])
    assert (sound.hides_behind_bound, sound.fails, sound.unchecked) == (False, [], [])
    assert verifier_for(target).check_larger(changes, Deadline(0))[0].unchecked == ["ticks=3"]


@pytest.mark.parametrize(
    ("detector", "method"),
    [
        ("if self.read[e] < self.current: self.lost = True", "save"),
        ("self.lost = self.lost or self.read[e] < self.current", "save"),
        ("old = self.read[e] < self.current; self.lost = old", "save"),
        ("assert self.read[e] >= self.current", "save"),
        ("self.lost = self.is_old(e)", "is_old"),
        ("self.note(e)", "note"),
    ],
)
def test_code_that_only_feeds_the_property_is_protected(load, detector, method):
    target = load(PAGE.replace("DETECTOR", detector))
    monitor, save, owner = Monitor(target, target.cls()), target.methods["save"], target.methods[method]
    statement = owner.body[1 if owner is save else 0]
    assert monitor.is_tampered_by([owner.edit(statement, "without", "")])
    assert monitor.is_tampered_by([save.edit(save.body[-1], "after", "self.lost = False")])
    assert not monitor.is_tampered_by([save.edit(save.body[0], "after", "require(self.read[e] == self.current)")])
    assert not monitor.is_tampered_by([save.edit(save.body[-1], "only if", "self.read[e] == self.current")])


@pytest.mark.slow
def test_forbidding_reads_that_change_no_variable_is_not_a_repair(load):
    result = mend(load(REGISTER).cls)
    texts = [change.text for change in result.changes]
    assert any("len(self.has_new)" in text for text in texts)
    assert "require(not self.is_acked)" not in texts
    assert dict(result.rejected)["service"]
    # Each larger quorum rules out a read or an acknowledgment that was harmless.
    assert not any(change.is_whole for change in result.changes if "len(" in change.text)
