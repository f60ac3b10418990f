"""A lock server (Wilcox et al., "Verdi: A Framework for Implementing and Formally Verifying Distributed Systems", PLDI
2015, section 2): a minimal protocol whose safety proof must reason about messages in transit.
"""

from __future__ import annotations

from quorate import Bool, Message, Model, Network, Node, Param, Party, Set, Var, action, receive, require, violates
from quorate_invariants import mutual_exclusion
from quorate_invariants.locks import all_ask, lock_comes_back, lock_held, one_request_each, one_token


class LockServer(Model):
    """Clients request a lock from a server, which grants it to one client at a time.

    Requests are served in any order. Messages are delivered once and may be reordered.
    """

    idea = "Mutual exclusion"

    clients = Param(3, minimum=1, maximum=64, doc="clients that want the lock")

    Client = Node(clients)
    server = Party()

    Lock = Message(src=Client)
    Grant = Message(dst=Client)
    Unlock = Message(src=Client)

    # The server's view of the lock, and the clients that believe they hold it
    free = Var(Bool(), init=True)
    holds = Set(Client, init=set())
    network = Network(Lock, Grant, Unlock, duplicates=False, capacity=clients + 1)

    properties = [mutual_exclusion(holds), one_request_each, lock_held, all_ask, lock_comes_back]
    lemmas = [one_token]

    @action(c=Client)
    def ask(self, c):
        """A client with no request in transit requests the lock (section 2.1, Lock)."""
        require(self.Lock(src=c) not in self.network)
        require(len(self.network) < self.clients + 1)
        self.network.send(self.Lock(src=c))

    @receive(Lock)
    def grant(self, m):
        """The server grants the lock if it is free (section 2.1, Grant)."""
        require(self.free)
        self.free = False
        self.network.send(self.Grant(dst=m.src))

    @receive(Grant)
    def enter(self, m):
        """A client receives the grant and holds the lock."""
        self.holds.add(m.dst)

    @action(c=Client)
    def leave(self, c):
        """A client releases the lock (section 2.1, Unlock)."""
        require(c in self.holds)
        require(len(self.network) < self.clients + 1)
        self.holds.discard(c)
        self.network.send(self.Unlock(src=c))

    @receive(Unlock)
    def release(self, m):
        """The server receives Unlock and marks the lock as free."""
        self.free = True


class ImpatientServer(LockServer):
    """The server times out while a client holds the lock, assumes that it was released, and grants it again.

    A violation needs two clients: granting the lock twice to the same client is harmless.
    """

    expected = violates("mutual_exclusion", found_at={"clients": 2}, hidden_at={"clients": 1})

    def grant(self, m):
        """The server grants the lock even while a client holds it (violates section 2.1)."""
        require(self.free or len(self.holds) > 0)
        self.free = False
        self.network.send(self.Grant(dst=m.src))
