"""The call graph follows every way in which a method can reach a helper, and all its users agree."""

from dataclasses import dataclass

import pytest

from quorate import Int, Model, action, invariant, require
from quorate.compiler.lint import undecorated_invariants
from quorate.execution.explanation.property_read_set import variables_read
from quorate.language.code_analysis.call_graph import CallGraph, named_functions
from quorate.language.inspection.referenced_names import names_used_by_actions


def is_full(limit, model):
    return model.only_called_from_module() == limit


class Base(Model):
    n = Int(0, 2, init=0)
    other = Int(0, 2, init=0)

    def extended(self):
        return self.n == 2

    def replaced(self):
        return self.other == 2


class Counter(Base):
    @action
    def grow(self):
        require(not self.full)
        self.n += 1

    def only_called_from_module(self):
        return self.n

    def extended(self):
        return super().extended()

    def replaced(self):
        return self.n == 2

    @property
    def full(self):
        return self.extended()

    @staticmethod
    def static(model):
        return model.n == 2

    def field_of(self, record):
        return record.other + self.n

    @invariant
    def by_property(self):
        return not self.full

    @invariant
    def by_super(self):
        return not self.extended()

    @invariant
    def by_override(self):
        return not self.replaced()

    @invariant
    def by_base_class(self):
        return not Base.extended(self)

    @invariant
    def by_static_method(self):
        return not self.static(self)

    @invariant
    def by_keyword(self):
        return not is_full(2, model=self)

    @invariant
    def by_invariant(self):
        return self.by_super()

    @invariant
    def with_field_named_like_a_variable(self):
        return self.field_of(None)


@pytest.mark.parametrize("prop", Counter._meta.model_properties(), ids=lambda prop: prop.name)
def test_property_reads_only_n(prop):
    assert variables_read(prop, Counter()) == ("n",)


def test_only_a_conservative_graph_includes_replaced_definitions():
    root = Counter.by_override.predicate
    assert CallGraph(Counter).reachable([root]) == [root, Counter.replaced]
    assert CallGraph(Counter, is_conservative=True).reachable([root]) == [root, Counter.replaced, Base.replaced]


def test_action_uses_the_helper_behind_a_property():
    used = names_used_by_actions(Counter)
    assert {"grow", "full", "extended"} <= used
    assert "replaced" not in used


def test_helper_that_only_a_module_level_function_calls_is_not_reported_as_uncalled():
    assert undecorated_invariants(Counter()) == []


def test_the_annotations_of_a_dataclass_are_no_function_of_the_model():
    """Regression: on Python 3.14, code that runs in CPython could not name a dataclass."""

    @dataclass
    class Entry:
        is_committed: bool

    class Log(Model):
        def entry(self):
            return Entry(is_committed=True)

    assert [function.__name__ for function in named_functions(Log, [Log.entry])] == ["entry"]
