"""A SWIM member keeps its incarnation number only in memory (habitat #5581).

After a restart it refutes a suspicion with a number that its peers consider old.
"""

from enum import IntEnum

from quorate import Int, Map, Message, Model, Network, Node, Param, Record, Set, action, invariant, receive, require

MAX_INCARNATION = 2


class Health(IntEnum):
    ALIVE = 0
    SUSPECT = 1
    CONFIRMED = 2


def rank(rumor):
    return rumor.incarnation, rumor.health


class Swim(Model):
    fixed = Param(False)
    members = Param(2)

    Member = Node(members)
    Rumor = Record(incarnation=Int(0, MAX_INCARNATION), health=Health)
    Gossip = Message(about=Member, rumor=Rumor)
    network = Network(Gossip)

    incarnation = Map(Member, Int(0, MAX_INCARNATION), init=0)
    table = Map(Member, Map(Member, Rumor), init=Rumor(0, Health.ALIVE))
    restarted = Set(Member, init=set())
    useless_refutations = Set(Member, init=set())

    def spread(self, about, rumor):
        self.network.send(self.Gossip(about=about, rumor=rumor))

    @action(n=Member, peer=Member)
    def probe_fails(self, n, peer):
        require(n != peer)
        known = self.table[n][peer]
        require(known.health == Health.ALIVE and known.incarnation < MAX_INCARNATION)
        self.table[n][peer] = rumor = self.Rumor(known.incarnation, Health.SUSPECT)
        self.spread(peer, rumor)

    @action(n=Member, peer=Member)
    def suspicion_expires(self, n, peer):
        known = self.table[n][peer]
        require(known.health == Health.SUSPECT)
        self.table[n][peer] = rumor = self.Rumor(known.incarnation, Health.CONFIRMED)
        self.spread(peer, rumor)

    @receive(Gossip, n=Member)
    def hear(self, m, n):
        if m.about != n:
            self.table[n][m.about] = max(self.table[n][m.about], m.rumor, key=rank)
        elif m.rumor.health != Health.ALIVE and m.rumor.incarnation >= self.incarnation[n]:
            self.incarnation[n] += 1
            refutation = self.Rumor(self.incarnation[n], Health.ALIVE)
            if rank(refutation) <= rank(m.rumor):
                self.useless_refutations.add(n)
            self.spread(n, refutation)

    @action(n=Member)
    def restart(self, n):
        require(not self.restarted)
        self.restarted.add(n)
        for peer in self.Member:
            self.table[n][peer] = self.Rumor(0, Health.ALIVE)
        if not self.fixed:
            self.incarnation[n] = 0

    @invariant
    def refutations_work(self):
        """A refutation outranks the rumor that it answers."""
        return not self.useless_refutations
