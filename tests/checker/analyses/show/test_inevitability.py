"""The step after which a violation is inevitable, compared with an enumeration of executions in plain Python."""

import random
from collections import Counter

import pytest

from quorate import (
    Int,
    Model,
    action,
    check,
    constraint,
    invariant,
    process,
    require,
    state_graph,
    step_invariant,
    within,
)
from quorate.analyses.show.inevitability import Inevitability, find_inevitable_step
from quorate.data.trace import StepData, Trace

SIZE = 7
PRUNED, FAILS = SIZE, SIZE + 1


def graph_model(edges, bad_states=(), bad_edges=()):
    """Return a model whose state graph is `edges`. An edge to `PRUNED` exceeds a bound, and one to `FAILS` fails."""

    class Walk(Model):
        x = Int(0, SIZE - 1, init=0)

        @action(to=Int(0, FAILS))
        def go(self, to):
            require((self.x, to) in edges)
            within(to != PRUNED)
            self.x = to

        @invariant
        def good_state(self):
            return self.x not in bad_states

        @step_invariant
        def good_step(self, new):
            return (self.x, new.x) not in bad_edges

    return Walk()


def analyze(model, kind, path, max_states=100):
    name = {"invariant": "good_state", "step_invariant": "good_step"}.get(kind)
    steps = tuple(StepData("go" if index else None, {}, {"x": x}) for index, x in enumerate(path))
    return find_inevitable_step(model, Trace("Walk", {}, kind, name, steps), max_states, lambda: False)


def executions(edges, is_violated, path):
    """Yield each extension of `path` up to a violation, an unknown step, a repeated state or a terminal state."""
    targets = sorted(target for source, target in edges if source == path[-1])
    if path[-1] >= SIZE:
        yield "unknown", path
    elif is_violated(path):
        yield "violates", path
    elif path[-1] in path[:-1] or not targets:
        yield "avoids", path
    else:
        for target in targets:
            yield from executions(edges, is_violated, [*path, target])


def random_case(rng, kind):
    """Return a model, its edges and a predicate that is true if a path ends in a violation."""
    edges = {(a, b) for a in range(SIZE) for b in range(FAILS + 1) if rng.random() < (0.4 if a < b < SIZE else 0.04)}
    states, steps = set(rng.sample(range(2, SIZE), 2)), {edge for edge in sorted(edges) if rng.random() < 0.3}
    is_violated = {
        "invariant": lambda path: path[-1] in states,
        "step_invariant": lambda path: tuple(path[-2:]) in steps,
        "deadlock": lambda path: all(source != path[-1] for source, _ in edges),
    }[kind]
    return graph_model(edges, states, steps), edges, is_violated


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["invariant", "step_invariant", "deadlock"])
def test_inevitable_step_agrees_with_enumeration_of_executions(kind):
    rng, seen = random.Random(1), Counter()
    for _ in range(200):
        model, edges, is_violated = random_case(rng, kind)
        paths = [path for outcome, path in executions(edges, is_violated, [0]) if outcome == "violates"]
        for path in rng.sample(paths, min(len(paths), 3)):
            outcomes = [{outcome for outcome, _ in executions(edges, is_violated, [x])} for x in path[:-1]]
            step = next((i for i, outcome in enumerate(outcomes) if outcome == {"violates"}), len(outcomes))
            is_decided = step == 0 or "avoids" in outcomes[step - 1]
            result = analyze(model, kind, path)
            assert (result.step, bool(result.reason)) == (step if is_decided else None, not is_decided), (edges, path)
            seen["undecided" if not is_decided else {0: "start", len(outcomes): "end"}.get(step, "middle")] += 1
    assert min(seen[case] for case in ("undecided", "start", "middle", "end")) >= 3, seen


def test_no_claim_is_made_beyond_the_state_limit():
    model = graph_model({(0, 0), (0, 1), (1, 6), (1, 2), (2, 3), (3, 6)}, {6})
    assert analyze(model, "invariant", [0, 1, 6], max_states=4) == Inevitability(1)
    assert analyze(model, "invariant", [0, 1, 6], max_states=3) == Inevitability(reason="the search exceeds 3 states")


@pytest.mark.parametrize("kind", ["invariant", "reachable", "eventually", "run"])
def test_no_claim_is_made_for_a_trace_without_a_safety_violation(kind):
    assert analyze(graph_model({(0, 1), (1, 2)}, {2}), kind, [0, 1]) == Inevitability()


class Slope(Model):
    """From 0, the model either stops at 5 or slides from 1 to the violation at 3."""

    x = Int(0, 5, init=0)

    @action()
    def slide(self):
        require(self.x < 3)
        self.x += 1

    @action()
    def leave(self):
        require(self.x == 0)
        self.x = 5

    @invariant
    def safe(self):
        return self.x != 3


class ConstrainedSlope(Slope):
    @constraint
    def small(self):
        return self.x < 5


@pytest.mark.slow
def test_state_graph_reports_the_step_or_why_it_is_undecided(tmp_path):
    trace = check(Slope, cache_dir=tmp_path).trace
    graph = state_graph(Slope, around=trace, cache_dir=tmp_path)
    assert (graph.inevitable_after, graph.notes) == (1, ())
    graph = state_graph(ConstrainedSlope, around=trace, cache_dir=tmp_path)
    assert graph.inevitable_after is None
    assert "a bound prunes some executions" in graph.notes[0]


class Gamble(Model):
    """The process blocks forever if it chooses 1, and otherwise terminates."""

    Side = Int(0, 1)
    choice = Int(0, 1, init=0)

    @process
    def play(self):
        side = yield "choose", self.Side
        self.choice = side
        yield "approach"
        yield "finish"
        require(self.choice == 0)


@pytest.mark.slow
def test_termination_of_all_processes_avoids_a_deadlock(tmp_path):
    trace = check(Gamble, deadlock=True, cache_dir=tmp_path).trace
    graph = state_graph(Gamble, around=trace, radius=0, cache_dir=tmp_path)
    assert graph.inevitable_after == 1
    assert [node.violates for node in graph.nodes] == [(), (), ("deadlock",)]
