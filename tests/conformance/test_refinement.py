"""Refinement between small random models, against brute-force enumeration of steps and short lassos."""

import random

import pytest
from sample_sizes import scaled_range

from quorate import check
from quorate.data.verdict import Holds, Violated

SIZE = 4
TEXT = """
FREE, FAIR = frozenset({free}), frozenset({fair})
ABOVE_FREE, ABOVE_FAIR = frozenset({above_free}), frozenset({above_fair})
IMAGE = {image}

class Above(Model):
    Spot = Int(0, 3)
    place = Int(0, 3, init=0)

    @action(t=Spot)
    def go(self, t):
        require((self.place, t) in ABOVE_FREE)
        self.place = t

    @action(t=Spot, fair="{above_strength}")
    def go_on(self, t):
        require((self.place, t) in ABOVE_FAIR)
        self.place = t

class M(Model):
    Spot = Int(0, 3)
    here = Int(0, 3, init=0)

    @action(t=Spot)
    def go(self, t):
        require((self.here, t) in FREE)
        self.here = t

    @action(t=Spot, fair="{strength}")
    def go_on(self, t):
        require((self.here, t) in FAIR)
        self.here = t

    def as_above(self):
        return {{"place": IMAGE[self.here]}}

    implements = refines(Above, as_above)
"""


def drawn(dice):
    """Draw both models' edges and the mapping. Most concrete steps map to abstract ones, so fairness often decides."""
    pairs = [(a, b) for a in range(SIZE) for b in range(SIZE) if a != b]
    image = (0 if dice.random() < 0.9 else 1, *(dice.randrange(3) for _ in range(SIZE - 1)))
    case = {name: set(dice.sample(pairs, dice.randint(1, 4))) for name in ("free", "fair")}
    case |= {"above_free": set(), "above_fair": {dice.choice(pairs)}, "image": image}
    for a, b in case["free"] | case["fair"]:
        if image[a] != image[b] and dice.random() < 0.93:
            case[dice.choice(["above_free", "above_fair"])].add((image[a], image[b]))
    return case | {name: dice.choice(["weak", "strong"]) for name in ("strength", "above_strength")}


def is_fair(loop, steps, edges, strength):
    """Return True if a loop that takes `steps` satisfies weak or strong fairness on `edges`."""
    enabled = [any(a == here for a, _ in edges) for here in loop]
    return any(step in edges for step in steps) or not (any(enabled) if strength == "strong" else all(enabled))


def refines(case):
    """Return True if every concrete execution maps to an abstract one, in its initial state, steps and fairness."""
    image, abstract_edges = case["image"], case["above_free"] | case["above_fair"]
    if image[0] != 0:
        return False
    todo = [((0,), ())]
    while todo:
        states, steps = todo.pop()
        moves = [(states[-1], name) for name in ("rest",)]
        moves += [(b, name) for name in ("free", "fair") for a, b in case[name] if a == states[-1]]
        for target, name in moves:
            if image[states[-1]] != image[target] and (image[states[-1]], image[target]) not in abstract_edges:
                return False
            for back in range(len(states)):
                if states[back] != target:
                    continue
                loop, taken = states[back:], (*steps[back:], name)
                moved = list(zip(loop, (*loop[1:], target), strict=True))
                fair = [pair for pair, label in zip(moved, taken, strict=True) if label == "fair"]
                if not is_fair(loop, fair, case["fair"], case["strength"]):
                    continue
                mapped = [(image[a], image[b]) for a, b in moved if image[a] != image[b]]
                if not is_fair([image[a] for a in loop], mapped, case["above_fair"], case["above_strength"]):
                    return False
            if len(states) < 6:
                todo.append(((*states, target), (*steps, name)))
    return True


def compared(seeds, probe, folder):
    seen = set()
    for seed in seeds:
        case = drawn(random.Random(seed))
        # A table must not be empty, so add a self-loop, which is only a stuttering step.
        shown = {name: sorted({*value, (3, 3)}) if isinstance(value, set) else value for name, value in case.items()}
        verdict = (
            check(probe.load(TEXT.format(**shown), folder)(), cache_dir=folder, strategy="exact").properties[0].verdict
        )
        assert isinstance(verdict, Violated) != refines(case), (seed, case)
        seen.add((type(verdict), isinstance(verdict, Violated) and verdict.trace.loop is not None))
    return seen


@pytest.mark.slow
def test_refinement_of_random_models_matches_brute_force(probe, folder):
    assert compared(range(16), probe, folder) == {(Holds, False), (Violated, False), (Violated, True)}


@pytest.mark.full
def test_refinement_of_many_random_models_matches_brute_force(probe, folder):
    compared(scaled_range(16, 300), probe, folder)
