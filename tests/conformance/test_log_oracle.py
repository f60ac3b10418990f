"""Log checking, compared with a brute force that enumerates the executions of a model written as plain Python.

Regression: hidden and overlapping steps could run between an action and the state that was reported with it.
"""

import json
import logging
import random
from itertools import product

import pytest
from sample_sizes import scaled_range

from quorate import Adapter, Int, Model, NotAsTheModel, NothingCheckedError, Var, action, check_log, judged, require
from quorate.data.errors import Exit, LoadError
from quorate.extensions.conformance import automaton, backtracking, configurations, limits, monitor
from quorate.extensions.logs import trace_validation

pytestmark = pytest.mark.never_sampled

SIZE = 3
Value = Int(0, SIZE - 1)


class Cells(Model):
    x = Var(Value, init=0)
    y = Var(Value, init=0)

    @action(v=Value)
    def write(self, v):
        self.x = v

    @action(v=Value)
    def read(self, v):
        require(self.x == v)

    @action(v=Value)
    def add(self, v):
        self.y = (self.y + self.x + v) % SIZE

    @action(v=Value)
    def swap(self, v):
        require(self.y == v)
        self.y = self.x
        self.x = v

    @action
    def expire(self):
        require(self.x == 2)
        self.x = 0

    @action
    def drift(self):
        require(self.y < self.x)
        self.y += 1


def successor(name, v, x, y):
    """Return the state after a step, or None if the step is disabled."""
    return {
        "write": (v, y),
        "read": (x, y) if x == v else None,
        "add": (x, (y + x + v) % SIZE),
        "swap": (v, x) if y == v else None,
        "expire": (0, y) if x == 2 else None,
        "drift": (x, y + 1) if y < x else None,
    }[name]


def shows(line, state):
    return all(state["xy".index(name)] == value for name, value in line.get("state", {}).items())


def results(line, state):
    """Return the states after the steps that agree with everything that a line reports."""
    if "action" not in line:
        return [state] if shows(line, state) else []
    values = line.get("arguments", {}).values() or range(SIZE)
    reached = (successor(line["action"], v, *state) for v in values)
    return [after for after in reached if after is not None and shows(line, after)]


def is_behavior(lines, hidden):
    """Return True if some execution takes each ended call once between its lines, and no canceled call."""
    calls = {line["begins"]: dict(line) for line in lines if "begins" in line}
    for line in lines:
        if "ends" in line:
            calls[line["ends"]].update(line)
        if "cancels" in line:
            del calls[line["cancels"]]
    # A node is (index of the next line, state, the calls that have begun but not taken effect).
    stack = [(0, (0, 0), frozenset())]
    seen = set()
    while stack:
        node = stack.pop()
        index, state, waiting = node
        if index == len(lines):
            return True
        if node in seen:
            continue
        seen.add(node)
        stack += [(index, after, waiting) for name in hidden for after in results({"action": name}, state)]
        stack += [(index, after, waiting - {call}) for call in waiting for after in results(calls[call], state)]
        line = lines[index]
        if "begins" in line:
            stack.append((index + 1, state, waiting | ({line["begins"]} & calls.keys())))
        elif "ends" in line or "cancels" in line:
            stack += [] if line.get("ends") in waiting else [(index + 1, state, waiting)]
        else:
            stack += [(index + 1, after, waiting) for after in results(line, state)]
    return False


def first_rejected_line(lines, hidden):
    return next((count for count in range(1, len(lines) + 1) if not is_behavior(lines[:count], hidden)), None)


def random_log(rng, hidden, *, has_calls=True):
    """Return the lines of a random execution in time order. Some of them are wrong."""
    state = (0, 0)
    lines = []
    for time in range(rng.randint(2, 7)):
        name = rng.choice(["write", "read", "add", "swap"])
        v = {"read": state[0], "swap": state[1]}.get(name, rng.randrange(SIZE))
        state = after = successor(name, v, *state)
        for step in hidden:
            state = (rng.random() < 0.6 and successor(step, 0, *state)) or state
        # The mistakes include a state that the program reaches only later.
        shown = rng.choice([after, after, after, state, (rng.randrange(SIZE), rng.randrange(SIZE))])
        report = {"state": {key: value for key, value in zip("xy", shown, strict=True) if rng.random() < 0.5}}
        arguments = {"arguments": {"v": v}} if rng.random() < 0.8 else {}
        if not has_calls or rng.random() < 0.3:
            lines.append({"time": time, **report, **({"action": name, **arguments} if rng.random() < 0.9 else {})})
            continue
        early = arguments if rng.random() < 0.6 else {}
        lines.append({"time": time - rng.uniform(0, 3), "begins": time, "action": name, **early})
        for end in rng.choices([[{"ends": time, **arguments, **report}], [{"cancels": time}], []], [7, 2, 1])[0]:
            lines.append({"time": time + rng.uniform(0, 3), **end})
    return sorted(lines, key=lambda line: line["time"])


def has_step(lines):
    return any("ends" in line or ("begins" not in line and ("action" in line or line.get("state"))) for line in lines)


def no_compiler(_):
    raise LoadError("the test uses the Python engine")


@pytest.fixture
def scenario(monkeypatch):
    """A function from a seed to a generator and an adapter. It also draws the engine and the monitor's thresholds."""
    engine = automaton.CompiledEngine(Cells())

    def draw(seed):
        rng = random.Random(seed)
        monkeypatch.setattr(automaton, "CompiledEngine", rng.choice([lambda _: engine, no_compiler]))
        monkeypatch.setattr(automaton.MonitorAutomaton, "_read_only_actions", frozenset({"read"}))
        monkeypatch.setattr(monitor, "MIN_CALLS_TO_BACKTRACK", rng.choice([1, 2]))
        monkeypatch.setattr(configurations, "MAX_TRACKED_ORDERS", rng.choice([0, 3, 200, 200]))
        monkeypatch.setattr(limits, "MAX_POSSIBLE_STATES", rng.choice([1, 4, 10_000, 10_000]))
        monkeypatch.setattr(backtracking, "FIRST_CHECKPOINT", rng.choice([1, 2, 500]))
        monkeypatch.setattr(backtracking, "BUDGET_PER_EVENT", rng.choice([0, 20]))
        for budget in ("LOCAL_BUDGET", "DETOUR_BUDGET", "FULL_BUDGET"):
            monkeypatch.setattr(backtracking, budget, rng.choice([0, 1_000]))

        class Log(Adapter):
            model = Cells
            hidden = rng.choice([(), ("expire",), ("expire", "drift")])
            logger = "cells"

        return rng, Log

    return draw


@pytest.fixture
def check(tmp_path):
    def check_files(adapter, *files, **options):
        paths = [tmp_path / f"{number}.log" for number in range(len(files))]
        for path, lines in zip(paths, files, strict=True):
            path.write_text("".join(json.dumps(line) + "\n" for line in lines))
        return check_log(adapter, *paths, **options)

    return check_files


def seeds(quick, slow):
    full = pytest.param(scaled_range(slow, 20 * slow), marks=pytest.mark.full, id="full")
    cases = [
        pytest.param(range(quick), id="quick"),
        pytest.param(range(quick, slow), marks=pytest.mark.slow, id="slow"),
    ]
    return pytest.mark.parametrize("seeds", [*cases, full])


@pytest.mark.never_demoted
@seeds(40, 400)
def test_one_file(scenario, check, seeds):
    verdicts = set()
    for seed in seeds:
        rng, adapter = scenario(seed)
        lines = random_log(rng, adapter.hidden)
        expected = first_rejected_line(lines, adapter.hidden)
        if expected is None and not has_step(lines):
            with pytest.raises(NothingCheckedError):
                check(adapter, lines)
            continue
        result = check(adapter, lines)
        assert (result.exit_code, result.line) == (Exit.SAFETY if expected else Exit.HOLDS, expected), seed
        verdicts.add(bool(result))
    assert verdicts == {True, False}


@seeds(20, 200)
def test_state_at_an_end_that_is_too_late_for_a_replay(scenario, check, seeds, monkeypatch):
    """The verdict may then be inconclusive, but never wrong."""
    monkeypatch.setattr(trace_validation, "MAX_REPLAYED_EVENTS", 1)
    codes = set()
    for seed in seeds:
        rng, adapter = scenario(seed)
        lines = random_log(rng, adapter.hidden)
        if has_step(lines):
            code = check(adapter, lines).exit_code
            assert code in (Exit.HOLDS if is_behavior(lines, adapter.hidden) else Exit.SAFETY, Exit.INCONCLUSIVE), seed
            codes.add(code)
    assert len(codes) == 3


@seeds(20, 200)
def test_judged_block(scenario, seeds):
    verdicts = set()
    for seed in seeds:
        rng, adapter = scenario(seed)
        lines = random_log(rng, adapter.hidden)
        if not has_step(lines):
            continue
        conforms = True
        try:
            with judged(adapter):
                for line in lines:
                    logging.getLogger("cells").info(line)
        except NotAsTheModel:
            conforms = False
        assert conforms == is_behavior(lines, adapter.hidden), seed
        verdicts.add(conforms)
    assert verdicts == {True, False}


@seeds(20, 200)
def test_delayed_lines(scenario, check, seeds):
    verdicts = set()
    for seed in seeds:
        rng, adapter = scenario(seed)
        steps = [line for line in random_log(rng, adapter.hidden, has_calls=False) if "action" in line]
        lines = [{**line, "thread": rng.choice("abc"), "time": None} for line in steps]
        if not lines:
            continue
        # Each step is a call that begins after the previous line of its thread.
        calls = [{"ends": index} for index in range(len(lines))]
        previous = {}
        for index, line in enumerate(lines):
            start = calls.index({"ends": previous[line["thread"]]}) + 1 if line["thread"] in previous else 0
            calls.insert(start, {**line, "begins": index})
            previous[line["thread"]] = index
        result = check(adapter, lines)
        assert result.exit_code == (Exit.HOLDS if is_behavior(calls, adapter.hidden) else Exit.SAFETY), seed
        verdicts.add(bool(result))
    assert verdicts == {True, False}


def interleavings(first, second, skew):
    """Yield the merges of two files in which no line precedes one that is more than `skew` earlier."""
    if not first or not second:
        yield [*first, *second]
        return
    for own, other in ((first, second), (second, first)):
        if own[0]["time"] <= other[0]["time"] + skew:
            yield from ([own[0], *rest] for rest in interleavings(own[1:], other, skew))


@seeds(20, 200)
def test_merged_files(scenario, check, seeds):
    verdicts = set()
    for seed in seeds:
        rng, adapter = scenario(seed)
        lines = random_log(rng, adapter.hidden)
        if not has_step(lines):
            continue
        files = [[], []]
        file_of = {}
        for line in lines:
            call = line.get("begins", line.get("ends", line.get("cancels", line["time"])))
            files[file_of.setdefault(call, rng.randrange(2))].append(line)
        skew = rng.choice([0, 1.5])
        expected = any(is_behavior(order, adapter.hidden) for order in interleavings(*files, skew))
        assert check(adapter, *files, clock_skew=skew).exit_code == (Exit.HOLDS if expected else Exit.SAFETY), seed
        verdicts.add(expected)
    assert verdicts == {True, False}


def test_oracle_describes_the_model():
    model = Cells()
    for x, y in product(range(SIZE), repeat=2):
        steps = model.successors(model._interpreter.state_from_data({"x": x, "y": y}))
        for name in (step.name for step in model._meta.actions):
            reached = {(step.state["x"], step.state["y"]) for step in steps if step.action == name}
            assert reached == set(results({"action": name}, (x, y)))
