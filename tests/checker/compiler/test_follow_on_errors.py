"""One error gives one diagnostic. Regression: an unsupported call also caused a missing-return error."""

import pytest

from quorate import LoadError
from quorate.compiler.compile import compile_model
from quorate.language.loading.finder import find_model

MODEL = """
from quorate import *

class Sample(Model):
    Ask = Record(key=Int(0, 1))
    Vote = Record(yes=Bool())
    last = Var(Ask | Vote, init=Vote(yes=False))
    seen = Set(Int(0, 1), init=set())
    best = Option(Int(0, 1), init=None)

    def helper(self):
        {helper}

    @action
    def step(self):
        {step}

    @invariant
    def safe(self):
        {safe}
"""
VALID = {"helper": "return 0", "step": "self.seen.add(self.helper())", "safe": "return self.helper() < 2"}
CASES = [
    {"safe": "items = sorted(self.seen); return len(items) < 2"},
    {"safe": "n = 1; return len(sorted(self.seen)) < n"},
    {"safe": "if sorted(self.seen): return True\n        else: return False"},
    {"helper": "n = 0; return sorted(self.seen)[n]"},
    {"helper": "if sorted(self.seen): return 1\n        return None"},
    {"helper": "for n in sorted(self.seen): return n"},
    {"helper": "n = None\n        for k in sorted(self.seen): n = k\n        return n"},
    {"step": "require(isinstance(self.last, self.Ask) and sorted(self.seen)); self.best = self.last.key"},
    {"step": "m = self.last; require(sorted(self.seen) and isinstance(m, self.Ask)); self.best = m.key"},
    {"step": "a, b = sorted(self.seen); self.best = a + b"},
]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("case", CASES, ids=lambda case: next(iter(case.values())))
def test_only_the_refused_call_is_reported(case, tmp_path):
    path = tmp_path / "sample.py"
    path.write_text(MODEL.format(**VALID | case))
    with pytest.raises(LoadError) as refusal:
        compile_model(find_model(str(path))())
    assert [diagnostic.message for diagnostic in refusal.value.diagnostics] == ["sorted cannot be called in a model"]
