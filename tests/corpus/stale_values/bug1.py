"""Two-phase commit between a coordinator and two shards with write-ahead logs."""

from enum import Enum

from quorate import *


class Phase(Enum):
    WORKING, PREPARED, COMMITTED, ABORTED = range(4)


class TwoPhaseCommit(Model):
    Shard = Node(2)
    coordinator = Party()

    Prepare = Message(src=coordinator, dst=Shard)
    Vote = Message(src=Shard, dst=coordinator, yes=Bool())
    Decision = Message(src=coordinator, dst=Shard, commit=Bool())

    phase = Map(Shard, Phase, init=Phase.WORKING)
    log = Map(Shard, Phase, init=Phase.WORKING)
    up = Map(Shard, Bool(), init=True)
    started = Bool(init=False)
    votes = Set(Shard, init=set())
    outcome = Var(Phase, init=Phase.WORKING)
    network = Network(Prepare | Vote | Decision)

    @action(c=coordinator)
    def begin(self, c):
        require(not self.started)
        self.started = True
        for s in self.Shard:
            self.network.send(self.Prepare(src=c, dst=s))

    @receive(Prepare)
    def on_prepare(self, m):
        s = m.dst
        require(self.up[s])
        if self.phase[s] == Phase.WORKING:
            self.phase[s] = Phase.PREPARED
        self.network.send(self.Vote(src=s, dst=m.src, yes=self.phase[s] != Phase.ABORTED))

    @receive(Vote)
    def on_vote(self, m):
        require(self.outcome == Phase.WORKING)
        if m.yes:
            self.votes.add(m.src)
        if not m.yes or all(s in self.votes for s in self.Shard):
            self.outcome = Phase.COMMITTED if m.yes else Phase.ABORTED
            for s in self.Shard:
                self.network.send(self.Decision(src=m.dst, dst=s, commit=m.yes))

    @receive(Decision)
    def on_decision(self, m):
        s = m.dst
        require(self.up[s] and self.phase[s] == Phase.PREPARED)
        self.phase[s] = Phase.COMMITTED if m.commit else Phase.ABORTED
        self.log[s] = self.phase[s]

    @action(s=Shard)
    def checkpoint(self, s):
        require(self.up[s] and self.log[s] != self.phase[s])
        self.log[s] = self.phase[s]

    @action(s=Shard)
    def stop(self, s):
        require(self.up[s])
        self.up[s] = False

    @action(s=Shard)
    def start(self, s):
        require(not self.up[s])
        self.up[s] = True
        if self.log[s] == Phase.WORKING:
            self.log[s] = Phase.ABORTED
        self.phase[s] = self.log[s]

    @invariant
    def atomicity(self):
        """No shard commits a transaction that another aborts."""
        return not any(
            self.phase[a] == Phase.COMMITTED and self.phase[b] == Phase.ABORTED
            for a in self.Shard
            for b in self.Shard
        )
