"""An explanation names only conditions, steps and lines that make a difference."""

import pytest

from quorate import (
    Bool,
    History,
    Int,
    Message,
    Model,
    Network,
    Node,
    Set,
    action,
    check,
    eventually,
    invariant,
    receive,
    recoverable,
    require,
)
from quorate.execution.divergence.compare import OldVersion, with_divergence
from quorate_models.gossip_paper.bugs import KeepsFirstPartner, NeverRetries

pytestmark = pytest.mark.slow_after_first


def counterexample(model, **options):
    return check(model, z3_time=0, threads=1, **options).trace


def compare(old, new):
    return with_divergence(counterexample(new), new(), OldVersion("v1", "before", old)).divergence


class Inbox(Model):
    Server = Node(2)
    Append = Message(src=Server, dst=Server, term=Int(0, 1))
    Reply = Message(src=Server, dst=Server)
    network = Network(Append, Reply, duplicates=False, capacity=1)
    term = Int(0, 1, init=1)
    count = Int(0, 1, init=0)
    is_fixed = Bool(init=False)
    stopped = Set(Server, init=set())

    @action(a=Server, b=Server)
    def send_and_stop(self, a, b):
        require(a != b and not self.stopped)
        self.network.send(self.Append(a, b, 0))
        self.stopped.add(a)

    @receive(Append)
    def on_append(self, m):
        self.handle(m)

    def send(self, m):
        if m.dst not in self.stopped:
            self.network.send(m)


class RepliesThroughHelper(Inbox):
    def handle(self, m):
        if m.term == self.term:
            self.count += 1
        reply = self.Reply(m.dst, m.src)
        self.send(reply)


class SkipsIdleBranch(Inbox):
    def handle(self, m):
        if self.is_fixed:
            self.count += m.term


class ReturnsBeforeIdleCode(Inbox):
    def handle(self, m):
        if not self.is_fixed:
            return
        self.count += m.term


class SkipsBothKinds(Inbox):
    def handle(self, m):
        if m.term == self.term:
            self.count += 1
        elif self.is_fixed:
            self.count += m.term


class FailsTwoOperands(Inbox):
    def handle(self, m):
        is_accepted = self.is_fixed and m.term == self.term
        if not is_accepted:
            return
        self.count += 1


class ReturnsFromNestedBranch(Inbox):
    def handle(self, m):
        if self.stopped:
            stale = m.term < self.term
            if stale:
                return
        self.count += 1


class ProtectsStatement(Inbox):
    def handle(self, m):
        if self.count > 0:
            self.count -= 1


class SkipsDisabledBranch(Inbox):
    def handle(self, m):
        if self.is_fixed:
            require(m.term == self.term)
            self.count += 1


class AvoidsEndlessLoop(Inbox):
    def handle(self, m):
        if m.term == 0:
            return
        total = 0
        while total < 2:
            total += m.term


class SkipsHistory(Inbox):
    accepted = History(Int(0, 1, init=0))

    def handle(self, m):
        if m.term == self.term:
            self.accepted += 1


REASONS = {
    RepliesThroughHelper: "m.term != term (0 and 1) and Reply(src=s2, dst=s1).dst in stopped (s1 in {s1})",
    SkipsIdleBranch: "",
    ReturnsBeforeIdleCode: "",
    SkipsBothKinds: "m.term != term (0 and 1)",
    FailsTwoOperands: "not is_fixed and m.term != term (0 and 1)",
    ReturnsFromNestedBranch: "m.term < term (0 < 1)",
    ProtectsStatement: "count <= 0 (it is 0)",
    SkipsDisabledBranch: "",
    AvoidsEndlessLoop: "m.term == 0",
    SkipsHistory: "",
}


@pytest.mark.parametrize(("model", "reason"), REASONS.items())
def test_ignored_message_names_the_conditions_that_made_a_difference(model, reason):
    last = counterexample(model, deadlock=True).steps[-1]
    assert (last.action, last.ignored_because) == ("on_append", reason)


@pytest.mark.slow
def test_missing_step_reaches_the_stale_site():
    trace = counterexample(KeepsFirstPartner(sites=3, values=1, max_time=1, mode="push"))
    [stale] = {path[1] for path in trace.decided_by if path[0] == "value_of"}
    assert f"partner={stale}), which is now disabled" in trace.divergence.summary


class Chores(Model):
    is_tidy = Bool(init=False)
    is_done = Bool(init=False)

    @action(fair="weak")
    def tidy(self):
        self.is_tidy = True

    @action(fair="weak")
    def work(self):
        self.is_done = True

    @eventually
    def finishes(self):
        return self.is_done


class NeverWorks(Chores):
    def work(self):
        require(self.is_done)


class Idle(NeverWorks):
    def tidy(self):
        require(self.is_done)


def test_missing_step_that_cannot_help_is_not_named():
    assert "continued with work()" in compare(Chores, Idle).summary
    assert not compare(NeverWorks, Idle).names_a_step


def test_missing_step_of_a_recoverable_property_helps():
    class Recovers(Chores):
        @recoverable
        def finishes(self):
            return self.is_done

    class Stuck(Recovers):
        def tidy(self):
            require(self.is_done)

        def work(self):
            require(self.is_done)

    assert "continued with work()" in compare(Recovers, Stuck).summary


class Counter(Model):
    count = Int(0, 2, init=0)
    previous = History(Int(0, 2, init=0))

    @action
    def add(self):
        self.previous = self.count
        self.count = 1

    @invariant
    def is_small(self):
        return self.count < 2


class AddsTwo(Counter):
    def add(self):
        self.count = 2


def test_history_update_is_not_quoted_as_an_edit():
    assert [line.text for line in compare(Counter, AddsTwo).lines] == ["self.count = 1", "self.count = 2"]


@pytest.mark.slow
@pytest.mark.parametrize("max_losses", [0, 1])
def test_counter_is_shown_only_if_it_can_count(max_losses):
    model = NeverRetries(sites=2, values=1, max_time=1, mode="push", fair_loss=not max_losses, max_losses=max_losses)
    trace = counterexample(model)
    assert any(step.failure == "loss" for step in trace.steps)
    assert trace.shown(-1).get("losses") == (max_losses or None)
