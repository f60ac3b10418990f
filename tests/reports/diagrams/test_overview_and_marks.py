"""The overview of a long counterexample, and the marks for new steps, lost messages and remote writes."""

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
    action,
    check,
    invariant,
    receive,
    require,
    violates,
)
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.overview import build_overview
from quorate_reports.diagrams.sequence.shapes import wrap_text
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.html.traces import trace_to_html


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
