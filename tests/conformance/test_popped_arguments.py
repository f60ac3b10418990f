"""`pop` in an argument, and the unpacking of a generator, behave as in CPython or are refused."""

import random

import pytest

from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError

MODEL = """
class M(Model):
    N = Node(2)
    Small = Int(0, 2)
    Note = Message(dst=N, value=Small)
    network = Network(Note)
    x = Int(0, 9, init=0)
    queue = Map(N, Seq(Small, 2), init=())
    log = Seq(Small, 2, init=())

    @property
    def backlog(self):
        return sum(len(self.queue[n]) for n in self.N)

    def store(self, first, second):
        self.x = 3 * first + second

    def pop(self):
        self.x = 0
        return 1

    def count(self, first, second):
        self.x = len(first) + second

    @action(n=N)
    def step(self, n):
        BODY
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "body",
    [
        "self.log.append(self.queue[n].pop(0))",
        "self.store(self.queue[n].pop(), len(self.queue[n]))",
        "old = list(self.log); self.count(old, second=self.log.pop())",
        "self.network.send(self.Note(dst=n, value=self.log.pop(0)))",
        "a, b = (2 // item for item in self.log); self.store(a, b)",
        "a, *rest = (item + 1 for item in self.log); self.x = a + len(rest)",
    ],
)
def test_accepted_code_behaves_as_in_cpython(body, probe, folder):
    model = probe.load(MODEL.replace("BODY", body), folder)()
    kernel = probe.Probe(model)
    choose = random.Random(0).choice
    kinds = {name: model._meta.variables[name] for name in ("x", "queue", "log")}
    domains = {name: [kind.to_data(value) for value in kind.values()] for name, kind in kinds.items()}
    domains["network"] = [model._meta.variables["network"].to_data(frozenset())]
    for _ in range(60):
        state = model._interpreter.state_from_data({name: choose(values) for name, values in domains.items()})
        assert probe.differences(kernel, state) == [], state


@pytest.mark.parametrize(
    "body",
    [
        "self.store(len(self.log), self.log.pop())",
        "self.count(self.log, self.log.pop())",
        "self.store(self.backlog, self.queue[n].pop())",
        "self.store(self.log[0], self.queue[n].pop())",
        "self.store(self.x, 1 if self.x else self.log.pop())",
        "self.store(self.log.pop(), self.log.pop() + 1)",
        "self.store(self.x, self.pop())",
    ],
)
def test_a_pop_that_cannot_come_first_is_refused(body, probe, folder):
    with pytest.raises(LoadError, match="changes the state"):
        compile_model(probe.load(MODEL.replace("BODY", body), folder)())


@pytest.mark.parametrize(
    ("declaration", "decorator", "later"),
    [
        ("V = Version(1)", "@action(p=P)", "self.V.new()"),
        ("rows = table(Record(v=Bool()), count=1)", "@transaction(p=P)", "self.rows.count()"),
    ],
)
def test_a_pop_is_refused_before_a_call_that_is_hoisted_too(declaration, decorator, later, probe, folder):
    text = f"""
from quorate import Version, table, transaction

class M(Model):
    P = Node(2)
    {declaration}
    log = Seq(Bool(), 1, init=(True,))
    last = Bool(init=False)

    def store(self, item, other):
        self.last = item

    {decorator}
    def take(self, p):
        self.store(self.log.pop(), {later})
"""
    with pytest.raises(LoadError, match="cannot be used in an expression"):
        compile_model(probe.load(text, folder)())
