"""Replay of a saved counterexample in an edited model: it still occurs, is blocked, is gone, or is undecided."""

import dataclasses

import pytest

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
    always_eventually,
    check,
    constraint,
    eventually,
    invariant,
    prove,
    reachable,
    receive,
    recoverable,
    require,
    rerun,
    step_invariant,
    with_faults,
    within,
)
from quorate.data.errors import Exit
from quorate.data.trace import StepData, Trace
from quorate.data.verdict import Violated
from quorate.execution.rerun_outcome import Blocked, Divergence, Gone, Still, Undecided


class Lock(Model):
    """Looks first, takes later: two clients may both have looked."""

    Client = Node(2)
    looked = Map(Client, Bool(), init=False)
    holders = Set(Client, init=set())

    @action(c=Client)
    def look(self, c):
        require(len(self.holders) == 0)
        self.looked[c] = True

    @action(c=Client)
    def take(self, c):
        require(self.looked[c])
        self.holders.add(c)

    @invariant
    def exclusive(self):
        return len(self.holders) <= 1


class Guarded(Lock):
    def take(self, c):
        require(self.looked[c] and len(self.holders) == 0)
        self.holders.add(c)


class Cut(Lock):
    def take(self, c):
        within(len(self.holders) == 0)
        self.holders.add(c)


class Dropped(Lock):
    @constraint
    def one(self):
        return len(self.holders) <= 1


class DroppedEarly(Lock):
    @constraint
    def none(self):
        return len(self.holders) == 0


class Replacing(Lock):
    def take(self, c):
        require(self.looked[c])
        self.holders = {c}


class Failing(Lock):
    def take(self, c):
        assert len(self.holders) == 0
        self.holders.add(c)


class Early(Lock):
    """Violates before the trace ends."""

    @invariant
    def exclusive(self):
        return len(self.holders) <= 0


class BadProperty(Lock):
    @invariant
    def exclusive(self):
        return 1 // (1 - len(self.holders)) <= 1


class Renamed(Lock):
    take = None

    @action(c=Lock.Client)
    def take_it(self, c):
        require(self.looked[c])
        self.holders.add(c)


class Silent(Lock):
    exclusive = None


class Larger(Lock):
    """Has a variable more, and a guard that reads it."""

    shut = Map(Lock.Client, Bool(), init=False)

    def take(self, c):
        require(self.looked[c] and not self.shut[c])
        self.holders.add(c)


class Smaller(Model):
    """Has lost a variable, and the guard with it."""

    Client = Node(2)
    holders = Set(Client, init=set())

    @action(c=Client)
    def look(self, c):
        require(len(self.holders) == 0)

    @action(c=Client)
    def take(self, c):
        self.holders.add(c)

    @invariant
    def exclusive(self):
        return len(self.holders) <= 1


class Other(Model):
    x = Int(0, 1, init=0)

    @action()
    def look(self):
        self.x = 1


def violation(model, name=None):
    result = check(model, properties=[name] if name else None, deadlock=name is None)
    assert isinstance(result.verdict, Violated)
    return result.verdict.trace


@pytest.mark.parametrize(
    ("edited", "outcome", "code"),
    [
        (Lock, Still, Exit.SAFETY),
        (Guarded, Blocked, Exit.HOLDS),
        (Cut, Blocked, Exit.INCONCLUSIVE),
        (Dropped, Still, Exit.SAFETY),
        (DroppedEarly, Blocked, Exit.INCONCLUSIVE),
        (Replacing, Gone, Exit.HOLDS),
        (Failing, Still, Exit.ASSERTION),
        (Early, Still, Exit.SAFETY),
        (BadProperty, Still, Exit.MODEL_FAULT),
        (Renamed, Undecided, Exit.INCONCLUSIVE),
        (Silent, Undecided, Exit.INCONCLUSIVE),
        (Larger, Still, Exit.SAFETY),
        (Smaller, Still, Exit.SAFETY),
        (Other, Undecided, Exit.INCONCLUSIVE),
    ],
)
def test_rerun_outcome_for_an_invariant_violation(edited, outcome, code):
    again = rerun(edited(), violation(Lock()))
    assert (type(again.outcome), again.exit_code) == (outcome, code)


def test_blocked_step_reports_the_false_guard_and_its_location():
    blocked = rerun(Guarded(), violation(Lock())).outcome
    assert (blocked.number, blocked.action, blocked.cut) == (4, "take", False)
    assert blocked.reason == "len(self.holders) == 0 (it is 1)"
    assert blocked.span.source_line().strip() == "require(self.looked[c] and len(self.holders) == 0)"
    assert len(blocked.trace.steps) == 4


def test_step_blocked_by_a_bound_or_constraint_is_marked_as_pruned():
    cut = rerun(Cut(), violation(Lock())).outcome
    assert (cut.number, cut.cut, cut.reason) == (4, True, "len(self.holders) == 0 (it is 1)")
    dropped = rerun(DroppedEarly(), violation(Lock())).outcome
    assert (dropped.number, dropped.cut, dropped.span) == (3, True, None)


def test_argument_value_that_no_longer_exists_is_undecided():
    trace = violation(Lock())
    taken = [dataclasses.replace(step, arguments={"c": "c9"}) if step.arguments else step for step in trace.steps]
    again = rerun(Lock(), dataclasses.replace(trace, steps=tuple(taken)))
    assert (type(again.outcome), again.exit_code) == (Undecided, Exit.INCONCLUSIVE)


def test_outcome_holds_the_trace_from_the_edited_model():
    trace = violation(Lock())
    same = rerun(Lock(), trace)
    assert same.outcome.trace == trace
    assert same.divergence is None
    early = rerun(Early(), trace)
    assert len(early.outcome.trace.steps) == 4
    failing = rerun(Failing(), trace).outcome.trace
    assert (failing.kind, failing.fault.action, len(failing.steps)) == ("fault", "take", 4)


def test_divergence_from_the_recorded_trace_is_reported():
    assert rerun(Replacing(), violation(Lock())).divergence == Divergence(4, ("holders",))


def test_added_and_removed_variables_are_reported_without_divergence():
    trace = violation(Lock())
    larger = rerun(Larger(), trace)
    assert (larger.gained, larger.lost, larger.divergence) == (("shut",), (), None)
    smaller = rerun(Smaller(), trace)
    assert (smaller.gained, smaller.lost, smaller.divergence) == ((), ("looked",), None)


# -- step invariants, deadlocks, runtime errors and witnesses


class Clock(Model):
    limit = Param(3)
    most = Bound(9)
    n = Int(0, 9, init=0)

    @action()
    def tick(self):
        require(self.n < self.limit)
        within(self.n < self.most)
        self.n += 1

    @reachable
    def full(self):
        return self.n == 3


class Jumpy(Clock):
    def tick(self):
        require(self.n < 8)
        self.n += 2 if self.n == 2 else 1

    @step_invariant
    def slow(self, new):
        return new.n <= self.n + 1


class Steady(Jumpy):
    def tick(self):
        require(self.n < 8)
        self.n += 1


class Winding(Clock):
    @action()
    def wind(self):
        require(self.n == 3)
        self.n = 0


class Bounding(Clock):
    @action()
    def wind(self):
        within(self.n != 3)
        self.n = 0


class Overwound(Clock):
    def tick(self):
        self.n += 1


class Stopping(Overwound):
    def tick(self):
        require(self.n < 9)
        self.n += 1


class Shaky(Overwound):
    def tick(self):
        self.n = (self.n + 1) % 10


class BadCondition(Clock):
    @invariant
    def sound(self):
        return 10 // (2 - self.n) != 99


class GoodCondition(Clock):
    @invariant
    def sound(self):
        return 10 // (99 - self.n) != 99


@pytest.mark.parametrize(
    ("saved", "edited", "outcome", "code"),
    [
        (Jumpy, Jumpy, Still, Exit.SAFETY),
        (Jumpy, Steady, Gone, Exit.HOLDS),
        (Clock, Clock, Still, Exit.DEADLOCK),
        (Clock, Winding, Gone, Exit.HOLDS),
        (Clock, Bounding, Undecided, Exit.INCONCLUSIVE),
        (Overwound, Overwound, Still, Exit.MODEL_FAULT),
        (Overwound, Stopping, Blocked, Exit.HOLDS),
        (Overwound, Shaky, Gone, Exit.HOLDS),
        (BadCondition, BadCondition, Still, Exit.MODEL_FAULT),
        (BadCondition, GoodCondition, Gone, Exit.HOLDS),
        (BadCondition, Clock, Undecided, Exit.INCONCLUSIVE),
    ],
)
def test_rerun_outcome_for_step_invariants_deadlocks_and_runtime_errors(saved, edited, outcome, code):
    again = rerun(edited(), violation(saved()))
    assert (type(again.outcome), again.exit_code) == (outcome, code)


def test_step_that_failed_and_is_now_guarded_is_numbered_like_any_blocked_step():
    class Counter(Model):
        limit = Param(3)
        count = Int(0, 2, init=0)

        @action
        def increment(self):
            require(self.count < self.limit)
            self.count += 1

    trace = violation(Counter())
    assert rerun(Counter(limit=1), trace).outcome.number == 2
    assert rerun(Counter(limit=2), trace).outcome.number == 3


def test_kernel_integer_overflow_is_undecided_in_python():
    trace = violation(Overwound())
    fault = dataclasses.replace(trace.fault, kind="overflow")
    assert type(rerun(Overwound(), dataclasses.replace(trace, fault=fault)).outcome) is Undecided


def test_reproduced_witness_is_a_success_and_blocked_one_inconclusive():
    [full] = [item for item in check(Clock()).properties if item.name == "full"]
    still = rerun(Clock(), full.witness)
    assert (type(still.outcome), still.exit_code) == (Still, Exit.HOLDS)
    blocked = rerun(Clock(limit=2), full.witness)
    assert (type(blocked.outcome), blocked.exit_code) == (Blocked, Exit.INCONCLUSIVE)


# -- messages


class Post(Model):
    Server = Node(2)
    Note = Message(src=Server, dst=Server)
    got = Set(Server, init=set())
    network = Network(Note, duplicates=False, loss=True, capacity=2)

    @action(s=Server)
    def write(self, s):
        require(len(self.got) == 0)
        self.network.send(self.Note(src=s, dst=s))

    @receive(Note)
    def read(self, m):
        self.got.add(m.dst)

    @invariant
    def unread(self):
        return len(self.got) == 0


class Idle(Post):
    def write(self, s):
        self.got = set()


def test_receive_is_blocked_if_the_message_was_not_sent():
    trace = violation(Post(), "unread")
    assert type(rerun(Post(), trace).outcome) is Still
    blocked = rerun(Idle(), trace).outcome
    assert (type(blocked), blocked.action, blocked.number) == (Blocked, "read", 2)


def test_message_loss_is_replayed_like_any_other_step():
    model = Post()
    first = model.initial_states()[0]
    sent = model.successors(first)[0].state
    steps = (
        StepData(None, {}, first.to_data()),
        StepData("write", {"s": "s1"}, sent.to_data()),
        StepData("lose_network", {"m": {"tag": "Note", "value": {"src": "s1", "dst": "s1"}}}, first.to_data()),
    )
    trace = Trace("Post", {}, "invariant", "unread", steps)
    assert type(rerun(model, trace).outcome) is Gone
    assert type(rerun(Idle(), trace).outcome) is Blocked


# -- liveness


class Ring(Model):
    n = Int(0, 3, init=0)

    @action(fair="weak")
    def turn(self):
        self.n = (self.n + 1) % 3

    @action()
    def leave(self):
        require(self.n == 0)
        self.n = 3

    @eventually
    def out(self):
        return self.n == 3

    @always_eventually
    def back(self):
        return self.n == 0


class Fair(Ring):
    @action(fair="strong")
    def leave(self):
        require(self.n == 0)
        self.n = 3


class Weak(Ring):
    @action(fair="weak")
    def leave(self):
        require(self.n == 0)
        self.n = 3


class Onward(Ring):
    def turn(self):
        require(self.n < 2)
        self.n += 1


class Spiral(Ring):
    def turn(self):
        self.n = 1 if self.n == 2 else self.n + 1


class Easy(Ring):
    @eventually
    def out(self):
        return self.n == 2


class Door(Ring):
    @action()
    def come_in(self):
        require(self.n == 3)
        self.n = 0


@pytest.mark.parametrize(
    ("name", "edited", "outcome", "code"),
    [
        ("out", Ring, Still, Exit.LIVENESS),
        ("out", Fair, Gone, Exit.HOLDS),
        ("out", Weak, Still, Exit.LIVENESS),
        ("out", Onward, Blocked, Exit.HOLDS),
        ("out", Spiral, Gone, Exit.HOLDS),
        ("out", Easy, Gone, Exit.HOLDS),
    ],
)
def test_lasso_is_replayed_and_its_fairness_rechecked(name, edited, outcome, code):
    trace = violation(Ring(), name)
    assert trace.returns()
    again = rerun(edited(), trace)
    assert (type(again.outcome), again.exit_code) == (outcome, code)


class Stuck(Ring):
    def turn(self):
        require(self.n == 3)
        self.n = 2


class Unhurried(Ring):
    """It could go on, but nothing makes it do so."""

    @action()
    def turn(self):
        require(self.n == 3)
        self.n = 2


class Ending(Ring):
    """Leaves at once, and nothing happens any more."""

    def turn(self):
        require(self.n > 3)
        self.n = 0


def test_stuttering_counterexample_remains_unless_fairness_forbids_it():
    trace = violation(Ending(), "back")
    assert not trace.returns()
    assert rerun(Ending(), trace).exit_code == Exit.LIVENESS
    assert rerun(Unhurried(), trace).exit_code == Exit.LIVENESS
    again = rerun(Stuck(), trace)
    assert (type(again.outcome), again.exit_code) == (Gone, Exit.HOLDS)


class Trap(Model):
    n = Int(0, 9, init=0)

    @action()
    def fall(self):
        require(self.n == 0)
        self.n = 1

    @recoverable
    def home(self):
        return self.n == 0


class Ladder(Trap):
    @action()
    def climb(self):
        require(self.n == 1)
        self.n = 0


class Bounded(Trap):
    @action()
    def climb(self):
        within(self.n > 1)
        self.n = 0


@pytest.mark.parametrize(
    ("edited", "outcome", "code"),
    [(Trap, Still, Exit.LIVENESS), (Ladder, Gone, Exit.HOLDS), (Bounded, Undecided, Exit.INCONCLUSIVE)],
)
def test_recoverability_is_rechecked_in_the_edited_model(edited, outcome, code):
    again = rerun(edited(), violation(Trap(), "home"))
    assert (type(again.outcome), again.exit_code) == (outcome, code)


# -- counterexamples to induction, imported traces and injected faults


class Even(Model):
    n = Int(0, 9, init=0)

    @action()
    def step(self):
        require(self.n < 8)
        self.n += 2

    @invariant
    def not_nine(self):
        return self.n != 9


class Evener(Even):
    @invariant
    def even(self):
        return self.n % 2 == 0


class Timid(Even):
    def step(self):
        require(self.n < 8)
        self.n = 0


class Strict(Even):
    @invariant
    def not_nine(self):
        return self.n not in (7, 9)


class Stopped(Even):
    def step(self):
        require(self.n < 7)
        self.n += 2


def test_counterexample_to_induction_is_replayed_from_its_own_state():
    result = prove(Even(), generalize=False)
    cti = result.properties[0].proof.cti.trace
    still = rerun(Even(), cti)
    assert (type(still.outcome), still.exit_code) == (Still, Exit.INCONCLUSIVE)
    # The new invariant excludes the first state only once it is proved, which a rerun does not attempt.
    excluded = rerun(Evener(), cti)
    assert (type(excluded.outcome), excluded.exit_code) == (Still, Exit.INCONCLUSIVE)
    assert "even" in excluded.outcome.trace.reasons[-1]
    for edited in (Timid, Strict):
        gone = rerun(edited(), cti)
        assert (type(gone.outcome), gone.exit_code) == (Gone, Exit.HOLDS)
    assert type(rerun(Stopped(), cti).outcome) is Blocked


def run_of(*values, actions=True, loop=None):
    steps = [StepData("turn" if number and actions else None, {}, {"n": value}) for number, value in enumerate(values)]
    return Trace("?", {}, "run", None, tuple(steps), loop=loop)


class Wary(Ring):
    @invariant
    def not_two(self):
        return self.n != 2


@pytest.mark.parametrize("actions", [True, False])
def test_imported_trace_is_checked_against_every_property(actions):
    assert type(rerun(Ring(), run_of(0, 1, 2, actions=actions)).outcome) is Gone
    still = rerun(Wary(), run_of(0, 1, 2, actions=actions)).outcome
    assert (type(still), still.trace.property, still.trace.kind) == (Still, "not_two", "invariant")
    lasso = rerun(Ring(), run_of(0, 1, 2, 0, actions=actions, loop=0))
    assert (lasso.outcome.trace.property, lasso.exit_code) == ("out", Exit.LIVENESS)
    assert [step.action for step in lasso.outcome.trace.steps] == [None, "turn", "turn", "turn"]


def test_trace_without_actions_is_blocked_if_no_step_reaches_its_state():
    blocked = rerun(Ring(), run_of(0, 2, actions=False)).outcome
    assert (type(blocked), blocked.number) == (Blocked, 1)


def test_injected_faults_are_replayed_as_steps():
    faulty = with_faults(Lasting, crash=1)
    trace = violation(faulty(), "none_is_down")
    assert any(step.action == "crash" for step in trace.steps)
    assert type(rerun(faulty(), trace).outcome) is Still
    assert type(rerun(Lasting(), trace).outcome) is Undecided


class Lasting(Model):
    Server = Node(2)
    term = Map(Server, Int(0, 1), init=0, durable=True)
    count = Map(Server, Int(0, 1), init=0)

    @action(s=Server)
    def count_up(self, s):
        require(self.count[s] == 0)
        self.count[s] = 1
        self.term[s] = 1

    @invariant
    def none_is_down(self):
        return all(self.count[s] == self.term[s] for s in self.Server)


@pytest.mark.parametrize(
    "change",
    [{"kind": "strange"}, {"kind": "fault", "property": None}, {"property": "exclusiv"}, {"kind": "eventually"}],
)
def test_trace_of_unknown_kind_or_property_is_undecided(change):
    again = rerun(Lock(), dataclasses.replace(violation(Lock()), **change))
    assert (type(again.outcome), again.exit_code) == (Undecided, Exit.INCONCLUSIVE)
