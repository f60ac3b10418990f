"""A fingerprint changes with everything that gives a property, an assertion or a bound its meaning."""

import itertools
import os
import subprocess
import sys

import pytest

from quorate.analyses.suite.definitions.catalog import bound_fingerprints, property_fingerprints
from quorate.analyses.suite.definitions.observers import only_observes
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.analyses.suite.definitions.version_5 import Version5Source
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODEL = """\
from enum import IntEnum
from typing import NamedTuple

from quorate import *


class Level(IntEnum):
    LOW = 1
    HIGH = 3


class Config(NamedTuple):
    size: int

    @property
    def top(self):
        return self.size + 1


CONFIG = Config(3)
QUORUMS = frozenset(frozenset(names) for names in ("ab", "bc", "cd", "ad"))


@invariant
def remembered(m):
    return m.last <= 3


class Base(Model):
    Commit = Record(term=Bool())
    Abort = Record(term=Bool())
    Vote = Record(vote=Bool())
    Bad = Abort | Vote
    count = Int(0, 9, init=0)
    level = Var(Level, init=Level.HIGH)
    table = Map(Int(0, 3), Bool(), init=True)
    decision = Option(Commit, init=None)
    is_wrong = Bool(init=False)
    last = History(Int(0, 9, init=0))
    lemmas = [remembered]

    def cap(self, limit):
        within(self.count < limit)

    def expect(self, condition):
        assert condition

    def note(self, value):
        self.last = value

    @action
    def step(self):
        self.cap(3)
        self.count += 1
        self.expect(self.count > 0)
        self.note(self.count)
        if self.count > 4:
            self.is_wrong = True

    @invariant
    def safe(self):
        is_small = self.count <= min(self.level, CONFIG.top, len(QUORUMS))
        is_sound = not self.is_wrong and not isinstance(self.decision, self.Bad)
        return is_small and is_sound and all(self.table.values())


class Derived(Base):
    pass
"""


@pytest.fixture
def load(tmp_path):
    numbers = itertools.count()

    def load_edited(old="", new=""):
        assert old in MODEL
        path = tmp_path / f"model_{next(numbers)}.py"
        path.write_text(MODEL.replace(old, new))
        return find_model(f"{path}:Derived")

    return load_edited


def digests(model, reader=Version5Source):
    source = reader(model())
    properties = property_fingerprints(source, ["safe", "remembered"])
    return {
        **{name: subject.digest for name, subject in properties.items()},
        "assertions": {subject.digest for subject in source.assertions()},
        "bounds": {subject.digest for subject in bound_fingerprints(source)},
    }


@pytest.mark.parametrize(
    ("old", "new", "changed"),
    [
        ("cap(3)", "cap(2)", ["bounds"]),
        ("expect(self.count > 0)", "expect(True)", ["assertions"]),
        ("    pass", "    def expect(self, condition):\n        pass", ["assertions"]),
        ("note(self.count)", "note(0)", ["remembered"]),
        ("count > 4", "count > 8", ["safe"]),
        ("Map(Int(0, 3)", "Map(Int(0, 0)", ["safe"]),
        ("HIGH = 3", "HIGH = 8", ["safe"]),
        ("Abort | Vote", "Commit | Vote", ["safe"]),
        ("size + 1", "size + 5", ["safe"]),
        ("count += 1", "count = 1 + self.count", []),
        ("count", "total", []),
        ("limit", "maximum", []),
    ],
)
def test_edit_changes_exactly_the_fingerprints_that_depend_on_it(old, new, changed, load):
    before = digests(load())
    after = digests(load(old, new))
    assert [name for name in before if before[name] != after[name]] == changed

    # Version 6 compares the updates of a detector as part of their action.
    is_update = old in ("note(self.count)", "count > 4")
    before = digests(load(), StepSource)
    after = digests(load(old, new), StepSource)
    assert [name for name in before if before[name] != after[name]] == ([] if is_update else changed)


@pytest.mark.slow
def test_fingerprint_does_not_depend_on_the_hash_seed(tmp_path):
    imports = "from quorate.analyses.suite.definitions.steps import StepSource"
    (tmp_path / "script.py").write_text(f"{MODEL}\n{imports}\nprint(StepSource(Base()).fingerprint('', Base.safe))")
    command = [sys.executable, tmp_path / "script.py"]
    assert len({subprocess.check_output(command, env=os.environ | {"PYTHONHASHSEED": seed}) for seed in "123"}) == 1


def override(*statements):
    return "seen = Bool(init=False)\n    def step(self):" + "".join(f"\n        {line}" for line in statements)


@pytest.mark.parametrize(
    ("body", "observes"),
    [
        (override("before = self.count", "super().step()", "self.expect(self.count > before)"), True),
        (override("super().step()", "self.seen = True"), True),
        (override("super().step()", "self.count = 0"), False),
        (override("super().step()", "self.cap(1)"), False),
        (override("super().step()", "super().step()"), False),
        (override("if self.seen: return", "super().step()"), False),
        (override("require(self.seen)", "super().step()"), False),
        ("def cap(self, limit):\n        limit = 1\n        super().cap(limit)", False),
        ("count = Int(0, 9, init=1)", False),
        ("Stamp = Version(2)", False),
        ("@action\n    def reset(self):\n        self.count = 0", False),
        ("@constraint\n    def small(self):\n        return self.count < 2", False),
    ],
)
def test_subclass_observes_only_if_it_keeps_every_step(body, observes, load):
    model = load("pass", body)
    assert only_observes(model, model.__base__) == observes
