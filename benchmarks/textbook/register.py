"""Invariant inference benchmark for `benchmarks/lemmas.py`: register."""

from quorate import (
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Set,
    Var,
    action,
    invariant,
    require,
    within,
)


class Register(Model):
    """One writer stores versions on a majority, and a reader takes the highest that a majority has."""

    replicas = Param(3, minimum=1, maximum=64)
    max_version = Bound(2, minimum=1)
    majority = replicas // 2 + 1
    Replica = Node(replicas)
    Number = Int(0, max_version)
    Ack = Message(src=Replica, version=Number)
    begun = Var(Number, init=0)
    done = Var(Number, init=0)
    stored = Map(Replica, Number, init=0)
    reading = Bool(init=False)
    least = Var(Number, init=0)
    heard = Set(Replica, init=set())
    best = Var(Number, init=0)
    stale = Bool(init=False)
    network = Network(Ack)

    @action
    def write(self):
        require(self.done == self.begun)
        within(self.begun < self.max_version)
        self.begun += 1

    @action(r=Replica)
    def store(self, r):
        self.stored[r] = self.begun
        self.network.send(self.Ack(src=r, version=self.begun))

    @action
    def finish(self):
        require(sum(1 for r in self.Replica if self.Ack(src=r, version=self.begun) in self.network) >= self.majority)
        self.done = self.begun

    @action
    def read(self):
        require(not self.reading)
        self.reading = True
        self.least = self.done
        self.heard.clear()
        self.best = 0

    @action(r=Replica)
    def hear(self, r):
        require(self.reading)
        self.heard.add(r)
        self.best = max(self.best, self.stored[r])

    @action
    def answer(self):
        require(self.reading and len(self.heard) >= self.majority)
        self.reading = False
        self.stale = self.best < self.least

    @invariant
    def never_stale(self):
        return not self.stale
