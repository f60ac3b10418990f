"""Logs followed by a model, and programs driven beside one."""

import enum
import random
import re

import pytest
from hypothesis import HealthCheck, given, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import run_state_machine_as_test

from quorate import Adapter, Bool, Int, Model, Node, Set, action, require, stateful
from quorate.analyses.conformance.adapter import NotAsTheModel
from quorate.analyses.conformance.event import Diverges, Event
from quorate.analyses.conformance.logs.trace_validation import Conforms, follow
from quorate.data.errors import NothingCheckedError, ParameterError, UsageError
from quorate.data.trace_values import plain
from quorate.execution.partial_state_match import fits
from quorate.language.state import data_of
from quorate_models.lock_server import LockServer
from quorate_models.raft_election import ForgetfulVoter, RaftElection
from quorate_models.two_phase_commit import EagerCommit, TwoPhaseCommit

# -- what is seen


class Job(enum.Enum):
    WAITING, TAKEN = range(2)


@pytest.mark.parametrize(
    ("data", "observed", "same"),
    [
        (3, 3, True),
        (3, 4, False),
        (1, True, False),
        (True, True, True),
        ("LEADER", "LEADER", True),
        (None, None, True),
        (None, 0, False),
        ([1, 2], [1, 2], True),
        ([1, 2], [2, 1], False),
        ([1, 2], [1], False),
        ({"#set": [1, 2]}, [2, 1], True),
        ({"#set": [1, 2]}, [2, 2], False),
        ({"#set": []}, [], True),
        ({"#set": []}, None, False),
        ({"#bag": [1, 1, 2]}, [1, 2, 1], True),
        ({"#bag": [1, 1, 2]}, [1, 2, 2], False),
        ({"#map": [["s1", 1], ["s2", 2]]}, {"s2": 2}, True),
        ({"#map": [["s1", 1], ["s2", 2]]}, {"s3": 2}, False),
        ({"#map": [[1, 5]]}, {"1": 5}, True),
        ({"#map": [[1, 5]]}, {1: 5}, True),
        ("TAKEN", Job.TAKEN, True),
        ("TAKEN", Job.WAITING, False),
        ({"term": 1, "value": "v1"}, {"term": 1}, True),
        ({"term": 1, "value": "v1"}, {"term": 2}, False),
        ({"tag": "Vote", "value": {"src": "s1"}}, {"tag": "Vote"}, True),
        ({"tag": "Vote", "value": {"src": "s1"}}, {"src": "s1"}, True),
        ({"tag": "Vote", "value": {"src": "s1"}}, {"tag": "Ask", "src": "s1"}, False),
        # the first item fits both that were seen, and must be given to the second
        ({"#set": [{"a": 1, "b": 1}, {"a": 1, "b": 2}]}, [{"a": 1}, {"a": 1, "b": 1}], True),
    ],
)
def test_a_value_fits_what_is_seen_of_it(data, observed, same):
    assert fits(data, observed) is same


def test_a_program_may_hand_back_what_it_was_given():
    for data in (
        "s1",
        [1, "s1"],
        {"#map": [["s1", 1]]},
        {"#set": ["s1"]},
        {"tag": "Vote", "value": {"src": "s1", "get": 1, "items": 2}},
    ):
        assert fits(data, plain(data))
    assert not fits({"tag": "Vote", "value": {"src": "s1"}}, plain({"tag": "Ask", "value": {"src": "s1"}}))


# -- logs


def walk(model, length, chosen):
    """A random behaviour: each step, and the state behind it."""
    state = chosen.choice(model.initial_states())
    for _ in range(length):
        steps = model.successors(state)
        if not steps:
            return
        step = chosen.choice(steps)
        state = step.state
        yield step


def event(number, step, chosen):
    """An event that tells some of a step."""
    arguments = {name: data_of(value) for name, value in step.arguments.items() if chosen.random() < 0.7}
    state = {name: logged(value) for name, value in step.state.to_data().items() if chosen.random() < 0.3}
    return Event(number, step.action if chosen.random() < 0.9 or not state else None, arguments, state)


def logged(data):
    """Data as a log has it."""
    match data:
        case {"#map": pairs}:
            return {str(key): logged(value) for key, value in pairs}
        case {"#set": items} | {"#bag": items}:
            return [logged(item) for item in reversed(items)]
        case {"tag": tag, "value": fields}:
            return {"tag": tag, **{name: logged(value) for name, value in fields.items()}}
        case dict():
            return {name: logged(value) for name, value in data.items()}
        case list():
            return [logged(item) for item in data]
    return data


MODELS = [RaftElection(max_term=1), TwoPhaseCommit(resource_managers=2), LockServer(clients=2)]


@pytest.mark.slow
@settings(max_examples=25, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(st.sampled_from(MODELS), st.integers(0, 2**32), st.integers(1, 12))
def test_what_a_model_does_conforms_to_it_however_little_is_told(model, seed, length):
    chosen = random.Random(seed)
    events = [event(n, step, chosen) for n, step in enumerate(walk(model, length, chosen), start=1)]
    # an event without an action is one that is only seen: the step before it is not told
    hidden = [action.name for action in model.actions] if any(e.action is None for e in events) else []
    assert isinstance(follow(model, events, hidden=hidden), Conforms)


def with_ids(data):
    """Data with ids in place of the names of nodes."""
    match data:
        case dict():
            return {with_ids(key): with_ids(value) for key, value in data.items()}
        case list():
            return [with_ids(item) for item in data]
        case str() if re.fullmatch("[a-z]+[0-9]", data):
            return f"the id of {data}"
    return data


@pytest.mark.slow
@settings(max_examples=25, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(st.sampled_from(MODELS), st.integers(0, 2**32), st.integers(1, 12))
def test_a_program_may_have_ids_of_its_own(model, seed, length):
    chosen = random.Random(seed)
    told = [event(n, step, chosen) for n, step in enumerate(walk(model, length, chosen), start=1)]
    events = [Event(one.line, one.action, with_ids(logged(one.arguments)), with_ids(one.state)) for one in told]
    hidden = [action.name for action in model.actions] if any(e.action is None for e in events) else []
    assert isinstance(follow(model, events, hidden=hidden), Conforms)


def by_paths(model, events):
    """How many events can be followed, by trying all paths: no sets of states, no sharing."""

    def deepest(state, rest):
        if not rest:
            return 0
        reached = [
            1 + deepest(step.state, rest[1:])
            for step in model.successors(state)
            if step.action == rest[0].action
            and all(fits(data_of(step.arguments[name]), value) for name, value in rest[0].arguments.items())
            and all(fits(step.state.to_data()[name], value) for name, value in rest[0].state.items())
        ]
        return max(reached, default=0)

    return max(deepest(state, events) for state in model.initial_states())


@pytest.mark.slow
@settings(max_examples=60, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(st.sampled_from([(TwoPhaseCommit, EagerCommit), (RaftElection, ForgetfulVoter)]), st.integers(0, 2**32))
def test_where_a_log_leaves_the_model_is_where_all_paths_end(pair, seed):
    """The log is that of a broken program, or has an event from elsewhere in it."""
    chosen = random.Random(seed)
    good, bad = pair
    events = [
        Event(n, step.action, {name: data_of(value) for name, value in step.arguments.items() if chosen.random() < 0.5})
        for n, step in enumerate(walk(bad(), 5, chosen), start=1)
    ]
    if chosen.random() < 0.5:
        chosen.shuffle(events)
    answer = follow(good(), events)
    assert answer.events == by_paths(good(), events)
    assert isinstance(answer, Conforms) == (answer.events == len(events))


ELECTED = [
    Event(1, "time_out", {"i": "s1"}),
    Event(2, "on_request_vote", {"i": "s2"}, {"voted_for": {"s2": "s1"}}),
    Event(3, "on_vote", {"m": {"src": "s1"}}),
    Event(4, "on_vote", {"m": {"src": "s2"}}),
]


def test_a_blocked_step_is_told_with_the_guard_that_blocks_it():
    answer = follow(RaftElection(), [*ELECTED, Event(5, "become_leader", {"i": "s2"})])
    assert isinstance(answer, Diverges)
    assert (answer.event.line, answer.events, answer.count) == (5, 4, 1)
    assert str(answer.nearest) == "become_leader(i=s2)"
    assert "self.role[s2] == CANDIDATE" in answer.nearest.blocked.line()
    assert "become_leader(i=s1)" in answer.enabled


def test_a_step_with_another_outcome_is_told_with_what_is_unlike():
    answer = follow(RaftElection(), [*ELECTED[:1], Event(2, "time_out", {"i": "s2"}, {"term": {"s2": 2}})])
    assert isinstance(answer, Diverges)
    assert answer.unlike == ("term",)
    assert answer.nearest.state is not None


def test_a_step_that_is_not_told_is_followed_if_it_is_hidden():
    log = [*ELECTED[:2], Event(5, "become_leader", {"i": "s1"})]
    assert isinstance(follow(RaftElection(), log), Diverges)
    assert isinstance(follow(RaftElection(), log, hidden=["on_vote"]), Conforms)


@pytest.mark.parametrize(
    ("events", "hidden"),
    [
        ([Event(1, "timeout")], []),
        ([Event(1, None, {}, {"terms": {}})], []),
        ([], ["nothing"]),
    ],
)
def test_words_that_the_model_does_not_have_are_refused(events, hidden):
    with pytest.raises(ParameterError):
        follow(RaftElection(), events, hidden=hidden)


def test_a_long_log_can_be_interrupted():
    with pytest.raises(KeyboardInterrupt):
        follow(RaftElection(), ELECTED, interrupted=lambda: True)


def test_too_many_possible_states_are_refused(monkeypatch):
    monkeypatch.setattr("quorate.execution.state_estimation.MOST_STATES", 100)
    everything = [action.name for action in RaftElection().actions]
    with pytest.raises(UsageError):
        follow(RaftElection(), [Event(1, "time_out")], hidden=everything)


# -- a program beside its model


def beside(model, program):
    """A machine that drives a program of a test with a model."""
    return stateful(type(program.__name__, (program, Adapter), {"model": model}))


class Locks:
    """A lock server in plain Python, called as its clients' messages arrive."""

    ends = 0

    def __init__(self):
        self.owner, self.granted = None, None

    def ask(self, c):
        """The request is on its way, which is nothing to the server."""

    def grant(self, m):
        assert self.owner is None
        self.owner = m.src

    def enter(self, m):
        self.granted = m.dst

    def leave(self, c):
        self.granted = None

    def release(self, m):
        self.owner = None

    def state(self):
        return {"free": self.owner is None, "holds": [self.granted] if self.granted else []}

    def teardown(self):
        Locks.ends += 1


class Sloppy(Locks):
    """Forgets to take the lock back."""

    def release(self, m):
        pass


@pytest.mark.slow
def test_a_program_that_does_as_its_model_passes():
    Locks.ends = 0
    run_state_machine_as_test(beside(LockServer(clients=2), Locks), settings=settings(max_examples=30, deadline=None))
    assert Locks.ends > 0


@pytest.mark.slow
def test_a_program_that_does_not_is_caught_at_the_step_that_it_gets_wrong():
    """Which failing run Hypothesis shows changes with its releases. Each ends where program and model part."""
    machine = beside(LockServer(clients=2), Sloppy)
    with pytest.raises(NotAsTheModel) as caught:
        run_state_machine_as_test(machine, settings=settings(max_examples=50, deadline=None, database=None))
    told = str(caught.value).splitlines()
    assert "free is False, and True in the model" in told[0]
    # to ask, to be granted the lock, to enter, to leave it, and to give it back
    assert [line.split()[1].partition("(")[0] for line in told[1:]] == ["ask", "grant", "enter", "leave", "release"]


def test_a_program_that_begins_elsewhere_is_caught():
    class Taken(Locks):
        def __init__(self):
            super().__init__()
            self.owner = "c1"

    with pytest.raises(NotAsTheModel):
        run_state_machine_as_test(beside(LockServer(), Taken), settings=settings(max_examples=5, database=None))


class Charging(Model):
    """Two workers may take one job, and its customer pays once."""

    Worker = Node(2)
    waiting = Bool(init=True)
    busy = Set(Worker, init=set())
    charges = Int(0, 1, init=0)

    @action(w=Worker)
    def take(self, w):
        require(self.waiting and self.charges == 0)
        self.waiting = False
        self.busy.add(w)

    @action()
    def time_out(self):
        require(not self.waiting and self.charges == 0)
        self.waiting = True

    @action(w=Worker)
    def charge(self, w):
        require(w in self.busy)
        self.busy.discard(w)
        self.charges = 1


class Shop:
    """Forgets which jobs were paid."""

    def __init__(self):
        self.total = 0

    def take(self, w):
        pass

    def time_out(self):
        pass

    def charge(self, w):
        self.total += 1

    def state(self):
        return {"charges": self.total}


class Counting(Shop):
    """Charges for each step that there was, once it charges."""

    def __init__(self):
        super().__init__()
        self.steps = 0

    def take(self, w):
        self.steps += 1

    def time_out(self):
        self.steps += 1

    def charge(self, w):
        self.total = self.steps + 1


class StrictShop(Shop):
    def charge(self, w):
        if self.total:
            raise RuntimeError("paid already")
        self.total += 1


def failure_of(machine, seed_):
    """How a machine fails when Hypothesis begins to draw with a seed."""
    with pytest.raises((NotAsTheModel, RuntimeError)) as caught:
        run_state_machine_as_test(seed(seed_)(machine), settings=settings(machine.TestCase.settings, database=None))
    return caught.value


@pytest.mark.slow
@pytest.mark.parametrize("number", range(3))
def test_a_failure_tells_the_fewest_steps(number):
    """Hypothesis alone left ways there and back in the run: take, time out, take, time out ..."""
    first, *steps = str(failure_of(beside(Charging(), Shop), number)).splitlines()
    assert "charges is 2, and 1 in the model" in first
    assert [step.split()[1].partition("(")[0] for step in steps] == ["take", "time_out", "take", "charge", "charge"]


def test_a_failure_tells_what_is_wrong_after_its_own_steps():
    """The steps were those of a short run, and the values those of the long one that was found first."""
    first, *steps = str(failure_of(beside(Charging(), Counting), 0)).splitlines()
    assert "charges is 2, and 1 in the model" in first
    assert len(steps) == 2


@pytest.mark.slow
def test_where_the_program_itself_fails_the_steps_are_told_too():
    failure = failure_of(beside(Charging(), StrictShop), 0)
    assert isinstance(failure, RuntimeError)
    assert len(failure.__notes__[0].splitlines()) == 1 + 5


@pytest.mark.slow
def test_an_action_may_have_any_name():
    """An action `take` took the place of a method of the machine, which then called itself."""
    machine = beside(Charging(), Shop)
    names = {name for name in [*dir(machine), *vars(machine())] if name.isidentifier() and not name.startswith("_")}
    assert {"step", "begin", "rules", "calls", "run"} <= names
    wanted = sorted(names - {*dir(Adapter), "model"} - {*dir(Model)})

    def named(name):
        def step(self):
            self.n = 1 - self.n

        step.__name__ = name
        return action()(step)

    model = type("Named", (Model,), {"n": Int(0, 1, init=0), **{name: named(name) for name in wanted}})
    taken = set()

    class Program:
        def __init__(self):
            self.n = 0

        def state(self):
            return {"n": self.n}

    for name in wanted:

        def step(self, name=name):
            self.n = 1 - self.n
            taken.add(name)

        setattr(Program, name, step)
    run_state_machine_as_test(beside(model(), Program), settings=settings(max_examples=20, database=None))
    assert taken == {*wanted}


def test_a_program_whose_runs_come_to_an_end_is_driven_again_and_again():
    """Hypothesis refused to go on where the model had no step left."""

    class Paid(Shop):
        ends = 0

        def charge(self, w):
            self.total = 1

        def teardown(self):
            Paid.ends += 1

    run_state_machine_as_test(beside(Charging(), Paid), settings=settings(max_examples=5, database=None))
    # a run has at most five steps but for detours, and Hypothesis takes fifty
    assert Paid.ends > 2 * 5


def test_what_hidden_actions_explain_is_right():
    """This shop offers each job again at once. It was blamed, though the tests of the state graph let it pass."""

    class AtOnce(Shop):
        hidden = ("time_out",)
        time_out = None

        def charge(self, w):
            self.total = 1

        def state(self):
            return {"charges": self.total, "waiting": True}

    run_state_machine_as_test(beside(Charging(), AtOnce), settings=settings(max_examples=5, database=None))


def test_a_model_that_begins_with_no_step_checks_nothing():
    class Charges:
        def charge(self, w):
            pass

        def state(self):
            return {"charges": 0}

    with pytest.raises(NothingCheckedError):
        run_state_machine_as_test(beside(Charging(), Charges), settings=settings(max_examples=5, database=None))


@pytest.mark.parametrize("adapter", [type("Nothing", (), {}), type("NoState", (), {"ask": lambda self, c: None})])
def test_an_adapter_without_a_method_is_refused(adapter):
    with pytest.raises(UsageError):
        beside(LockServer(), adapter)
