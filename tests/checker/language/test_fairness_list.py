"""Regression tests for `fairness = [...]`. Invalid entries caused an internal error, and a check suggested fairness for
a single process step, which could not be declared."""

import re

import pytest

from quorate import check
from quorate.data.errors import LoadError
from quorate.data.verdict import Holds
from quorate.language.loading.finder import find_model

LETTERS = """\
from quorate import *


class Letters(Model):
    Person = Node(2)
    Letter = Message(src=Person)
    network = Network(Letter, duplicates=False, capacity=2)
    waits = Set(Person, init=set())
{}
    @action(p=Person)
    def write(self, p):
        require(p not in self.waits)
        self.waits.add(p)
        self.network.send(self.Letter(src=p))

    @process(fair="weak")
    def answer(self):
        while True:
            m = yield "read", self.Letter
            self.waits.discard(m.src)

    @action(fair="weak")
    def sleep(self):
        require(False)

    def has_written(self, p):
        return p in self.waits

    def has_answer(self, p):
        return p not in self.waits

    answered = leads_to(has_written, has_answer, p=Person)
"""


@pytest.fixture
def letters(tmp_path):
    def found(fairness):
        path = tmp_path / "letters.py"
        path.write_text(LETTERS.format(fairness and f"    fairness = [{fairness}]\n"))
        return find_model(str(path))

    return found


@pytest.mark.parametrize(
    "text", ['weak("sleep")', 'weak("write"), strong("write")', 'weak("wrote")', 'weak("write", per="k")', "weak(), 3"]
)
def test_invalid_fairness_entry_is_reported_with_span_and_hint(letters, text):
    with pytest.raises(LoadError) as refused:
        letters(text)()
    [diagnostic] = refused.value.diagnostics
    assert diagnostic.code == "Q011"
    assert diagnostic.hint
    assert "weak(" in diagnostic.span.text()


def test_suggested_fairness_for_a_process_step_can_be_declared(letters):
    # Without extra fairness, one person is answered forever while the other starves.
    reasons = check(letters("")()).verdict.trace.explanation
    advice = re.search(r"fairness = \[(.*)\]", reasons)[1]
    assert isinstance(check(letters(advice)()).verdict, Holds)
