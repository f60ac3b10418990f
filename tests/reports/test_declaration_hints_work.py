"""The hints for unbounded types, dicts and collections give the intended program when they are applied as printed."""

import re
import textwrap

import pytest

from quorate import LoadError, check
from quorate.compiler.lint import lint_model
from quorate.language.loading.finder import find_model

HEADER = """\
from dataclasses import dataclass, field
from enum import Enum
from typing import Literal, NamedTuple

from quorate import Bool, Int, Map, Message, Model, Network, Node, Option, Param, Set, Var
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
        text = re.match("write (.*?)(?:, with your own|, which is|; |$)", item.hint)[1]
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


def test_the_hint_for_a_dict_leads_to_the_uses_that_must_change(diagnose, load):
    source = program("""
        class Poll(Model):
            Voter = Node(2)
            votes = Var(dict[Voter, bool], init={})

            @action(voter=Voter)
            def vote(self, voter):
                self.votes[voter] = True

            @action()
            def close(self):
                require(len(self.votes) == 2)
                self.votes = {voter: None for voter in self.Voter}
    """)
    [error] = diagnose(source)
    assert "types.md#dicts-with-missing-keys" in error.hint
    declared = apply_hints(source, [error])
    counted = apply_length_hint(declared, diagnose(declared))
    assert not diagnose(counted)
    # Each voter has voted or not.
    assert check(load(counted), symmetry=False).states.distinct == 4


def apply_length_hint(source, diagnostics):
    [warning] = (item for item in diagnostics if item.code == "Q913")
    return source.replace(f"len({warning.span.text()})", re.match(r"write (.*);", warning.hint)[1])


def test_the_hint_for_str_has_every_stored_string(diagnose, load):
    source = program("""
        class Lock(Model):
            owner = Var(str, init="")

            @action(who=["ann", "bob"])
            def take(self, who):
                self.owner = who if self.owner == "" else "in-use"
    """)
    [error] = diagnose(source)
    source = apply_hints(source, [error])
    for old, new in re.findall(r'change (".*?") to (".*?") by hand', error.hint):
        source = source.replace(old, new)
    assert check(load(source)).states.distinct == 4


@pytest.mark.parametrize(
    ("declaration", "entries"),
    [
        ("Var(dict[bool, bool], init={True: False})", {False: None, True: False}),
        ('Var(dict[Literal["a", "b"], bool], init={"b": True})', {"a": None, "b": True}),
        ("Map(Bool(), dict[bool, bool], init={key: {} for key in (False, True)})", None),
    ],
)
def test_the_hint_for_a_dict_keeps_its_initial_value(diagnose, load, declaration, entries):
    source = program(f"class Store(Model):\n    d = {declaration}")
    [state] = load(apply_hints(source, diagnose(source)))().initial_states()
    assert state.d == (entries or {key: {False: None, True: None} for key in (False, True)})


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


def test_len_of_a_fifo_network_is_not_reported_as_constant(diagnose):
    source = program("""
        class Link(Model):
            Peer = Node(2)
            Ping = Message(src=Peer, dst=Peer)
            net = Network(Ping, order="fifo", capacity=1)

            @action(p=Peer, q=Peer)
            def ping(self, p, q):
                require(len(self.net) == 0)
                self.net.send(self.Ping(src=p, dst=q))
    """)
    assert not diagnose(source)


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
def test_a_full_network_gives_the_keyword_to_write(load, options, message, states):
    source = program(LINKS.replace("OPTIONS", options).replace("MESSAGE", message))
    bound = re.search(r'when_full="\w+"', check(load(source)).trace.fault.message)[0]
    result = check(load(source.replace(options, f"{options}, {bound}")))
    assert (result.trace, result.states.distinct) == (None, states)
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
