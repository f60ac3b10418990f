"""Liveness under `late=`, compared with the fair runs of the same model without the bound."""

import random
import runpy

import pytest

from quorate import check
from quorate.analyses.check.recheck.budget import RecheckBudget
from quorate.analyses.check.recheck.cycles import Arc, Vertex, fair_components
from quorate.analyses.check.recheck.state_space import LazyStateSpace
from quorate.analyses.check.recheck.temporal import temporal_property_holds
from quorate.data.verdict import Holds, HoldsWithinBounds, Violated
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.slow

HEADER = """
from quorate import *

class Protocol(Model):
    Ping = Message(bit=Bool())
    net = Network(Ping, duplicates=False, capacity=4, late={late})
    x = Bool(init=False)
    y = Bool(init=False)
    done = Bool(init=False)

    def goal(self):
        return self.done

    once = eventually(goal)
    often = always(eventually(goal))
    finally_always = eventually(always(goal))
    often_by_product = or_(always(eventually(goal)), eventually(always(goal)))
"""
SEND = "self.net.send(self.Ping(bit=self.x))"
GUARDS = (
    "True",
    "True",
    "self.x",
    "not self.x",
    "not self.y",
    "not self.done",
    "len(self.net) == 0",
    "len(self.net) > 0",
)
EFFECTS = ("self.x = not self.x", "self.x = True", "self.x = False", "self.y = not self.y", "self.y = self.x")
GOALS = ("self.done = True", "self.done = True", "self.done = self.x", "self.done = self.y")


def method(name, fair, *lines):
    decorator = f"receive(Ping, fair={fair!r})" if name.startswith("on_") else f"action(fair={fair!r})"
    parameters = "self, m" if name.startswith("on_") else "self"
    return f"\n    @{decorator}\n    def {name}({parameters}):\n" + "".join(f"        {line}\n" for line in lines)


def load(directory, methods, late):
    path = directory / f"protocol_{late}.py"
    path.write_text(HEADER.format(late=late) + "".join(methods))
    return runpy.run_path(str(path))["Protocol"]()


def random_methods(draw, *, guard_after_send):
    def fairness():
        return draw.choice(("weak", "weak", "weak", "strong", None))

    def guard():
        return f"require({draw.choice(GUARDS)})"

    last = guard() if guard_after_send else "pass"
    reply = draw.choice(("pass", "pass", SEND, f"if self.y: {SEND}"))
    return [
        method("send", fairness(), guard(), SEND, draw.choice(EFFECTS + GOALS), last),
        method("step", fairness(), guard(), draw.choice(EFFECTS)),
        method("finish", fairness(), guard(), draw.choice(GOALS)),
        method("on_ping", draw.choice(("weak", fairness())), draw.choice(EFFECTS + GOALS[2:]), reply),
    ]


def new_space(model):
    return LazyStateSpace(model, RecheckBudget(10**9, Deadline()), with_fairness=True)


class RunsWithinBound:
    """The runs of a model without `late=` that take only deliveries while more than `late` messages are in transit."""

    def __init__(self, model, late):
        self.space = new_space(model)
        self.states = list(self.space.initial)
        self.steps = {}
        self.postponing = set()
        for state in self.states:
            own = self.space.successors(state)
            self.steps[state] = []
            for (action, target), (_, taken) in zip(own.by_action, own.steps, strict=True):
                if action.startswith("on_") or len(state["net"]) <= late:
                    self.steps[state].append((target, taken))
                elif target != state:
                    self.postponing.add(state)
            self.states += {target: None for target, _ in self.steps[state] if target not in self.states}

    def reachable(self, roots, inside):
        reached = [state for state in roots if state in inside]
        for state in reached:
            reached += {target for target, _ in self.steps[state] if target in inside and target not in reached}
        return set(reached)

    def on_fair_cycles(self, inside):
        graph = []
        for state in self.states:
            steps = [*self.steps[state], (state, frozenset())] if state in inside else []
            arcs = [Arc(self.states.index(target), taken, frozenset()) for target, taken in steps]
            graph.append(Vertex(arcs, self.space.successors(state).enabled))
        return {self.states[number] for component in fair_components(graph, self.space.budget) for number in component}

    def pending(self, name):
        waiting = {state for state in self.states if not state["done"]}
        return self.reachable(self.space.initial, waiting) if name == "once" else waiting

    def is_violated(self, name):
        pending = self.pending(name)
        return bool(pending & self.on_fair_cycles(self.states if name == "finally_always" else pending))

    def is_vacuous(self, name):
        """Return True if a step is postponed while the goal is pending, and no fair run continues from there."""
        fair = self.on_fair_cycles(self.states)
        starts = self.pending(name) & self.postponing
        return any(fair.isdisjoint(self.reachable([state], self.states)) for state in starts)


def verdicts(model):
    result = check(model, keep_going=True, with_advice=False)
    return {prop.name: prop.verdict for prop in result.properties}


@pytest.mark.parametrize("seed", range(12))
def test_verdicts_match_the_fair_runs_of_the_model_without_the_bound(seed, tmp_path):
    draw = random.Random(seed)
    late = draw.choice((0, 0, 1))
    guard_after_send = seed % 4 == 3
    methods = random_methods(draw, guard_after_send=guard_after_send)
    model = load(tmp_path, methods, late)
    runs = RunsWithinBound(load(tmp_path, methods, None), late)
    for name, verdict in verdicts(model).items():
        passes = isinstance(verdict, Holds | HoldsWithinBounds)
        if runs.is_violated(name):
            assert isinstance(verdict, Violated) or (guard_after_send and not passes), name
        else:
            assert not isinstance(verdict, Violated), name
        if passes:
            assert not runs.is_vacuous(name), name
        if passes and runs.pending(name) & runs.postponing:
            assert f"late={late}" in [cut.condition for cut in verdict.cuts], name


HEARTBEAT = method("beat", "weak", SEND)
DELIVER = method("on_ping", "weak", "pass")
START = method("start", "weak", "require(not self.y)", "self.y = True", SEND)
FINISH = method("finish", "weak", "self.done = True")
CASES = {
    "heartbeats do not excuse a weakly fair step": ([HEARTBEAT, DELIVER, FINISH], "holds within bounds"),
    "heartbeats do not excuse a strongly fair step": (
        [HEARTBEAT, DELIVER, method("finish", "strong", "self.done = True")],
        "holds within bounds",
    ),
    "a retry loop postpones a step forever": (
        [
            START,
            method("on_retry", "weak", "self.x = not self.x", SEND),
            method("on_accept", None, "pass"),
            FINISH,
        ],
        "inconclusive",
    ),
    "no handler accepts the message": ([START, FINISH], "inconclusive"),
    "a strongly fair step is enabled only while it is postponed": (
        [HEARTBEAT, DELIVER, method("finish", "strong", "require(len(self.net) > 0)", "self.done = True")],
        "inconclusive",
    ),
    "no fair run continues after the goal": (
        [
            START,
            method("on_ping", "weak", "self.done = True", SEND),
            method("tick", "weak", "require(self.y)", "self.x = not self.x"),
        ],
        "inconclusive",
    ),
    "a postponed step that changes nothing is disabled": (
        [HEARTBEAT, DELIVER, method("finish", "weak", "self.done = self.done or len(self.net) == 0")],
        "violated",
    ),
    "a guard after the send disables a postponed step": (
        [HEARTBEAT, DELIVER, method("finish", "weak", SEND, "require(len(self.net) == 1)", "self.done = True")],
        "inconclusive",
    ),
    "a postponed step undoes its send": (
        [
            HEARTBEAT,
            DELIVER,
            method(
                "finish",
                "weak",
                "self.done = self.done or len(self.net) == 0",
                SEND,
                "self.net.discard(self.Ping(bit=self.x))",
            ),
        ],
        "inconclusive",
    ),
    "another bound prunes a fair step in a transient state": (
        [HEARTBEAT, DELIVER, method("finish", "weak", "within(len(self.net) == 0)", "self.done = True")],
        "inconclusive",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_search_and_the_recheck_apply_the_rule(case, tmp_path):
    methods, expected = CASES[case]
    model = load(tmp_path, methods, 0)
    assert check(model, properties=["once"]).verdict.name == expected
    prop = next(prop for prop in model._meta.model_properties() if prop.name == "once")
    assumed = {spec.name for spec in model._meta.fairness}
    assert temporal_property_holds(new_space(model), prop, assumed) == (expected == "holds within bounds")


@pytest.mark.parametrize(("effect", "expected"), [("self.done = True", "holds within bounds"), ("pass", "violated")])
def test_cpython_postpones_a_step_too(effect, expected, tmp_path):
    interpreted = method("beat", "weak", "require(repr(self.x).isalpha())", SEND)
    model = load(tmp_path, [interpreted, method("on_ping", "weak", effect)], 0)
    assert check(model, properties=["once"]).verdict.name == expected
    assert model._object_findings.on_objects["beat"]


@pytest.mark.parametrize("options", [{}, {"net.late": 3}, {"net.capacity": 1}])
def test_a_full_network_is_no_postponement_if_the_declaration_has_no_keywords(options, tmp_path):
    keywords = '**dict(duplicates=False, capacity=1, late=3, when_full="prune")'
    header = HEADER.replace("duplicates=False, capacity=4, late={late}", keywords)
    flood = method("flood", None, "require(repr(self.x).isalpha())", SEND)
    path = tmp_path / "protocol.py"
    path.write_text(header + flood + DELIVER + FINISH)
    verdict = check(runpy.run_path(str(path))["Protocol"](**options), properties=["once"]).verdict
    assert verdict.name == "inconclusive"
    assert verdict.why.run.reasons[0].startswith("next, net.capacity=1 prunes flood()")


REFINEMENT = """
class Goal(Model):
    done = Bool(init=False)

    @action(fair={fair!r})
    def finish(self):
        self.done = True

class Refining(Protocol):
    def as_goal(self):
        return {{"done": self.done}}

    implements = refines(Goal, as_goal)
"""


@pytest.mark.parametrize("fair", ["weak", "strong"])
@pytest.mark.parametrize(
    "case",
    [
        "heartbeats do not excuse a weakly fair step",
        "heartbeats do not excuse a strongly fair step",
        "a retry loop postpones a step forever",
        "no handler accepts the message",
        "a postponed step that changes nothing is disabled",
        "a guard after the send disables a postponed step",
    ],
)
def test_the_rule_applies_to_the_fairness_of_a_refinement(case, fair, tmp_path):
    methods, expected = CASES[case]
    path = tmp_path / "protocol.py"
    path.write_text(HEADER.format(late=0) + "".join(methods) + REFINEMENT.format(fair=fair))
    assert check(runpy.run_path(str(path))["Refining"](), properties=["implements"]).verdict.name == expected


def test_a_refinement_that_only_stutters_may_have_pruned_steps(tmp_path):
    path = tmp_path / "protocol.py"
    path.write_text(HEADER.format(late=0) + HEARTBEAT + DELIVER + REFINEMENT.format(fair=None))
    result = check(runpy.run_path(str(path))["Refining"](), properties=["implements"])
    assert result.properties["implements"].cannot_fail.cause == "stuttering"


def test_a_step_that_the_abstract_model_postpones_is_not_known_to_be_starved(tmp_path):
    never = method("finish", "strong", SEND, "require(len(self.net) == 9)")
    refining = "\nclass Refining(Protocol):\n    implements = refines(Protocol)\n"
    path = tmp_path / "protocol.py"
    unfair = method("finish", None, "require(False)")
    path.write_text(HEADER.format(late=0) + HEARTBEAT + DELIVER + never + refining + unfair)
    assert check(runpy.run_path(str(path))["Refining"](), properties=["implements"]).verdict.name == "inconclusive"
