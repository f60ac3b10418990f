"""Shortening a failure that a random walk has found: most of its steps have nothing to do with it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from functools import partial
from itertools import pairwise
from operator import eq

from quorate.codegen.kernel import Kernel
from quorate.execution.state_estimation import StepPattern, step_between, steps_like
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition
from quorate.search.bfs import Search, Violation
from quorate.search.limits import Limits, StopAtLimit

Packed = tuple[int, ...]
NEAR = 20_000
"""How many states are searched from each place on the way."""
MOST_STEPS = 3_000
"""How many steps native Python takes to find out which are needed."""


@dataclass(frozen=True)
class WalkFailure:
    """The packed states up to a violation, whose own `state` is without meaning."""

    path: Sequence[Packed]
    violation: Violation


def shortened(
    model: Model, kernel: Kernel, safety: Sequence[Property], found: WalkFailure, *, deadlock: bool
) -> WalkFailure:
    """A failure that is as long or shorter. `safety` are the properties of states that the kernel knows."""
    found = _by_shortcuts(kernel, found, deadlock)
    if found.violation.kind in ("invariant", "step_invariant"):
        less = _Needed(model, kernel, safety, found).failure()
        if len(less.path) < len(found.path):
            return _by_shortcuts(kernel, less, deadlock)
    return found


def _by_shortcuts(kernel: Kernel, failure: WalkFailure, deadlock: bool) -> WalkFailure:
    """A small search from the beginning either finds a failure, or a shorter way to a state further on; from there the
    next search begins."""
    done: list[Packed] = []
    left = failure.path
    while True:
        limits = Limits(max_states=NEAR, max_depth=len(left) + 1)
        with closing(Search(kernel, [left[0]], [], limits, deadlock=deadlock)) as search:
            with suppress(StopAtLimit):
                search.run()
            if search.tally.violations:
                found = search.tally.violations[0]
                return WalkFailure((*done, *search.path(found.state)), found)
            # the farthest state of the failure that it has met
            met = ((at, search.store.find(state)) for at, state in reversed([*enumerate(left)]))
            at, number = next((at, number) for at, number in met if number >= 0)
            if at in (0, len(left) - 1):
                return WalkFailure((*done, *(search.path(number) if at else left)), failure.violation)
            done += search.path(number)[:-1]
            left = left[at:]


class _Needed:
    """Takes the steps of a failure again without some of them, natively, to find out which it needs."""

    def __init__(self, model: Model, kernel: Kernel, safety: Sequence[Property], found: WalkFailure) -> None:
        assert found.violation.property is not None
        self.model, self.kernel, self.found = model, kernel, found
        self.prop = safety[found.violation.property]
        self.constraints = model.constraints()
        self.left = MOST_STEPS

    def failure(self) -> WalkFailure:
        """The failure without the steps that it does not need."""
        packed = [*self.found.path, *([self.found.violation.successor] if self.found.violation.successor else [])]
        states = [self.kernel.codec.decode(one, self.model.variables) for one in packed]
        steps = list(self._taken(packed, states))
        number = len(steps) - 1
        while number >= 0 and self.left > 0:
            fewer = self._again(states[0], steps[:number] + steps[number + 1 :])
            if fewer is not None:
                steps = fewer
            number = min(number, len(steps)) - 1
        return self._packed(states[0], steps)

    def _taken(self, packed: list[Packed], states: list[State]) -> Iterator[Transition]:
        """The native steps from each state to the next."""
        with closing(Search(self.kernel, packed, [], Limits())) as search:
            search.keep_initial()
            old = states[0]
            for words, new in zip(pairwise(packed), states[1:], strict=True):
                number = search.expander.action(*words)
                assert number is not None
                name = self.kernel.system.actions[number].name
                step = step_between(self.model, old, new, name)
                assert step is not None
                assert step.state is not None
                yield step
                old = step.state

    def _again(self, state: State, steps: Sequence[Transition]) -> list[Transition] | None:
        """The steps that can still be taken, in order, up to the violation; None if there is none any more."""
        taken = []
        for wanted in steps:
            known = StepPattern(wanted.action, partial(eq, wanted.arguments))
            self.left -= 1
            step = next(steps_like(self.model, state, known), None)
            if step is None or step.state is None or step.state._is_same(state) or self._is_dropped(step.state):
                continue
            taken.append(step)
            if self._is_violated(state, step.state):
                return taken
            state = step.state
        return None

    def _is_dropped(self, state: State) -> bool:
        return not all(constraint(self.model.at(state)) for constraint in self.constraints)

    def _is_violated(self, old: State, new: State) -> bool:
        views = (old, new) if self.prop.kind == "step_invariant" else (new,)
        return not self.prop(*(self.model.at(state) for state in views))

    def _packed(self, state: State, steps: Sequence[Transition]) -> WalkFailure:
        path = [self.kernel.codec.encode(one) for one in (state, *(step.state for step in steps)) if one is not None]
        violation = self.found.violation
        if violation.successor is None:
            return WalkFailure(path, violation)
        return WalkFailure(path[:-1], replace(violation, successor=path[-1]))
