"""`new()` runs where Python runs it. Regression: it ran first, and a lack of versions hid an earlier failure."""

import pytest

from quorate import check
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODEL = """
from quorate import *

class M(Model):
    Ver = Version({slots})
    Entry = Record(n=Int(0, 1), v=Ver)
    a = Var(Ver, init=0)
    b = Var(Ver, init=0)
    zero = Int(0, 1, init=0)
    empty = Seq(Int(0, 1), 1, init=())
    entry = Option(Entry, init=None)
    absent = Option(Set(Ver, capacity=1), init=None)
    logs = Seq(Seq(Ver, 1), 1, init=())
    counts = Map(Bool, Int(0, 1), init=0)

    def keep(self, first, version):
        self.a = version

    def checked(self):
        assert self.zero == 1
        return 0

    def fresh(self):
        version = self.Ver.new()
        self.zero = 0
        return version

    @action
    def go(self):
        {statement}

    @invariant
    def ordered(self):
        return self.a <= self.b
"""
FAILS_FIRST = [
    "self.entry = self.Entry(n=self.empty[0], v=self.Ver.new())",
    "self.keep(1 // self.zero, self.Ver.new())",
    "self.keep([self.checked()], self.Ver.new())",
    "self.zero, self.a = self.empty[0], self.Ver.new()",
    "self.logs[0].append(self.Ver.new())",
    "self.absent.add(self.Ver.new())",
    "self.logs[0] += [self.Ver.new()]",
    "self.counts[self.Ver.new() > self.a] = self.empty[0]",
]
FAILS_LATER = [
    "self.entry = self.Entry(v=self.Ver.new(), n=self.empty[0])",
    "self.entry = self.Entry(n=self.zero + 2, v=self.Ver.new())",
    "self.logs[0] = [self.Ver.new()]",
]


@pytest.fixture
def load(tmp_path):
    def create(statement, slots=1):
        path = tmp_path / "versions.py"
        path.write_text(MODEL.format(statement=statement, slots=slots))
        return find_model(str(path))()

    return create


@pytest.mark.slow
@pytest.mark.parametrize("statement", [*FAILS_FIRST, *FAILS_LATER])
def test_without_a_free_version_only_an_earlier_operand_fails(load, statement):
    build = ModelBuild(load(statement))
    assert build.fallback() is None
    result = check(build, z3_time=0, deadlock=False)
    assert ("go fails at step 1" in str(result)) == (statement in FAILS_FIRST)
    assert statement in FAILS_FIRST or result.cuts


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statement", "is_violated"),
    [
        ("self.a, self.b = self.fresh(), self.Ver.new()", False),
        ("self.b, self.a = self.fresh(), self.Ver.new()", True),
        ("self.a, self.b = self.Ver.new(), self.Ver.new()", False),
    ],
)
def test_versions_are_allocated_from_left_to_right(load, statement, is_violated):
    result = check(load(statement, slots=4), z3_time=0)
    assert ("ordered fails after 1 step" in str(result)) == is_violated
    assert is_violated or result


@pytest.mark.parametrize("value", ["len([self.Ver.new() for _ in range(2)])", "int(1 < self.zero < self.Ver.new())"])
def test_a_call_that_may_not_run_exactly_once_is_refused(load, value):
    with pytest.raises(LoadError, match="must be called unconditionally"):
        ModelBuild(load(f"self.zero = {value}")).fallback()
