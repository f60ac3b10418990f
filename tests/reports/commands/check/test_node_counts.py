"""Setting the size of a node type with `-p`.

Regression: `check -p Worker=2` crashed, because the next-step hints looked up a default that `Worker` does not have.
"""

import pytest

from quorate.data.errors import Exit

MODEL = """\
from quorate import *


class Crew(Model):
    Worker = Node(3)
    busy = Set(Worker, init=set())

    @action(w=Worker)
    def begin(self, w):
        self.busy.add(w)

    @invariant
    def two_at_most(self):
        return len(self.busy) <= 2

    @reachable
    def all_work(self):
        return all(w in self.busy for w in self.Worker)
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("options", "code"),
    [
        (["Worker=2"], Exit.HOLDS),
        (["Worker=4"], Exit.SAFETY),
        (["Worker=2", "--faults", "crash=1"], Exit.HOLDS),
        (["Worker=2", "--max-states", "2"], Exit.INCONCLUSIVE),
    ],
)
def test_node_count_override_appears_in_suggested_commands(quorate, tmp_path, options, code):
    (tmp_path / "crew.py").write_text(MODEL)
    outcome = quorate("check", "crew.py", "--no-z3", "-p", *options)
    assert outcome.code == code
    # After a violation every suggestion is `quorate show`, which takes the parameters from the trace.
    assert f"{'with' if code == Exit.SAFETY else '-p'} {options[0]}" in outcome.out
