"""`prove` reports liveness properties, which affect its exit code only if `--only` names them."""

import json

import pytest

import quorate as api
from quorate.analyses.prove.proof_cache import ProofCache
from quorate.compiler.build import as_build
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

MODELS = """
from quorate import *


class Spread(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    informed = Set(N, init=set())
    is_blocked = Bool(init=False)

    @action(i=N, fair="weak", fair_per=("i",))
    def tell(self, i):
        self.informed.add(i)

    @invariant
    def is_possible(self):
        return all(i in self.N for i in self.informed)

    @eventually
    def all_informed(self):
        return all(i in self.informed for i in self.N)


class Unfair(Spread):
    @action(i=Spread.N)
    def tell(self, i):
        super().tell(i)


class TellsThree(Spread):
    def tell(self, i):
        require(len(self.informed) < 3)
        super().tell(i)


class NeedsALemma(Spread):
    def tell(self, i):
        require(not self.is_blocked)
        super().tell(i)


class Cut(Spread):
    def tell(self, i):
        within(not self.is_blocked)
        super().tell(i)


class NeverAsked(Spread):
    def is_asked(self):
        return self.is_blocked

    def is_answered(self):
        return any(i in self.informed for i in self.N)

    answered = leads_to(is_asked, is_answered)
    blocked_first = until(not_(is_answered), is_asked)


class Steps(Model):
    Worker = Node(2)
    stage = Map(Worker, Int(0, 2), init=0)

    @process(w=Worker, fair="weak")
    def work(self, w):
        yield "first"
        self.stage[w] = 1
        yield "second"
        self.stage[w] = 2

    @eventually
    def all_finish(self):
        return all(self.stage[w] == 2 for w in self.Worker)


class WithHistory(Spread):
    flips = History(Bool(init=False))

    @action(i=Spread.N, fair="weak")
    def tell(self, i):
        super().tell(i)
        self.flips = not self.flips
"""


@pytest.fixture(scope="module")
def models(tmp_path_factory):
    path = tmp_path_factory.mktemp("liveness") / "spread.py"
    path.write_text(MODELS, encoding="utf-8")
    return path


@pytest.fixture
def prove(quorate, models, tmp_path):
    """A function that runs `prove` on one of the models, and returns the exit code and the output."""

    def run(model, *options):
        outcome = quorate("prove", f"{models}:{model}", "--workers", 1, "--out", tmp_path, *options)
        return outcome.code, json.loads(outcome.out) if "json" in options else " ".join(outcome.out.split())

    return run


def test_named_property_is_proved_with_its_scope_and_fairness(prove):
    code, report = prove("Spread", "--only", "all_informed", "--format", "json")
    [outcome] = report["liveness"]
    assert (code, report["verdict"], report["unbounded"]) == (Exit.HOLDS, "proved", ["nodes"])
    assert outcome["fairness"] == [{"action": "tell", "strength": "weak", "per": ["i"]}]
    assert outcome["settled"] == [{"name": "informed", "trend": "grows", "is_partial": False}]


@pytest.mark.slow
def test_unnamed_property_is_proved_and_explained(prove):
    code, text = prove("Spread")
    assert code == Exit.HOLDS
    assert "all_informed (liveness) is proved for any number of nodes" in text
    assert "tell is weakly fair for each i" in text
    assert "informed only grows" in text
    assert "Skipped" not in text


@pytest.mark.slow
def test_violation_affects_the_exit_code_even_if_not_named(prove):
    code, report = prove("Unfair", "--format", "json")
    assert code == Exit.LIVENESS
    assert [(item["verdict"], item["is_goal"]) for item in report["liveness"]] == [("violated", True)]
    assert report["skipped"] == []
    assert prove("Unfair", "--only", "all_informed")[0] == Exit.LIVENESS


@pytest.mark.slow
@pytest.mark.never_sampled
def test_lasso_is_found_beyond_the_given_size(prove):
    code, report = prove("TellsThree", "--only", "all_informed", "--format", "json")
    assert (code, report["parameters"]) == (Exit.LIVENESS, {"nodes": 4})


@pytest.mark.slow
def test_failed_proof_shows_a_stuck_state(prove):
    # `--k` turns lemma inference off.
    code, report = prove("NeedsALemma", "--only", "all_informed", "--k", 1, "--format", "json")
    assert code == Exit.INCONCLUSIVE
    assert report["liveness"][0]["stuck"] is not None
    assert "is_blocked = True" in prove("NeedsALemma", "--only", "all_informed", "--k", 1)[1]


@pytest.mark.slow
def test_lemma_is_inferred_to_exclude_a_stuck_state(prove):
    code, report = prove("NeedsALemma", "--only", "all_informed", "--format", "json")
    assert (code, report["unbounded"]) == (Exit.HOLDS, ["nodes"])
    assert [lemma["condition"] for lemma in report["found"]] == ["not m.is_blocked"]


@pytest.mark.slow
def test_inferred_lemma_may_use_an_atom_of_the_goal(prove):
    code, report = prove("Steps", "--only", "all_finish", "--format", "json")
    assert (code, report["unbounded"]) == (Exit.HOLDS, ["Worker"])


@pytest.mark.slow
def test_property_outside_the_rule_is_skipped_by_name(prove):
    code, text = prove("Cut")
    assert code == Exit.HOLDS
    assert "all_informed (liveness) is not proved: `within` may cut runs off in tell" in text


@pytest.mark.slow
def test_unreachable_premise_is_vacuous(prove):
    assert prove("NeverAsked", "--only", "answered", "-p", "nodes=2")[0] == Exit.VACUOUS


def test_other_temporal_formula_is_refused(prove):
    assert prove("NeverAsked", "--only", "blocked_first")[0] == Exit.PARAMETER


@pytest.mark.slow
def test_history_does_not_count_as_a_change_of_state(prove):
    assert prove("WithHistory", "--only", "all_informed")[0] == Exit.HOLDS


@pytest.mark.slow
def test_library_tries_unnamed_liveness_like_the_command(models):
    model = find_model(f"{models}:Spread")
    assert api.prove(model, workers=1).liveness
    assert api.prove(model, workers=1, generalize=False).liveness == ()


def test_cache_key_depends_on_fairness(models, tmp_path):
    def cache(fairness):
        model = type("Spread", (find_model(f"{models}:Unfair"),), {"fairness": fairness})()
        return ProofCache(as_build(model, tmp_path), model._meta.model_properties())

    cached = cache([api.weak("tell")]).read()
    cached.waited = 1.0
    cache([api.weak("tell")]).write(cached)
    others = ([], [api.strong("tell")], [api.weak("tell", per="i")])
    assert [cache(fairness).read().waited for fairness in ([api.weak("tell")], *others)] == [1.0, 0.0, 0.0, 0.0]
