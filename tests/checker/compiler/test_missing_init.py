"""A variable without `init=` is one error, at its declaration. Regression: each use was an error with its own cause."""

import re

import pytest
from lint_file import lint

from quorate.language.loading.finder import find_model

MODEL = """\
from enum import Enum
from quorate import *

class Phase(Enum):
    IDLE = 0
    BUSY = 1

class Sample(Model):
    Worker = Node(2)
    Level = Int(0, 3)
    Entry = Record(level=Level, ok=Bool())
    Empty = Record()
    {epoch}
    {other}
    {declaration}

    @action(w=Worker)
    def step(self, w):
        {step}

    @invariant
    def safe(self):
        return {safe}
"""
OTHER = "done = Bool(init=False)"


@pytest.fixture
def write(tmp_path_factory):
    def of(declaration, step="pass", safe="True", other=OTHER):
        path = tmp_path_factory.mktemp("model") / "sample.py"
        epoch = "Epoch = Version(3)" if "Epoch" in declaration else ""
        path.write_text(MODEL.format(declaration=declaration, step=step, safe=safe, other=other, epoch=epoch))
        return str(path)

    return of


def errors_in(path):
    return [diagnostic for diagnostic in lint(path) if diagnostic.severity == "error"]


# For each declaration: an action body, an invariant, and the number of its values if an `@init` can choose among them.
CASES = {
    "Var(Worker)": ("require(self.v != w); self.v = w", "self.v == self.v", 2),
    "Int(0, 3)": ("require(self.v < 3); self.v += 1", "self.v <= 3", 4),
    "Int(1, 2, durable=True)": ("self.v = 2", "self.v > 0", 2),
    "Bool()": ("self.v = not self.v", "self.v", 2),
    "Var(Phase)": ("self.v = Phase.BUSY", "self.v is Phase.IDLE", 2),
    "Worker | None": ("self.v = w", "self.v is None", 3),
    "Var(Entry)": ("self.v.ok = True", "self.v.level < 3", 8),
    "Entry | Empty": ("self.v = self.Empty()", "isinstance(self.v, self.Entry)", 9),
    "Map(Worker, Level)": ("self.v[w] = 1", "all(n < 3 for n in self.v.values())", 16),
    "Set(Worker)": ("require(w not in self.v); self.v.add(w)", "len(self.v) < 2", 4),
    "Seq(Worker, 2)": ("self.v.append(w)", "all(a == self.v[0] for a in self.v)", 7),
    "Timer(2)": ("self.v = 2", "self.v != 0", 4),
    "Var(Epoch)": ("self.v = self.Epoch.new()", "self.v == self.v", None),
    "Bag(Worker, 2)": ("self.v.add(w)", "len(self.v) < 2", None),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("other", [OTHER, ""], ids=["beside a variable", "alone"])
@pytest.mark.parametrize("kind", CASES)
def test_one_error_shows_both_declarations_and_both_load(write, kind, other):
    step, safe, value_count = CASES[kind]
    [error] = lint(write(f"v = {kind}", step, safe, other))
    assert (error.code, error.span.text()) == ("Q028", kind)
    fixed, deferred = re.findall(r"write (v = .*?\))(?:;| and assign)", error.hint)
    assert errors_in(write(fixed, step, safe, other)) == []
    choice = re.search(r"assign self.v = x in a method under (@init.*)", error.hint)
    assert (choice is None) == (value_count is None)
    if choice is not None:
        path = write(f"{deferred}\n    {choice[1]}\n    def start(self, x):\n        self.v = x", step, safe, other)
        assert errors_in(path) == []
        assert len(find_model(path)().initial_states()) == value_count


def test_the_hint_extends_an_existing_init_method(write):
    start = "\n    @init({})\n    def start(self{}):\n        self.done = True{}"
    [error] = errors_in(write("v = Var(Worker)" + start.format("", "", ""), "self.v = w"))
    assert error.hint.endswith("self.v = x in start, with x added as in @init(x=Worker)")
    repaired = "v = Var(Worker, init=...)" + start.format("x=Worker", ", x", "; self.v = x")
    assert errors_in(write(repaired, "self.v = w")) == []


@pytest.mark.parametrize("step", ["require(self.b == {self.a})", "self.b = {self.a}", "self.b.add(self.a)"])
def test_two_declarations_in_one_statement_are_both_reported(write, step):
    errors = errors_in(write("a = Var(Worker); b = Set(Worker)", step))
    assert [(error.code, error.span.text()) for error in errors] == [("Q028", "Var(Worker)"), ("Q028", "Set(Worker)")]


def test_other_errors_are_reported_in_the_same_run(write):
    errors = errors_in(write("v = Int(0, 3); n = Int(0, 1, init=2)", "self.v = self.v + self.typo", "self.dnoe"))
    assert [error.code for error in errors] == ["Q028", "Q006", "Q203", "Q203"]


def test_a_use_in_a_history_update_adds_no_error(write):
    errors = errors_in(write("v = Int(0, 3); seen = History(Bool(init=False))", "self.v = 1; self.seen = self.v > 0"))
    assert [error.code for error in errors] == ["Q028"]


def test_a_use_in_a_process_is_traced_to_the_declaration(write):
    process = (
        "v = Int(0, 3)\n    @process(p=Worker)\n    def work(self, p):\n        yield 'count'\n        self.v += 1"
    )
    assert [error.code for error in errors_in(write(process))] == ["Q028"]


@pytest.mark.parametrize(
    ("declaration", "step"),
    [
        ("", "self.done = self.Level > 1"),
        ("", "self.Worker = {w}"),
        ("", "self.done = self.Entry.ok"),
        ("digit = Int(0, 9)", "self.done = [d for d in self.digit]"),
        ("digit = Int(0, 9)", "self.done = any(d > self.typo for d in self.digit)"),
        ("pair = Record(a=Bool())", "self.done = self.pair(b=True).a"),
    ],
)
def test_a_real_type_is_not_blamed(write, declaration, step):
    [error] = errors_in(write(declaration, step))
    assert error.code != "Q028"


@pytest.mark.parametrize("command", ["check", "prove", "simulate"])
def test_the_declaration_is_reported_before_an_init_method_fails_on_it(write, quorate, command):
    """Regression: a proof ran the method first, and reported its TypeError."""
    start = "v = Map(Worker, Bool())\n    @init\n    def start(self):\n        for w in self.Worker: self.v[w] = True"
    outcome = quorate(command, write(start))
    assert re.findall(r"error\[(Q\d+)\]", outcome.err) == ["Q028"]
