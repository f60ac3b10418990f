"""Compile errors in processes point at the user's source, not at generated code."""

import pytest

from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_models

MODEL = """
from quorate import *


class M(Model):
    W = Node(2)
    Job = Node(2)
    x = Int(0, 3, init=0)
    todo = Map(W, Set(Job), init=set())

    @action(i=W)
    def put(self, i):
        self.x = 0

"""
REFUSED = {
    "self.x = 1": ("Q612", "self.x = 1"),
    'yield "a"\nself.x = 1\nyield "a"': ("Q611", 'yield "a"'),
    'yield "take a job"': ("Q611", '"take a job"'),
    'yield f"{i}"': ("Q611", 'yield f"{i}"'),
    'yield "put"': ("Q611", 'yield "put"'),
    'a, b = yield "pair", self.W': ("Q611", 'a, b = yield "pair", self.W'),
    'yield "work"': ("Q611", 'yield "work"'),
    'yield "successors"': ("Q611", 'yield "successors"'),
    'yield "a", self.Job': ("Q611", 'yield "a", self.Job'),
    'j = yield "a"': ("Q611", 'j = yield "a"'),
    'j = yield "a", self.x': ("Q611", "self.x"),
    'j = yield "a", self.todo': ("Q611", "self.todo"),
    'j = yield "a", Job': ("Q611", "Job"),
    'self.x = yield "a", self.Job': ("Q611", "self.x"),
    'yield "a"\nwhile self.x < 3:\n    self.x += 1': ("Q612", "while self.x < 3: self.x += 1"),
    'yield "a"\nfor j in self.Job:\n    yield "b"': ("Q613", 'yield "b"'),
    'yield "a"\nfor j in self.Job:\n    if j in self.todo[i]:\n        return': ("Q613", "return"),
    'yield "a"\nyield from self.put(i)': ("Q613", "yield from self.put(i)"),
    'yield "a"\nreturn 3': ("Q613", "return 3"),
    'yield "a"\nrequire((yield "b"))': ("Q613", 'yield "b"'),
    'yield "a"\ntry:\n    yield "b"\nexcept ValueError:\n    pass': ("Q613", 'yield "b"'),
    'yield "a"\nfor i in self.W:\n    self.x = 1': ("Q614", "i"),
    'yield "a"\nt = self.x\nyield "b"\nself.x = t': ("Q614", "t"),
    'yield "a"\nt = self.x\nwhile t < 2:\n    yield "b"\n    t += 1': ("Q614", "t"),
    'yield "a"\nself.x = 1 if self.work[i] == "c" else 2': ("Q304", '"c"'),
    'yield "a"\nself.work[i] = "a"\nself.y = 1': ("Q203", "self.y"),
}


@pytest.fixture
def errors(tmp_path):
    """Return a function that compiles a model's source and returns the diagnostics."""

    def found(text):
        (tmp_path / "model.py").write_text(text)
        try:
            for model in find_models(str(tmp_path / "model.py")):
                compile_model(model())
        except LoadError as refused:
            return refused.diagnostics
        return ()

    return found


@pytest.mark.slow_after_first
@pytest.mark.parametrize("body", REFUSED)
def test_error_span_is_in_the_process_method(errors, body):
    lines = "".join(f"        {line}\n" for line in body.splitlines())
    diagnostics = errors(f"{MODEL}    @process(i=W)\n    def work(self, i):\n{lines}")
    code, span_text = REFUSED[body]
    assert [error.code for error in diagnostics] == [code], [error.render() for error in diagnostics]
    assert diagnostics[0].span.text() == span_text
    assert diagnostics[0].hint


def test_a_name_that_a_filter_binds_is_not_read_across_a_yield(errors):
    text = '    @process(i=W)\n    def work(self, i):\n        yield "a"\n'
    text += "        self.x = max(size for w in self.W if (size := len(self.todo[w])) < 2)\n"
    assert errors(MODEL + text) == ()


def test_overriding_a_single_process_step_is_refused(errors):
    """The rest of the process would silently keep its inherited behavior."""
    text = '    @process(i=W)\n    def work(self, i):\n        yield "a"\n\n\n'
    text += "class N(M):\n    def a(self, i):\n        pass\n"
    assert [(error.code, error.span.text()) for error in errors(MODEL + text)] == [("Q615", "a")]


def test_calling_a_process_step_from_an_action_is_refused(errors):
    """The process would advance without the step appearing in the trace."""
    text = '    @process(i=W)\n    def work(self, i):\n        yield "a"\n        self.x = 1\n\n'
    text += "    @action(i=W)\n    def go(self, i):\n        self.a(i)\n"
    assert [(error.code, error.span.text()) for error in errors(MODEL + text)] == [("Q615", "self.a(i)")]
