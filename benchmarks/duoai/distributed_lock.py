"""A reimplementation of the distributed_lock protocol from the DuoAI benchmark suite."""

from quorate import Bool, Int, Map, Message, Model, Network, Node, Param, action, init, invariant, receive, require


class DistributedLock(Model):
    """Nodes pass a lock with an increasing epoch over a network that may delay and duplicate messages."""

    nodes = Param(3, minimum=1, maximum=64)
    epochs = Param(3, minimum=1, maximum=1000)

    Peer = Node(nodes)
    Epoch = Int(0, epochs)
    Transfer = Message(dst=Peer, epoch=Epoch)
    Locked = Message(src=Peer, epoch=Epoch)

    held = Map(Peer, Bool(), init=False)
    epoch = Map(Peer, Epoch, init=0)
    network = Network(Transfer, Locked)

    @init(first=Peer)
    def begin(self, first):
        self.held[first] = True
        self.epoch[first] = 1

    @action(n=Peer, to=Peer, e=Epoch)
    def grant(self, n, to, e):
        require(self.held[n] and e > self.epoch[n])
        self.held[n] = False
        self.network.send(self.Transfer(dst=to, epoch=e))

    @receive(Transfer)
    def accept(self, m):
        require(m.epoch > self.epoch[m.dst])
        self.held[m.dst] = True
        self.epoch[m.dst] = m.epoch
        self.network.send(self.Locked(src=m.dst, epoch=m.epoch))

    @invariant
    def one_owner_per_epoch(self):
        return all(
            m.src == n.src
            for m in self.network.of(self.Locked)
            for n in self.network.of(self.Locked)
            if m.epoch == n.epoch
        )
