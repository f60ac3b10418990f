"""The limit on compilation work. Regression: helpers that each called the previous one twice compiled forever."""

import pytest

from quorate.compiler.build import ModelBuild
from quorate.compiler.lowering import work_limit
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

MODEL = """
from quorate import *

TABLE = tuple(range(600))

class M(Model):
    x = Int(0, 1, init=0)

    @action()
    def go(self):
        self.h{depth}(self.x)

    def h0(self, n):
        return {leaf}
"""
DOUBLING = ["return max(PREV(n), PREV(n))", "return PREV(PREV(n))", "PREV(n); PREV(n)"]


@pytest.fixture
def build(tmp_path, monkeypatch):
    monkeypatch.setattr(work_limit, "MAX_EXPRESSIONS", 500)

    def create(body, depth, leaf="n"):
        helpers = (f"    def h{i + 1}(self, n): {body.replace('PREV', f'self.h{i}')}\n" for i in range(depth))
        path = tmp_path / f"depth_{depth}.py"
        path.write_text(MODEL.format(depth=depth, leaf=leaf) + "".join(helpers))
        return ModelBuild(find_model(str(path)))

    return create


@pytest.mark.parametrize("body", DOUBLING)
def test_exponential_inlining_is_refused_and_not_interpreted(build, body):
    assert build(body, 2).fallback() is None
    with pytest.raises(LoadError) as caught:
        build(body, 30).fallback()
    assert [diagnostic.code for diagnostic in caught.value.diagnostics] == ["Q113"]


def test_a_large_constant_table_counts_only_in_deeply_nested_helpers(build):
    assert build("", 0, "TABLE[n]").fallback() is None
    with pytest.raises(LoadError, match="too large"):
        build(DOUBLING[0], 3, "TABLE[n]").fallback()
