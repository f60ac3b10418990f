"""One height of Tendermint consensus, with crash faults only and therefore majority quorums.

Source: Buchman, Kwon and Milosevic, "The latest gossip on BFT consensus" (2018), algorithm 1.
Timeouts may fire at any time. No validator lies, so a proposal's valid round needs no certificate.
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


class Step(Enum):
    PROPOSE, PREVOTE, PRECOMMIT = range(3)


class Tendermint(Model):
    validators = Param(3, minimum=2)
    values = Param(2, minimum=1)
    max_round = Bound(1, minimum=0)

    Validator = Node(validators, symmetric=False)
    Value = Node(values)
    Round = Int(0, max_round)
    RoundOrNever = Int(-1, max_round)

    Proposal = Message(round=Round, value=Value, valid_round=RoundOrNever)
    Prevote = Message(src=Validator, round=Round, value=Value | None)
    Precommit = Message(src=Validator, round=Round, value=Value | None)
    network = Network(Proposal, Prevote, Precommit)

    round = Map(Validator, Round, init=0)
    step = Map(Validator, Step, init=Step.PROPOSE)
    proposed = Map(Validator, Bool(), init=False)
    locked_value = Map(Validator, Value | None, init=None)
    locked_round = Map(Validator, RoundOrNever, init=-1)
    valid_value = Map(Validator, Value | None, init=None)
    valid_round = Map(Validator, RoundOrNever, init=-1)
    prevotes = Map(Validator, Set(Validator), init=set())  # for the one value proposed in the current round
    precommits = Map(Validator, Set(Validator), init=set())
    decision = Map(Validator, Value | None, init=None)

    def prevote(self, p, value):
        self.step[p] = Step.PREVOTE
        self.network.send(self.Prevote(src=p, round=self.round[p], value=value))

    def precommit(self, p, value):
        self.step[p] = Step.PRECOMMIT
        self.network.send(self.Precommit(src=p, round=self.round[p], value=value))

    @action(p=Validator, value=Value)
    def propose(self, p, value):
        require(p.index == self.round[p] % self.validators and self.step[p] == Step.PROPOSE and not self.proposed[p])
        require(self.valid_value[p] is None or self.valid_value[p] == value)
        self.proposed[p] = True
        self.network.send(self.Proposal(round=self.round[p], value=value, valid_round=self.valid_round[p]))

    @receive(Proposal, p=Validator)
    def on_proposal(self, m, p):
        require(m.round == self.round[p] and self.step[p] == Step.PROPOSE)
        acceptable = self.locked_round[p] <= m.valid_round or self.locked_value[p] == m.value
        self.prevote(p, m.value if acceptable else None)

    @receive(Prevote, p=Validator)
    def on_prevote(self, m, p):
        require(m.round == self.round[p] and self.step[p] != Step.PROPOSE and m.value is not None)
        self.prevotes[p].add(m.src)
        if 2 * len(self.prevotes[p]) > self.validators:
            self.valid_value[p] = m.value
            self.valid_round[p] = m.round
            if self.step[p] == Step.PREVOTE:
                self.locked_value[p] = m.value
                self.locked_round[p] = m.round
                self.precommit(p, m.value)

    @receive(Precommit, p=Validator)
    def on_precommit(self, m, p):
        require(m.round == self.round[p] and m.value is not None and self.decision[p] is None)
        self.precommits[p].add(m.src)
        if 2 * len(self.precommits[p]) > self.validators:
            self.decision[p] = m.value

    @action(p=Validator)
    def time_out(self, p):
        require(self.decision[p] is None)
        if self.step[p] == Step.PROPOSE:
            self.prevote(p, None)
        elif self.step[p] == Step.PREVOTE:
            self.precommit(p, None)
        else:
            within(self.round[p] < self.max_round)
            self.round[p] += 1
            self.step[p] = Step.PROPOSE
            self.proposed[p] = False
            self.prevotes[p] = set()
            self.precommits[p] = set()

    @invariant
    def agreement(self):
        """No two validators decide differently."""
        return all(
            self.decision[p] == self.decision[q]
            for p in self.Validator
            for q in self.Validator
            if self.decision[p] is not None and self.decision[q] is not None
        )

    @reachable
    def all_decide(self):
        return all(self.decision[p] is not None for p in self.Validator)
