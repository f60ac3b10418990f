"""The final model of docs/how-to/check-convergence.md: replicas spread the newest version, and one message is lost."""

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, action, leads_to, receive, within


class Rumor(Model):
    nodes = Param(3)
    max_version = Bound(2)
    Peer = Node(nodes)
    Update = Message(src=Peer, dst=Peer, version=Int(0, max_version))
    net = Network(Update)
    version = Map(Peer, Int(0, max_version), init=0)
    losses = Int(0, 1, init=0)

    def announce(self, p):
        for q in self.Peer:
            if q != p:
                self.net.send(self.Update(src=p, dst=q, version=self.version[p]))

    @action(p=Peer)
    def write(self, p):
        within(self.version[p] < self.max_version)
        self.version[p] += 1
        self.announce(p)

    @receive(Update, fair="weak")
    def merge(self, m):
        self.version[m.dst] = max(self.version[m.dst], m.version)

    @receive(Update)
    def lose(self, m):
        within(self.losses < 1)
        self.losses += 1
        self.net.discard(m)

    @action(p=Peer, fair="weak", fair_per=("p",))
    def gossip(self, p):
        self.announce(p)

    def differ(self):
        return min(self.version.values()) < max(self.version.values())

    def agree(self):
        return not self.differ()

    converges = leads_to(differ, agree)
