"""Regression tests for constructs that were miscompiled. The oracle is the audit, which runs them in Python."""

import textwrap

import pytest

from quorate import check
from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODEL = """
from enum import IntEnum

from quorate import Int, Model, Var, action, eventually, invariant, leads_to, require, weak

LIMIT = 1


class Level(IntEnum):
    LOW = 1


def setter(value):
    @action
    def step(self):
        self.x = value

    return step


class Base(Model):
    Small = Int(0, 3)
    x = Int(0, 9, init=0)
    level = Var(Level, init=Level.LOW)

    @invariant
    def not_nine(self):
        return self.x != 9

    @action
    def go(self):
        require(self.x == 0)
{body}

{members}


class Example(Base):
{overrides}
"""
# (action body, other class members). Each case ends with x = 9 in Python.
NINE = {
    "a keyword-only default": ("self.x = self.f()", "def f(self, *, LIMIT=9): return LIMIT"),
    "a keyword-only argument": ("self.x = self.f(LIMIT=9)", "def f(self, *, LIMIT=2): return LIMIT"),
    "a positional-only parameter": ("self.x = self.f(9)", "@staticmethod\ndef f(LIMIT, /, b=0): return LIMIT"),
    "a keyword-only default of an action": ("pass", "@action\ndef other(self, *, LIMIT=9): self.x = LIMIT"),
    "unused variadic parameters": ("self.x = self.f()", "def f(self, *args, **kwargs): return 9"),
    "captures that swap the subjects": ("a, b = 9, 1\nmatch a, b:\n case b, a: self.x = 1 if a == b else 9", ""),
    "a capture of a whole tuple": ("match self.x, 1:\n case pair: self.x = 9 if pair else 1", ""),
    "an unused capture of unlike parts": ("match self.x, self.level:\n case other: self.x = 9", ""),
    "a capture of a parameter": (
        "self.x = self.f(1)",
        "def f(self, n):\n match self.x + 9:\n  case 0: pass\n  case n: pass\n return n",
    ),
    "an assignment to a loop variable": ("n = 0\nfor i in range(3):\n i = i + 2\n n += i\nself.x = n", ""),
    "an IntEnum in an integer type": ("self.x = 9 if self.level in self.Small else 1", ""),
    "a maximum of booleans": ("self.x = 1 if max(self.x == n for n in self.Small) in self.Small else 9", ""),
    "a minimum of booleans in a sum": ("self.x = 8 + min(self.x <= n for n in self.Small)", ""),
    "unary plus of an IntEnum": ("self.x = 9 if +self.level == 1 else 1", ""),
    "identity of equal types": ("self.x = 1 if self.Small is self.Other else 9", "Other = Int(0, 3)"),
}
# (action body, other class members, expected error message)
REFUSED = {
    "reading *args": ("self.x = self.f()", "def f(self, *LIMIT): return 1 if LIMIT else 9", "variadic parameter"),
    "a missing keyword": ("self.f()", "def f(self, *, a): pass", "f takes the arguments (*, a)"),
    "a positional-only keyword": ("self.f(a=1)", "def f(self, a, /): pass", "f takes the arguments (a, /)"),
    "a keyword without a value": ("pass", "@action\ndef other(self, *, a): pass", "without a default"),
    "a positional-only action": ("pass", "@action(b=Small)\ndef other(self, /, a, b): pass", "positional-only"),
    "a lambda with a keyword": ("self.x = max((1, 9), key=lambda e, *, LIMIT=-1: -e * LIMIT)", "", "lambda"),
    "an integer in an Enum class": ("require(self.x in Level)", "", "depends on the version of Python"),
    "two actions of one name": ("pass", "first = setter(9)\nsecond = setter(1)", "two actions named step"),
    "a set as fairness": ("pass", "fairness = {weak(go)}", "not a set"),
}


@pytest.fixture
def model(tmp_path):
    def load(body, members="", overrides="pass"):
        path = tmp_path / "example.py"
        parts = {"members": textwrap.indent(members, " " * 4), "overrides": textwrap.indent(overrides, " " * 4)}
        path.write_text(MODEL.format(body=textwrap.indent(body, " " * 8), **parts))
        return find_model(f"{path}:Example")()

    return load


def errors_of(load):
    with pytest.raises(LoadError) as raised:
        compile_model(load())
    return " ".join(diagnostic.message for diagnostic in raised.value.diagnostics)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("case", NINE)
def test_the_compiled_model_reaches_the_state_that_python_reaches(model, case):
    assert "not_nine fails after 1 step" in str(check(model(*NINE[case]), audit=True))


@pytest.mark.parametrize("case", REFUSED)
def test_an_unsupported_construct_is_refused(model, case):
    body, members, message = REFUSED[case]
    assert message in errors_of(lambda: model(body, members))


def test_a_property_reads_its_keyword_only_default(model):
    example = model("self.x = 1", "@invariant\ndef small(self, *, LIMIT=0): return self.x <= LIMIT")
    assert "small fails after 1 step" in str(check(example, audit=True))


def test_the_unused_result_of_a_helper_is_evaluated(model):
    example = model("self.f()", "def f(self): return self.g()\ndef g(self):\n assert self.x == 1\n return 1")
    assert "go fails at step 1" in str(check(example, audit=True))


def test_enabled_accepts_an_action_named_unlike_its_attribute(model):
    example = model("pass", "other = setter(1)\n@invariant\ndef live(self): return self.enabled(self.other)")
    assert check(example, audit=True)


def test_a_single_fairness_condition_needs_no_list(model):
    assert check(model("self.x = 1", "fairness = weak(go)\n@eventually\ndef done(self): return self.x == 1"))


def test_an_override_cannot_rename_the_arguments_of_a_property(model):
    members = "def p(self, i): return True\ndef q(self, i): return True\nanswered = leads_to(p, q, i=Small)"
    assert "renames them" in errors_of(lambda: model("pass", members, "def q(self, j): return False"))


def test_a_local_is_not_captured_by_a_membership_test(model):
    body = "one_of_them = 3\nif one_of_them not in self.cells.values():\n    self.x = 9"
    example = model(body, "from quorate import Map\ncells = Map(Small, Small, init=0)\ndel Map")
    assert "not_nine fails" in str(check(example))


def test_a_local_is_not_captured_by_a_new_version(model):
    body = "_version_1 = 9\nv = self.Ver.new()\nself.x = _version_1\nself.uses[self.Ver.new() > v] += 1"
    members = "import quorate as q\nVer = q.Version(3)\nuses = q.Map(q.Bool(), Small, init=0)\ndel q"
    assert "not_nine fails" in str(check(model(body, members)))


@pytest.mark.slow
def test_a_string_in_a_tuple_denotes_the_expected_member(model):
    members = "import quorate as q\nseen = q.Set(q.Tuple(['add', 'remove'], Small), init=set())\ndel q"
    body = "self.seen.add(('remove', 1))\nself.x = 9 * sum(n for op, n in self.seen if op == 'remove')"
    example = model(body, members)
    compile_model(example)
    assert "not_nine fails after 1 step" in str(check(example, audit=True))
