"""Tests for user names that clash with `Model` attributes. A variable named `read` once caused infinite recursion."""

import pytest

from quorate import Int, Model, Param, action, invariant, require
from quorate.compiler.lint import lint_model
from quorate.data.errors import LoadError


class Reading(Model):
    read = Int(0, 1, init=0)
    write = Int(0, 1, init=0)

    @action()
    def turn(self):
        self.read = 1 - self.read
        self.write = self.read


def test_variables_may_be_named_read_and_write():
    model = Reading()
    [start] = model.initial_states()
    [step] = model.successors(start)
    assert (step.state.read, step.state.write) == (1, 1)


@pytest.mark.parametrize("name", ["properties", "lemmas", "fault_actions", "_meta", "_interpreter"])
def test_variable_that_shadows_a_setting_or_private_attribute_is_rejected(name):
    with pytest.raises(LoadError, match=name):
        type("Clashing", (Model,), {name: Int(0, 1, init=0)})


def test_invalid_properties_params_and_initial_values_are_rejected():
    listed = type("Listed", (Reading,), {"properties": [{1}]})
    with pytest.raises(LoadError, match="not a property"):
        listed()._meta.model_properties()
    alone = type("Alone", (Reading,), {"properties": "agreement"})
    with pytest.raises(LoadError, match="not a property"):
        alone()._meta.model_properties()
    nameless = type("Nameless", (Reading,), {"read": Int(0, Param(3), init=0)})
    with pytest.raises(LoadError):
        nameless()
    unfit = type("Unfit", (Reading,), {"read": Int(0, 1, init=7)})
    with pytest.raises(LoadError, match="read"):
        unfit().initial_states()


@pytest.mark.parametrize("name", ["at", "lookup", "types", "model_properties"])
def test_helper_replaces_only_the_model_attribute_of_its_name(name):
    model = type("Helping", (Reading,), {name: lambda self, i: i + 1})()
    assert getattr(model, name)(1) == 2
    [start] = model.initial_states()
    assert [step.action for step in model.successors(start)] == ["turn"]


def test_declaration_that_model_would_hide_in_a_mixin_is_rejected():
    mixin = type("Ring", (), {"successors": Int(0, 1, init=0)})
    with pytest.raises(LoadError, match="hides the declaration of successors"):
        type("Late", (Reading, mixin), {})
    assert "successors" in type("Early", (mixin, Reading), {})()._meta.variables


@pytest.mark.parametrize("name", ["__init__", "__getattribute__", "__setattr__"])
def test_overriding_init_or_attribute_access_is_rejected(name):
    with pytest.raises(LoadError, match=name):
        type("Made", (Reading,), {name: lambda self, *given: None})


class Annotated(Model):
    """A modeller's own annotations do no harm."""

    n: Int = Int(0, 1, init=0)

    @action()
    def step(self) -> None:
        require(self.n == 0)
        self.n = 1

    @invariant
    def small(self) -> bool:
        return self.n < 2


def test_class_attributes_added_by_python_are_ignored(monkeypatch):
    """Regression test: Python 3.13 added `__firstlineno__` to every class, and no model would load."""
    assert Annotated().successors(Annotated().initial_states()[0])
    assert lint_model(Annotated) == ()

    def annotate(model):
        # This assignment would look like an action if the function were mistaken for a user's method.
        model.n = 1

    added = {"__added_by_some_release__": 1, "__annotate_func__": annotate}
    for name, value in added.items():
        monkeypatch.setattr(Model, name, value, raising=False)
    later = type("Later", (Annotated,), {**added, "__module__": __name__})
    assert later().initial_states()
    assert lint_model(later) == ()
