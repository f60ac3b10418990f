"""Properties, caches and other descriptors in a dataclass or a model.

A cached property was a crash or a false violation, and so was any property named `count` or `index`.
"""

import textwrap

import pytest

from quorate import check
from quorate.data.errors import LoadError
from quorate.data.verdict import Violated
from quorate.language.loading.finder import find_model

SOURCE = """\
import functools
from dataclasses import dataclass
from quorate import *

class computed:
    def __init__(self, function):
        self.function = function
    def __get__(self, instance, owner=None):
        return self if instance is None else self.function(instance)

class stored(computed):
    def __get__(self, instance, owner=None):
        if instance is None:
            return self
        setattr(instance, self.function.__name__, self.function(instance))
        return self.function(instance)

@dataclass
class Tally:
    is_set: bool = False
{in_class}

class M(Model):
    tally = Var(Tally, init=Tally())
    is_set = Bool(init=False)
{in_model}

    @action
    def step(self):
        self.tally.is_set = self.is_set = True

    @invariant
    def is_zero(self):
        return {read} == 0
"""


@pytest.fixture
def load(tmp_path):
    def model(decorators, use, *, in_model=False):
        member = textwrap.indent(f"{decorators}\ndef {use.removesuffix('()')}(self): return int(self.is_set)", "    ")
        read = f"self.{use}" if in_model else f"self.tally.{use}"
        source = SOURCE.format(in_class="" if in_model else member, in_model=member if in_model else "", read=read)
        (tmp_path / "m.py").write_text(source)
        return find_model(str(tmp_path / "m.py"))

    return model


@pytest.mark.parametrize("in_model", [False, True])
@pytest.mark.parametrize("name", ["count", "size"])
@pytest.mark.parametrize(
    ("decorators", "call"),
    [
        ("@functools.cached_property", ""),
        ("@property\n@functools.cache", ""),
        ("@stored", ""),
        ("@functools.cache", "()"),
        ("@functools.lru_cache(maxsize=2)", "()"),
    ],
)
def test_a_cache_is_refused(load, decorators, call, name, in_model):
    with pytest.raises(LoadError) as refusal:
        check(load(decorators, name + call, in_model=in_model))
    assert any("@property" in (error.hint or "") for error in refusal.value.diagnostics)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", ["count", "index", "size"])
@pytest.mark.parametrize("decorator", ["@property", "@computed"])
def test_a_descriptor_without_a_cache_follows_the_state(load, decorator, name):
    verdict = check(load(decorator, name)).verdict
    assert isinstance(verdict, Violated)
    assert verdict.trace.fault is None
    assert len(verdict.trace.steps) == 2
