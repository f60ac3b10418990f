"""Whatever way people, logs and programs write a value of the model: it is read as that value, and as no other.

A log with `"1"` for 1 was once no behaviour of its model, and steps could not be typed as they are printed.
"""

import itertools
from enum import Enum

import pytest

from quorate import Bag, Bool, Int, Map, Message, Model, Network, Node, Option, Record, Seq, Set, action
from quorate.data.lenient_parsing import composed, name_meant, number_meant, truth_meant
from quorate.data.trace_values import plain
from quorate.execution.explain_property import show as shown
from quorate.execution.explain_step import why
from quorate.execution.partial_state_match import fits
from quorate.language.parsing.steps import steps_printed
from quorate.language.parsing.values import MeansNothingError, meaning
from quorate_reports.text.values import show


class Role(Enum):
    LEADER = 0
    FOLLOWER = 7


class Everything(Model):
    """A variable of each kind of type."""

    Server = Node(2, prefix="server ")
    Entry = Record(term=Int(-1, 1), by=Option(Server))
    Vote = Message(src=Server, role=Role)
    Ask = Message(src=Server, value=Int(0, 1))
    truth = Bool(init=False)
    number = Int(-2, 2, init=0)
    role = Option(Role, init=None)
    roles = Map(Server, Role, init=Role.LEADER)
    by_entry = Map(Entry, Bool(), init=False)
    entry = Option(Entry, init=None)
    servers = Set(Server, init=set())
    of_sets = Set(Set(Role), init=set())
    log = Seq(Entry, 1, init=())
    bag = Bag(Int(0, 1), 2, init=())
    network = Network(Vote, Ask, capacity=1)

    @action()
    def go(self):
        self.number = 1


VARIABLES = Everything().variables


def spellings(kind, value):
    """The ways in which a value is written."""
    data = kind.to_data(value)
    yield data
    yield plain(data)
    # as a report has it, as the log of a Python program, and out of a terminal that broke the line
    yield from (show(data), kind.show(value), show(data).replace(", ", ",\n     "))
    if isinstance(data, str):
        yield from (data.lower(), data.title(), f" {data} ", f"'{data}'".strip("'"))
    if isinstance(data, int):
        yield from (float(data), str(data).upper(), str(int(data)))
    if isinstance(value, Enum):
        yield from (value, value.value, str(value), repr(value.value))


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", VARIABLES)
def test_each_way_to_write_a_value_means_it_and_no_other(name):
    kind = VARIABLES[name]
    values = (
        list(itertools.islice((getattr(kind, "contents", kind)).values(), 40))
        if name != "bag"
        else [kind.check(items) for items in ([], [0], [0, 1], [1, 1])]
    )
    assert len(values) > 1
    for value in values:
        for given in spellings(getattr(kind, "contents", kind), value):
            found = meaning(kind, given)
            assert [one for one in values if fits(kind.to_data(one), found)] == [value], given


@pytest.mark.parametrize(
    ("name", "given"),
    [
        ("truth", "yes"), ("truth", 2),
        ("number", "one"), ("number", 1.5), ("number", "1.000"), ("number", True), ("number", None),
        ("role", "LEAD"), ("roles", [1]), ("roles", {"server 3": "LEADER"}), ("entry", {"terms": 1}),
        ("entry", "(term=x)"), ("servers", "server 1"), ("servers", {"server 1": 1}), ("log", 3),
        ("log", "[(term=1)"), ("network", "[Veto(src=server 1)]"),
    ],
)  # fmt: skip
def test_what_is_no_value_of_the_type_means_nothing(name, given):
    with pytest.raises(MeansNothingError):
        meaning(VARIABLES[name], given)


def test_a_part_is_enough():
    entry = VARIABLES["entry"]
    found = meaning(entry, "(by=...)")
    assert all(fits(entry.to_data(value), found) for value in entry.values() if value is not None)
    assert fits(["a", "b"], ["a", ...])
    assert not fits(["a", "b"], ["b", ...])


def test_a_name_of_which_two_differ_in_case_only_is_not_guessed():
    assert [name_meant(one, ["RED", "Red", "BLUE"]) for one in ("RED", "red", "blue")] == ["RED", None, "BLUE"]


def test_letters_in_two_parts_and_wide_digits_are_the_same():
    assert composed("ho\u0308he") == "h\u00f6he"
    assert [number_meant(one) for one in ("20,000", "1_000", "\uff13", "\u22123")] == [20000, 1000, 3, -3]
    assert [number_meant(one) for one in ("2,00", "1.5", float("inf"), float("nan"))] == [None] * 4
    assert [truth_meant(one) for one in ("TRUE", 0, 1.0, "", None)] == [True, False, True, None, None]


@pytest.mark.parametrize("text", ["take(", "take)", "take(w=)", "{a: 1, b}", "3", "(a=1)", "f(" * 200, "a b"])
def test_what_is_no_list_of_steps_is_refused(text):
    with pytest.raises(ValueError, match=r"\w"):
        steps_printed(text)


class Booking(Model):
    """An action with an argument of each kind of type that a step can choose."""

    Person = Node(2)
    Seat = Record(row=Int(1, 2), who=Person)
    done = Bool(init=False)

    @action(seat=Seat, paid=Map(Person, Bool()), group=Set(Person), role=Option(Role))
    def book(self, seat, paid, group, role):
        self.done = True


def test_each_step_is_understood_as_it_is_printed():
    model = Booking()
    [start] = model.initial_states()
    steps = list(model.successors(start))
    assert len(steps) == 4 * 4 * 4 * 3
    for step in steps[::7]:
        text = f"book({', '.join(f'{name}={shown(value)}' for name, value in step.arguments.items())})"
        [found] = why(model, start, text)
        assert [value for _, value in found.arguments] == list(map(shown, step.arguments.values()))
