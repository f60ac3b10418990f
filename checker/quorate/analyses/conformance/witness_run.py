"""One run of the model that explains what a program did, found backwards from where it ended."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TypeAlias

from quorate.analyses.conformance.configurations import HiddenPaths, Hop, Position, Situation, arrivals
from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.matching_steps import Arguments, StepEngine, native
from quorate.execution.native_run import Run
from quorate.language.model import Model
from quorate.language.state import Transition

Past: TypeAlias = Iterable[tuple[Position, Event, int | None]]
"""The events, the last first: the position before each, and the slot of the call that returned."""


class Retrace:
    """Goes back from a situation to the beginning."""

    def __init__(
        self,
        model: Model,
        engine: StepEngine,
        path_of: Callable[[Position], HiddenPaths],
        looks: Callable[[Event, int | None], bool],
    ) -> None:
        """`path_of` and `looks` are what the run was followed with."""
        self.model, self.engine, self.path_of, self.looks = model, engine, path_of, looks
        self.found: list[tuple[Transition, bool]] = []
        """The steps, the last first, each with whether it is a guess: no event told of it when it happened."""
        self.unplaced: list[Event] = []

    def run(self, path: HiddenPaths, at: Situation, past: Past, most: int | None) -> Run:
        """The run, or its last `most` steps. `at` is on the path from the last moment."""
        before = self._back(path, at)
        for position, event, slot in past:
            if most is not None and len(self.found) >= most:
                break
            path = self.path_of(position)
            link = arrivals(path, event, slot, looks=self.looks(event, slot))[before]
            if isinstance(link, Hop):
                self._take(link, before, is_guess=False)
                link = link.before
            elif slot is not None and all(number != slot for number, _ in link.changed):
                # it took effect in some state on the way here
                self.unplaced.append(event)
            before = self._back(path, link)
        steps = self.found[::-1]
        guesses = frozenset(number for number, (_, is_guess) in enumerate(steps, 1) if is_guess)
        return Run(self.engine.state(before.state), [step for step, _ in steps], guesses)

    def _back(self, path: HiddenPaths, at: Situation) -> Situation:
        """Go back along a path, to the situation of the moment that it begins in."""
        while True:
            self._place(at)
            hop = path.hops[at]
            if hop is None:
                return path.roots[at]
            self._take(hop, at, is_guess=True)
            at = hop.before

    def _take(self, hop: Hop, after: Situation, *, is_guess: bool) -> None:
        assert hop.event.action is not None
        self._add(hop.before, hop.event.action, hop.arguments, after, is_guess=is_guess)

    def _place(self, at: Situation) -> None:
        """Let the calls that changed nothing take effect in the last situation that they fit."""
        for event in list(self.unplaced):
            for arguments, after in self.engine.steps(at.state, event):
                if after == at.state:
                    assert event.action is not None
                    self._add(at, event.action, arguments, at, is_guess=False)
                    self.unplaced.remove(event)
                    break

    def _add(self, before: Situation, action: str, arguments: Arguments, after: Situation, *, is_guess: bool) -> None:
        states = self.engine.state(before.state), self.engine.state(after.state)
        step = native(self.model, states[0], action, self.engine.values(arguments), states[1])
        self.found.append((step, is_guess))
