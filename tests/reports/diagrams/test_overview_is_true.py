"""The captions, pointers and outlines of an overview state only what the run did, also for unusual traces."""

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Record,
    Seq,
    action,
    check,
    eventually,
    invariant,
    receive,
    require,
)
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.overview_caption import Captions


def last_values(trace):
    return [value for values in build_diagram(trace).rows[-1].lane_values for value in values]


class Logs(Model):
    Server = Node(2)
    log = Map(Server, Seq(Int(1, 3), 3), init=[1, 2])
    cursor = Map(Server, Int(0, 2), init=0)

    @action(s=Server)
    def advance(self, s):
        require(self.cursor[s] < 2)
        self.cursor[s] += 1
        self.log[s][0] = 3

    @invariant
    def differs(self):
        return all(self.log[i][: self.cursor[i]] != [3, 2] for i in self.Server)


class ReadsOtherLog(Logs):
    def differs(self):
        return all(i == j or self.log[i][: self.cursor[j]] != [1, 2] for i in self.Server for j in self.Server)


def test_an_index_of_another_node_is_not_drawn_as_the_nodes_own():
    trace = check(ReadsOtherLog).trace
    assert trace.positions
    assert not any(value.pointers or value.is_index for value in last_values(trace))


class Namesakes(Model):
    Server = Node(2)
    Peer = Record(log=Seq(Int(1, 3), 3), cursor=Int(0, 2))
    peer = Map(Server, Peer, init=Peer(log=[1, 2], cursor=0))
    log = Seq(Int(1, 3), 3, init=[])

    @action(s=Server)
    def advance(self, s):
        require(len(self.log) < 2)
        self.peer[s].cursor += 1
        self.log.append(1)

    @invariant
    def differs(self):
        return all(self.peer[i].log[: self.peer[i].cursor] != [1, 2] for i in self.Server)


def test_a_shared_variable_with_the_name_of_a_field_gets_no_pointer():
    values = last_values(check(Namesakes).trace)
    assert [(value.variable, value.pointers, value.is_index) for value in values] == [
        ("log", (2,), False),
        ("cursor", (), True),
        ("log", (0,), False),
        ("cursor", (), True),
        ("log", (), False),
    ]


def test_a_saved_position_that_no_float_can_hold_is_not_drawn():
    data = trace_to_data(check(Logs).trace)
    data["positions"][0] |= {"offset": 10**400, "is_slice": False}
    assert not any(value.pointers for value in last_values(trace_from_data(data)))


class Pings(Model):
    """Of four deliveries, only the first and the last write a deciding value."""

    Server = Node(2)
    Ping = Message(src=Server, dst=Server, number=Int(0, 3))
    network = Network(Ping, order="fifo", capacity=4)
    is_sent = Bool(init=False)
    got = Map(Server, Map(Int(0, 3), Int(0, 1)), init=0)

    @action(i=Server, j=Server)
    def post(self, i, j):
        require(i != j and not self.is_sent)
        self.is_sent = True
        for number in range(4):
            self.network.send(self.Ping(src=i, dst=j, number=number))

    @receive(Ping)
    def on_ping(self, m):
        self.got[m.dst][m.number] = 1

    @invariant
    def misses_an_end(self):
        return not any(self.got[i][0] == 1 and self.got[i][3] == 1 for i in self.Server)


def test_a_count_of_deliveries_includes_the_implied_ones():
    caption = Captions(build_diagram(check(Pings, strategy="exact").trace)).lines(range(1, 6))
    assert caption[-1].endswith(": gets Ping 4 times")


class Alternates(Model):
    """`finish` comes closest while `a` is false, but in the last state `a` is true and does not block it."""

    a = Bool(init=True)
    b = Bool(init=False)
    c = Bool(init=False)
    is_done = Bool(init=False)

    @action(fair="weak")
    def flip(self):
        self.a = not self.a
        self.b = not self.b
        self.c = not self.c

    @action(fair="weak")
    def finish(self):
        require(self.a and self.b and self.c)
        self.is_done = True

    @eventually
    def finishes(self):
        return self.is_done


def test_a_value_that_blocks_a_step_elsewhere_in_the_loop_is_not_outlined():
    trace = check(Alternates).trace
    assert [(step.cells, step.after_step) for step in trace.blocked] == [((("a",),), 1)]
    assert {value.variable for value in last_values(trace) if value.is_blamed} == {"is_done"}
