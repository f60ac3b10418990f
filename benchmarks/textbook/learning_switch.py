"""Invariant inference benchmark for `benchmarks/lemmas.py`: learning switch."""

from quorate import Map, Message, Model, Network, Node, Param, action, invariant, receive, require


class LearningSwitch(Model):
    """Switches flood a packet and learn a route back to its source. The routes have no cycle of length two."""

    switches = Param(3, minimum=1, maximum=64)
    Switch = Node(switches)
    Packet = Message(origin=Switch, src=Switch, dst=Switch)
    route = Map(Switch, Map(Switch, Switch | None), init=None)
    network = Network(Packet)

    @action(s=Switch)
    def create(self, s):
        self.network.send(self.Packet(origin=s, src=s, dst=s))

    @receive(Packet, to=Switch)
    def flood(self, m, to):
        require(to != m.dst and to != m.src)
        if m.origin != m.dst and self.route[m.origin][m.dst] is None:
            self.route[m.origin][m.dst] = m.src
        self.network.send(self.Packet(origin=m.origin, src=m.dst, dst=to))

    @invariant
    def no_bouncing(self):
        return not any(
            self.route[o][a] == b and self.route[o][b] == a
            for o in self.Switch
            for a in self.Switch
            for b in self.Switch
        )
