"""Monitoring by backtracking, compared with brute force over all permutations of a history's calls."""

import itertools
import random
from dataclasses import dataclass

import pytest
from sample_sizes import scaled_range

from quorate import Int, Model, Set, Var, action, elements, require
from quorate.data.errors import Exit
from quorate.extensions.conformance import backtracking, configurations, monitor
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.backtracking import Linearization
from quorate.extensions.conformance.event import ConformanceFailure, Event
from quorate.extensions.conformance.limits import MonitorLimitError
from quorate.extensions.conformance.log_line import LogEvent
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.logs.trace_validation import ConformingLog, validate_log

SIZE = 3
Value = Int(0, SIZE - 1)


class Cell(Model):
    x = Var(Value, init=0)

    @action(v=Value)
    def write(self, v):
        self.x = v

    @action(result=Value)
    def read(self, result):
        require(self.x == result)

    @action(result=Value)
    def increment(self, result):
        require(self.x == result)
        self.x = (self.x + 1) % SIZE

    @action(v=Value, result=Value)
    def claim(self, v, result):
        require(self.x == result)
        if self.x == 0:
            self.x = v

    @action
    def expire(self):
        require(self.x == 2)
        self.x = 0


@dataclass
class Call:
    """A call and the lines of its start and end. `after` is the resulting value, if its last line reports it."""

    action: str
    inputs: dict
    outputs: dict
    begin: int
    end: int | None
    after: int | None = None


def random_history(chosen):
    count = chosen.randint(2, 6)
    moments, calls = chosen.sample(range(1, 2 * count + 1), 2 * count), []
    for begin, end in map(sorted, zip(moments[::2], moments[1::2], strict=True)):
        name = chosen.choice(["write", "write", "read", "increment", "claim"])
        inputs = {"v": chosen.randrange(SIZE)} if name in ("write", "claim") else {}
        outputs = {"result": chosen.randrange(SIZE)} if name != "write" and chosen.random() < 0.7 else {}
        after = chosen.randrange(SIZE) if chosen.random() < 0.1 else None
        calls.append(Call(name, inputs, outputs, begin, end if chosen.random() < 0.8 else None, after))
    return calls


def apply(call, values, hidden):
    """Return the values that the cell may have after a call, given those that it may have had before."""
    values = values | {0} if hidden and 2 in values else values
    v = call.inputs.get("v")
    results = {
        {"write": v, "increment": (x + 1) % SIZE, "claim": x or v}.get(call.action, x)
        for x in values
        if call.outputs.get("result", x) == x
    }
    return results if call.after is None else results & {call.after}


def is_linearizable(calls, last_line, hidden):
    """Try every order of the calls that ended by `last_line`, with every subset of the other calls that began."""
    ended = [call for call in calls if call.end is not None and call.end <= last_line]
    pending = [Call(c.action, c.inputs, {}, c.begin, None) for c in calls if c.begin <= last_line and c not in ended]

    def has_order(values, left):
        if all(call.end is None for call in left):
            return True
        deadline = min(call.end for call in left if call.end is not None)
        return any(
            after and has_order(after, [other for other in left if other is not call])
            for call in left
            if call.begin <= deadline
            for after in [apply(call, values, hidden)]
        )

    return has_order({0}, ended + pending)


def run_monitor(dfa, calls, max_history):
    judge = RuntimeMonitor(dfa, max_history=max_history)
    by_line = {line: call for call in calls for line in (call.begin, call.end) if line is not None}
    for line, call in sorted(by_line.items()):
        if line == call.begin:
            judge.begin_call(Event(line, call.action, call.inputs))
        elif judge.failure is None:
            state = {} if call.after is None else {"x": call.after}
            judge.observe(Event(line, call.action, call.inputs | call.outputs, state), call.begin)
    return judge


def check_witness(judge, calls):
    """Check that the trace is an execution of the model and contains the calls that the monitor accepted."""
    steps = list(judge.trace())
    for before, step in itertools.pairwise(steps):
        old, new = before.state["x"], step.state["x"]
        if step.action == "expire":
            assert (old, new) == (2, 0)
        else:
            assert apply(Call(step.action, step.arguments, step.arguments, 0, 0), {old}, hidden=False) == {new}
    last_line = 99 if judge.failure is None else judge.failure.event.line - 1
    for name in ("write", "read", "increment", "claim"):
        ended = sum(c.action == name and c.end is not None and c.end <= last_line for c in calls)
        assert ended <= sum(step.action == name for step in steps) <= sum(c.action == name for c in calls)


def agree(monkeypatch, seeds):
    automata, verdicts = {hidden: MonitorAutomaton(Cell(), hidden) for hidden in [(), ("expire",)]}, []
    monkeypatch.setattr(monitor, "MIN_CALLS_TO_BACKTRACK", 1)
    for seed in seeds:
        chosen = random.Random(seed)
        monkeypatch.setattr(configurations, "MAX_TRACKED_ORDERS", chosen.choice([0, 0, 2, 5]))
        monkeypatch.setattr(backtracking, "FIRST_CHECKPOINT", chosen.choice([1, 2, 3, 500]))
        monkeypatch.setattr(backtracking, "BUDGET_PER_EVENT", chosen.choice([0, 20]))
        monkeypatch.setattr(backtracking, "LOCAL_BUDGET", chosen.choice([0, 1_000]))
        monkeypatch.setattr(backtracking, "DETOUR_BUDGET", chosen.choice([0, 1_000]))
        monkeypatch.setattr(backtracking, "FULL_BUDGET", chosen.choice([0, 1_000]))
        calls, hidden, max_history = random_history(chosen), chosen.choice([*automata]), chosen.choice([0, None])
        automata[hidden].clear_caches()
        judge = run_monitor(automata[hidden], calls, max_history)
        ends = sorted(call.end for call in calls if call.end is not None)
        expected = next((line for line in ends if not is_linearizable(calls, line, hidden)), None)
        assert (judge.failure and judge.failure.event.line) == expected, seed
        if max_history is None:
            check_witness(judge, calls)
        verdicts.append(expected is None)
    assert min(verdicts.count(True), verdicts.count(False)) > len(verdicts) / 5


@pytest.mark.slow
def test_first_rejected_line_agrees_with_brute_force(monkeypatch):
    agree(monkeypatch, range(800))


@pytest.mark.full
def test_first_rejected_line_agrees_with_brute_force_on_many_histories(monkeypatch):
    agree(monkeypatch, scaled_range(800, 20_800))


class Counter(Model):
    n = Var(Int(0, 60), init=0)

    @action
    def add(self):
        require(self.n < 60)
        self.n += 1

    @action(v=Int(0, 60))
    def put(self, v):
        self.n = v

    @action(v=Int(0, 60))
    def get(self, v):
        require(self.n == v)


def overlapping(steps, first_line=1, node=None):
    """Return a log in which all steps begin, and then all end in the same order."""
    events = []
    for line, (number, (name, arguments)) in enumerate([*enumerate(steps)] * 2, first_line):
        event = LogEvent(line, name, arguments, {}, name, node)
        setattr(event, "begins" if len(events) < len(steps) else "ends", (node, number))
        events.append(event)
    return events


def lower_limits(monkeypatch, detour_budget=100):
    monkeypatch.setattr(backtracking, "DETOUR_BUDGET", detour_budget)
    monkeypatch.setattr(backtracking, "FULL_BUDGET", 100)
    monkeypatch.setattr(backtracking, "MAX_CONFIGS_PER_EVENT", 100)


def get(line, value, node=None):
    return LogEvent(line, "get", {"v": value}, {}, "get", node)


@pytest.mark.slow
def test_identical_calls_are_interchangeable():
    assert isinstance(validate_log(Counter(), [*overlapping([("add", {})] * 60), get(121, 60)]), ConformingLog)
    assert validate_log(Counter(), overlapping([("add", {})] * 61)).event.line == 122


@pytest.mark.slow
def test_early_step_that_only_a_late_result_needs_is_found(monkeypatch):
    lower_limits(monkeypatch, backtracking.DETOUR_BUDGET)
    # The read ends last, but can see 11 only if the addition directly follows put(10), many events earlier.
    puts = [("put", {"v": 2 * v}) for v in range(20)]
    log = overlapping([*puts, ("add", {}), ("get", {"v": 11})])
    assert isinstance(validate_log(Counter(), [*overlapping(puts), *log, get(99, 38)]), ConformingLog)


@pytest.mark.slow
def test_slices_backtrack_separately_and_a_failure_is_explained():
    logs = [overlapping([("add", {})] * count, 100 * count, node) for node, count in [("a", 20), ("b", 21)]]
    events = [event for pair in itertools.zip_longest(*logs) for event in pair if event is not None]
    failure = validate_log(Counter(), [*events, get(9_000, 21, "b"), get(9_001, 21, "a")], explain=True)
    assert isinstance(failure, ConformanceFailure)
    assert (failure.event.line, failure.node_id, failure.samples) == (9_001, "a", ({"n": 20},))
    assert len(failure.explanation.steps) == 1


@pytest.mark.parametrize("max_tracked", [0, 200])
def test_result_that_contradicts_an_overlapping_step_has_a_reason(monkeypatch, max_tracked):
    monkeypatch.setattr(monitor, "MIN_CALLS_TO_BACKTRACK", 1)
    monkeypatch.setattr(configurations, "MAX_TRACKED_ORDERS", max_tracked)
    # The read proves that the increment found 0, but it claims to have found 1.
    calls = [Call("increment", {}, {"result": 1}, 1, 4), Call("read", {}, {"result": 1}, 2, 3)]
    judge = run_monitor(MonitorAutomaton(Cell()), calls, None)
    assert "forbidden: its result contradicts the steps that overlap it" in str(judge.trace())


@pytest.mark.slow
def test_limit_is_inconclusive_and_names_the_line_and_the_open_operations(monkeypatch):
    lower_limits(monkeypatch)
    with pytest.raises(MonitorLimitError, match=r"inconclusive at line 41: .* 20 operations open") as raised:
        validate_log(Counter(), [*overlapping([("put", {"v": v}) for v in range(20)]), get(41, 50)])
    assert raised.value.exit_code == Exit.INCONCLUSIVE


@pytest.mark.slow
def test_undecided_slice_never_passes_and_hides_no_violation_in_another(monkeypatch):
    lower_limits(monkeypatch)
    log = [*overlapping([("put", {"v": v}) for v in range(20)], node="a"), get(41, 50, "a"), get(42, 51, "a")]
    with pytest.raises(MonitorLimitError, match="line 41"):
        validate_log(Counter(), [*log, get(43, 0, "b"), get(44, 0)])
    assert validate_log(Counter(), [*log, get(43, 1, "b")], explain=True).event.line == 43


@pytest.mark.slow
def test_long_log_returns_to_tracking_every_state(monkeypatch):
    monkeypatch.setattr(backtracking, "FIRST_CHECKPOINT", 25)
    monkeypatch.setattr(backtracking, "CHECKPOINT_BUDGET_PER_EVENT", 20)
    judge = RuntimeMonitor(MonitorAutomaton(Counter()), max_history=0)
    for line in range(20):
        judge.begin_call(Event(line, "add"))
    for line in range(20):
        judge.observe(Event(line, "add"), line)
    assert isinstance(judge.position, Linearization)
    for line in range(5):
        judge.observe(Event(line, "add"))
    assert judge.engine.unpack(judge.position)["n"] == 25


@pytest.mark.slow
def test_rejection_after_discarding_events_is_inconclusive(monkeypatch):
    monkeypatch.setattr(backtracking, "MAX_WINDOW", 30)
    lower_limits(monkeypatch)
    log = [*overlapping([("put", {"v": v}) for v in range(20)]), *(get(line, 19) for line in range(41, 141))]
    assert isinstance(validate_log(Counter(), log), ConformingLog)
    with pytest.raises(MonitorLimitError, match="line 141"):
        validate_log(Counter(), [*log, get(141, 50)])


class Inbox(Model):
    letters = Set(Int(0, 10**12), capacity=1, init={7})

    @action(letter=elements(letters))
    def take(self, letter):
        self.letters.discard(letter)


def test_diagnosis_does_not_enumerate_a_huge_argument_type():
    judge = RuntimeMonitor(MonitorAutomaton(Inbox()))
    judge.observe(Event(1, "take", {"letter": 10**12}))
    assert "does not allow these arguments" in str(judge.trace())
