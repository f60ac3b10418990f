"""Versions with other message types are compared. Expected counts come from sets of states that Python computes."""

import json

import pytest

from quorate import check, compare
from quorate.data.errors import UsageError
from quorate.execution.divergence.compare import OldVersion, with_divergence
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.slow_after_first

MODEL = """\
from quorate import *
class M(Model):
    Client = Node(1)
    Server = Node(1)
    Ask = Message(src=Client, dst=Server, n=Int(0, 1))
    Done = Message(src=Client, dst=Server)
    Nack = Message(src=Server, dst=Client)
    network = Network(Ask, Done, FORM)
    sent = Int(0, 2, init=0)
    seen = Int(0, 3, init=0)

    @action(c=Client, s=Server)
    def ask(self, c, s):
        require(self.sent < 2)
        self.network.send(self.Ask(src=c, dst=s, n=self.sent))
        self.sent += 1

    @receive(Ask)
    def on_ask(self, m):
        require(self.seen == m.n)
        self.seen += 1
        pass

    @invariant
    def small(self):
        return self.seen <= 2
"""
FORMS = ["capacity=4", "duplicates=False, capacity=4", 'order="fifo", capacity=4', "late=None"]
ADD_NACK = [("Network(", "Network(Nack, "), ("pass", "if m.n == 0: self.network.send(self.Nack(src=m.dst, dst=m.src))")]
RENAME = [("Ask", "Request"), ("on_ask", "on_request")]
BUG = ("self.seen += 1", "self.seen += 1 + m.n")


@pytest.fixture
def version(tmp_path):
    def load(form, *edits):
        source = MODEL.replace("FORM", form)
        for old, new in edits:
            source = source.replace(old, new)
        path = tmp_path / f"version{len(list(tmp_path.iterdir()))}.py"
        path.write_text(source)
        return find_model(f"{path}:M")()

    return load


def graph(model):
    def key(state):
        network = state.to_data()["network"]
        ((form, items),) = network.items()
        items = [queue for _, queue in items if queue] if form == "#map" else items
        return state.sent, state.seen, *sorted(map(json.dumps, items))

    states, steps = list(model.initial_states()), set()
    for state in states:
        for step in model.successors(state):
            steps.add((key(state), key(step.state)))
            if step.state not in states:
                states.append(step.state)
    return set(map(key, states)), steps


@pytest.mark.parametrize("form", FORMS)
def test_added_or_removed_message_type_is_compared(version, form):
    old, new = version(form), version(form, *ADD_NACK)
    (old_states, old_steps), (new_states, new_steps) = graph(old), graph(new)
    added, removed = compare(old, new), compare(new, old)
    assert added.common == removed.common == len(old_states & new_states) == 3
    for side in (added.gained, removed.lost):
        assert (side.states, side.steps) == (len(new_states - old_states), len(new_steps - old_steps))
        assert [step.action for step in side.trace.steps[1:]] == ["ask", "on_ask"]
    for trace, model, other in ((added.gained.trace, new, old), (removed.gained.trace, old, new)):
        divergence = with_divergence(trace, model, OldVersion("v1", "before", lambda other=other: other)).divergence
        assert divergence.steps == (2,)
        assert "Nack" in divergence.summary


@pytest.mark.parametrize("form", FORMS[1:3])
@pytest.mark.parametrize("edits", [RENAME, ADD_NACK[:1], [("Ask, Done", "Ask")]], ids=["renamed", "unsent", "removed"])
def test_same_behavior_with_other_message_types(version, form, edits):
    assert compare(version(form), version(form, *edits)).same


@pytest.mark.parametrize("edit", [("n=Int(0, 1)", "n=Int(0, 2)"), ("Request, Done", "Done, Request")])
def test_message_with_other_fields_or_position_is_no_rename(version, edit):
    # The network is empty in three of the six states.
    assert compare(version(FORMS[1]), version(FORMS[1], *RENAME, edit)).common == 3


@pytest.mark.parametrize("edit", [("n=Int(0, 1)", "n=Int(0, 2)"), ("Int(0, 3", "Int(0, 4")])
def test_other_changes_of_types_are_still_refused(version, edit):
    with pytest.raises(UsageError, match="differ in the declaration"):
        compare(version(FORMS[1]), version(FORMS[1], *ADD_NACK, edit))


@pytest.mark.parametrize("form", FORMS[:3])
@pytest.mark.parametrize("edits", [RENAME, ADD_NACK], ids=["renamed", "added"])
def test_bug_is_not_blamed_on_a_harmless_change_of_message_types(version, form, edits):
    old, new = version(form), version(form, *edits, BUG)
    trace = check(new, threads=1).trace
    divergence = with_divergence(trace, new, OldVersion("v1", "before", lambda: old)).divergence
    assert divergence.steps == (4,)
    assert divergence.summary == "Step 4 sets seen to 3; before, to 2."
