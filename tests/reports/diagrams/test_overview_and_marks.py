"""The overview of a long counterexample, and the marks for new steps, lost messages and remote writes."""

import re
from dataclasses import astuple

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
    Record,
    Seq,
    action,
    after_step,
    check,
    eventually,
    invariant,
    receive,
    require,
    violates,
)
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.overview import build_overview
from quorate_reports.diagrams.sequence.overview_layout import overview_panels
from quorate_reports.diagrams.sequence.shapes import Text, wrap_text
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.html.traces import trace_to_html
from quorate_reports.text.steps import step_to_text


class Ladder(Model):
    height = Int(0, 30, init=0)

    @action
    def climb(self):
        require(self.height != 7)
        self.height += 1

    @invariant
    def low(self):
        return self.height < 20


class NoCeiling(Ladder):
    expected = violates("low")

    def climb(self):
        self.height += 1


def test_a_long_trace_leads_with_panels_around_its_new_step():
    trace = check(NoCeiling).trace
    diagram = build_diagram(trace)
    panels = build_overview(diagram)
    assert [step for panel in panels for step in range(panel.first, panel.last + 1)] == list(range(1, 21))
    assert len(panels) == 5
    assert (8, 8, ("NoCeiling: climb",)) in [(panel.first, panel.last, panel.caption) for panel in panels]
    for document in (sequence_to_svg(diagram), trace_to_html(trace)):
        parts = ["Step 8 is new", "- require(self.height != 7)", "after step 7", "▲ new step", "All 20 steps"]
        assert sorted(parts, key=document.index) == parts


class Replicas(Model):
    Server = Node(2)
    Ack = Message(src=Server, dst=Server, length=Int(0, 3), owner=Server)
    network = Network(Ack)
    log = Map(Server, Seq(Int(1, 3), 3), init=[])
    committed = Map(Server, Int(0, 3), init=0)
    ticks = Int(0, 9, init=0)

    @action(s=Server)
    def append(self, s):
        require(self.ticks == 0 and len(self.log[s]) < 3)
        self.log[s].append(3 - len(self.log[s]))

    @action(s=Server, t=Server)
    def acknowledge(self, s, t):
        require(self.ticks == 0 and s != t and len(self.log[s]) == 3 and len(self.log[t]) == 2)
        self.ticks = 1
        self.network.send(self.Ack(src=s, dst=t, length=2, owner=s))

    @action
    def wait(self):
        require(0 < self.ticks < 9)
        self.ticks += 1

    @receive(Ack)
    def on_ack(self, m):
        require(self.ticks == 9)
        self.committed[m.dst] = m.length

    @invariant
    def agree(self):
        return all(self.log[i][: self.committed[i]] != [3, 2] for i in self.Server)


@pytest.fixture(scope="module")
def late_ack():
    return build_diagram(check(Replicas).trace)


def texts_of(panel):
    return [shape for shape in panel.shapes if isinstance(shape, Text)]


def test_the_overview_shows_the_deciding_message_with_its_fields_and_the_step_that_sent_it(late_ack):
    last = overview_panels(late_ack)[-1]
    text = " ".join(shape.content for shape in texts_of(last))
    assert re.search(r"s(\d) → s\d Ack length=2, owner=s\1 sent in step 6, arrives in 15", text)
    assert any(shape.css == "tip" for shape in last.shapes)


def test_a_sequence_has_one_place_and_its_cells_have_the_colors_of_their_values(late_ack):
    panels = overview_panels(late_ack)
    cells = {(shape.css, shape.x) for panel in panels for shape in panel.shapes if shape.css.startswith("cell")}
    assert [css for css, _ in sorted(cells, key=lambda cell: cell[1])] == ["cell shade3", "cell shade2", "cell shade1"]
    [pointer] = [shape for shape in panels[-1].shapes if shape.css == "pointer"]
    assert ("cell shade1", pointer.x) in cells


class LastCommitted(Replicas):
    def agree(self):
        return all(self.committed[i] == 0 or self.log[i][self.committed[i] - 1] != 2 for i in self.Server)


@pytest.mark.parametrize(("model", "offset", "is_slice"), [(Replicas, 0, True), (LastCommitted, -1, False)])
def test_a_saved_trace_has_the_position_at_which_the_condition_indexes(model, offset, is_slice):
    trace = check(model).trace
    node = trace.steps[-1].node
    [position] = trace_from_data(trace_to_data(trace)).positions
    assert astuple(position) == (("log", node), ("committed", node), offset, is_slice)


class Terms(Model):
    """Each term has five steps. In term 3, an old request lowers the voter's promise."""

    Server = Node(2)
    Request = Message(src=Server, dst=Server, term=Int(1, 3))
    network = Network(Request)
    term = Map(Server, Int(0, 3), init=0)
    sent = Map(Server, Int(0, 3), init=3)
    promised = Map(Server, Int(0, 3), init=0)
    highest = Map(Server, Int(0, 3), init=0)
    steps = Map(Server, Bool(), init=False)

    @after_step(i=Server)
    def record(self, i):
        self.highest[i] = max(self.highest[i], self.promised[i])
        self.steps[i] = True

    @action(i=Server, j=Server)
    def campaign(self, i, j):
        require(i != j and self.term[j] == 0 and self.sent[i] == 3 and self.promised[j] == self.term[i] < 3)
        self.term[i] += 1
        self.sent[i] = 0
        self.network.send(self.Request(src=i, dst=j, term=self.term[i]))

    @action(i=Server)
    def work(self, i):
        require(self.sent[i] < 3)
        self.sent[i] += 1

    @receive(Request)
    def on_request(self, m):
        require(self.sent[m.src] == 3 and (m.term > self.promised[m.dst] or self.promised[m.dst] == 3))
        self.promised[m.dst] = m.term

    @invariant
    def keeps_promises(self):
        return all(self.promised[i] == self.highest[i] for i in self.Server)


@pytest.fixture(scope="module")
def terms():
    return build_diagram(trace_from_data(trace_to_data(check(Terms, strategy="exact").trace)))


def test_each_round_ends_a_panel(terms):
    assert terms.round_starts == (1, 6, 11)
    assert {5, 10} <= {panel.last for panel in build_overview(terms)}


def test_a_counter_that_messages_do_not_carry_is_no_round(late_ack):
    assert late_ack.round_starts == ()


def test_history_is_drawn_only_if_it_decides_the_verdict(terms):
    drawn = {value.variable for values in terms.rows[-1].lane_values for value in values}
    assert drawn == {"term", "sent", "promised", "highest"}


def test_a_caption_keeps_the_step_that_the_violation_contradicts(terms):
    assert any("sets promised to 3 in step 15" in line for panel in build_overview(terms) for line in panel.caption)


class Fanout(Model):
    """Six deliveries in a row write deciding values, after a long wait."""

    Server = Node(2)
    Write = Message(src=Server, dst=Server, key=Int(0, 5))
    network = Network(Write, order="fifo", capacity=6)
    ticks = Int(0, 21, init=0)
    store = Map(Server, Map(Int(0, 5), Bool()), init=False)

    @action
    def wait(self):
        require(self.ticks < 20)
        self.ticks += 1

    @action(i=Server, j=Server)
    def write(self, i, j):
        require(i != j and self.ticks == 20)
        self.ticks += 1
        for key in range(6):
            self.network.send(self.Write(src=i, dst=j, key=key))

    @receive(Write)
    def on_write(self, m):
        self.store[m.dst][m.key] = True

    @invariant
    def has_room(self):
        return not any(all(self.store[i][key] for key in range(6)) for i in self.Server)


def test_every_message_that_wrote_a_deciding_value_has_a_box():
    panels = build_overview(build_diagram(check(Fanout, strategy="exact").trace))
    assert [arrow.end for panel in panels for arrow in panel.messages] == [22, 23, 24, 25, 26, 27]
    assert "wait 20 times" in panels[0].caption[0]


class Latch(Model):
    Server = Node(1)
    progress = Map(Server, Int(0, 14), init=0)
    is_paused = Map(Server, Bool(), init=False)
    diagram_variables = ["progress"]

    @action(i=Server, fair="weak")
    def advance(self, i):
        require(not self.is_paused[i] and self.progress[i] < 14)
        self.progress[i] += 1
        self.is_paused[i] = self.progress[i] == 13

    @eventually
    def finishes(self):
        return all(self.progress[i] == 14 for i in self.Server)


def test_a_stuck_run_shows_the_variable_that_blocks_it():
    [values] = build_diagram(trace_from_data(trace_to_data(check(Latch).trace))).rows[-1].lane_values
    assert {value.variable for value in values if value.is_blamed} == {"progress", "is_paused"}


def test_a_long_name_breaks_between_its_words():
    assert wrap_text("AppendEntriesReply", 16) == ["AppendEntries", "Reply"]


class Mail(Model):
    Server = Node(2)
    Letter = Message(src=Server, dst=Server)
    network = Network(Letter, duplicates=False, capacity=1)
    is_sent = Bool(init=False)

    @action(i=Server, j=Server)
    def post(self, i, j):
        require(i != j and not self.is_sent)
        self.is_sent = True
        self.network.send(self.Letter(src=i, dst=j))

    @invariant
    def is_under_way(self):
        return not self.is_sent or len(self.network) == 1


class LosesMail(Mail):
    @receive(Mail.Letter)
    def lose(self, m):
        pass


class IgnoresMail(Mail):
    @receive(Mail.Letter)
    def drop_stale(self, m):
        pass


@pytest.mark.parametrize(("model", "status"), [(LosesMail, "lost"), (IgnoresMail, "ignored")])
def test_a_models_own_loss_step_is_drawn_as_a_loss(model, status):
    assert [arrow.status for arrow in build_diagram(check(model).trace).arrows] == [status]


class Cycle(Model):
    Server = Node(2)
    observer = Party()
    parent = Map(Server, Server | None, init=None)

    @action(o=observer, s=Server, p=Server)
    def note(self, o, s, p):
        require(s != p)
        self.parent[s] = p

    def ends(self, s):
        for _ in range(2):
            s = self.parent[s]
            if s is None:
                return True
        return False

    @invariant
    def no_loop(self):
        return all(self.ends(s) for s in self.Server)


class Values(Model):
    Server = Node(2)
    Peer = Record(term=Int(0, 1), applied=Int(0, 1))
    peer = Map(Server, Peer, init=Peer(term=0, applied=0))

    @action(s=Server)
    def apply(self, s):
        self.peer[s].applied = 1

    @invariant
    def same(self):
        return all(a.applied == b.applied for a in self.peer.values() for b in self.peer.values())


class Push(Model):
    Server = Node(2)
    told = Map(Server, Bool(), init=False)

    @action(s=Server)
    def gossip(self, s):
        for t in self.Server:
            if t != s:
                self.told[t] = True

    @invariant
    def quiet(self):
        return not any(self.told.values())


def test_every_link_of_a_cycle_is_marked_on_the_observers_lane():
    *servers, observer = build_diagram(check(Cycle).trace).rows[-1].lane_values
    assert not any(servers)
    assert [value.variable for value in observer if value.is_blamed] == ["parent[s1]", "parent[s2]"]


def test_the_values_of_a_map_are_named_by_their_keys():
    assert check(Values).trace.reasons[0] == "Violated for a = peer[s1], b = peer[s2]:"


def test_a_write_to_another_nodes_state_is_a_call():
    row = build_diagram(check(Push).trace).rows[1]
    assert (row.lane, row.callee) == (0, 1)


class Relay(Model):
    Server = Node(2)
    Letter = Message(src=Server, dst=Server, number=Int(0, 2))
    queue = Network(Letter, order="fifo", capacity=3)
    got = Int(0, 9, init=0)
    is_sent = Bool(init=False)

    @action(i=Server, j=Server)
    def post(self, i, j):
        require(i != j and not self.is_sent)
        self.is_sent = True
        for number in range(3):
            self.queue.send(self.Letter(src=i, dst=j, number=number))

    @receive(Letter)
    def read(self, m):
        self.got += 1

    @invariant
    def few(self):
        return self.got < 2


class Echo(Relay):
    queue = Network(Relay.Letter)

    @receive(Relay.Letter)
    def read(self, m):
        require(m.number == 0)
        self.got += 1


def test_the_text_lists_no_waiting_message_as_sent_and_marks_a_second_delivery():
    assert [step_to_text(check(Relay).trace, number).rpartition("  ")[2] for number in (2, 3)] == ["got = 1", "got = 2"]
    assert ["delivered again" in step_to_text(check(Echo).trace, number) for number in (2, 3)] == [False, True]
