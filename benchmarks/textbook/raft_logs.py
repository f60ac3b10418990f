"""Invariant inference benchmark for `benchmarks/lemmas.py`: Raft logs."""

from quorate import Bool, Bound, Int, Map, Model, Node, Param, Seq, Set, action, invariant, require, within


class RaftLogs(Model):
    """Raft without messages: a follower copies the next entry of a log that agrees with its own, or drops its last."""

    servers = Param(3, minimum=1, maximum=64)
    max_term = Bound(3, minimum=1)
    max_log = Bound(2, minimum=1)
    majority = servers // 2 + 1

    Server = Node(servers)
    Term = Int(0, max_term)

    term = Map(Server, Term, init=0)
    leader = Map(Server, Bool(), init=False)
    log = Map(Server, Seq(Term, max_log), init=())

    @action(i=Server, voters=Set(Server))
    def elect(self, i, voters):
        require(i in voters and len(voters) >= self.majority)
        within(self.term[i] < self.max_term)
        new = self.term[i] + 1
        require(all(self.term[j] < new for j in voters))
        for j in voters:
            self.term[j] = new
            self.leader[j] = j == i

    @action(i=Server, j=Server)
    def learn_term(self, i, j):
        require(self.term[j] > self.term[i])
        self.term[i] = self.term[j]
        self.leader[i] = False

    @action(i=Server)
    def write(self, i):
        require(self.leader[i])
        within(len(self.log[i]) < self.max_log)
        self.log[i].append(self.term[i])

    @action(i=Server, j=Server)
    def copy(self, i, j):
        size = len(self.log[i])
        require(not self.leader[i] and size < len(self.log[j]))
        require(size == 0 or self.log[i][size - 1] == self.log[j][size - 1])
        self.log[i].append(self.log[j][size])

    @action(i=Server)
    def roll_back(self, i):
        require(not self.leader[i] and len(self.log[i]) > 0)
        self.log[i].pop()

    @invariant
    def log_matching(self):
        return all(
            self.log[i][: k + 1] == self.log[j][: k + 1]
            for i in self.Server
            for j in self.Server
            for k in range(min(len(self.log[i]), len(self.log[j])))
            if self.log[i][k] == self.log[j][k]
        )
