"""Binary consensus with crash faults, with a nondeterministic choice in place of the coin.

Source: Ben-Or, "Another Advantage of Free Choice: Completely Asynchronous Agreement Protocols" (PODC 1983).
This is protocol A, which tolerates fewer than half of the processes crashing.
"""

from enum import Enum

from quorate import (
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


class Stage(Enum):
    CHOOSING, READY, REPORTED, PROPOSED = range(4)


class BenOr(Model):
    processes = Param(3, minimum=2)
    max_round = Bound(2, minimum=1)

    Process = Node(processes)
    Round = Int(0, max_round)
    Bit = Int(0, 1)

    Report = Message(src=Process, round=Round, value=Bit)
    Proposal = Message(src=Process, round=Round, value=Bit | None)
    network = Network(Report, Proposal)

    round = Map(Process, Round, init=0)
    stage = Map(Process, Stage, init=Stage.CHOOSING)
    preference = Map(Process, Bit, init=0)
    heard = Map(Process, Set(Process), init=set())
    tally = Map(Process, Map(Bit, Int(0, processes)), init=0)
    decision = Map(Process, Bit | None, init=None)

    def faults(self):
        return (self.processes - 1) // 2

    def record(self, p, src, value):
        self.heard[p].add(src)
        if value is not None:
            self.tally[p][value] += 1

    def heard_enough(self, p):
        return len(self.heard[p]) >= self.processes - self.faults()

    def enter(self, p, stage):
        self.stage[p] = stage
        self.heard[p] = set()
        self.tally[p] = dict.fromkeys(self.Bit, 0)

    @action(p=Process, value=Bit)
    def choose(self, p, value):
        """Take an input, or toss the coin."""
        require(self.stage[p] == Stage.CHOOSING)
        self.preference[p] = value
        self.stage[p] = Stage.READY

    @action(p=Process)
    def start_round(self, p):
        require(self.stage[p] == Stage.READY)
        within(self.round[p] < self.max_round)
        self.round[p] += 1
        self.stage[p] = Stage.REPORTED
        self.network.send(self.Report(src=p, round=self.round[p], value=self.preference[p]))

    @receive(Report, p=Process)
    def on_report(self, m, p):
        require(self.stage[p] == Stage.REPORTED and m.round == self.round[p] and m.src not in self.heard[p])
        self.record(p, m.src, m.value)
        if self.heard_enough(p):
            value = next((bit for bit in self.Bit if 2 * self.tally[p][bit] > self.processes), None)
            self.network.send(self.Proposal(src=p, round=m.round, value=value))
            self.enter(p, Stage.PROPOSED)

    @receive(Proposal, p=Process)
    def on_proposal(self, m, p):
        require(self.stage[p] == Stage.PROPOSED and m.round == self.round[p] and m.src not in self.heard[p])
        self.record(p, m.src, m.value)
        if self.heard_enough(p):
            value = next((bit for bit in self.Bit if self.tally[p][bit] > 0), None)
            if value is None:
                self.enter(p, Stage.CHOOSING)
            else:
                self.preference[p] = value
                if self.tally[p][value] > self.faults() and self.decision[p] is None:
                    self.decision[p] = value
                self.enter(p, Stage.READY)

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
