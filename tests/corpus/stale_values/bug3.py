"""A counter service that moves between two hosts while a client sends increments."""

from enum import Enum

from quorate import *


class Role(Enum):
    STANDBY, SERVING, DRAINING = range(3)


class CounterService(Model):
    Host = Node(2)
    client = Party()
    Number = Int(0, 2)
    Total = Int(0, 4)

    Add = Message(src=client, dst=Host, number=Number)
    Done = Message(src=Host, dst=client, number=Number)
    Image = Message(src=Host, dst=Host, term=Number, total=Total)

    role = Map(Host, Role, init=Role.STANDBY)
    term = Map(Host, Number, init=0)
    total = Map(Host, Total, init=0)
    session = Map(Host, Number, init=0)
    issued = Var(Number, init=0)
    waiting = Bool(init=False)
    network = Network(Add | Done | Image)

    @init(h=Host)
    def place(self, h):
        self.role[h] = Role.SERVING

    @action(c=client, h=Host)
    def submit(self, c, h):
        require(not self.waiting and self.issued < 2)
        self.issued += 1
        self.waiting = True
        self.network.send(self.Add(src=c, dst=h, number=self.issued))

    @action(c=client, h=Host)
    def retry(self, c, h):
        require(self.waiting)
        self.network.send(self.Add(src=c, dst=h, number=self.issued))

    @receive(Add)
    def on_add(self, m):
        h = m.dst
        require(self.role[h] == Role.SERVING)
        if m.number > self.session[h]:
            self.total[h] += 1
            self.session[h] = m.number
        self.network.send(self.Done(src=h, dst=m.src, number=m.number))

    @receive(Done)
    def on_done(self, m):
        require(self.waiting and m.number == self.issued)
        self.waiting = False

    @action(h=Host)
    def drain(self, h):
        require(self.role[h] == Role.SERVING and self.term[h] < 2)
        self.role[h] = Role.DRAINING

    @action(h=Host, to=Host)
    def hand_over(self, h, to):
        require(self.role[h] == Role.DRAINING and to != h)
        self.role[h] = Role.STANDBY
        self.network.send(self.Image(src=h, dst=to, term=self.term[h] + 1, total=self.total[h]))

    @receive(Image)
    def on_image(self, m):
        h = m.dst
        require(m.term > self.term[h])
        self.term[h] = m.term
        self.total[h] = m.total
        self.role[h] = Role.SERVING

    @invariant
    def total_within_requests(self):
        """The counter never exceeds the number of increments requested."""
        return all(self.total[h] <= self.issued for h in self.Host)
