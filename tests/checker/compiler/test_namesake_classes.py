"""Two classes with one `__name__`. Engines tell variants apart by name, which gave wrong verdicts and crashes."""

import textwrap

import pytest

from quorate import QuorateError, check
from quorate.data.verdict import Violated
from quorate.language.loading.finder import find_model

SOURCE = """\
import enum
from dataclasses import dataclass
from quorate import *

class A:
    @dataclass(frozen=True)
    class Reply:
        ok: bool
    End = enum.Enum("End", "LEFT RIGHT")

class B:
    @dataclass(frozen=True)
    class Reply:
        ok: bool
    End = enum.Enum("End", "UP DOWN")

@dataclass(frozen=True)
class Other:
    ok: bool

class M(Model):
    a = Var(A.Reply | Other, init=A.Reply(True))
    b = Var(B.Reply | Other, init=B.Reply(True))
    result = Bool(init=False)
{declarations}

    @action
    def step(self):
{body}

    @invariant
    def is_false(self):
        return not self.result
"""
LINKS = """\
Left = Message(src=A.End, dst=A.End)
Up = Message(src=B.End, dst=B.End)
network = Network(Left, Up, order="fifo", capacity=1)
"""


@pytest.fixture
def run(tmp_path):
    def result(declarations, body):
        parts = {"declarations": textwrap.indent(declarations, " " * 4), "body": textwrap.indent(body, " " * 8)}
        (tmp_path / "m.py").write_text(SOURCE.format(**parts))
        return check(find_model(str(tmp_path / "m.py")))

    return result


@pytest.mark.parametrize(
    ("declarations", "body"),
    [
        ("network = Network(A.Reply, B.Reply)", "pass"),
        ("Reply = Message(ok=Bool())\nnetwork = Network(Reply, A.Reply)", "pass"),
        ("x = Var(A.Reply | B.Reply, init=B.Reply(True))", "pass"),
        ("network = Network(A.Reply)\n@receive(A.Reply | B.Reply)\ndef hear(self, m): pass", "pass"),
        ("network = Network(A.Reply)\n@receive(B.Reply)\ndef hear(self, m): pass", "pass"),
        (LINKS, "pass"),
        ("network = Network(A.Reply)", "self.network.send(B.Reply(True))"),
        ("network = Network(A.Reply)", "self.result = B.Reply(True) in self.network"),
        ("", "self.a = self.b"),
        ("", "self.result = self.a == self.b"),
        ("Reply = Record(ok=Bool())", "self.result = self.a in self.Reply"),
    ],
)
def test_mixing_them_asks_for_different_names(run, declarations, body):
    with pytest.raises(QuorateError) as refusal:
        run(declarations, body)
    errors = getattr(refusal.value, "diagnostics", ()) or [refusal.value]
    assert any("different names" in error.hint for error in errors)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("declarations", "body", "expected"),
    [
        ("", "self.result = isinstance(self.a, B.Reply)", False),
        ("", "self.result = isinstance(self.a, (B.Reply, A.Reply))", True),
        ("", "match self.a:\n    case B.Reply():\n        self.result = True", False),
        ("Reply = Record(ok=Bool())", "self.result = isinstance(self.a, self.Reply)", False),
        (
            "Reply = Record(ok=Bool())\nx = Var(Reply, init=Reply(True))",
            "self.result = isinstance(self.x, A.Reply)",
            False,
        ),
        ("", "reply = self.b if self.result else self.a\nself.result = isinstance(reply, B.Reply)", False),
        ("", "self.result = len({self.a, self.b}) == 2", True),
    ],
)
def test_a_search_tells_them_apart_as_python_does(run, declarations, body, expected):
    verdict = run(declarations, body).verdict
    assert isinstance(verdict, Violated) == expected
    assert not expected or verdict.trace.fault is None


def test_they_compile_as_long_as_they_do_not_meet(run):
    result = run("", "self.result = isinstance(self.a, A.Reply) and isinstance(self.b, B.Reply)")
    assert isinstance(result.verdict, Violated)
    assert result.python_warnings == ()
