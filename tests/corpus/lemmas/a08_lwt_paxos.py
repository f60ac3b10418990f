# Command: quorate prove a08_lwt_paxos.py:Proof -p fixed=True --k 1 --workers 1
"""INSERT IF NOT EXISTS through Paxos, as in Cassandra's lightweight transactions.

Bug: the coordinator takes the first accepted value that it hears of, not the newest.
"""

from dataclasses import dataclass, field
from typing import Annotated, Literal

from quorate import Int, Map, Model, Node, Param, Var, action, invariant, require

MAX_BALLOT = 3
Replica = Node(3)
Client = Node(2)
Ballot = Int(0, MAX_BALLOT)


@dataclass(frozen=True)
class Proposal:
    ballot: Ballot
    value: Client


@dataclass
class Acceptor:
    promised: Ballot = 0
    accepted: Proposal | None = None


@dataclass
class Coordinator:
    phase: Literal["idle", "prepare", "propose", "done"] = "idle"
    ballot: Ballot = 0
    value: Client | None = None
    promises: Annotated[dict, Map(Replica, Proposal | None)] = field(default_factory=lambda: {r: None for r in Replica})
    promised: set[Replica] = field(default_factory=set)
    accepts: set[Replica] = field(default_factory=set)


class InsertIfNotExists(Model):
    fixed = Param(False)

    acceptors = Map(Replica, Acceptor, init=Acceptor())
    coordinators = Map(Client, Coordinator, init=Coordinator())
    clock = Int(0, MAX_BALLOT, init=0)
    winners = Var(set[Client], init=set())

    def is_quorum(self, replies):
        return len(replies) > len(self.acceptors) / 2

    @action(c=Client)
    def begin(self, c):
        require(self.coordinators[c].phase != "done" and self.clock < MAX_BALLOT)
        self.clock += 1
        self.coordinators[c] = Coordinator(phase="prepare", ballot=self.clock)

    @action(c=Client, r=Replica)
    def prepare(self, c, r):
        coord, acceptor = self.coordinators[c], self.acceptors[r]
        require(coord.phase == "prepare" and coord.ballot > acceptor.promised)
        acceptor.promised = coord.ballot
        coord.promises[r] = acceptor.accepted
        coord.promised.add(r)
        if self.is_quorum(coord.promised):
            in_progress = [p for p in coord.promises.values() if p is not None]
            if not in_progress:
                coord.value = c
            elif self.fixed:
                coord.value = max(in_progress, key=lambda p: p.ballot).value
            else:
                coord.value = in_progress[0].value
            coord.phase = "propose"

    @action(c=Client, r=Replica)
    def propose(self, c, r):
        coord, acceptor = self.coordinators[c], self.acceptors[r]
        require(coord.phase == "propose" and coord.ballot >= acceptor.promised)
        acceptor.promised = coord.ballot
        acceptor.accepted = Proposal(coord.ballot, coord.value)
        coord.accepts.add(r)
        if self.is_quorum(coord.accepts):
            coord.phase = "done"
            self.winners.add(coord.value)

    @invariant
    def one_winner(self):
        """Only one client's row is ever inserted."""
        return len(self.winners) <= 1


# The proof. The model above is unchanged.


from quorate import History, Option, Set


@invariant
def ballots_are_unique(m):
    return all(x.ballot <= m.clock and (c == d or x.phase == "idle" or x.ballot != y.ballot)
               for c, x in m.coordinators.items() for d, y in m.coordinators.items())


@invariant
def proposals_are_past(m):
    return all(b <= m.clock for b in Ballot if m.proposed[b] is not None)


@invariant
def phases(m):
    return all((x.phase != "prepare" or (m.proposed[x.ballot] is None and not x.accepts))
               and (x.phase != "propose" or (x.value is not None and m.proposed[x.ballot] == x.value))
               and x.accepts <= m.voted[x.ballot]
               for x in m.coordinators.values())


@invariant
def votes_are_remembered(m):
    return all(a.accepted is not None and a.accepted.ballot >= b and m.proposed[b] is not None
               for r, a in m.acceptors.items() for b in Ballot if r in m.voted[b])


@invariant
def accepted_was_proposed(m):
    return all(m.proposed[a.accepted.ballot] == a.accepted.value and a.accepted.ballot <= a.promised
               for a in m.acceptors.values() if a.accepted is not None)


@invariant
def promises_were_proposed(m):
    return all(m.proposed[p.ballot] == p.value and p.ballot < x.ballot
               for x in m.coordinators.values() for p in x.promises.values() if p is not None)


@invariant
def promises_bind(m):
    return all(m.acceptors[r].promised >= x.ballot for x in m.coordinators.values() for r in x.promised)


@invariant
def promises_report_votes(m):
    return all(x.promises[r] is not None and x.promises[r].ballot >= b
               for x in m.coordinators.values() for r in x.promised for b in Ballot
               if b < x.ballot and r in m.voted[b])


@invariant
def other_values_cannot_win(m):
    return all(not m.is_quorum({r for r in Replica if r in m.voted[b] or m.acceptors[r].promised <= b})
               for b in Ballot for c in Ballot
               if b < c and m.proposed[c] is not None and m.proposed[b] != m.proposed[c])


@invariant
def winners_were_chosen(m):
    return all(any(m.proposed[b] == w and m.is_quorum(m.voted[b]) for b in Ballot) for w in m.winners)


class Proof(InsertIfNotExists):
    proposed = History(Map(Ballot, Option(Client), init=None))
    voted = History(Map(Ballot, Set(Replica), init=set()))
    lemmas = [ballots_are_unique, proposals_are_past, phases, votes_are_remembered, accepted_was_proposed,
              promises_were_proposed, promises_bind, promises_report_votes, other_values_cannot_win,
              winners_were_chosen]

    def prepare(self, c, r):
        super().prepare(c, r)
        if self.coordinators[c].phase == "propose":
            self.proposed[self.coordinators[c].ballot] = self.coordinators[c].value

    def propose(self, c, r):
        super().propose(c, r)
        self.voted[self.coordinators[c].ballot].add(r)
