# Command: quorate prove b01_caspaxos.py:Proof -p fixed=True --k 1 --workers 1
"""CASPaxos (Rystsov 2018): a register without a log. Each change adds its ballot to the value.

Bug: an acceptor accepts a ballot below its promise.
"""

from quorate import Int, Map, Message, Model, Network, Node, Param, Set
from quorate import action, invariant, receive, require


class CASPaxos(Model):
    fixed = Param(False)
    N = Param(3)
    MaxBallot = Param(3)

    Acceptor = Node(N)
    Group = Set(Acceptor)
    Ballot = Int(1, MaxBallot)
    Ballot0 = Int(0, MaxBallot)
    Value = Set(Ballot)  # the changes that were applied

    Prepare = Message(bal=Ballot)
    Promise = Message(acc=Acceptor, bal=Ballot, vbal=Ballot0, val=Value)
    Accept = Message(bal=Ballot, val=Value)
    Accepted = Message(acc=Acceptor, bal=Ballot, val=Value)
    msgs = Network(Prepare, Promise, Accept, Accepted)

    maxBal = Map(Acceptor, Ballot0, init=0)
    maxVBal = Map(Acceptor, Ballot0, init=0)
    maxVal = Map(Acceptor, Value, init=set())

    def Quorums(self):
        return [Q for Q in self.Group if len(Q) == self.N // 2 + 1]

    @action(b=Ballot)
    def Phase1a(self, b):
        self.msgs.send(self.Prepare(bal=b))

    @receive(Prepare, a=Acceptor)
    def Phase1b(self, m, a):
        require(m.bal > self.maxBal[a])
        self.maxBal[a] = m.bal
        self.msgs.send(self.Promise(acc=a, bal=m.bal, vbal=self.maxVBal[a], val=self.maxVal[a]))

    @action(b=Ballot, Q=Set(Acceptor))
    def Phase2a(self, b, Q):
        require(Q in self.Quorums())
        require(not any(isinstance(m, self.Accept) and m.bal == b for m in self.msgs))
        S = {m for m in self.msgs if isinstance(m, self.Promise) and m.bal == b and m.acc in Q}
        require({m.acc for m in S} == Q)
        top = next(m for m in self.msgs if m in S and all(m.vbal >= n.vbal for n in S))  # CHOOSE
        self.msgs.send(self.Accept(bal=b, val=top.val | {b}))

    @receive(Accept, a=Acceptor)
    def Phase2b(self, m, a):
        require(m.bal >= (self.maxBal[a] if self.fixed else self.maxVBal[a]))
        self.maxBal[a] = max(self.maxBal[a], m.bal)
        self.maxVBal[a] = m.bal
        self.maxVal[a] = m.val
        self.msgs.send(self.Accepted(acc=a, bal=m.bal, val=m.val))

    def chosen(self):
        return {
            (m.bal, m.val)
            for m in self.msgs
            if isinstance(m, self.Accept)
            and any(
                all(self.Accepted(acc=a, bal=m.bal, val=m.val) in self.msgs for a in Q)
                for Q in self.Quorums()
            )
        }

    @invariant
    def Descends(self):
        """Of two chosen values, the later descends from the earlier."""
        return all(v <= w for (b, v) in self.chosen() for (c, w) in self.chosen() if b <= c)


# The proof. The model above is unchanged.


@invariant
def one_value_per_ballot(m):
    return all(x.val == y.val for x in m.msgs.of(m.Accept) for y in m.msgs.of(m.Accept) if x.bal == y.bal)


@invariant
def votes_were_proposed(m):
    return all(m.Accept(bal=x.bal, val=x.val) in m.msgs and x.bal <= m.maxVBal[x.acc] for x in m.msgs.of(m.Accepted))


@invariant
def acceptors_hold_proposals(m):
    return all(m.maxVBal[a] <= m.maxBal[a]
               and (m.maxVBal[a] == 0 or m.Accept(bal=m.maxVBal[a], val=m.maxVal[a]) in m.msgs) for a in m.Acceptor)


@invariant
def promises_hold_proposals(m):
    return all(p.vbal < p.bal <= m.maxBal[p.acc] and (p.vbal == 0 or m.Accept(bal=p.vbal, val=p.val) in m.msgs)
               for p in m.msgs.of(m.Promise))


@invariant
def promises_report_votes(m):
    return all(not p.vbal < x.bal < p.bal
               for p in m.msgs.of(m.Promise) for x in m.msgs.of(m.Accepted) if x.acc == p.acc)


@invariant
def skipped_ballots_cannot_win(m):
    return all(len({a for a in m.Acceptor
                    if m.maxBal[a] <= b or any(x.acc == a and x.bal == b for x in m.msgs.of(m.Accepted))}) <= m.N // 2
               for y in m.msgs.of(m.Accept) for b in m.Ballot
               if b < y.bal and not any(x.bal == b and x.val <= y.val for x in m.msgs.of(m.Accept)))


class Proof(CASPaxos):
    lemmas = [one_value_per_ballot, votes_were_proposed, acceptors_hold_proposals, promises_hold_proposals,
              promises_report_votes, skipped_ballots_cannot_win]
