"""Python's `and`, `or` and `not` are refused in temporal formulas, with a hint that gives a valid replacement.

Regression: Python evaluates `eventually(is_paid and is_sent)` as `eventually(is_sent)`, so a model in which the two are
never true together passed the check.
"""

import pytest

from quorate import check
from quorate.data.errors import LoadError
from quorate.data.verdict import Holds
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODEL = """\
from quorate import *


class Turns(Model):
    is_left = Bool(init=True)

    @action(fair="weak")
    def turn(self):
        self.is_left = not self.is_left

    def left(self):
        return self.is_left

    def right(self):
        return not self.is_left

    promise = {}
"""

JOINED = {
    "eventually(left and right)": "eventually(and_(left, right))",
    "always_eventually(right and left and right)": "always_eventually(and_(right, left, right))",
    "always(left or right)": "always(or_(left, right))",
    "leads_to(left, right and left)": "leads_to(left, and_(right, left))",
    "always(implies(left, eventually(left) and right))": "always(implies(left, and_(eventually(left), right)))",
    "always(left) or always_eventually(left)": "or_(always(left), always_eventually(left))",
    "always(left) and eventually(left)": "and_(always(left), eventually(left))",
    "not always(left)": "not_(always(left))",
    "not (always(left) or eventually(right))": "not_(or_(always(left), eventually(right)))",
}
HOLD = {text for text in JOINED if " or " in text and "not " not in text} | {"not always(left)"}
"""The formulas that hold for a model that alternates forever between left and right."""


def model_of(promise, folder):
    path = folder / "turns.py"
    path.write_text(MODEL.format(promise))
    return find_model(str(path))()


@pytest.mark.slow_after_first
@pytest.mark.parametrize("text", JOINED)
def test_boolean_operator_in_a_formula_is_refused_with_a_valid_hint(text, tmp_path):
    with pytest.raises(LoadError) as refused:
        check(model_of(text, tmp_path))
    [error] = refused.value.diagnostics
    assert error.code == "Q021"
    source = error.span.source_line().encode()[error.span.column : error.span.end_column].decode()
    replacement = error.hint.removeprefix("write ")
    assert text.replace(source, replacement) == JOINED[text]
    assert isinstance(check(model_of(JOINED[text], tmp_path)).verdict, Holds) == (text in HOLD)


def test_boolean_operator_that_selects_a_formula_is_accepted(tmp_path):
    text = "always(or_(left, right)) if 1 < 2 and not False else always(left)"
    assert isinstance(check(model_of(text, tmp_path)).verdict, Holds)


def test_module_level_formula_is_reported_once(tmp_path):
    path = tmp_path / "beside.py"
    text = MODEL.format("always_eventually(left)").replace("class Turns", "{}class Turns")
    preamble = "def high(m): return m.is_left\n\n\nnever = always(high and high)\n\n\n"
    path.write_text(text.format(preamble) + "    properties = [never]\n\n\nclass Others(Turns):\n    pass\n")
    with pytest.raises(LoadError) as refused:
        check(find_model(f"{path}:Others")())
    assert [error.code for error in refused.value.diagnostics] == ["Q021"]
