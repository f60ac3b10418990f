"""Invariant inference benchmark for `benchmarks/lemmas.py`: Raft appends."""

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
    Record,
    Seq,
    Set,
    action,
    invariant,
    receive,
    require,
    within,
)


class RaftAppends(Model):
    """Raft's elections and its replication by messages, which may be late, lost or repeated."""

    servers = Param(3, minimum=1, maximum=64)
    values = Param(2, minimum=1, maximum=64)
    max_term = Bound(2, minimum=1)
    max_log = Bound(2, minimum=1)
    majority = servers // 2 + 1

    Server = Node(servers)
    Value = Node(values)
    Term = Int(0, max_term)
    Index = Int(0, max_log - 1)
    Entry = Record(term=Term, value=Value)
    Append = Message(index=Index, prev_term=Term, entry=Entry)

    term = Map(Server, Term, init=0)
    leader = Map(Server, Bool(), init=False)
    log = Map(Server, Seq(Entry, max_log), init=())
    network = Network(Append)

    @action(i=Server, voters=Set(Server))
    def elect(self, i, voters):
        require(i in voters and len(voters) >= self.majority)
        within(self.term[i] < self.max_term)
        new = self.term[i] + 1
        require(all(self.term[j] < new for j in voters))
        for j in voters:
            self.term[j] = new
            self.leader[j] = j == i

    @action(i=Server, v=Value)
    def write(self, i, v):
        require(self.leader[i])
        size = len(self.log[i])
        within(size < self.max_log)
        entry = self.Entry(term=self.term[i], value=v)
        self.network.send(self.Append(index=size, prev_term=self.log[i][size - 1].term if size > 0 else 0, entry=entry))
        self.log[i].append(entry)

    @receive(Append, i=Server)
    def append(self, m, i):
        require(not self.leader[i] and m.index <= len(self.log[i]))
        require(m.index == 0 or self.log[i][m.index - 1].term == m.prev_term)
        self.log[i] = self.log[i][: m.index]
        self.log[i].append(m.entry)

    @invariant
    def log_matching(self):
        return all(
            self.log[i][: k + 1] == self.log[j][: k + 1]
            for i in self.Server
            for j in self.Server
            for k in range(min(len(self.log[i]), len(self.log[j])))
            if self.log[i][k].term == self.log[j][k].term
        )
