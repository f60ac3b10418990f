"""Trace validation of logs, and stateful testing of programs against a model."""

import enum
import random
import re

import pytest
from hypothesis import HealthCheck, given, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import run_state_machine_as_test

from quorate import Adapter, Bool, Int, Model, Node, Set, action, require, stateful
from quorate.data.errors import Exit, NothingCheckedError, ParameterError, UsageError
from quorate.data.trace_values import to_python
from quorate.execution.partial_state_match import partially_matches
from quorate.extensions.conformance import backtracking, limits
from quorate.extensions.conformance.adapter import NotAsTheModel
from quorate.extensions.conformance.event import ConformanceFailure, Event
from quorate.extensions.logs.trace_validation import ConformingLog, validate_log
from quorate.language.state import value_to_data
from quorate_models.lock_server import LockServer
from quorate_models.raft_election import ForgetfulVoter, RaftElection
from quorate_models.two_phase_commit import EagerCommit, TwoPhaseCommit

# -- matching observed values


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
        # The first item matches both observations, and must be assigned to the second.
        ({"#set": [{"a": 1, "b": 1}, {"a": 1, "b": 2}]}, [{"a": 1}, {"a": 1, "b": 1}], True),
    ],
)
def test_value_matches_partial_observation(data, observed, same):
    assert partially_matches(data, observed) is same


def test_value_matches_its_plain_form():
    for data in (
        "s1",
        [1, "s1"],
        {"#map": [["s1", 1]]},
        {"#set": ["s1"]},
        {"tag": "Vote", "value": {"src": "s1", "get": 1, "items": 2}},
    ):
        assert partially_matches(data, to_python(data))
    assert not partially_matches(
        {"tag": "Vote", "value": {"src": "s1"}}, to_python({"tag": "Ask", "value": {"src": "s1"}})
    )


# -- trace validation


def walk(model, length, chosen):
    """Yield the steps of a random execution."""
    state = chosen.choice(model.initial_states())
    for _ in range(length):
        steps = model.successors(state)
        if not steps:
            return
        step = chosen.choice(steps)
        state = step.state
        yield step


def event(number, step, chosen):
    """Return an event that reveals a random part of a step."""
    arguments = {name: value_to_data(value) for name, value in step.arguments.items() if chosen.random() < 0.7}
    state = {name: logged(value) for name, value in step.state.to_data().items() if chosen.random() < 0.3}
    return Event(number, step.action if chosen.random() < 0.9 or not state else None, arguments, state)


def logged(data):
    """Convert state data to the form that a log would contain."""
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
def test_partially_logged_execution_conforms(model, seed, length):
    rng = random.Random(seed)
    events = [event(n, step, rng) for n, step in enumerate(walk(model, length, rng), start=1)]
    # An event without an action only observes the state, so the step before it must be hidden.
    hidden = [action.name for action in model._meta.actions] if any(e.action is None for e in events) else []
    assert isinstance(validate_log(model, events, hidden=hidden), ConformingLog)


def with_ids(data):
    """Replace the node names in the data with arbitrary ids."""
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
def test_log_may_use_arbitrary_node_ids(model, seed, length):
    rng = random.Random(seed)
    originals = [event(n, step, rng) for n, step in enumerate(walk(model, length, rng), start=1)]
    events = [Event(e.line, e.action, with_ids(logged(e.arguments)), with_ids(e.state)) for e in originals]
    hidden = [action.name for action in model._meta.actions] if any(e.action is None for e in events) else []
    assert isinstance(validate_log(model, events, hidden=hidden), ConformingLog)


def by_paths(model, events):
    """Return the length of the longest conforming prefix of the events, by enumerating all paths."""

    def deepest(state, rest):
        if not rest:
            return 0
        reached = [
            1 + deepest(step.state, rest[1:])
            for step in model.successors(state)
            if step.action == rest[0].action
            and all(
                partially_matches(value_to_data(step.arguments[name]), value)
                for name, value in rest[0].arguments.items()
            )
            and all(partially_matches(step.state.to_data()[name], value) for name, value in rest[0].state.items())
        ]
        return max(reached, default=0)

    return max(deepest(state, events) for state in model.initial_states())


@pytest.mark.slow
@settings(max_examples=60, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(st.sampled_from([(TwoPhaseCommit, EagerCommit), (RaftElection, ForgetfulVoter)]), st.integers(0, 2**32))
def test_divergence_point_agrees_with_path_enumeration(pair, seed):
    """The log comes from a buggy variant of the model, and is shuffled half of the time."""
    rng = random.Random(seed)
    good, bad = pair
    events = [
        Event(
            n, step.action, {name: value_to_data(value) for name, value in step.arguments.items() if rng.random() < 0.5}
        )
        for n, step in enumerate(walk(bad(), 5, rng), start=1)
    ]
    if rng.random() < 0.5:
        rng.shuffle(events)
    result = validate_log(good(), events)
    assert result.event_count == by_paths(good(), events)
    assert isinstance(result, ConformingLog) == (result.event_count == len(events))


ELECTED = [
    Event(1, "time_out", {"i": "s1"}),
    Event(2, "on_request_vote", {"i": "s2"}, {"voted_for": {"s2": "s1"}}),
    Event(3, "on_vote", {"m": {"src": "s1"}}),
    Event(4, "on_vote", {"m": {"src": "s2"}}),
]


def test_divergence_reports_blocking_guard():
    answer = validate_log(RaftElection(), [*ELECTED, Event(5, "become_leader", {"i": "s2"})])
    assert isinstance(answer, ConformanceFailure)
    assert (answer.event.line, answer.event_count, answer.state_count) == (5, 4, 1)
    assert str(answer.closest) == "become_leader(i=s2)"
    assert "self.role[s2] == CANDIDATE" in answer.closest.blocked.line()
    assert "become_leader(i=s1)" in answer.enabled


def test_divergence_reports_mismatched_variables():
    answer = validate_log(RaftElection(), [*ELECTED[:1], Event(2, "time_out", {"i": "s2"}, {"term": {"s2": 2}})])
    assert isinstance(answer, ConformanceFailure)
    assert answer.mismatched == ("term",)
    assert answer.closest.state is not None


def test_unlogged_step_is_accepted_only_if_hidden():
    log = [*ELECTED[:2], Event(5, "become_leader", {"i": "s1"})]
    assert isinstance(validate_log(RaftElection(), log), ConformanceFailure)
    assert isinstance(validate_log(RaftElection(), log, hidden=["on_vote"]), ConformingLog)


@pytest.mark.parametrize(
    ("events", "hidden"),
    [
        ([Event(1, "timeout")], []),
        ([Event(1, None, {}, {"terms": {}})], []),
        ([], ["nothing"]),
    ],
)
def test_unknown_action_and_variable_names_are_rejected(events, hidden):
    with pytest.raises(ParameterError):
        validate_log(RaftElection(), events, hidden=hidden)


def test_validation_can_be_interrupted():
    with pytest.raises(KeyboardInterrupt):
        validate_log(RaftElection(), ELECTED, interrupted=lambda: True)


@pytest.mark.slow
def test_too_many_candidate_states_lead_to_a_search_and_then_to_an_inconclusive_verdict(monkeypatch):
    monkeypatch.setattr(limits, "MAX_POSSIBLE_STATES", 100)
    monkeypatch.setattr(backtracking, "FULL_BUDGET", 100)
    monkeypatch.setattr(backtracking, "MAX_CONFIGS_PER_EVENT", 100)
    everything = [action.name for action in RaftElection()._meta.actions]
    assert validate_log(RaftElection(), [Event(1, "time_out")], hidden=everything).has_backtracked
    two_leaders = Event(1, None, {}, {"role": {"s1": "LEADER", "s2": "LEADER"}, "term": {"s1": 1, "s2": 1}})
    with pytest.raises(UsageError, match="step 1") as raised:
        validate_log(RaftElection(), [two_leaders], hidden=everything)
    assert raised.value.exit_code == Exit.INCONCLUSIVE


# -- stateful testing


def beside(model, program):
    """Return a Hypothesis state machine that tests `program` against `model`."""
    return stateful(type(program.__name__, (program, Adapter), {"model": model}))


class Locks:
    """A lock server in plain Python, with one method per model action."""

    ends = 0

    def __init__(self):
        self.owner, self.granted = None, None

    def ask(self, c):
        """Do nothing: the request has not reached the server yet."""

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
    """A buggy server that never releases the lock."""

    def release(self, m):
        pass


@pytest.mark.slow
def test_conforming_program_passes():
    Locks.ends = 0
    run_state_machine_as_test(beside(LockServer(clients=2), Locks), settings=settings(max_examples=30, deadline=None))
    assert Locks.ends > 0


@pytest.mark.slow
def test_nonconforming_program_fails_at_diverging_step():
    """The failing run varies between Hypothesis releases, but always ends at the first divergence."""
    machine = beside(LockServer(clients=2), Sloppy)
    with pytest.raises(NotAsTheModel) as caught:
        run_state_machine_as_test(machine, settings=settings(max_examples=50, deadline=None, database=None))
    lines = str(caught.value).splitlines()
    assert "free is False, but True in the model" in lines[0]
    assert [line.split()[1].partition("(")[0] for line in lines[1:]] == ["ask", "grant", "enter", "leave", "release"]


def test_mismatched_initial_state_is_detected():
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
    """A buggy shop that does not record which jobs were paid."""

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
    """A buggy shop whose total depends on the number of preceding steps."""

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
    """Return the exception that the state machine raises with the given Hypothesis seed."""
    with pytest.raises((NotAsTheModel, RuntimeError)) as caught:
        run_state_machine_as_test(seed(seed_)(machine), settings=settings(machine.TestCase.settings, database=None))
    return caught.value


@pytest.mark.slow
@pytest.mark.parametrize("number", range(3))
def test_failure_is_shrunk_to_shortest_run(number):
    """Regression: Hypothesis's own shrinking left cycles in the run (take, time_out, take, time_out, ...)."""
    first, *steps = str(failure_of(beside(Charging(), Shop), number)).splitlines()
    assert "charges is 2, but 1 in the model" in first
    assert [step.split()[1].partition("(")[0] for step in steps] == ["take", "time_out", "take", "charge", "charge"]


def test_shrunk_failure_reports_its_own_values():
    """Regression: the report combined the steps of the shrunk run with the values of the original run."""
    first, *steps = str(failure_of(beside(Charging(), Counting), 0)).splitlines()
    assert "charges is 2, but 1 in the model" in first
    assert len(steps) == 2


@pytest.mark.slow
def test_program_exception_lists_preceding_steps():
    failure = failure_of(beside(Charging(), StrictShop), 0)
    assert isinstance(failure, RuntimeError)
    assert len(failure.__notes__[0].splitlines()) == 1 + 5


@pytest.mark.slow
def test_action_names_do_not_clash_with_state_machine_methods():
    """Regression: an action named `take` replaced a method of the state machine, which then recursed."""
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


def test_program_restarts_after_terminal_state():
    """Regression: Hypothesis stopped with an error when the model had no enabled step."""

    class Paid(Shop):
        ends = 0

        def charge(self, w):
            self.total = 1

        def teardown(self):
            Paid.ends += 1

    run_state_machine_as_test(beside(Charging(), Paid), settings=settings(max_examples=5, database=None))
    # A run has at most five steps, apart from cycles, and Hypothesis takes fifty per example.
    assert Paid.ends > 2 * 5


def test_hidden_actions_explain_state_changes():
    """Regression: `stateful` rejected a shop that requeues each job immediately, although `covers` accepted it."""

    class AtOnce(Shop):
        hidden = ("time_out",)
        time_out = None

        def charge(self, w):
            self.total = 1

        def state(self):
            return {"charges": self.total, "waiting": True}

    run_state_machine_as_test(beside(Charging(), AtOnce), settings=settings(max_examples=5, database=None))


def test_no_initially_enabled_step_raises_nothing_checked():
    class Charges:
        def charge(self, w):
            pass

        def state(self):
            return {"charges": 0}

    with pytest.raises(NothingCheckedError):
        run_state_machine_as_test(beside(Charging(), Charges), settings=settings(max_examples=5, database=None))


@pytest.mark.parametrize("adapter", [type("Nothing", (), {}), type("NoState", (), {"ask": lambda self, c: None})])
def test_adapter_without_required_methods_is_rejected(adapter):
    with pytest.raises(UsageError):
        beside(LockServer(), adapter)
