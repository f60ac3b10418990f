"""What must have happened: the fewest steps that nobody reported and that make a log possible."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable, Iterable
from typing import NamedTuple

from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.inferred_steps import Story, UnreportedStep
from quorate.analyses.conformance.matching_steps import Arguments, StepEngine, native
from quorate.analyses.conformance.monitor import Rules

MOST_BETWEEN = 3
"""So many steps may be missing between two lines."""
MOST_STATES = 20_000
"""The states that are followed at once: those with the shortest stories."""
SLACK = 2
"""A story may have so many steps more than the shortest one up to the same line: what comes later may need them."""
EXPECTED, MISSING = 1, 100
"""What a step costs that is hidden anyway, and one that should have been reported."""


class Telling(NamedTuple):
    """The story of how a state came about: `cost`, and the last missing step with what was told before it."""

    cost: int
    last: tuple[Telling, tuple[int, int], str, Arguments, Hashable, Hashable] | None


class StoryFinder:
    """Finds the shortest story of a log, event by event."""

    def __init__(self, rules: Rules, interrupted: Callable[[], bool] = lambda: False) -> None:
        self.rules, self.interrupted = rules, interrupted
        self.engine: StepEngine = rules.engine
        hidden = {event.action for event in rules.hidden}
        self.actions = [(Event(0, name), EXPECTED if name in hidden else MISSING) for name in rules.words.arguments]
        self._steps: dict[Hashable, list[tuple[int, str, Arguments, Hashable]]] = {}

    def find(self, start: Iterable[Hashable], events: Iterable[Event]) -> Story:
        """The story of events that begin in one of some packed states."""
        now, line, count = {state: Telling(0, None) for state in start}, 0, 0
        for event in events:
            if self.interrupted():
                raise KeyboardInterrupt
            after = self._after(self._with_missing(now, (line, event.line)), event)
            if not after:
                return self._story(now, count, event)
            now, line, count = after, event.line, count + 1
        return self._story(now, count, None)

    def _after(self, now: dict[Hashable, Telling], event: Event) -> dict[Hashable, Telling]:
        """The states behind an event, each with its shortest story."""
        found: dict[Hashable, Telling] = {}
        for state, telling in now.items():
            if event.action is None:
                reached = [state] if self.engine.is_seen(state, event) else []
            else:
                reached = [after for _, after in self.engine.steps(state, event)]
            for after in reached:
                if after not in found or telling.cost < found[after].cost:
                    found[after] = telling
        if not found:
            return found
        most = min(telling.cost for telling in found.values()) + SLACK * MISSING
        kept = sorted(((state, one) for state, one in found.items() if one.cost <= most), key=lambda one: one[1].cost)
        return dict(kept[:MOST_STATES])

    def _with_missing(self, now: dict[Hashable, Telling], lines: tuple[int, int]) -> dict[Hashable, Telling]:
        """All states that steps nobody reported lead to, the shortest stories first."""
        found = dict(now)
        level = now
        for _ in range(MOST_BETWEEN):
            further: dict[Hashable, Telling] = {}
            for state, telling in level.items():
                for cost, action, arguments, after in self._all(state):
                    whole = telling.cost + cost
                    known = found.get(after)
                    if known is None or whole < known.cost:
                        found[after] = further[after] = Telling(
                            whole, (telling, lines, action, arguments, state, after)
                        )
            if len(found) > MOST_STATES:
                break
            level = further
        return found

    def _all(self, state: Hashable) -> list[tuple[int, str, Arguments, Hashable]]:
        """All steps that change a state, with what each costs."""
        if state not in self._steps:
            self._steps[state] = [
                (cost, str(event.action), arguments, after)
                for event, cost in self.actions
                for arguments, after in self.engine.steps(state, event)
                if after != state
            ]
        return self._steps[state]

    def _story(self, now: dict[Hashable, Telling], events: int, ends: Event | None) -> Story:
        telling: Telling | None = min(now.values(), key=lambda one: one.cost)
        steps = deque[UnreportedStep]()
        while telling is not None and telling.last is not None:
            before, lines, action, arguments, old, new = telling.last
            states = self.engine.state(old), self.engine.state(new)
            taken = native(self.rules.model, states[0], action, self.engine.values(arguments), states[1])
            steps.appendleft(UnreportedStep(taken, *lines))
            telling = before
        return Story(tuple(steps), events, None if ends is None else ends.line)
