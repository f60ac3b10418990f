"""Compiled code cannot rank bags, or sets with a capacity. An engine handles them correctly, or refuses them."""

import itertools
import random

import pytest

from quorate import check, prove
from quorate.analyses.compatibility.corrections import correction_names
from quorate.data.errors import LoadError
from quorate.language.types.scalars import IntType
from quorate.language.types.sets import SetType

MODEL = """
class M(Model):
    Few = Bag(Int(0, 1), 2)
    bag = Var(Few, init=())
    empty = Var(Few, init=())
    group = Set(Int(0, 2), capacity=2, init=set())
    no_group = Set(Int(0, 2), capacity=2, init=set())

    @action({domain})
    def grow(self, item):
        require(len(self.bag) < 2)
        self.bag.add(1)
        self.group.add(1)

    @invariant
    def claim(self):
        return {claim}
"""


@pytest.fixture
def load(probe, folder):
    return lambda claim, domain="item=Bool()": probe.load(MODEL.format(claim=claim, domain=domain), folder)()


@pytest.mark.parametrize(
    "elements", ["self.bag, self.empty", "self.group, self.no_group", "(self.bag, 1), (self.empty, 1)"]
)
def test_the_search_compares_them_in_a_local_set(elements, load):
    model = load(f"len({{{elements}}}) == (2 if self.bag else 1)")
    result = check(model, strategy="exact")
    assert result.verdict.name == "holds"
    assert sum(result.levels) == 3


def test_a_proof_accepts_a_local_set_of_one_bag(load):
    assert prove(load("len({self.bag}) == 1"), generalize=False).properties["claim"].verdict.name == "proved"


@pytest.mark.parametrize(("count", "verdict"), [("1 + int(self.group != self.no_group)", "proved"), ("1", "violated")])
def test_a_proof_compares_sets_with_a_capacity_in_a_local_set(count, verdict, load):
    model = load(f"len({{self.group, self.no_group, self.group}}) == {count}")
    assert prove(model, k=2, generalize=False).properties["claim"].verdict.name == verdict


@pytest.mark.parametrize("engine", [check, prove])
@pytest.mark.parametrize(
    ("claim", "domain"),
    [("any(len(bag) == 2 for bag in self.Few)", "item=Bool()"), ("len(self.bag) < 3", "item=Few")],
    ids=["loop", "argument"],
)
def test_listing_their_values_is_refused(engine, claim, domain, load):
    with pytest.raises(LoadError, match="Bag"):
        engine(load(claim, domain))


CHOOSES = """
class M(Model):
    Few = Set(Int(0, {size} - 1), capacity={capacity})
    Choice = {choice}
    group = Set(Int(0, {size} - 1), init=...)

    @init(choice=Choice)
    def start(self, choice):
        self.group = set({members})

    @action()
    def clear(self):
        self.group.clear()

    @invariant
    def lacks_the_last(self):
        return {size} - 1 not in self.group
"""


@pytest.fixture
def choosing(probe, folder):
    def load(size, capacity, choice="Few", members="choice"):
        return probe.load(CHOOSES.format(size=size, capacity=capacity, choice=choice, members=members), folder)()

    return load


@pytest.mark.parametrize(("size", "capacity"), [(1, 1), (3, 1), (3, 2), (3, 5), (7, 3)])
@pytest.mark.parametrize(("choice", "members"), [("Few", "choice"), ("Record(few=Few, flag=Bool())", "choice.few")])
def test_init_chooses_every_set_within_the_capacity(size, capacity, choice, members, choosing):
    """The sets were listed as the first bit patterns, which skipped some and included others that are too large."""
    model = choosing(size, capacity, choice, members)
    expected = {frozenset(few) for count in range(capacity + 1) for few in itertools.combinations(range(size), count)}
    assert {frozenset(state.group) for state in model.initial_states()} == expected


@pytest.mark.parametrize("engine", [check, prove])
def test_a_violation_in_the_last_initial_set_is_found(engine, choosing):
    assert engine(choosing(3, 1)).verdict.name == "violated"


@pytest.mark.parametrize(("size", "capacity"), [(5, 0), (6, 2), (40, 39), (2**60, 3)])
def test_ranks_of_sets_with_a_capacity_follow_their_sort_order(size, capacity):
    kind = SetType(IntType(0, size - 1), capacity=capacity)
    draw = random.Random(1)
    ranks = sorted({0, kind.cardinality - 1, *(draw.randrange(kind.cardinality) for _ in range(20))})
    values = [kind.check(set(kind.unrank(rank))) for rank in ranks]
    assert [kind.rank(value) for value in values] == ranks
    assert sorted(values, key=kind.sort_key) == values


@pytest.mark.parametrize(("capacity", "names"), [(1, ("init-sets",)), (2, ())])
def test_only_searches_that_missed_sets_must_restart(capacity, names, choosing):
    assert correction_names(choosing(3, capacity)) == names


@pytest.mark.parametrize(("members", "names"), [("x for few in self.Few for x in few", ("init-sets",)), ("[0]", ())])
def test_a_loop_over_the_sets_in_init_forces_a_restart_too(members, names, choosing):
    assert correction_names(choosing(3, 1, "Bool()", members)) == names


def test_many_initial_sets_are_listed_by_cpython(choosing, monkeypatch):
    monkeypatch.setattr("quorate.search.initial_states.MIN_CHOICES_TO_COMPILE", 1)
    assert check(choosing(3, 1), strategy="exact").verdict.name == "violated"
