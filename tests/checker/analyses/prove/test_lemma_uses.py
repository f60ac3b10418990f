"""`@invariant(uses=[...])`: the hypotheses that z3 gets first."""

import pytest

import quorate
from quorate import Bool, LoadError, Map, Model, Node, Param, action, invariant, reachable, require, step_invariant
from quorate.analyses.prove.goals import select_goals
from quorate.analyses.prove.proof_cache import ProofCache
from quorate.analyses.prove.workers import SolverProcessPool
from quorate.compiler.build import ModelBuild
from quorate.data.errors import DeclarationError


@invariant
def never_marked(m):
    return not any(m.marked[i] for i in m.Peer)


@invariant
def never_allowed(m):
    return not m.allowed


@reachable
def someone_works(m):
    return any(m.busy[i] for i in m.Peer)


def never_copied(m):
    return not any(m.copied[i] for i in m.Peer)


class MarkAndCopy(Model):
    nodes = Param(2, minimum=1)
    Peer = Node(nodes)
    allowed = Bool(init=False)
    marked = Map(Peer, Bool(), init=False)
    copied = Map(Peer, Bool(), init=False)
    busy = Map(Peer, Bool(), init=False)

    @action(i=Peer)
    def work(self, i):
        self.busy[i] = not self.busy[i]

    @action(i=Peer)
    def copy(self, i):
        self.copied[i] = self.marked[i]

    @action(i=Peer)
    def mark(self, i):
        require(self.allowed or self.busy[i])
        self.marked[i] = self.allowed


def model_with(uses, lemmas=(never_marked, never_allowed)):
    goal = invariant(uses=uses)(never_copied)
    return type("WithUses", (MarkAndCopy,), {"properties": [goal, someone_works], "lemmas": list(lemmas)})


def prove(model, unbounded=(), **options):
    return quorate.prove(model, unbounded=unbounded, workers=1, explore_time=0, generalize=False, **options)


SIZES = [pytest.param((), id="fixed"), pytest.param(("nodes",), id="any", marks=pytest.mark.slow)]


@pytest.mark.parametrize("unbounded", SIZES)
@pytest.mark.parametrize(
    ("uses", "expected"),
    [
        ([never_marked], [{"never_copied", "never_marked"}]),
        (["never_marked"], [{"never_copied", "never_marked"}]),
        ([], [{"never_copied"}, {"never_copied", "never_marked", "never_allowed"}]),
    ],
)
def test_declared_hypotheses_come_first_and_all_hypotheses_second(monkeypatch, unbounded, uses, expected):
    names, copy = ["never_copied", "never_marked", "never_allowed"], 1
    answers, asked = SolverProcessPool.answers, []

    def record(pool, queries, stopped):
        steps = [query for query in queries if (query.kind, query.goal, query.action) == ("step", 0, copy)]
        asked.extend({names[index] for index in query.hypotheses} for query in steps)
        return answers(pool, queries, stopped)

    monkeypatch.setattr(SolverProcessPool, "answers", record)
    result = prove(model_with(uses), unbounded)
    assert result
    assert asked == expected
    assert set(result.properties["never_copied"].proof.lemmas) == {"never_marked", "never_allowed"}


@pytest.mark.parametrize("unbounded", SIZES)
def test_a_used_lemma_must_be_proved_too(unbounded):
    assert not prove(model_with([never_marked], lemmas=[never_marked]), unbounded)
    assert not prove(model_with([never_marked]), unbounded, without=["never_marked"])


@pytest.mark.parametrize(
    ("uses", "lemmas", "hint"),
    [
        (["never_markd"], [never_marked], "did you mean never_marked?"),
        ([never_marked], [], "add never_marked to `lemmas`"),
        ([someone_works], [], "only an @invariant"),
    ],
)
def test_an_unknown_lemma_is_a_load_error(uses, lemmas, hint):
    for run in (prove, quorate.check):
        with pytest.raises(LoadError, match="never_copied uses") as raised:
            run(model_with(uses, lemmas)())
        assert hint in raised.value.diagnostics[0].hint


def test_lemmas_passed_to_prove_are_validated():
    with pytest.raises(LoadError, match="uses nothing"):
        prove(model_with([]), lemmas=[invariant(never_marked.predicate, uses=["nothing"])])


def test_a_subclass_may_drop_a_used_lemma():
    assert type("FewerLemmas", (model_with([never_marked]),), {"lemmas": []})._meta.model_lemmas() == ()


@pytest.mark.parametrize("uses", ["never_marked", never_marked, [never_copied], [1]])
def test_uses_must_list_invariants_or_names(uses):
    with pytest.raises(DeclarationError, match="`uses`"):
        invariant(uses=uses)


def test_the_cache_key_depends_on_uses(tmp_path):
    models = [model_with(uses) for uses in ([], [never_marked], ["never_marked"])]
    paths = [ProofCache(ModelBuild(model(), tmp_path), model._meta.model_properties()).entry.path for model in models]
    assert paths[0] != paths[1] == paths[2]


@step_invariant
def copies_stay(old, new):
    return all(new.copied[i] == old.copied[i] for i in new.Peer)


def test_a_copy_among_the_lemmas_gives_uses_to_a_step_invariant():
    copy = invariant(copies_stay, uses=[never_marked, "never_copied"])
    lemmas = [copy, invariant(never_copied), never_marked, never_allowed]
    assert prove(type("WithUses", (MarkAndCopy,), {"properties": [copies_stay], "lemmas": lemmas}))
    with pytest.raises(LoadError, match="copies_stay, which is not an invariant"):
        prove(type("NotAProperty", (MarkAndCopy,), {"properties": [never_marked], "lemmas": lemmas}))


def test_an_unselected_property_keeps_its_place_among_the_lemmas():
    """The prover derives an invariant only from those after it."""
    copy = invariant(never_marked, uses=[never_allowed])
    members = {"properties": [invariant(never_copied), never_marked], "lemmas": [copy, never_allowed]}
    selection = select_goals(type("WithUses", (MarkAndCopy,), members)(), ["never_copied"], None, ())
    assert [prop.name for prop in selection.candidates] == ["never_copied", "never_marked", "never_allowed"]
