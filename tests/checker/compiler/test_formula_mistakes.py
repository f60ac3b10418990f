"""`eventually(is_paid and is_sent)` was taken for `eventually(is_sent)`: Python joins two functions itself, and
gives the last one. A design that never pays and sends at once was said to keep its promise.

Every way to join conditions with Python's words is refused, with the formula to write instead, which is accepted.
"""

import pytest

from quorate import check
from quorate.data.errors import LoadError
from quorate.data.verdict import Holds
from quorate.language.loading.finder import find_model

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
"""The texts whose formulas are true of a model that turns for ever, and is never left and right at once."""


def model_of(promise, folder):
    path = folder / "turns.py"
    path.write_text(MODEL.format(promise))
    return find_model(str(path))()


@pytest.mark.slow_after_first
@pytest.mark.parametrize("text", JOINED)
def test_what_python_joins_is_refused_with_what_to_write(text, tmp_path):
    with pytest.raises(LoadError) as refused:
        check(model_of(text, tmp_path))
    [mistake] = refused.value.diagnostics
    assert mistake.code == "Q021"
    source = mistake.span.source_line().encode()[mistake.span.column : mistake.span.end_column].decode()
    cure = mistake.hint.removeprefix("write ")
    assert text.replace(source, cure) == JOINED[text]
    assert isinstance(check(model_of(JOINED[text], tmp_path)).verdict, Holds) == (text in HOLD)


def test_a_choice_of_formulas_is_none(tmp_path):
    text = "always(or_(left, right)) if 1 < 2 and not False else always(left)"
    assert isinstance(check(model_of(text, tmp_path)).verdict, Holds)


def test_a_formula_beside_the_class_is_looked_at_once(tmp_path):
    path = tmp_path / "beside.py"
    text = MODEL.format("always_eventually(left)").replace("class Turns", "{}class Turns")
    beside = "def high(m): return m.is_left\n\n\nnever = always(high and high)\n\n\n"
    path.write_text(text.format(beside) + "    properties = [never]\n\n\nclass Others(Turns):\n    pass\n")
    with pytest.raises(LoadError) as refused:
        check(find_model(f"{path}:Others")())
    assert [one.code for one in refused.value.diagnostics] == ["Q021"]
