"""Regression test: `enabled` must count each state once, even for an action that receives several message types."""

from collections import Counter

import pytest

from quorate import Int, Message, Model, Network, Node, action, check, invariant, receive, require
from quorate.search.symmetry import reduction


class Mail(Model):
    Office = Node(2)
    Letter = Message(dst=Office, weight=Int(0, 2))
    Parcel = Message(dst=Office, weight=Int(0, 2))
    network = Network(Letter, Parcel, duplicates=False, loss=True, capacity=3)
    load = Int(0, 2, init=0)

    @action(office=Office, weight=Int(0, 2), is_letter=Int(0, 1))
    def send(self, office, weight, is_letter):
        require(len(self.network) < 3)
        if is_letter == 1:
            self.network.send(self.Letter(dst=office, weight=weight))
        else:
            self.network.send(self.Parcel(dst=office, weight=weight))

    @receive(Letter | Parcel)
    def deliver(self, m):
        require(m.weight != self.load)
        self.load = m.weight

    @invariant
    def bounded(self):
        return len(self.network) <= 3


@pytest.fixture(scope="module")
def expected():
    """Return the number of states in which each action is enabled, computed by a search in Python."""
    model, enabled = Mail(), Counter()
    seen = set(model.initial_states())
    frontier = list(seen)
    while frontier:
        steps = list(model.successors(frontier.pop()))
        enabled.update({step.action for step in steps})
        new = {step.state for step in steps} - seen
        seen |= new
        frontier += new
    return dict(enabled)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("mode", ["plain", "threads", "symmetry", "store"])
def test_enabled_count_includes_each_state_once(mode, expected, tmp_path, monkeypatch):
    if mode == "symmetry":
        monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
        monkeypatch.setattr(reduction, "MIN_STATES_FOR_SMT", 1)
    options = {"threads": {"threads": 2}, "store": {"store": tmp_path / "levels"}}.get(mode, {})
    assert {action.name: action.enabled for action in check(Mail(), **options).actions} == expected
