"""Models whose node types are at module level, where version 1.6.0 stored their nodes as n1, n2 and party."""

from quorate import Int, Map, Message, Model, Network, Node, Option, Party, Seq, Set, Var
from quorate import action, eventually, invariant, receive, require

Server = Node(2)
Client = Node(2)
Seat = Node(3, symmetric=False)
desk = Party()


class Lock(Model):
    grant = Map(Server, Option(Client), init=None)
    inside = Set(Client, init=set())

    def grants(self, c):
        return sum(holder == c for holder in self.grant.values())

    @action(s=Server, c=Client)
    def give(self, s, c):
        require(self.grant[s] is None)
        self.grant[s] = c

    @action(c=Client, fair="weak")
    def enter(self, c):
        require(self.grants(c) >= 2)
        self.inside.add(c)

    @invariant
    def exclusive(self):
        return len(self.inside) <= 1


class HopefulLock(Lock):
    @eventually(c=Client)
    def enters(self, c):
        return c in self.inside


class Booking(Model):
    FIRST = Seat[0]
    Ask = Message(src=Client, dst=desk, seat=Seat)
    net = Network(Ask)
    asked = Set(Client, init=set())
    taken = Seq(Seat, 2, init=[])
    last = Var(Seat, init=FIRST)

    @action(c=Client, seat=Seat, to=desk, fair="weak")
    def ask(self, c, seat, to):
        require(c not in self.asked and seat != self.FIRST)
        self.asked.add(c)
        self.net.send(self.Ask(src=c, dst=to, seat=seat))

    @receive(Ask)
    def book(self, m):
        require(m.seat not in self.taken and len(self.taken) < 2)
        self.taken.append(m.seat)
        self.last = m.seat

    @invariant
    def booked_once(self):
        return len(set(self.taken)) == len(self.taken)

    @eventually(c=Client)
    def asks(self, c):
        return c in self.asked


class Counters(Model):
    FIRST = Seat[0]
    count = Map(Seat, Int(0, 20), init=0)
    link = Map(Server, Option(Client), init=None)

    @action(seat=Seat)
    def increment(self, seat):
        require(self.count[seat] < (10 if seat == self.FIRST else 20))
        self.count[seat] += 1

    @action(s=Server, c=Client)
    def connect(self, s, c):
        self.link[s] = c

    @invariant
    def bounded(self):
        return sum(self.count.values()) <= 50


class Post(Model):
    Letter = Message(src=Client, dst=Server)
    net = Network(Letter, loss=True)
    sent = Set(Client, init=set())

    @action(c=Client, s=Server)
    def send(self, c, s):
        require(c not in self.sent)
        self.sent.add(c)
        self.net.send(self.Letter(src=c, dst=s))

    @invariant
    def none_lost(self):
        return len(self.net) == len(self.sent)


class Tally(Model):
    visits = Map(Server, Int(0, 1), init=0)

    @action(s=Server)
    def visit(self, s):
        self.visits[s] += 1
