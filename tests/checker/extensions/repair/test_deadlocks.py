"""A repair that introduces a deadlock is marked, and ranks last. Regression: it was proposed first, without a note."""

import pytest

from quorate import check, mend
from quorate.language.loading.finder import find_model

# Write skew. If each transaction locks only the other owner's row before it updates its own, the two deadlock.
OWNERS = """\
from quorate import Bool, Model, Node, Record, invariant, table, transaction


class Owners(Model):
    User = Node(2)
    Member = Record(is_owner=Bool())
    members = table(Member, id=User, rows=Member(is_owner=True))

    @transaction(u=User)
    def demote(self, u):
        if self.members.filter(is_owner=True).exclude(id=u).exists():
            self.members.filter(id=u).update(is_owner=False)

    @invariant
    def has_an_owner(self):
        return self.members.filter(is_owner=True).exists()
"""
# Some step is always enabled, but a guard that stops the counter at 2 leaves none.
COUNTER = """\
from quorate import Int, Model, action, invariant, require


class Counter(Model):
    x = Int(0, 3, init=0)

    @action
    def step(self):
        require(self.x < 3)
        self.x += 1

    @action
    def reset(self):
        require(self.x % 2 == 1)
        self.x = 0

    @invariant
    def small(self):
        return self.x < 3
"""


@pytest.mark.slow
@pytest.mark.parametrize("text", [OWNERS, COUNTER], ids=["lock cycle", "no step"])
def test_a_repair_is_marked_exactly_if_check_finds_a_new_deadlock(text, tmp_path):
    original = tmp_path / "original.py"
    original.write_text(text)
    result = mend(find_model(str(original)))
    deadlocks = []
    for number, change in enumerate(result.changes):
        repaired = tmp_path / f"repaired{number}.py"
        repaired.write_text(change.files[0].after())
        trace = check(find_model(str(repaired)), deadlock=True, z3_time=0).trace
        deadlocks.append(trace is not None and trace.kind == "deadlock")
    assert True in deadlocks
    assert [change.introduces_deadlock for change in result.changes] == deadlocks == sorted(deadlocks)
    assert " ".join(str(result).split()).count("introduces a deadlock") == sum(deadlocks)
