"""Sample the reachable states of a model at its own size and at larger sizes. Small instances alone have accidental
invariants: with two clients, every request comes from one of any two distinct clients."""

import ctypes
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

import numpy as np
from numpy.typing import NDArray

from quorate.analyses.prove.lemmas.bound_variables import BoundVariables
from quorate.analyses.prove.lemmas.work_budget import STATE_RATE, WorkBudget
from quorate.analyses.prove.parameterized.parametric_model import protocol_settings
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import ExpansionStop
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, ParameterError
from quorate.language.inspection.active_assumptions import satisfies_assumptions
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.types import IntType, NodeType
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.expander import Expander
from quorate.search.visited_set import VisitedSet, compile_visited_set

type PackedStates = NDArray[np.uint64]
MAX_STATES, MAX_STATES_LARGER = 300_000, 30_000
MAX_SIZES = 5
BEAM_RUNS, BEAM_SIZE, BEAM_DEPTH = 6, 48, 150
"""The number, width and maximum depth of the random beam searches that sample beyond an incomplete BFS."""


class StateSample:
    """Reachable `states` of one model instance in random order, each packed as a row of 64-bit words."""

    def __init__(self, build: ModelBuild, spaces: StateSpaceCache, max_states: int, budget: WorkBudget) -> None:
        """Run BFS up to `max_states`, adding deeper states if it is incomplete. Raises LoadError if packing fails."""
        reachable = spaces.reachable(build, budget.deadline, max_states)
        search, rng = reachable.search, np.random.default_rng(3)
        self.build, self.kernel = build, search.kernel
        self.is_complete = reachable.is_complete
        states = rng.permutation(_copy_states(search.store))
        budget.spend(len(states), STATE_RATE)
        if not reachable.is_complete:
            deep = np.unique(np.concatenate([_random_beam_search(search, rng) for _ in range(BEAM_RUNS)]), axis=0)
            budget.spend(10 * len(deep), STATE_RATE)
            states = rng.permutation(np.concatenate([deep, states[: max(len(deep), max_states // 10)]]))
        self.states: PackedStates = states

    def views(self, limit: int) -> Iterator[Any]:
        """Return the first `limit` states as the model views that properties receive."""
        model = self.build.model
        return (
            model._interpreter.at(self.kernel.codec.decode(words, model._meta.variables))
            for words in self.states[:limit].tolist()
        )


def _copy_states(store: VisitedSet) -> PackedStates:
    words = (ctypes.c_uint64 * (store.count * store.words)).from_address(store.states_address)
    return np.array(words, dtype=np.uint64).reshape(store.count, store.words)


def _random_beam_search(search: BreadthFirstSearch, rng: np.random.Generator) -> PackedStates:
    """Sample deep states by expanding a few random states per level, balanced across actions. Without the balance,
    always-enabled actions such as timeouts would exhaust the model's bounds."""
    kernel: Kernel = search.kernel
    words = kernel.layout.words
    with VisitedSet(compile_visited_set(words, kernel.cache_dir), words, capacity=BEAM_SIZE * (BEAM_DEPTH + 1)) as beam:
        expander = Expander(kernel, beam, [], 1)
        frontier, actions, begin = np.array(search.initial, dtype=np.uint64), np.zeros(len(search.initial), np.int64), 0
        for _ in range(BEAM_DEPTH):
            _insert_beam(beam, expander, frontier[_round_robin_order(actions, rng)])
            if beam.count == begin:
                break
            parts = []
            for batch in expander.expand_level(begin, beam.count):
                if batch.finding == ExpansionStop.NONE:
                    successors = np.array(batch.buffer[: batch.count * words], dtype=np.uint64).reshape(-1, words)
                    parts.append((successors, np.array(batch.origins[: batch.count], dtype=np.int64) >> 32))
            if not parts:
                break
            frontier, actions = (np.concatenate(part) for part in zip(*parts, strict=True))
            begin = beam.count
        return _copy_states(beam)


def _round_robin_order(actions: NDArray[np.int64], rng: np.random.Generator) -> NDArray[np.int64]:
    """Return a random permutation of step indices in which the actions alternate."""
    order = rng.permutation(len(actions))
    rounds = np.empty(len(actions), dtype=np.int64)
    for action in np.unique(actions):
        steps = np.flatnonzero(actions[order] == action)
        rounds[steps] = np.arange(len(steps))
    return order[np.argsort(rounds, kind="stable")]


def _insert_beam(store: VisitedSet, expander: Expander, states: PackedStates) -> None:
    """Insert up to `BEAM_SIZE` unvisited states from the front of `states` into `store`."""
    batch, end = expander.scratch_batch, store.count + BEAM_SIZE
    for begin in range(0, len(states), BEAM_SIZE // 4):
        if store.count + BEAM_SIZE // 4 > end:
            return
        chunk = np.ascontiguousarray(states[begin : begin + BEAM_SIZE // 4])
        ctypes.memmove(batch.buffer, chunk.ctypes.data, chunk.nbytes)
        expander.main.clear_duplicate_filters()
        batch.filter_duplicates(store, len(chunk))
        store.insert(*batch.addresses, batch.count)


def collect_samples(
    build: ModelBuild, larger: Sequence[ModelBuild], spaces: StateSpaceCache, budget: WorkBudget
) -> list[StateSample]:
    """Sample `build` and each of the `larger` instances whose states can be packed."""
    samples = [StateSample(build, spaces, MAX_STATES, budget)]
    for instance in larger:
        with suppress(LoadError):
            samples.append(StateSample(instance, spaces, MAX_STATES_LARGER, budget))
    return samples


def larger_instances(build: ModelBuild, fixed: Collection[str], voting: Collection[str] = ()) -> Iterator[ModelBuild]:
    """Yield instances with one numeric parameter incremented, and one with all incremented, except the `fixed` ones.

    The node counts in `voting` are also set to 5, because with 3 or 4 nodes a majority is all nodes but one.
    """
    grown = {name: size.value + 1 for name, size in size_parameters(build.model).items() if name not in fixed}
    changes: list[Mapping[str, int]] = [{name: value} for name, value in grown.items()]
    if len(changes) > 1:
        changes = [*changes[: MAX_SIZES - 1], grown]
    changes += [{name: 5} for name in voting if name in grown and grown[name] < 5]
    instances = build.valid_instances(_with_quorum_sizes(build, change, fixed) for change in changes)
    yield from dict.fromkeys(filter(_can_sample, instances))


def _with_quorum_sizes(build: ModelBuild, change: Mapping[str, int], fixed: Collection[str]) -> Mapping[str, int]:
    """If an assumption such as `r + w > n` rules out a change, raise the protocol's settings with it."""
    if satisfies_assumptions(build.model, change):
        return change
    sizes = size_parameters(build.model)
    return {**{name: sizes[name].value + 1 for name in protocol_settings(build.model) if name not in fixed}, **change}


def _can_sample(instance: ModelBuild) -> bool:
    """Return True if an instance compiles and has an initial state."""
    try:
        instance.system(())
        return bool(instance.model._interpreter.initial_states())
    except LoadError, ParameterError:
        return False


def grow_to_fit(build: ModelBuild, limit: int, fixed: Collection[str], sort: type[IntType | NodeType]) -> ModelBuild:
    """Enlarge a model instance until the quantified variables of each type in `sort` can take distinct values. For
    example, lemmas over three ballots need three ballots. The `fixed` parameters are not changed."""

    def fit(instance: ModelBuild) -> int:
        groups = BoundVariables(instance.model, limit).by_type()
        return sum(min(len(names), kind.cardinality) for kind, names in groups.items() if isinstance(kind, sort))

    def grow(instance: ModelBuild, name: str) -> ModelBuild | None:
        change = {name: size_parameters(instance.model)[name].value + 1}
        return next(filter(_can_sample, instance.valid_instances([change])), None)

    for name in (name for name in size_parameters(build.model) if name not in fixed):
        while (larger := grow(build, name)) and fit(larger) > fit(build):
            build = larger
    return build
