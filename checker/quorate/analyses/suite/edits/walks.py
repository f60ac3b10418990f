"""The comparison of two versions of a model by seeded walks, for searches that have no counts to compare.

The walks run in machine code, and CPython replays only a sample of the steps of the edited actions in the other
version. A difference that is found is real. Finding none shows nothing.
"""

import random
from array import array
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from functools import lru_cache
from itertools import chain, pairwise, zip_longest
from typing import Any

from quorate.analyses.simulate.walks import WALKS_PER_BLOCK, WalkBlock, Walker
from quorate.codegen.packing.buffers import join_words
from quorate.codegen.packing.codec import decode_at
from quorate.codegen.packing.layout import occupied_bits
from quorate.compiler.build import ModelBuild
from quorate.data.trace import Trace
from quorate.execution.divergence.lockstep import LockstepReplay, initial_states
from quorate.execution.divergence.translation import VersionTranslator
from quorate.execution.native_run import Execution
from quorate.execution.state_estimation import find_step_between
from quorate.execution.trace_building.participants import Participants
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.search.exploration import search_kernel

SEED = 1
WALK_DEPTH = 100
MAX_REPLAYED_STEPS = 300
"""The budget of each version, apart from shrinking. Unlike a time limit, it gives the same answer on every machine."""


class WalkComparison:
    """The runs that only one version allows. `properties` are those of the check, whose kernel is likely cached."""

    def __init__(self, old: Model, new: Model, properties: Sequence[str] = ()) -> None:
        to_old = VersionTranslator(old, new)
        self.gains = LockstepReplay(new, old, to_old)
        self.losses = LockstepReplay(old, new, to_old)
        self._properties = properties

    def find_examples(self, actions: Collection[str] | None) -> tuple[Trace | None, Trace | None]:
        """Return a short run that only the new version allows, and one that only the old version allows.

        Each is an initial state, or else was found by testing the steps of the `actions`. None stands for all.
        """
        gained, lost = self.gains.own_start(), self.losses.own_start()
        if (actions is None or actions) and gained is None and lost is None:
            # A run with a step is truthy. Where one version has its own step, the other often has one too.
            gained = self._find(self.gains, actions)
            lost = (gained and self.losses.counterpart(gained)) or self._find(self.losses, actions)
            gained = gained or (lost and self.gains.counterpart(lost))
        return _trace(self.gains, gained, "the old version"), _trace(self.losses, lost, "the new version")

    def examples_after(self, path: Sequence[State], action: str) -> tuple[Trace | None, Trace | None]:
        """Return runs as `find_examples` does, if the steps of an action differ at the end of a new version's path."""
        new, old = self.gains.leader, self.losses.leader
        steps = list(filter(None, (find_step_between(new, *pair) for pair in pairwise(path) if pair[0] != pair[1])))
        old_start, old_end = (VersionTranslator(old, new).state(state.to_data()) for state in (path[0], path[-1]))
        runs = []
        for replay, start, end in ((self.gains, path[0], path[-1]), (self.losses, old_start, old_end)):
            last_steps = replay.leader._interpreter.transitions(end, only=action)
            own = (last for last in last_steps if last.state is not None and replay.may_be_own(end, last))
            run = next(filter(None, (replay.own_prefix(start, [*steps, last]) for last in own)), None)
            runs.append(run and replay.shrunk(run))
        return _trace(self.gains, runs[0], "the old version"), _trace(self.losses, runs[1], "the new version")

    def _find(self, replay: LockstepReplay, actions: Collection[str] | None) -> Execution | None:
        walks = _WalkSampler(replay.leader, self._properties)
        limit = replay.replayed + MAX_REPLAYED_STEPS
        for walk, position in walks.sample(actions):
            if replay.replayed >= limit:
                break
            if replay.may_be_own(walks.state(walk, position - 1), walks.step(walk, position)):
                steps = (walks.step(walk, earlier) for earlier in range(1, position + 1))
                if run := replay.own_prefix(walks.state(walk, 0), steps):
                    return replay.shrunk(run)
        return None


def walked_values(model: Model, variable: str) -> list[Any]:
    """Return the distinct values of a variable in some seeded walks."""
    kernel = search_kernel(ModelBuild(model), ())
    kind, offset = dict(kernel.system.variables)[variable], kernel.layout.offsets[variable]
    mask = (1 << occupied_bits(kind)) - 1
    packed: set[int] = set()
    if starts := list(map(kernel.codec.encode, initial_states(model))):
        Walker(kernel, SEED, WALK_DEPTH).visit_block(
            WalkBlock(0, WALKS_PER_BLOCK, starts),
            lambda states: packed.update(join_words(state) >> offset & mask for state in states),
        )
    return [decode_at(kind, bits, 0) for bits in packed]


def _trace(replay: LockstepReplay, run: Execution | None, rejected_by: str) -> Trace | None:
    return None if run is None else Participants(replay.leader).trace("difference", rejected_by, run)


class _WalkSampler:
    def __init__(self, model: Model, properties: Sequence[str]) -> None:
        declared = {prop.name for prop in model._meta.model_properties()}
        selected = select_properties(model, [name for name in properties if name in declared] or None)
        self._model = model
        self._kernel = search_kernel(ModelBuild(model), selected)
        # Consecutive steps share a state.
        self.state = lru_cache(maxsize=2)(self._decode)
        starts = list(map(self._kernel.codec.encode, initial_states(model)))
        block = WalkBlock(0, WALKS_PER_BLOCK, starts)
        self._paths = Walker(self._kernel, SEED, WALK_DEPTH).paths_of(block) if starts else []

    def sample(self, actions: Collection[str] | None) -> Iterator[tuple[int, int]]:
        """Yield steps of the `actions` as a walk and a position. Each effect gets its turn, however rare it is."""
        names = (action.name for action in self._kernel.system.actions)
        numbers = {number for number, name in enumerate(names) if actions is None or name in actions}
        by_effect: dict[tuple[int, int], dict[bytes, tuple[int, int]]] = defaultdict(dict)
        for walk, path in enumerate(self._paths):
            for position, (action, after) in enumerate(path[1:], start=1):
                if action in numbers:
                    before = path[position - 1][1]
                    changed_bits = int.from_bytes(before) ^ int.from_bytes(after)
                    by_effect[action, changed_bits].setdefault(before, (walk, position))
        draw = random.Random(SEED)
        groups = [draw.sample(list(steps.values()), len(steps)) for steps in by_effect.values()]
        draw.shuffle(groups)
        return filter(None, chain.from_iterable(zip_longest(*groups)))

    def _decode(self, walk: int, position: int) -> State:
        words = array("Q", self._paths[walk][position][1])
        return self._kernel.codec.decode(words, self._model._meta.variables)

    def step(self, walk: int, position: int) -> Transition:
        """Return the step that leads to a position."""
        action = self._kernel.system.actions[self._paths[walk][position][0]].name
        step = find_step_between(self._model, self.state(walk, position - 1), self.state(walk, position), action)
        assert step is not None
        return step
