# Command: quorate prove b06_pull_raft.py:Proof -p fixed=True --k 1 --workers 1 --only OnePrimaryPerTerm
"""MongoDB's pull-based Raft, with a static configuration and no messages.

Bug: a primary commits an entry of an earlier term by counting replicas.
"""

from enum import Enum

from quorate import Int, Map, Model, Node, Param, Seq, Set, Tuple, Var
from quorate import action, invariant, require


class State(Enum):
    Secondary, Primary = range(2)


def LastTerm(log):
    return log[-1] if len(log) > 0 else 0


def IsPrefix(s, t):
    return len(s) <= len(t) and t[: len(s)] == s


class PullRaft(Model):
    fixed = Param(False)
    N = Param(3)
    MaxTerm = Param(4)
    MaxLen = Param(2)

    Server = Node(N)
    Term = Int(0, MaxTerm)
    Index = Int(1, MaxLen)

    currentTerm = Map(Server, Term, init=0)
    state = Map(Server, State, init=State.Secondary)
    log = Map(Server, Seq(Term, MaxLen), init=())
    committed = Set(Tuple(Index, Term), init=set())

    def IsQuorum(self, Q):
        return len(Q) * 2 > len(self.Server)

    def InLog(self, e, i):
        return e[0] <= len(self.log[i]) and self.log[i][e[0] - 1] == e[1]

    def CanVoteFor(self, i, j, term):
        return self.currentTerm[i] < term and (
            (LastTerm(self.log[j]), len(self.log[j])) >= (LastTerm(self.log[i]), len(self.log[i]))
        )

    @action(i=Server)
    def ClientRequest(self, i):
        require(self.state[i] == State.Primary and len(self.log[i]) < self.MaxLen)
        self.log[i] = self.log[i] + (self.currentTerm[i],)

    @action(i=Server, j=Server)
    def GetEntries(self, i, j):
        require(self.state[i] == State.Secondary and len(self.log[j]) > len(self.log[i]))
        require(IsPrefix(self.log[i], self.log[j]))
        self.log[i] = self.log[j][: len(self.log[i]) + 1]

    @action(i=Server, j=Server)
    def RollbackEntries(self, i, j):
        require(self.state[i] == State.Secondary)
        require(LastTerm(self.log[i]) < LastTerm(self.log[j]) and not IsPrefix(self.log[i], self.log[j]))
        self.log[i] = self.log[i][:-1]

    @action(i=Server, Q=Set(Server))
    def BecomeLeader(self, i, Q):
        t = self.currentTerm[i] + 1
        require(t <= self.MaxTerm and i in Q and self.IsQuorum(Q))
        require(all(self.CanVoteFor(v, i, t) for v in Q))
        self.currentTerm = {s: t if s in Q else self.currentTerm[s] for s in self.Server}
        self.state = {
            s: State.Primary if s == i else State.Secondary if s in Q else self.state[s]
            for s in self.Server
        }

    @action(i=Server, Q=Set(Server))
    def CommitEntry(self, i, Q):
        require(self.state[i] == State.Primary and self.IsQuorum(Q) and len(self.log[i]) > 0)
        e = (len(self.log[i]), LastTerm(self.log[i]))
        require(not self.fixed or e[1] == self.currentTerm[i])
        require(all(self.InLog(e, s) and self.currentTerm[s] == self.currentTerm[i] for s in Q))
        self.committed = self.committed | {e}

    @action(i=Server, j=Server)
    def UpdateTerms(self, i, j):
        require(self.currentTerm[i] > self.currentTerm[j])
        self.currentTerm[j] = self.currentTerm[i]
        self.state[j] = State.Secondary

    @invariant
    def OnePrimaryPerTerm(self):
        P = {s for s in self.Server if self.state[s] == State.Primary}
        return len({self.currentTerm[s] for s in P}) == len(P)

    @invariant
    def StateMachineSafety(self):
        return all(c == d for c in self.committed for d in self.committed if c[0] == d[0])


# The proof. The model above is unchanged.


@invariant
def primaries_have_raised_a_quorum(m):
    return all(not m.IsQuorum({v for v in m.Server if m.currentTerm[v] < m.currentTerm[s]})
               for s in m.Server if m.state[s] == State.Primary)


class Proof(PullRaft):
    lemmas = [primaries_have_raised_a_quorum]
