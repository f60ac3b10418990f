"""The standard library's containers and functions hide nothing from the checks of code that runs in CPython.

Regression: 1.6.0 exited with 0 for most of these models, although plain Python can violate their invariant.
"""

import textwrap
from pathlib import Path

import pytest
from git_projects import commit_project, edit_model

from quorate import LoadError, check
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODEL = """\
import bisect, collections, copy, dataclasses, functools, heapq, itertools, math, operator, random, re, string
from collections import deque
from functools import Placeholder, partial
from types import MappingProxyType
from typing import Literal, NewType, get_args
from quorate import *

def first(items):
    return next(iter(items))

{constants}

class M(Model):
    Mark = Record(on=Bool())
    x = Int(0, 3, init=0)
    mark = Var(Mark, init=Mark(on=False))
    by_key = Map(Bool(), Set(Bool()), init=set())

    LIMIT = 2

    def helper(self):
        self.x = next(iter({{1, 2}}))

    @action
    def step(self):
{body}

    @invariant
    def ok(self):
        return {invariant}
"""
HOLDERS = {
    "frozendict(item={})": 'T["item"]',
    "MappingProxyType(dict(item={}))": 'T["item"]',
    "deque([{}])": "T[0]",
    "partial(max, {})": "T.args[0]",
    't"{{{}}}"': "T.values[0]",
}
"""Code that puts an object into the constant `T`, and code that reads it."""


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_model(body, constants="", invariant="self.x != 2"):
    source = MODEL.format(constants=constants, body=textwrap.indent(body, " " * 8), invariant=invariant)
    Path("m.py").write_text(source)


def load(*parts):
    write_model(*parts)
    return find_model("m.py")()


def outcomes(model):
    """Return the values of x after one step, which must not fail."""
    [start] = model.initial_states()
    steps = list(model._interpreter.transitions(start))
    assert [step.fault for step in steps if step.fault] == []
    return {step.state["x"] for step in steps}


@pytest.mark.parametrize("holder", HOLDERS)
def test_a_step_cannot_change_a_list_in_a_constant(holder):
    body = f"seen = {HOLDERS[holder]}\nseen.append(1)\nself.x = 2 if len(seen) == 50 else 1"
    with pytest.raises(LoadError, match="changes T"):
        check(load(body, "T = " + holder.format("[]")))


@pytest.mark.parametrize("holder", HOLDERS)
def test_a_function_in_a_constant_tries_every_order(holder):
    model = load(f"self.x = {HOLDERS[holder]}({{1, 2}})", "T = " + holder.format("first"))
    check(model).assert_violates("ok")


@pytest.mark.parametrize("holder", HOLDERS)
def test_an_iterator_in_a_constant_is_refused(holder):
    body = f"self.x = 2 if next({HOLDERS[holder]}) == 50 else 1"
    with pytest.raises(LoadError) as raised:
        check(load(body, "T = " + holder.format("itertools.count()")))
    assert "Q211" in [diagnostic.code for diagnostic in raised.value.diagnostics]


@pytest.mark.parametrize("mapping", ["frozendict", "MappingProxyType"])
def test_a_stored_mapping_cannot_hide_a_shared_set(mapping):
    body = f"""\
if self.x == 0:
    self.by_key = {mapping}(dict.fromkeys((False, True), set()))
    self.x = 1
elif self.x == 1:
    self.by_key[False].add(True)
    self.x = 2 if self.by_key[True] else 3"""
    with pytest.raises(LoadError, match="shares an object"):
        check(load(body))


@pytest.mark.parametrize(
    "body",
    [
        "self.x = first(frozendict({(1, 0), (2, 0)}))",
        "keys = {}\nkeys |= {(1, 0), (2, 0)}\nself.x = first(keys)",
        "self.x = math.sumprod({1, 2}, [1, 0])",
        "self.x = bytes({1, 2})[0]",
        "self.x = 1 + operator.indexOf({1, 2}, 1)",
        "self.x = first(operator.ior({}, {(1, 0), (2, 0)}))",
        "groups = [frozenset({1, 4}), frozenset({2, 3})]\ngroups.sort(key=tuple)\nself.x = min(groups[0])",
        "self.x = 2 - bisect.bisect([frozenset({1, 3})], (2,), key=tuple)",
        "counts = collections.Counter()\ncounts.subtract({1, 2})\nself.x = first(counts)",
        "queue = deque()\nqueue += {1, 2}\nself.x = queue[0]",
        "pair = a, b = {1, 2}\nself.x = a",
        "items = [0]\npair = items[:] = {1, 2}\nself.x = items[0]",
        "self.x = first(dict([{1, 2}]))",
        "self.x = first(collections.defaultdict(int, [{1, 2}]))",
        "keys = {}\nkeys.update([{1, 2}])\nself.x = first(keys)",
        "keys = {}\nkeys |= [{1, 2}]\nself.x = first(keys)",
        "tables = [{}]\ntables[0] |= {(1, 0), (2, 0)}\nself.x = first(tables[0])",
        "tables = [{}, {}]\nkeys = [1, 0]\ntables[keys.pop()] |= [{1, 2}]\nself.x = first(tables[0]) * len(keys)",
        "chain = collections.ChainMap()\nchain |= {(1, 0), (2, 0)}\nself.x = first(chain)",
        "view = collections.UserDict()\nview.data |= {(1, 0), (2, 0)}\nself.x = first(view)",
        "self.x = collections.defaultdict({1, 2}.pop)[0]",
        "self.x = list[int]({1, 2})[0]",
        'self.x = collections.namedtuple("Pair", "a b")._make({1, 2}).a',
        "heap = []\nheapq.heappush_max(heap, frozenset({1, 3}))\nself.x = 2 if isinstance(heap[0], frozenset) else 1",
    ],
)
def test_a_library_function_sees_a_set_as_python_does(body):
    check(load(body)).assert_violates("ok")


GROUP = "self.by_key[True].update({False, True})\ngroup = self.by_key[True]\n"
CLASSES = """\
class Stack(list):
    pass

class Quorum(frozenset):
    pass

@dataclasses.dataclass
class Box:
    content: object
    LIMIT = 2

    @property
    def some(self):
        return first(self.content)

Pair = collections.namedtuple("Pair", "low high")"""


@pytest.mark.parametrize("group", [GROUP, "group = {False, True}\n"], ids=["state", "local"])
@pytest.mark.parametrize(
    "use",
    [
        "str(group)",
        "repr([Box(group)])",
        "str({0: group}.values())",
        'f"{group}"',
        '"%s" % (group,)',
        '"{}".format(group)',
        'string.Template("$group").substitute(group=group)',
        "sorted([group, set()], key=str)",
        "group.__iter__()",
        "[group].__repr__()",
        "operator.call(set(group).pop)",
        "str(ValueError(group))",
        "{}.__ior__({(0, 1), (1, 0)})",
        "operator.call(list, group)",
        '0\ntry:\n    raise ValueError(f"{group}")\nexcept ValueError as error:\n    seen = str(error)',
        "collections.UserList(group)",
        "collections.UserList() + group",
        'group + collections.UserString("")',
        "operator.add(collections.UserList(), group)",
        "collections.UserList().__add__(group)",
        "sum([group], collections.UserList())",
        "list(itertools.accumulate([collections.UserList(), group]))",
        'operator.iadd(collections.UserString(""), group)',
        'collections.UserString("") + [group]',
        "set(group)\nseen += collections.UserList()",
        "[set(group)]\nseen[0] += collections.UserList()",
        "Stack(group)",
        "int.from_bytes(group)",
        "[].__iadd__(group)",
        "set.__iter__(group)",
        "set.__repr__(group)",
        "sum({(item,) for item in group}, start=())",
        "Quorum(group)",
    ],
)
def test_any_other_reader_of_a_set_gets_every_order(group, use):
    """Each of the two orders must lead to a state of its own."""
    text = "str(list(seen) if isinstance(seen, collections.abc.Iterator) else seen)"
    is_descending = '0 <= text.find("True") < text.find("False") or text in ("True", "256", "{1: 0, 0: 1}")'
    model = load(f"{group}seen = {use}\ntext = {text}\nself.x = 2 if {is_descending} else 1", CLASSES)
    assert outcomes(model) == {1, 2}


@pytest.mark.parametrize(
    "use",
    [
        "str(sorted(group))",
        'f"{ {True} }"',
        "copy.deepcopy([group])",
        "dataclasses.replace(Box(0), content=group)",
        "Pair(group, group)._replace(low=group)",
        "functools.reduce(operator.ior, [group], set())",
        "{}.setdefault(0, group)",
        "[group].index(group)",
        "group.__contains__(True)",
        "sorted([Pair(1, group)], key=operator.itemgetter(0))",
        "bisect.bisect([group], group)",
        "collections.defaultdict(set, {0: group})[1]",
        "collections.ChainMap({0: group})",
        "Pair._make([group, group])",
        "frozenset[bool](group)",
        "Quorum(group)",
        "math.prod(group)",
        "collections.UserList() + [group]",
        "list(itertools.accumulate([(group,), (group,)]))",
        'NewType("Votes", set)(group)',
        'object.__setattr__(Box(0), "content", group)',
        "functools.reduce(frozenset.union, [frozenset(group), group])",
        *(
            f"{kind.__name__}(group).{name}(group)"
            for kind in (set, frozenset)
            for name in dir(kind)
            if name.startswith("is") or name in ("difference", "intersection", "symmetric_difference", "union")
        ),
        "[]\nseen.append(seen)\nseen = repr(seen)",
        '0\ntry:\n    raise ValueError("no quorum", group)\nexcept ValueError:\n    pass',
        '0\ntry:\n    raise ValueError(f"{sorted(group)}")\nexcept ValueError as error:\n    seen = str(error)',
        '"{0:.2f} {{0.x}}".format(len(group))',
    ],
)
def test_a_function_that_ignores_the_order_gets_a_set(use):
    check(load(f"{GROUP}seen = {use}\nself.x = 1\nwhile False:\n    pass", CLASSES)).assert_holds()


@pytest.mark.parametrize(
    ("constants", "body"),
    [
        ("class Log(collections.UserList):\n    pass", "log = Log()\nlog += {1, 2}\nself.x = log[0]"),
        (
            "class Tally(dict):\n    def __ior__(self, voters):\n        return len(voters)",
            "tallies = [Tally()]\ntallies[0] |= {1, 2}\nself.x = tallies[0]",
        ),
        (
            "",
            'group = {1, 2}\ntry:\n    raise KeyError(f"{group.pop()}")\nexcept KeyError:\n    self.x = 3 - min(group)',
        ),
        ("def T():\n    pass\nT.pick = first", "self.x = T.pick({1, 2})"),
    ],
)
def test_code_of_the_users_gets_every_order(constants, body):
    check(load(body, constants)).assert_violates("ok")


@pytest.mark.parametrize(
    ("use", "error"),
    [
        ("empty.pop()", "KeyError"),
        ("list(map(set.pop, [empty]))", "KeyError"),
        ("empty.remove(1)", "KeyError"),
        ("next(iter(empty))", "StopIteration"),
        ("max(empty, key=abs)", "ValueError"),
        ("[only] = empty", "ValueError"),
    ],
)
def test_an_empty_set_raises_the_error_that_python_raises(use, error):
    check(load(f"empty = {{1}} - {{1}}\ntry:\n    {use}\nexcept {error}:\n    self.x = 1", "")).assert_holds()


@pytest.mark.parametrize("size", [1, 2])
def test_a_map_of_the_state_takes_a_set_of_pairs_in_every_order(size):
    body = """\
def merge(table, pairs):
    table |= pairs
merge(self.by_key, {(True, frozenset({True})), (True, frozenset({False, True}))})"""
    check(load(body, "", f"len(self.by_key[True]) != {size}")).assert_violates("ok")


def test_a_step_cannot_change_an_attribute_of_a_function():
    body = "seen = first.seen\nseen.append(1)\nself.x = 2 if len(seen) == 50 else 1"
    with pytest.raises(LoadError, match="changes first"):
        check(load(body, "first.seen = []"))


@pytest.mark.parametrize("call", ["T({1, 2})", "int(str(T({1, 2})))"])
def test_a_function_that_dispatches_by_type_is_refused(call):
    with pytest.raises(LoadError):
        check(load(f"self.x = {call}", "T = functools.singledispatch(first)"))


def test_the_message_of_an_assertion_can_show_a_set():
    result = check(load(GROUP + 'while False:\n    pass\nassert not group, f"holds {group} or " + str(group)'))
    assert "holds {False, True} or {False, True}" in str(result)


@pytest.mark.parametrize("key", ["functools.cmp_to_key(compare)", "KEY"])
def test_a_comparison_function_can_be_a_key(key):
    constants = "def compare(a, b):\n    return a % 2 - b % 2\nKEY = functools.cmp_to_key(compare)"
    check(load(f"self.x = max([1, 2], key={key})", constants)).assert_holds()
    check(load(f"self.x = min({{0, 1, 2}}, key={key})", constants)).assert_violates("ok")
    check(load(f"self.x = sorted({{0, 1, 2}}, key={key})[0]", constants)).assert_violates("ok")


@pytest.mark.parametrize("pair", ['sentinel("A"), sentinel("B")', "min, max", "int, str"])
@pytest.mark.parametrize("name", ["A", "B"])
def test_a_step_picks_from_a_set_of_named_objects(pair, name):
    check(load(f"self.x = 1 + (first({{A, B}}) is {name})", f"A, B = {pair}")).assert_violates("ok")


@pytest.mark.parametrize(
    "use",
    [
        'getattr(self, "he" + "lper")()',
        'self.__getattribute__("helper")()',
        'object.__getattribute__(self, "helper")()',
        'getattr(self, "LIMIT")',
        'getattr(M, "LIMIT")',
        'getattr(Box({1, 2}), "some")',
        'getattr(Box, "LIMIT")',
        'hasattr(Box({1, 2}), "some")',
        'operator.attrgetter("content.some")(Box(Box({1, 2})))',
        'max([Box({1, 2})], key=operator.attrgetter("some"))',
        'operator.methodcaller("pop")({1, 2})',
        '"{0.by_key}".format(self)',
        '"{0:{1.LIMIT}}".format(0, self)',
        '"{model.LIMIT}".format_map(dict(model=self))',
        'str.format("{0.by_key}", self)',
        'string.Formatter().format("{0.by_key}", self)',
    ],
)
def test_a_string_cannot_name_a_helper_or_a_constant(use):
    """A helper that only a string named saw one order of a set, could use `random`, and could be edited unnoticed."""
    result = check(load(f"seen = {use}\nself.x = 1", CLASSES))
    assert result.exit_code == Exit.MODEL_FAULT
    assert "Quorate cannot follow" in str(result)


@pytest.mark.parametrize(
    "body",
    [
        'setattr(self, "x", min(getattr(self, "x") + 1, 2))',
        'self.x = 1 + hasattr(self.mark, "on") + hasattr(self.mark, "off")',
        'self.x = getattr(self.mark, "off", 2)',
        'self.x = max([Box(1), Box(2)], key=operator.attrgetter("content")).content',
        'self.x = operator.attrgetter("mark.on", "x")(self)[0] + 2',
    ],
)
def test_a_string_can_name_state(body):
    check(load(body, CLASSES)).assert_violates("ok")


@pytest.mark.parametrize(("base", "test"), [("frozenset", "in"), ("tuple", "in"), ("int", "<")])
def test_a_constant_keeps_the_operators_of_its_subclass(base, test):
    constants = f"class Anything({base}):\n    __contains__ = __gt__ = lambda self, other: True\nT = Anything()"
    check(load(f"self.x = 2 if self.x {test} T else 1", constants)).assert_violates("ok")


def test_a_partial_function_can_have_a_placeholder():
    check(load("self.x = square(self.x) + 1", "square = partial(pow, Placeholder, 2)")).assert_violates("ok")


def test_copy_replaces_a_field_of_a_record():
    check(load("self.mark = copy.replace(self.mark, on=True)\nself.x = 1 + self.mark.on")).assert_violates("ok")


def test_a_quantifier_that_unpacks_is_explained_as_a_whole():
    result = check(load("self.x = 2", "", "all(*[self.x != k] for k in range(1, 3))"))
    assert "all(*[x != k] for k in range(1, 3))  is false" in str(result)


@pytest.mark.parametrize(
    ("constant", "values"),
    [
        ("T = deque([3])", "T"),
        ("T = Literal[3]", "get_args(T)"),
        ("type T = Literal[3]", "get_args(T.__value__)"),
        ('T = t"{3}"', "(part.value for part in T)"),
        ("T = {0: 3}.get", "[T(0)]"),
        ("T = {3}.__contains__", "filter(T, range(10))"),
        ("class A(frozenset):\n    def values(self):\n        return [3]\nT = A()", "T.values()"),
        ("class A(dict):\n    def __missing__(self, key):\n        return 3\nT = A()", "[T[0]]"),
        (
            '@dataclasses.dataclass(frozen=True)\nclass A:\n    text: str\nT = A("3")',
            "(k for k in range(10) if A(str(k)) == T)",
        ),
        ("def T():\n    pass\nT.size = 3", "[int(str(T.size))]"),
        ("def T():\n    pass\nT.size = 3", '[getattr(T, "size")]'),
        ("T = partial(max, 1)\nT.size = 3", "[int(str(T.size))]"),
        ('def T():\n    "3"', "[int(T.__doc__)]"),
        ("def base():\n    return 3\nT = functools.wraps(base)(lambda: 0)", "[int(str(T.__wrapped__()))]"),
        ("T = (3).__eq__", "filter(T, range(10))"),
        ("T = functools.cmp_to_key(lambda a, b: (a == 3) - (b == 3))", "[max(range(10), key=T)]"),
        ('T = string.Template("3")', "[int(T.substitute())]"),
        (f'T = re.compile("{"(?:)" * 60}3")', "(k for k in range(10) if T.match(str(k)))"),
    ],
)
def test_an_edited_constant_of_a_property_is_not_verified(quorate, constant, values):
    write_model("self.x = min(self.x + 1, 2)", constant, f"all(self.x != k for k in {values})")
    Path("quorate.toml").write_text('[[check]]\nmodel = "m.py"\n')
    assert quorate("test", "--update", "--workers", "1").code == Exit.HOLDS
    commit_project()
    assert quorate("test", "--workers", "1").code == Exit.HOLDS
    edit_model(constant, constant.replace("3", "9"))
    assert quorate("test", "--workers", "1").code == Exit.INCONCLUSIVE


COUNTED = """\
class Counted:
    reads = 0

    def __getitem__(self, key):
        self.reads += 1
        return {}

    def __setitem__(self, key, value):
        pass
"""


@pytest.mark.parametrize(("old", "update"), [("0", "+= self.x"), ("{}", "|= {self.x: 0}")])
def test_an_augmented_assignment_reads_its_target_once(old, update):
    body = f"counted = Counted()\ncounted[0] {update}\nself.x = counted.reads"
    write_model(body, COUNTED.format(old), "self.x != 1")
    assert check(find_model("m.py")()).exit_code == Exit.SAFETY


@pytest.mark.parametrize("update", ["batch += self.log", "held[0] += self.log", "operator.iadd(batch, self.log)"])
def test_a_list_is_extended_in_place_by_a_sequence_of_the_state(update):
    body = f"batch = []\nheld = {{0: batch}}\nalias = batch\n{update}\nself.x = len(alias) * len(held)"
    write_model(body, "", "self.x != 2")
    edit_model("    LIMIT = 2", "    log = Seq(Bool(), 2, init=(True, False))")
    assert check(find_model("m.py")()).exit_code == Exit.SAFETY
