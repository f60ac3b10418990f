"""The exit code of `show TRACE --model MODEL` indicates whether the failure still reproduces."""

import pytest

import quorate as package

MODEL = """
from quorate import Int, Model, Param, action, invariant, violates

class Counter(Model):
    most = Param(1, minimum=1, maximum=3)
    n = Int(0, 3, init=0)

    @action()
    def count(self):
        self.n = min(self.n + 1, 3)

    @invariant
    def small(m):
        return m.n <= m.most

class Later(Counter):
    expected = violates("small", found_at={"most": 2})
"""


@pytest.fixture
def trace(tmp_path, monkeypatch, quorate):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "counter.py").write_text(MODEL)
    assert quorate("check", "counter.py:Later", "--no-z3", "--out", "saved").code == 12
    return tmp_path / "saved" / "small.trace.json"


def test_exit_code_is_same_in_all_formats(trace, quorate):
    for form in ("text", "json", "svg", "dot", "mermaid", "itf", "apalache"):
        assert quorate("show", trace, "--model", "counter.py:Later", "--format", form).code == 12, form


def test_python_api_checks_variant_at_found_at_parameters(trace):
    from quorate.execution.trace_files.load_trace import read_trace
    from quorate.language.loading.finder import find_model

    api_trace = package.check(find_model("counter.py:Later")).trace
    assert api_trace.parameters == read_trace(trace).parameters == {"most": 2}
