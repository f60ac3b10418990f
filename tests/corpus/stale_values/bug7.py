"""Two gateways allocate order numbers from ranges that a registry hands out."""

from quorate import *


class Base(Model):
    Gateway = Node(2)
    registry = Party()
    Number = Int(0, 6)
    Ticket = Int(0, 2)

    Reserve = Message(src=Gateway, dst=registry, ticket=Ticket)
    Range = Message(src=registry, dst=Gateway, ticket=Ticket, first=Number)

    frontier = Var(Number, init=0)
    ticket = Map(Gateway, Ticket, init=0)
    waiting = Map(Gateway, Bool(), init=False)
    cursor = Map(Gateway, Number, init=0)
    limit = Map(Gateway, Number, init=0)
    saved = Map(Gateway, Number, init=0)
    up = Map(Gateway, Bool(), init=True)
    orders = Seq(Number, 3, init=())
    network = Network(Reserve | Range, duplicates=False, capacity=4)

    @action(g=Gateway)
    def reserve(self, g):
        require(self.up[g] and not self.waiting[g])
        require(self.cursor[g] == self.limit[g] and self.ticket[g] < 2)
        self.ticket[g] += 1
        self.waiting[g] = True
        self.network.send(self.Reserve(src=g, dst=self.registry, ticket=self.ticket[g]))

    @receive(Reserve)
    def on_reserve(self, m):
        require(self.frontier <= 4)
        self.network.send(self.Range(src=m.dst, dst=m.src, ticket=m.ticket, first=self.frontier))
        self.frontier += 2

    @receive(Range)
    def on_range(self, m):
        g = m.dst
        require(self.up[g])
        if self.waiting[g] and m.ticket == self.ticket[g]:
            self.waiting[g] = False
            self.cursor[g] = m.first
            self.saved[g] = m.first
            self.limit[g] = m.first + 2

    @action(g=Gateway)
    def place_order(self, g):
        require(self.up[g] and self.cursor[g] < self.limit[g] and len(self.orders) < 3)
        self.orders.append(self.cursor[g])
        self.cursor[g] += 1
        self.saved[g] = self.cursor[g]

    @action(g=Gateway)
    def stop(self, g):
        require(self.up[g])
        self.up[g] = False
        self.waiting[g] = False
        self.cursor[g] = 0

    @action(g=Gateway)
    def start(self, g):
        require(not self.up[g])
        self.up[g] = True
        self.cursor[g] = self.saved[g]

    @invariant
    def unique_numbers(self):
        """No two orders have the same number."""
        return len(set(self.orders)) == len(self.orders)


class Edited(Base):
    expected = violates("unique_numbers")

    def on_range(self, m):
        g = m.dst
        require(self.up[g])
        if self.waiting[g] and m.ticket == self.ticket[g]:
            self.waiting[g] = False
            self.cursor[g] = m.first
            self.limit[g] = m.first + 2
