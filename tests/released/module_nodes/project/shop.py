"""Models whose node types are at module level, where version 1.3.0 left them without a name."""

from quorate import Bool, Int, Map, Model, Node, Option, Set, action, invariant, require

Server = Node(3)
Client = Node(2)


class Lock(Model):
    grant = Map(Server, Option(Client), init=None)
    inside = Set(Client, init=set())

    def grants(self, c):
        return sum(holder == c for holder in self.grant.values())

    @action(s=Server, c=Client)
    def give(self, s, c):
        require(self.grant[s] is None)
        self.grant[s] = c

    @action(c=Client)
    def enter(self, c):
        require(self.grants(c) >= 2)
        self.inside.add(c)

    @invariant
    def exclusive(self):
        return len(self.inside) <= 1

    @invariant
    def granted(self):
        return all(self.grants(c) >= 2 for c in self.inside)


class EagerLock(Lock):
    @action(c=Client)
    def enter(self, c):
        require(self.grants(c) >= 1)
        self.inside.add(c)


class Counters(Model):
    count = Map(Server, Int(0, 60), init=0)
    is_open = Bool(init=True)

    @action(s=Server)
    def increment(self, s):
        require(self.is_open and self.count[s] < 60)
        self.count[s] += 1

    @invariant
    def bounded(self):
        return sum(self.count.values()) <= 180


class Election(Model):
    """Correct for three servers, but not for four."""

    Candidate = Node(2)
    vote = Map(Server, Option(Candidate), init=None)
    elected = Set(Candidate, init=set())

    def votes(self, c):
        return sum(choice == c for choice in self.vote.values())

    @action(s=Server, c=Candidate)
    def cast(self, s, c):
        require(self.vote[s] is None)
        self.vote[s] = c

    @action(c=Candidate)
    def win(self, c):
        require(self.votes(c) >= 2)
        self.elected.add(c)

    @invariant
    def one_winner(self):
        return len(self.elected) <= 1

    @invariant
    def won_by_two(self):
        return all(self.votes(c) >= 2 for c in self.elected)
