"""Soundness of invariant inference on random protocols, checked by exhaustive search in native Python."""

import itertools
import random

import pytest

import quorate
from quorate import Bool, Int, Map, Model, Node, Param, action, invariant, require
from quorate.analyses.prove.lemmas.vocabulary import load_lemmas
from quorate.data.verdict import Proved
from quorate.language.source.parse_cache import exec_source

GUARDS = [
    "self.here[n]", "not self.here[n]", "self.there[n]", "not self.there[n]", "self.level == 0", "self.level < 2",
    "not any(self.here[k] for k in self.N)", "not any(self.there[k] for k in self.N)",
]  # fmt: skip
EFFECTS = [
    "self.here[n] = True", "self.here[n] = False", "self.there[n] = True", "self.there[n] = False",
    "self.level = 1", "self.level = 0", "self.level = 2",
]  # fmt: skip
CLAIMS = [
    "all(i == j for i in m.N for j in m.N if m.here[i] and m.here[j])",
    "all(not m.there[i] for i in m.N if m.here[i])",
    "m.level < 2",
    "m.level > 0 or not any(m.here[i] for i in m.N)",
    "all(m.here[i] for i in m.N if m.there[i])",
    "sum(1 for i in m.N if m.here[i]) <= 2",
    "sum(1 for i in m.N if m.here[i]) <= m.level + 1",
]


def drawn(seed):
    """Return a model class with three random actions and all of `CLAIMS` as invariants, true or not."""
    draw = random.Random(seed)
    lines = ["class Drawn(Model):", "    nodes = Param(2, minimum=1)", "    N = Node(nodes)"]
    lines += ["    here = Map(N, Bool(), init=False)", "    there = Map(N, Bool(), init=False)"]
    lines += ["    level = Int(0, 2, init=0)"]
    for name in ("first", "second", "third"):
        guards = " and ".join(draw.sample(GUARDS, 2))
        lines += ["    @action(n=N)", f"    def {name}(self, n):", f"        require({guards})"]
        lines += [f"        {effect}" for effect in draw.sample(EFFECTS, 2)]
    for number, claim in enumerate(CLAIMS):
        lines += ["    @invariant", f"    def claim_{number}(m):", f"        return {claim}"]
    names = {item.__name__: item for item in (Bool, Int, Map, Model, Node, Param, action, invariant, require)}
    filename = f"<drawn {seed}>"
    namespace = exec_source("\n".join(lines) + "\n", filename, names | {"__name__": filename})
    return namespace["Drawn"]


def reached(model):
    """Return all reachable states, computed in native Python."""
    todo = list(model.initial_states())
    seen = set(todo)
    for state in todo:
        for step in model.successors(state):
            if step.state is not None and step.state not in seen:
                seen.add(step.state)
                todo.append(step.state)
    return seen


def true_claims(model):
    views = [model.at(state) for state in reached(model)]
    return {prop.name for prop in model._meta.model_properties() if all(prop(view) for view in views)}


SEEDS = [*range(2), *(pytest.param(seed, marks=pytest.mark.full) for seed in range(2, 60))]


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("seed", SEEDS)
def test_proved_invariants_and_inferred_lemmas_hold(seed):
    drawn_model = drawn(seed)
    true = true_claims(drawn_model(nodes=2))
    for claims in (true, {prop.name for prop in drawn_model._meta.model_properties()} - true):
        if not claims:
            continue
        result = quorate.prove(
            drawn_model,
            properties=sorted(claims),
            for_any=["nodes"],
            lemma_time=5,
            explore_time=5,
            workers=1,
            generalize=False,
        )
        proved = {item.name for item in result.properties if isinstance(item.verdict, Proved)}
        # A violation is reported at the smallest size, where other claims may still hold.
        assert proved <= true_claims(drawn_model(**result.parameters))
        proved_for_any = {item.name for item in result.properties if item.proof is not None and item.proof.for_any}
        assert all(proved_for_any <= true_claims(drawn_model(nodes=nodes)) for nodes in (1, 2, 3, 4))
        lemmas = load_lemmas(drawn_model(), result.found)
        for nodes, lemma in itertools.product((1, 2, 3, 4), lemmas):
            model = drawn_model(nodes=nodes)
            assert all(lemma(model.at(state)) for state in reached(model)), lemma.name
