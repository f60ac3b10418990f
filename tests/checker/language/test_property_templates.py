"""Tests that property templates such as `mutual_exclusion(variable)` behave like handwritten properties."""

import pytest

from quorate import Bool, Int, Map, Model, Node, Set, action, check, require
from quorate.data.errors import DeclarationError, LoadError
from quorate_invariants import at_most_once, mutual_exclusion, never_decreases
from quorate_reports.formats.github import definition_spans


class Desks(Model):
    Clerk = Node(2)
    Desk = Node(2)
    busy = Map(Clerk, Bool(), init=False)
    sales = Map(Clerk, Map(Desk, Int(0, 2)), init=0)

    def selling(self):
        return {c for c in self.Clerk if any(self.sales[c][d] > 0 for d in self.Desk)}

    one_busy = mutual_exclusion(busy)
    one_seller = mutual_exclusion(selling)
    once = at_most_once(sales)

    properties = [never_decreases(sales)]

    @action(c=Clerk, d=Desk)
    def sell(self, c, d):
        require(self.sales[c][d] < 2)
        self.busy[c] = True
        self.sales[c][d] += 1


@pytest.mark.parametrize(
    ("name", "steps"), [("one_busy", 2), ("one_seller", 2), ("once", 2), ("never_decreases", None)]
)
def test_template_accepts_a_map_a_method_or_a_nested_map(name, steps):
    result = check(Desks, properties=[name])
    if steps is None:
        result.assert_holds()
    else:
        result.assert_violates(name, steps=steps)


def test_explanation_names_the_violating_map_entry():
    trace = check(Desks, properties=["once"]).trace
    assert trace.decided_by == (("sales", "c1", "d1"),)


def test_subclass_can_override_a_template_property_with_a_method():
    class Strict(Desks):
        def one_busy(self):
            return not any(self.busy.values())

    check(Strict, properties=["one_busy"]).assert_violates("one_busy", steps=1)


def test_template_property_is_located_at_its_declaration():
    lines = {name: span.source_line().strip() for name, span in definition_spans(Desks()).items()}
    assert lines["once"] == "once = at_most_once(sales)"
    assert lines["never_decreases"] == "properties = [never_decreases(sales)]"


def test_wrong_return_type_is_reported_at_the_template_call():
    class Wrong(Model):
        n = Int(0, 1, init=0)

        def holders(self):
            return self.n

        alone = mutual_exclusion(holders)

    with pytest.raises(LoadError) as refused:
        check(Wrong)
    [diagnostic] = refused.value.diagnostics
    assert diagnostic.span.source_line().strip() == "alone = mutual_exclusion(holders)"


@pytest.mark.parametrize(
    "given", [(), (Int(0, 1, init=0),), (Set(Bool()),), ("holds",), (Set(Bool(), init=set()),) * 2]
)
def test_invalid_template_arguments_are_rejected_at_declaration(given):
    with pytest.raises(DeclarationError) as refused:
        mutual_exclusion(*given)
    assert refused.value.code == "Q020"
