"""The liveness proof rule at its edges. Each model's docstring says why its property is true or false.

The rule is applied on its own: in `prove`, a search would find a lasso and hide an unsound proof.
"""

import dataclasses
import math

import pytest

import quorate
from quorate import (
    Bag,
    Bool,
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    always_eventually,
    constraint,
    eventually,
    eventually_always,
    leads_to,
    receive,
    require,
    weak,
    within,
)
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.liveness import fair_actions
from quorate.analyses.prove.liveness.attempt import LivenessProver, ProofWithdrawn
from quorate.analyses.prove.liveness.claims import declared_claims
from quorate.analyses.prove.parameterized import model_formulas
from quorate.analyses.prove.parameterized.validation.rounds import SamplingRounds
from quorate.compiler.build import as_build
from quorate.data.reasons.liveness import DoesNotSettle, FairnessNotUsed, OutsideLivenessRule, PremiseNotUsed
from quorate.data.verdict import FairAction, Holds, Inconclusive, Proved, Violated
from quorate.host.deadline import Deadline
from quorate.smt.terms import and_, or_

pytestmark = pytest.mark.never_sampled


def apply_rule(cls):
    """Apply the rule to the model's only liveness property, for all values of its parameters."""
    model = cls()
    [claim] = declared_claims(model)
    budget = WorkBudget(math.inf, Deadline(None, lambda: False))
    prover = LivenessProver(as_build(model, None), claim, budget, 60.0, lambda line: None)
    return prover.prove(model._meta.model_lemmas(), list(model._meta.parameters()))


class Workers(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    done = Set(N, init=set())
    tick = Bool(init=False)

    @eventually
    def all_done(self):
        return all(i in self.done for i in self.N)


class FairAsAWhole(Workers):
    """True: the step of a finished worker stutters, so it does not satisfy the fairness."""

    @action(fair="weak", i=Workers.N)
    def work(self, i):
        self.done.add(i)


class FairPerWorker(Workers):
    """True: a finished worker keeps stepping, but each worker has its own fairness."""

    @action(fair="weak", fair_per=("i",), i=Workers.N)
    def work(self, i):
        if i in self.done:
            self.tick = not self.tick
        self.done.add(i)


class BusyWorker(FairPerWorker):
    """False: the steps of one finished worker satisfy the fairness of the whole action."""

    @action(fair="weak", i=Workers.N)
    def work(self, i):
        super().work(i)


class StronglyBusyWorker(FairPerWorker):
    """False: they also satisfy strong fairness."""

    @action(fair="strong", i=Workers.N)
    def work(self, i):
        super().work(i)


class Unfair(Workers):
    """False: nothing forces a step."""

    @action(i=Workers.N)
    def work(self, i):
        self.done.add(i)


class SharedFairness(Unfair):
    """False: `idle` satisfies the fairness that it shares with `work`."""

    fairness = [weak("work", "idle", per="i")]

    @action(i=Workers.N)
    def idle(self, i):
        self.tick = not self.tick


def is_never_fair(m, i):
    return False


class FilteredFairness(Unfair):
    """False: `where` selects no step."""

    fairness = [weak("work", where=is_never_fair)]


class Intermittent(Workers):
    """False: `work` is disabled again and again, so weak fairness does not force it."""

    @action(fair="weak")
    def toggle(self):
        self.tick = not self.tick

    @action(fair="weak", fair_per=("i",), i=Workers.N)
    def work(self, i):
        require(self.tick)
        self.done.add(i)


class StronglyIntermittent(Intermittent):
    """True: `toggle` enables `work` again and again, so strong fairness forces it."""

    @action(fair="strong", fair_per=("i",), i=Workers.N)
    def work(self, i):
        super().work(i)


class OpaqueGuard(Workers):
    """False: the guard never holds. The encoder replaces it with a free Boolean, which must not count as enabled."""

    mask = Int(0, 3, init=1)

    @action(fair="weak", i=Workers.N)
    def work(self, i):
        require(self.mask & 2 == 2)
        self.done.add(i)


class SmallArgument(Workers):
    """False: the argument holds at most one worker, but the encoder ignores a set's capacity."""

    @action(fair="weak", some=Set(Workers.N, capacity=1))
    def work(self, some):
        require(all(i in some for i in self.N))
        self.done = some


class MaximumOfArgument(Workers):
    """False: the maximum depends on the argument, and is 1 only for a finished worker."""

    @action(fair="weak", i=Workers.N)
    def work(self, i):
        require(max(1 if k == i and k in self.done else 0 for k in self.N) == 1)
        self.done = set(self.N)


class Undone(FairAsAWhole):
    """False: `done` also shrinks."""

    @action(i=Workers.N)
    def undo(self, i):
        self.done.discard(i)


class LimitedRestarts(FairAsAWhole):
    """True: the restarts end by themselves."""

    limit = Bound(2, minimum=0)
    restarts = Int(0, limit, init=0)

    @action
    def restart(self):
        require(self.restarts < self.limit)
        self.restarts += 1
        self.done = set()


class BoundedRestarts(LimitedRestarts):
    """False beyond the bound: only the search stops restarting."""

    def restart(self):
        within(self.restarts < self.limit)
        self.restarts += 1
        self.done = set()


class OverflowingRestarts(LimitedRestarts):
    """False but for a failure: only the counter's type stops the restarts."""

    def restart(self):
        self.restarts += 1
        self.done = set()


class RestartsFillABag(FairAsAWhole):
    """False but for a failure: only the capacity stops the restarts."""

    notes = Bag(Bool(), capacity=1000, init=[])

    @action
    def restart(self):
        self.notes.add(True)
        self.done = set()


class RestartsFillALog(FairAsAWhole):
    """False but for a failure: only the maximum length stops the restarts."""

    log = Seq(Bool(), 1000, init=[])

    @action
    def restart(self):
        self.log.append(True)
        self.done = set()


class RestartsFillAnyLog(RestartsFillALog):
    """False but for a failure, which the encoding omits if the length is a parameter."""

    length = Param(3, minimum=1)
    log = Seq(Bool(), length, init=[])


class RestartsCheckTheLog(RestartsFillAnyLog):
    """True: the restarts end when the log is full."""

    def restart(self):
        require(len(self.log) < self.length)
        super().restart()


class Constrained(FairAsAWhole):
    """Undecided: a constraint cuts every run off before the goal."""

    @constraint
    def none_done(self):
        return len(self.done) == 0


class Mailed(Workers):
    """True: each order stays in the network until it is received."""

    Order = Message(dst=Workers.N)
    network = Network(Order, loss=False)

    @action(fair="weak", i=Workers.N)
    def send(self, i):
        self.network.send(self.Order(dst=i))

    @receive(Order, fair="weak")
    def work(self, m):
        self.done.add(m.dst)


class MailedOnce(Mailed):
    """False with two workers: only one order is sent."""

    def send(self, i):
        require(not self.tick)
        self.tick = True
        super().send(i)


class LossyMail(Mailed):
    """False: each order may be lost before it is received."""

    network = Network(Mailed.Order, duplicates=False, loss=True, capacity=1)

    def send(self, i):
        require(len(self.network) < 1)
        super().send(i)


class Switch(Model):
    on = Bool(init=False)

    @action(fair="weak")
    def switch_on(self):
        self.on = True

    @action
    def switch_off(self):
        self.on = False


class ComesBackOn(Switch):
    """True: the switch does not stay off."""

    @always_eventually
    def is_on(self):
        return self.on


class StaysOn(Switch):
    """False: the goal is reached again and again, but does not last."""

    @eventually_always
    def is_on(self):
        return self.on


class Requests(Model):
    """True: a request lasts until it is served."""

    clients = Param(2, minimum=1)
    Client = Node(clients)
    phase = Map(Client, Int(0, 2), init=0)
    served = Set(Client, init=set())

    @action(c=Client)
    def ask(self, c):
        require(self.phase[c] == 0)
        self.phase[c] = 1

    @action(fair="weak", fair_per=("c",), c=Client)
    def serve(self, c):
        require(self.phase[c] == 1)
        self.served.add(c)

    def is_waiting(self, c):
        return self.phase[c] == 1

    def is_served(self, c):
        return c in self.served

    answered = leads_to(is_waiting, is_served, c=Client)


class WithdrawnRequests(Requests):
    """False: a request may end unserved, so the premise must not be assumed."""

    @action(c=Requests.Client)
    def withdraw(self, c):
        require(self.phase[c] == 1)
        self.phase[c] = 2


TRUE = [
    FairAsAWhole,
    FairPerWorker,
    StronglyIntermittent,
    LimitedRestarts,
    RestartsCheckTheLog,
    Mailed,
    ComesBackOn,
    Requests,
]
FALSE = [
    BusyWorker,
    StronglyBusyWorker,
    Unfair,
    SharedFairness,
    FilteredFairness,
    Intermittent,
    OpaqueGuard,
    MaximumOfArgument,
    Undone,
    MailedOnce,
    LossyMail,
    StaysOn,
    WithdrawnRequests,
]
LIMITED = [
    SmallArgument,
    BoundedRestarts,
    OverflowingRestarts,
    RestartsFillABag,
    RestartsFillALog,
    RestartsFillAnyLog,
    Constrained,
]
"""Models that a search refuses, or on which it ends at a bound or a failure."""


@pytest.mark.slow_after_first
@pytest.mark.parametrize("cls", TRUE)
def test_rule_proves(cls):
    result = apply_rule(cls).property
    assert isinstance(result.verdict, Proved)
    assert result.proof.scope.names == tuple(cls()._meta.parameters())
    assert result.proof.fairness


@pytest.mark.slow_after_first
@pytest.mark.parametrize("cls", [*FALSE, *LIMITED])
def test_rule_does_not_prove(cls):
    assert isinstance(apply_rule(cls).property.verdict, Inconclusive)


@pytest.mark.full
@pytest.mark.parametrize("cls", [*TRUE, *FALSE])
def test_search_confirms_the_docstrings(cls):
    assert isinstance(quorate.check(cls).verdict, Holds if cls in TRUE else Violated)


@pytest.mark.slow
def test_proof_lists_what_settles_and_the_fairness_that_it_needs():
    result = apply_rule(LimitedRestarts)
    assert [(variable.name, variable.trend) for variable in result.explanation.settled] == [
        ("restarts", "grows"),
        ("done", "grows"),
    ]
    assert result.explanation.progress == ("work",)
    assert result.property.proof.fairness == (FairAction("work", "weak"),)


@pytest.mark.full
def test_failed_proof_names_its_obstacle():
    assert apply_rule(Undone).property.verdict.why == DoesNotSettle(("done",))
    assert isinstance(apply_rule(BoundedRestarts).property.verdict.why, OutsideLivenessRule)
    assert [type(obstacle) for obstacle in apply_rule(OpaqueGuard).explanation.obstacles] == [FairnessNotUsed]
    assert apply_rule(WithdrawnRequests).explanation.obstacles == (PremiseNotUsed("is_waiting"),)


class GuardedWork(Workers):
    """False: `work` is never enabled."""

    @action(fair="weak", i=Workers.N)
    def work(self, i):
        require(self.tick)
        self.done.add(i)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("cls", "distort", "module"),
    [
        (GuardedWork, lambda enabled, tick: or_(enabled, True), fair_actions),
        (FairAsAWhole, lambda enabled, tick: and_(enabled, tick), model_formulas),
    ],
    ids=["enabled too often", "enabled too rarely"],
)
def test_validation_catches_an_inexact_guard(cls, distort, module, monkeypatch):
    """With the planted error the rule succeeds, so only validation prevents a proof."""
    encode = module.encode_action

    def distorted(theory, system, number, before, *rest):
        step = encode(theory, system, number, before, *rest)
        tick = before[[name for name, _ in system.variables].index("tick")]
        return dataclasses.replace(step, enabled=distort(step.enabled, tick))

    monkeypatch.setattr(module, "encode_action", distorted)
    with pytest.raises(ProofWithdrawn):
        apply_rule(cls)
    # The solver finds it without any sample.
    monkeypatch.setattr(SamplingRounds, "run", lambda *_: None)
    monkeypatch.setattr("quorate.analyses.prove.liveness.attempt.validate_idleness", lambda *_: None)
    with pytest.raises(ProofWithdrawn):
        apply_rule(cls)
