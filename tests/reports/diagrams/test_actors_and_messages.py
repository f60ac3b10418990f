"""The lanes of actors that are not nodes, and the fate and label of each message in a sequence diagram."""

from dataclasses import replace

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Party,
    Set,
    action,
    check,
    eventually,
    receive,
    require,
    with_faults,
)
from quorate.execution.native_run import Execution
from quorate.execution.trace_building.participants import Participants
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate_models.paxos import Paxos
from quorate_models.paxos_roles import PaxosRoles
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.message_labels import DrawnMessage, label_messages
from quorate_reports.text.view import StateView


def trace_of(model, *calls, kind="run", loop=None):
    """Take the first matching step for each call, written as an action name and a part of its formatted arguments."""
    run = Execution(model.initial_states()[0])
    for call in calls:
        name, _, arguments = call.partition(" ")
        steps = model._interpreter.transitions(run.last_state, only=name)
        step = next(step for step in steps if arguments in str(dict(step.arguments)))
        if step.fault is not None:
            return Participants(model).trace("fault", None, run, step.fault)
        run = run.extended(step)
    return Participants(model).trace(kind, None, run, loop=loop)


def lanes_of_steps(trace):
    diagram = build_diagram(trace)
    return [None if row.lane is None else diagram.lanes[row.lane].name for row in diagram.rows[1:]]


def without_new_fields(trace):
    return replace(trace, steps=tuple(replace(step, actor="", read=()) for step in trace.steps))


@pytest.fixture(scope="module")
def ballots():
    promises = [f"promise 'a': a{number}" for number in (1, 2, 3)]
    return trace_of(Paxos(), "prepare 0", *promises, "prepare 1", "propose_any {a1, a3}")


def test_each_ballot_has_a_lane(ballots):
    assert lanes_of_steps(ballots) == ["ballot 0", "a1", "a2", "a3", "ballot 1", "ballot 0"]
    assert lanes_of_steps(without_new_fields(ballots)) == ["b=0", "a1", "a2", "a3", "b=1", "b=0"]
    assert build_diagram(ballots).rows[1].short_call == "prepare"


def test_only_the_promises_of_the_quorum_are_read(ballots):
    diagram = build_diagram(ballots)
    assert [(arrow.status, arrow.start, arrow.target) for arrow in diagram.incoming_arrows[6]] == [
        ("read", 2, 3),
        ("read", 4, 3),
    ]
    assert [arrow.start for arrow in diagram.arrows if arrow.status == "in flight"] == [3, 5, 6]
    assert trace_from_data(trace_to_data(ballots)) == ballots


def test_handler_runs_on_the_actor_whose_state_it_changes():
    # Proposer 1 uses number 3 for its second attempt.
    calls = ["prepare 1", "prepare 1", "prepare 2", "promise num=3", "hear_promise"]
    trace = trace_of(PaxosRoles(attempts=2), *calls)
    assert lanes_of_steps(trace) == ["proposer 1", "proposer 1", "proposer 2", "a1", "proposer 1"]
    diagram = build_diagram(replace(trace, diagram_variables=("number",)), StateView.default(trace))
    values = diagram.rows[-1].lane_values[diagram.rows[-1].lane]
    assert [value.text for value in values if value.variable == "number"] == ["3"]


class RoundsThatOverflow(Model):
    Worker = Node(1)
    Round = Int(0, 1)
    Amount = Int(0, 1)
    tries = Map(Round, Int(0, 1), init=0)
    busy = Map(Worker, Bool(), init=False)

    @action(w=Worker)
    def work(self, w):
        self.busy[w] = True

    @action(r=Round)
    def attempt(self, r):
        self.tries[r] += 1

    @action(amount=Amount)
    def pay(self, amount):
        require(amount > 0)


def test_data_argument_is_no_actor_and_failing_step_stays_on_its_actor():
    trace = trace_of(RoundsThatOverflow(), "pay", "attempt 1", "attempt 1")
    assert lanes_of_steps(trace) == [None, "round 1", "round 1"]
    assert lanes_of_steps(without_new_fields(trace)) == [None] * 3


@pytest.mark.parametrize(
    "options", [{}, {"duplicates": False, "capacity": 4}, {"order": "fifo", "capacity": 2}], ids=["set", "bag", "fifo"]
)
def test_quorum_with_a_spare_member_shows_all_its_votes(options):
    class SpareVote(Model):
        Voter = Node(4)
        chair = Party()
        Vote = Message(src=Voter, dst=chair, is_yes=Bool())
        network = Network(Vote, **options)
        passed = Bool(init=False)

        @action(v=Voter, is_yes=Bool())
        def vote(self, v, is_yes):
            self.network.send(self.Vote(src=v, dst=self.chair, is_yes=is_yes))

        @action
        def count(self):
            self.passed = sum(1 for m in self.network.of(self.Vote) if m.is_yes) >= 2

    votes = [f"vote v{number}, 'is_yes': {number != 2}" for number in (1, 2, 3, 4)]
    trace = trace_of(SpareVote(), *votes, "count")
    assert [message["value"]["src"] for message in trace.steps[-1].read] == ["v1", "v3", "v4"]
    assert not any(step.read for step in trace_of(SpareVote(), *votes[:2], "count").steps)


def asking(*, fair="weak", **options):
    class AsksInVain(Model):
        candidate = Party()
        voter = Party()
        Ask = Message(src=candidate, dst=voter, term=Int(0, 3))
        network = Network(Ask, **options)
        answered = Bool(init=False)

        @action(term=Int(0, 3))
        def ask(self, term):
            self.network.send(self.Ask(src=self.candidate, dst=self.voter, term=term))

        @receive(Ask, fair=fair)
        def consider(self, m):
            require(m.term > 0)
            assert m.term < 3
            if m.term == 2:
                self.answered = True

    return AsksInVain()


def fates(trace):
    return [(arrow.outcome or arrow.status, arrow.end) for arrow in build_diagram(trace).arrows]


def test_messages_at_the_end_of_a_lasso_are_rejected_ignored_or_in_flight():
    calls = ["ask 0", "ask 1", "ask 2"]
    trace = trace_of(asking(), *calls, kind="eventually", loop=3)
    assert fates(trace) == [
        ("rejected by consider() because it needs m.term > 0 (it is 0)", None),
        ("ignored by consider() because m.term != 2 (it is 1)", None),
        ("in flight", None),
    ]
    assert trace_from_data(trace_to_data(trace)) == trace
    # An unfair delivery may never happen, and a finite trace says nothing about later steps.
    assert fates(trace_of(asking(fair=None), "ask 1", kind="eventually", loop=1)) == [("in flight", None)]
    assert fates(trace_of(asking(), *calls)) == [("in flight", None)] * 3


def test_delivery_that_only_removes_its_message_is_ignored():
    model = asking(duplicates=False, capacity=2, loss=True)
    calls = ["ask 1", "consider", "ask 2", "consider", "ask 1", "lose_network", "ask 3", "consider"]
    assert fates(trace_of(model, *calls)) == [
        ("ignored by consider() because m.term != 2 (it is 1)", 2),
        ("received", 4),
        ("lost", 6),
        ("received", 8),
    ]


class Pings(Model):
    Peer = Node(2)
    Ping = Message(src=Peer, dst=Peer)
    network = Network(Ping)
    heard = Map(Peer, Bool(), init=False)

    @action(i=Peer, j=Peer)
    def ping(self, i, j):
        self.network.send(self.Ping(src=i, dst=j))

    @receive(Ping)
    def hear(self, m):
        self.heard[m.dst] = True


@pytest.mark.parametrize(("fault", "call"), [("crash", "crash p2"), ("partition", "partition")])
def test_message_that_cannot_reach_its_node_is_not_rejected(fault, call):
    trace = trace_of(with_faults(Pings, **{fault: 1})(), "ping p1, 'j': p2", call, kind="eventually", loop=2)
    assert [entry.is_rejected for entry in trace.unhandled] == [True]
    assert fates(trace) == [("in flight", None)]


class NeverAnswers(Model):
    candidate = Party()
    voter = Party()
    Ask = Message(src=candidate, dst=voter)
    network = Network(Ask)
    answered = Bool(init=False)

    @action(fair="weak")
    def ask(self):
        self.network.send(self.Ask(src=self.candidate, dst=self.voter))

    @receive(Ask, fair="weak")
    def consider(self, m):
        pass

    @eventually
    def is_answered(self):
        return self.answered


@pytest.mark.slow
def test_check_reports_the_handler_that_ignores_a_message():
    assert fates(check(NeverAnswers()).trace) == [("ignored by consider()", None)]


class Introductions(Model):
    Peer = Node(2)
    knows = Map(Peer, Set(Peer), init=set())

    @action(i=Peer, j=Peer)
    def greet(self, i, j):
        self.knows[j].add(i)


def test_call_points_from_the_first_node_to_the_second():
    rows = build_diagram(trace_of(Introductions(), "greet p2, 'j': p1", "greet p1, 'j': p1")).rows
    assert [(row.lane, row.callee) for row in rows[1:]] == [(1, 0), (0, None)]


def test_short_labels_keep_the_fields_in_which_messages_differ():
    def vote(term, choice):
        fields = {"src": "s1", "dst": "s2", "log": [1, 2, 3], "term": term, "choice": choice}
        return DrawnMessage({"tag": "Vote", "value": fields}, "s1", "s2")

    assert [label.short_fields for label in label_messages([vote(1, "s1"), vote(2, "s1")])] == ["term=1", "term=2"]
    # Both choices name an end of the arrow, but not the same end.
    labels = label_messages([vote(1, "s1"), vote(1, "s2")])
    assert [label.short_fields for label in labels] == ["choice=s1", "choice=s2"]
    assert label_messages([vote(1, "s3")]) == [("Vote", "log=[1, 2, 3], term=1, choice=s3", "")]
