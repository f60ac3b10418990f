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
    {"safe": "items = bytes(self.seen); return len(items) < 2"},
    {"safe": "n = 1; return len(bytes(self.seen)) < n"},
    {"safe": "if bytes(self.seen): return True\n        else: return False"},
    {"helper": "n = 0; return bytes(self.seen)[n]"},
    {"helper": "if bytes(self.seen): return 1\n        return None"},
    {"helper": "for n in bytes(self.seen): return n"},
    {"helper": "n = None\n        for k in bytes(self.seen): n = k\n        return n"},
    {"step": "require(isinstance(self.last, self.Ask) and bytes(self.seen)); self.best = self.last.key"},
    {"step": "m = self.last; require(bytes(self.seen) and isinstance(m, self.Ask)); self.best = m.key"},
    {"step": "a, b = bytes(self.seen); self.best = a + b"},
]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("case", CASES, ids=lambda case: next(iter(case.values())))
def test_only_the_refused_call_is_reported(case, tmp_path):
    path = tmp_path / "sample.py"
    path.write_text(MODEL.format(**VALID | case))
    with pytest.raises(LoadError) as refusal:
        compile_model(find_model(str(path))())
    [diagnostic] = refusal.value.diagnostics
    assert diagnostic.message == "bytes cannot be called in compiled code"


NESTED = """for n in bytes(self.seen):
            if repr(n):
                self.best = n
                self.bets = 1
                break
            while self.seen:
                self.seen.add(0.5)"""


def test_errors_below_a_refused_header_are_reported_in_the_same_run(tmp_path):
    path = tmp_path / "sample.py"
    path.write_text(MODEL.format(**VALID | {"step": NESTED}))
    with pytest.raises(LoadError) as refusal:
        compile_model(find_model(str(path))())
    assert [diagnostic.code for diagnostic in refusal.value.diagnostics] == ["Q211", "Q211", "Q203", "Q102", "Q105"]
