"""Faults, timers, scenarios, processes and property templates against an independent oracle, on random models.

A `Spec` has three maps over two nodes (`x`, `y` and the timer `clock`), some actions and a process. `Oracle` interprets
it in plain Python, with its own crash, partition and tick semantics; `matches` does the same for scenarios.

Every spelling of a model is compared with the same oracle, so these are metamorphic tests too: `-p n=k` equals
`Param(k)`, an override equals the edited base class, and inlining a helper changes nothing.
"""

import itertools
import operator
import random
import runpy
from dataclasses import dataclass, replace
from typing import NamedTuple

import pytest

from quorate import check, with_faults
from quorate.search.scenario_search import ScenarioRestriction

NODES = (0, 1)
COMPARISONS = {"<": operator.lt, "!=": operator.ne, ">=": operator.ge}


class Rule(NamedTuple):
    """`require(tested[i] <comparison> bound)`, then `written[i] = (read[j] + added) % 3`."""

    tested: str
    comparison: str
    bound: int
    written: str
    read: str
    added: int

    def condition(self, i):
        return f"self.{self.tested}[{i}] {self.comparison} {self.bound}"

    def effect(self, i, j):
        return f"self.{self.written}[{i}] = (self.{self.read}[{j}] + {self.added}) % 3"

    def lines(self, i, j):
        return [f"require({self.condition(i)})", self.effect(i, j)]


@dataclass(frozen=True)
class Spec:
    """`first(i, j)` applies a rule. `second(i, j)` applies another, and then that of `first` for each node."""

    start: int
    delay: int
    durable: frozenset[str]
    first: Rule
    second: Rule
    work: Rule


def random_spec(seed):
    draw = random.Random(seed)

    def rule():
        tested, written, read = (draw.choice("xy") for _ in range(3))
        return Rule(tested, draw.choice([*COMPARISONS]), draw.choice((1, 2)), written, read, draw.choice((1, 2)))

    durable = frozenset(name for name in ("y", "clock", "work") if draw.random() < 0.4)
    return Spec(draw.randrange(3), draw.choice((1, 2)), durable, rule(), rule(), rule())


CALLS = {
    "inline": None,
    "helper": "self.apply(k, j)",
    "keyword": "self.apply(j=j, i=k)",
    "action": "self.first(k, j)",
    "action by keyword": "self.first(j=j, i=k)",
}
"""The ways in which `second` can run the rule of `first`."""

HEADER = """\
from quorate import Int, Map, Model, Node, Param, Timer, action, process, require
from quorate_invariants import at_most_once
"""


def source(spec, call="inline", name="Random", base=None):
    """Return a model's source. With `base`, return a subclass that overrides everything that the `Spec` determines."""
    nodes, declare = ("N", True) if base is None else (f"{base}.N", False)
    inner = spec.first.lines("k", "j") if CALLS[call] is None else [CALLS[call]]
    inner = ["for k in self.N:", *(f"    {line}" for line in inner)]

    def method(decorator, signature, body):
        return [*([decorator] if declare and decorator else []), f"def {signature}:", *(f"    {line}" for line in body)]

    work = ["while True:", '    j = yield "pick", self.N', f"    if {spec.work.condition('j')}:", '        yield "put"']
    lines = [
        f"start = Param({spec.start})",
        f"delay = Param({spec.delay})",
        *(["N = Node(2, symmetric=False)"] if declare else []),
        f"x = Map({nodes}, Int(0, 2), init=start)",
        f"y = Map({nodes}, Int(0, 2), init=(start + 1) % 3, durable={'y' in spec.durable})",
        f"clock = Map({nodes}, Timer(2), init=delay, durable={'clock' in spec.durable})",
        *(["once = at_most_once(x)"] if declare else []),
        *method("", "apply(self, i, j)", spec.first.lines("i", "j")),
        *method("@action(i=N, j=N)", "first(self, i, j)", spec.first.lines("i", "j")),
        # The decorator deliberately lists the arguments in a different order than the method.
        *method("@action(j=N, i=N)", "second(self, i, j)", [*spec.second.lines("i", "j"), *inner]),
        *method("@action(i=N)", "ring(self, i)", ["require(self.clock[i] == 0)", "self.clock[i] = None"]),
        *method(
            f"@process(i=N, durable={'work' in spec.durable})",
            "work(self, i)",
            [*work, f"        {spec.work.effect('i', 'i')}"],
        ),
    ]
    return f"\n\nclass {name}({base or 'Model'}):\n" + "".join(f"    {line}\n" for line in lines)


def overridden(spec, other):
    """Return the source of a model as a subclass of an unrelated one. Overriding a process keeps its `durable`."""
    durable = (other.durable - {"work"}) | (spec.durable & {"work"})
    return source(replace(other, durable=durable), name="Other") + source(spec, base="Other")


class State(NamedTuple):
    """The variables of a model with faults. Maps are tuples, and sets are frozensets of node numbers."""

    x: tuple
    y: tuple
    clock: tuple
    work: tuple
    crashed: int = 0
    down: frozenset = frozenset()
    parted: int = 0
    away: frozenset = frozenset()

    def put(self, name, i, value):
        return self._replace(**{name: tuple(value if k == i else old for k, old in enumerate(getattr(self, name)))})


class Oracle:
    """The transition system of a `Spec`, with budgets for crashes and partitions."""

    def __init__(self, spec, crashes=0, partitions=0):
        self.spec, self.crashes, self.partitions = spec, crashes, partitions
        self.initial = State(*((value,) * 2 for value in (spec.start, (spec.start + 1) % 3, spec.delay, "pick")))

    def steps(self, s):
        """Yield each step as the action, the nodes that are its arguments, and the next state."""
        spec, up = self.spec, [i for i in NODES if i not in s.down]
        for i, j in itertools.product(up, up):
            if (i in s.away) == (j in s.away):
                if first := _apply(spec.first, s, i, j):
                    yield "first", (i, j), first
                second = _apply(spec.second, s, i, j)
                for k in NODES:
                    second = second and _apply(spec.first, second, k, j)
                if second:
                    yield "second", (i, j), second
                if s.work[i] == "pick":
                    yield "pick", (i, j), s.put("work", i, "put" if _allows(spec.work, s, j) else "pick")
        for i in up:
            if s.clock[i] == 0:
                yield "ring", (i,), s.put("clock", i, None)
            if s.work[i] == "put":
                yield "put", (i,), _write(spec.work, s, i, i).put("work", i, "pick")
        running = [i for i in up if s.clock[i] is not None]
        if running and all(s.clock[i] > 0 for i in running):
            yield "tick", (), s._replace(clock=tuple(s.clock[i] - 1 if i in running else s.clock[i] for i in NODES))
        yield from self._faults(s)

    def _faults(self, s):
        for i in NODES:
            if i in s.down:
                yield "restart", (i,), s._replace(down=s.down - {i})
            elif s.crashed < self.crashes:
                after = s._replace(crashed=s.crashed + 1, down=s.down | {i})
                for name in {"x", "y", "clock", "work"} - self.spec.durable:
                    after = after.put(name, i, getattr(self.initial, name)[i])
                yield "crash", (i,), after
            if not s.away and s.parted < self.partitions:
                yield "partition", (frozenset({i}),), s._replace(parted=s.parted + 1, away=frozenset({i}))
        if s.away:
            yield "heal", (), s._replace(away=frozenset())


def matches(scenario, run):
    """Return `(is_prefix, is_complete)`: whether the run can be extended to match the scenario, and whether it matches.

    A scenario lists `...` and pairs of an action and its first arguments; a run lists pairs with all arguments.
    """
    if not run:
        return True, all(entry is ... for entry in scenario)
    if not scenario:
        return False, False
    if scenario[0] is ...:
        return True, matches(scenario[1:], run)[1] or matches(scenario, run[1:])[1]
    (action, arguments), (taken, values) = scenario[0], run[0]
    fits = action == taken and values[: len(arguments)] == arguments
    return matches(scenario[1:], run[1:]) if fits else (False, False)


def _allows(rule, s, i):
    return COMPARISONS[rule.comparison](getattr(s, rule.tested)[i], rule.bound)


def _write(rule, s, i, j):
    return s.put(rule.written, i, (getattr(s, rule.read)[j] + rule.added) % 3)


def _apply(rule, s, i, j):
    return _write(rule, s, i, j) if _allows(rule, s, i) else None


SEEDS = range(4)
SPELLINGS = [*CALLS, "parameters", "override"]


def build(folder, spec, spelling, **faults):
    """Return an instance of one spelling of a model, with faults."""
    parameters = {}
    if spelling == "parameters":
        parameters = {"start": spec.start, "delay": spec.delay}
        text = source(replace(spec, start=(spec.start + 1) % 3, delay=3 - spec.delay))
    elif spelling == "override":
        text = overridden(spec, random_spec(repr(spec.first)))
    else:
        text = source(spec, spelling)
    path = folder / "random_model.py"
    path.write_text(HEADER + text)
    return with_faults(runpy.run_path(str(path))["Random"], **faults)(**parameters)


def plain(value):
    """Convert a Quorate value to the oracle's representation."""
    if hasattr(value, "values"):
        return tuple(map(plain, value.values()))
    if value is None or isinstance(value, int | str):
        return value
    return value.index if hasattr(value, "index") else frozenset(map(plain, value))


def plain_state(state):
    return State(**{name: plain(state[name]) for name in State._fields if name in state})


def labelled_steps(model, state):
    """Return the successors of a state by action and arguments."""
    names = {action.name: action.arg_names for action in model._meta.actions}
    return {
        (step.action, tuple(plain(step.arguments[name]) for name in names[step.action])): step.state
        for step in model.successors(state)
    }


@pytest.mark.slow
@pytest.mark.parametrize("spelling", SPELLINGS)
@pytest.mark.parametrize("seed", SEEDS)
def test_faults_timers_processes_and_templates_agree_with_the_oracle(tmp_path, seed, spelling):
    spec, draw = random_spec(seed), random.Random(seed)
    model, oracle = build(tmp_path, spec, spelling, crash=2, partition=1), Oracle(spec, crashes=2, partitions=1)
    [initial], [once] = model.initial_states(), model._meta.model_properties()
    assert plain_state(initial) == oracle.initial
    seen = set()
    for _ in range(10):
        state = initial
        for _ in range(10):
            steps, expected = labelled_steps(model, state), oracle.steps(plain_state(state))
            assert {label: plain_state(after) for label, after in steps.items()} == {s[:2]: s[2] for s in expected}
            assert once(model.at(state)) == (2 not in plain_state(state).x)
            label = draw.choice([*steps])
            seen.add(label[0])
            state = steps[label]
    assert {"crash", "restart", "partition", "tick", "pick"} <= seen


@pytest.mark.slow
@pytest.mark.parametrize("spelling", ["action", "parameters", "override"])
def test_the_compiled_search_finds_the_states_of_the_oracle(tmp_path, spelling):
    spec = random_spec(1)
    oracle = Oracle(spec, crashes=1)
    reached, pending = {oracle.initial}, [oracle.initial]
    while pending:
        new = {after for _, _, after in oracle.steps(pending.pop())} - reached
        reached |= new
        pending += new
    assert check(build(tmp_path, spec, spelling, crash=1), keep_going=True, strategy="exact").states.distinct == len(
        reached
    )


@pytest.mark.slow_after_first
@pytest.mark.parametrize("spelling", SPELLINGS)
@pytest.mark.parametrize("seed", SEEDS)
def test_scenario_allows_exactly_the_matching_executions(tmp_path, seed, spelling):
    spec, draw = random_spec(seed), random.Random(seed)
    model, oracle = build(tmp_path, spec, spelling, crash=1), Oracle(spec, crashes=1)
    # Draw the scenario from a real execution, so that it can be completed. Prefer `second`, which calls another action.
    scenario, state = [], oracle.initial
    for _ in range(3):
        steps = [*oracle.steps(state)]
        action, arguments, state = draw.choice([step for step in steps if step[0] == "second"] or steps)
        scenario += [...] * (draw.random() < 0.4) + [(action, arguments[: draw.randrange(3)])]
    along = ScenarioRestriction(model, ", ".join(map(printed, scenario)))
    pending = [((), along.model.initial_states()[0])]
    for _ in range(40):
        run, state = pending.pop(draw.randrange(len(pending)))
        assert along.goals[-1](along.model.at(state)) == matches(scenario, run)[1]
        steps = labelled_steps(along.model, state)
        possible = (step[:2] for step in oracle.steps(plain_state(state)))
        assert steps.keys() == {label for label in possible if matches(scenario, (*run, label))[0]}
        pending += [((*run, label), steps[label]) for label in draw.sample([*steps], min(2, len(steps)))]
        if not pending:
            break


def printed(entry):
    """Format a scenario entry in the syntax of `--along`."""
    if entry is ...:
        return "..."
    action, arguments = entry
    names = (f"{name}=n{NODES.index(node) + 1}" for name, node in zip("ij", arguments, strict=False))
    return f"{action}({', '.join(names)})"
