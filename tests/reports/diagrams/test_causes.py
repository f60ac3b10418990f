"""A diagram draws the cause: lanes for the nodes that act, calls to the nodes whose state is used, and both sides of
the failing comparison with their last writes. The expected values follow from reading each model."""

import enum
import json
from dataclasses import replace

import pytest
from bs4 import BeautifulSoup

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Party,
    Record,
    Seq,
    Set,
    action,
    invariant,
    receive,
    require,
    table,
    transaction,
    within,
)
from quorate.analyses.disk_search.resume_key import compute_resume_key
from quorate.compiler.build import ModelBuild
from quorate.data.errors import DeclarationError
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.native_run import Execution
from quorate.execution.trace_building.bound_counters import bound_counters
from quorate.execution.trace_building.participants import Participants
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_json
from quorate.language.actions import ignoring_bounds
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.html.traces import trace_to_html
from quorate_reports.text.values import format_step


def trace_of(model, *calls, violates=None):
    """Take the step for each call, which is an action name followed by its arguments."""
    run = Execution(model.initial_states()[0])
    for call in calls:
        name, *arguments = call.split()
        steps = model._interpreter.transitions(run.last_state, only=name)
        run = run.extended(next(step for step in steps if [*map(str, step.arguments.values())] == arguments))
    if violates is None:
        return Participants(model).trace("run", None, run)
    [prop] = [prop for prop in model._meta.model_properties() if prop.name == violates]
    assert not prop.predicate(model.at(run.last_state))
    return Participants(model).trace(prop.kind, violates, run, reason=explain_property(prop, model.at(run.last_state)))


def store(name, **options):
    """Return a model in which clients mark the nodes of the type `name`, which never act."""

    def mark(self, c, x):
        self.marked[x] = True

    client, passive = Node(1), Node(2, prefix="x", **options)
    members = {"Client": client, name: passive, "marked": Map(passive, Bool(), init=False)}
    members |= {"busy": Map(client, Bool(), init=False), "mark": action(c=client, x=passive)(mark)}
    return type("Store", (Model,), members)()


@pytest.mark.parametrize(
    ("name", "data", "has_lanes"),
    [("Shelf", None, False), ("Replica", None, True), ("Shelf", False, True), ("Replica", True, False)],
)
def test_a_type_that_never_acts_is_data_unless_its_name_or_declaration_differs(name, data, has_lanes):
    assert Participants(store(name, data=data)).lanes == (("c1", "x1", "x2") if has_lanes else ("c1",))


def test_declaring_data_keeps_stored_searches():
    models = [store("Shelf", data=data) for data in (None, True, False)]
    first, *others = (compute_resume_key(model, ModelBuild(model).system(), (), {}) for model in models)
    assert others == [first, first]


def test_data_must_be_a_boolean():
    with pytest.raises(DeclarationError, match="data must be True or False"):
        store("Shelf", data="yes")


class Mirror(Model):
    owner = Party()
    peer = Party()
    Key = Node(2)
    truth = Map(Key, Int(0, 2), init=0)
    copy = Map(Key, Int(0, 2), init=0)

    @action(k=Key, o=owner)
    def write(self, k, o):
        self.truth[k] += 1

    @action(k=Key, p=peer)
    def fetch(self, k, p):
        self.copy[k] = self.truth[k]

    @action(k=Key)
    def expire(self, k):
        self.copy[k] = 0

    @invariant
    def fresh(self):
        return all(self.copy[k] == value for k, value in self.truth.items())


def marked(diagram, flag):
    """Return (row, lane name, variable) for each value that has a flag."""
    return {
        (number, lane.name, value.variable)
        for number, row in enumerate(diagram.rows)
        for lane, values in zip(diagram.lanes, row.lane_values, strict=True)
        for value in values
        if getattr(value, flag)
    }


@pytest.fixture
def stale():
    return trace_of(Mirror(), "write k1 owner", "fetch k1 peer", "write k1 owner", "fetch k2 peer", violates="fresh")


def test_both_sides_and_their_last_writes_are_marked_on_the_lanes_of_their_parties(stale):
    diagram = build_diagram(stale)
    assert [lane.name for lane in diagram.lanes] == ["owner", "peer"]
    assert marked(diagram, "is_blamed") == {(4, "owner", "truth[k1]"), (4, "peer", "copy[k1]")}
    assert marked(diagram, "is_last_write") == {(3, "owner", "truth[k1]"), (2, "peer", "copy[k1]")}
    assert [row.is_last_write for row in diagram.rows] == [False, False, True, True, False]


def test_a_key_is_no_actor():
    assert trace_of(Mirror(), "expire k1").steps[1].actor == ""


def test_the_timeline_of_a_page_starts_with_the_failing_step(stale):
    timeline = BeautifulSoup(trace_to_html(stale), "html.parser").select_one(".timeline")
    first, *rows = timeline.select(".entry")
    calls = [row.strong.text for row in rows]
    assert first.strong.text == calls[4]
    assert "k2" in calls[4]
    assert [value.text.replace(" ", "") for value in first.select(".blamed")] == ["truth[k1]=2✗", "copy[k1]=1✗"]
    assert [number for number, row in enumerate(rows) if "last write" in row.text] == [2, 3]


class Cluster(Model):
    changes = Param(2)
    Server = Node(2)
    log = Map(Server, Seq(Int(0, 1), 2), init=())
    cached = Map(Server, Int(0, 1), init=0)
    sent_to = Map(Server, Map(Server, Bool()), init=False)
    informed = Set(Server, init=set())
    changed = Int(0, 2, init=0)
    turns = Int(0, 2, init=2)
    epoch = Int(0, 2, init=0)

    @action(i=Server, j=Server)
    def change(self, i, j):
        require(i != j and self.changed < self.changes)
        self.changed += 1
        self.sent_to[i][j] = True
        self.log[i].append(1)

    @action(i=Server, j=Server)
    def ask(self, i, j):
        require(self.turns > 0)
        self.turns = self.turns - 1
        self.cached[i] = 1
        require(self.cached[j] >= 0)

    @action(i=Server, j=Server)
    def reset(self, i, j):
        self.cached[j] = 0

    @action(i=Server, j=Server)
    def inform(self, i, j):
        within(self.epoch < 1)
        self.cached[i] = self.epoch
        self.epoch += 1
        self.informed.add(j)

    def newest(self, i):
        return self.log[i][-1] if self.log[i] else 0

    def believed(self, i):
        return self.cached[i]

    @invariant
    def through_helpers(self):
        return all(self.believed(i) == self.newest(i) for i in self.Server)

    @invariant
    def through_a_generator(self):
        return all(entry == self.cached[i] for i in self.Server for entry in self.log[i])

    @invariant
    def through_a_filter(self):
        return not any(True for i in self.Server for entry in self.log[i] if entry != self.cached[i])

    @invariant
    def through_a_count(self):
        return sum(1 for i in self.Server for entry in self.log[i] if entry != self.cached[i]) == 0

    @invariant
    def through_a_loop(self):
        for i in self.Server:
            for entry in self.log[i]:
                if entry != self.cached[i]:
                    return False
        return True

    @invariant
    def through_locals(self):
        for i in self.Server:
            newest = self.newest(i)
            believed = self.cached[i]
            if newest != believed:
                return False
        return True

    @invariant
    def through_a_sum(self):
        return sum(self.cached.values()) == self.changed


@pytest.mark.parametrize("way", ["helpers", "a_generator", "a_filter", "a_loop", "locals"])
def test_both_sides_decide_however_they_are_read(way):
    trace = trace_of(Cluster(), "change s1 s2", violates=f"through_{way}")
    assert set(trace.decided_by) == {("cached", "s1"), ("log", "s1", "0")}


def test_the_counted_elements_decide():
    assert ("log", "s1", "0") in trace_of(Cluster(), "change s1 s2", violates="through_a_count").decided_by


def test_every_term_of_a_sum_decides_and_a_counter_that_the_property_reads_is_drawn():
    diagram = build_diagram(trace_of(Cluster(), "change s1 s2", violates="through_a_sum"))
    assert marked(diagram, "is_blamed") == {(1, "s1", "cached"), (1, "s2", "cached"), (1, "changed", "changed")}


def test_only_a_node_whose_state_is_read_or_written_is_called():
    rows = build_diagram(trace_of(Cluster(), "change s1 s2", "ask s1 s2", "reset s1 s2", "inform s1 s2")).rows[1:]
    assert [row.callee for row in rows] == [None, 1, 1, 1]
    assert (rows[0].partners, rows[0].short_call) == ((), "change(j=s2)")


def test_a_step_beyond_the_bounds_is_drawn():
    model = Cluster()
    run = Execution(model.initial_states()[0])
    with ignoring_bounds():
        for _ in range(2):
            run = run.extended([*model._interpreter.transitions(run.last_state, only="inform")][1])
    assert len(build_diagram(Participants(model).trace("run", None, run)).rows) == 3


def test_a_counter_that_only_guards_read_has_no_lane():
    assert bound_counters(Cluster()) == ("changed", "turns")
    trace = trace_of(Cluster(), "change s1 s2")
    assert [lane.name for lane in build_diagram(trace).lanes] == ["s1", "s2"]
    assert "changed" in [lane.name for lane in build_diagram(replace(trace, diagram_variables=("changed",))).lanes]


class Events(Model):
    Writer = Node(1)
    events = table(Record(by=Writer, size=Int(0, 2)), id=Int(1, 2), rows=None)

    def is_known(self, w):
        count = self.events.filter(by=w, size__gt=0).count()
        return count > 0

    @transaction(w=Writer)
    def append(self, w):
        require(not self.events.filter(by=w).exists())
        require(not self.is_known(w))
        self.events.create(by=w, size=1)


def database_trace():
    model = Events()
    run = Execution(model.initial_states()[0])
    for _ in range(4):
        run = run.extended(model.successors(run.last_state)[0])
    return Participants(model).trace("run", None, run)


def test_a_select_shows_its_condition_and_no_generated_name_appears():
    assert [format_step(step) for step in database_trace().steps[1:]] == [
        "w1: SELECT events WHERE by=w1 → False",
        "w1: require(not events.filter(by=w).exists())",
        "w1: SELECT COUNT events WHERE by=w1 AND size > 0 → 0",
        "w1: require(not is_known(w))",
    ]


def test_saved_traces_keep_what_their_diagrams_need(stale):
    for trace in (stale, trace_of(Cluster(), "change s1 s2"), database_trace()):
        assert trace_from_data(json.loads(trace_to_json(trace))) == trace


class Prewrites(Model):
    Key = Node(2)
    Prewrite = Message(key=Key)
    network = Network(Prewrite)
    locked = Map(Key, Bool(), init=False)

    @action()
    def begin(self):
        for key in self.Key:
            self.network.send(self.Prewrite(key=key))

    @receive(Prewrite)
    def prewrite(self, m):
        self.locked[m.key] = True


def test_a_key_that_receives_messages_has_a_lane():
    diagram = build_diagram(trace_of(Prewrites(), "begin", "prewrite Prewrite(key=k2)"))
    assert [diagram.lanes[row.lane].name for row in diagram.rows[1:]] == ["Prewrites", "k2"]


class Opinions(Model):
    Reader = Node(2)
    Replica = Node(3, data=False)
    Health = enum.Enum("Health", "UP DOWN")
    view = Map(Reader, Map(Replica, Health), init=Health.UP)

    @action(r=Reader, s=Replica)
    def suspect(self, r, s):
        self.view[r][s] = self.Health.DOWN

    @invariant
    def trusting(self):
        return all(self.Health.DOWN not in view.values() for view in self.view.values())


def test_only_the_deciding_entry_of_a_nodes_map_is_marked_and_its_badge_names_the_key():
    diagram = build_diagram(trace_of(Opinions(), "suspect r2 r1", violates="trusting"))
    assert marked(diagram, "is_blamed") == {(1, "Reader r2", "view[r1]")}
    assert ">view[r1] DOWN<" in sequence_to_svg(diagram)
