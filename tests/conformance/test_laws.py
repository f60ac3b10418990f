"""Laws that relate the verdicts of two seeded random models.

A fault in loading a model reaches every engine alike, so no comparison between engines can find it.
"""

import dataclasses
import functools
import random
import textwrap

import pytest
from sample_sizes import scaled

import quorate
from quorate.data.errors import LoadError
from quorate.data.verdict import Violated
from quorate.language.loading.finder import find_model

GUARDS = ["True", "True", "self.a != {k}", "self.b", "not self.b", "{k} == 1", "self.a < 2"]
UPDATES = ["self.a = ({k} + 1) % 3", "self.b = not self.b", "self.a = (self.a + 1) % 3", "self.b = {k} == 1"]
CONDITIONS = ["self.a == 2", "self.b", "self.a != 0", "len(self.seen) > 0", "all(self.ran[n] for n in self.N)"]
FAIRNESS = ["", 'fair="weak"', 'fair="strong"']
PROCESS_BODY = """
    while True:
        yield "work"
        self.ran[n] = True
        yield "rest"
"""
MESSAGES = ["Ping", "Put"]


@dataclasses.dataclass(frozen=True)
class Spelling:
    """A way to write a model, and the fairness to add to it."""

    reverses_union: bool = False
    reverses_actions: bool = False
    reverses_declarations: bool = False
    bases: str = "Edited"
    uses_helpers: bool = False
    shift: int = 0
    extra_fairness: str = ""


def draw_actions(draw, spelling):
    """Return the source of each action. `first` and `second` share a constraint, but not the range of `k`."""

    def body(name, k):
        guard = draw.choice(GUARDS)
        update = draw.choice(UPDATES).format(k=k)
        if spelling.uses_helpers:
            helper = f"def may_{name}(self, k):\n    return {guard.format(k='k')}"
            return f"    require(self.may_{name}({k}))\n    {update}\n{helper}"
        return f"    require({guard.format(k=k)})\n    {update}"

    shift = spelling.shift
    actions = []
    for name, low in [("first", 0), ("second", 1), ("third", 0)]:
        header = f"@action(k=Int({low + shift}, {low + 1 + shift}))\ndef {name}(self, k):"
        actions.append(f"{header}\n{body(name, f'(k - {shift})')}")
    union = " | ".join(MESSAGES[:: -1 if spelling.reverses_union else 1])
    handler = f'@receive({union}, {draw.choice(FAIRNESS[1:])}, fair_per=("m",))\ndef handle(self, m):'
    message = draw.choice(["Ping(dst=n)", f"Put(dst=n, key={1 + shift})"])
    return [
        *actions,
        f"{handler}\n    self.seen.add(m.dst)\n{body('handle', '1')}",
        f"@action(n=N, {draw.choice(FAIRNESS)})\ndef send(self, n):\n    self.network.send(self.{message})",
        f"@process(n=N, {draw.choice(FAIRNESS)})\ndef run(self, n):{PROCESS_BODY}",
    ]


def model_source(seed, spelling):
    draw = random.Random(seed)
    actions = draw_actions(draw, spelling)
    declarations = [
        "a = Int(0, 2, init=0)",
        "b = Bool(init=False)",
        "seen = Set(N, init=set())",
        "ran = Map(N, Bool(), init=False)",
        "network = Network(Ping | Put)",
    ]
    for number, condition in enumerate(CONDITIONS):
        kind = draw.choice(["eventually", "eventually", "always_eventually", "eventually_always"])
        declarations.append(f"@{kind}\ndef live{number}(self):\n    return {condition}")
        excluded = f"({condition}) and not ({draw.choice(CONDITIONS)})"
        declarations.append(f"@invariant\ndef safe{number}(self):\n    return not ({excluded})")
    group = f'{draw.choice(["weak", "strong"])}("first", "second", per="k"), '
    kept = "" if removes_fairness(seed) else group
    members = [
        f"N = Node(2)\nPing = Message(dst=N)\nPut = Message(dst=N, key=Int({spelling.shift}, {1 + spelling.shift}))",
        *declarations[:: -1 if spelling.reverses_declarations else 1],
        *actions[:: -1 if spelling.reverses_actions else 1],
        f"fairness = [{group}]",
    ]
    return "\n".join(
        [
            "from quorate import *",
            "class Base(Model):",
            textwrap.indent("\n".join(members), "    "),
            f"class Edited(Base):\n    fairness = [{kept}{spelling.extra_fairness}]",
            "class Sibling(Base):\n    pass",
            "class Empty:\n    pass",
            f"class Drawn({spelling.bases}):\n    pass\n",
        ]
    )


def removes_fairness(seed):
    return seed % 3 == 1


@pytest.fixture(scope="module")
def violated(tmp_path_factory):
    """A function that returns the names of the violated properties of a drawn model."""

    @functools.cache
    def check(seed, fault=None, **changes):
        path = tmp_path_factory.mktemp("laws") / "drawn.py"
        path.write_text(model_source(seed, Spelling(**changes)))
        model = find_model(f"{path}:Drawn")
        result = quorate.check(
            quorate.with_faults(model, **{fault: 1}) if fault else model, keep_going=True, strategy="exact"
        )
        assert not result.states.left_on_queue
        return {item.name for item in result.properties if isinstance(item.verdict, Violated)}

    return check


SEEDS = [pytest.param(seed, marks=pytest.mark.slow if seed < 2 else pytest.mark.full) for seed in range(scaled(150))]
pytestmark = pytest.mark.parametrize("seed", SEEDS)


@pytest.mark.parametrize(
    "change",
    [
        {"reverses_union": True},
        {"reverses_actions": True},
        {"reverses_declarations": True},
        {"bases": "Empty, Edited"},
        {"uses_helpers": True},
        {"shift": 5},
    ],
    ids=str,
)
def test_another_spelling_has_the_same_verdicts(violated, seed, change):
    assert violated(seed, **change) == violated(seed)


@pytest.mark.parametrize("bases", ["Sibling, Edited", "Edited, Sibling"])
def test_an_empty_sibling_changes_no_verdict_or_is_refused(violated, seed, bases):
    if removes_fairness(seed):
        with pytest.raises(LoadError):
            violated(seed, bases=bases)
    else:
        assert violated(seed, bases=bases) == violated(seed)


@pytest.mark.parametrize("extra", ['strong("work")', 'weak("rest", "third")', 'strong("third", per="k")'])
def test_more_fairness_creates_no_violation(violated, seed, extra):
    assert violated(seed, extra_fairness=extra) <= violated(seed)


@pytest.mark.parametrize("fault", ["crash", "partition"])
def test_more_faults_remove_no_safety_violation(violated, seed, fault):
    assert {name for name in violated(seed) if name.startswith("safe")} <= violated(seed, fault)
