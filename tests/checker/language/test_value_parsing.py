"""Tests that each spelling of a model value, from a user, a log or a program, parses to exactly that value. A log with
`"1"` for 1 once failed the conformance check, and printed steps could not be parsed back."""

import itertools
from enum import Enum

import pytest

from quorate import Bag, Bool, Int, Map, Message, Model, Network, Node, Option, Record, Seq, Set, action
from quorate.data.errors import ParameterError
from quorate.data.lenient_parsing import match_name, normalize_name, parse_bool, parse_int
from quorate.data.trace_values import to_python
from quorate.execution.explanation.explain_step import why
from quorate.execution.expressions.expression_values import show_value as shown
from quorate.execution.partial_state_match import partially_matches
from quorate.execution.step_patterns import resolve_value
from quorate.language.parsing.steps import parse_printed_steps
from quorate.language.parsing.values import CoercionError, coerce_value
from quorate_reports.text.values import format_value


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
    Ping = Message(src=Server)
    pings = Network(Ping)

    @action()
    def go(self):
        self.number = 1


VARIABLES = Everything()._meta.variables


def spellings(kind, value):
    """Yield the alternative representations of `value` that the parser must accept."""
    data = kind.to_data(value)
    yield data
    yield to_python(data)
    # As printed in a report, as logged by a Python program, and as wrapped by a terminal.
    yield from (format_value(data), kind.show(value), format_value(data).replace(", ", ",\n     "))
    if isinstance(data, str):
        yield from (data.lower(), data.title(), f" {data} ", f"'{data}'".strip("'"))
    if isinstance(data, int):
        yield from (float(data), str(data).upper(), str(int(data)))
    if isinstance(value, Enum):
        yield from (value, value.value, str(value), repr(value.value))


def some_values(kind):
    """Return distinct values of a type. A bag type cannot list its values, so they are written out."""
    if kind.is_enumerable:
        return list(itertools.islice(kind.values(), 40))
    return [kind.check(items) for items in ([], [0], [0, 1], [1, 1])]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", VARIABLES)
def test_every_spelling_of_a_value_matches_only_that_value(name):
    kind = VARIABLES[name]
    contents = getattr(kind, "contents", kind)
    values = some_values(contents)
    assert len(values) > 1
    for value in values:
        for spelling in spellings(contents, value):
            parsed = coerce_value(kind, spelling)
            assert [other for other in values if partially_matches(kind.to_data(other), parsed)] == [value], spelling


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
def test_value_of_the_wrong_type_is_rejected(name, given):
    with pytest.raises(CoercionError):
        coerce_value(VARIABLES[name], given)


@pytest.mark.parametrize("name", VARIABLES)
def test_a_wrong_value_is_a_parameter_error_for_every_type(name):
    """The hint lists the values of a small type, which failed for the types whose values cannot be listed."""
    with pytest.raises(ParameterError, match="nonsense"):
        resolve_value(VARIABLES[name], "nonsense")


def test_ellipsis_and_omitted_fields_match_any_value():
    entry = VARIABLES["entry"]
    pattern = coerce_value(entry, "(by=...)")
    assert all(partially_matches(entry.to_data(value), pattern) for value in entry.values() if value is not None)
    assert partially_matches(["a", "b"], ["a", ...])
    assert not partially_matches(["a", "b"], ["b", ...])


def test_ambiguous_case_insensitive_name_is_not_guessed():
    assert [match_name(text, ["RED", "Red", "BLUE"]) for text in ("RED", "red", "blue")] == ["RED", None, "BLUE"]


def test_lenient_parsing_of_unicode_numbers_and_booleans():
    assert normalize_name("ho\u0308he") == "h\u00f6he"
    assert [parse_int(raw) for raw in ("20,000", "1_000", "\uff13", "\u22123")] == [20000, 1000, 3, -3]
    assert [parse_int(raw) for raw in ("2,00", "1.5", float("inf"), float("nan"))] == [None] * 4
    assert [parse_bool(raw) for raw in ("TRUE", 0, 1.0, "", None)] == [True, False, True, None, None]


@pytest.mark.parametrize("text", ["take(", "take)", "take(w=)", "{a: 1, b}", "3", "(a=1)", "f(" * 200, "a b"])
def test_malformed_step_list_is_rejected(text):
    with pytest.raises(ValueError, match=r"\w"):
        parse_printed_steps(text)


class Booking(Model):
    """An action with an argument of each kind of type that a step can choose."""

    Person = Node(2)
    Seat = Record(row=Int(1, 2), who=Person)
    done = Bool(init=False)

    @action(seat=Seat, paid=Map(Person, Bool()), group=Set(Person), role=Option(Role))
    def book(self, seat, paid, group, role):
        self.done = True


def test_printed_steps_parse_back_to_the_same_arguments():
    model = Booking()
    [start] = model.initial_states()
    steps = list(model.successors(start))
    assert len(steps) == 4 * 4 * 4 * 3
    for step in steps[::7]:
        text = f"book({', '.join(f'{name}={shown(value)}' for name, value in step.arguments.items())})"
        [attempt] = why(model, start, text)
        assert [value for _, value in attempt.arguments] == list(map(shown, step.arguments.values()))
