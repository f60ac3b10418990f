"""Models that differ from the declared one in their networks, and the replay of their runs in the declared one."""

from collections.abc import Iterable, Mapping
from contextlib import closing, suppress
from dataclasses import replace
from itertools import groupby
from typing import Any, NamedTuple

from quorate.compiler.build import ModelBuild
from quorate.data.errors import UsageError
from quorate.data.reasons.size_advice import PruneWhenFull, SizeAdvice
from quorate.data.results import PropertyResult
from quorate.data.trace import StepData, Trace
from quorate.execution.conditions import ConditionError, violated_constraint
from quorate.execution.divergence.versioned_step import VersionedStep
from quorate.execution.explanation.explain_violation import with_notes
from quorate.execution.lasso_evaluation import LassoVerdict, find_starved_action
from quorate.language.model import Model, derive_model
from quorate.language.networks import Network, PruningNetworkType
from quorate.language.properties.base import Property
from quorate.language.state import State, value_to_data
from quorate.language.types import NetworkType, loss_actions
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.exploration import Exploration, SearchRun
from quorate.search.limits import run_until_stopped
from quorate.search.liveness.run_replay import RunReplay
from quorate.search.options import SearchOptions
from quorate.search.verdicts import CheckResultBuilder

MAX_STARTS = 200
"""The initial states from which a run is tried."""
MAX_NEARBY_STATES = 100_000


def consuming_networks(model: Model) -> dict[str, NetworkType]:
    """Return the bags and FIFO networks of a model."""
    variables = model._meta.variables.items()
    return {name: kind for name, kind in variables if isinstance(kind, NetworkType) and kind.form != "set"}


def may_be_default(model: Model, name: str) -> bool:
    """Return True if some parameter values make a network the default one, which rejects `late=` and pruning."""
    declared = model._declared[name]
    return isinstance(declared, Network) and declared._may_be_set


def _overflowing_networks(model: Model) -> list[str]:
    return [name for name, kind in consuming_networks(model).items() if not isinstance(kind, PruningNetworkType)]


def needs_complete_search(run: SearchRun[Any]) -> bool:
    """Return True if a check has to decide deadlock, liveness or an overflow, which no related model shows."""
    has_other_subjects = run.options.deadlock or any(prop.is_temporal for prop in run.selected)
    return has_other_subjects or bool(_overflowing_networks(run.model))


def overflow_advice(model: Model, advice: SizeAdvice) -> SizeAdvice:
    """Add the option that accepts the capacities as bounds, for a model whose invariants are known to hold."""
    networks = _overflowing_networks(model)
    if not networks or any(may_be_default(model, name) for name in networks):
        return advice
    return replace(advice, obstacle=None, edits=(PruneWhenFull(tuple(networks)),))


def with_members(build: ModelBuild, members: Mapping[str, object]) -> ModelBuild:
    derived = derive_model(type(build.model), members)
    return ModelBuild(derived(**build.model._meta.parameters_in_use), build.cache_dir)


def without_bounds(build: ModelBuild, names: Iterable[str], *, as_default: bool) -> ModelBuild:
    """Return the build of a model in which some networks prune no step, and with `as_default` are default networks."""
    networks = {name: net for name in names if isinstance(net := build.model._declared[name], Network)}
    return with_members(build, {name: net._without_bounds(as_default=as_default) for name, net in networks.items()})


class ReplayedRun(NamedTuple):
    """The declared model takes the first `steps` of a trace, and is then in the `last` state."""

    steps: int
    last: State | None
    results: list[PropertyResult]
    """The safety verdicts of the declared model, from a search around that run."""


def replay_as_declared(exact: Exploration, trace: Trace) -> ReplayedRun:
    """Take the steps of a related model's trace in the model of `exact`. No result relies on that other model."""
    runs = (_follow(exact.model, start, trace) for start in _likely_starts(exact, trace))
    steps, states = max(runs, key=lambda run: run[0], default=(0, []))
    if not states:
        return ReplayedRun(0, None, [])
    path = list(map(exact.kernel.codec.encode, states))
    # A violating step starts in the state before the last.
    sources = path[:-1] or path
    limits = replace(exact.options.limits, max_states=MAX_NEARBY_STATES, max_depth=2)
    options = SearchOptions(limits, exact.options.interrupted, exact.options.deadlock, threads=1)
    with closing(_SearchAroundRun(exact, sources, options)) as search:
        stopped = run_until_stopped(search.run)
        search.initial = exact.initial.states
        builder = CheckResultBuilder(exact.model, exact.kernel, search, exact.compiled, stopped, {}, exact.cache_dir)
        declared, implicit = builder.replay_safety(deadlock=options.deadlock)
    return ReplayedRun(steps, states[-1], [*declared, *implicit])


def replay_lasso_as_declared(exact: Exploration, prop: Property, trace: Trace) -> Trace | None:
    """Return the counterexample to a temporal property that the steps of a related model's lasso give in the model of
    `exact`. Return None unless that model can take them, and the loop closes, is fair and violates the property."""
    for start in _likely_starts(exact, trace):
        taken, states = _follow(exact.model, start, trace)
        # An inserted loss would shift the loop.
        if taken + 1 == len(trace.steps) == len(states):
            with suppress(ConditionError):
                if (counterexample := _as_counterexample(exact, prop, trace, states)) is not None:
                    return counterexample
    return None


def _as_counterexample(exact: Exploration, prop: Property, trace: Trace, states: list[State]) -> Trace | None:
    model, loop = exact.model, trace.loop
    replay = RunReplay(model, exact.search)
    verdict = LassoVerdict(prop, model, states, loop)
    if loop is None:
        if not verdict.is_bad_prefix:
            return None
        return replay.replay.build_trace(prop.kind, prop.name, states, reason=verdict.explain())
    steps = []
    for state, wanted in zip(states[loop:], trace.steps[loop + 1 :], strict=False):
        step = VersionedStep(model, state, str(wanted.action), wanted.arguments).successor
        # A step that changes nothing at this size does not count for fairness.
        if step is None or step.state is None or step.state._is_identical(state):
            return None
        steps.append(step)
    if states[-1] != states[loop] or not verdict.is_violated or find_starved_action(model, states, loop, steps):
        return None
    counterexample = replay.lasso_trace(prop, states, loop, steps)
    note = replay.describe_starvation(states, loop, steps)
    return counterexample if note is None else with_notes(counterexample, note)


def _likely_starts(exact: Exploration, trace: Trace) -> list[State]:
    """Return the initial states that agree with the start of a trace in the most variables."""
    wanted = trace.steps[0].state
    variables = exact.model._meta.variables
    with suppress(UsageError, IndexError):
        first = exact.kernel.codec.decode(exact.initial.states[0], variables).to_data()
        networks = {name: first[name] for name in consuming_networks(exact.model)}
        same = exact.model._interpreter.state_from_data({**wanted, **networks})
        if exact.kernel.codec.encode(same) in exact.initial.states:
            return [same]
    starts = [exact.kernel.codec.decode(words, variables) for words in exact.initial.states[:MAX_STARTS]]
    agreement = [sum(wanted.get(name) == value for name, value in start.to_data().items()) for start in starts]
    best = max(agreement, default=0)
    return [start for start, count in zip(starts, agreement, strict=True) if count == best]


def _follow(model: Model, start: State, trace: Trace) -> tuple[int, list[State]]:
    """Return how many steps of a trace a model can take, and its states on the way."""
    states = [start]
    for taken, wanted in enumerate(trace.steps[1:]):
        try:
            further = _take(model, states[-1], wanted)
            if not further or any(violated_constraint(model, state) is not None for state in further):
                return taken, states
        except ConditionError:
            return taken, states
        states += further
    return len(trace.steps) - 1, states


def _take(model: Model, state: State, wanted: StepData) -> list[State]:
    """Return the states up to that after a step, or none. A lossy queue first loses the messages that are ahead."""
    assert wanted.action is not None
    step = VersionedStep(model, state, wanted.action, wanted.arguments).successor
    if step is not None and step.state is not None:
        return [step.state]
    for name, network in loss_actions(consuming_networks(model)).items():
        if wanted.received is not None and consuming_networks(model)[network].form == "fifo":
            for loss in model._interpreter.transitions(state, only=name):
                [lost] = map(value_to_data, loss.arguments.values())
                is_ahead = all(lost["value"][end] == wanted.received["value"].get(end) for end in ("src", "dst"))
                if is_ahead and loss.state is not None and (rest := _take(model, loss.state, wanted)):
                    return [loss.state, *rest]
    return []


class _SearchAroundRun(BreadthFirstSearch):
    """A search from every state of a run, in their order. Its paths start with that run."""

    def __init__(self, exact: Exploration, run: list[tuple[int, ...]], options: SearchOptions) -> None:
        super().__init__(exact.kernel, list(dict.fromkeys(run)), [0] * len(exact.initial.dropped), options)
        self._run = run

    def path_to(self, state_id: int) -> list[tuple[int, ...]]:
        path = super().path_to(state_id)
        earlier = self._run[: self._run.index(path[0])]
        return [state for state, _ in groupby([*earlier, *path])]
