"""Viewstamped Replication Revisited: normal operation and view change, over lossy links.

Bug: a backup compares the view number of a Prepare or Commit with its own, but does not check
that its status is normal. If it has missed StartView, it executes an uncommitted operation that
is left in its log from the old view. `same_operations` should catch it.
"""

from dataclasses import dataclass, field
from typing import Annotated

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, Seq, Set
from quorate import action, invariant, reachable, receive, require, within

REPLICAS = 3
QUORUM = 2
Replica = Node(REPLICAS, symmetric=False)
max_view = Bound(2)
max_requests = Bound(2)
View = Int(0, max_view)
OpNumber = Int(0, max_requests)
Request = Int(1, max_requests)
Log = Seq(Request, max_requests)


@dataclass
class State:
    view: Annotated[int, View] = 0
    normal: bool = True
    last_normal_view: Annotated[int, View] = 0
    log: Annotated[list[int], Log] = field(default_factory=list)
    executed: Annotated[list[int], Log] = field(default_factory=list)
    suspecting: set[Replica] = field(default_factory=set)
    reported: bool = False


class ViewstampedReplication(Model):
    fixed = Param(False)

    Prepare = Message(src=Replica, dst=Replica, view=View, op=OpNumber, request=Request, commit=OpNumber)
    PrepareOk = Message(src=Replica, dst=Replica, view=View, op=OpNumber)
    Commit = Message(src=Replica, dst=Replica, view=View, commit=OpNumber)
    StartViewChange = Message(src=Replica, dst=Replica, view=View)
    DoViewChange = Message(src=Replica, dst=Replica, view=View, log=Log, last_normal=View, commit=OpNumber)
    StartView = Message(src=Replica, dst=Replica, view=View, log=Log, commit=OpNumber)

    replicas = Map(Replica, State, init=State())
    acked = Map(Replica, Map(Replica, OpNumber), init=0)
    reports = Map(Replica, Set(DoViewChange, capacity=REPLICAS), init=set())
    requests = Int(0, max_requests, init=0)
    network = Network(
        Prepare | PrepareOk | Commit | StartViewChange | DoViewChange | StartView,
        order="fifo", capacity=3, when_full="prune", loss=True,
    )

    def primary_of(self, view):
        return Replica[view % REPLICAS]

    def is_primary(self, r):
        return self.replicas[r].normal and self.primary_of(self.replicas[r].view) == r

    def execute(self, r, commit):
        me = self.replicas[r]
        me.executed.extend(me.log[len(me.executed):commit])

    def accepts(self, m):
        me = self.replicas[m.dst]
        return m.view == me.view and (me.normal or not self.fixed)

    def send_prepare(self, r, backup, op):
        me = self.replicas[r]
        self.network.send(self.Prepare(
            src=r, dst=backup, view=me.view, op=op, request=me.log[op - 1], commit=len(me.executed)
        ))

    @action(r=Replica)
    def client_request(self, r):
        require(self.is_primary(r))
        within(self.requests < max_requests)
        self.requests += 1
        me = self.replicas[r]
        me.log.append(self.requests)
        self.acked[r][r] = len(me.log)
        for backup in Replica:
            if backup != r:
                self.send_prepare(r, backup, len(me.log))

    @action(r=Replica, backup=Replica)
    def retransmit(self, r, backup):
        require(self.is_primary(r) and backup != r)
        require(self.acked[r][backup] < len(self.replicas[r].log))
        self.send_prepare(r, backup, self.acked[r][backup] + 1)

    @receive(Prepare)
    def on_prepare(self, m):
        me = self.replicas[m.dst]
        if not self.accepts(m) or m.op > len(me.log) + 1:
            return
        if m.op == len(me.log) + 1:
            me.log.append(m.request)
        self.execute(m.dst, m.commit)
        self.network.send(self.PrepareOk(src=m.dst, dst=m.src, view=me.view, op=m.op))

    @receive(PrepareOk)
    def on_prepare_ok(self, m):
        r = m.dst
        me = self.replicas[r]
        if m.view != me.view or not self.is_primary(r):
            return
        self.acked[r][m.src] = max(self.acked[r][m.src], m.op)
        if m.op > len(me.executed) and sum(op >= m.op for op in self.acked[r].values()) >= QUORUM:
            self.execute(r, m.op)
            for backup in Replica:
                if backup != r:
                    self.network.send(self.Commit(src=r, dst=backup, view=me.view, commit=m.op))

    @receive(Commit)
    def on_commit(self, m):
        if self.accepts(m):
            self.execute(m.dst, m.commit)

    def begin_view_change(self, r, view):
        me = self.replicas[r]
        me.view, me.normal, me.reported = view, False, False
        me.suspecting = {r}
        self.reports[r].clear()
        for other in Replica:
            if other != r:
                self.network.send(self.StartViewChange(src=r, dst=other, view=view))

    @action(r=Replica)
    def time_out(self, r):
        require(not self.is_primary(r))
        within(self.replicas[r].view < max_view)
        self.begin_view_change(r, self.replicas[r].view + 1)

    @receive(StartViewChange)
    def on_start_view_change(self, m):
        me = self.replicas[m.dst]
        if m.view > me.view:
            self.begin_view_change(m.dst, m.view)
        if m.view != me.view or me.normal:
            return
        me.suspecting.add(m.src)
        if len(me.suspecting) >= QUORUM and not me.reported:
            me.reported = True
            self.network.send(self.DoViewChange(
                src=m.dst, dst=self.primary_of(me.view), view=me.view,
                log=me.log, last_normal=me.last_normal_view, commit=len(me.executed),
            ))

    @receive(DoViewChange)
    def on_do_view_change(self, m):
        r = m.dst
        me = self.replicas[r]
        if m.view > me.view:
            self.begin_view_change(r, m.view)
        if m.view != me.view or me.normal:
            return
        self.reports[r].add(m)
        if len(self.reports[r]) < QUORUM:
            return
        best = max(self.reports[r], key=lambda d: (d.last_normal, len(d.log), d.src.index))
        commit = max(d.commit for d in self.reports[r])
        self.enter_view(r, m.view, best.log, commit)
        for other in Replica:
            self.acked[r][other] = len(me.log) if other == r else 0
            if other != r:
                self.network.send(self.StartView(src=r, dst=other, view=me.view, log=me.log, commit=commit))

    def enter_view(self, r, view, log, commit):
        me = self.replicas[r]
        me.view, me.last_normal_view, me.normal, me.reported = view, view, True, False
        me.log = list(log)
        me.suspecting.clear()
        self.reports[r].clear()
        self.execute(r, commit)

    @receive(StartView)
    def on_start_view(self, m):
        me = self.replicas[m.dst]
        if m.view > me.view or (m.view == me.view and not me.normal):
            self.enter_view(m.dst, m.view, m.log, m.commit)
            if len(me.log) > m.commit:
                self.network.send(self.PrepareOk(src=m.dst, dst=m.src, view=m.view, op=len(me.log)))

    @invariant
    def same_operations(self):
        """No two replicas execute different requests at one op-number."""
        return all(
            x == y
            for a in Replica
            for b in Replica
            for x, y in zip(self.replicas[a].executed, self.replicas[b].executed)
        )

    @reachable
    def all_execute_in_a_later_view(self):
        return all(s.view > 0 and s.normal and len(s.executed) > 0 for s in self.replicas.values())
