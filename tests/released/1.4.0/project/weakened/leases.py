"""Servers pass a lease to each other by message."""

from dataclasses import dataclass

from quorate import Int, Map, Model, Network, Node, Param, action, init, invariant, receive, require

servers = Param(3, minimum=2)
Server = Node(servers)
SLOTS = 5


@dataclass
class Status:
    has_lease: bool = False
    has_passed: bool = False


@dataclass(frozen=True)
class Grant:
    src: Server
    dst: Server


class Leases(Model):
    status = Map(Server, Status, init=Status())
    network = Network(Grant, duplicates=False, capacity=2)

    @init(first=Server)
    def start(self, first):
        self.status[first].has_lease = True

    @action(s=Server, successor=Server)
    def hand_over(self, s, successor):
        me = self.status[s]
        require(me.has_lease and not me.has_passed and successor != s)
        self.release(s)
        me.has_passed = True
        self.network.send(Grant(src=s, dst=successor))

    def release(self, s):
        self.status[s].has_lease = False

    @receive(Grant)
    def accept(self, m):
        self.status[m.dst].has_lease = True

    @invariant
    def one_holder(self):
        return sum(self.status[s].has_lease for s in Server) <= 1

    @invariant
    def senders_have_passed(self):
        return all(self.status[m.src].has_passed or m.src == m.dst for m in self.network.of(Grant))


class KeepsLease(Leases):
    """A server keeps the lease that it passes on."""

    def release(self, s):
        pass


class Slots(Model):
    """A model whose action runs in CPython, where both names are one list."""

    status = Map(Server, Status, init=Status())
    slot = Int(0, SLOTS - 1, init=0)

    @action(s=Server)
    def move(self, s):
        digits = list(str(self.slot).encode())
        same = digits
        same.append(1)
        self.slot = sum(digits) % SLOTS
        self.status[s].has_passed = True

    @invariant
    def has_moved(self):
        return self.slot == 0 or any(self.status[s].has_passed for s in Server)
