"""Idioms that Python programmers try first either work or produce one diagnostic with a location and a hint."""

import re

import pytest
from lint_file import refusals

import quorate
from quorate import Bool, Int, Param, Seq
from quorate.data.errors import DeclarationError, Diagnostic
from quorate.language.loading.finder import find_model

TOP = """\
import enum
from dataclasses import dataclass
from typing import Literal, Optional

from quorate import Int, Map, Message, Model, Network, Node, Option, Record, Seq, Set, Var, action, invariant, receive
from quorate import require, Bool


class Job(enum.Enum):
    WAITING = 1
    TAKEN = 2


@dataclass
class Task:
    owner: int


"""
MODEL = """\
class Queue(Model):
    Worker = Node(2)
    n = Int(0, 3, init=0)
    {declaration}

    {decorator}
    def step({parameters}):
        require(self.n < 3)
        self.n += 1

    @invariant
    def small(self):
        return self.n <= 3
"""


@pytest.fixture
def errors(tmp_path):
    """Return a function that lints a model's source and returns the errors."""

    def found(text: str) -> list[Diagnostic]:
        path = tmp_path / "first.py"
        path.write_text(TOP + text)
        return refusals(str(path))

    return found


def model(declaration="", decorator="@action", parameters="self"):
    return MODEL.format(declaration=declaration, decorator=decorator, parameters=parameters)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "kind",
    [
        "Worker | None",
        "None | Worker",
        "Job | None",
        "bool | None",
        "Int(0, 1) | None",
        "Optional[Worker]",
        "Optional[Job]",
    ],
)
def test_optional_type_hint_syntax_is_equivalent_to_option(tmp_path, kind):
    """Each spelling is used in a variable, a record field, a map and an action argument."""
    types = []
    for number, text in enumerate([kind, f"Option({kind.replace(' | None', '').replace('None | ', '')})"]):
        if "Optional[" in text:
            text = re.sub(r".*Optional\[(\w+)\].*", r"Option(\1)", text) if number else text
        path = tmp_path / f"optional{number}.py"
        declaration = f"x = Var({text}, init=None); m = Map(Worker, {text}, init=None); R = Record(f={text})"
        path.write_text(TOP + model(declaration, f"@action(a={text})", "self, a"))
        types.append({name: one.describe() for name, one in find_model(str(path))()._meta.types.items()})
    assert types[0] == types[1]
    assert types[0]["x"].startswith("Option(")


def test_bare_decorator_and_annotated_variable_are_accepted(tmp_path):
    path = tmp_path / "plain.py"
    path.write_text(TOP + model().replace("n = Int", "n: int = Int"))
    assert quorate.check(find_model(str(path))(), audit=True).states.distinct == 4


DECLARATIONS = {
    "x = Var(Worker | Job, init=None)": ("Q003", "Worker | Job", "T | None"),
    "x = Int(0, 3, 0)": ("Q015", "Int(0, 3, 0)", "Int(lo, hi, init="),
    "x = Int(0, 3, default=0)": ("Q015", "Int(0, 3, default=0)", "write init= instead of default="),
    "x = Bool(False)": ("Q015", "Bool(False)", "Bool(init="),
    "x = Var(list[int], init=[])": ("Q003", "Var(list[int], init=[])", "Seq(Int(0, 4), max_len=4)"),
    "x = Var(Literal['a', 1], init='a')": ("Q003", "Var(Literal['a', 1], init='a')", "Enum"),
    "x = Var(Task, init=None)": ("Q004", "owner: int", "owner: Annotated[int, Int(0, 4)]"),
    "x = Var(str, init='')": ("Q005", "Var(str, init='')", "Literal["),
    "x = Var(int, init=0)": ("Q004", "Var(int, init=0)", "Int(0, 4)"),
    "x = Job(init=Job.WAITING)": ("Q003", "Job(init=Job.WAITING)", "Var(E, init="),
    "x = Map[Worker, bool]": ("Q003", "Map[Worker, bool]", "Map(K, V"),
    "x = Map(Worker, bool, init={w: not w for w in Worker})": ("Q003", "Worker", "init=False"),
    "x = Map(Worker, bool, init={})": ("Q006", "{}", "init=False"),
    "x = Node(['a', 'b'])": ("Q015", "Node(['a', 'b'])", "Node(3)"),
    "x = Mapp(Worker, bool, init=False)": ("Q002", "Mapp", "did you mean Map?"),
    "x = Bag(bool, 3, init=())": ("Q002", "Bag", "from quorate import Bag"),
    "class Kind(Enum): A = 1": ("Q002", "Enum", "from enum import Enum"),
    "def __init__(self): self.x = 0": ("Q007", "__init__", "= Int("),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("declaration", DECLARATIONS)
def test_invalid_declaration_gets_a_hint_with_quorate_syntax(errors, declaration):
    check_one(errors(model(declaration)), *DECLARATIONS[declaration])


@pytest.mark.parametrize(
    ("declare", "cure"),
    [
        (lambda: Int(0, 3, 0), "Int(lo, hi, init="),
        (lambda: Bool(False), "Bool(init="),
        (lambda: Seq(Bool()), "Seq(Bool(), max_len=4)"),
        (lambda: Param(3, least=1), "minimum="),
    ],
)
def test_declaration_error_carries_its_hint_as_an_exception_note(declare, cure):
    """A notebook shows the raw exception, which is never converted to a diagnostic."""
    with pytest.raises(DeclarationError) as caught:
        declare()
    assert cure in caught.value.__notes__[0]


def check_one(found, code, place, cure):
    """Assert that there is exactly one diagnostic, with the given code, span text and hint substring."""
    assert [one.code for one in found] == [code], [one.render() for one in found]
    [diagnostic] = found
    assert diagnostic.span.text() == place
    assert cure in diagnostic.hint


STEPS = {
    ("@action(Worker)", "self, w"): ("Q011", "action(Worker)", "@action(w=Worker)"),
    ("@action", "self, w"): ("Q601", "w", "@action(w=Worker)"),
    ("@action", "self, who: Worker"): ("Q601", "who: Worker", "@action(who=Worker)"),
    ("@action", "self, by=1"): ("Q601", "by", "@action(by="),
    ("@action(w='Worker')", "self, w"): ("Q005", "action(w='Worker')", "write Worker"),
    ("@action(w=self.Worker)", "self, w"): ("Q002", "self", "w=Worker"),
    ("@receive()", "self, m"): ("Q010", "receive()", "@receive(Vote)"),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("decorator", "parameters"), STEPS)
def test_invalid_decorator_or_parameter_gets_a_hint(errors, decorator, parameters):
    check_one(errors(model("", decorator, parameters)), *STEPS[decorator, parameters])


PROPERTIES = {
    "p = invariant(lambda m: m.n < 9)": ("Q104", "lambda m: m.n < 9", "def"),
    "p = leads_to(lambda m: m.n == 0, lambda m: m.n == 1)": ("Q104", "lambda m: m.n == 0", "def"),
    "properties = [lambda m: m.n < 9]": ("Q008", "[lambda m: m.n < 9]", "@invariant"),
    "@invariant\n    def p(self, w): return self.n < 9": ("Q604", "p", "all(... for w in self.Worker)"),
    "@invariant\n    def p(self): return implies(self.n > 1, self.n > 0)": ("Q201", "implies", "not a or b"),
    "@functools.cached_property\n    def h(self): return self.n\n    @invariant\n    def p(self): return self.h < 9": (
        "Q310",
        "self.h",
        "@property",
    ),
    "@functools.lru_cache\n    def h(self): return self.n\n    @invariant\n    def p(self): return self.h() < 9": (
        "Q211",
        "self.h()",
        "plain method",
    ),
}


@pytest.mark.parametrize("text", PROPERTIES)
def test_invalid_property_definition_gets_a_hint(errors, text):
    check_one(errors(f"import functools\nfrom quorate import leads_to\n{model(text)}"), *PROPERTIES[text])


def test_async_action_is_refused_at_its_decorator(errors):
    check_one(errors(model().replace("def step", "async def step")), "Q101", "action", "write def")


@pytest.mark.parametrize("last", ["self.n <= 3", "assert self.n <= 3"])
def test_invariant_without_return_gives_one_diagnostic(errors, last):
    check_one(errors(model().replace("return self.n <= 3", last)), "Q605", last, "return")


@pytest.mark.parametrize("plain", ["n = 0", "n: int = 0", "n: int"])
def test_plain_attribute_gets_a_hint_to_declare_a_variable(errors, plain):
    text = model().replace("n = Int(0, 3, init=0)", plain)
    check_one(errors(text), "Q013", "Queue", "n = Int(lo, hi, init=0)")


def test_dataclass_decorator_on_a_model_is_refused(errors):
    check_one(errors(f"@dataclass\n{model()}"), "Q007", "Queue", "@dataclass")


def test_class_without_model_base_gets_a_hint(errors):
    with pytest.raises(quorate.data.errors.LoadError) as caught:
        errors(model().replace("(Model)", ""))
    assert "class Queue(Model)" in caught.value.hint


# -- action bodies

BODY_TOP = (
    TOP
    + """\
import asyncio
import copy
import datetime
import itertools
import logging
import os
import random
import time
import uuid
from collections import deque

TOTAL = 0
log = logging.getLogger(__name__)


class Shop(Model):
    Worker = Node(2)
    job = Var(Job, init=Job.WAITING)
    owner = Var(Worker | None, init=None)
    busy = Map(Worker, bool, init=False)
    cache = Map(Worker, Int(0, 3) | None, init=None)
    items = Seq(Int(0, 3), 3, init=(1, 2))
    seen = Set(Worker, init=set())
    n = Int(0, 3, init=0)

    @property
    def is_new(self):
        return self.n == 0

    async def fetch(self):
        return 1

    @action(w=Worker)
    def step(self, w):
"""
)


def in_body(errors, body):
    lines = "".join(f"        {line}\n" for line in body.splitlines())
    return errors(BODY_TOP.removeprefix(TOP) + lines)


REFUSED = {
    # Effects outside the model: randomness, time, unique IDs, I/O and async tasks
    "self.n = random.choice([1, 2])": ("Q211", "random.choice([1, 2])", "action argument"),
    "self.n = random.randint(1, 2)": ("Q211", "random.randint(1, 2)", "action argument"),
    "if random.random() < 0.5: self.n = 1": ("Q211", "random.random()", "action argument"),
    "require(time.time() > 5)": ("Q211", "time.time()", "timeout as an action"),
    "time.sleep(1)": ("Q211", "time.sleep(1)", "timeout as an action"),
    "now = datetime.datetime.now()": ("Q211", "datetime.datetime.now()", "timeout as an action"),
    "x = uuid.uuid4()": ("Q211", "uuid.uuid4()", "Node(3)"),
    "asyncio.sleep(1)": ("Q211", "asyncio.sleep(1)", "action for each step"),
    "x = self.fetch()": ("Q211", "self.fetch()", "plain def"),
    "print(f'{w} takes it')": ("Q211", "print(f'{w} takes it')", "remove it"),
    "logging.info('%s', w)": ("Q211", "logging.info('%s', w)", "remove it"),
    "log.info('%s', w)": ("Q211", "log.info('%s', w)", "remove it"),
    "open('file')": ("Q211", "open('file')", "action argument"),
    "x = os.environ['HOME']": ("Q211", "os", "action argument"),
    # Python's collection idioms
    "x = copy.copy(self.busy)": ("Q211", "copy.copy(self.busy)", "dict(...)"),
    "x = deque()": ("Q211", "deque()", "class body"),
    "for a, b in itertools.zip_longest(self.items, self.items): self.n = a": (
        "Q211",
        "itertools.zip_longest(self.items, self.items)",
        "nested loops",
    ),
    "del self.cache[w]": ("Q101", "del self.cache[w]", "self.cache[w] = None"),
    "del self.busy[w]": ("Q101", "del self.busy[w]", "T | None"),
    "del self.items": ("Q101", "del self.items", "self.items.clear()"),
    "self.cache.pop(w)": ("Q212", "self.cache.pop(w)", "self.cache[w] = None"),
    "self.items.popleft()": ("Q212", "self.items.popleft()", "self.items.pop(0)"),
    "x = self.cache.get(w, 0)": ("Q212", "self.cache.get(w, 0)", "self.cache[w]"),
    "self.busy.append(w)": ("Q212", "self.busy.append(w)", "self.busy[key] = value"),
    "require(w in self.cache)": ("Q304", "w in self.cache", "self.cache[w] is not None"),
    "require(any(self.busy))": ("Q306", "self.busy", ".values()"),
    "mine = ours = [1]\nmine.append(2)": ("Q503", "mine", "mine = mine + [2]"),
    "mine = ours = set()\nmine.add(w)": ("Q503", "mine", "mine = mine | {w}"),
    "d = {}\nd[w] = 1": ("Q101", "{}", "self.m[key] = value"),
    "self.busy = {**self.busy, w: True}": ("Q101", "{**self.busy, w: True}", "self.m[key] = value"),
    # Enum members, booleans and nodes used as integers
    "self.job = 2": ("Q301", "2", "Job.WAITING"),
    "self.job = Job()": ("Q211", "Job()", "Job.WAITING"),
    "self.job = Job['TAKEN']": ("Q308", "Job['TAKEN']", "Job.WAITING"),
    "self.job += 1": ("Q305", "self.job += 1", "match"),
    "self.n = self.busy[w]": ("Q301", "self.busy[w]", "int(...)"),
    "self.busy[w] = 1": ("Q301", "1", "True"),
    "self.owner = 1": ("Q301", "1", "action argument"),
    "require(w.index == 0)": ("Q204", "w.index", "symmetric=False"),
    # Undefined methods
    "self.emit('taken')": ("Q203", "self.emit", "def emit(self, ...)"),
    "super().__init__()": ("Q211", "super().__init__()", "remove the call"),
    # Strings
    "require(w == 'w1')": ("Q106", "'w1'", "action argument"),
    "require('w1' != self.owner)": ("Q106", "'w1'", "action argument"),
    "self.busy['w1'] = True": ("Q106", "'w1'", "action argument"),
    "require(self.job == 'taken')": ("Q106", "'taken'", "Job.TAKEN"),
    "self.job = 'TAKEN'": ("Q106", "'TAKEN'", "Job.TAKEN"),
    "x = f'{w}'": ("Q101", "f'{w}'", "cannot hold strings"),
    # Control flow
    "while self.n < 3: self.n += 1": ("Q102", "while self.n < 3: self.n += 1", "require"),
    "with log: self.n = 1": ("Q101", "with log: self.n = 1", "already atomic"),
    "yield 1": ("Q101", "yield 1", "@process"),
    "def f(x): return x\nself.n = f(1)": ("Q104", "def f(x): return x", "method of the model"),
    "a, *b = self.seen": ("Q107", "a, *b", "each part separately"),
    "self.n = 1 + self.items.pop()": ("Q505", "self.items.pop()", "x = self.items.pop()"),
    "self.total = 1": ("Q203", "self.total", "total = Int("),
    "require(self.n < 2, 'no more')": ("Q210", "require(self.n < 2, 'no more')", "comment"),
    # Regression: this passed a check, although Python treats TOTAL as an unbound local, not as the global.
    "TOTAL += 1\nself.n = TOTAL": ("Q202", "TOTAL", "state variable"),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("body", REFUSED)
def test_unsupported_code_in_an_action_gets_a_hint(errors, body):
    check_one(in_body(errors, body), *REFUSED[body])


@pytest.mark.parametrize(("name", "code"), [("step", "Q502"), ("stesp", "Q203")])
def test_misspelled_assignment_target_suggests_a_state_variable(errors, name, code):
    text = model().replace("n = Int(0, 3, init=0)", "n = Int(0, 3, init=0)\n    steps = Int(0, 3, init=0)")
    check_one(errors(text.replace("self.n += 1", f"self.{name} += 1")), code, f"self.{name}", "did you mean steps?")


WORKS = {
    "match self.job:\n    case Job.WAITING:\n        self.job = Job.TAKEN\n    case _:\n        self.n = 1": {
        "job": "TAKEN"
    },
    "match self.job, self.n:\n    case Job.WAITING, 1 | 0 if self.is_new:\n        self.n = 2": {"n": 2},
    "match self.n:\n    case 3:\n        pass\n    case other:\n        self.n = other + 1": {"n": 1},
    "self.n, self.job = 2, Job.TAKEN": {"n": 2, "job": "TAKEN"},
    "a, b = 1, 2\na, b = b, a\nself.n = a": {"n": 2},
    "self.items[0], self.items[1] = self.items[1], self.items[0]": {"items": [2, 1]},
    "self.n = x = 2\nself.items.append(x)": {"n": 2, "items": [1, 2, 2]},
    "x = self.items.pop(0)\nself.n = x + len(self.items)": {"n": 2, "items": [2]},
    "self.items[0] = self.items.pop()": {"items": [2]},
    "self.items = [*self.items[1:], *self.items[:1], 3]": {"items": [2, 1, 3]},
    "x: int\nx = 1\nself.n = x": {"n": 1},
    "self.n = 3 if self.is_new else 2": {"n": 3},
    "assert self.n < 3, f'{self.n} is too much'\nself.n = 1": {"n": 1},
    "if self.owner is None:\n    return None\nself.n = 1": {},
}


def test_supported_idioms_behave_as_in_python(tmp_path):
    """Each idiom becomes an action. Its step is checked in Python, then an audit compares all engines."""
    text = BODY_TOP.rpartition("    @action")[0]
    for number, body in enumerate(WORKS):
        lines = "".join(f"        {line}\n" for line in body.splitlines())
        text += f"    @action(w=Worker)\n    def step{number}(self, w):\n{lines}\n"
    path = tmp_path / "works.py"
    path.write_text(text)
    shop = find_model(str(path))()
    [start] = shop.initial_states()
    for number, changes in enumerate(WORKS.values()):
        taken = [step.state.to_data() for step in shop.successors(start) if step.action == f"step{number}"]
        assert taken == [start.to_data() | changes] * 2
    assert quorate.check(shop, audit=True, max_depth=3).states.distinct > len(WORKS)


INITS = """
from quorate import *


class M(Model):
    a = Int(0, 3, init=...)
    b = Int(0, 3, init=...)

    @init
    def one(self):
        self.a = 1.5
        self.b = 1

    @init
    def two(self):
        self.a = 1
"""


def test_error_in_init_causes_no_follow_on_error(errors):
    """Regression: the variable of the invalid assignment was also reported as uninitialized."""
    assert sorted(error.code for error in errors(INITS)) == ["Q105", "Q606"]
