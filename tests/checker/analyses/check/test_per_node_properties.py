"""Temporal properties that are instantiated once per node."""

import pytest

from quorate import Bool, Map, Model, Node, action, check, eventually, leads_to, require, rerun
from quorate.data.errors import DeclarationError


class Counter(Model):
    """The second customer is forgotten."""

    Customer = Node(2, symmetric=False)
    asked = Map(Customer, Bool(), init=False)
    served = Map(Customer, Bool(), init=False)

    @action(c=Customer, fair="weak", fair_per=("c",))
    def ask(self, c):
        require(not self.asked[c])
        self.asked[c] = True

    @action(c=Customer, fair="weak", fair_per=("c",))
    def serve(self, c):
        require(self.asked[c] and not self.served[c] and c.index == 0)
        self.served[c] = True

    def has_asked(self, c):
        return self.asked[c]

    def is_served(self, c):
        return self.served[c]

    answered = leads_to(has_asked, is_served, c=Customer)

    @eventually(c=Customer)
    def comes(self, c):
        return self.asked[c]


def test_each_instance_has_its_own_verdict():
    verdicts = {prop.name: prop.verdict.name for prop in check(Counter, keep_going=True).properties}
    assert verdicts == {"comes(c1)": "holds", "comes(c2)": "holds", "answered(c1)": "holds", "answered(c2)": "violated"}


def test_bare_property_name_selects_all_instances():
    assert [prop.name for prop in check(Counter, properties=["answered"], keep_going=True).properties] == [
        "answered(c1)",
        "answered(c2)",
    ]
    assert check(Counter, properties=["answered(c1)"])


def test_counterexample_of_instance_can_be_replayed():
    trace = check(Counter).verdict.trace
    assert trace.property == "answered(c2)"
    assert rerun(Counter(), trace).outcome.trace.property == trace.property


@pytest.mark.parametrize("each", [{"w": Counter.Customer}, {"c": Counter.Customer, "w": Counter.Customer}])
def test_declared_types_must_match_predicate_parameters(each):
    with pytest.raises(DeclarationError) as refused:
        leads_to(Counter.has_asked, Counter.is_served, **each)
    assert refused.value.code == "Q008"
