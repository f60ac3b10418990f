"""LastVoting, the Paxos-like algorithm of the Heard-Of model, over asynchronous messages.

Source: Charron-Bost and Schiper, "The Heard-Of model: computing in distributed systems with benign faults" (2009).
Each process chooses its own coordinator in each phase, and ignores the messages of other phases.
"""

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


class LastVoting(Model):
    processes = Param(3, minimum=2)
    values = Param(2, minimum=1)
    max_phase = Bound(2, minimum=1)

    Process = Node(processes)
    Value = Node(values)
    Phase = Int(0, max_phase)

    Estimate = Message(src=Process, dst=Process, phase=Phase, value=Value, timestamp=Phase)
    Vote = Message(src=Process, phase=Phase, value=Value)
    Ack = Message(src=Process, dst=Process, phase=Phase)
    Decide = Message(src=Process, phase=Phase, value=Value)
    network = Network(Estimate, Vote, Ack, Decide)

    phase = Map(Process, Phase, init=0)
    coordinator = Map(Process, Process | None, init=None)
    estimate = Map(Process, Value | None, init=None)
    timestamp = Map(Process, Phase, init=0)
    heard = Map(Process, Set(Process), init=set())
    vote = Map(Process, Value | None, init=None)
    vote_timestamp = Map(Process, Phase, init=0)
    acks = Map(Process, Set(Process), init=set())
    decision = Map(Process, Value | None, init=None)

    def is_majority(self, group):
        return 2 * len(group) > self.processes

    @action(p=Process, value=Value)
    def propose(self, p, value):
        require(self.estimate[p] is None)
        self.estimate[p] = value

    @action(p=Process, coordinator=Process)
    def start_phase(self, p, coordinator):
        require(self.estimate[p] is not None)
        within(self.phase[p] < self.max_phase)
        self.phase[p] += 1
        self.coordinator[p] = coordinator
        self.heard[p] = set()
        self.acks[p] = set()
        self.vote[p] = None
        self.vote_timestamp[p] = 0
        self.network.send(
            self.Estimate(
                src=p, dst=coordinator, phase=self.phase[p], value=self.estimate[p], timestamp=self.timestamp[p]
            )
        )

    @receive(Estimate)
    def on_estimate(self, m):
        p = m.dst
        require(m.phase == self.phase[p] and self.coordinator[p] == p and not self.is_majority(self.heard[p]))
        self.heard[p].add(m.src)
        if self.vote[p] is None or m.timestamp > self.vote_timestamp[p]:
            self.vote[p] = m.value
            self.vote_timestamp[p] = m.timestamp
        if self.is_majority(self.heard[p]):
            self.network.send(self.Vote(src=p, phase=m.phase, value=self.vote[p]))

    @receive(Vote, p=Process)
    def on_vote(self, m, p):
        require(m.phase == self.phase[p] and m.src == self.coordinator[p])
        self.estimate[p] = m.value
        self.timestamp[p] = m.phase
        self.network.send(self.Ack(src=p, dst=m.src, phase=m.phase))

    @receive(Ack)
    def on_ack(self, m):
        p = m.dst
        require(m.phase == self.phase[p] and not self.is_majority(self.acks[p]))
        self.acks[p].add(m.src)
        if self.is_majority(self.acks[p]):
            self.network.send(self.Decide(src=p, phase=m.phase, value=self.vote[p]))

    @receive(Decide, p=Process)
    def on_decide(self, m, p):
        require(m.phase == self.phase[p] and m.src == self.coordinator[p] and self.decision[p] is None)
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
