"""An action's fingerprint ignores formatting and changes whenever anything that the action depends on changes."""

import itertools
import re

import pytest

from quorate.compiler.compile import compile_model
from quorate.compiler.fingerprint import Fingerprinter
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

TEXT = '''
from enum import Enum

from quorate import Int, Map, Model, Node, Param, Var, action, milestone, require

MOST = 3
LIMITS = type("Limits", (), {"low": 1})


class Light(Enum):
    RED, GREEN = range(2)


def doubled(n):
    return n + n


class Street(Model):
    def may_go(self, car):
        return self.light == Light.GREEN and self.place[car] < self.far()

    def far(self):
        return 4


class Crossing(Street):
    cars = Param(2)
    half = cars // 2
    Car = Node(cars)
    Lane = Int(0, 2)
    place = Map(Car, Int(0, 9), init=0)
    light = Var(Light, init=Light.GREEN)

    def far(self):
        return super().far() + 1

    @action(car=Car, lane=Lane)
    def go(self, car, lane):
        """A car goes on."""
        require(self.may_go(car) and lane != self.half)
        steps = doubled(LIMITS.low)
        require(self.place[car] + steps <= MOST)
        self.place[car] += steps

    @action
    def rest(self):
        self.light = Light.RED
'''
SAME = {
    "a comment": ("steps = doubled", "# so far\n        steps = doubled"),
    "a docstring": ("A car goes on.", "One car goes further."),
    "brackets and blanks": ("lane != self.half", "( lane  !=  self.half )"),
    "an annotation": ("def go(self, car, lane):", "def go(self, car, lane) -> None:"),
    "an annotation with a global name": ("def doubled(n):", "def doubled(n: Light):"),
    "a milestone": ("    def may_go(", '    @milestone("{car} may go")\n    def may_go('),
    "fairness": ("lane=Lane)", "lane=Lane, fair='weak', rate=MOST)"),
    "what it does not read": ("self.light = Light.RED", "self.light = Light.GREEN"),
}
OTHER = {
    "its own text": ("<= MOST", "< MOST"),
    "a number of the module": ("MOST = 3", "MOST = 2"),
    "an attribute of what the module has": ('"low": 1', '"low": 2'),
    "a function of the module": ("n + n", "n"),
    "members of an enumeration": ("RED, GREEN", "GREEN, RED"),
    "a helper of a base class": ("self.place[car] < self.far()", "self.place[car] <= self.far()"),
    "what super() calls": ("return 4", "return 5"),
    "a constant of the model": ("cars // 2", "cars - 2"),
    "the type of an argument": ("Lane = Int(0, 2)", "Lane = Int(0, 1)"),
    "which argument has which type": ("car=Car, lane=Lane", "lane=Car, car=Lane"),
    "the number of nodes": ("cars = Param(2)", "cars = Param(3)"),
}


@pytest.fixture(scope="module")
def digest(tmp_path_factory):
    """Return a function that computes the fingerprint of the action `go` in a model's source."""
    folder, numbers = tmp_path_factory.mktemp("texts"), itertools.count()

    def make(text):
        path = folder / f"crossing_{next(numbers)}.py"
        path.write_text(text)
        model = find_model(f"{path}:Crossing")()
        go = next(action for action in model._meta.actions if action.name == "go")
        return Fingerprinter(model).fingerprint(go.body, types=tuple(Fingerprinter(model).argument_types(go)))

    return make


@pytest.mark.slow_after_first
@pytest.mark.parametrize("edit", [*SAME, *OTHER])
def test_fingerprint_changes_only_for_relevant_edits(digest, edit):
    old, new = (SAME | OTHER)[edit]
    assert old in TEXT
    assert (digest(TEXT.replace(old, new)) == digest(TEXT)) == (edit in SAME)


def test_fingerprint_is_independent_of_file_name_and_line_numbers(digest):
    """Fingerprints are stored on disk and reused, also by other Python versions."""
    assert digest(TEXT) == digest("\n" + TEXT)


READER = """
from dataclasses import dataclass
from enum import Enum, IntEnum

from quorate import Int, Model, Var, action, require, within

class Mixin:
    {mixin}
{module}


class Reader(Model, Mixin):
    n = Int(0, 9, init=0)
    {attribute}

    def helper(self{parameter}):
        return {read}

    @action
    def go(self):
        {guard}(self.n == 0)
        self.n = self.helper()


class Crossing(Reader):
    pass
"""
# Ways for a model to read a constant. N is 1 before the edit and 2 after it.
SOURCES = {
    "a range": {"module": "SIZES = range(N)", "read": "max(k for k in SIZES)"},
    "a range in a dict": {"module": "SIZES = {0: range(N)}", "read": "len(SIZES[0])"},
    "a string": {"module": "MODE = 'mode N'", "read": "1 if MODE == 'mode 1' else 2"},
    "a nested class": {"attribute": "class Limits: top = N", "read": "self.Limits.top"},
    "an object in the class": {
        "module": "@dataclass\nclass Limits:\n    top: int",
        "attribute": "limits = Limits(N)",
        "read": "self.limits.top",
    },
    "a class as an argument": {"module": "class Limits: top = N\ndef top(of): return of.top", "read": "top(Limits)"},
    "a default from the class body": {"attribute": "top = N", "parameter": ", top=top", "read": "top"},
    "a default that is an object": {"module": "class Limits: top = N", "parameter": ", of=Limits", "read": "of.top"},
    "the values of an IntEnum": {
        "module": "class Level(IntEnum): LOW = N",
        "attribute": "level = Var(Level, init=Level.LOW)",
        "read": "self.level + 0",
    },
    "which function an alias is": {"module": "guard = (require, within)[N - 1]", "guard": "guard", "read": "1"},
    "a keyword-only default": {"attribute": "top = N", "parameter": ", *, top=top", "read": "top"},
    "a mixin after Model": {"mixin": "def top(self): return N", "read": "self.top()"},
    "the value of an Enum member": {
        "module": "class Mode(Enum): SLOW = N",
        "attribute": "mode = Mode.SLOW",
        "read": "self.mode.value",
    },
    "a closure": {"module": "def make(k):\n    def top(): return k\n    return top\ntop = make(N)", "read": "top()"},
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("source", SOURCES)
def test_edit_that_changes_the_ir_changes_the_fingerprint(source, digest, tmp_path):
    """Regression: values of unknown types had empty fingerprints, so `--resume` kept a stale "holds" verdict."""
    parts = {"module": "", "mixin": "pass", "attribute": "", "parameter": "", "guard": "require"} | SOURCES[source]
    texts = [re.sub(r"\bN\b", number, READER.format(**parts)) for number in "12"]
    compiled = []
    for number, text in enumerate(texts):
        (tmp_path / f"reader{number}.py").write_text(text)
        compiled.append(repr(compile_model(find_model(f"{tmp_path}/reader{number}.py:Reader")()).actions))
    assert compiled[0] != compiled[1]
    assert digest(texts[0]) == digest(texts[0] + "# a comment") != digest(texts[1])
