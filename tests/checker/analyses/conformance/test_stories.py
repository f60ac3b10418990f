"""What must have happened that a log does not tell."""

import random
from itertools import product

import pytest

from quorate import Bool, Int, Map, Model, Node, action, check, require
from quorate.analyses.conformance.event import Diverges, Event
from quorate.analyses.conformance.logs.trace_validation import follow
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
    """Whether the pods can do this, one after the other."""
    leader, times = None, 0
    for name, pod in steps:
        if name == "acquire" and (leader is not None or times == 3):
            return False
        if name == "release" and leader != pod:
            return False
        leader, times = (pod, times + 1) if name == "acquire" else (None, times)
    return True


def fewest_missing(told, most=4):
    """The least number of steps that can be put between some others so that all are possible: all ways are tried."""
    steps = list(product(("acquire", "release"), ("p1", "p2")))
    level = {tuple(told)}
    for number in range(most + 1):
        if any(map(possible, level)):
            return number
        level = {
            (*one[:at], more, *one[at:]) for one in level for at in range(len(told) + number + 1) for more in steps
        }
    return None


def test_the_shortest_story_is_found():
    found = set()
    for seed in range(40):
        chosen = random.Random(seed)
        steps = []
        while len(steps) < 6:
            leader = steps[-1][1] if steps and steps[-1][0] == "acquire" else None
            steps.append(("release", leader) if leader else ("acquire", chosen.choice(["p1", "p2"])))
        told = [step for step in steps if chosen.random() < 0.6]
        events = [Event(n, name, {"pod": pod}, {}, "x") for n, (name, pod) in enumerate(told, 1)]
        if not events:
            continue
        answer = follow(Lease(), events, explain=True)
        missing = fewest_missing(told)
        assert isinstance(answer, Diverges) == bool(missing), seed
        if missing:
            assert len(answer.story.steps) == missing, seed
            whole = [(one.before - 0.5, one.step.action, repr(one.step.arguments["pod"])) for one in answer.story.steps]
            whole += [(n, *step) for n, step in enumerate(told, 1)]
            assert possible([step for _, *step in sorted(whole, key=lambda one: one[0])]), seed
        found.add(missing)
    assert {0, 1, 2} <= found


def test_what_no_story_explains_is_told():
    told = [Event(n, "acquire", {"pod": "p1"}, {}, "x") for n in range(1, 6)]
    assert follow(Lease(), told, explain=True).story.ends == 4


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
def test_the_true_story_comes_first():
    """Of each failure half of the steps are struck out. The others say what they changed."""
    right = []
    for name in FAILURES:
        kind = find_model(name)
        steps = check(kind, z3_time=0).trace.steps
        model, chosen = kind(**kind.expected.found_at), random.Random(1)
        kept = sorted(chosen.sample(range(1, len(steps)), len(steps) // 2))
        events = [
            Event(n, steps[n].action, dict(steps[n].arguments), changes(steps[n - 1].state, steps[n].state, model), "x")
            for n in kept
        ]
        answer = follow(model, events, explain=True)
        told = sorted(steps[n].action for n in range(1, kept[-1]) if n not in kept)
        found = [] if not isinstance(answer, Diverges) else [one.step.action for one in answer.story.steps]
        right.append(sorted(found) == told)
    assert sum(right) >= 8, dict(zip(FAILURES, right, strict=True))


def changes(old, new, model):
    """What a program would log of a step: what it changed, but nothing that the database keeps for itself."""
    return {
        name: value for name, value in new.items() if name in model.variables and name[0] != "_" and old[name] != value
    }
