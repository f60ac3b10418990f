"""Random models that add 1 to `Version` values, against plain Python with unbounded integers.

The search stores only the order of versions and their distances up to the added constant. The tests show that this
suffices: each invariant is first violated at the same depth as in plain Python.
"""

import random

import pytest
from sample_sizes import scaled, scaled_range

from quorate import check
from quorate.data.verdict import Violated

DEPTH = 7
GIVEN, SUMS = ("self.a", "self.b"), ("self.c", "self.d")
ORDER = ("<", "<=", "==", "!=")


class OffError(Exception):
    """Raised by a failed `require`."""


def require(condition):
    if not condition:
        raise OffError


class Plain:
    """A state in plain Python, where `self.Ver.new()` returns the next integer."""

    def __init__(self, a=0, b=0, c=0, d=0, given=1):
        self.a, self.b, self.c, self.d, self.given = a, b, c, d, given
        self.Ver = self

    def new(self):
        self.given += 1
        return self.given - 1

    def key(self):
        return self.a, self.b, self.c, self.d, self.given


def written(choose):
    """Draw a few action bodies, and conditions whose negations become the invariants."""

    def value():
        return choose.choice([*GIVEN, *SUMS, *(f"{variable} + 1" for variable in GIVEN)])

    def statement():
        variable = choose.choice(GIVEN)
        return choose.choice(
            [
                f"{variable} = self.Ver.new()",
                f"{variable} = {choose.choice(GIVEN)}",
                f"{choose.choice(SUMS)} = {value()}",
                f"{choose.choice(SUMS)} = {variable} + 1",
                f"{choose.choice(SUMS)} = max({value()}, {value()})",
                f"require({value()} {choose.choice(ORDER)} {value()})",
            ]
        )

    bodies = [[statement() for _ in range(choose.randint(1, 3))] for _ in range(3)]
    bodies.append([f"{choose.choice(GIVEN)} = self.Ver.new()"])
    # Regression: a step that only skips a version was treated as stuttering.
    bodies += [["skipped = self.Ver.new()"]] * (choose.random() < 0.5)
    conditions = [f"{value()} {choose.choice(('<', '=='))} {value()} < {value()}" for _ in range(6)]
    return bodies, conditions


def first_true(bodies, conditions):
    """Map the index of each condition to the first depth at which it is true in plain Python."""
    depths, level, seen = {}, {Plain().key()}, set()
    actions = [compile("\n".join(body), "body", "exec") for body in bodies]
    for depth in range(DEPTH + 1):
        seen |= level
        for number, condition in enumerate(conditions):
            if number not in depths and any(eval(condition, {"self": Plain(*key)}) for key in level):
                depths[number] = depth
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
    return depths


def model(bodies, conditions):
    """Return the source of the equivalent Quorate model."""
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
    result = check(probe.load(text, folder)(), keep_going=True, threads=1, strategy="exact")
    broken = {one.name: one.verdict.trace for one in result.properties if isinstance(one.verdict, Violated)}
    early = {name: len(trace.steps) - 1 for name, trace in broken.items() if len(trace.steps) <= DEPTH + 1}
    assert early == {f"p{number}": depth for number, depth in first_true(bodies, conditions).items()}, text
    assert result.states.cut == 0
    return len(early)


@pytest.mark.slow
def test_version_sums_match_unbounded_integers(probe, folder):
    assert sum(agree(seed, probe, folder) for seed in range(12)) > 10


@pytest.mark.full
def test_version_sums_match_unbounded_integers_in_many_models(probe, folder):
    assert sum(agree(seed, probe, folder) for seed in scaled_range(12, 300)) > scaled(200)
