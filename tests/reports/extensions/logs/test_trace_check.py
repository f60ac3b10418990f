"""The legacy `trace-check` command, which takes options instead of an adapter."""

from __future__ import annotations

import json

LOCK = """
from quorate import Bool, Map, Model, Node, Set, action, require


class Lock(Model):
    Client = Node(2)
    saw_it_free = Map(Client, Bool(), init=False)
    holders = Set(Client, init=set())

    @action(c=Client)
    def look(self, c):
        require(len(self.holders) == 0)
        self.saw_it_free[c] = True

    @action(c=Client)
    def take(self, c):
        require(self.saw_it_free[c])
        self.holders.add(c)
"""


def test_json_counts_possible_states_after_each_event(quorate, tmp_path):
    """The first event leaves open whether the second client has looked; the second event settles it."""
    (tmp_path / "lock.py").write_text(LOCK)
    lines = [{"action": "take", "arguments": {"c": client}} for client in ("c1", "c2")]
    (tmp_path / "run.ndjson").write_text("".join(f"{json.dumps(line)}\n" for line in lines))
    outcome = quorate("trace-check", "lock.py", "run.ndjson", "--hidden", "look", "--format", "json")
    assert outcome.code == 0
    data = json.loads(outcome.out)
    assert (data["model"], data["events"], data["possible"]) == ("lock.py", 2, [2, 1])
