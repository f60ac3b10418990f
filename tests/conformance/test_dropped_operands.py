"""An operand that Python evaluates keeps its runtime error, even if the result does not depend on its value."""

import random
import textwrap

import pytest

from quorate.compiler import ir
from quorate.compiler.compile import compile_model
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import LoadError

pytestmark = pytest.mark.never_sampled

MODEL = """
class M(Model):
    N = Node(2)
    Small = Int(0, 2)
    Entry = Record(term=Small)
    x = Int(0, 3, init=0)
    flag = Bool(init=False)
    group = Set(N, init=set())
    log = Seq(Small, 2, init=())
    term = Map(N, Small, init=0)
    vote = Option(N, init=None)
    last = Option(Entry, init=None)
    nested = Map(Int(0, 1), Map(N, Bool()), init=False)
"""

MAPS = [
    "self.x = len(self.nested[self.x])",
    "self.flag = not self.nested[self.x]",
    "if self.nested[self.x]:\n    t = 1\nself.x = t",
    "for k in self.nested[self.x]:\n    self.x = 3",
    "self.x = sum(1 for k in self.nested[self.x].keys())",
    "self.group = set(self.nested[self.x])",
    "self.term = {k: 1 for k in self.nested[self.x]}",
    "self.x = len({k: self.log[0] for k in self.N})",
    "d = {k: self.term for k in self.group}\nself.x = len(d[n])",
]
NONES = [
    "self.flag = [None][self.x] is None or self.term[[None][self.x]] > 0",
    "if [None][self.x] is not None:\n    self.x = self.term[[None][self.x]]",
    "self.x = 1 if [None][self.x] is None else self.term[[None][self.x]]",
    "self.log = self.log[[None][self.x] :]",
    "d = {k: None for k in self.group}\nself.flag = d[n] is None",
]
UNUSED = [
    "self.x = max(self.log, default=3 // self.x)",
    "self.x = max(self.log, key=lambda t: -t, default=3 // self.x)",
    "self.vote = max(self.N, key=lambda k: self.term[k], default=[n][self.x])",
    "self.x = max([*self.log, 2], key=lambda t: (t, 3 // t))",
    "self.flag = (n, 1) in [(n, 1), (n, self.log[0])]",
    "entry = self.last\nmatch entry.term:\n    case _:\n        self.x = 1",
    "entry = self.last\nmatch self.flag, entry.term:\n    case True, 1:\n        self.x = 1",
]


@pytest.fixture
def load(probe, folder):
    """A function that returns the model with one action for each body."""

    def with_actions(bodies):
        actions = (
            f"\n    @action(n=N)\n    def example_{number}(self, n):\n{textwrap.indent(body, ' ' * 8)}\n"
            for number, body in enumerate(bodies)
        )
        return probe.load(MODEL + "".join(actions), folder)()

    return with_actions


def random_states(model, count):
    choose = random.Random(0).choice
    domains = {name: [kind.to_data(value) for value in kind.values()] for name, kind in model._meta.variables.items()}
    return [
        model._interpreter.state_from_data({name: choose(values) for name, values in domains.items()})
        for _ in range(count)
    ]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("bodies", [MAPS, NONES, UNUSED], ids=["maps", "nones", "unused"])
def test_kernel_and_smt_encoding_fail_where_cpython_does(bodies, load, probe, solved):
    model = load(bodies)
    kernel = probe.Probe(model)
    encoding = solved.Solved(model)
    failing = set()
    for state in random_states(model, 20):
        assert probe.differences(kernel, state) == [], state
        expected = solved.native_successors(probe, model, state)
        encoding.at(state)
        assert encoding.successors() == expected, state
        encoding.forget()
        failing |= {name for name, (_, _, fails) in expected.items() if fails}
    assert len(failing) == len(bodies)


@pytest.mark.parametrize(
    "body",
    [
        "self.x = len(self.nested[self.x % 2])",
        "self.group = {k for k in self.nested[0] if self.nested[1]}",
        "self.flag = (n, (1, 2)) in [(n, (1, 1)), (n, (self.x, 2))]",
        "match self.flag, self.x:\n    case _, 1:\n        self.x = 2",
    ],
)
def test_an_operand_that_cannot_fail_is_not_evaluated(body, load):
    [action] = compile_model(load([body])).actions
    read = {node.slot for node in walk_ir(action) if isinstance(node, ir.Local)}
    assigned = [node for node in walk_ir(action) if isinstance(node, ir.Assign)]
    assert all(node.slot in read for node in assigned)
    assert len(assigned) <= 1


def test_unpacking_into_no_targets_is_refused(load):
    with pytest.raises(LoadError) as raised:
        compile_model(load(["[] = self.log"]))
    assert [error.code for error in raised.value.diagnostics] == ["Q107"]
