"""A result is the same with a cold cache, a warm one and none, and when every optimization is active.

The warm cache is shared by all models of this file, so an answer that is stored under an incomplete key is found again.
"""

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st
from sample_sizes import scaled

from quorate import check, prove
from quorate.data.errors import LoadError, ParameterError
from quorate.host.cache import NO_CACHE_DIR
from quorate.search.interpreted_search import InterpretedSearch, TooManyStatesError

pytestmark = pytest.mark.never_sampled

SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}
MAX_STATES = 1_500
randoms = st.randoms(use_true_random=True)


@pytest.fixture(scope="module")
def shared_cache(tmp_path_factory):
    return tmp_path_factory.mktemp("shared cache")


@pytest.fixture
def in_each_mode(every_optimization, shared_cache, tmp_path_factory):
    """A function that returns the results of `run(cache_dir)` without a cache, cold, shared and warm."""
    return lambda run: [run(cache) for cache in (NO_CACHE_DIR, tmp_path_factory.mktemp("cold"), *[shared_cache] * 2)]


def compare(model, in_each_mode):
    """Compare the checks in all modes with a search in plain Python."""
    try:
        graph = InterpretedSearch(model, MAX_STATES, lambda: False).explore_all()
    except TooManyStatesError:
        return
    names = [prop.name for prop in model._meta.model_properties() if prop.kind == "invariant"]
    violated = {name for names in graph.violates.values() for name in names}

    def run(cache, **options):
        result = check(model, properties=names, keep_going=True, cache_dir=cache, strategy="exact", **options)
        return result.verdict.name, result.states, {p.name for p in result.properties if p.verdict.name == "violated"}

    for options in ({}, {"reduce": True}) if names else ():
        first, *others = in_each_mode(lambda cache: run(cache, **options))  # noqa: B023
        assert others == [first] * len(others)
        if not graph.faults:
            assert first[2] == violated
            assert violated or options or first[1].distinct == len(graph.states)


def look(text, in_each_mode, probe, folder):
    note(text)
    try:
        compare(probe.load(text, folder)(), in_each_mode)
    except LoadError, ParameterError:
        # Rarely, a random helper has no inferable return type, or a random loop has no bound.
        return


@pytest.mark.slow
@settings(max_examples=2, **SETTINGS)
@given(random=randoms)
def test_cache_modes_agree_on_random_protocols(random, in_each_mode, probe, meetings, folder):
    look(meetings.Wanderer(random).model(), in_each_mode, probe, folder)


@pytest.mark.full
@settings(max_examples=scaled(100), **SETTINGS)
@given(random=randoms, is_protocol=st.booleans())
def test_cache_modes_agree_on_many_random_models(random, is_protocol, in_each_mode, probe, meetings, programs, folder):
    writer = meetings.Wanderer if is_protocol else programs.Writer
    look(writer(random).model(), in_each_mode, probe, folder)


TWO_HANDLERS = """
from quorate import *

class M(Model):
    N = Node(3)
    Ping, Elect = Message(n=Int(0, 0)), Message(n=Int(0, 0))
    net = Network({messages})
    work = Map(N, Int(0, 2), init=0)
    answered = Bool(init=False)
    chose_busiest = Bool(init=True)

    @action(i=N)
    def step(self, i):
        require(self.work[i] < 2)
        self.work[i] += 1

    @action
    def ask(self):
        require(sum(self.work[k] for k in self.N) == 5)
        self.net.send(self.Ping(n=0))
        self.net.send(self.Elect(n=0))

    @receive({union})
    def answer(self, m):
        for k in self.N:
            if self.work[k] > 0:
                self.answered = True
                if isinstance(m, self.Elect):
                    self.chose_busiest = {choice}
                break

    @invariant
    def busiest_is_chosen(self):
        return self.chose_busiest
"""


@pytest.mark.slow
@pytest.mark.parametrize("messages", ["Ping, Elect", "Elect, Ping"])
@pytest.mark.parametrize("choice", ["True", "all(self.work[k] >= self.work[j] for j in self.N)"])
def test_handlers_of_one_name_have_separate_symmetry_answers(messages, choice, in_each_mode, probe, folder):
    """Regression: the answer was cached by the action's name, which the halves of `@receive(A | B)` share."""
    model = probe.load(TWO_HANDLERS.format(messages=messages, union=messages.replace(",", " |"), choice=choice), folder)
    results = in_each_mode(lambda cache: check(model, cache_dir=cache, strategy="exact"))
    is_symmetric = choice == "True"
    assert [(bool(result), bool(result.symmetry.nodes)) for result in results] == [(is_symmetric, is_symmetric)] * 4


VOTE = """
from quorate import *

class M(Model):
    servers = Param(3, minimum={minimum})
    rounds = Param(2, minimum=1)
    majority = {majority}
    Server = Node(servers)
    Round = Int(0, {last_round})
    yes = Set(Server, init=set())
    no = Set(Server, init=set())
    round = Int(0, rounds, init=0)

    @action(s=Server)
    def vote_yes(self, s):
        require(s not in self.no)
        self.yes.add(s)

    @action(s=Server)
    def vote_no(self, s):
        require(s not in self.yes or self.round not in self.Round)
        self.no.add(s)

    @action
    def again(self):
        require(self.round < self.rounds)
        self.round += 1

    @invariant
    def disjoint(self):
        return not any(s in self.yes and s in self.no for s in self.Server)

    @invariant
    def one_outcome(self):
        return not (len(self.yes) >= self.majority and len(self.no) >= self.majority)
"""
ORIGINAL = {"minimum": 1, "majority": "servers // 2 + 1", "last_round": "rounds"}


@pytest.mark.slow
@pytest.mark.parametrize("edit", [{}, {"majority": 2}, {"last_round": 2}, {"minimum": 2}])
def test_an_edit_that_matters_only_at_other_sizes_withdraws_a_cached_scope(edit, probe, folder, tmp_path):
    """Regression: the key of a parameterized proof was the IR at the model's own size."""
    assert prove(
        probe.load(VOTE.format(**ORIGINAL), folder), for_any=["servers", "rounds"], cache_dir=tmp_path, generalize=False
    )
    edited = probe.load(VOTE.format(**ORIGINAL | edit), folder)
    proofs = [prop.proof for prop in check(edited, z3_time=30, cache_dir=tmp_path, strategy="exact").properties]
    assert [(proof.status, proof.scope.is_any_size) for proof in proofs] == [("inductive", not edit)] * 2


@pytest.mark.slow
def test_a_cached_proof_keeps_its_fixed_parameters(probe, folder, tmp_path):
    """Regression: a proof for three servers and any number of rounds was reported for any number of nodes."""
    model = probe.load(VOTE.format(**ORIGINAL | {"majority": 2}), folder)
    assert prove(model, for_any=["rounds"], cache_dir=tmp_path, generalize=False)
    scope = check(model, z3_time=30, cache_dir=tmp_path, strategy="exact").properties["one_outcome"].proof.scope
    assert (scope.names, scope.fixed) == (("rounds",), (("servers", 3),))


SWITCHED = """
from quorate import *

class M(Model):
    k = Param(3, minimum=1)
    is_full = Param(True)
    Size = Int(0, {size})
    on = Bool(init=is_full)
    x = Int(0, k + 1, init=0)

    @init
    def start(self):
        if self.on:
            self.x = self.k

    @action
    def drain(self):
        self.x = 0

    @invariant
    def fits(self):
        return any(size >= self.x for size in self.Size)
"""


@pytest.mark.slow
def test_a_scope_is_cached_separately_for_each_value_of_a_switch(probe, folder, tmp_path):
    original, edited = (probe.load(SWITCHED.format(size=size), folder) for size in ("k", 3))
    assert prove(original(), for_any=["k"], cache_dir=tmp_path, generalize=False).unbounded
    assert prove(edited(is_full=False), for_any=["k"], cache_dir=tmp_path, generalize=False).unbounded
    assert not check(edited(), z3_time=30, cache_dir=tmp_path, strategy="exact").properties["fits"].proof.scope.free
