"""A run of a model as native Python takes it, from which a trace is made."""

from __future__ import annotations

import functools
from collections.abc import Sequence
from dataclasses import dataclass
from typing import overload

from quorate.language.state import State, Transition


@dataclass(frozen=True)
class Run:
    """The state that a run begins in, and its steps, each with the state that it leads to.

    `guesses` are the numbers of the steps that nobody reported, of a run that explains what real code did.
    """

    start: State
    steps: Sequence[Transition] = ()
    guesses: frozenset[int] = frozenset()

    @functools.cached_property
    def states(self) -> tuple[State, ...]:
        """All states, one more than steps."""
        return (self.start, *(step.state for step in self.steps if step.state is not None))

    @property
    def last(self) -> State:
        """The state that it has come to."""
        state = self.steps[-1].state if self.steps else self.start
        assert state is not None
        return state

    def latest(self, count: int) -> list[State]:
        """The last states, at most so many."""
        begins = [self.start] if len(self.steps) < count else []
        return [*begins, *(step.state for step in self.steps[-count:] if step.state is not None)]

    def then(self, *steps: Transition) -> Run:
        """The run with further steps."""
        known = self.steps if isinstance(self.steps, _Shared) else _Shared(list(self.steps), len(self.steps))
        return Run(self.start, known.then(steps), self.guesses)


class _Shared(Sequence[Transition]):
    """Steps that a run has in common with longer ones: where a run grows step by step, none is copied."""

    __slots__ = ("_count", "_steps")

    def __init__(self, steps: list[Transition], count: int) -> None:
        self._steps, self._count = steps, count

    def then(self, more: Sequence[Transition]) -> _Shared:
        """These steps, and more. Only where another run went on from here already they are copied."""
        steps = self._steps if len(self._steps) == self._count else self._steps[: self._count]
        steps += more
        return _Shared(steps, len(steps))

    def __len__(self) -> int:
        return self._count

    @overload
    def __getitem__(self, index: int) -> Transition: ...

    @overload
    def __getitem__(self, index: slice) -> Sequence[Transition]: ...

    def __getitem__(self, index: int | slice) -> Transition | Sequence[Transition]:
        places = range(self._count)[index]
        return self._steps[places] if isinstance(places, int) else [self._steps[place] for place in places]

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Sequence) and tuple(self) == tuple(other)

    def __hash__(self) -> int:
        return hash(tuple(self))
