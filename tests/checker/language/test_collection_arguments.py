"""An action argument that names a collection variable ranges over the current elements of that variable."""

import pytest

from quorate import Int, LoadError, Model, Node, Set, action, check, elements, invariant, require
from quorate.data.errors import DeclarationError


def groups(argument):
    class Groups(Model):
        Server = Node(2)
        seen = Set(Set(Server), init=set())
        n = Int(0, 2, init=0)

        @action(s=Server)
        def see(self, s):
            require(len(self.seen) == 0)
            self.seen.add(frozenset({s}))

        @action(some=argument(seen))
        def count(self, some):
            self.n = len(some)

        @invariant
        def few(self):
            return self.n <= 1

    return Groups


@pytest.mark.parametrize("argument", [lambda variable: variable, elements], ids=["variable", "elements"])
def test_argument_ranges_over_the_elements_even_if_the_whole_type_would_type_check(argument):
    # The initial state, and for each server one state before and one after `count`.
    assert check(groups(argument), strategy="exact").assert_holds().states.distinct == 5


def test_using_the_argument_as_a_whole_collection_is_a_type_error():
    class Batch(Model):
        Job = Node(2)
        pending = Set(Job, init=set())

        @action(batch=pending)
        def submit(self, batch):
            self.pending = self.pending | batch

    with pytest.raises(LoadError) as raised:
        check(Batch, deadlock=True)
    assert [diagnostic.code for diagnostic in raised.value.diagnostics] == ["Q305"]


def test_elements_requires_a_collection_state_variable():
    for wrong in (Set(Node(2)), Int(0, 1, init=0), (1, 2)):
        with pytest.raises(DeclarationError):
            elements(wrong)
