"""The capacity of a collection applies when the step ends, whether or not the action compiles.

Version 2.0.0 reported an error in compiled code at once. The counts follow by hand: the log is any list of at most two
bits, of which there are seven.
"""

import textwrap

import pytest

from quorate import bounded_check, check, compare, prove, simulate
from quorate.compiler.build import ModelBuild
from quorate.data.errors import NotCompiledError

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow]

MODEL = """
class M(Model):
    Bit = Int(0, 1)
    log = Seq(Bit, 2, init=[])
    size = Int(0, 3, init=0)

    @action(v=Bit)
    def slide(self, v):
{body}
        self.size = len(self.log)

    @invariant
    def counted(self):
        return self.size == len(self.log)
"""
SLIDE = "self.log.append(v)\nif len(self.log) > 2:\n    self.log.pop(0)"
IN_CPYTHON = "while False:\n    pass\n"


@pytest.fixture
def load(probe, tmp_path):
    return lambda body: probe.load(MODEL.format(body=textwrap.indent(body, " " * 8)), tmp_path)()


@pytest.mark.parametrize("prefix", ["", IN_CPYTHON])
@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        (SLIDE, "holds"),
        ("self.log = self.log + [v]\nself.log = self.log[-2:]", "holds"),
        ("self.log.append(v)\nrequire(len(self.log) <= 2)", "holds"),
        ("self.log.append(v)\nwithin(len(self.log) <= 2)", "holds within bounds"),
    ],
)
def test_overflow_inside_a_step_is_legal(load, prefix, body, verdict):
    result = check(load(prefix + body))
    assert (result.verdict.name, result.states.distinct) == (verdict, 7)


@pytest.mark.parametrize("prefix", ["", IN_CPYTHON])
@pytest.mark.parametrize(
    ("body", "kind"),
    [
        ("self.log.append(v)", "capacity"),
        ("self.log.append(v)\nif len(self.log) > 2 and v:\n    self.log.pop(0)", "capacity"),
        (f"{SLIDE}\n    assert False", "assert"),
    ],
)
def test_error_is_that_of_the_whole_step(load, prefix, body, kind):
    trace = check(load(prefix + body)).trace
    assert (trace.fault.kind, len(trace.steps)) == (kind, 3)


def test_violation_after_an_overflow_is_found(load):
    model = load(f"{SLIDE}\n    self.size = 0\n    return")
    assert check(model).trace.property == "counted"
    assert simulate(model, seed=1, walks=20).trace.property == "counted"


def test_other_analyses_agree(load):
    assert compare(load(SLIDE), load(IN_CPYTHON + SLIDE)).same
    assert simulate(load(SLIDE), seed=1, walks=20).trace is None
    model = load(SLIDE)
    [state] = model.initial_states()
    for _ in range(3):
        state = model.successors(state)[-1].state
    assert list(state["log"]) == [1, 1]


def test_overflow_in_a_stub_is_legal(probe, tmp_path):
    """A step invariant in CPython makes a stub of each action. `seen` is free once the log is full: 2 + 4 states."""
    source = """
class M(Model):
    log = Seq(Int(0, 0), 1, init=[])
    side = Bool(init=False)
    seen = Bool(init=False)

    @action
    def flip(self):
        self.side = not self.side

    @action
    def slide(self):
        self.log.append(0)
        if len(self.log) > 1:
            self.log.pop(0)
            self.seen = self.side

    @step_invariant
    def grows(old, new):
        return str(len(new.log)) >= str(len(old.log))
"""
    assert check(probe.load(source, tmp_path)).states.distinct == 6


@pytest.mark.parametrize(
    ("change", "states"),
    [
        ("self.log.append(pick)\nif len(self.log) > 2:\n    self.log.pop(0)", 7),
        ("self.log = [pick + 2]\nself.log[0] -= 2", 3),
    ],
)
def test_action_with_a_pick_may_exceed_a_type(load, change, states):
    model = load(f"pick = max({{0, v}}, key=lambda bit: 0)\n{change}")
    assert ModelBuild(model).fallback() is None
    result = check(model)
    assert (result.verdict.name, result.states.distinct) == ("holds", states)


def test_analyses_of_the_ir_refuse(load, tmp_path):
    for options in {"audit": True}, {"reduce": True}, {"store": tmp_path / "store"}:
        with pytest.raises(NotCompiledError, match="must compile"):
            check(load(SLIDE), **options)
    with pytest.raises(NotCompiledError, match="must compile"):
        bounded_check(load(SLIDE), max_depth=4)
    for prefix in "", IN_CPYTHON:
        with pytest.raises(NotCompiledError, match="must compile"):
            prove(load(prefix + SLIDE))


def test_action_without_a_reachable_overflow_stays_compiled(load):
    result = check(load(f"require(self.size < 2)\n{SLIDE}"))
    assert (result.states.distinct, result.is_interpreted) == (7, False)


@pytest.mark.parametrize("write", ["self.log[p].append(0)", "self.log[p] = [2 * len(self.log[p])]"])
def test_broadcast_may_overflow_before_it_is_pruned(probe, tmp_path, write):
    """Both nodes get one entry and one message. The second broadcast exceeds a type, but is pruned in every order."""
    source = f"""
class M(Model):
    N = Node(2)
    Ask = Message(src=N, dst=N)
    net = Network(Ask, order="fifo", capacity=1, when_full="prune")
    log = Map(N, Seq(Int(0, 1), 1), init=[])

    @action
    def tell(self):
        for p in set(self.N):
            {write}
            self.net.send(self.Ask(src=p, dst=p))

    @invariant
    def even(self):
        return len(self.net) != 1
"""
    result = check(probe.load(source, tmp_path))
    assert (result.verdict.name, result.states.distinct) == ("holds within bounds", 2)
