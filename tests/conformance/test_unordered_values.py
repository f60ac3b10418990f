"""Bags and sets with a capacity have no order. An engine handles them as elements and choices, or refuses them."""

import pytest

from quorate import check, prove
from quorate.data.errors import LoadError

MODEL = """
class M(Model):
    Few = Bag(Int(0, 1), 2)
    bag = Var(Few, init=())
    empty = Var(Few, init=())
    group = Set(Int(0, 2), capacity=2, init=set())
    nobody = Set(Int(0, 2), capacity=2, init=set())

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
    "elements", ["self.bag, self.empty", "self.group, self.nobody", "(self.bag, 1), (self.empty, 1)"]
)
def test_the_search_compares_them_in_a_local_set(elements, load):
    model = load(f"len({{{elements}}}) == (2 if self.bag else 1)")
    result = check(model)
    assert result.verdict.name == "holds"
    assert sum(result.levels) == 3


def test_a_proof_accepts_a_local_set_of_one_bag(load):
    assert prove(load("len({self.bag}) == 1")).verdict.name == "proved"


@pytest.mark.parametrize("engine", [check, prove])
@pytest.mark.parametrize(
    ("claim", "domain"),
    [("any(len(bag) == 2 for bag in self.Few)", "item=Bool()"), ("len(self.bag) < 3", "item=Few")],
    ids=["loop", "argument"],
)
def test_listing_their_values_is_refused(engine, claim, domain, load):
    with pytest.raises(LoadError, match="Bag"):
        engine(load(claim, domain))
