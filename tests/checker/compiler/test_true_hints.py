"""Valid Python is accepted, and the edit that a hint shows differs from the line and compiles."""

import pytest

from quorate import check, prove
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow_after_first]

MODEL = """\
from quorate import *

NEXT = frozendict({{0: 1, 1: 0, 2: 2}})
ROWS = frozendict({{0: [1], 1: [0], 2: [1]}})

def take(model):
    model.x = 1
    return 1

class M(Model):
    Pair = Record(a=Int(0, 1), b=Int(0, 1))
    x = Int(0, 2, init=0)
    flag = Bool(init=False)
    pairs = Set(Pair, init=[Pair(a=0, b=0), Pair(a=0, b=1)])
    log = Seq(Int(0, 2), 3, init=[])

    def grant(self):
        if self.x:
            return None, True
        self.x = 1
        return self.x, None

    def both(self):
        self.x = 1
        return 1, 2

    def reset(self):
        self.x = 0

    @action
    def wait(self):
        require(self.x < 1)
        self.x += 1

    @action
    def step(self):
        {body}

    @invariant
    def never_two(self):
        return self.x != 2
"""


@pytest.fixture
def load(tmp_path):
    def load(body):
        path = tmp_path / f"m{len(list(tmp_path.iterdir()))}.py"
        path.write_text(MODEL.format(body=body))
        return find_model(str(path))()

    return load


@pytest.mark.parametrize(
    "body",
    [
        "if not self.enabled(self.wait): self.flag = True",
        "can = self.enabled(self.wait); self.flag = can",
        "self.flag = self.enabled(self.wait)",
        "self.x = NEXT[self.x]",
        "self.x = NEXT.get(self.x + 1, 0)",
        "self.flag = self.x + 1 in NEXT",
        "self.x = min(value for key, value in NEXT.items() if key >= self.x)",
    ],
)
def test_compiles(load, body):
    assert ModelBuild(load(body)).fallback() is None


@pytest.mark.parametrize("body", ["_, error = self.grant()", "first, *_ = self.grant()", "_ = self.grant()[1]"])
def test_helper_with_effects_and_mixed_results_runs(load, body):
    """The error about the result's type hid that the write is refused only in this position."""
    result = check(load(body))
    assert (result.verdict.name, result.states.distinct) == ("holds", 2)


def test_frozendict_is_proved(load):
    assert prove(load("self.x = NEXT[self.x]")).verdict.name == "proved"


@pytest.mark.parametrize(
    ("body", "code"), [("self.log = ROWS[self.x]; self.log.append(1)", "Q510"), ("self.enabled(self.wait)", "Q108")]
)
def test_mistakes_have_their_own_cause(load, body, code):
    with pytest.raises(LoadError) as caught:
        ModelBuild(load(body)).fallback()
    assert [error.code for error in caught.value.diagnostics] == [code]


@pytest.mark.parametrize(
    ("body", "advice", "edited"),
    [
        ("self.x = sorted(self.pairs, key=lambda x: x.a)[0].b", "(..., x.a, x.b)", "key=lambda x: (x.a, x.a, x.b)"),
        ("self.x = sorted(list(self.pairs), key=lambda x: x.a)[0].b", "x.b)", "key=lambda x: (x.a, x.a, x.b)"),
        ("self.x = sorted({self.x, 1}, key=lambda x: x % 2)[0]", "(..., x)", "key=lambda x: (x % 2, x)"),
        ("self.x = sorted([0, *self.log])[0]", "to a local", "items = [0, *self.log]; self.x = sorted(items)[0]"),
        ("return self.reset()", "write self.reset() as", "self.reset(); return"),
        ("a, b = self.both()", "write result = self.both() in", "result = self.both(); a, b = result"),
        ("result = take(self)", "split it", "self.reset(); result = 1"),
        ("table = NEXT; self.x = table[self.x]", "TABLE[key]", "self.x = NEXT[self.x]"),
    ],
)
def test_hint_shows_an_edit_that_compiles(load, body, advice, edited):
    [limit] = ModelBuild(load(body)).fallback().limits
    assert advice in limit.hint
    if edited.startswith("key="):
        edited = body[: body.index("key=")] + edited + body[body.rindex(")[0]") :]
    assert ModelBuild(load(edited)).fallback() is None
