"""Two replicas pass leadership between them, and the leader reads locally under a lease."""

from quorate import *


class Base(Model):
    Replica = Node(2)
    Term = Int(0, 3)
    Value = Int(0, 2)

    Renew = Message(src=Replica, dst=Replica, term=Term)
    Grant = Message(src=Replica, dst=Replica, term=Term)
    Transfer = Message(src=Replica, dst=Replica, term=Term, value=Value)

    leading = Map(Replica, Bool(), init=False)
    term = Map(Replica, Term, init=0)
    lease = Map(Replica, Bool(), init=False)
    value = Map(Replica, Value, init=0)
    latest = Var(Value, init=0)
    answer = Var(Value | None, init=None)
    network = Network(Renew | Grant | Transfer)

    @init(r=Replica)
    def appoint(self, r):
        self.leading[r] = True

    @action(r=Replica, peer=Replica)
    def renew(self, r, peer):
        require(self.leading[r] and not self.lease[r] and peer != r)
        self.network.send(self.Renew(src=r, dst=peer, term=self.term[r]))

    @receive(Renew)
    def on_renew(self, m):
        require(m.term >= self.term[m.dst])
        self.network.send(self.Grant(src=m.dst, dst=m.src, term=m.term))

    @receive(Grant)
    def on_grant(self, m):
        require(self.leading[m.dst] and m.term == self.term[m.dst])
        self.lease[m.dst] = True

    @action(r=Replica)
    def expire(self, r):
        require(self.lease[r])
        self.lease[r] = False

    @action(r=Replica)
    def put(self, r):
        require(self.leading[r] and self.value[r] < 2)
        self.value[r] += 1
        self.latest = self.value[r]
        self.answer = None

    @action(r=Replica)
    def get(self, r):
        require(self.lease[r])
        self.answer = self.value[r]

    @action(r=Replica, peer=Replica)
    def transfer(self, r, peer):
        require(self.leading[r] and peer != r and self.term[r] < 3)
        self.leading[r] = False
        self.lease[r] = False
        self.network.send(self.Transfer(src=r, dst=peer, term=self.term[r] + 1, value=self.value[r]))

    @receive(Transfer)
    def on_transfer(self, m):
        r = m.dst
        require(m.term > self.term[r])
        self.term[r] = m.term
        self.value[r] = m.value
        self.leading[r] = True

    @invariant
    def reads_match_writes(self):
        """A read returns the last value written."""
        return self.answer is None or self.answer == self.latest


class Edited(Base):
    expected = violates("reads_match_writes")

    def transfer(self, r, peer):
        require(self.leading[r] and peer != r and self.term[r] < 3)
        self.leading[r] = False
        self.network.send(self.Transfer(src=r, dst=peer, term=self.term[r] + 1, value=self.value[r]))
