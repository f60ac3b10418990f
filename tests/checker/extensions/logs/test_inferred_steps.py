"""Inference of the steps that are missing from a log."""

import random
from itertools import product

import pytest

from quorate import Bool, Int, Map, Model, Node, action, check, require
from quorate.extensions.conformance.event import ConformanceFailure, Event
from quorate.extensions.logs.trace_validation import validate_log
from quorate.language.loading.finder import find_model


class Lease(Model):
    """One pod leads at a time, each as often as it likes."""

    Pod = Node(2)
    leads = Map(Pod, Bool(), init=False)
    times = Int(0, 3, init=0)

    @action(pod=Pod)
    def acquire(self, pod):
        require(not any(self.leads[p] for p in self.Pod) and self.times < 3)
        self.leads[pod] = True
        self.times += 1

    @action(pod=Pod)
    def release(self, pod):
        require(self.leads[pod])
        self.leads[pod] = False


def possible(steps):
    """Return True if the steps are a valid sequential execution of `Lease`."""
    leader, times = None, 0
    for name, pod in steps:
        if name == "acquire" and (leader is not None or times == 3):
            return False
        if name == "release" and leader != pod:
            return False
        leader, times = (pod, times + 1) if name == "acquire" else (None, times)
    return True


def fewest_missing(told, most=4):
    """Return the minimum number of insertions that make the log valid, by brute force, or None above `most`."""
    steps = list(product(("acquire", "release"), ("p1", "p2")))
    level = {tuple(told)}
    for number in range(most + 1):
        if any(map(possible, level)):
            return number
        level = {
            (*log[:at], step, *log[at:]) for log in level for at in range(len(told) + number + 1) for step in steps
        }
    return None


def test_inferred_steps_are_minimal():
    gap_counts = set()
    for seed in range(40):
        rng = random.Random(seed)
        steps = []
        while len(steps) < 6:
            leader = steps[-1][1] if steps and steps[-1][0] == "acquire" else None
            steps.append(("release", leader) if leader else ("acquire", rng.choice(["p1", "p2"])))
        logged = [step for step in steps if rng.random() < 0.6]
        events = [Event(n, name, {"pod": pod}, {}, "x") for n, (name, pod) in enumerate(logged, 1)]
        if not events:
            continue
        result = validate_log(Lease(), events, explain=True)
        missing = fewest_missing(logged)
        assert isinstance(result, ConformanceFailure) == bool(missing), seed
        if missing:
            assert len(result.explanation.steps) == missing, seed
            merged = [
                (gap.before - 0.5, gap.step.action, repr(gap.step.arguments["pod"])) for gap in result.explanation.steps
            ]
            merged += [(n, *step) for n, step in enumerate(logged, 1)]
            assert possible([step for _, *step in sorted(merged, key=lambda one: one[0])]), seed
        gap_counts.add(missing)
    assert {0, 1, 2} <= gap_counts


def test_unexplainable_event_is_located():
    events = [Event(n, "acquire", {"pod": "p1"}, {}, "x") for n in range(1, 6)]
    assert validate_log(Lease(), events, explain=True).explanation.unexplained_line == 4


FAILURES = [
    "dubbo:AsksForEachCall",
    "lease:Late",
    "flexible-paxos:QuorumsMiss",
    "last-writer-wins:TiedTimestamps",
    "multi-paxos:CountsStaleVotes",
    "outbox:SendsAtOnce",
    "paxos:VoteIsNoPromise",
    "paxos-roles:CountsAllAcceptances",
    "raft:DoubleVote",
    "lock-server:ImpatientServer",
]


@pytest.mark.full
def test_inference_usually_recovers_removed_steps():
    """Half of each counterexample's steps are removed; the remaining steps log the variables that they change."""
    recovered = []
    for name in FAILURES:
        model_class = find_model(name)
        steps = check(model_class, z3_time=0).trace.steps
        model, rng = model_class(**model_class.expected.found_at), random.Random(1)
        kept = sorted(rng.sample(range(1, len(steps)), len(steps) // 2))
        events = [
            Event(n, steps[n].action, dict(steps[n].arguments), changes(steps[n - 1].state, steps[n].state, model), "x")
            for n in kept
        ]
        result = validate_log(model, events, explain=True)
        removed = sorted(steps[n].action for n in range(1, kept[-1]) if n not in kept)
        inferred = (
            [] if not isinstance(result, ConformanceFailure) else [gap.step.action for gap in result.explanation.steps]
        )
        recovered.append(sorted(inferred) == removed)
    assert sum(recovered) >= 8, dict(zip(FAILURES, recovered, strict=True))


def changes(old, new, model):
    """Return the variables that a step changed, excluding internal database variables."""
    return {
        name: value
        for name, value in new.items()
        if name in model._meta.variables and name[0] != "_" and old[name] != value
    }
