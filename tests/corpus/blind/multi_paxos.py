"""Multi-Paxos with a stable leader, over FIFO links. One Prepare covers all slots, and gaps are filled with no-ops.

The bug: a new leader merges the logs in its promises as dict.update would, so the last report for a slot wins
instead of the one with the highest ballot. With fixed=True, it keeps the highest ballot.
"""

from dataclasses import dataclass
from enum import Enum
from itertools import combinations
from typing import Annotated

from quorate import Bound, Int, Map, Message, Model, Network, Node, Option, Param, Set
from quorate import action, invariant, reachable, receive, require, step_invariant, within

N = 3
SLOTS = 2
Server = Node(N, symmetric=False)
max_ballot = Bound(3)
Ballot = Int(0, max_ballot)
Slot = Int(0, SLOTS - 1)


class Command(Enum):
    NOOP = "noop"
    X = "x"
    Y = "y"


class Phase(Enum):
    FOLLOWING, PREPARING, LEADING = range(3)


@dataclass(frozen=True)
class Vote:
    ballot: Annotated[int, Ballot]
    command: Command


Votes = Map(Slot, Option(Vote))


def next_ballot(server, above):
    """Ballots are dealt round-robin: server 0 owns 1, 4, 7 and so on."""
    ballot = server.index + 1
    while ballot <= above:
        ballot += N
    return ballot


def filled(votes):
    return {slot: vote for slot, vote in votes.items() if vote is not None}


class MultiPaxos(Model):
    fixed = Param(False)

    Prepare = Message(src=Server, dst=Server, ballot=Ballot)
    Promise = Message(src=Server, dst=Server, ballot=Ballot, votes=Votes)
    Accept = Message(src=Server, dst=Server, ballot=Ballot, slot=Slot, command=Command)
    Accepted = Message(src=Server, dst=Server, ballot=Ballot, slot=Slot)
    Decide = Message(src=Server, dst=Server, slot=Slot, command=Command)
    network = Network(Prepare | Promise | Accept | Accepted | Decide, order="fifo", capacity=4, when_full="prune")

    phase = Map(Server, Phase, init=Phase.FOLLOWING)
    promised = Map(Server, Ballot, init=0)
    votes = Map(Server, Votes, init=None)
    recovered = Map(Server, Votes, init=None)
    promisers = Map(Server, Set(Server), init=set())
    acks = Map(Server, Map(Slot, Set(Server)), init=set())
    next_slot = Map(Server, Int(0, SLOTS), init=0)
    decided = Map(Server, Map(Slot, Option(Command)), init=None)

    def broadcast(self, src, make):
        for dst in Server:
            if dst != src:
                self.network.send(make(dst))

    def yield_to(self, s, ballot):
        if ballot > self.promised[s]:
            self.promised[s] = ballot
            self.phase[s] = Phase.FOLLOWING

    @action(s=Server)
    def campaign(self, s):
        require(self.phase[s] != Phase.LEADING)
        ballot = next_ballot(s, above=self.promised[s])
        within(ballot <= self.max_ballot)
        self.phase[s], self.promised[s] = Phase.PREPARING, ballot
        self.promisers[s] = {s}
        self.recovered[s] = dict(self.votes[s])
        self.broadcast(s, lambda dst: self.Prepare(src=s, dst=dst, ballot=ballot))

    @receive(Prepare)
    def on_prepare(self, m):
        if m.ballot > self.promised[m.dst]:
            self.yield_to(m.dst, m.ballot)
            self.network.send(self.Promise(src=m.dst, dst=m.src, ballot=m.ballot, votes=dict(self.votes[m.dst])))

    @receive(Promise)
    def on_promise(self, m):
        s = m.dst
        if self.phase[s] != Phase.PREPARING or m.ballot != self.promised[s]:
            return
        merged = self.recovered[s]
        reported = filled(m.votes)
        if self.fixed:
            reported = {i: v for i, v in reported.items() if merged[i] is None or v.ballot > merged[i].ballot}
        merged.update(reported)
        self.promisers[s].add(m.src)
        if len(self.promisers[s]) > N // 2:
            self.phase[s] = Phase.LEADING
            known = filled(merged)
            self.next_slot[s] = max(known, default=-1) + 1
            for slot in range(self.next_slot[s]):
                self.start_accept(s, slot, known[slot].command if slot in known else Command.NOOP)

    def start_accept(self, s, slot, command):
        ballot = self.promised[s]
        self.votes[s][slot] = Vote(ballot, command)
        self.acks[s][slot] = {s}
        self.broadcast(s, lambda dst: self.Accept(src=s, dst=dst, ballot=ballot, slot=slot, command=command))

    @action(s=Server, command=Command)
    def submit(self, s, command):
        require(self.phase[s] == Phase.LEADING and command != Command.NOOP)
        within(self.next_slot[s] < SLOTS)
        self.start_accept(s, self.next_slot[s], command)
        self.next_slot[s] += 1

    @receive(Accept)
    def on_accept(self, m):
        if m.ballot < self.promised[m.dst]:
            return
        self.yield_to(m.dst, m.ballot)
        self.votes[m.dst][m.slot] = Vote(m.ballot, m.command)
        self.network.send(self.Accepted(src=m.dst, dst=m.src, ballot=m.ballot, slot=m.slot))

    @receive(Accepted)
    def on_accepted(self, m):
        s = m.dst
        if self.phase[s] != Phase.LEADING or m.ballot != self.promised[s]:
            return
        acks = self.acks[s][m.slot]
        acks.add(m.src)
        if len(acks) == N // 2 + 1:
            command = self.votes[s][m.slot].command
            self.decided[s][m.slot] = command
            self.broadcast(s, lambda dst: self.Decide(src=s, dst=dst, slot=m.slot, command=command))

    @receive(Decide)
    def on_decide(self, m):
        self.decided[m.dst][m.slot] = m.command

    @invariant
    def agreement(self):
        """No two servers decide different commands for a slot."""
        logs = [filled(log) for log in self.decided.values()]
        return all(a[slot] == b[slot] for a, b in combinations(logs, 2) for slot in a.keys() & b.keys())

    @step_invariant
    def decisions_are_final(old, new):
        """A server never changes a decision."""
        return all(new.decided[s][slot] == command for s in Server for slot, command in filled(old.decided[s]).items())

    @reachable
    def log_fills(self):
        return any(None not in log.values() for log in self.decided.values())
