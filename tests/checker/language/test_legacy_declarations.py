"""Backward compatibility tests for declarations whose meaning or signature changed between releases."""

import pytest

from quorate import Int, Model, Node, Property, Set, Var, Version, action, check, elements, invariant, require
from quorate.data.errors import DeclarationError


class Batch(Model):
    Job = Node(2)
    pending = Set(Job, init=set())

    @action(batch=pending)
    def submit(self, batch):
        self.pending = self.pending | batch

    @invariant
    def small(self):
        return len(self.pending) <= 1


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
            require(len(some) <= 2)
            self.n = len(some)

        @invariant
        def few(self):
            return self.n <= 1

    return Groups


def test_set_variable_as_argument_falls_back_to_its_type_and_warns():
    with pytest.warns(FutureWarning, match=r"batch=Set\(Job\)"):
        model = Batch()
    assert len(model.successors(model.initial_states()[0])) == 4
    check(model).assert_violates("small", steps=1)


def test_ambiguous_set_argument_ranges_over_elements_and_warns():
    with pytest.warns(FutureWarning, match=r"some=elements\(seen\).*some=Set\("):
        model = groups(lambda variable: variable)()
    assert check(model).states == check(groups(elements)).assert_holds().states


def test_elements_requires_a_collection_state_variable():
    for wrong in (Set(Node(2)), Int(0, 1, init=0), (1, 2)):
        with pytest.raises(DeclarationError):
            elements(wrong)


def is_zero(m):
    return m.n == 0


def is_two(m):
    return m.n == 2


@pytest.mark.parametrize("top", [1, 2])
@pytest.mark.parametrize("made", [Property("leads_to", is_zero, is_two), Property("leads_to", is_zero, goal=is_two)])
def test_property_accepts_goal_by_position_or_keyword(made, top):
    class Counter(Model):
        n = Int(0, 2, init=0)
        properties = [made]

        @action(fair="weak")
        def count(self):
            require(self.n < top)
            self.n += 1

    assert (made.name, made.goal) == ("is_zero_leads_to_is_two", is_two)
    assert bool(check(Counter)) == (top == 2)


def test_versions_with_plus_are_consecutive_unless_one_is_discarded():
    """The language reference documents this, and recommends discarding a version to model a clock that jumps."""

    class Counter(Model):
        Time = Version(3, plus=1)
        before = Var(Time, init=0)
        now = Var(Time, init=0)

        @action
        def look(self):
            self.before = self.now
            self.now = self.Time.new()

        @invariant
        def no_gap(self):
            return self.now <= self.before + 1

    class Clock(Counter):
        @action
        def pause(self):
            skipped = self.Time.new()  # noqa: F841

    check(Counter).assert_holds()
    check(Clock).assert_violates("no_gap", steps=2)
