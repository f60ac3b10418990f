"""Steps in which objects are shared in unusual ways, each run both compiled and in CPython.

Every body sets `out`, and its comment has the value that Python gives it on ordinary objects.
"""

import textwrap

import pytest

from quorate import LoadError, check
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODEL = """\
from copy import deepcopy
from dataclasses import dataclass
from itertools import pairwise
from typing import NamedTuple
from quorate import *

E = Int(0, 8)
K = Int(0, 1)
NOBODY = set()

@dataclass
class Pair:
    one: set[E]
    other: set[E]

@dataclass(frozen=True)
class Sealed:
    items: frozenset[E]

class Vote(NamedTuple):
    voters: set[E] = set()

class M(Model):
    s = Set(E, init=set())
    cold = Set(E, init=frozenset())
    log = Seq(E, 3, init=(2, 0, 0))
    sets = Map(K, Set(E), init=set())
    counts = Map(K, E, init=0)
    pairs = Map(K, Pair, init=Pair(set(), set()))
    sealed = Option(Sealed, init=None)
    votes = Map(K, Option(Vote), init=None)
    out = Option(E, init=None)

    @invariant
    def as_in_python(self):
        return self.out in (None, EXPECTED)

    def twins(self):
        empty = set()
        return Pair(empty, empty)

    def differ(self, i, j):
        assert i != j
        return True

    @action(i=K, j=K)
    def step(self, i, j):
        require(GUARD)
"""
FORCE_CPYTHON = "while False:\n    pass\n"
ENGINES = pytest.mark.parametrize("prefix", ["", FORCE_CPYTHON], ids=["compiled", "interpreted"])


@pytest.fixture
def run(tmp_path):
    def run(body, guard="self.out is None and i + j == 0"):
        expected = body.rpartition("# ")[2]
        source = MODEL.replace("EXPECTED", expected).replace("GUARD", guard) + textwrap.indent(body, " " * 8) + "\n"
        (tmp_path / "m.py").write_text(source)
        return check(find_model(f"{tmp_path / 'm.py'}:M"), strategy="exact")

    return run


@pytest.mark.slow_after_first
@ENGINES
@pytest.mark.parametrize(
    "body",
    [
        "for a, b in pairwise(self.log):\n    self.log[2] = 3\n    self.out = b  # 3",
        "ok = i == j or self.differ(i, j)\nmine = self.sets[i]\nself.sets[j].add(1)\nself.out = len(mine)  # 1",
        "for k in K:\n    old = self.cold\n    self.cold |= {3}\n    self.out = len(old)\n    self.cold = {1}  # 2",
        "old = self.s\nself.s.add(1)\nself.out = len(old)\nself.s.discard(1)  # 1",
        "old = self.s\nself.s.add(1)\nassert 1 in old\nself.out = 1  # 1",
    ],
)
def test_a_step_in_which_a_copy_would_miss_a_write_runs_in_cpython(run, prefix, body):
    assert run(prefix + body).assert_holds().is_interpreted


@ENGINES
def test_a_change_to_a_stored_constant_is_refused(run, prefix):
    with pytest.raises(LoadError, match="Q510"):
        run(prefix + "self.s = NOBODY\nself.s.add(i)\nself.out = len(self.s)  # 1", guard="True")


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "body",
    [
        "self.pairs = {k: self.twins() for k in K}\nself.pairs[0].one.add(1)\nself.out = len(self.pairs[0].other)  # 1",
        "self.pairs[0] = deepcopy(self.twins())\nself.pairs[0].one.add(1)\nself.out = len(self.pairs[0].other)  # 1",
        "self.votes = {k: Vote() for k in K}\nself.votes[0].voters.add(1)\nself.out = len(self.votes[1].voters)  # 1",
    ],
)
def test_sharing_among_new_objects_is_not_silently_lost(run, body):
    with pytest.raises(LoadError, match="Q510"):
        run(body)


@pytest.mark.slow_after_first
@ENGINES
@pytest.mark.parametrize(
    "body",
    [
        "self.sealed = Sealed(self.cold)\nself.out = 0  # 0",
        "new = {1: 5, 0: 4}\nself.counts = new\nself.out = list(self.counts.values())[0]  # 4",
        # A sequence of the state passes for a tuple, whichever object it was assigned.
        "kept = [k for k in self.log if k]\nself.log = kept\nself.out = len(self.log + (1,))  # 2",
        "kept = [k for k in self.log if k]\nself.log = kept\nself.out = int(self.log == (2,))  # 1",
    ],
)
def test_a_stored_builtin_collection_behaves_like_a_part_of_the_state(run, prefix, body):
    result = run(prefix + body).assert_holds()
    assert result.states.distinct == 2
