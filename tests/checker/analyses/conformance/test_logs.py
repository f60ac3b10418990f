"""Logs as production writes them: steps overlap, ids have no end, lines are missing."""

import json
import random
from itertools import permutations

import pytest

from quorate import Adapter, Bool, Int, Map, Model, Node, Var, action, require
from quorate.analyses.conformance.logs.delayed_lines import with_beginnings
from quorate.analyses.conformance.logs.id_mapping import NodeNames
from quorate.analyses.conformance.logs.reader import LogReader
from quorate.analyses.conformance.logs.step_statistics import StepTimes, Timekeeper, time_of
from quorate.analyses.conformance.logs.trace_validation import Conforms, follow
from quorate.analyses.conformance.logs.unknown_start import reachable_states
from quorate.data.errors import ParameterError, UsageError


class Drawer(Model):
    """Tills share a drawer, which one of them opens at a time."""

    Till = Node(3)
    open_at = Var(Till | None, init=None)

    @action(till=Till)
    def open(self, till):
        require(self.open_at is None)
        self.open_at = till

    @action(till=Till)
    def close(self, till):
        require(self.open_at == till)
        self.open_at = None


class Log(Adapter):
    model = Drawer

    def observe(self, line):
        return line["step"]


def answer(model, lines, start=(), per=None, adapter=Log):
    """What is found of a log. Each line is what its step says, or a text as it stands."""
    texts = [line if isinstance(line, str) else json.dumps({"step": line}) + "\n" for line in lines]
    reader = LogReader(adapter(), texts, "run.log", NodeNames(model, per))
    return follow(model, with_beginnings(reader), start=start), reader


def is_run(steps):
    """Whether tills can do this, one after the other."""
    open_at = None
    for name, till in steps:
        if open_at != (None if name == "open" else till):
            return False
        open_at = till if name == "open" else None
    return True


def some_order(windows):
    """Whether steps can be taken in some order, each between its beginning and its end: all orders are tried."""
    return any(
        is_run([step for _, _, step in order])
        for order in permutations(windows)
        if not any(late[1] < early[0] for n, early in enumerate(order) for late in order[n + 1 :])
    )


def some_steps(chosen, most):
    """Steps that nearly make sense."""
    steps, till = [], None
    for _ in range(chosen.randint(2, most)):
        till, name = (chosen.choice("123"), "open") if till is None else (till, "close")
        steps.append((name, f"t{till}"))
        till = None if name == "close" else till
    if chosen.random() < 0.3:
        chosen.shuffle(steps)
    return steps


@pytest.mark.slow
def test_a_step_is_taken_between_its_beginning_and_its_end():
    """Tills that log outside their lock were blamed."""
    found = set()
    for seed in range(80):
        chosen = random.Random(seed)
        steps = some_steps(chosen, 5)
        marks = sorted((n + chosen.uniform(0, 1.6) * side, n, side) for n in range(len(steps)) for side in (-1, 1))
        said = [{"action": steps[n][0], "arguments": {"till": steps[n][1]}} for _, n, _ in marks]
        lines = [
            {"begins": n, **one} if side < 0 else {"ends": n} for one, (_, n, side) in zip(said, marks, strict=True)
        ]
        places = {(n, side): at for at, (_, n, side) in enumerate(marks)}
        allowed = some_order([(places[n, -1], places[n, 1], step) for n, step in enumerate(steps)])
        assert isinstance(answer(Drawer(), lines)[0], Conforms) == allowed, seed
        found.add(allowed)
    assert found == {True, False}


def test_a_thread_may_write_its_line_late():
    found = set()
    for seed in range(80):
        chosen = random.Random(seed)
        steps = some_steps(chosen, 6)
        late = sorted((n + chosen.uniform(0, 2), n) for n in range(len(steps)))
        # a thread writes in order
        order = [n for _, n in late]
        for till in {till for _, till in steps}:
            own = [at for at, n in enumerate(order) if steps[n][1] == till]
            for at, n in zip(own, sorted(order[at] for at in own), strict=True):
                order[at] = n
        lines = [{"action": steps[n][0], "arguments": {"till": steps[n][1]}, "thread": steps[n][1]} for n in order]
        last, windows = {}, []
        for at, n in enumerate(order):
            windows.append((last.get(steps[n][1], -1) + 0.5, at, steps[n]))
            last[steps[n][1]] = at
        allowed = some_order(windows)
        assert isinstance(answer(Drawer(), lines)[0], Conforms) == allowed, seed
        assert allowed or not is_run(steps)
        found.add(allowed)
    assert found == {True, False}


class Orders(Model):
    """Orders go through their stages while the shop is open."""

    Order = Node(2)
    stage = Map(Order, Int(0, 3), init=0)
    is_open = Bool(init=True)

    @action(o=Order, to=Int(1, 3))
    def move(self, o, to):
        require(self.is_open and to == self.stage[o] + 1)
        self.stage[o] = to

    @action()
    def close(self):
        require(self.is_open)
        self.is_open = False

    @action()
    def open(self):
        require(not self.is_open)
        self.is_open = True


def test_each_order_is_judged_by_itself():
    """A model has two orders, and the log a hundred."""
    ends = set()
    for seed in range(40):
        chosen = random.Random(seed)
        stages, is_open, lines, wrong = {}, True, [], None
        for _ in range(60):
            if chosen.random() < 0.1:
                lines.append({"action": "close" if is_open else "open"})
                is_open = not is_open
                continue
            order = f"{chosen.randrange(20):x}f3a"
            to = stages.get(order, 0) + 1
            if to > 3 or not is_open:
                continue
            if chosen.random() < 0.02:
                to = to % 3 + 1
            if to != stages.get(order, 0) + 1 and wrong is None:
                wrong = len(lines) + 1, order
            stages[order] = to
            lines.append({"action": "move", "arguments": {"o": order, "to": to}})
        found, _ = answer(Orders(), lines, per="order")
        assert wrong == (None if isinstance(found, Conforms) else (found.event.line, found.own)), seed
        assert not isinstance(found, Conforms) or found.nodes == len(stages)
        ends.add(wrong is None)
    assert ends == {True, False}


def test_ids_stand_for_the_next_free_node():
    opens, closes = ([{"action": name, "arguments": {"till": till}} for till in "abc"] for name in ("open", "close"))
    lines = [line for pair in zip(opens, closes, strict=True) for line in pair]
    found, reader = answer(Drawer(), lines)
    assert isinstance(found, Conforms)
    assert reader.names.strangers == {"t1": "a", "t2": "b", "t3": "c"}
    found, _ = answer(Drawer(), [opens[0], closes[1]])
    assert found.event.line == 2
    with pytest.raises(UsageError, match="line 7"):
        answer(Drawer(), [*lines, {"action": "open", "arguments": {"till": "d"}}])
    with pytest.raises(ParameterError):
        answer(Drawer(), lines, per="Tilt")


def test_a_log_may_begin_anywhere():
    steps = [{"action": name, "arguments": {"till": till}} for till in ("t1", "t3", "t2") for name in ("open", "close")]
    states = reachable_states(Drawer(), lambda: False)
    assert len(states) == 4
    for first in range(len(steps)):
        assert isinstance(answer(Drawer(), steps[first:], start=states)[0], Conforms)
        assert isinstance(answer(Drawer(), steps[first:])[0], Conforms) == (first % 2 == 0)
    assert answer(Drawer(), [steps[1], steps[3]], start=states)[0].event.line == 2


OPEN = {"action": "open", "arguments": {"till": "t1"}}
CLOSE = {"action": "close", "arguments": {"till": "t1"}}


@pytest.mark.parametrize(
    ("lines", "skipped"),
    [
        ([OPEN, "panic: index out of range\n", "goroutine 1 [running]:\n", CLOSE], [2, 3]),
        (["1.0, 'end': of a line from the last file\n", OPEN], [1]),
        ([OPEN, CLOSE, '{"step": {"acti'], [3]),
        ([OPEN, '{"step": {"acti\n', CLOSE], None),
        (["open t1\n", "close t1\n"], None),
    ],
)
def test_what_is_no_object_among_objects_is_counted(lines, skipped):
    if skipped is None:
        with pytest.raises(UsageError):
            answer(Drawer(), lines)
    else:
        found, reader = answer(Drawer(), lines)
        assert isinstance(found, Conforms)
        assert [line.number for line in reader.skipped] == skipped
        assert found.events + reader.skips == reader.lines


class Words(Adapter):
    model = Drawer

    def observe(self, line):
        name, till = line.split()
        return {"action": name, "arguments": {"till": till}}


def test_a_line_that_breaks_an_adapter_of_text_is_no_line_to_skip():
    for lines, number in (["open t1\n", "close\n"], 2), (["open\n", "close t1\n"], 1):
        with pytest.raises(UsageError, match=f"line {number}") as caught:
            answer(Drawer(), lines, adapter=Words)
        assert "test_logs.py:" in str(caught.value)


def span(number, step, begin, end):
    """A span as OTLP/JSON has it."""
    name, till = step
    return {
        "name": name,
        "spanId": f"{number:016x}",
        "startTimeUnixNano": str(int(begin * 1e9)),
        "endTimeUnixNano": str(int(end * 1e9)),
        "attributes": [{"key": "till.number", "value": {"intValue": till[1:]}}],
    }


class Spans(Adapter):
    model = Drawer

    def observe(self, line):
        if line["service"] != "shop":
            return None
        return {"action": line["name"], "arguments": {"till": line["attributes"]["till.number"]}}


@pytest.mark.slow
@pytest.mark.parametrize("indent", [None, 2])
def test_spans_are_steps_with_a_beginning_and_an_end(indent):
    """They are exported as they end, some at a time."""
    found = set()
    for seed in range(40):
        chosen = random.Random(seed)
        steps = some_steps(chosen, 5)
        times = [(n - chosen.uniform(0, 1.6), n + chosen.uniform(0, 1.6)) for n in range(1, len(steps) + 1)]
        made = [span(n, step, *time) for n, (step, time) in enumerate(zip(steps, times, strict=True))]
        chosen.shuffle(made)
        services = [
            {
                "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": name}}]},
                "scopeSpans": [{"spans": spans}],
            }
            for name, spans in (("shop", made[:2]), ("shop", made[2:]), ("stock", made[:1]))
        ]
        exports = [{"resourceSpans": services[:1]}, {"resourceSpans": services[1:]}]
        text = json.dumps(exports, indent=2) if indent else "\n".join(map(json.dumps, exports))
        allowed = some_order([(*time, step) for time, step in zip(times, steps, strict=True)])
        assert isinstance(answer(Drawer(), text.splitlines(keepends=True), adapter=Spans)[0], Conforms) == allowed, seed
        found.add(allowed)
    assert found == {True, False}


@pytest.mark.parametrize(
    ("said", "seconds"),
    [
        ({"time": "1970-01-01T00:00:02.500000001Z"}, 2.5),
        ({"ts": 3.25}, 3.25),
        ("1970-01-01 01:00:04,5 INFO [main] 12 drawers+01:00", None),
        ("1970-01-01T01:00:04.5+01:00 INFO", 4.5),
        ({"@timestamp": "soon"}, None),
        ("nothing", None),
    ],
)
def test_the_time_of_a_line(said, seconds):
    if seconds is not None or "soon" in str(said) or said == "nothing":
        assert time_of(said) == seconds
    else:
        # without a zone it is that of the machine
        assert time_of(said) % 60 == 4.5


def test_steps_are_counted_and_timed():
    times = Timekeeper()
    lines = [
        {"begins": 1, "action": "open", "arguments": {"till": "t1"}, "at": 1.0},
        {"ends": 1, "at": 1.5},
        {"action": "close", "arguments": {"till": "t1"}, "at": 2.0},
    ]

    class Timed(Adapter):
        model = Drawer

        def observe(self, line):
            return {name: value for name, value in line["step"].items() if name != "at"}

    texts = [json.dumps({"step": line, "time": line["at"]}) + "\n" for line in lines]
    follow(Drawer(), LogReader(Timed(), texts, "run.log"), on_event=lambda event, _: times.hear(event))
    assert times.steps == {"open": StepTimes(1, 0.5), "close": StepTimes(1, None)}
