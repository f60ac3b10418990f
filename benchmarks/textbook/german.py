"""Invariant inference benchmark for `benchmarks/lemmas.py`: German's protocol."""

from enum import Enum

from quorate import Bool, Map, Model, Node, Param, Set, Var, action, invariant, require


class Cache(Enum):
    """The state of a client's cache line."""

    INVALID, SHARED, EXCLUSIVE = range(3)


class Letter(Enum):
    """The content of a channel."""

    EMPTY, ASK_SHARED, ASK_EXCLUSIVE, INVALIDATE, ACK, GRANT_SHARED, GRANT_EXCLUSIVE = range(7)


class German(Model):
    """German's cache coherence protocol: a home node grants shared or exclusive copies over 3 channels per client."""

    clients = Param(3, minimum=1, maximum=64)
    Client = Node(clients)
    cache = Map(Client, Cache, init=Cache.INVALID)
    asks = Map(Client, Letter, init=Letter.EMPTY)
    orders = Map(Client, Letter, init=Letter.EMPTY)
    acks = Map(Client, Bool(), init=False)
    sharers = Set(Client, init=set())
    to_invalidate = Set(Client, init=set())
    exclusive = Bool(init=False)
    command = Var(Letter, init=Letter.EMPTY)
    served = Var(Client | None, init=None)

    @action(c=Client)
    def ask_shared(self, c):
        require(self.asks[c] == Letter.EMPTY and self.cache[c] == Cache.INVALID)
        self.asks[c] = Letter.ASK_SHARED

    @action(c=Client)
    def ask_exclusive(self, c):
        require(self.asks[c] == Letter.EMPTY and self.cache[c] != Cache.EXCLUSIVE)
        self.asks[c] = Letter.ASK_EXCLUSIVE

    @action(c=Client)
    def pick(self, c):
        require(self.command == Letter.EMPTY and self.asks[c] != Letter.EMPTY)
        self.command = self.asks[c]
        self.served = c
        self.asks[c] = Letter.EMPTY
        self.to_invalidate = set(self.sharers)

    @action(c=Client)
    def invalidate(self, c):
        require(self.orders[c] == Letter.EMPTY and c in self.to_invalidate)
        require(self.command == Letter.ASK_EXCLUSIVE or (self.command == Letter.ASK_SHARED and self.exclusive))
        self.orders[c] = Letter.INVALIDATE
        self.to_invalidate.discard(c)

    @action(c=Client)
    def obey(self, c):
        require(self.orders[c] == Letter.INVALIDATE and not self.acks[c])
        self.orders[c] = Letter.EMPTY
        self.acks[c] = True
        self.cache[c] = Cache.INVALID

    @action(c=Client)
    def take_ack(self, c):
        require(self.acks[c] and self.command != Letter.EMPTY)
        self.acks[c] = False
        self.sharers.discard(c)
        self.exclusive = False

    @action(c=Client)
    def grant_shared(self, c):
        require(self.command == Letter.ASK_SHARED and self.served == c)
        require(self.orders[c] == Letter.EMPTY and not self.exclusive)
        self.orders[c] = Letter.GRANT_SHARED
        self.sharers.add(c)
        self.command = Letter.EMPTY
        self.served = None

    @action(c=Client)
    def grant_exclusive(self, c):
        require(self.command == Letter.ASK_EXCLUSIVE and self.served == c)
        require(self.orders[c] == Letter.EMPTY and not self.exclusive and len(self.sharers) == 0)
        self.orders[c] = Letter.GRANT_EXCLUSIVE
        self.sharers.add(c)
        self.exclusive = True
        self.command = Letter.EMPTY
        self.served = None

    @action(c=Client)
    def take_grant(self, c):
        require(self.orders[c] in (Letter.GRANT_SHARED, Letter.GRANT_EXCLUSIVE))
        self.cache[c] = Cache.SHARED if self.orders[c] == Letter.GRANT_SHARED else Cache.EXCLUSIVE
        self.orders[c] = Letter.EMPTY

    @invariant
    def coherent(self):
        return all(
            self.cache[b] == Cache.INVALID
            for a in self.Client
            for b in self.Client
            if a != b and self.cache[a] == Cache.EXCLUSIVE
        )
