"""An election in numbered terms, with a record of every winner."""

from quorate import Bound, Int, Map, Message, Model, Network, Node, Option, Param, Set
from quorate import action, after_step, invariant, receive, within

servers = Param(3)
max_term = Bound(2)
Server = Node(servers)
Term = Int(0, max_term)


class Election(Model):
    Request = Message(src=Server, dst=Server, term=Term)
    Vote = Message(src=Server, dst=Server, term=Term)
    net = Network(Request, Vote)
    term = Map(Server, Term, init=0)
    voted_for = Map(Server, Option(Server), init=None)
    votes = Map(Server, Set(Server), init=set())
    won = Map(Server, Set(Term), init=set())

    def enter(self, i, term):
        self.term[i] = term
        self.voted_for[i] = None
        self.votes[i] = set()

    def may_vote(self, i):
        return self.voted_for[i] is None

    @action(i=Server)
    def stand(self, i):
        within(self.term[i] < max_term)
        self.enter(i, self.term[i] + 1)
        self.voted_for[i] = i
        self.votes[i] = {i}
        for j in Server:
            if j != i:
                self.net.send(self.Request(i, j, self.term[i]))

    @receive(Request)
    def on_request(self, m):
        if m.term > self.term[m.dst]:
            self.enter(m.dst, m.term)
        if m.term == self.term[m.dst] and self.may_vote(m.dst):
            self.voted_for[m.dst] = m.src
            self.net.send(self.Vote(m.dst, m.src, m.term))

    @receive(Vote)
    def on_vote(self, m):
        if m.term == self.term[m.dst]:
            self.votes[m.dst].add(m.src)

    @after_step(i=Server)
    def record(self, i):
        if 2 * len(self.votes[i]) > servers:
            self.won[i].add(self.term[i])

    @invariant
    def one_winner(self):
        return all(i == j or not self.won[i] & self.won[j] for i in Server for j in Server)


class VotesTwice(Election):
    def may_vote(self, i):
        return True
