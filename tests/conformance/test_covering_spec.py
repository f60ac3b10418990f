"""The specification of the covering search agrees with brute force, and the engine agrees with the specification."""

import pytest
from covering_oracle import check_cover, stored_states, verdicts
from covering_spec import CoveringSpec, failures, is_pruned

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Set,
    action,
    invariant,
    receive,
    require,
    within,
)


class Poll(Model):
    """A peer asks one of two questions, and decides with a quorum of answers. Each of the five parts applies."""

    quorum = Param(2)
    Peer = Node(2)
    Ask = Message(src=Peer, topic=Int(0, 1))
    Answer = Message(src=Peer, dst=Peer, topic=Int(0, 1))
    net = Network(Ask, Answer)
    has_asked = Bool(init=False)
    support = Int(0, 2, init=0)
    is_polling = Map(Peer, Bool(), init=False)
    votes = Map(Peer, Set(Peer), init=set())

    @action(p=Peer, topic=Int(0, 1))
    def ask(self, p, topic):
        within(not self.has_asked)
        self.has_asked = True
        self.net.send(self.Ask(src=p, topic=topic))

    @action(p=Peer)
    def listen(self, p):
        require(self.has_asked and self.support == 0 and not any(self.is_polling.values()))
        self.is_polling[p] = True
        self.votes[p] = set()

    @receive(Ask, p=Peer)
    def answer(self, m, p):
        require(self.is_polling[m.src])
        self.net.send(self.Answer(src=p, dst=m.src, topic=m.topic))

    @receive(Answer)
    def count(self, m):
        require(self.is_polling[m.dst] and m.topic == 1)
        self.votes[m.dst].add(m.src)

    @action(p=Peer)
    def decide(self, p):
        require(self.is_polling[p] and len(self.votes[p]) >= self.quorum)
        self.support = len(self.votes[p])
        self.is_polling[p] = False

    @invariant
    def is_unanimous(self):
        return self.support != 1


MONOTONE = {"net": {"Ask", "Answer"}}
PARTS = {
    "maskable": {"Ask", "Answer"},
    "tallies": ["votes"],
    "dead_fields": {"votes": lambda state, node: not state.is_polling[node]},
}
QUORUMS = pytest.mark.parametrize(("quorum", "failed"), [(2, set()), (1, {"is_unanimous"}), (0, {"is_unanimous"})])


def reachable_states(model):
    states = set(model.initial_states())
    pending = list(states)
    while pending:
        successors = {
            step.state for step in model._interpreter.transitions(pending.pop()) if not is_pruned(model, step)
        }
        pending += successors - states
        states |= successors
    return states


def represented_states(spec):
    return [state for stored in spec.stored_states() for state in spec.members(stored)]


@pytest.mark.slow
@QUORUMS
@pytest.mark.parametrize("parts", [[], *([part] for part in PARTS), list(PARTS)], ids="+".join)
def test_the_specification_matches_brute_force(parts, quorum, failed):
    model = Poll(quorum=quorum)
    spec = CoveringSpec(model, MONOTONE, **{part: PARTS[part] for part in parts}).run()
    states = reachable_states(model)
    reachable = set(map(spec.split, states))
    assert spec.failed == {name for state in states for name in failures(model, state)} == failed
    assert set(map(spec.split, represented_states(spec))) < reachable
    assert all(any(spec.covers(kept, state) for kept in spec.kept[state.key]) for state in reachable)


@pytest.mark.slow
@pytest.mark.parametrize("part", PARTS)
def test_each_part_saves_states(part):
    plain = CoveringSpec(Poll(quorum=1), MONOTONE).run()
    reduced = CoveringSpec(Poll(quorum=1), MONOTONE, **{part: PARTS[part]}).run()
    assert len(reduced.stored_states()) < len(plain.stored_states())


def test_one_round_misses_the_violation(monkeypatch):
    monkeypatch.setattr(CoveringSpec, "learn", lambda self: False)
    assert CoveringSpec(Poll(quorum=1), MONOTONE, **PARTS).run().failed == set()


@pytest.mark.slow_after_first
@pytest.mark.never_demoted
@QUORUMS
def test_the_engine_matches_the_specification(quorum, failed):
    model = Poll(quorum=quorum)
    spec = CoveringSpec(model, MONOTONE, **PARTS).run()
    expected, actual = set(), set()

    def collect_local_states(space):
        expected.update(space.cover.abstract(space.kernel.codec.encode(state))[0] for state in represented_states(spec))
        actual.update(local for local, _ in stored_states(space.cover))

    result = check_cover(model, collect_local_states, symmetry=False, keep_going=True)
    assert actual == expected != set()
    assert {name for name, verdict in verdicts(result).items() if verdict == "Violated"} == spec.failed == failed
    assert result.covering.tallies == result.covering.dead_fields == ("votes",)
    assert result.covering.kept == len(spec.stored_states())
