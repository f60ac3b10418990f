"""An election and a rumor, both with messages on the default network."""

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, Set
from quorate import action, invariant, leads_to, receive, require, within

servers = Param(3)
MAX_TERM = 1
Server = Node(servers)
Term = Int(0, MAX_TERM)


class Election(Model):
    Request = Message(src=Server, term=Term)
    Vote = Message(src=Server, dst=Server, term=Term)
    net = Network(Request, Vote)
    term = Map(Server, Term, init=0)
    votes = Map(Server, Set(Server), init=set())
    leaders = Set(Server, init=set())

    def enter(self, i, term):
        self.term[i] = term
        self.votes[i] = set()
        self.leaders.discard(i)

    def may_vote(self, i, term):
        return term > self.term[i]

    @action(i=Server)
    def campaign(self, i):
        within(self.term[i] < MAX_TERM)
        self.enter(i, self.term[i] + 1)
        self.votes[i].add(i)
        self.net.send(self.Request(i, self.term[i]))

    @receive(Request, i=Server)
    def vote(self, m, i):
        require(self.may_vote(i, m.term))
        self.enter(i, m.term)
        self.net.send(self.Vote(i, m.src, m.term))

    @receive(Vote)
    def count(self, m):
        require(m.term == self.term[m.dst])
        self.votes[m.dst].add(m.src)
        if len(self.votes[m.dst]) > servers // 2:
            self.leaders.add(m.dst)

    @invariant
    def one_leader(self):
        return all(i == j or self.term[i] != self.term[j] for i in self.leaders for j in self.leaders)


class VotesTwice(Election):
    def may_vote(self, i, term):
        return term >= self.term[i]


class Rumor(Model):
    max_version = Bound(1)
    Update = Message(dst=Server, version=Int(0, max_version))
    net = Network(Update)
    version = Map(Server, Int(0, max_version), init=0)

    @action(i=Server)
    def write(self, i):
        within(self.version[i] < self.max_version)
        self.version[i] += 1
        for j in Server:
            self.net.send(self.Update(j, self.version[i]))

    @receive(Update, fair="weak")
    def merge(self, m):
        self.version[m.dst] = max(self.version[m.dst], m.version)

    def differ(self):
        return min(self.version.values()) < max(self.version.values())

    def agree(self):
        return not self.differ()

    converges = leads_to(differ, agree)
