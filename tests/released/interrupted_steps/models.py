"""A model that Quorate 2.0.0 searched with `--faults crash=1`, when every step was atomic."""

from quorate import Map, Message, Model, Network, Node, action, invariant, require


class RepliesFirst(Model):
    N = Node(2)
    Vote = Message(src=N, dst=N)
    network = Network(Vote)
    voted_for = Map(N, N | None, init=None, durable=True)

    @action(n=N, candidate=N)
    def vote(self, n, candidate):
        require(self.voted_for[n] is None)
        self.network.send(self.Vote(n, candidate))
        self.voted_for[n] = candidate

    @invariant
    def votes_once(self):
        return all(a.dst == b.dst for a in self.network for b in self.network if a.src == b.src)
