"""A port of the lock in Queue.tla."""

from quorate import Int, Map, Model, Node, Option, Seq, Var, action, require


class Queue(Model):
    """Who wants the lock waits in a queue."""

    Client = Node(2)
    holder = Var(Option(Client), init=None)
    waiting = Seq(Client, 2, init=())
    turns = Map(Client, Int(0, 1), init=0)

    @action(c=Client)
    def ask(self, c):
        require(self.holder != c and c not in self.waiting)
        self.waiting.append(c)

    @action()
    def grant(self):
        require(self.holder is None and len(self.waiting) > 0)
        self.holder = self.next()
        self.waiting = [c for c in self.waiting if c != self.next()]

    def next(self):
        return self.waiting[0]

    @action(c=Client)
    def release(self, c):
        require(self.holder == c)
        self.holder = None
        self.turns[c] = 1 - self.turns[c]
