"""The hints for unbounded types, dicts and collections give the intended program when they are applied as printed."""

import itertools
import re
import sys
import textwrap
from types import SimpleNamespace

import pytest

from quorate import LoadError, check
from quorate.compiler.lint import lint_model
from quorate.language.loading.finder import find_model
from quorate.language.state import State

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
        # The rewrite of a use of a dict has no explanation after it, and may be two statements.
        end = "$" if "with the dict" in item.message else ", with your own|, which is|; |$"
        text = re.match(f"write (.*?)(?:{end})", item.hint)[1]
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


def test_a_declared_map_that_starts_empty_gets_the_rewrites_of_a_dict(diagnose, load):
    source = "from typing import Annotated\n" + program("""
        Voter = Node(2)

        @dataclass
        class Box:
            votes: Annotated[dict[Voter, bool], Map(Voter, bool)] = field(default_factory=dict)

        class Poll(Model):
            box = Var(Box, init=Box())

            @action(voter=Voter)
            def vote(self, voter):
                require(voter not in self.box.votes)
                self.box.votes[voter] = True

            @action()
            def reset(self):
                require(len(self.box.votes) == 2)
                self.box.votes.clear()
    """)
    rewritten = apply_hints(source, diagnose(source))
    # Each voter has voted or not.
    assert check(load(rewritten), symmetry=False).states.distinct == 4
    forgotten = rewritten.replace("sum(len(v) for v in self.box.votes.values())", "len(self.box.votes)")
    assert apply_length_hint(forgotten, diagnose(forgotten)) == rewritten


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


# D is the dict, and E is another one. The key k is in the key type, and j may also be outside it, or None.
COMPILED_DICT_STATEMENTS = [
    "D[k] = v",
    "D[k] = E[k]",
    "OUT = int(j in D) + 2 * int(j not in E)",
    "OUT = int((k + 1 in D) == (k - 1 not in D))",
    "OUT = len(D)",
    "OUT = 1 if D else 2",
    "OUT = int(bool(D and k == 0))",
    "OUT = sum(1 for key in D)",
    "OUT = len([value for value in D.values() if value == v])",
    "OUT = sum(1 for key, value in D.items() if key != k and value == v)",
    "OUT = len(sorted(D.keys()))",
    "OUT = int(D.keys() == set(Key)) + int(D.keys() <= E.keys())",
    "OUT = self.size(D)",
    "OUT = int(D.get(j) == v)",
    "OUT = int(D.get(k + 1, v) == v)",
    "OUT = int(k in D and D[k] == v)",
    "if D[k]: OUT = 1",
    "D[k] = D.get(k, v)",
    "del D[k]",
    "D.pop(k)",
    "D.pop(j, None)",
    "D.setdefault(k, v)",
    "OUT = 1; old = D.setdefault(k, v); OUT = int(old == v)",
    "OUT = k; old = D.pop(OUT); OUT = int(old == v)",
    "D = {}",
    "for key in D: D[key] = v",
    "local = D; local[k] = v; OUT = len(local)",
]
DICT_STATEMENTS = [
    *COMPILED_DICT_STATEMENTS,
    "OUT = int(D[j] == v)",
    "del D[j], E[k]",
    "D[k] = D.pop(j)",
    "OUT = 1; D.pop(j, None)",
    "OUT = int(D.pop(j, v) == v)",
    "OUT = int(D.get(k, E[k]) == v)",
    "D.setdefault(k, E[k])",
    "D.update(E)",
    "D.update([(k, v)])",
    "D = E.copy()",
    "D = {**E, k: v}",
    "D = {key: value for key, value in D.items() if key != k}",
    "OUT = int(self.has(D, v))",
    "OUT = int(D == E) + int(D == {k: v})",
    "OUT = len(D.keys() & {j})",
    "local = D; D.clear(); OUT = len(local)",
]
DICT_VALUES = {
    "plain": ("Int(0, 1)", [0, 1], [*DICT_STATEMENTS, "D[k] *= v", "OUT = k; OUT = D.pop(OUT)"]),
    "an alias of an option": ("Option(Int(0, 0))", [None, 0], DICT_STATEMENTS),
    "sets": (
        "set[Int(0, 0)]",
        [set(), {0}],
        [
            "D.setdefault(k, set()).add(0)",
            "members = D.setdefault(k, set()); members.add(0)",
            "D[k].add(0)",
            "D.clear()",
            "D[k] |= v",
            "D.get(j, set()).add(0)",
            "for members in D.values(): members.add(0)",
        ],
    ),
}
DICT_PLACES = {
    "fields": ("box = Var(Box, init=Box())", "self.box.d", "self.box.e"),
    "variables": ("d = Var(dict[Key, Value], init={})\n    e = Var(dict[Key, Value], init={})", "self.d", "self.e"),
    "in a map": ("store = Map(Key, dict[Key, Value], init={})", "self.store[0]", "self.store[1]"),
}
ARGUMENTS = {"k": "Key", "j": "Option(Int(0, 2))", "v": "Value"}
STORE = """
Key = Int(0, 1)
Value = {value}

@dataclass
class Box:
    d: dict[Key, Value] = field(default_factory=dict)
    e: dict[Key, Value] = field(default_factory=dict)

class Store(Model):
    {declaration}
    out = Int(0, 3, init=0)

    def size(self, items):
        return len(items)

    def has(self, items, value):
        return any(items[key] == value for key in items)
"""


def store_source(declaration, value, statements):
    source = HEADER + STORE.format(declaration=declaration, value=value)
    for number, statement in enumerate(statements):
        used = [name for name in ARGUMENTS if re.search(rf"\b{name}\b", statement)]
        source += f"\n    @action({', '.join(f'{name}={ARGUMENTS[name]}' for name in used)})\n"
        source += f"    def step{number}(self, {', '.join(used)}):\n"
        source += f"        {statement}\n"
    return source + TRUE


def with_places(statement, d="self.d", e="self.e"):
    return re.sub(r"\b(OUT|D|E)\b", lambda name: {"OUT": "self.out", "D": d, "E": e}[name[0]], statement)


def python_outcome(statement, d, e, arguments):
    """Return the dicts and `out` after a statement has run on plain dicts, or None if it raises KeyError."""
    d, e, arguments = (
        {key: each if each is None or isinstance(each, int) else set(each) for key, each in items.items()}
        for items in (d, e, arguments)
    )
    state = SimpleNamespace(d=d, e=e, out=0, size=len, has=lambda items, value: value in items.values())
    try:
        exec(with_places(statement), {"self": state, "Key": range(2), **arguments})
    except KeyError:
        return None
    return state.d, state.e, state.out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("place", "kind"), [("fields", "plain"), ("in a map", "an alias of an option"), ("variables", "sets")]
)
def test_a_rewritten_dict_behaves_like_the_python_dict(diagnose, load, place, kind):
    """Hints once dropped a KeyError, wrote to a copy, and made `len` constant."""
    declaration, *paths = DICT_PLACES[place]
    value, values, statements = DICT_VALUES[kind]
    source = store_source(declaration, value, [with_places(statement, *paths) for statement in statements])
    model = load(apply_hints(source, diagnose(source)))()
    [note] = check(model).python_warnings
    interpreted = {statements[int(number)] for number in re.findall(r"step(\d+)", note.message)}
    assert interpreted & {*COMPILED_DICT_STATEMENTS, "D.clear()", "D.setdefault(k, set()).add(0)"} == set()

    def as_dicts(state):
        maps = (eval(path, {"self": state}) for path in paths)
        return [{key: entry[0] for key, entry in entries.items() if entry} for entries in maps]

    entries = [[], *([each] for each in values)]
    maps = [dict(enumerate(pair)) for pair in itertools.product(entries, repeat=2)]
    [start] = model.initial_states()
    for d, e in itertools.product(maps, repeat=2):
        stored = {"box": sys.modules[type(model).__module__].Box(d, e), "store": {0: d, 1: e}, "d": d, "e": e, "out": 0}
        state = State(start._types, tuple(kind.check(stored[name]) for name, kind in start._types.items()))
        for number, statement in enumerate(statements):
            if "E" in statement or e == maps[0]:
                steps = list(model.transitions(state, only=f"step{number}"))
                assert steps
                for step in steps:
                    outcome = step.state and (*as_dicts(step.state), step.state.out)
                    expected = python_outcome(statement, *as_dicts(state), step.arguments)
                    assert outcome == expected, (statement, d, e, step)


BY_HAND = [
    "D.popitem()",
    "D |= E",
    "D[k], OUT = v, 1",
    "OUT = int(D.setdefault(k, v) == v)",
    "D.setdefault(self.size(E), v)",
    "D.setdefault(k, self.size(E))",
    "D.pop(k, E[k])",
    "for key in D: del E[key], D[key]",
    "for value in D.values(): D[value] = v",
    "local = D if v else E",
    "local = D; local = E",
    "view = D.keys()",
    "print(D)",
    "self.box = Box(d={k: v})",
    "self.box = Box({k: v})",
    "try: del D[k]\n        except KeyError: pass",
]


@pytest.mark.parametrize("statement", BY_HAND)
def test_a_use_without_an_exact_rewrite_must_be_changed_by_hand(diagnose, statement):
    declaration, *paths = DICT_PLACES["fields"]
    statement = with_places(statement, *paths)
    hints = [error.hint for error in diagnose(store_source(declaration, "Int(0, 1)", [statement]))]
    assert any(hint.startswith("change this by hand, because") for hint in hints)


def test_a_field_of_the_same_name_in_another_class_is_not_rewritten(diagnose, load):
    source = program("""
        class Report(NamedTuple):
            votes: Int(0, 2)

        @dataclass
        class Replica:
            votes: dict[bool, bool] = field(default_factory=dict)

        class Count(Model):
            replica = Var(Replica, init=Replica())
            last = Var(Report, init=Report(0))

            @action(key=bool)
            def vote(self, key):
                self.replica.votes[key] = self.last.votes < 2
                self.last = Report(len(self.replica.votes))
    """)
    # No votes, one of two, or both. After that, each of the two values can turn False.
    assert check(load(apply_hints(source, diagnose(source)))).states.distinct == 3 + 4
    unknown = diagnose(source.replace("self.last.votes < 2", "[last.votes < 2 for last in [self.last]][0]"))
    assert "several classes" in unknown[1].hint


@pytest.mark.parametrize(
    ("declaration", "entries"),
    [
        ("Var(dict[bool, bool], init={True: False})", {False: (), True: (False,)}),
        ('Var(dict[Literal["a", "b"], bool], init={"b": True})', {"a": (), "b": (True,)}),
        ("Map(Bool(), dict[bool, bool], init={key: {} for key in (False, True)})", None),
    ],
)
def test_the_hint_for_a_dict_keeps_its_initial_value(diagnose, load, declaration, entries):
    source = program(f"class Store(Model):\n    d = {declaration}")
    [state] = load(apply_hints(source, diagnose(source)))().initial_states()
    assert state.d == (entries or {key: {False: (), True: ()} for key in (False, True)})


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
