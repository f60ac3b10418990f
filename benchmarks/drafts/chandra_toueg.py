"""Consensus with a rotating coordinator and an eventually strong failure detector.

Source: Chandra and Toueg, "Unreliable Failure Detectors for Reliable Distributed Systems" (JACM 1996), figure 6.
Any process may suspect the coordinator at any time. A crashed process is one that takes no more steps.
"""

from enum import Enum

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
    Set,
    action,
    invariant,
    reachable,
    receive,
    require,
    within,
)


class Phase(Enum):
    START, GATHER, AWAIT_PROPOSAL, AWAIT_REPLIES = range(4)


class ChandraToueg(Model):
    processes = Param(3, minimum=2)
    values = Param(2, minimum=1)
    max_round = Bound(2, minimum=1)

    Process = Node(processes, symmetric=False)
    Value = Node(values)
    Round = Int(0, max_round)

    Estimate = Message(src=Process, round=Round, value=Value, timestamp=Round)
    Proposal = Message(round=Round, value=Value)
    Reply = Message(src=Process, round=Round, ack=Bool())
    Decide = Message(value=Value)
    network = Network(Estimate, Proposal, Reply, Decide)

    round = Map(Process, Round, init=0)
    phase = Map(Process, Phase, init=Phase.START)
    estimate = Map(Process, Value | None, init=None)
    timestamp = Map(Process, Round, init=0)
    heard = Map(Process, Set(Process), init=set())
    best = Map(Process, Estimate | None, init=None)
    decision = Map(Process, Value | None, init=None)

    def coordinates(self, p):
        return p.index == self.round[p] % self.processes

    @action(p=Process, value=Value)
    def propose(self, p, value):
        require(self.estimate[p] is None)
        self.estimate[p] = value

    @action(p=Process)
    def start_round(self, p):
        require(self.phase[p] == Phase.START and self.estimate[p] is not None and self.decision[p] is None)
        within(self.round[p] < self.max_round)
        self.round[p] += 1
        self.phase[p] = Phase.GATHER if self.coordinates(p) else Phase.AWAIT_PROPOSAL
        self.network.send(
            self.Estimate(src=p, round=self.round[p], value=self.estimate[p], timestamp=self.timestamp[p])
        )

    @receive(Estimate, p=Process)
    def on_estimate(self, m, p):
        require(self.phase[p] == Phase.GATHER and m.round == self.round[p])
        self.heard[p].add(m.src)
        if self.best[p] is None or m.timestamp > self.best[p].timestamp:
            self.best[p] = m
        if 2 * len(self.heard[p]) > self.processes:
            self.network.send(self.Proposal(round=m.round, value=self.best[p].value))
            self.phase[p] = Phase.AWAIT_PROPOSAL
            self.heard[p] = set()
            self.best[p] = None

    @receive(Proposal, p=Process)
    def on_proposal(self, m, p):
        require(self.phase[p] == Phase.AWAIT_PROPOSAL and m.round == self.round[p])
        self.estimate[p] = m.value
        self.timestamp[p] = m.round
        self.phase[p] = Phase.AWAIT_REPLIES if self.coordinates(p) else Phase.START
        self.network.send(self.Reply(src=p, round=m.round, ack=True))

    @action(p=Process)
    def suspect(self, p):
        require(self.phase[p] == Phase.AWAIT_PROPOSAL and not self.coordinates(p))
        self.phase[p] = Phase.START
        self.network.send(self.Reply(src=p, round=self.round[p], ack=False))

    @receive(Reply, p=Process)
    def on_reply(self, m, p):
        require(self.phase[p] == Phase.AWAIT_REPLIES and m.round == self.round[p])
        self.heard[p].add(m.src)
        if not m.ack or 2 * len(self.heard[p]) > self.processes:
            if m.ack:
                self.network.send(self.Decide(value=self.estimate[p]))
            self.phase[p] = Phase.START
            self.heard[p] = set()

    @receive(Decide, p=Process)
    def on_decide(self, m, p):
        require(self.decision[p] is None)
        self.decision[p] = m.value

    @invariant
    def agreement(self):
        """No two processes decide differently."""
        return all(
            self.decision[p] == self.decision[q]
            for p in self.Process
            for q in self.Process
            if self.decision[p] is not None and self.decision[q] is not None
        )

    @reachable
    def all_decide(self):
        return all(self.decision[p] is not None for p in self.Process)
