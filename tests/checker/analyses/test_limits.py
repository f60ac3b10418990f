"""A limit on time or states holds for every question, also before there is anything to search: here there are 10**12
ways to begin. Native Python once made all initial states first, whatever the question and its limits were."""

import pytest

import quorate
from quorate import Int, Model, action, init, invariant, require
from quorate.analyses.diff.diff import compare
from quorate.analyses.prove.find_lemmas import find_lemmas
from quorate.analyses.show.state_graph import state_graph
from quorate.data.errors import Exit, QuorateError

SECONDS = 0.3


class Ways(Model):
    a = Int(0, 1_000_000, init=0)
    b = Int(0, 1_000_000, init=0)

    @init(a=Int(0, 1_000_000), b=Int(0, 1_000_000))
    def begin(self, a, b):
        self.a = a
        self.b = b

    @action
    def go(self):
        require(self.a > 0)
        self.a -= 1

    @invariant
    def never_more(self):
        return self.a <= 1_000_000 or self.b == self.a


QUESTIONS = {
    "check": lambda: quorate.check(Ways, max_time=SECONDS).exit_code,
    "check, few states": lambda: quorate.check(Ways, max_states=100).exit_code,
    "check, with z3": lambda: quorate.check(Ways, max_time=SECONDS, z3_time=SECONDS).exit_code,
    "check, an audit": lambda: quorate.check(Ways, max_time=SECONDS, audit=True).exit_code,
    "check, along steps": lambda: quorate.check(Ways, max_time=SECONDS, along="go, ...").exit_code,
    "simulate": lambda: quorate.simulate(Ways, max_time=SECONDS).exit_code,
    "prove": lambda: quorate.prove(Ways, max_time=SECONDS).exit_code,
    "find lemmas": lambda: find_lemmas(Ways, max_time=SECONDS),
    "compare": lambda: compare(Ways, Ways, max_time=SECONDS),
    "show": lambda: state_graph(Ways, max_states=10),
}


def ended(question):
    """How the answer to a question ends; what has found nothing has no code."""
    try:
        answer = question()
    except QuorateError as refused:
        return refused.exit_code
    return answer if isinstance(answer, Exit) else Exit.HOLDS if answer.found else Exit.INCONCLUSIVE


@pytest.mark.slow_after_first
@pytest.mark.parametrize("question", QUESTIONS)
def test_a_limit_holds_from_the_beginning(question):
    # what z3 can prove needs no initial state
    assert ended(QUESTIONS[question]) in (Exit.INCONCLUSIVE, Exit.USAGE, Exit.HOLDS)
