"""Clients wait in a line for a lock."""

from quorate import Model, Node, Seq, Set, action, invariant, require


class Line(Model):
    Client = Node(2)
    waiting = Seq(Client, 3, init=[])
    holders = Set(Client, init=set())

    @action(c=Client)
    def join(self, c):
        require(c not in self.waiting and len(self.waiting) < 3)
        self.waiting.insert(0, c)

    @action()
    def admit(self):
        require(len(self.waiting) > 0 and len(self.holders) == 0)
        self.holders.add(self.waiting[0])
        del self.waiting[0]

    @action(c=Client)
    def leave(self, c):
        require(c in self.holders)
        self.holders.remove(c)

    @invariant
    def one_holder(self):
        return len(self.holders) <= 1
