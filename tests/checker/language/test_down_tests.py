"""A guarded action must not test whether its own node is down (Q619), since the guard decides that test.

Regression: version 2.0.0 found only the text `n in self.down`, so a helper hid the action behind a passing check.
"""

import pytest

from quorate.compiler.check_declarations import declaration_errors
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

LOCK = """
from quorate import *


def live_nodes(model):
    return set(model.N) - model.down


class Lock(Model):
    N = Node(3)
    Ask = Message(src=N, dst=N)
    network = Network(Ask)
    votes = Map(N, Set(N), init=set())

    def alive(self):
        return {{n for n in self.N if n not in self.down}}

    @property
    def dead(self):
        return set(self.N) - self.alive()

    def collected(self):
        nodes = set()
        for n in self.N:
            if n in self.down:
                nodes.add(n)
        return nodes

    def has(self, group, node):
        return node in group

    def is_dead(self, node):
        return node not in self.alive()

    def leader(self):
        return min(self.alive())

    {header}
        {body}


class Crashing(with_faults(Lock, crash=1)):
    pass
"""
HEADERS = [
    "@action(n=N, peer=N)\n    def act(self, n, peer):",
    "@receive(Ask)\n    def act(self, m):\n        n, peer = m.dst, m.src",
]
TESTS = [
    "require({0} in self.down)",
    "require({0} not in self.alive())",
    "require({0} in self.dead)",
    "require({0} in self.collected())",
    "require({0} not in live_nodes(self))",
    "require(self.is_dead({0}))",
    "require(self.has(self.down, {0}))",
    "group = self.alive(); others = set(self.N) - group; require({0} in others)",
    "require({0} in sorted(self.down))",
    "require(self.down & {{{0}}})",
    "require({{{0}}} <= self.dead)",
    "require(self.alive().isdisjoint([{0}]))",
    "require(any(other == {0} for other in self.down))",
    "for other in self.down: require(other == {0})",
    "require({{other: other in self.down for other in self.N}}[{0}])",
]
OTHER_USES = [
    "require(len(self.alive()) >= 2)",
    "require(self.alive() - {n})",
    "require(n == self.leader())",
    "require(n in self.votes[self.leader()])",
    "require(sum(1 for j in self.alive() if j == n or j in self.votes[n]) >= 2)",
    "require(all(n in self.votes[j] for j in self.alive()))",
    "require(any(n in self.down for n in self.N))",
    "self.votes[n] = self.alive(); require(n in self.votes[peer])",
]


def codes(folder, header, body):
    path = folder / f"lock_{len(list(folder.iterdir()))}.py"
    path.write_text(LOCK.format(header=header, body=body))
    return [error.code for error in declaration_errors(find_model(f"{path}:Crashing")())]


@pytest.mark.parametrize("header", HEADERS, ids=["action", "handler"])
@pytest.mark.parametrize("test", TESTS)
def test_only_a_test_of_the_guarded_node_is_refused(tmp_path, header, test):
    assert codes(tmp_path, header, test.format("n")) == ["Q619"]
    assert codes(tmp_path, header, test.format("peer")) == []


@pytest.mark.parametrize("body", OTHER_USES)
def test_an_action_may_use_the_nodes_that_are_up(tmp_path, body):
    assert codes(tmp_path, HEADERS[0], body) == []


def test_an_after_step_method_may_test_its_node_because_it_follows_a_crash_too(tmp_path):
    method = "pass\n\n    @after_step(n=N)\n    def record(self, n):\n        assert n in self.down or self.alive()"
    assert codes(tmp_path, HEADERS[0], method) == []
