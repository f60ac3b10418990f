"""A liveness report gives each failure once, with its cause, at the step where it happens."""

from enum import Enum

from quorate import (
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    action,
    check,
    eventually,
    receive,
    require,
    simulate,
    within,
)
from quorate.analyses.simulate.simulate import WALKS_WITHOUT_PROPERTIES
from quorate.data.errors import Exit
from quorate.execution.trace_files.load_trace import read_trace
from quorate_reports.commands.check.next_commands import suggest_next_steps
from quorate_reports.commands.check.options import CheckOptions
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.text.equivalent_lassos import group_equivalent
from quorate_reports.text.result import check_to_text, counterexamples


class Vote(Model):
    max_crashes = Bound(1)
    Server = Node(3)
    term = Map(Server, Int(0, 1), init=1)
    voted = Map(Server, Bool(), init=False)
    crashes = Int(0, max_crashes, init=0)

    def acceptable(self, s):
        if self.term[s] == 0:  # noqa: SIM103 - the explanation must follow an early return
            return False
        return True

    @action(s=Server)
    def crash(self, s):
        within(self.crashes < self.max_crashes)
        self.crashes += 1
        self.term[s] = 0

    @action(s=Server, fair="weak", fair_per=("s",))
    def vote(self, s):
        grant = not self.voted[s] and self.acceptable(s)
        if grant:
            self.voted[s] = True

    @eventually(s=Server)
    def votes(self, s):
        return self.voted[s]


class Status(Enum):
    UP, DOWN = range(2)


class Call(Model):
    Peer = Node(2)
    Ask = Message(src=Peer, dst=Peer)
    network = Network(Ask)
    status = Map(Peer, Status, init=Status.UP)
    asked = Bool(init=False)
    answered = Bool(init=False)

    @action(a=Peer, b=Peer, fair="weak")
    def ask(self, a, b):
        require(a != b and not self.asked)
        self.asked = True
        self.network.send(self.Ask(src=a, dst=b))

    @action(p=Peer)
    def stop(self, p):
        require(self.asked)
        self.status[p] = Status.DOWN

    @receive(Ask, fair="weak")
    def on_ask(self, m):
        require(self.status[m.dst] == Status.UP)
        self.answered = True

    @eventually
    def served(self):
        return self.answered


def test_symmetric_instances_are_printed_once():
    text = check_to_text(check(Vote, z3_time=0))
    assert text.count("Counterexample") == 1
    assert "votes(s2) and votes(s3)" in text
    assert "because term[s1] == 0" in text


def test_equal_lassos_with_different_causes_are_not_grouped():
    class Uneven(Model):
        Server = Node(3, symmetric=False)
        voted = Map(Server, Bool(), init=False)
        term = Int(0, 2, init=0)

        @action
        def advance(self):
            self.term = 2

        @action(s=Server, fair="weak")
        def vote(self, s):
            require(self.term == 1 if s.index == 0 else self.term == 2)
            self.voted[s] = True

        @eventually(s=Server)
        def votes(self, s):
            return self.voted[s]

    groups = group_equivalent(counterexamples(check(Uneven, z3_time=0)))
    assert list(map(len, groups)) == [1, 2]


def test_rejection_is_drawn_after_its_cause(tmp_path):
    path = tmp_path / "served.json"
    check(Call, z3_time=0).trace.save(path)
    [arrow] = build_diagram(read_trace(path)).arrows
    assert (arrow.start, arrow.last_row) == (1, 2)


def test_simulation_is_not_suggested_for_liveness():
    result = check(Vote, max_states=1, z3_time=0)
    steps = suggest_next_steps(Vote(), result, CheckOptions("vote.py"), ())
    assert result.trace is None
    assert not any("simulate" in step.command for step in steps)


def test_simulation_of_only_temporal_properties_ends_early():
    result = simulate(Vote, seed=1)
    assert (result.exit_code, result.walks.count) == (Exit.VACUOUS, WALKS_WITHOUT_PROPERTIES)
