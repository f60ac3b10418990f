"""Invariant inference benchmark for `benchmarks/lemmas.py`: fencing."""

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
    Var,
    action,
    invariant,
    receive,
    require,
    within,
)


class Fencing(Model):
    """Each lease has a higher fencing token than the last, and the store rejects tokens below the highest seen."""

    clients = Param(2, minimum=1, maximum=64)
    max_token = Bound(3, minimum=1)
    Client = Node(clients)
    Token = Int(0, max_token)
    Write = Message(src=Client, token=Token)
    issued = Var(Token, init=0)
    holder = Var(Client | None, init=None)
    token = Map(Client, Token, init=0)
    seen = Var(Token, init=0)
    writer = Var(Client | None, init=None)
    mixed = Bool(init=False)
    network = Network(Write)

    @action(c=Client)
    def acquire(self, c):
        require(self.holder is None)
        within(self.issued < self.max_token)
        self.issued += 1
        self.holder = c
        self.token[c] = self.issued

    @action
    def expire(self):
        self.holder = None

    @action(c=Client)
    def write(self, c):
        require(self.token[c] > 0)
        self.network.send(self.Write(src=c, token=self.token[c]))

    @receive(Write)
    def store(self, m):
        require(m.token >= self.seen)
        if m.token == self.seen and self.writer != m.src:
            self.mixed = True
        self.seen = m.token
        self.writer = m.src

    @invariant
    def one_writer_a_token(self):
        return not self.mixed
