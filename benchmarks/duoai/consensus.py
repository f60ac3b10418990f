"""A reimplementation of the consensus_epr and consensus_forall protocols from the DuoAI benchmark suite."""

from quorate import Bool, Map, Message, Model, Network, Node, Option, Param, Set, action, invariant, receive, require


class Consensus(Model):
    """Nodes request votes by message, and a node with a majority becomes leader and decides."""

    nodes = Param(3, minimum=1, maximum=64)
    values = Param(2, minimum=1, maximum=64)
    majority = nodes // 2 + 1

    Peer = Node(nodes)
    Value = Node(values)
    Ask = Message(src=Peer, dst=Peer)
    Vote = Message(src=Peer, dst=Peer)

    voted = Map(Peer, Bool(), init=False)
    votes = Map(Peer, Set(Peer), init=set())
    leader = Map(Peer, Bool(), init=False)
    decided = Map(Peer, Option(Value), init=None)
    network = Network(Ask, Vote)

    @action(n=Peer, to=Peer)
    def stand(self, n, to):
        self.network.send(self.Ask(src=n, dst=to))

    @receive(Ask)
    def vote(self, m):
        require(not self.voted[m.dst])
        self.voted[m.dst] = True
        self.network.send(self.Vote(src=m.dst, dst=m.src))

    @receive(Vote)
    def count(self, m):
        self.votes[m.dst].add(m.src)

    @action(n=Peer)
    def become_leader(self, n):
        require(len(self.votes[n]) >= self.majority)
        self.leader[n] = True

    @action(n=Peer, v=Value)
    def decide(self, n, v):
        require(self.leader[n] and self.decided[n] is None)
        self.decided[n] = v

    @invariant
    def agreement(self):
        return all(
            self.decided[i] == self.decided[j]
            for i in self.Peer
            for j in self.Peer
            if self.decided[i] is not None and self.decided[j] is not None
        )
