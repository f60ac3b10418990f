"""The second opinion on liveness by covering: random walks, which CPython completes to fair runs."""

from collections.abc import Iterator
from functools import cached_property

from quorate.analyses.cover.forced_steps import CanRest, ForcedSteps
from quorate.analyses.cover.second_opinion import SEED, disagree, walk_block
from quorate.analyses.simulate.walks import Walker
from quorate.execution.conditions import condition_holds
from quorate.execution.lasso_evaluation import LassoVerdict
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.search.engine import SearchEngine

WALK_LENGTHS = (1, 2, 3, 5, 8, 13, 21, 34, 55)
"""Short walks leave much to fairness, and long ones reach rare states."""
MAX_WALKS = 20 * len(WALK_LENGTHS)
MAX_WORK = 1_500
"""The budget, in steps that CPython runs."""


class FairRunAuditor:
    def __init__(self, space: SearchEngine, forced: ForcedSteps) -> None:
        self.space = space
        self.forced = forced
        self.model = forced.model

    def confirm(self, prop: Property) -> None:
        """Raise InternalError if a fair run violates a property."""
        for walk, completion in self._resting_runs:
            self.forced.poll()
            # Each of the four forms is satisfied by a run that rests in its goal.
            if condition_holds(prop.conditions[-1], self.model._interpreter.at(completion[-1])):
                continue
            states = [*map(self._decode, walk[:-1]), *completion]
            if LassoVerdict(prop, self.model, states).is_violated:
                disagree(f"a fair run violates {prop.name}, and stays in\n{completion[-1]}")

    @cached_property
    def _resting_runs(self) -> list[tuple[list[tuple[int, ...]], list[State]]]:
        """The packed states of some walks, each with the states from its last one to one where a fair run can rest."""
        runs = []
        for walk in self._walks():
            if (completion := self._complete(self._decode(walk[-1]))) is not None:
                runs.append((walk, completion))
            if self.forced.work >= MAX_WORK:
                break
        return runs

    def _walks(self) -> Iterator[list[tuple[int, ...]]]:
        walker = Walker(self.space.kernel, SEED, max(WALK_LENGTHS))
        block = walk_block(self.model, self.space, 1)
        for number in range(MAX_WALKS):
            yield walker.replay_walk(block, number, WALK_LENGTHS[number % len(WALK_LENGTHS)])

    def _complete(self, state: State) -> list[State] | None:
        """Take forced steps until a run can rest. Return None if it reaches a bound, cycles, or takes too long."""
        states = [state]
        while self.forced.work < 2 * MAX_WORK:
            outcome = self.forced.from_state(states[-1])
            if isinstance(outcome, CanRest):
                return states
            earlier = set(states)
            for step in outcome.steps:
                # An earlier step may have disabled this one.
                if (taken := self.forced.take(step, states[-1])) is not None and taken.state is not None:
                    states.append(taken.state)
            if states[-1] in earlier:
                return None
        return None

    def _decode(self, packed: tuple[int, ...]) -> State:
        return self.space.kernel.codec.decode(packed, self.model._meta.variables)
