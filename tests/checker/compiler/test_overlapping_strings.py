"""A set of strings is a type, and the values of two such types compare and convert as Python's strings do."""

from dataclasses import dataclass
from typing import Literal

import pytest

from quorate import Bool, LoadError, Map, Model, Option, Set, Var, action, check, invariant, require
from quorate.data.reasons.advice import HiddenBugWarning, describe_note

Level = {"off", "dim", "bright"}
Wish = Literal["off", "dim", "blink"]


@dataclass(frozen=True)
class Setting:
    level: Level


class Lamp(Model):
    level = Var(Level, init="bright")
    last = Option(Level, init=None)
    seen = Set(Level, init=set())
    was_set = Map(Level, Bool(), init=False)
    setting = Var(Setting, init=Setting("bright"))

    @action(to=Wish, previous=Option(Wish))
    def turn(self, to, previous):
        require(to != "blink" and self.level != to and previous == self.last and to not in self.seen)
        self.level = to
        self.last = previous or to
        self.seen.add(to)
        self.was_set[to] = True
        self.setting = Setting(to)

    @invariant
    def consistent(self):
        return self.setting.level == self.level and all(self.was_set[level] for level in self.seen)


@pytest.mark.slow
def test_overlapping_types_compare_and_convert():
    result = check(Lamp, audit=True)
    # The start, and "off" and "dim" alone or in either order.
    assert (result.verdict.name, result.states.distinct) == ("holds", 5)
    assert result.python_warnings == ()


@pytest.mark.slow
def test_objects_with_overlapping_types_are_compared_in_cpython():
    class Careful(Lamp):
        @action(to=Wish)
        def repeat(self, to):
            require(self.setting == Setting(to))
            self.last = None

    result = check(Careful)
    # The start, two states after one turn, and four after two. In each of these six, `last` can be reset, which
    # adds two states after one turn and two after two.
    assert (result.verdict.name, result.states.distinct) == ("holds", 11)
    assert [warning.code for warning in result.python_warnings] == ["Q911"]


@pytest.mark.slow
def test_storing_a_string_that_the_type_lacks_is_a_model_error():
    class Blinking(Model):
        level = Var(Level, init="off")

        @action(to=Wish)
        def turn(self, to):
            self.level = to

        @invariant
        def not_bright(self):
            return self.level != "bright"

    fault = check(Blinking).trace.fault
    assert (fault.kind, fault.arguments) == ("range", {"to": "blink"})


@pytest.mark.slow
def test_membership_in_an_overlapping_type():
    class Filtered(Model):
        Allowed = Option(Level)
        wish = Option(Wish, init=None)

        @action(to=Wish)
        def turn(self, to):
            require(to in self.Allowed)
            self.wish = to

        @invariant
        def never_blinks(self):
            return self.wish != "blink"

    result = check(Filtered, audit=True)
    assert (result.verdict.name, result.states.distinct) == ("holds", 3)


def test_identity_of_strings_of_two_types_is_refused():
    class Identical(Model):
        level = Var(Level, init="off")

        @action(to=Wish)
        def turn(self, to):
            require(self.level is to)

    with pytest.raises(LoadError) as refusal:
        check(Identical)
    assert [error.code for error in refusal.value.diagnostics] == ["Q109"]


@pytest.mark.slow
def test_a_local_and_the_methods_of_a_set_take_either_type():
    class Mixed(Model):
        level = Var(Level, init="bright")
        seen = Set(Level, init={"off", "dim", "bright"})
        wishes = Set(Wish, init={"off", "blink"})

        @action(to=Wish)
        def turn(self, to):
            target = self.level if to == "dim" else to
            if target != "blink":
                self.level = target

        @action
        def keep(self):
            self.seen.intersection_update(self.wishes)

        @action
        def drop(self):
            self.seen.difference_update(self.wishes)

        @invariant
        def overlap(self):
            return self.seen.isdisjoint(self.wishes) == ("off" not in self.seen)

    result = check(Mixed)
    # The level is "bright" or "off". `seen` is full, {"off"}, its complement, or empty.
    assert (result.verdict.name, result.states.distinct) == ("holds", 2 * 4)
    [warning] = result.python_warnings
    assert warning.hint is None
    assert describe_note(HiddenBugWarning(warning)).endswith(warning.message)
