"""Shrinking of counterexamples found by random walks, most of whose steps are irrelevant to the failure."""

from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from functools import partial
from itertools import pairwise
from operator import eq

from quorate.codegen.kernel import Kernel
from quorate.execution.conditions import ConditionError, condition_holds, violated_constraint
from quorate.execution.state_estimation import StepPattern, find_step_between, matching_steps
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.limits import Limits, StopAtLimit
from quorate.search.options import SearchOptions
from quorate.search.results import Violation

PackedState = tuple[int, ...]
MAX_SHORTCUT_STATES = 20_000
"""The state limit of each local search for a shortcut."""
MAX_INTERPRETED_SHORTCUT_STATES = 2_000
MAX_REPLAY_STEPS = 3_000
"""The budget of steps replayed in native Python to find out which steps are needed."""


@dataclass(frozen=True)
class WalkFailure:
    """A path of packed states and the violation at its end. `violation.state` is not meaningful."""

    path: Sequence[PackedState]
    violation: Violation


def shrink_failure(
    model: Model,
    kernel: Kernel,
    safety: Sequence[Property],
    failure: WalkFailure,
    *,
    deadlock: bool,
    is_over: Callable[[], bool] = lambda: False,
) -> WalkFailure:
    """Shorten a counterexample found by a random walk, if possible. `safety` lists the compiled safety properties.
    Once `is_over` returns True, it is not shortened further."""
    failure = _shrink_by_shortcuts(kernel, failure, deadlock, is_over)
    shorter = remove_needless_steps(model, kernel, safety, failure, is_over)
    return (
        _shrink_by_shortcuts(kernel, shorter, deadlock, is_over) if len(shorter.path) < len(failure.path) else failure
    )


def remove_needless_steps(
    model: Model, kernel: Kernel, safety: Sequence[Property], failure: WalkFailure, is_over: Callable[[], bool]
) -> WalkFailure:
    """Remove steps from the path to a violated invariant or a reached goal. Return any other failure as it is."""
    if failure.violation.kind not in ("invariant", "step_invariant", "reachable") or is_over():
        return failure
    return _StepRemover(model, kernel, safety, failure).shrink(is_over)


def recover_steps(model: Model, kernel: Kernel, path: Sequence[PackedState]) -> tuple[State, list[Transition]]:
    """Return the first state of a path, and its steps in Python."""
    start, *targets = (kernel.codec.decode(words, model._meta.variables) for words in path)
    steps: list[Transition] = []
    with closing(BreadthFirstSearch(kernel, list(path), [], SearchOptions(Limits(), threads=1))) as search:
        search.insert_initial_states()
        old = start
        for words, new in zip(pairwise(path), targets, strict=True):
            number = search.expander.action_between(*words)
            # The kernel names no action if an earlier step from the same state fails.
            name = None if number is None else kernel.system.actions[number].name
            step = find_step_between(model, old, new, name)
            assert step is not None
            assert step.state is not None
            steps.append(step)
            old = step.state
    return start, steps


def repeat_step(model: Model, state: State, original: Transition) -> Transition | None:
    """Take the action of a step with the same arguments in another state. Return None if it is disabled there."""
    return next(matching_steps(model, state, StepPattern(original.action, partial(eq, original.arguments))), None)


def _shrink_by_shortcuts(
    kernel: Kernel, failure: WalkFailure, deadlock: bool, is_over: Callable[[], bool]
) -> WalkFailure:
    """Shorten a counterexample with repeated bounded breadth-first searches. Each search finds a violation or a
    shortcut to a later state of the path. The next search starts from that state."""
    prefix: list[PackedState] = []
    rest = failure.path
    while True:
        max_states = MAX_SHORTCUT_STATES if kernel.fallback is None else MAX_INTERPRETED_SHORTCUT_STATES
        limits = Limits(max_states=max_states, max_depth=len(rest) + 1)
        options = SearchOptions(limits, is_over, deadlock=deadlock, threads=1)
        with closing(BreadthFirstSearch(kernel, [rest[0]], [], options)) as search:
            try:
                search.run()
            except StopAtLimit:
                pass
            except KeyboardInterrupt:
                if not is_over():
                    raise
            if search.stats.violations:
                violation = search.stats.violations[0]
                return WalkFailure((*prefix, *search.path_to(violation.state)), violation)
            # Find the latest state of the path that this search visited.
            lookups = ((index, search.store.find(state)) for index, state in reversed([*enumerate(rest)]))
            index, state_id = next((index, state_id) for index, state_id in lookups if state_id >= 0)
            if index in (0, len(rest) - 1):
                return WalkFailure((*prefix, *(search.path_to(state_id) if index else rest)), failure.violation)
            prefix += search.path_to(state_id)[:-1]
            rest = rest[index:]


class _StepRemover:
    """A shrinker that replays a failure in native Python, omitting one step at a time."""

    def __init__(self, model: Model, kernel: Kernel, safety: Sequence[Property], failure: WalkFailure) -> None:
        assert failure.violation.property is not None
        self.model, self.kernel, self.failure = model, kernel, failure
        self.prop = safety[failure.violation.property]
        self.budget = MAX_REPLAY_STEPS

    def shrink(self, is_over: Callable[[], bool]) -> WalkFailure:
        successor = self.failure.violation.successor
        start, steps = recover_steps(self.model, self.kernel, [*self.failure.path, *([successor] if successor else [])])
        index = len(steps) - 1
        while index >= 0 and self.budget > 0 and not is_over():
            # A shorter execution in which a condition raises an error does not show the same failure.
            with suppress(ConditionError):
                steps = self._replay_steps(start, steps[:index] + steps[index + 1 :]) or steps
            index = min(index, len(steps)) - 1
        return self._pack_failure(start, steps)

    def _replay_steps(self, state: State, steps: Sequence[Transition]) -> list[Transition] | None:
        """Replay the steps that are still enabled and return them up to the violation, or None if none occurs."""
        taken: list[Transition] = []
        for original in steps:
            self.budget -= 1
            step = repeat_step(self.model, state, original)
            if step is None or step.state is None or step.state._is_identical(state):
                continue
            is_pruned = violated_constraint(self.model, step.state) is not None
            # A dropped state can violate an invariant, but it reaches no goal.
            if not (is_pruned and self.prop.kind == "reachable") and self._is_violated(state, step.state):
                return [*taken, step]
            if not is_pruned:
                taken.append(step)
                state = step.state
        return None

    def _is_violated(self, old: State, new: State) -> bool:
        views = (old, new) if self.prop.is_step_invariant else (new,)
        return condition_holds(self.prop, *map(self.model._interpreter.at, views)) == (self.prop.kind == "reachable")

    def _pack_failure(self, state: State, steps: Sequence[Transition]) -> WalkFailure:
        path = [self.kernel.codec.encode(s) for s in (state, *(step.state for step in steps)) if s is not None]
        violation = self.failure.violation
        if violation.successor is None:
            return WalkFailure(path, violation)
        return WalkFailure(path[:-1], replace(violation, successor=path[-1]))
