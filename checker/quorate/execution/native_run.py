"""A finite execution of a model in native Python, from which traces are built."""

import functools
from collections.abc import Sequence
from dataclasses import dataclass
from typing import overload

from quorate.language.state import State, Transition


@dataclass(frozen=True)
class Execution:
    """An initial state and a sequence of transitions, each of which holds its successor state.

    In conformance checking, `inferred` holds the 1-based numbers of the steps that the real code did not report.
    """

    start: State
    steps: Sequence[Transition] = ()
    inferred: frozenset[int] = frozenset()

    @functools.cached_property
    def states(self) -> tuple[State, ...]:
        """The initial state, followed by the successor state of each step."""
        return (self.start, *(step.state for step in self.steps if step.state is not None))

    @property
    def last_state(self) -> State:
        state = self.steps[-1].state if self.steps else self.start
        assert state is not None
        return state

    def last_states(self, count: int) -> list[State]:
        """Return up to `count` of the most recent states, oldest first."""
        initial = [self.start] if len(self.steps) < count else []
        return [*initial, *(step.state for step in self.steps[-count:] if step.state is not None)]

    def extended(self, *steps: Transition) -> Execution:
        """Return a new execution with `steps` appended."""
        shared = self.steps if isinstance(self.steps, _SharedSteps) else _SharedSteps(list(self.steps), len(self.steps))
        return Execution(self.start, shared.extended(steps), self.inferred)


class _SharedSteps(Sequence[Transition]):
    """A prefix of a step list that is shared with longer executions, so that appending does not copy it."""

    __slots__ = ("_count", "_steps")

    def __init__(self, steps: list[Transition], count: int) -> None:
        self._steps, self._count = steps, count

    def extended(self, new_steps: Sequence[Transition]) -> _SharedSteps:
        """Return a longer prefix. The list is copied only if another execution has already extended this one."""
        steps = self._steps if len(self._steps) == self._count else self._steps[: self._count]
        steps += new_steps
        return _SharedSteps(steps, len(steps))

    def __len__(self) -> int:
        return self._count

    @overload
    def __getitem__(self, index: int) -> Transition: ...

    @overload
    def __getitem__(self, index: slice) -> Sequence[Transition]: ...

    def __getitem__(self, index: int | slice) -> Transition | Sequence[Transition]:
        indices = range(self._count)[index]
        return self._steps[indices] if isinstance(indices, int) else [self._steps[i] for i in indices]

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Sequence) and tuple(self) == tuple(other)

    def __hash__(self) -> int:
        return hash(tuple(self))
