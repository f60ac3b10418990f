"""A type that doubles in each line is refused, or left to CPython. Regression: 24 nested dataclasses hung."""

import pytest

from quorate import check
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, QuorateError
from quorate.language.loading.finder import find_model

MODEL = """
from dataclasses import dataclass, field
from typing import NamedTuple
from quorate import *

@dataclass
class Pair:
    left: object
    right: object

T0 = bool
{types}

class M(Model):
    done = Bool(init=False)
    {variable}

    @action
    def finish(self):
        T0 = self.done
        {statements}
        self.done = True
"""
ROOT = "root = Option(T{depth}, init=None)"
RECORDS = [
    "NEXT = Record(left=LAST, right=LAST)",
    "NEXT = Tuple(LAST, LAST)",
    "NEXT = tuple[LAST, LAST]",
    "NEXT = Record(left=Seq(LAST, 1), right=Option(LAST))",
    "class NEXT(NamedTuple):\n    left: LAST\n    right: LAST",
    "@dataclass(frozen=True)\nclass NEXT:\n    left: LAST\n    right: LAST",
    "@dataclass\nclass NEXT:\n    a: LAST = field(default_factory=LAST)\n    b: LAST = field(default_factory=LAST)",
]


def doublings(line, depth):
    return [line.replace("NEXT", f"T{n + 1}").replace("LAST", f"T{n}") for n in range(depth)]


@pytest.fixture
def load(tmp_path):
    def create(depth, *, declaration="", statement=""):
        path = tmp_path / f"depth_{depth}.py"
        types = "\n".join(doublings(declaration, depth))
        variable = ROOT.format(depth=depth) if declaration else ""
        statements = "; ".join(doublings(statement, depth)) if statement else ""
        path.write_text(MODEL.format(types=types, variable=variable, statements=statements))
        return find_model(str(path))()

    return create


@pytest.mark.slow_after_first
@pytest.mark.parametrize("declaration", RECORDS)
def test_a_declared_type_with_too_many_components_is_refused(load, declaration):
    assert "root" in load(3, declaration=declaration)._meta.variables
    with pytest.raises(LoadError) as caught:
        load(28, declaration=declaration)
    assert [diagnostic.code for diagnostic in caught.value.diagnostics] == ["Q016"]


@pytest.mark.parametrize("declaration", ["NEXT = Map(Bool, LAST)", "NEXT = Seq(LAST, 2)"])
def test_nested_collections_exceed_the_size_of_a_state(load, declaration):
    with pytest.raises(QuorateError, match="a state needs"):
        check(load(28, declaration=declaration), z3_time=0)


@pytest.mark.slow
@pytest.mark.parametrize("value", ["(LAST, LAST)", "[LAST, LAST]", "(LAST, LAST, self.done, 1)", "Pair(LAST, LAST)"])
def test_a_local_that_doubles_is_left_to_cpython(load, value, monkeypatch):
    monkeypatch.setattr("quorate.compiler.lowering.work_limit.MAX_COMPONENTS", 500)
    monkeypatch.setattr("quorate.compiler.objects.aliases.MAX_ALIASES", 500)
    assert ModelBuild(load(3, statement=f"NEXT = {value}")).fallback() is None
    assert ModelBuild(load(28, statement=f"NEXT = {value}")).fallback() is not None
