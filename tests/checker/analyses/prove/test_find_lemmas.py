"""Inductive invariant inference: the atoms of a model, and the lemmas that are found."""

import pytest

import quorate
from quorate import Bool, Map, Model, Node, Param, Set, Var, action, invariant, process, require
from quorate.analyses.prove.lemmas.bound_variables import BoundVariables
from quorate.analyses.prove.lemmas.source_atoms import extract_templates
from quorate.analyses.prove.lemmas.type_atoms import AtomGenerator
from quorate.analyses.prove.lemmas.vocabulary import LEMMA_IMPORTS, collect_atoms, load_properties
from quorate.data.verdict import Proved
from quorate.language.loading.finder import find_model


class Token(Model):
    """A token that is handed around; who has had it is noted."""

    nodes = Param(3, minimum=1)
    N = Node(nodes)
    has = Map(N, Bool(), init=False)
    had = Set(N, init=set())

    @action(n=N)
    def begin(self, n):
        require(not any(self.has[k] for k in self.N) and len(self.had) == 0)
        self.has[n] = True

    @action(n=N, k=N)
    def hand_over(self, n, k):
        require(self.has[n] and n != k)
        self.has[n] = False
        self.has[k] = True
        self.had.add(n)

    @invariant
    def one_token(self):
        return sum(1 for n in self.N if self.has[n]) <= 1


def test_atoms_of_small_model():
    atoms = collect_atoms(AtomGenerator(BoundVariables(Token(), 2), rich=False), extract_templates(Token()))
    # The first five atoms come from the types, the rest from the guards and the property.
    assert {atom.text: "".join(atom.names) for atom in atoms} == {
        "m.has[i]": "i",
        "m.has[j]": "j",
        "i in m.had": "i",
        "j in m.had": "j",
        "i == j": "ij",
        "any(m.has[one] for one in m.N)": "",
        # The node can hand the token to another node.
        "any(m.has[further] and further != i for further in m.N)": "i",
        "any(m.has[further] and further != j for further in m.N)": "j",
        "len(m.had) == 0": "",
        "sum(1 for one in m.N if m.has[one]) <= 1": "",
    }


class Turns(Model):
    """Who has the token may go in, and hands it on outside."""

    N = Node(2)
    has = Map(N, Bool(), init=False)
    inside = Map(N, Bool(), init=False)

    @action(n=N)
    def begin(self, n):
        require(not any(self.has[k] for k in self.N))
        self.has[n] = True

    @action(n=N, k=N)
    def hand_over(self, n, k):
        require(self.has[n] and not self.inside[n])
        self.has[n] = False
        self.has[k] = True

    @action(n=N)
    def turn(self, n):
        require(self.has[n])
        self.inside[n] = not self.inside[n]

    @invariant
    def one_inside(self):
        return sum(1 for n in self.N if self.inside[n]) <= 1


class Lock(Model):
    """Workers take turns with a lock; each is written as one method."""

    Worker = Node(2)
    owner = Var(Worker | None, init=None)

    @process(i=Worker)
    def work(self, i):
        while True:
            yield "acquire"
            require(self.owner is None)
            self.owner = i
            yield "inside"
            yield "i"  # a place may have the name of a variable
            self.owner = None

    @invariant
    def one_inside(self):
        return sum(1 for i in self.Worker if self.work[i] == "inside") <= 1


OWN = {"Turns": Turns, "Lock": Lock}
SHIPPED = [("two-phase-commit", "consistent"), ("lock-server", "mutual_exclusion")]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "goal"),
    [*((name, "one_inside") for name in OWN), *(pytest.param(*case, marks=pytest.mark.full) for case in SHIPPED)],
)
def test_inferred_lemmas_prove_goal(name, goal):
    model = OWN[name]() if name in OWN else find_model(name)()
    assert not isinstance(quorate.prove(model, properties=[goal], lemmas=[]).verdict, Proved)
    result = quorate.find_lemmas(model, max_time=200)
    assert result.found, result.reason
    assert result.candidates > result.survived > 0
    assert isinstance(result.proof.verdict, Proved)
    # The printed source alone proves the goal, without the model's own lemmas.
    text = LEMMA_IMPORTS + "\n\n".join(lemma.source for lemma in result.lemmas)
    lemmas = load_properties(text, f"pasted for {name}", {})
    assert [lemma.name for lemma in lemmas] == [lemma.name for lemma in result.lemmas]
    assert not {lemma.name for lemma in model.model_lemmas()} & {lemma.name for lemma in lemmas}
    proof = quorate.prove(model, properties=[goal], lemmas=lemmas)
    assert isinstance(proof.verdict, Proved)


class Pairs(Model):
    """Nodes turn over in pairs, so that those inside are an even number. No short statement says so."""

    N = Node(4)
    inside = Map(N, Bool(), init=False)

    @action(n=N, k=N)
    def turn(self, n, k):
        require(n != k)
        self.inside[n] = not self.inside[n]
        self.inside[k] = not self.inside[k]

    @invariant
    def nobody_is_alone(self):
        return sum(1 for n in self.N if self.inside[n]) != 1


@pytest.mark.slow
def test_inexpressible_invariant_is_not_found():
    result = quorate.find_lemmas(Pairs(), max_time=60)
    assert not result.found
    assert result.rounds > 0
    assert result.lemmas == ()
    assert result.reason


def test_timeout_is_reported():
    result = quorate.find_lemmas(Turns(), max_time=1e-6)
    assert not result.found
    assert "time" in result.reason
