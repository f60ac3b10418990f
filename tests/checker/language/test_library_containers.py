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
import copy, heapq, itertools, math, operator, random
from collections import deque
from functools import Placeholder, partial
from types import MappingProxyType
from typing import Literal, get_args
from quorate import *

def first(items):
    return next(iter(items))

{constants}

class M(Model):
    Mark = Record(on=Bool())
    x = Int(0, 3, init=0)
    mark = Var(Mark, init=Mark(on=False))
    by_key = Map(Bool(), Set(Bool()), init=set())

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
        "heap = []\nheapq.heappush_max(heap, frozenset({1, 3}))\nself.x = 2 if isinstance(heap[0], frozenset) else 1",
    ],
)
def test_a_library_function_sees_a_set_as_python_does(body):
    check(load(body)).assert_violates("ok")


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
