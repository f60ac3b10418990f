"""Three picks, which ran in CPython in version 2.0.0. Some candidates of each have the same outcome."""

from quorate import Int, Model, Node, Record, Set, action, eventually, invariant, require, within


class Election(Model):
    Voter = Node(3)
    Vote = Record(voter=Voter, ballot=Int(0, 1), value=Int(1, 2))
    waiting = Set(Voter, init=set(Voter))
    votes = Set(Vote, init=set())
    chosen = Int(0, 2, init=0)
    reads = Int(0, 2, init=0)

    @action(ballot=Int(0, 1), value=Int(1, 2), fair="weak")
    def vote(self, ballot, value):
        require(self.waiting)
        voter = self.waiting.pop()
        self.votes.add(self.Vote(voter, ballot, value))

    @action(fair="weak")
    def choose(self):
        require(len(self.votes) >= 2)
        self.chosen = max(self.votes, key=lambda vote: vote.ballot).value

    @action
    def read(self):
        require(self.chosen > 0)
        value = next(vote.value for vote in self.votes)
        within(self.reads + value <= 2)
        self.reads += value

    @invariant
    def chosen_was_voted(self):
        return self.chosen == 0 or any(vote.value == self.chosen for vote in self.votes)

    @eventually
    def chooses(self):
        return self.chosen > 0
