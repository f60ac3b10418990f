"""Every set that a step can get picks its own order, wherever it was created and whatever reads it.

Regression: 2.0.0 listed the functions that read a set, and any other saw one order or was refused. The expected values
follow from the manual: each element of a set may come first.
"""

import sys
import textwrap
from pathlib import Path

import pytest

from quorate import LoadError, check
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODEL = """\
import collections, copy, dataclasses, enum, functools, itertools, math, operator, statistics, types, typing
import other
from quorate import *

def head(groups):
    # Library code reads the set.
    return next(itertools.chain.from_iterable(groups))

{constants}

class M(Model):
    Small = Int(1, 2)
    Ping = Message(n=Small)
    x = Int(0, 3, init=0)
    group = Set(Small, init={{1, 2}})
    bag = Bag(Small, 2, init=(1, 2))
    many = Set(Int(0, 9), init=set(range(10)))
    net = Network(Ping)
    {members}
    GROUPS = [{{1, 2}}]

    @action
    def step(self):
        while False:
            pass
{body}

    @invariant
    def ok(self):
        return self.x != 2
"""
ENTRY = "@dataclasses.dataclass\nclass Entry:\n    n: bool"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def load(body, constants="", members=""):
    Path("other.py").write_text("GROUPS = [{1, 2}]")
    Path("m.py").write_text(MODEL.format(constants=constants, members=members, body=textwrap.indent(body, " " * 8)))
    return find_model("m.py")


def outcomes(model):
    """Return the values of x after one step, which must not fail."""
    [start] = model.initial_states()
    steps = list(model._interpreter.transitions(start))
    assert [step.fault for step in steps if step.fault] == []
    return {step.state["x"] for step in steps}


@pytest.mark.parametrize(
    "value",
    [
        "next(itertools.compress([2, 1], selectors={0, 1}))",
        "int(statistics.fmean([2, 1], weights={0, 1}))",
        "bytes(source={1, 2})[0]",
        "next(iter(collections.ChainMap({1, 2})))",
    ],
)
def test_a_search_finds_the_order_that_a_library_function_hid(value):
    check(load(f"self.x = {value}")).assert_violates("ok")


@pytest.mark.parametrize(
    "value",
    [
        "head([self.group])",
        "head([self.bag])",
        "collections.UserList(self.bag)[0]",
        "int(str(self.bag)[1])",
        "([] + self.bag)[0]",
        "next(reversed(self.bag))",
        "self.bag.copy()[0]",
        "self.bag.pop()",
        "bytes(source=self.group | {1})[0]",
        "bytes(source=(message.n for message in self.net))[0]",
        "next(iter(collections.ChainMap(self.net))).n",
    ],
)
def test_a_collection_of_the_state_picks(value):
    sends = "self.net.send(self.Ping(n=1))\nself.net.send(self.Ping(n=2))"
    assert outcomes(load(f"{sends}\nself.x = {value}")()) == {1, 2}


@pytest.mark.parametrize("collection", ["self.group", "self.bag"])
def test_a_value_of_the_state_picks(collection):
    """Python cannot hash a mutable dataclass, so this step runs on values."""
    body = f"seen = {{self.entry}}\nself.x = head([{collection}])"
    model = load(body, ENTRY, "entry = Var(Entry, init=Entry(True))")()
    assert outcomes(model) == {1, 2}
    assert model._interpreter.runs_beyond_python


BOX = "@dataclasses.dataclass\nclass Box:\n    items: object = "


@pytest.mark.parametrize(
    ("constants", "body"),
    [
        ("", "d = collections.defaultdict(set)\nd[0].update([1, 2])\nself.x = list(d[0])[0]"),
        ("", "d = collections.defaultdict(set[int])\nd[0] |= {1, 2}\nself.x = head(d.values())"),
        ("", "self.x = list({1: 0}.keys() | {2: 0}.keys())[0]"),
        ("", "keys = {1: 0}.keys()\nkeys |= [2]\nself.x = head([keys])"),
        ("", "held = [{1: 0}.keys()]\nheld[0] ^= [2]\nself.x = head(held)"),
        ("", "self.x = head(map(operator.or_, [{1: 0}.keys()], [[2]]))"),
        ("", "self.x = head(map({1: 0}.keys().__or__, [[2]]))"),
        ("", "self.x = head([collections.UserDict({1: 0}).keys() | [2]])"),
        ("", "self.x = head(map(frozenset, [[1, 2]]))"),
        ("", "self.x = head(map(set.union, [{1}], [{2}]))"),
        ("", "self.x = head([{n for n in (1, 2)}.copy()])"),
        ("", "self.x = head(copy.deepcopy([{1, 2}]))"),
        ("", "self.x = head([{1, 2, 3} - {3}])"),
        ("class Quorum(frozenset):\n    pass", "self.x = head([Quorum([1, 2])])"),
        ("class Votes(set):\n    def some(self):\n        return head([self])", "self.x = Votes([1, 2]).some()"),
        (
            BOX + "dataclasses.field(default_factory=set)",
            "b = Box()\nb.items.update([1, 2])\nself.x = list(b.items)[0]",
        ),
        (BOX + "frozenset({1, 2})", "self.x = head(dataclasses.astuple(Box()))"),
        ("class Row(typing.NamedTuple):\n    items: object = frozenset({1, 2})", "self.x = head(Row())"),
    ],
)
def test_a_set_that_a_step_creates_picks(constants, body):
    assert outcomes(load(body, constants)()) == {1, 2}


@pytest.mark.parametrize(
    ("constants", "value"),
    [
        ("S = {1, 2}", "list(S)[0]"),
        ("S = [{1, 2}]", "list(dict(S))[0]"),
        ("S = {frozenset({1, 2})}", "head(S)"),
        ("S = {frozenset({1, 2}): 0}", "head(S)"),
        ("S = frozendict(a={1, 2})", "head(S.values())"),
        ("S = types.MappingProxyType({0: {1, 2}})", "head(S.values())"),
        ("S = collections.deque([{1, 2}])", "head(S)"),
        ("S = [{1, 2}]\nS.append(S)", "head(S[1])"),
        ("S = functools.partial(head, [{1, 2}])", "S()"),
        ("S = {0: {1, 2}}.values", "head(S())"),
        ("", "head(other.GROUPS)"),
        ("", "head(self.GROUPS)"),
        ("", "head(M.GROUPS)"),
        ("class Config:\n    GROUPS = [{1, 2}]", "head(Config.GROUPS)"),
        ("class Config:\n    GROUPS = [{1, 2}]\nS = Config()", "head(S.GROUPS)"),
        ("class Config:\n    def some(self):\n        return head([{1, 2}])\nS = Config()", "S.some()"),
        ("class Config:\n    __slots__ = ['groups']\nS = Config()\nS.groups = [{1, 2}]", "head(S.groups)"),
        (BOX + "None\nS = Box({1, 2})", "head(dataclasses.astuple(S))"),
        ("class Quorum(frozenset):\n    pass\nS = [Quorum([1, 2])]", "head(S)"),
        ("class Role(enum.Enum):\n    A = (frozenset({1, 2}),)", "head(next(iter(Role)).value)"),
        ("def some(groups=[{1, 2}]):\n    return head(groups)", "some()"),
        ("def some(*, groups=[{1, 2}]):\n    return head(groups)", "some()"),
        ("def make(groups):\n    return lambda: head(groups)\nsome = make([{1, 2}])", "some()"),
        ("head.groups = [{1, 2}]", "head(head.groups)"),
    ],
)
def test_a_set_in_a_constant_picks(constants, value):
    assert outcomes(load(f"self.x = {value}", constants)()) == {1, 2}


def test_a_set_with_a_placeholder_picks():
    model = load(
        "self.x = head(S).index + 1",
        "Server = Node(2, symmetric=False)\nS = [{Server[0], Server[1]}]",
        "Server = Server",
    )
    assert outcomes(model()) == {1, 2}


def test_a_constant_keeps_one_order_and_its_identity():
    body = "self.x = 1 + (list(S) != list(HELD[0]) or S is not HELD[0] or HELD[1] is not MARK)"
    assert outcomes(load(body, "S = {1, 2}\nMARK = object()\nHELD = [S, MARK]")()) == {1}


def test_an_element_that_a_loop_has_skipped_stays_before_the_others():
    body = "seen = []\nfor n in self.group:\n    if n == 1 or 1 in seen:\n        seen.append(n)\n"
    # If 1 comes first, the loop sees both elements. If 2 comes first, it sees only 1.
    assert outcomes(load(body + "self.x = len(seen) + next(iter(self.group))")()) == {3}


def test_a_script_keeps_its_constants_and_can_change_them():
    model = load("self.x = head(S)", "S = [{1}]")
    check(model).assert_holds()
    [group] = sys.modules[model.__module__].S
    assert type(group) is set
    group.add(2)
    check(model).assert_violates("ok")


def test_a_script_can_change_a_set_that_the_constants_of_two_models_share():
    load("self.x = len(A[0])", "S = {1}\nA = [S]\nB = [S]")
    subclass = "class Second(M):\n    def step(self):\n        while False:\n            pass\n"
    Path("second.py").write_text(f"from m import B, M, S\n\n{subclass}        self.x = max(map(len, B))\n")
    second = find_model("second.py:Second")
    first = second.__base__
    for model in (first, second):
        check(model).assert_holds()
    sys.modules[second.__module__].S.add(2)
    for model in (first, second):
        check(model).assert_violates("ok")


def test_a_loop_variable_that_an_outer_loop_also_binds_keeps_its_last_value():
    inner = "    for n in {1, 2}:\n        if n == 1:\n            self.x = 1\n"
    check(load(f"for n in [1]:\n{inner}    self.x = n\nwhile False:\n    pass", "")).assert_violates("ok")


def test_a_class_pattern_with_a_name_is_no_default_case():
    cases = "    case Kind.NONE:\n        self.x = 2\n    case int() as number:\n        self.x = number"
    kind = "class Kind(enum.Enum):\n    NONE = 0"
    check(load(f"match [Kind.NONE, 1][len(self.group) - 1]:\n{cases}", kind)).assert_holds()


def test_a_script_can_rename_the_key_of_a_constant_set():
    model = load('self.x = 1 + len(S.get("new", ()))', 'S = {"old": {1}}')
    check(model).assert_holds()
    table = sys.modules[model.__module__].S
    table["new"] = table.pop("old")
    check(model).assert_violates("ok")


@pytest.mark.parametrize(
    ("constants", "name"), [("S = {1}", "S"), ("class Config:\n    S = {1}", "Config.S"), ("S = [{1}]", "S[0]")]
)
def test_a_step_cannot_change_a_constant_set(constants, name):
    with pytest.raises(LoadError, match="not part of the state"):
        check(load(f"seen = {name}\nseen.add(3)\nself.x = 1", constants))


@pytest.mark.parametrize(
    ("constants", "value"),
    [
        ("S = {0: {1, 2}}.values()", "head(S)"),
        ("class Same(list):\n    def __deepcopy__(self, memo):\n        return self\nS = Same([{1, 2}])", "head(S)"),
        ("class Table(collections.defaultdict):\n    pass", "len(Table(set)[0])"),
    ],
)
def test_a_set_that_cannot_pick_is_refused(constants, value):
    result = check(load(f"self.x = {value}", constants))
    assert result.exit_code == Exit.MODEL_FAULT
    assert "cannot try each order" in str(result)


@pytest.mark.parametrize(
    "use",
    [
        "sum(many), math.prod(many), math.fsum(many), sorted(many), max(many), all(many), set(many), frozenset(many)",
        "many.isdisjoint(many), many.issubset(many), many.intersection(many), many ^ many, many <= many",
        "copy.copy(many), copy.deepcopy([many])",
        "table.keys() & many, many & table.keys(), many <= table.keys(), table.keys() >= many, many == table.keys()",
        "many in [many], 11 in many",
        "0\nself.many = many\nself.many |= many\nself.many.update(many)",
    ],
)
@pytest.mark.parametrize("many", ["self.many", "set(range(10))"])
def test_code_that_ignores_the_order_does_not_pick(many, use):
    """Ten elements have more orders than a step may try."""
    assert outcomes(load(f"many = {many}\ntable = dict.fromkeys(range(10))\nseen = {use}\nself.x = 1")()) == {1}


def test_a_step_on_values_does_not_pick_needlessly():
    body = """\
seen = {self.entry}
self.many = (self.many | set(range(10))) & self.many.copy()
self.many.update(self.many)
self.x = int(self.many <= self.many and self.many >= set(range(10)) and self.many == set(range(10)))"""
    model = load(body, ENTRY, "entry = Var(Entry, init=Entry(True))")()
    assert outcomes(model) == {1}
    assert model._interpreter.runs_beyond_python


def test_a_set_has_the_class_and_the_text_of_pythons():
    tests = [
        "type({1}) is set and type(frozenset()) is frozenset and type(Quorum([1])) is Quorum",
        "type(frozenset() | {1}) is frozenset and type({1} | frozenset()) is set and isinstance(Quorum(), Quorum)",
        'str([set(), {1}, frozenset({1}), Quorum([1])]) == "[set(), {1}, frozenset({1}), Quorum({1})]"',
    ]
    assert outcomes(load(f"self.x = int({' and '.join(tests)})", "class Quorum(frozenset):\n    pass")()) == {1}


OFFER = "@dataclasses.dataclass(order=True, frozen=True)\nclass Offer:\n    n: int = dataclasses.field(compare=False)"


@pytest.mark.parametrize(
    "value",
    [
        "max(Offer(n) for n in self.group).n",
        "sorted([(0, Offer(n)) for n in self.group])[0][1].n",
        "{Offer(n) for n in self.group}.pop().n",
        "min(frozenset(Offer(n) for n in self.group)).n",
    ],
)
def test_equal_items_that_differ_are_a_pick(value):
    assert outcomes(load(f"self.x = {value}", OFFER)()) == {1, 2}


@pytest.mark.parametrize(
    "body",
    [
        "self.x = len({Offer(1) for _ in self.many}) * max(Offer(1) for _ in self.many).n",
        "many = set(self.many)\nmany -= dict.fromkeys(range(9)).keys()\nself.x = len(many)",
        "keys = {1: 0}.keys()\nkeys &= set(self.many)\nself.x = len(keys)",
        "self.x = int(dict.fromkeys(range(10, 30)).keys().isdisjoint(self.many))",
    ],
)
def test_identical_items_and_views_do_not_pick(body):
    assert outcomes(load(body, OFFER)()) == {1}


TALLY = "@dataclasses.dataclass\nclass Tally:\n    votes: set = dataclasses.field(default_factory=set, init=False)\n"


@pytest.mark.parametrize(
    ("constants", "body"),
    [
        (f"{TALLY}    def __post_init__(self):\n        self.votes.update([1, 2])", "self.x = head([Tally().votes])"),
        (TALLY, "votes = dataclasses.replace(Tally()).votes\nvotes.update([1, 2])\nself.x = head([votes])"),
        ("D = collections.defaultdict(set)", "d = D.copy()\nd[0].update([1, 2])\nself.x = head(d.values())"),
        (
            "class C:\n    @functools.cached_property\n    def group(self):\n        return {1, 2}",
            "self.x = head([C().group])",
        ),
    ],
)
def test_a_set_from_a_factory_picks(constants, body):
    assert outcomes(load(body, constants)()) == {1, 2}
