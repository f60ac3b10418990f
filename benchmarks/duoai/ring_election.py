"""A reimplementation of the ring_leader_election protocol from the DuoAI benchmark suite."""

from quorate import Bool, Int, Map, Message, Model, Network, Node, Param, action, init, invariant, receive, require


class RingElection(Model):
    """Nodes in a ring forward the highest ID, and a node that receives its own ID becomes leader."""

    nodes = Param(3, minimum=1, maximum=64)
    names = Param(3, minimum=1, maximum=1000)

    Place = Node(nodes, symmetric=False)
    Name = Int(1, names)
    Claim = Message(dst=Place, name=Name)

    name = Map(Place, Name, init=...)
    leader = Map(Place, Bool(), init=False)
    network = Network(Claim)

    @init(name=Map(Place, Name))
    def begin(self, name):
        require(all(i == j or name[i] != name[j] for i in self.Place for j in self.Place))
        self.name = name

    def follows(self, n, m):
        return m.index == n.index + 1 or (m.index == 0 and n.index == self.nodes - 1)

    @action(n=Place, to=Place)
    def send(self, n, to):
        require(self.follows(n, to))
        self.network.send(self.Claim(dst=to, name=self.name[n]))

    @receive(Claim, to=Place)
    def pass_on(self, m, to):
        require(m.name > self.name[m.dst] and self.follows(m.dst, to))
        self.network.send(self.Claim(dst=to, name=m.name))

    @receive(Claim)
    def win(self, m):
        require(m.name == self.name[m.dst])
        self.leader[m.dst] = True

    @invariant
    def one_leader(self):
        return all(i == j for i in self.Place for j in self.Place if self.leader[i] and self.leader[j])
