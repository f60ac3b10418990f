"""Random models in which one is added to versions, compared with plain Python, whose numbers grow for ever.

A search keeps the order of versions, and how far they are apart up to what is added. That this is enough is seen here:
each promise is broken after as many steps as in plain Python.
"""

import random

import pytest

from quorate import check
from quorate.data.verdict import Violated

DEPTH = 7
GIVEN, SUMS = ("self.a", "self.b"), ("self.c", "self.d")
ORDER = ("<", "<=", "==", "!=")


class OffError(Exception):
    """A `require` that is false."""


def require(condition):
    if not condition:
        raise OffError


class Plain:
    """A state in plain Python, and what the bodies use of it: `self.Ver.new()` is the next number."""

    def __init__(self, a=0, b=0, c=0, d=0, given=1):
        self.a, self.b, self.c, self.d, self.given = a, b, c, d, given
        self.Ver = self

    def new(self):
        self.given += 1
        return self.given - 1

    def key(self):
        return self.a, self.b, self.c, self.d, self.given


def written(choose):
    """The bodies of a few actions, and conditions that are promised never to be true."""

    def value():
        return choose.choice([*GIVEN, *SUMS, *(f"{one} + 1" for one in GIVEN)])

    def statement():
        one = choose.choice(GIVEN)
        return choose.choice(
            [
                f"{one} = self.Ver.new()",
                f"{one} = {choose.choice(GIVEN)}",
                f"{choose.choice(SUMS)} = {value()}",
                f"{choose.choice(SUMS)} = {one} + 1",
                f"{choose.choice(SUMS)} = max({value()}, {value()})",
                f"require({value()} {choose.choice(ORDER)} {value()})",
            ]
        )

    bodies = [[statement() for _ in range(choose.randint(1, 3))] for _ in range(3)]
    bodies.append([f"{choose.choice(GIVEN)} = self.Ver.new()"])
    # a step that only skips a version was once taken for one that changes nothing
    bodies += [["skipped = self.Ver.new()"]] * (choose.random() < 0.5)
    conditions = [f"{value()} {choose.choice(('<', '=='))} {value()} < {value()}" for _ in range(6)]
    return bodies, conditions


def first_true(bodies, conditions):
    """For each condition after how many steps it is true for the first time, in plain Python."""
    found, level, seen = {}, {Plain().key()}, set()
    actions = [compile("\n".join(body), "body", "exec") for body in bodies]
    for depth in range(DEPTH + 1):
        seen |= level
        for number, condition in enumerate(conditions):
            if number not in found and any(eval(condition, {"self": Plain(*key)}) for key in level):
                found[number] = depth
        after = set()
        for key in level:
            for action in actions:
                state = Plain(*key)
                try:
                    exec(action, {"self": state, "require": require})
                except OffError:
                    continue
                after.add(state.key())
        level = after - seen
    return found


def model(bodies, conditions):
    """The same as a model."""
    lines = ["class M(Model):", "    Ver = Version(9, plus=1)"]
    lines += [f"    {name[5:]} = Var(Ver, init=0)" for name in GIVEN]
    lines += [f"    {name[5:]} = Var(Ver + 1, init=0)" for name in SUMS]
    for number, body in enumerate(bodies):
        lines += ["    @action", f"    def step{number}(self):", *(f"        {one}" for one in body)]
    for number, condition in enumerate(conditions):
        lines += ["    @invariant", f"    def p{number}(self):", f"        return not ({condition})"]
    return "\n".join(lines)


def agree(seed, probe, folder):
    bodies, conditions = written(random.Random(seed))
    text = model(bodies, conditions)
    result = check(probe.load(text, folder)(), keep_going=True, threads=1)
    broken = {one.name: one.verdict.trace for one in result.properties if isinstance(one.verdict, Violated)}
    early = {name: len(trace.steps) - 1 for name, trace in broken.items() if len(trace.steps) <= DEPTH + 1}
    assert early == {f"p{number}": depth for number, depth in first_true(bodies, conditions).items()}, text
    assert result.states.cut == 0
    return len(early)


def test_random_sums_of_versions(probe, folder):
    assert sum(agree(seed, probe, folder) for seed in range(12)) > 10


@pytest.mark.full
def test_many_random_sums_of_versions(probe, folder):
    assert sum(agree(seed, probe, folder) for seed in range(12, 300)) > 200
