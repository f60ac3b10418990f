"""A register replicated on three servers, with one writer and majority reads."""

from enum import Enum

from quorate import *


class Read(Enum):
    IDLE, QUERYING, STORING = range(3)


class Base(Model):
    Replica = Node(3)
    client = Party()
    Stamp = Int(0, 1)
    Round = Int(0, 2)

    Query = Message(src=client, dst=Replica, round=Round)
    Answer = Message(src=Replica, dst=client, round=Round, stamp=Stamp)

    stamp = Map(Replica, Stamp, init=0)
    read = Var(Read, init=Read.IDLE)
    round = Var(Round, init=0)
    heard = Set(Replica, init=set())
    best = Var(Stamp, init=0)
    holders = Set(Replica, init=set())
    result = Var(Stamp, init=0)
    network = Network(Query | Answer)

    @action(r=Replica)
    def write(self, r):
        require(self.stamp[r] == 0)
        self.stamp[r] = 1

    @action(c=client)
    def begin_read(self, c):
        require(self.read == Read.IDLE and self.round < 2)
        self.read = Read.QUERYING
        self.round += 1
        self.heard = set()
        self.holders = set()
        self.best = 0
        for r in self.Replica:
            self.network.send(self.Query(src=c, dst=r, round=self.round))

    @receive(Query)
    def on_query(self, m):
        self.network.send(self.Answer(src=m.dst, dst=m.src, round=m.round, stamp=self.stamp[m.dst]))

    @receive(Answer)
    def on_answer(self, m):
        require(self.read == Read.QUERYING and m.round == self.round and m.src not in self.heard)
        self.heard.add(m.src)
        self.tally(m.src, m.stamp)
        if len(self.heard) >= 2:
            self.read = Read.STORING

    def tally(self, r, stamp):
        if stamp > self.best:
            self.best = stamp
            self.holders = set()
        if stamp == self.best:
            self.holders.add(r)

    @action(c=client, r=Replica)
    def store(self, c, r):
        require(self.read == Read.STORING and r not in self.holders)
        self.stamp[r] = max(self.stamp[r], self.best)
        self.holders.add(r)

    @action(c=client)
    def end_read(self, c):
        require(self.read == Read.STORING and len(self.holders) >= 2)
        self.read = Read.IDLE
        self.result = self.best

    @step_invariant
    def monotonic_reads(old, new):
        """A read returns nothing older than the read before it."""
        return new.result >= old.result


class Edited(Base):
    expected = violates("monotonic_reads")

    def tally(self, r, stamp):
        self.best = max(self.best, stamp)
        if stamp == self.best:
            self.holders.add(r)
