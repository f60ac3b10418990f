"""Tests for `init=` records whose fields depend on model parameters. Such records were once rejected because they were
validated in the class body, before the parameters were bound."""

import pytest

from quorate import Int, Map, Model, Node, Option, Param, Record, Seq, Set, Var


class Shop(Model):
    most = Param(3)
    Shelf = Node(2)
    Item = Record(size=Int(0, most), next=Option(Int(0, most)))
    Rack = Record(top=Item)

    one = Var(Item, init=Item(size=most, next=None))
    nested = Var(Rack, init=Rack(top=Item(size=0, next=most - 1)))
    each = Map(Shelf, Item, init=Item(size=1, next=1))
    queue = Seq(Item, 2, init=(Item(size=1, next=None), Item(size=2, next=None)))
    chosen = Set(Item, init={Item(size=most, next=None)})


def test_initial_record_uses_bound_parameter_values():
    model = Shop(most=5)
    (state,) = model.initial_states()
    item = model._meta.types["Item"]
    assert state.one == item(size=5, next=None)
    assert state.nested.top == item(size=0, next=4)
    assert list(state.each.values()) == [item(size=1, next=1)] * 2
    assert [entry.size for entry in state.queue] == [1, 2]
    assert state.chosen == {item(size=5, next=None)}


def test_initial_value_out_of_range_for_the_parameters_is_reported():
    assert Shop(most=1)._interpreter.unfit_initial_values().keys() == {"queue"}


def test_record_with_missing_field_raises_type_error():
    with pytest.raises(TypeError, match="next"):
        Shop.Item(size=1)


Size = Record(size=Int(0, 2))


def test_a_record_may_be_declared_outside_the_model():
    """Regression test: record types were looked up by name, and a module-level record has none."""

    class Store(Model):
        Shelf = Node(2)
        each = Map(Shelf, Size, init=Size(size=1))

    (state,) = Store().initial_states()
    assert [item.size for item in state.each.values()] == [1, 1]
