"""Reachable states of a model, at its own size and at larger ones: all of them, or some from every depth.

What is true at one size only says nothing of others: of two requests, one was always made by one of these two clients.
"""

from __future__ import annotations

import ctypes
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, TypeAlias

import numpy as np
from numpy.typing import NDArray

from quorate.analyses.prove.lemmas.bound_variables import BoundNames
from quorate.analyses.prove.lemmas.work_budget import STATES, Effort
from quorate.analyses.prove.reachability import Spaces
from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import Finding
from quorate.compiler.build import Build
from quorate.data.errors import LoadError, ParameterError
from quorate.language.types import IntType, NodeType
from quorate.search.bfs import Search
from quorate.search.expander import Expander
from quorate.search.visited_set import VisitedStates, build_search

States: TypeAlias = NDArray[np.uint64]
MOST_STATES, MOST_STATES_LARGER = 300_000, 30_000
MOST_SIZES = 5
DIVES, WIDTH, DEEPEST = 6, 48, 150
"""Beyond what a search reaches: so often, so many states of each level are followed, to this depth at most."""


class Sample:
    """Reachable `states` of a build in random order, a row of words each."""

    def __init__(self, build: Build, spaces: Spaces, most: int, effort: Effort) -> None:
        """A search goes to `most` states. Raises LoadError if they cannot be packed."""
        reachable = spaces.of(build, effort.patience.left, most)
        search, random = reachable.search, np.random.default_rng(3)
        self.build, self.kernel = build, search.kernel
        found = random.permutation(_stored(search.store))
        effort.spend(len(found), STATES)
        if not reachable.complete:
            deep = np.unique(np.concatenate([_dive(search, random) for _ in range(DIVES)]), axis=0)
            effort.spend(10 * len(deep), STATES)
            found = random.permutation(np.concatenate([deep, found[: max(len(deep), most // 10)]]))
        self.states: States = found

    def views(self, most: int) -> Iterator[Any]:
        """Some of the states, as properties see them."""
        model = self.build.model
        return (model.at(self.kernel.codec.decode(words, model.variables)) for words in self.states[:most].tolist())


def _stored(store: VisitedStates) -> States:
    words = (ctypes.c_uint64 * (store.count * store.words)).from_address(store.states_address)
    return np.array(words, dtype=np.uint64).reshape(store.count, store.words)


def _dive(search: Search, random: np.random.Generator) -> States:
    """States down to the end of runs. Of each level a few go on, as many by each action: else the steps that are
    always possible, such as time-outs, would use up the bounds."""
    kernel: Kernel = search.kernel
    words = kernel.layout.words
    with VisitedStates(build_search(words, kernel.cache_dir), words, capacity=WIDTH * (DEEPEST + 1)) as store:
        expander = Expander(kernel, store, [], 1)
        found, actions, begin = np.array(search.initial, dtype=np.uint64), np.zeros(len(search.initial), np.int64), 0
        for _ in range(DEEPEST):
            _keep(store, expander, found[_evenly(actions, random)])
            if store.count == begin:
                break
            parts = []
            for batch in expander.batches(begin, store.count):
                if batch.finding == Finding.NONE:
                    successors = np.array(batch.buffer[: batch.pending * words], dtype=np.uint64).reshape(-1, words)
                    parts.append((successors, np.array(batch.origins[: batch.pending], dtype=np.int64) >> 32))
            if not parts:
                break
            found, actions = (np.concatenate(part) for part in zip(*parts, strict=True))
            begin = store.count
        return _stored(store)


def _evenly(actions: NDArray[np.int64], random: np.random.Generator) -> NDArray[np.int64]:
    """A random order of some steps in which the actions take turns."""
    order = random.permutation(len(actions))
    turn = np.empty(len(actions), dtype=np.int64)
    for action in np.unique(actions):
        own = np.flatnonzero(actions[order] == action)
        turn[own] = np.arange(len(own))
    return order[np.argsort(turn, kind="stable")]


def _keep(store: VisitedStates, expander: Expander, states: States) -> None:
    """Put the first `WIDTH` new ones of some states into a store."""
    batch, end = expander.batch, store.count + WIDTH
    for begin in range(0, len(states), WIDTH // 4):
        if store.count + WIDTH // 4 > end:
            return
        some = np.ascontiguousarray(states[begin : begin + WIDTH // 4])
        ctypes.memmove(batch.buffer, some.ctypes.data, some.nbytes)
        expander.here.forget()
        batch.sift(store, len(some))
        store.absorb(*batch.addresses, batch.pending)


def samples_of(build: Build, larger: Sequence[Build], spaces: Spaces, effort: Effort) -> list[Sample]:
    """The states of a model, and of those larger ones whose states can be packed."""
    found = [Sample(build, spaces, MOST_STATES, effort)]
    for one in larger:
        with suppress(LoadError):
            found.append(Sample(one, spaces, MOST_STATES_LARGER, effort))
    return found


def larger_sizes(build: Build, fixed: Collection[str], voting: Collection[str] = ()) -> Iterator[Build]:
    """The model with one more of each of its numbers, and of all of them, but for those that are `fixed`.

    Of the numbers of nodes that are `voting` there are five, too: of three and of four, a majority is all but one.
    """
    values = _numbers(build)
    numbers = {name: value + 1 for name, value in values.items() if name not in fixed}
    changes: list[Mapping[str, int]] = [{name: value} for name, value in numbers.items()]
    if len(changes) > 1:
        changes = [*changes[: MOST_SIZES - 1], numbers]
    changes += [{name: 5} for name in voting if name in numbers and numbers[name] < 5]
    yield from filter(None, (at_numbers(build, change) for change in changes))


def _numbers(build: Build) -> dict[str, Any]:
    model = build.model
    values = {name: model.parameters_in_use[name] for name, one in model.parameters().items() if not one.choices}
    return values | {name: count.resolve(model.parameters_in_use) for name, count in model._node_counts().items()}


def at_numbers(build: Build, numbers: Mapping[str, int]) -> Build | None:
    """The model at other numbers, if there is one."""
    try:
        made = build.at(numbers)
        made.system(())
        next(iter(made.model.initial_states()))
    except (LoadError, ParameterError, StopIteration):
        return None
    return made


def with_room(build: Build, most: int, fixed: Collection[str], kinds: type[IntType | NodeType]) -> Build:
    """The model at numbers at which no two bound variables of some kinds need be the same: with three ballots where
    lemmas speak of three. Those that are `fixed` stay."""

    def room(one: Build) -> int:
        groups = BoundNames(one.model, most).groups()
        return sum(min(len(names), kind.cardinality) for kind, names in groups.items() if isinstance(kind, kinds))

    for name in (one for one in _numbers(build) if one not in fixed):
        while (larger := at_numbers(build, {name: _numbers(build)[name] + 1})) and room(larger) > room(build):
            build = larger
    return build
