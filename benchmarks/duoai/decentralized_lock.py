"""A reimplementation of the decentralized_lock protocol from the DuoAI benchmark suite."""

from quorate import Bool, Map, Message, Model, Network, Node, Param, action, init, invariant, receive, require


class DecentralizedLock(Model):
    """Nodes hand a lock to each other by messages."""

    nodes = Param(3, minimum=1, maximum=64)

    Peer = Node(nodes)
    Pass = Message(src=Peer, dst=Peer)

    has_lock = Map(Peer, Bool(), init=False)
    network = Network(Pass)

    @init(first=Peer)
    def begin(self, first):
        self.has_lock[first] = True

    @action(n=Peer, to=Peer)
    def send(self, n, to):
        require(self.has_lock[n])
        self.has_lock[n] = False
        self.network.send(self.Pass(src=n, dst=to))

    @receive(Pass)
    def get(self, m):
        self.network.discard(m)
        self.has_lock[m.dst] = True

    @invariant
    def mutual_exclusion(self):
        return all(i == j for i in self.Peer for j in self.Peer if self.has_lock[i] and self.has_lock[j])
