"""Trace validation of production logs, with overlapping steps, unbounded ids and missing lines."""

import json
import random
from datetime import datetime
from itertools import permutations

import pytest

from quorate import Adapter, Bool, Int, Map, Model, Node, Var, action, require
from quorate.data.errors import ParameterError, UsageError
from quorate.extensions.conformance.log_id_mapping import LogIdMapper
from quorate.extensions.logs.delayed_lines import insert_begin_events
from quorate.extensions.logs.reader import LogReader
from quorate.extensions.logs.step_statistics import LoggedActionStats, LogStatsCollector
from quorate.extensions.logs.timestamps import LogClock
from quorate.extensions.logs.trace_validation import ConformingLog, validate_log
from quorate.extensions.logs.unknown_start import reachable_states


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
    """Validate a log and return the result and the reader. Each line is a step dict or a raw string."""
    texts = [line if isinstance(line, str) else json.dumps({"step": line}) + "\n" for line in lines]
    reader = LogReader(adapter(), texts, "run.log", LogIdMapper(model, per))
    return validate_log(model, insert_begin_events(reader), start=start), reader


def is_run(steps):
    """Return True if the steps are a valid sequential execution of `Drawer`."""
    open_at = None
    for name, till in steps:
        if open_at != (None if name == "open" else till):
            return False
        open_at = till if name == "open" else None
    return True


def some_order(windows):
    """Return True if some valid order takes each step within its time window, by brute force."""
    return any(
        is_run([step for _, _, step in order])
        for order in permutations(windows)
        if not any(late[1] < early[0] for n, early in enumerate(order) for late in order[n + 1 :])
    )


def some_steps(chosen, most):
    """Return a random valid execution, shuffled 30% of the time."""
    steps, till = [], None
    for _ in range(chosen.randint(2, most)):
        till, name = (chosen.choice("123"), "open") if till is None else (till, "close")
        steps.append((name, f"t{till}"))
        till = None if name == "close" else till
    if chosen.random() < 0.3:
        chosen.shuffle(steps)
    return steps


@pytest.mark.slow
def test_overlapping_steps_agree_with_brute_force():
    """Regression: correct programs that log outside their lock were rejected."""
    outcomes = set()
    for seed in range(80):
        rng = random.Random(seed)
        steps = some_steps(rng, 5)
        marks = sorted((n + rng.uniform(0, 1.6) * side, n, side) for n in range(len(steps)) for side in (-1, 1))
        payloads = [{"action": steps[n][0], "arguments": {"till": steps[n][1]}} for _, n, _ in marks]
        lines = [
            {"begins": n, **data} if side < 0 else {"ends": n}
            for data, (_, n, side) in zip(payloads, marks, strict=True)
        ]
        positions = {(n, side): at for at, (_, n, side) in enumerate(marks)}
        allowed = some_order([(positions[n, -1], positions[n, 1], step) for n, step in enumerate(steps)])
        assert isinstance(answer(Drawer(), lines)[0], ConformingLog) == allowed, seed
        outcomes.add(allowed)
    assert outcomes == {True, False}


def test_delayed_log_lines_agree_with_brute_force():
    outcomes = set()
    for seed in range(80):
        rng = random.Random(seed)
        steps = some_steps(rng, 6)
        late = sorted((n + rng.uniform(0, 2), n) for n in range(len(steps)))
        # Each thread's own lines stay in order.
        order = [n for _, n in late]
        for till in {till for _, till in steps}:
            positions = [at for at, n in enumerate(order) if steps[n][1] == till]
            for at, n in zip(positions, sorted(order[at] for at in positions), strict=True):
                order[at] = n
        lines = [{"action": steps[n][0], "arguments": {"till": steps[n][1]}, "thread": steps[n][1]} for n in order]
        last, windows = {}, []
        for at, n in enumerate(order):
            windows.append((last.get(steps[n][1], -1) + 0.5, at, steps[n]))
            last[steps[n][1]] = at
        allowed = some_order(windows)
        assert isinstance(answer(Drawer(), lines)[0], ConformingLog) == allowed, seed
        assert allowed or not is_run(steps)
        outcomes.add(allowed)
    assert outcomes == {True, False}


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


def test_per_node_validation_checks_each_id_separately():
    """The log has more order ids than the model has nodes."""
    outcomes = set()
    for seed in range(40):
        rng = random.Random(seed)
        stages, is_open, lines, first_error = {}, True, [], None
        for _ in range(60):
            if rng.random() < 0.1:
                lines.append({"action": "close" if is_open else "open"})
                is_open = not is_open
                continue
            order = f"{rng.randrange(20):x}f3a"
            to = stages.get(order, 0) + 1
            if to > 3 or not is_open:
                continue
            if rng.random() < 0.02:
                to = to % 3 + 1
            if to != stages.get(order, 0) + 1 and first_error is None:
                first_error = len(lines) + 1, order
            stages[order] = to
            lines.append({"action": "move", "arguments": {"o": order, "to": to}})
        result, _ = answer(Orders(), lines, per="order")
        assert first_error == (None if isinstance(result, ConformingLog) else (result.event.line, result.node_id)), seed
        assert not isinstance(result, ConformingLog) or result.node_count == len(stages)
        outcomes.add(first_error is None)
    assert outcomes == {True, False}


def test_unknown_ids_map_to_next_free_node():
    opens, closes = ([{"action": name, "arguments": {"till": till}} for till in "abc"] for name in ("open", "close"))
    lines = [line for pair in zip(opens, closes, strict=True) for line in pair]
    result, reader = answer(Drawer(), lines)
    assert isinstance(result, ConformingLog)
    assert reader.mapper.ids_by_node == {"t1": "a", "t2": "b", "t3": "c"}
    result, _ = answer(Drawer(), [opens[0], closes[1]])
    assert result.event.line == 2
    with pytest.raises(UsageError, match="line 7"):
        answer(Drawer(), [*lines, {"action": "open", "arguments": {"till": "d"}}])
    with pytest.raises(ParameterError):
        answer(Drawer(), lines, per="Tilt")


def test_log_may_start_in_any_reachable_state():
    steps = [{"action": name, "arguments": {"till": till}} for till in ("t1", "t3", "t2") for name in ("open", "close")]
    states = reachable_states(Drawer(), lambda: False)
    assert len(states) == 4
    for first in range(len(steps)):
        assert isinstance(answer(Drawer(), steps[first:], start=states)[0], ConformingLog)
        assert isinstance(answer(Drawer(), steps[first:])[0], ConformingLog) == (first % 2 == 0)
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
def test_non_json_lines_are_skipped_or_rejected(lines, skipped):
    if skipped is None:
        with pytest.raises(UsageError):
            answer(Drawer(), lines)
    else:
        result, reader = answer(Drawer(), lines)
        assert isinstance(result, ConformingLog)
        assert [line.number for line in reader.skipped.shown] == skipped
        assert result.event_count + reader.skipped.count == reader.line_count


class Words(Adapter):
    model = Drawer

    def observe(self, line):
        name, till = line.split()
        return {"action": name, "arguments": {"till": till}}


def test_text_adapter_error_is_reported_not_skipped():
    for lines, number in (["open t1\n", "close\n"], 2), (["open\n", "close t1\n"], 1):
        with pytest.raises(UsageError, match=f"line {number}") as caught:
            answer(Drawer(), lines, adapter=Words)
        assert "test_logs.py:" in str(caught.value)


def span(number, step, begin, end):
    """Return a span in OTLP/JSON format."""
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
def test_otlp_spans_agree_with_brute_force(indent):
    """Spans are exported in batches as they end, so they arrive out of order."""
    outcomes = set()
    for seed in range(40):
        rng = random.Random(seed)
        steps = some_steps(rng, 5)
        times = [(n - rng.uniform(0, 1.6), n + rng.uniform(0, 1.6)) for n in range(1, len(steps) + 1)]
        all_spans = [span(n, step, *time) for n, (step, time) in enumerate(zip(steps, times, strict=True))]
        rng.shuffle(all_spans)
        services = [
            {
                "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": name}}]},
                "scopeSpans": [{"spans": spans}],
            }
            for name, spans in (("shop", all_spans[:2]), ("shop", all_spans[2:]), ("stock", all_spans[:1]))
        ]
        exports = [{"resourceSpans": services[:1]}, {"resourceSpans": services[1:]}]
        text = json.dumps(exports, indent=2) if indent else "\n".join(map(json.dumps, exports))
        allowed = some_order([(*time, step) for time, step in zip(times, steps, strict=True)])
        assert (
            isinstance(answer(Drawer(), text.splitlines(keepends=True), adapter=Spans)[0], ConformingLog) == allowed
        ), seed
        outcomes.add(allowed)
    assert outcomes == {True, False}


@pytest.mark.parametrize(
    ("said", "seconds"),
    [
        ({"time": "1970-01-01T00:00:02.500000001Z"}, 2.5),
        ({"ts": 3.25}, 3.25),
        ("1970-01-01T01:00:04.5+01:00 INFO", 4.5),
        ({"@timestamp": "soon"}, None),
        ("nothing", None),
    ],
)
def test_timestamp_parsing(said, seconds):
    assert LogClock().find_time(said) == seconds


def test_timestamp_without_time_zone_is_local_time():
    local = datetime(2024, 1, 15, 1, 0, 4, 500_000).timestamp()
    assert LogClock().find_time("2024-01-15 01:00:04,5 INFO [main] 12 drawers+01:00") == local


def test_steps_are_counted_and_timed():
    times = LogStatsCollector()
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
    validate_log(Drawer(), LogReader(Timed(), texts, "run.log"), on_event=lambda event, _: times.record(event))
    assert times.by_action == {"open": LoggedActionStats(1, 0.5), "close": LoggedActionStats(1, None)}
