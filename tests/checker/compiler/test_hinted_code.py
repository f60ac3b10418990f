"""The code that a hint proposes compiles in place of the code that was refused."""

import ast

import pytest

from quorate import LoadError
from quorate.compiler.compile import compile_model
from quorate.language.loading.finder import find_model

MODEL = """
import dataclasses
from quorate import *

FIELDS = {"term": 1, "ok": True}


class Base(Model):
    Worker = Node(2)
    Entry = Record(term=Int(0, 3), ok=Bool())
    log = Seq(Entry, 3, init=())
    items = Seq(Int(0, 3), 3, init=())
    seen = Set(Worker, init=set())
    cache = Map(Worker, Option(Int(0, 3)), init=None)
    n = Int(0, 3, init=0)


items = Base.items


class Sample(Base):
    def helper(self, term, ok):
        return term
"""

# Each line is an action. The hint replaces the text between « and », and the list fills in each `...` of the hint.
CASES = {
    "x = «self.Entry(**FIELDS)»": ["1", "True"],
    "x = «self.helper(**FIELDS)»": ["1", "True"],
    "x = «self.Entry(1, True, 0)»": ["1", "True"],
    "x = «dataclasses.replace(self.log[0], term=2)»": [],
    "«del self.cache[w]»": [],
    "«del self.seen»": [],
    "x = len(«items»)": [],
    "«self.items.popleft()»": [],
    "«self.items.appendleft(1)»": [],
    "«self.cache.pop(w)»": [],
    "«self.cache.clear()»": ["None"],
    "x = «self.cache.get(w, 0)»": [],
    "x = [«self.cache.values()»]": [],
    "x = «zip(self.items, self.log)»": [],
    "x = list(«reversed(enumerate(self.items))»)": [],
    "x = list(enumerate(«(k for k in self.items)»))": [],
    "x = next(«[k for k in self.items]»)": [],
    "x = {1}.isdisjoint(«(k for k in self.items)»)": [],
    "x = [«self.n and self.log[0].ok»]": [],
    "x = y = {w}; «x.discard(w)»": [],
    "x = y = {w}; «x.update(self.seen)»": [],
    "x = y = [1]; «x.append(2)»": [],
    "x = y = [1]; «x.extend(self.items[:1])»": [],
    "x = y = [1]; «x.sort(reverse=True)»": [],
    "x = y = [1]; «x.sort()»": [],
}


def compile_actions(bodies, path):
    actions = (
        f"\n    @action(w=Base.Worker)\n    def a{n}(self, w):\n        {body}\n" for n, body in enumerate(bodies)
    )
    path.write_text(MODEL + "".join(actions))
    compile_model(find_model(f"{path}:Sample")())


def proposed_code(hint):
    """Return the longest Python code that follows "write" and ends at a comma or at the end of the hint."""
    text = hint.partition("write ")[2]
    while True:
        try:
            ast.parse(text)
        except SyntaxError:
            text = text.rpartition(",")[0]
        else:
            assert text, hint
            return text


def test_code_in_each_hint_compiles(tmp_path):
    with pytest.raises(LoadError) as refusal:
        compile_actions([case.replace("«", "").replace("»", "") for case in CASES], tmp_path / "refused.py")
    repaired = []
    for (case, fillers), diagnostic in zip(CASES.items(), refusal.value.diagnostics, strict=True):
        code = proposed_code(diagnostic.hint).replace("{", "{{").replace("}", "}}").replace("...", "{}")
        repaired.append(case.partition("«")[0] + code.format(*fillers) + case.partition("»")[2])
    compile_actions(repaired, tmp_path / "repaired.py")
