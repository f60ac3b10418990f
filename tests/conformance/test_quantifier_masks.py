"""Quantifiers that the kernel compiles to bit masks match native Python, including runtime errors.

So do quantifiers over pairs, whose conditions the kernel hoists. Each model has many random conditions, evaluated in
random states because reachable states rarely hit the interesting cases. Masks must record the same coverage as plain
loops.
"""

import re
from unittest.mock import patch

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st
from sample_sizes import scaled

from quorate.codegen.set_masks import quantifier_to_masks
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.speculation_safety import can_speculate
from quorate.language.state import State
from quorate.language.types import SetType

pytestmark = pytest.mark.usefixtures("ascending_sets")

CONDITIONS, PAIRS, GUARDS, STATES = 12, 4, 3, 25
DECLARATIONS = """
class M(Model):
    N = Node(3)
    Small = Int(1, 4)
    Vote = Record(bal=Small, val=Bool())
    Item = Record(who=N, bal=Small, vote=Option(Vote))
    Pair = Record(who=N, bal=Small)
    Nil = Message(who=N)
    Ask = Message(who=N, bal=Small, vote=Option(Vote))

    wide = Set(Item, init=set())
    narrow = Set(Pair, init=set())
    x = Var(Int(0, 4), init=0)
    someone = Var(Option(N), init=None)
    last = Var(Option(Vote), init=None)
    some = Set(N, init=set())
    of = Map(N, Int(0, 4), init=0)
    network = Network(Nil, Ask)

    @action(i=N, k=Small, q=Set(N))
    def act(self, i, k, q):
        named = i
"""
ABOUT_ALL = ["e.bal == n.x", "e.bal < n.of[e.who]", "e.who in n.some", "e.who == n.someone", "n.of[e.who] == n.x + 1",
    "e.bal // n.x == 1", "n.last.bal >= e.bal", "e.bal + 1 > n.x", "n.x > 1", "n.some"]  # fmt: skip
# Conditions with a nested quantifier over a set with few possible elements.
ABOUT_ALL += [
    "any(m.who == e.who for m in n.network.of(n.Nil))",
    "all(s != e.who for s in n.some if n.x < 3)",
    "sum(1 for m in n.network.of(n.Nil) if m.who != e.who) > 1",
    "any(s == e.who and m.who != s for s in n.some for m in n.network.of(n.Nil))",
]
ABOUT_VOTES = ["e.vote is not None", "e.vote.bal <= n.x", "e.vote == n.last", "e.vote.val", "e.vote.bal > n.last.bal"]
ABOUT_NODES = ["e in n.some", "e == i", "n.of[e] >= k", "n.of[e] == n.x + 1", "n.of[e] // n.x == 1", "n.someone == e"]
NODES = ["e in n.some", "n.of[e] == n.x", "n.someone == e"]
ABOUT_ASKERS = ["e.who in n.some", "n.of[e.who] > n.x", "e.who == n.someone", "e.who == named", "n.of[e.who] >= k"]
OF_ARGUMENTS = ["e.who == named", "e.who == i", "e.bal >= k", "e.who in q", "n.of[i] < e.bal", "e.bal // (k - 1) < 3"]


class Writer:
    """A generator of models with random quantifiers. `random` is a `random.Random`."""

    def __init__(self, random):
        self.random = random

    def condition(self, atoms, depth):
        if depth == 0 or self.random.random() < 0.4:
            return self.random.choice(atoms)
        parts = [self.condition(atoms, depth - 1) for _ in range(2)]
        return self.random.choice(["({} and {})", "({} or {})", "(not {})"]).format(*parts)

    def quantifier(self, of_arguments=False):
        sets = {"n.wide": [*ABOUT_ALL, *ABOUT_VOTES], "n.narrow": ABOUT_ALL}
        sets["n.network.of(n.Ask)"] = sets["n.wide"]
        if of_arguments:
            sets = {name: [*atoms, *OF_ARGUMENTS] for name, atoms in sets.items()}
            sets |= {"q": ABOUT_NODES, "n.some": ABOUT_NODES, "n.network.of(n.Nil)": ABOUT_ASKERS}
        source = self.random.choice(list(sets))
        atoms = sets[source]
        text = f"{self.condition(atoms, 2)} for e in {source}"
        for _ in range(self.random.randint(0, 2)):
            text += f" if {self.condition(atoms, 1)}"
        return f"{self.random.choice(['any', 'all'])}({text})"

    def of_pairs(self, source, atoms, of_both):
        """Return a quantifier over pairs, with a condition on each element and one on both, in random order."""
        one, other = (self.condition(atoms, 1) for _ in range(2))
        parts = [one, re.sub(r"\be\b", "f", other), self.random.choice(of_both)]
        self.random.shuffle(parts)
        kind = self.random.choice(["any", "any", "all"])
        return f"{kind}({' and '.join(parts)} for e in {source} for f in {source})"

    def model(self):
        text = DECLARATIONS
        for _ in range(GUARDS):
            text += re.sub(r"\bn\.", "self.", f"        require({self.quantifier(of_arguments=True)})\n")
        pairs = self.of_pairs("self.narrow", ABOUT_ALL[:4], ["e.bal < f.bal", "e.who == f.who"])
        text += re.sub(r"\bn\.", "self.", f"        require({pairs})\n        self.x = k\n")
        for number in range(CONDITIONS):
            text += f"    @invariant\n    def holds_{number}(n):\n        return {self.quantifier()}\n"
        for number in range(PAIRS):
            pairs = self.of_pairs("n.N", NODES, ["e != f", "n.of[e] < n.of[f]"])
            text += f"    @invariant\n    def pairs_{number}(n):\n        return {pairs}\n"
        return text

    def state(self, variables, types):
        """Return a random state with small sets, so that every element affects the result."""
        values = []
        for kind in (kind for _, kind in variables):
            rank = self.random.randrange(kind.cardinality)
            if isinstance(kind, SetType):
                ranks = {self.random.randrange(kind.element.cardinality) for _ in range(self.random.randint(0, 4))}
                rank = sum(1 << one for one in ranks)
            values.append(kind.unrank(rank))
        return State(types, tuple(values))


def quantifiers(system):
    """Return the outermost quantifiers of a system."""
    found = [node for node in walk_ir((system.actions, system.properties)) if isinstance(node, ir.Fold)]
    inner = {one.site for node in found for one in walk_ir((node.loops, node.element)) if isinstance(one, ir.Fold)}
    return [node for node in found if node.site not in inner]


def check(random, probe, folder):
    writer = Writer(random)
    text = writer.model()
    note(text)
    model = probe.load(text, folder)()
    kernel = probe.Probe(model)
    in_order = patch("quorate.codegen.quantifiers._hoist_conditions", lambda _, node: node)
    with patch("quorate.codegen.quantifiers.quantifier_to_masks", return_value=None), in_order:
        loops = probe.Probe(model)
    masks = [quantifier_to_masks(node) for node in quantifiers(kernel.system)]
    asked = [asked for item in masks if item is not None for asked in (*item.conditions, *item.decisive)]
    assert len(masks) == CONDITIONS + PAIRS + GUARDS + 1
    assert len([item for item in masks if item is not None]) > CONDITIONS / 4
    assert not all(can_speculate(item.mask.condition) for item in asked)
    for _ in range(STATES):
        state = writer.state(kernel.system.variables, model._meta.variables)
        differences = probe.differences(kernel, state)
        assert not differences, f"in the state\n{state}\n" + "\n".join(differences)
        loops.values(state)
    assert kernel.conditions() == kernel.native_conditions
    of_properties = kernel.kernel.coverage_plans[len(kernel.system.actions)].first_word
    assert any(kernel.coverage[of_properties:])
    assert kernel.coverage[of_properties:] == loops.coverage[of_properties:]


@settings(max_examples=2, deadline=None, suppress_health_check=list(HealthCheck))
@given(random=st.randoms(use_true_random=True))
def test_random_quantifiers_match_native_python(random, probe, folder):
    check(random, probe, folder)


@pytest.mark.full
@settings(max_examples=scaled(100), deadline=None, suppress_health_check=list(HealthCheck))
@given(random=st.randoms(use_true_random=True))
def test_many_random_quantifiers_match_native_python(random, probe, folder):
    check(random, probe, folder)
