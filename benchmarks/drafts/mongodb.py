"""Elections, oplog pulling and rollback in a MongoDB replica set.

Source: Zhou and Mu, "Fault-Tolerant Replication with Pull-Based Consensus in MongoDB" (NSDI 2021).
An entry is represented by its term. A secondary may pull from any member whose oplog is ahead of its own.
"""

from quorate import (
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    invariant,
    reachable,
    receive,
    require,
    within,
)


class MongoDB(Model):
    members = Param(3, minimum=2)
    max_term = Bound(2, minimum=1)
    max_oplog = Bound(1, minimum=1)

    Member = Node(members)
    Term = Int(0, max_term)
    Index = Int(0, max_oplog)
    Oplog = Seq(Term, max_oplog)

    RequestVote = Message(src=Member, term=Term, last_term=Term, length=Index)
    Vote = Message(src=Member, dst=Member, term=Term)
    Entries = Message(oplog=Oplog)
    UpdatePosition = Message(src=Member, term=Term, last_term=Term, length=Index)
    network = Network(RequestVote, Vote, Entries, UpdatePosition)

    term = Map(Member, Term, init=0)
    voted_term = Map(Member, Term, init=0)
    primary = Map(Member, Bool(), init=False)
    votes = Map(Member, Set(Member), init=set())
    oplog = Map(Member, Oplog, init=())
    position = Map(Member, Map(Member, Index), init=0)
    commit_point = Map(Member, Index, init=0)

    def optime(self, oplog):
        return (oplog[-1] if oplog else 0, len(oplog))

    def update_term(self, n, term):
        if term > self.term[n]:
            self.term[n] = term
            self.primary[n] = False
            self.votes[n] = set()
            self.position[n] = dict.fromkeys(self.Member, 0)

    @action(n=Member)
    def stand_for_election(self, n):
        require(not self.primary[n])
        within(self.term[n] < self.max_term)
        self.update_term(n, self.term[n] + 1)
        self.voted_term[n] = self.term[n]
        last_term, length = self.optime(self.oplog[n])
        self.network.send(self.RequestVote(src=n, term=self.term[n], last_term=last_term, length=length))

    @receive(RequestVote, n=Member)
    def on_request_vote(self, m, n):
        require(m.term >= self.term[n])
        self.update_term(n, m.term)
        if m.term > self.voted_term[n] and (m.last_term, m.length) >= self.optime(self.oplog[n]):
            self.voted_term[n] = m.term
            self.network.send(self.Vote(src=n, dst=m.src, term=m.term))

    @receive(Vote)
    def on_vote(self, m):
        require(m.term == self.term[m.dst] and not self.primary[m.dst])
        self.votes[m.dst].add(m.src)
        self.primary[m.dst] = 2 * (len(self.votes[m.dst]) + 1) > self.members

    @action(n=Member)
    def write(self, n):
        require(self.primary[n])
        within(len(self.oplog[n]) < self.max_oplog)
        self.oplog[n].append(self.term[n])
        self.network.send(self.Entries(oplog=self.oplog[n]))

    @receive(Entries, n=Member)
    def pull(self, m, n):
        require(not self.primary[n] and self.optime(m.oplog) > self.optime(self.oplog[n]))
        length = len(self.oplog[n])
        if m.oplog[:length] == self.oplog[n]:
            self.oplog[n].append(m.oplog[length])
        else:  # roll back to the common point, and catch up with the sync source before voting again
            self.oplog[n] = list(m.oplog)
        last_term, length = self.optime(self.oplog[n])
        self.update_term(n, last_term)
        self.network.send(self.UpdatePosition(src=n, term=self.term[n], last_term=last_term, length=length))

    @receive(UpdatePosition, n=Member)
    def on_update_position(self, m, n):
        require(self.primary[n] and m.src != n)
        self.update_term(n, m.term)
        if self.primary[n] and m.last_term == self.term[n]:
            self.position[n][m.src] = max(self.position[n][m.src], m.length)
            if 2 * (1 + sum(length >= m.length for length in self.position[n].values())) > self.members:
                self.commit_point[n] = max(self.commit_point[n], m.length)

    @invariant
    def committed_writes_survive(self):
        """A primary has every write that a member in the same or an earlier term has committed."""
        return all(
            self.oplog[a][: self.commit_point[b]] == self.oplog[b][: self.commit_point[b]]
            for a in self.Member
            for b in self.Member
            if self.primary[a] and self.term[a] >= self.term[b]
        )

    @reachable
    def rollback_needed(self):
        return any(
            self.commit_point[a] > 0 and len(self.oplog[b]) > 0 and self.oplog[a][0] != self.oplog[b][0]
            for a in self.Member
            for b in self.Member
        )
