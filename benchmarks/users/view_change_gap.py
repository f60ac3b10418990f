"""Viewstamped replication whose DoViewChange carries numbers but no log (iggy #3824).

The new primary learns the winner's op number, finds a gap in its own journal, and truncates it.
"""

from enum import Enum

from quorate import Int, Map, Message, Model, Network, Node, Param, Seq, Set, action, invariant, receive, require


class Status(Enum):
    NORMAL = "normal"
    VIEW_CHANGE = "view change"


class ViewChange(Model):
    fixed = Param(False)
    replicas = Param(3)
    max_view = Param(1)
    max_ops = Param(1)

    Replica = Node(replicas, symmetric=False)
    View = Int(0, max_view)
    Log = Seq(View, max_ops)  # an operation is named by the view that created it

    Prepare = Message(view=View, log=Log)
    PrepareOk = Message(src=Replica, view=View, op=Int(0, max_ops))
    DoViewChange = Message(src=Replica, view=View, last_normal=View, log=Log)
    StartView = Message(view=View, log=Log)
    network = Network(Prepare, PrepareOk, DoViewChange, StartView)

    status = Map(Replica, Status, init=Status.NORMAL)
    view = Map(Replica, View, init=0)
    last_normal = Map(Replica, View, init=0)
    log = Map(Replica, Log, init=[])
    commit = Map(Replica, Int(0, max_ops), init=0)
    acked = Map(Replica, Map(Replica, Int(0, max_ops)), init=0)
    reports = Map(Replica, Set(DoViewChange), init=set())

    def is_primary(self, r, view):
        return r.index == view % self.replicas

    def is_quorum(self, count):
        return count > self.replicas // 2

    @action(r=Replica)
    def request(self, r):
        require(self.status[r] == Status.NORMAL and self.is_primary(r, self.view[r]))
        require(len(self.log[r]) < self.max_ops)
        self.log[r].append(self.view[r])
        self.acked[r][r] = len(self.log[r])
        self.network.send(self.Prepare(view=self.view[r], log=self.log[r]))

    @receive(Prepare, r=Replica)
    def on_prepare(self, m, r):
        require(self.status[r] == Status.NORMAL and m.view == self.view[r])
        require(len(m.log) == len(self.log[r]) + 1)
        self.log[r].append(m.log[-1])
        self.network.send(self.PrepareOk(src=r, view=m.view, op=len(m.log)))

    @receive(PrepareOk, r=Replica)
    def on_prepare_ok(self, m, r):
        require(self.status[r] == Status.NORMAL and m.view == self.view[r] and self.is_primary(r, m.view))
        self.acked[r][m.src] = max(self.acked[r][m.src], m.op)
        ranked = sorted(self.acked[r].values(), reverse=True)
        self.commit[r] = max(self.commit[r], ranked[self.replicas // 2])

    @action(r=Replica)
    def time_out(self, r):
        require(self.view[r] < self.max_view)
        self.view[r] += 1
        self.status[r] = Status.VIEW_CHANGE
        self.reports[r] = set()
        self.network.send(self.DoViewChange(src=r, view=self.view[r], last_normal=self.last_normal[r], log=self.log[r]))

    @receive(DoViewChange, r=Replica)
    def on_do_view_change(self, m, r):
        require(self.status[r] == Status.VIEW_CHANGE and m.view == self.view[r] and self.is_primary(r, m.view))
        self.reports[r].add(m)
        if not self.is_quorum(len(self.reports[r])):
            return
        # Distinct logs cannot tie, as distinct reports could, which would make the action run in CPython.
        newest = max(d.last_normal for d in self.reports[r])
        winner = max((tuple(d.log) for d in self.reports[r] if d.last_normal == newest), key=lambda x: (len(x), x))
        if self.fixed:
            self.log[r] = list(winner)
        else:  # only the op number arrived: whatever is missing here is declared lost
            del self.log[r][len(winner) :]
        self.enter_view(r, m.view)
        self.acked[r] = {q: 0 for q in self.Replica}  # noqa: C420
        self.acked[r][r] = len(self.log[r])
        self.network.send(self.StartView(view=m.view, log=self.log[r]))

    @receive(StartView, r=Replica)
    def on_start_view(self, m, r):
        require(m.view > self.view[r] or (m.view == self.view[r] and self.status[r] == Status.VIEW_CHANGE))
        self.log[r] = list(m.log)
        self.enter_view(r, m.view)
        self.network.send(self.PrepareOk(src=r, view=m.view, op=len(m.log)))

    def enter_view(self, r, view):
        self.view[r] = self.last_normal[r] = view
        self.status[r] = Status.NORMAL
        self.reports[r].clear()

    @invariant
    def committed_ops_survive(self):
        """What was committed in a view is in the log of every later view."""
        for old in self.Replica:
            committed = self.log[old][: self.commit[old]]
            for new in self.Replica:
                if self.last_normal[new] > self.last_normal[old] and self.log[new][: len(committed)] != committed:
                    return False
        return True
