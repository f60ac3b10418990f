"""Time and state limits apply to every analysis, even while it enumerates 10**12 initial states. Regression: all
initial states were first computed in Python, regardless of the limits."""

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
    "prove": lambda: quorate.prove(Ways, max_time=SECONDS, generalize=False).exit_code,
    "find lemmas": lambda: find_lemmas(Ways, max_time=SECONDS),
    "compare": lambda: compare(Ways, Ways, max_time=SECONDS),
    "show": lambda: state_graph(Ways, max_states=10),
}


def ended(question):
    """Run an analysis and return its exit code. For a result without one, derive the code from its findings."""
    try:
        answer = question()
    except QuorateError as refused:
        return refused.exit_code
    return answer if isinstance(answer, Exit) else Exit.HOLDS if answer.found else Exit.INCONCLUSIVE


@pytest.mark.slow_after_first
@pytest.mark.parametrize("question", QUESTIONS)
def test_limits_apply_while_enumerating_initial_states(question):
    # HOLDS is allowed because z3 can prove the invariant without enumerating initial states.
    assert ended(QUESTIONS[question]) in (Exit.INCONCLUSIVE, Exit.USAGE, Exit.HOLDS)
