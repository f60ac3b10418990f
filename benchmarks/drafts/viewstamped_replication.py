"""Normal operation and view change, from Liskov and Cowling, "Viewstamped Replication Revisited" (2012)."""

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    invariant,
    reachable,
    receive,
    require,
    within,
)


class ViewstampedReplication(Model):
    replicas = Param(3, minimum=3)
    max_view = Bound(1, minimum=1)
    operations = Param(1, minimum=1)
    Replica = Node(replicas, symmetric=False)
    Operation = Node(operations)
    View = Int(0, max_view)
    Number = Int(0, operations)
    Log = Seq(Operation, operations)

    Prepare = Message(view=View, number=Number, operation=Operation)
    PrepareOk = Message(src=Replica, view=View, number=Number)
    StartViewChange = Message(src=Replica, view=View)
    DoViewChange = Message(src=Replica, view=View, last_normal=View, log=Log)
    StartView = Message(view=View, log=Log)
    network = Network(Prepare, PrepareOk, StartViewChange, DoViewChange, StartView)

    view = Map(Replica, View, init=0)
    last_normal = Map(Replica, View, init=0)
    log = Map(Replica, Log, init=())
    commit = Map(Replica, Number, init=0)
    acked = Map(Replica, Map(Replica, Number), init=0)
    changing = Map(Replica, Set(Replica), init=set())
    reported = Map(Replica, Set(Replica), init=set())
    best = Map(Replica, DoViewChange | None, init=None)

    def is_primary(self, r, view):
        return r.index == view % self.replicas

    def is_normal(self, r):
        return self.last_normal[r] == self.view[r]

    def enter(self, r, view):
        self.view[r] = view
        self.changing[r] = set()
        self.reported[r] = set()
        self.best[r] = None
        self.acked[r] = dict.fromkeys(self.Replica, 0)

    @action(r=Replica, operation=Operation)
    def request(self, r, operation):
        require(self.is_normal(r) and self.is_primary(r, self.view[r]) and operation not in self.log[r])
        self.log[r].append(operation)
        self.network.send(self.Prepare(view=self.view[r], number=len(self.log[r]), operation=operation))

    @receive(Prepare, r=Replica)
    def on_prepare(self, m, r):
        require(self.is_normal(r) and m.view == self.view[r] and m.number == len(self.log[r]) + 1)
        self.log[r].append(m.operation)
        self.network.send(self.PrepareOk(src=r, view=m.view, number=m.number))

    @receive(PrepareOk, r=Replica)
    def on_prepare_ok(self, m, r):
        require(self.is_normal(r) and m.view == self.view[r] and self.is_primary(r, m.view))
        self.acked[r][m.src] = max(self.acked[r][m.src], m.number)
        if 2 * (1 + sum(number >= m.number for number in self.acked[r].values())) > self.replicas:
            self.commit[r] = max(self.commit[r], m.number)

    @action(r=Replica)
    def time_out(self, r):
        within(self.view[r] < self.max_view)
        self.enter(r, self.view[r] + 1)
        self.network.send(self.StartViewChange(src=r, view=self.view[r]))

    @receive(StartViewChange, r=Replica)
    def on_start_view_change(self, m, r):
        require(m.src != r and m.view >= self.view[r] and m.view > self.last_normal[r])
        if m.view > self.view[r]:
            self.enter(r, m.view)
            self.network.send(self.StartViewChange(src=r, view=m.view))
        self.changing[r].add(m.src)
        if 2 * (len(self.changing[r]) + 1) > self.replicas:
            self.network.send(self.DoViewChange(src=r, view=m.view, last_normal=self.last_normal[r], log=self.log[r]))

    @receive(DoViewChange, r=Replica)
    def on_do_view_change(self, m, r):
        require(not self.is_normal(r) and m.view == self.view[r] and self.is_primary(r, m.view))
        self.reported[r].add(m.src)
        best = self.best[r]
        if best is None or (m.last_normal, len(m.log)) > (best.last_normal, len(best.log)):
            self.best[r] = m
        if 2 * len(self.reported[r]) > self.replicas:
            self.log[r] = list(self.best[r].log)
            self.last_normal[r] = m.view
            self.enter(r, m.view)
            self.network.send(self.StartView(view=m.view, log=self.log[r]))

    @receive(StartView, r=Replica)
    def on_start_view(self, m, r):
        require(m.view >= self.view[r] and m.view > self.last_normal[r])
        self.enter(r, m.view)
        self.last_normal[r] = m.view
        self.log[r] = list(m.log)
        self.network.send(self.PrepareOk(src=r, view=m.view, number=len(m.log)))

    @invariant
    def committed_operations_survive(self):
        """Committed operations are in the log of every later view, and of every replica that commits as many."""
        return all(
            self.log[a][: self.commit[a]] == self.log[b][: self.commit[a]]
            for a in self.Replica
            for b in self.Replica
            if self.last_normal[b] > self.last_normal[a] or self.commit[b] >= self.commit[a]
        )

    @reachable
    def two_primaries_commit(self):
        return sum(self.commit[r] > 0 for r in self.Replica) >= 2
