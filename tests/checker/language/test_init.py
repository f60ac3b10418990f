"""Tests for `@init` methods that assign a variable declared with `init=...`, either whole or element by element."""

import itertools
import random

import pytest

from quorate import Int, Map, Model, Node, Record, Set, Var, action, init, require
from quorate.data.errors import LoadError


class Parts(Model):
    N = Node(2)
    Small = Int(0, 2)
    Entry = Record(a=Small, b=Map(N, Small))
    m = Map(N, Map(N, Small), init=...)
    entry = Var(Entry, init=...)
    seen = Map(N, Set(N), init=...)
    x = Int(0, 9, init=...)

    @init(k=Small)
    def start(self, k):
        for i in self.N:
            for j in self.N:
                self.m[i][j] = k
            self.entry.b[i] = self.m[i][i]
            self.seen[i] = {i}
        self.entry.a = 2 - k
        self.x = self.entry.a + 1

    @action()
    def stay(self):
        require(self.x < 0)


def test_init_can_assign_map_entries_and_record_fields_individually():
    first, second = [state.to_data() for state in Parts().initial_states()][:2]
    assert [first["x"], second["x"]] == [3, 2]
    assert second["entry"] == {"a": 1, "b": {"#map": [["n1", 1], ["n2", 1]]}}
    assert second["m"] == {"#map": [[i, {"#map": [["n1", 1], ["n2", 1]]}] for i in ("n1", "n2")]}


def partly(self):
    for i in self.N:
        self.m[i] = dict.fromkeys(self.N, 0)
        self.seen[i] = set()
    self.entry.a = 0
    self.x = 0


def too_early(self):
    self.x = self.x + 1


def too_early_in_a_part(self):
    for i in self.N:
        self.m[i][i] += 1


def no_collection_yet(self):
    for i in self.N:
        self.seen[i].add(i)


@pytest.mark.parametrize(
    ("body", "told"), [(partly, "entry"), (too_early, "x"), (too_early_in_a_part, "n1"), (no_collection_yet, "n1")]
)
def test_error_names_the_uninitialized_variable_or_entry(body, told):
    """Regression test: the only message was "'Unset' object does not support item assignment"."""
    model = type("Wrong", (Parts,), {"start": init()(body), "__module__": __name__})
    with pytest.raises(LoadError) as caught:
        model().initial_states()
    text = caught.value.message + "".join(d.message for d in caught.value.diagnostics)
    assert told in text
    assert ("unassigned" if body is partly else "no value yet") in text
    assert "Unset" not in text


def test_sampled_initial_states_use_only_the_listed_constants():
    """Regression: a sample took any value of the argument's type, so validation withdrew a sound proof."""

    class Odd(Model):
        x = Int(0, 9, init=...)

        @init(x=(1, 5, 9))
        def start(self, x):
            self.x = x

    steps = itertools.islice(Odd()._interpreter.initial_transitions(random.Random(0)), 50)
    assert {step.state.x for step in steps} == {1, 5, 9}
