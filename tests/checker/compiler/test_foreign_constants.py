"""A comparison with a constant that no value of the model equals is a mistake, unless the code passes that constant on.

Regression: the comparison ran in CPython, so an invariant such as `self.leader != NOBODY` held.
"""

import textwrap

import pytest

from quorate import LoadError, check
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODEL = """\
from quorate import *

NOBODY = {constant}

def is_given(value=NOBODY):
    return value is not NOBODY

class M(Model):
    Server = Node(2)
    leader = Option(Server, init=None)
    group = Set(Server, init=set())
    term = Map(Server, Int(0, 1), init=0)
    flag = Bool(init=False)
    ABSENT = {constant}

    @action(s=Server)
    def step(self, s):
{body}

    @invariant
    def ok(self):
        return not self.flag
"""


def run(tmp_path, body, constant='sentinel("NOBODY")'):
    (tmp_path / "m.py").write_text(MODEL.format(constant=constant, body=textwrap.indent(body, " " * 8)))
    return check(find_model(str(tmp_path / "m.py")))


def error_codes(*arguments):
    with pytest.raises(LoadError) as raised:
        run(*arguments)
    return {diagnostic.code for diagnostic in raised.value.diagnostics}


@pytest.mark.parametrize("constant", ['sentinel("NOBODY")', "object()", "...", 'b"nobody"'])
def test_each_kind_of_constant_is_refused(tmp_path, constant):
    assert error_codes(tmp_path, "self.flag = self.leader == NOBODY", constant) == {"Q304"}


@pytest.mark.parametrize(
    "body",
    [
        "self.flag = NOBODY != self.leader",
        "self.flag = self.term[s] is NOBODY",
        "self.flag = s is self.ABSENT",
        "self.flag = NOBODY in self.group",
        "self.flag = self.leader in (NOBODY, None)",
        "leader = self.leader\nself.flag = leader == NOBODY",
        "while self.leader == NOBODY:\n    self.flag = True",
        "match self.leader:\n    case self.ABSENT:\n        self.flag = True",
        "self.flag = next(iter(self.group), NOBODY) == s\nrequire(self.leader != NOBODY)",
    ],
)
def test_each_kind_of_comparison_is_refused(tmp_path, body):
    assert error_codes(tmp_path, body) == {"Q304"}


@pytest.mark.parametrize(
    "body",
    [
        "self.flag = next(iter(self.group), NOBODY) is NOBODY",
        "first = next((n for n in self.group if n != s), NOBODY)\nself.flag = first == NOBODY",
        "self.flag = {1: 0}.get(self.term[s], NOBODY) is NOBODY",
        "self.flag = is_given(s) and not is_given()",
        "last = s\nfor _ in range(2):\n    self.flag = last is NOBODY\n    last = NOBODY",
    ],
)
def test_a_sentinel_can_be_a_default(tmp_path, body):
    run(tmp_path, body).assert_violates("ok")


def test_a_table_outside_the_functions_can_pass_a_sentinel_on(tmp_path):
    text = MODEL.format(constant="object()", body="        self.flag = is_given(s) and not is_given(TABLE[0])")
    (tmp_path / "m.py").write_text(text.replace("def is_given(value=NOBODY)", "TABLE = [NOBODY]\ndef is_given(value)"))
    check(find_model(str(tmp_path / "m.py"))).assert_violates("ok")
