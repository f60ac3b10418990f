"""A counterexample says why: what blocks a stuck run, ignores a message or sets a flag, and how data flows."""

from dataclasses import dataclass, replace

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Var,
    action,
    check,
    eventually,
    init,
    invariant,
    process,
    receive,
    require,
    within,
)
from quorate.data.trace import BlockedStep
from quorate.data.verdict import Violated
from quorate.execution.explanation.explain_violation import without_fairness_notes
from quorate.execution.trace_building import participants
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.html.traces import trace_to_html
from quorate_reports.text.trace import trace_to_text

MAX_TERM = 2


def counterexample(model, **options):
    return check(model, z3_time=0, threads=1, **options).trace


def assert_reported(trace, folder, *texts):
    """Assert that every report of the trace has the texts, also after it is saved and loaded."""
    for name in ("trace.json", "trace.itf.json"):
        trace.save(folder / name)
        loaded = read_trace(folder / name)
        for report in (trace_to_text(loaded, width=200), sequence_to_svg(build_diagram(loaded)), trace_to_html(loaded)):
            for text in texts:
                assert text in report.replace("&lt;", "<").replace("&gt;", ">")


class Election(Model):
    term = Int(0, MAX_TERM, init=0)
    candidate = Bool(init=False)
    leader = Bool(init=False)

    @action(fair="weak")
    def campaign(self):
        require(not self.candidate and not self.leader)
        require(self.term < MAX_TERM)
        self.term += 1
        self.candidate = True

    @action
    def time_out(self):
        require(self.candidate)
        self.candidate = False

    @action(fair="strong")
    def win(self):
        require(self.candidate)
        self.candidate, self.leader = False, True

    @eventually
    def elects(self):
        return self.leader


def test_stuck_run_names_the_guards_of_fair_actions_and_the_bound(tmp_path):
    trace = counterexample(Election)
    assert trace.blocked == (
        BlockedStep("campaign", "guard", "term < MAX_TERM (both 2)", counter="term", cells=(("term",),)),
        BlockedStep("win", "guard", "candidate (it is False)", cells=(("candidate",),)),
    )
    assert_reported(trace, tmp_path, "campaign needs term < MAX_TERM (both 2)", "bound may be the cause")


def test_following_the_advice_on_a_bound_removes_the_counterexample():
    class Bounded(Election):
        @action(fair="weak")
        def campaign(self):
            require(not self.candidate and not self.leader)
            within(self.term < MAX_TERM)
            self.term += 1
            self.candidate = True

    assert not isinstance(check(Bounded, z3_time=0).verdict, Violated)


def test_bound_is_not_blamed_if_a_later_guard_is_also_false():
    class TwoGuards(Model):
        term = Int(0, 1, init=0)
        is_idle = Bool(init=True)

        @action
        def campaign(self):
            require(self.term < 1)
            require(self.is_idle)
            self.term += 1
            self.is_idle = False

    [step] = counterexample(TwoGuards, deadlock=True).blocked
    assert step == BlockedStep("campaign", "guard", "term < 1 (it is 1)", cells=(("term",),))


class Philosophers(Model):
    Seat = Int(0, 7)
    holds = Map(Seat, Bool(), init=False)
    eats = Bool(init=False)

    @action(p=Seat)
    def take_left(self, p):
        require(not self.holds[p])
        self.holds[p] = True

    @action(p=Seat)
    def take_right(self, p):
        require(self.holds[p])
        right = (p + 1) % 8
        require(not self.holds[right])
        self.eats = not self.eats


def test_deadlock_lists_the_closest_steps_first_and_limits_them():
    assert [(step.call, step.condition) for step in counterexample(Philosophers, deadlock=True).blocked] == [
        ("take_right(0)", "not holds[1]"),
        ("take_right(1)", "not holds[2]"),
        ("take_right(2)", "not holds[3]"),
        ("take_left(0)", "not holds[0]"),
    ]


def test_fair_cycle_lists_only_steps_that_are_blocked_in_all_its_states():
    class Retries(Model):
        phase = Int(0, 1, init=0)
        acks = Int(0, 1, init=0)
        done = Bool(init=False)

        @action(fair="weak")
        def retry(self):
            self.phase = 1 - self.phase

        @action(fair="weak")
        def acknowledge(self):
            require(self.phase == 1)
            self.acks = 1

        @action(fair="weak")
        def commit(self):
            require(self.phase == 1)
            require(self.acks > 0)
            self.done = True

        @eventually
        def finishes(self):
            return self.done

    trace = counterexample(Retries)
    assert trace.blocked == (BlockedStep("commit", "guard", "acks > 0 (it is 0)", after_step=1, cells=(("acks",),)),)
    plain = without_fairness_notes(replace(trace, reasons=("no fairness assumption  is false", *trace.reasons)))
    assert trace.fairness_notes
    assert plain.reasons == ("no fairness assumption  is false", *trace.reasons[: -len(trace.fairness_notes)])


def test_blocked_process_names_the_guard_at_its_label():
    class Waits(Model):
        is_open = Bool(init=False)

        @process
        def visit(self):
            yield "knock"
            yield "enter"
            require(self.is_open)

    [step] = counterexample(Waits, deadlock=True).blocked
    assert step == BlockedStep("enter", "guard", "is_open (it is False)", cells=(("is_open",),))


@dataclass
class Voter:
    has_voted: bool = False


class Votes(Model):
    style = Param(0)
    Server = Node(2)
    Ask = Message(src=Server, dst=Server)
    network = Network(Ask, duplicates=False, capacity=1)
    learner = Var(Server, init=...)
    voters = Map(Server, Voter, init=Voter())
    asked = Bool(init=False)

    @init(s=Server)
    def start(self, s):
        self.learner = s

    @action(s=Server, t=Server, fair="weak")
    def campaign(self, s, t):
        require(not self.asked and s != t and s != self.learner)
        self.asked = True
        self.network.send(self.Ask(src=s, dst=t))

    @receive(Ask, fair="weak")
    def vote(self, m):
        if self.style == 0:
            if m.dst == self.learner:
                return
            self.voters[m.dst].has_voted = True
        elif self.style == 1:
            self.vote_if_allowed(m.dst)
        else:
            if m.dst == self.learner: return  # noqa: E701  # fmt: skip
            self.voters[m.dst].has_voted = True

    def vote_if_allowed(self, server):
        voter = self.voters[server]
        is_allowed = voter.has_voted or server != self.learner
        if is_allowed:
            voter.has_voted = True

    @eventually
    def elects(self):
        return any(voter.has_voted for voter in self.voters.values())


@pytest.mark.parametrize(
    ("style", "condition"),
    [
        (0, "m.dst == learner (both s1)"),
        (1, "not voters[s1].has_voted and s1 == learner"),
        (2, "m.dst == learner (both s1)"),
    ],
)
def test_ignored_message_names_the_condition(style, condition):
    assert counterexample(Votes(style=style)).steps[-1].ignored_because == condition


def test_reports_show_the_role_and_the_refusal(tmp_path):
    trace = counterexample(Votes)
    assert [lane.title for lane in build_diagram(trace).lanes if lane.is_node] == ["s1, learner", "s2"]
    assert_reported(trace, tmp_path, "because m.dst == learner (both s1)", "vote has no Ask to receive")


def test_condition_with_a_side_effect_is_omitted():
    class Counts(Votes):
        @receive(Votes.Ask, fair="weak")
        def vote(self, m):
            tickets = [2, 1, 0]
            if tickets.pop() < 5:
                return

    assert counterexample(Counts).steps[-1].ignored_because == ""


@pytest.mark.hidden_bug("no attribute 'of_step'|'NoneType' object is not callable")
def test_failing_explanation_keeps_the_counterexample(monkeypatch):
    monkeypatch.setattr(participants, "StepReplay", None)
    monkeypatch.setattr(participants, "blocked_steps", None)
    trace = counterexample(Votes)
    assert (len(trace), trace.blocked, trace.steps[-1].ignored_because) == (3, (), "")


def test_malformed_blocked_step_is_refused():
    data = trace_to_data(counterexample(Election))
    with pytest.raises(ValueError, match="blocked"):
        trace_from_data(data | {"blocked": [{"call": "win", "cause": "luck", "condition": ""}]})


class Replicas(Model):
    style = Param(0)
    Server = Node(3)
    primary = Var(Server, init=...)
    store = Map(Server, Int(0, 1), init=0)
    link = Map(Server, Map(Server, Bool()), init=True)
    committed = Int(0, 1, init=0)
    stale_read = Bool(init=False)

    @init(s=Server)
    def start(self, s):
        self.primary = s

    @action(a=Server, b=Server)
    def split(self, a, b):
        require(a != b and all(self.link[s][t] for s in self.Server for t in self.Server))
        self.link[a][b] = self.link[b][a] = False

    @action
    def write(self):
        self.store[self.primary] = 1

    @action(s=Server)
    def pull(self, s):
        require(self.link[s][self.primary])
        self.store[s] = self.store[self.primary]

    @action
    def commit(self):
        require(all(self.store[s] == 1 or not self.link[s][self.primary] for s in self.Server))
        self.committed = 1

    @action(s=Server)
    def read(self, s):
        value = self.store[s]
        if self.style == 0:
            self.stale_read |= value < self.committed
        elif self.style == 1:
            assert value >= self.committed
        elif self.style == 2:
            self.store[s] = self.committed
            assert value >= self.store[s]
        elif value < self.committed:
            self.stale_read = True

    @invariant
    def reads_are_fresh(self):
        return not self.stale_read


@pytest.mark.parametrize("style", [0, 1, 3])
def test_flag_or_assertion_is_explained_by_its_condition(style, tmp_path):
    trace = counterexample(Replicas(style=style))
    assert set(trace.decided_by) - {("stale_read",)} == {("store", "s3"), ("committed",)}
    assert_reported(trace, tmp_path, "store[s3] < committed (0 < 1)")


def test_value_that_the_failing_step_has_changed_is_not_marked():
    trace = counterexample(Replicas(style=2))
    assert (trace.summary, trace.decided_by) == ("the assertion fails because value < store[s3] (0 < 1)", ())


def test_copy_points_to_the_node_that_changes_and_a_cut_link_is_no_call():
    diagram = build_diagram(counterexample(Replicas))
    rows = {row.action: row for row in diagram.rows}
    assert (rows["split"].partners, rows["split"].callee) == ((2,), None)
    assert (rows["pull"].lane, rows["pull"].callee, rows["pull"].is_pull) == (1, 0, True)
    assert "n0->>n1: pull" in sequence_to_mermaid(diagram)


def test_copy_from_an_argument_is_no_idle_call():
    class Merge(Model):
        Replica = Node(2)
        has = Map(Replica, Bool(), init=False)
        wrote = Map(Replica, Bool(), init=False)

        @action(r=Replica)
        def write(self, r):
            self.has[r] = self.wrote[r] = True

        @action(a=Replica, b=Replica)
        def merge(self, a, b):
            self.has[a] = self.has[b]

        @invariant
        def keeps_data(self):
            return all(self.has[r] for r in self.Replica if self.wrote[r])

    diagram = build_diagram(counterexample(Merge))
    assert (diagram.rows[-1].is_pull, diagram.rows[-1].is_idle_call) == (True, False)
    assert "n1->>n0: merge" in sequence_to_mermaid(diagram)
