"""Liveness by covering, and bounds as assumptions, agree with the exact search on models with random fairness."""

from random import Random

import pytest
from covering_oracle import QUICK
from sample_sizes import scaled_range

from quorate import (
    Bool,
    Int,
    Message,
    Model,
    Network,
    action,
    check,
    eventually,
    eventually_always,
    leads_to,
    receive,
    require,
    weak,
    within,
)
from quorate.data.errors import Exit, UsageError
from quorate.data.reasons.inconclusive import MayNotComeToRest
from quorate.data.verdict import Inconclusive, exit_code, stopping_actions
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.slow

HEADER = """\
from quorate import *

class Generated(Model):
    Note = Message(n=Int(0, 4))
    net = Network(Note)
    x = Int(0, 3, init=0)
    y = Int(0, 2, init=0)
"""


def source(seed):
    """Return a model whose counters mostly grow. The `within` of an unfair action is written as LIMIT."""
    random = Random(seed)
    choice, number = random.choice, random.randrange

    def condition():
        return f"self.{choice('xy')} {choice(['==', '>=', '>=', '!=', '<'])} {number(3)}"

    def body(is_handler, is_fair):
        lines = [f"require(m.n % {choice([2, 3])} == {number(2)})"] * is_handler
        lines += [f"require({condition()})"] * choice([0, 0, 1])
        name, top = choice([("x", 3), ("y", 2)])
        guard = choice(["require"] * 7 + ["within"]) if is_fair else choice(["require", "LIMIT"])
        grow = [f"{guard}(self.{name} < {top})", f"self.{name} += 1"]
        lines += choice([grow] * 6 + [[]] * 6 + [[f"self.{name} = {top}"], [f"self.{name} = 0"]])
        payloads = [number(5), "self.x", "(m.n + 1) % 5" if is_handler else "self.y"]
        lines += [f"self.net.send(self.Note(n={choice(payloads)}))" for _ in range(choice([0, 1, 1, 2]))]
        return [*lines, "self.net.discard(m)" if is_handler and seed % 3 == 0 and number(2) else "pass"]

    text = HEADER
    for index in range(6):
        is_handler, fair = index >= 2, choice([None, "weak", "weak", "strong"])
        per = ", fair_per=('m',)" if fair and is_handler and number(2) else ""
        text += f"\n    @receive(Note, fair={fair!r}{per})" if is_handler else f"\n    @action(fair={fair!r})"
        text += "\n        ".join([f"\n    def step_{index}(self{', m' * is_handler}):", *body(is_handler, fair)])
    for index in range(3):
        for kind in ("eventually", "always_eventually", "eventually_always"):
            text += f"\n    @{kind}\n    def {kind}_{index}(self):\n        return {condition()}"
        text += "".join(f"\n    def {side}_{index}(self):\n        return {condition()}" for side in ("cause", "goal"))
        text += f"\n    leads_{index} = leads_to(cause_{index}, goal_{index})"
    if seed % 7 == 0:
        text += "\n    @constraint\n    def is_small(self):\n        return self.x + self.y < 5"
    if seed % 2:
        text += "\n    @invariant\n    def is_safe(self):\n        return self.x + self.y < 6"
    return text + "\n"


def load(seed, limit, folder):
    path = folder / f"{limit}_{seed}.py"
    path.write_text(source(seed).replace("LIMIT", limit), encoding="utf-8")
    return find_model(str(path))


def summary(item):
    return item.name, item.verdict.name, stopping_actions(item.verdict), item.cannot_fail


@pytest.mark.usefixtures("bounds_checks")
@pytest.mark.parametrize(
    "seed",
    [
        *range(36),
        *(pytest.param(seed, marks=pytest.mark.full) for seed in scaled_range(36, 1236)),
    ],
)
def test_random_models_get_the_verdicts_of_the_exact_search(seed, tmp_path):
    model = load(seed, "within", tmp_path)
    exact = check(model, strategy="exact", **QUICK)
    cover = check(model, strategy="cover", keep_going=True, **QUICK)
    stopping = check(load(seed, "require", tmp_path), strategy="exact", **QUICK)
    for expected, actual, required in zip(exact.properties, cover.properties, stopping.properties, strict=True):
        if not (isinstance(actual.verdict, Inconclusive) and isinstance(actual.verdict.why, MayNotComeToRest)):
            assert summary(actual) == summary(expected)
        # A premise that is never true is reported only if no bound prunes a step.
        assert exit_code(required.verdict) in (exit_code(expected.verdict), Exit.VACUOUS)


class UnfairSend(Model):
    """Every saturated state has the message, so a search that takes unfair sends eagerly says that it holds."""

    Note = Message(is_urgent=Bool())
    net = Network(Note, loss=False)
    is_done = Bool(init=False)

    @action
    def tell(self):
        self.net.send(self.Note(is_urgent=True))

    @receive(Note, fair="weak")
    def hear(self, m):
        self.is_done = True

    @eventually
    def finishes(self):
        return self.is_done


class EitherMessage(UnfairSend):
    """Neither message is certain, and only the merged network has both."""

    has_told = Bool(init=False)
    heard = Int(0, 3, init=0)

    @action(is_urgent=Bool(), fair="weak")
    def tell(self, is_urgent):
        require(not self.has_told)
        self.has_told = True
        self.net.send(self.Note(is_urgent=is_urgent))

    @receive(UnfairSend.Note, fair="weak")
    def hear(self, m):
        self.is_done = True
        mark = 2 if m.is_urgent else 1
        self.heard = mark if self.heard in (0, mark) else 3

    @eventually_always
    def calm(self):
        return self.heard < 3


class InventedSteps(EitherMessage):
    @action(n=Int(0, 2), fair="weak")
    def clash(self, n):
        require(self.heard == 3)
        within(n != 0)
        assert n != 1


class InventedPremise(EitherMessage):
    def clashes(self):
        return self.heard == 3

    def is_silent(self):
        return self.heard == 0

    recovers = leads_to(clashes, is_silent)


class FailingStep(EitherMessage):
    @action
    def verify(self):
        assert self.heard != 2


class FailingCondition(EitherMessage):
    @eventually_always
    def calm(self):
        return 4 // (2 - self.heard) > 0


class LostOnce(EitherMessage):
    """Every run sends a message that would finish it."""

    losses = Int(0, 1, init=0)

    @receive(UnfairSend.Note)
    def lose(self, m):
        within(self.losses < 1)
        self.losses += 1
        self.net.discard(m)


class Retransmitted(LostOnce):
    @action(fair="weak")
    def tell(self):
        self.net.send(self.Note(is_urgent=True))


@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("model", "code"),
    [
        (UnfairSend, Exit.LIVENESS),
        (EitherMessage, Exit.HOLDS),
        (InventedSteps, Exit.HOLDS),
        (InventedPremise, Exit.VACUOUS),
        (FailingStep, Exit.ASSERTION),
        (FailingCondition, Exit.MODEL_FAULT),
        (LostOnce, Exit.LIVENESS),
        (Retransmitted, Exit.HOLDS),
    ],
)
def test_merging_networks_changes_no_verdict(model, code):
    exact = check(model, strategy="exact", **QUICK)
    cover = check(model, strategy="cover", **QUICK)
    assert cover.exit_code == exact.exit_code == code
    assert list(map(summary, cover.properties)) == list(map(summary, exact.properties))
    if code == Exit.HOLDS:
        assert [bool(item.generated) for item in cover.actions] == [bool(item.generated) for item in exact.actions]


def test_a_cycle_that_replays_fairly_is_a_violation():
    class Blinking(UnfairSend):
        is_on = Bool(init=False)

        @action(fair="weak")
        def blink(self):
            self.is_on = not self.is_on

    trace = check(Blinking, strategy="cover", **QUICK).trace
    assert [step.action for step in trace.steps[trace.loop + 1 :]] == ["blink", "blink"]


class Flapping(Model):
    """A link flaps until it is repaired."""

    Ping = Message(is_urgent=Bool())
    net = Network(Ping, loss=False)
    is_up = Bool(init=False)
    is_repaired = Bool(init=False)

    @action
    def flap(self):
        require(not self.is_repaired)
        self.is_up = not self.is_up

    @action(fair="weak")
    def repair(self):
        self.is_repaired = True

    @eventually
    def is_done(self):
        return self.is_repaired


class RepairedOnlyWhileUp(Flapping):
    @action(fair="weak")
    def repair(self):
        require(self.is_up)
        self.is_repaired = True


class RepairMayOnlyFlap(Flapping):
    @action(fair="weak", succeeds=Bool())
    def repair(self, succeeds):
        self.is_repaired |= succeeds
        self.is_up = not self.is_up


class RepairMayOnlySend(Flapping):
    net = Network(Flapping.Ping, loss=True)

    @action(fair="weak", succeeds=Bool())
    def repair(self, succeeds):
        self.is_repaired |= succeeds
        self.net.send(self.Ping(is_urgent=True))


class RepairedByMessage(Flapping):
    """The exit needs a message, so covering cannot rule the cycle out."""

    @action(fair="weak")
    def repair(self):
        self.net.send(self.Ping(is_urgent=True))

    @receive(Flapping.Ping, fair="weak")
    def hear(self, m):
        self.is_repaired = True


@pytest.mark.parametrize(
    ("model", "code"),
    [
        (Flapping, Exit.HOLDS),
        (RepairedOnlyWhileUp, Exit.LIVENESS),
        (RepairMayOnlyFlap, Exit.LIVENESS),
        (RepairMayOnlySend, Exit.LIVENESS),
    ],
)
def test_a_cycle_is_ruled_out_only_if_a_fair_step_must_leave_it(model, code):
    assert (
        check(model, strategy="cover", **QUICK).exit_code == check(model, strategy="exact", **QUICK).exit_code == code
    )


def test_an_unfair_cycle_that_remains_is_shown():
    why = check(RepairedByMessage, strategy="cover", **QUICK).verdict.why
    assert why == MayNotComeToRest(("flap",))
    assert why.run.loop is not None
    assert why.run.reasons == ("this loop is no counterexample, because it starves hear",)


def test_fairness_for_only_some_arguments_is_refused():
    def is_urgent(model, m):
        return m.is_urgent

    class Selective(UnfairSend):
        @receive(UnfairSend.Note)
        def hear(self, m):
            self.is_done = True

        fairness = (weak(hear, where=is_urgent),)

    with pytest.raises(UsageError, match="cannot decide finishes"):
        check(Selective, strategy="cover")
