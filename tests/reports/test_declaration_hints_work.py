"""The hints for unbounded types, dicts and collections give the intended program when they are applied as printed."""

import itertools
import re
import textwrap
from types import SimpleNamespace

import pytest

from quorate import LoadError, check
from quorate.compiler.lint import lint_model
from quorate.language.loading.finder import find_model

HEADER = """\
from dataclasses import dataclass, field
from enum import Enum
from typing import Literal, NamedTuple

from quorate import Bool, Int, Map, Message, Model, Network, Node, Param, Set, Var
from quorate import action, invariant, receive, require, within
"""
TRUE = "\n    @invariant\n    def anything(self):\n        return True\n"


@pytest.fixture
def load(tmp_path_factory):
    def load_source(source):
        path = tmp_path_factory.mktemp("model") / "sample.py"
        path.write_text(source, encoding="utf-8")
        return find_model(str(path))

    return load_source


@pytest.fixture
def diagnose(load):
    def diagnostics(source):
        try:
            return lint_model(load(source))
        except LoadError as error:
            return error.diagnostics

    return diagnostics


def program(body):
    return HEADER + textwrap.dedent(body).rstrip() + "\n" + TRUE


def apply_hints(source, diagnostics):
    """Replace the marked text of each diagnostic with what follows `write` in its hint, and add the imports."""
    assert diagnostics
    lines = source.splitlines(keepends=True)
    for item in reversed(diagnostics):
        text = re.match(r"write (.*?)(?:, with your own|, which is|; |$)", item.hint)[1]
        span = item.span
        before, after = lines[span.line - 1][: span.column], lines[span.end_line - 1][span.end_column :]
        lines[span.line - 1 : span.end_line] = [before + text + after]
    imports = [f"{line}\n" for item in diagnostics for line in re.findall(r"add (from \w+ import \w+)", item.hint)]
    return "".join([*imports, *lines])


def test_one_run_reports_every_missing_bound_with_its_element_type(diagnose, load):
    source = program("""
        class Color(Enum):
            RED, BLUE = range(2)

        History = list[Color]

        @dataclass
        class Base:
            revision: int | None = 7

        @dataclass
        class Order(Base):
            lines: list[Color] = field(default_factory=list)
            tags: set[tuple[str, int]] = field(default_factory=set)
            prices: dict[int, Color] = field(default_factory=dict)

        @dataclass
        class NotInTheState:
            text: str

        class Shop(Model):
            order = Var(Order, init=Order())
            shipped = Var(History, init=[])
            phase = Var(str, init="open")
            stock = Var(dict[Color, int], init={color: 0 for color in Color})

            @action(n=int)
            def close(self, n):
                require(self.phase == "open")
                self.order.tags.add(("late", n))
                self.phase = "closed"
    """)
    errors = diagnose(source)
    names = ["History", "revision", "lines", "tags", "prices", "phase", "stock", "this"]
    assert [error.message.split()[0] for error in errors] == names
    assert "Seq(Color, max_len=4)" in errors[2].hint
    # The initial state, and a tag for each n from 0 to 4.
    assert check(load(apply_hints(source, errors))).states.distinct == 6


DICT_STATEMENTS = [
    "D[k] = v",
    "self.out = int(k in D) + 2 * int(k not in D)",
    "self.out = len(D)",
    "self.out = 1 if D else 2",
    "self.out = sum(1 for key in D)",
    "self.out = len([value for value in D.values() if value == v])",
    "self.out = sum(1 for key, value in D.items() if key != k and value == v)",
    "self.out = self.size(D)",
    "self.out = int(D.get(k) == v)",
    "self.out = int(D.get(k, 1) == v)",
    "self.out = int(k in D and D[k] == v)",
    "D[k] = D.get(k, v)",
    "if k in D: del D[k]",
    "D.pop(k, None)",
    "old = D.pop(k, 1); self.out = int(old == v)",
    "D.clear()",
    "D = {}",
    "self.out = len(sorted(D.keys()))",
    "self.out = int(bool(D and k == 0))",
    # These run in CPython.
    "self.out = int(self.has(D, v))",
    "D = {k: v}",
    "D = {key: value for key, value in D.items() if key != k}",
]
DICT_PLACES = {
    "field": ("box = Var(Box, init=Box())", "self.box.entries"),
    "variable": ("entries = Var(dict[Key, VALUE], init={})", "self.entries"),
    "in a map": ("entries = Map(Int(0, 0), dict[Key, VALUE], init={})", "self.entries[0]"),
}


def python_steps(values):
    """Return (dict, action, k, v, next dict, out) for every step, by running the statements on a real dict."""
    steps = set()
    for size in range(3):
        for keys, items in itertools.product(
            itertools.combinations(range(2), size), itertools.product(values, repeat=size)
        ):
            for (number, statement), k, v in itertools.product(enumerate(DICT_STATEMENTS), range(2), values):
                before = dict(zip(keys, items, strict=True))
                state = SimpleNamespace(
                    entries=dict(before), out=0, size=len, has=lambda items, value: value in items.values()
                )
                exec(statement.replace("D", "self.entries"), {"self": state, "k": k, "v": v})
                steps.add(
                    (frozenset(before.items()), f"step{number}", k, v, frozenset(state.entries.items()), state.out)
                )
    return steps


@pytest.mark.slow
@pytest.mark.parametrize("values", [(0, 1), (0, 1, None)], ids=["plain values", "optional values"])
@pytest.mark.parametrize(("declaration", "path"), DICT_PLACES.values(), ids=DICT_PLACES)
def test_a_rewritten_dict_behaves_like_the_python_dict(diagnose, load, declaration, path, values):
    """The hint once led to a Map whose `len` was constant, and so to a false counterexample."""
    source = f"""{HEADER}
Key = Int(0, 1)
Bit = Int(0, 1)

@dataclass
class Box:
    entries: dict[Key, VALUE] = field(default_factory=dict)

class Store(Model):
    {declaration}
    out = Int(0, 2, init=0)

    def size(self, items):
        return len(items)

    def has(self, items, value):
        return any(items[key] == value for key in items)
"""
    for number, statement in enumerate(DICT_STATEMENTS):
        source += f"\n    @action(k=Key, v=VALUE)\n    def step{number}(self, k, v):\n        self.out = 0\n"
        source += f"        {statement.replace('D', path)}\n"
    source = source.replace("VALUE", "Bit | None" if None in values else "Bit") + TRUE
    model = load(apply_hints(source, diagnose(source)))()
    result = check(model)
    assert result.verdict.name == "holds"
    [note] = result.python_warnings
    assert re.findall(r"step(\d+)", note.message) == [str(len(DICT_STATEMENTS) - n) for n in (3, 2, 1)]

    def entries(state):
        stored = eval(path, {"self": state})
        return frozenset(
            (key, value[0] if None in values else value) for key, value in stored.items() if value is not None
        )

    states = list(model.initial_states())
    steps = set()
    for state in states:  # the list grows
        for step in model.successors(state):
            arguments = step.arguments["k"], step.arguments["v"]
            steps.add((entries(state), step.action, *arguments, entries(step.state), step.state.out))
            if step.state.out == 0 and step.state not in states:
                states.append(step.state)
    assert steps == python_steps(values)


POLL = """
    class Poll(Model):
        Voter = Node(2)
        votes = Map(Voter, bool | None, init=None)
        ages = Map(Voter, Bool(), init=False)
        done = Bool(init=False)

        def size(self, items):
            return len(items)

        @action(v=Voter)
        def step(self, v):
            STATEMENT

        @invariant
        def unfinished(self):
            return not self.done and CONDITION
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("statement", "condition", "is_warned"),
    [
        ("self.done = len(self.votes) > 1", "True", True),
        ("self.done = self.size(self.votes) > 1", "True", True),
        ("self.done = len(self.votes.values()) > 1", "True", True),
        ("while len(self.votes) > 1 and not self.done: self.done = True", "True", True),
        ("self.done = True", "len(self.votes) > 1", True),
        ("self.done = len(self.ages) == len(self.Voter)", "True", False),
    ],
)
def test_len_of_a_map_of_options_is_reported_beside_a_counterexample(load, statement, condition, is_warned):
    result = check(load(program(POLL.replace("STATEMENT", statement).replace("CONDITION", condition))))
    assert result.trace is not None
    assert ("Q913" in [warning.code for warning in result.python_warnings]) == is_warned


@pytest.mark.parametrize(("test", "is_enabled"), [("v in self.votes", False), ("v not in self.votes", True)])
def test_the_hint_for_in_on_a_map_keeps_the_polarity(diagnose, load, test, is_enabled):
    source = program(POLL.replace("STATEMENT", f"require({test})").replace("CONDITION", "True"))
    model = load(apply_hints(source, diagnose(source)))()
    [start] = model.initial_states()
    assert bool(model.successors(start)) == is_enabled


@pytest.mark.slow
def test_pop_on_a_set_needs_no_rewrite(load):
    source = program("""
        Task = Node(2)

        @dataclass
        class Desk:
            tray: set[Task] = field(default_factory=set)

        class Office(Model):
            desks = Map(Bool(), Desk, init=Desk())
            todo = Set(Task, init=set(Task))
            done = Set(Task, init=set())

            @action()
            def take(self):
                require(self.todo)
                x = self.todo.pop()
                self.desks[True].tray.add(x)

            @action(c=Bool())
            def work(self, c):
                desk = self.desks[c]
                while desk.tray:
                    x = desk.tray.pop()
                    self.done.add(x)
    """)
    # Each of two tasks is in one of three places.
    assert check(load(source), symmetry=False).states.distinct == 9


LINKS = """
    class Gossip(Model):
        room = Param(1)
        Server = Node(2, symmetric=False)
        Ping = Message(src=Server, dst=Server)
        Pong = Message(src=Server, dst=Server)
        Tick = Message(src=Bool(), dst=Server)
        network = Network(Ping, Pong, OPTIONS)

        @action(a=Server, b=Server)
        def ping(self, a, b):
            require(a != b)
            message = self.Ping(a, b)
            pass
            self.network.send(MESSAGE)

        @receive(Ping)
        def on_ping(self, m):
            pass
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "message", "states"),
    [
        # Each of two links is empty or full.
        ('Tick, order="fifo", capacity=1', "self.Ping(src=a, dst=b)", 4),
        ('order="fifo", capacity=room + 1', "message", 9),
        # The bag is empty, or has one of two messages.
        ("duplicates=False, capacity=room", "message", 3),
    ],
)
def test_a_full_network_gives_the_condition_to_write(load, options, message, states):
    source = program(LINKS.replace("OPTIONS", options).replace("MESSAGE", message))
    bound = re.search(r"within\(.*\)", check(load(source)).trace.fault.message)[0]
    result = check(load(source.replace("pass", bound, 1)))
    assert (result.verdict.name, result.states.distinct) == ("holds within bounds", states)
    assert result.python_warnings == ()


@pytest.mark.slow
def test_indexing_a_network_gives_the_length_of_the_link(diagnose, load):
    source = program(LINKS.replace("OPTIONS", 'order="fifo", capacity=1').replace("MESSAGE", "message"))
    source = source.replace("pass", "within(len(self.network[a, b]) < 1)", 1)
    [error] = diagnose(source)
    new, old = re.match("write (.*) in place of (.*)", error.hint).groups()
    assert check(load(source.replace(old, new))).states.distinct == 4


def test_a_nested_class_gets_a_hint_that_lets_it_name_the_types_of_its_model(diagnose, load):
    source = program("""
        class Ring(Model):
            Position = Int(0, 2)

            class Token(NamedTuple):
                at: Position

            token = Var(Token, init=Token(0))
    """)
    [error] = diagnose(source)
    line = re.match("add (.*) at the top", error.hint)[1]
    assert len(list(load(f"{line}\n{source}")().initial_states())) == 1


@pytest.mark.parametrize(("name", "is_warned"), [("Group", False), ("group", True)])
def test_a_capitalized_type_that_a_method_uses_is_not_unused(diagnose, name, is_warned):
    source = program(f"""
        class Launch(Model):
            {name} = Set(Node(2))
            done = Bool(init=False)

            @action
            def launch(self):
                self.done = not self.done and any(len(q) > 1 for q in self.{name})
    """)
    assert [item.code for item in diagnose(source)] == ["Q905"] * is_warned
