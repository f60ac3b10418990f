"""Inductive invariant inference: the atoms of a model, and the lemmas that are found."""

from enum import Enum

import pytest

import quorate
from quorate import (
    Assume,
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Param,
    Record,
    Set,
    Var,
    action,
    invariant,
    process,
    prove,
    receive,
    require,
    within,
)
from quorate.analyses.prove.lemmas.bound_variables import BoundVariables
from quorate.analyses.prove.lemmas.quorum_atoms import quorum_thresholds
from quorate.analyses.prove.lemmas.quorum_tests import quorum_templates
from quorate.analyses.prove.lemmas.samples import larger_instances
from quorate.analyses.prove.lemmas.source_atoms import extract_templates
from quorate.analyses.prove.lemmas.type_atoms import AtomGenerator
from quorate.analyses.prove.lemmas.vocabulary import LEMMA_IMPORTS, collect_atoms, load_properties
from quorate.compiler.build import ModelBuild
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
    assert not isinstance(quorate.prove(model, properties=[goal], lemmas=[], generalize=False).verdict, Proved)
    result = quorate.find_lemmas(model, max_time=200)
    assert result.found, result.reason
    assert result.candidates > result.survived > 0
    assert isinstance(result.proof.verdict, Proved)
    # The printed source alone proves the goal, without the model's own lemmas.
    text = LEMMA_IMPORTS + "\n\n".join(lemma.source for lemma in result.lemmas)
    lemmas = load_properties(text, f"pasted for {name}", {})
    assert [lemma.name for lemma in lemmas] == [lemma.name for lemma in result.lemmas]
    assert not {lemma.name for lemma in model._meta.model_lemmas()} & {lemma.name for lemma in lemmas}
    proof = quorate.prove(model, properties=[goal], lemmas=lemmas, generalize=False)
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


class Panel(Model):
    """Its quorums are counted in a local, in a helper and in a loop."""

    judges = Param(3)
    Judge = Node(judges)
    Verdict = Message(src=Judge, is_guilty=Bool())
    network = Network(Verdict)
    has_spoken = Set(Judge, init=set())
    is_convicted = Bool(init=False)
    is_acquitted = Bool(init=False)

    @action(j=Judge, is_guilty=Bool())
    def speak(self, j, is_guilty):
        require(j not in self.has_spoken)
        self.has_spoken.add(j)
        self.network.send(self.Verdict(src=j, is_guilty=is_guilty))

    @action
    def convict(self):
        ayes = {m.src for m in self.network.of(self.Verdict) if m.is_guilty}
        require(len(self.Judge) < 2 * len(ayes))
        self.is_convicted = True

    def count_noes(self):
        noes = 0
        for j in self.Judge:
            if self.Verdict(src=j, is_guilty=False) in self.network:
                noes += 1
        return noes

    @action
    def acquit(self):
        if self.count_noes() > self.judges // 2:
            self.is_acquitted = True

    @invariant
    def one_outcome(self):
        return not (self.is_convicted and self.is_acquitted)


class Prices(Model):
    """Its lemmas compare the fields of records inside options and messages."""

    shelves = Param(2)
    revisions = Bound(3)
    Shelf = Node(shelves)
    Tag = Record(revision=Int(1, revisions), is_on_sale=Bool(), expires=Option(Int(1, revisions)))
    Notice = Message(shelf=Shelf, tag=Tag)
    network = Network(Notice)
    latest = Int(0, revisions, init=0)
    office = Map(Shelf, Option(Tag), init=None)
    till = Map(Shelf, Option(Tag), init=None)

    @action(s=Shelf, is_on_sale=Bool(), expires=Option(Int(1, revisions)))
    def reprice(self, s, is_on_sale, expires):
        within(self.latest < self.revisions)
        self.latest += 1
        self.office[s] = self.Tag(revision=self.latest, is_on_sale=is_on_sale, expires=expires)
        self.network.send(self.Notice(shelf=s, tag=self.office[s]))

    @receive(Notice)
    def update(self, m):
        old = self.till[m.shelf]
        require(old is None or old.revision < m.tag.revision)
        self.till[m.shelf] = m.tag

    @invariant
    def same_revision_same_tag(self):
        return all(
            till == self.office[s]
            for s, till in self.till.items()
            if till is not None and self.office[s] is not None and till.revision >= self.office[s].revision
        )


@pytest.mark.slow
@pytest.mark.parametrize(("model", "free"), [(Panel, ("judges",)), (Prices, ("shelves", "revisions"))])
def test_inferred_lemmas_prove_any_size(model, free):
    result = prove(model, workers=1)
    assert result
    assert (result.unbounded, result.tried) == (free, ())


class Urgency(Enum):
    LOW = 1
    HIGH = 2


class Petition(Token):
    default = Param(Urgency.LOW)

    @action(urgency=Urgency)
    def submit(self, urgency):
        if urgency == Urgency.HIGH or self.default == Urgency.HIGH:
            require(2 * len(self.had) > self.nodes)


def test_a_quorum_test_is_found_under_an_enum_that_the_state_lacks():
    """Lemmas have no name for such an enum, and looking it up was an internal error."""
    assert [template.text for template in quorum_templates(ModelBuild(Petition()), [])] == ["2 * len(m.had) > m.nodes"]


class Overlapping(Token):
    r = Param(2)
    w = Param(2)
    overlap = Assume(r + w, greater_than=Token.nodes)


def test_a_quorum_size_may_be_a_parameter_that_must_grow_with_the_nodes():
    thresholds = quorum_thresholds(BoundVariables(Overlapping(), 1), ["len(m.had) >= m.w"])
    assert list(thresholds.values()) == [["{} >= m.w"]]
    models = [build.model for build in larger_instances(ModelBuild(Overlapping()), (), ["nodes"])]
    assert (5, 3, 3) in [(model.nodes, model.r, model.w) for model in models]
