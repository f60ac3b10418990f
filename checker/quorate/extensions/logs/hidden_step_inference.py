"""Beam search for the fewest unreported steps that make a log conform to its model."""

from collections import deque
from collections.abc import Hashable, Iterable
from typing import NamedTuple

from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.inferred_steps import LogExplanation, UnreportedStep
from quorate.extensions.conformance.matching_steps import PackedArgs, StepEngine, replay_step

MAX_STEPS_PER_GAP = 3
"""The most steps that may be inferred between two consecutive lines."""
BEAM_WIDTH = 20_000
"""The number of states kept after each event, cheapest first."""
SLACK_STEPS = 2
"""A path survives with up to this many more missing steps than the cheapest, since later lines may need them."""
HIDDEN_COST, MISSING_COST = 1, 100
"""A step of a hidden action costs far less than a step that should have been logged."""


class InferredPath(NamedTuple):
    """A linked list of the inferred steps that lead to a state, with their total `cost`. `last` is None or (preceding
    path, surrounding line numbers, action, arguments, source state, successor)."""

    cost: int
    last: tuple[InferredPath, tuple[int, int], str, PackedArgs, Hashable, Hashable] | None


class LogExplainer:
    """A search for the cheapest unreported steps that explain a log, advancing one event at a time."""

    def __init__(self, dfa: MonitorAutomaton) -> None:
        self.dfa = dfa
        self.engine: StepEngine = dfa.engine
        hidden = {event.action for event in dfa.hidden}
        self.actions = [
            (Event(0, name), HIDDEN_COST if name in hidden else MISSING_COST) for name in dfa.interpreter.argument_types
        ]
        self._step_cache: dict[Hashable, list[tuple[int, str, PackedArgs, Hashable]]] = {}

    def explain(self, start: Iterable[Hashable], events: Iterable[Event]) -> LogExplanation:
        """Return the cheapest explanation of `events`, starting from any of the packed states in `start`."""
        beam, line, count = {state: InferredPath(0, None) for state in start}, 0, 0
        for event in events:
            after = self._apply_event(self._infer_steps(beam, (line, event.line)), event)
            if not after:
                return self._build_explanation(beam, count, event)
            beam, line, count = after, event.line, count + 1
        return self._build_explanation(beam, count, None)

    def _apply_event(self, beam: dict[Hashable, InferredPath], event: Event) -> dict[Hashable, InferredPath]:
        """Return the states after an event, each with its cheapest path, pruned to the beam."""
        best: dict[Hashable, InferredPath] = {}
        for state, path in beam.items():
            if event.action is None:
                reached = [state] if self.engine.matches_state(state, event) else []
            else:
                reached = [after for _, after in self.engine.steps(state, event)]
            for after in reached:
                if after not in best or path.cost < best[after].cost:
                    best[after] = path
        if not best:
            return best
        cutoff = min(path.cost for path in best.values()) + SLACK_STEPS * MISSING_COST
        ranked = sorted(((state, p) for state, p in best.items() if p.cost <= cutoff), key=lambda p: p[1].cost)
        return dict(ranked[:BEAM_WIDTH])

    def _infer_steps(self, beam: dict[Hashable, InferredPath], lines: tuple[int, int]) -> dict[Hashable, InferredPath]:
        """Extend the beam with the states that unreported steps reach, each with its cheapest path."""
        best = dict(beam)
        level = beam
        for _ in range(MAX_STEPS_PER_GAP):
            next_level: dict[Hashable, InferredPath] = {}
            for state, path in level.items():
                if self.dfa.interrupted():
                    raise KeyboardInterrupt
                for cost, action, arguments, after in self._weighted_steps(state):
                    total = path.cost + cost
                    previous = best.get(after)
                    if previous is None or total < previous.cost:
                        last = path, lines, action, arguments, state, after
                        best[after] = next_level[after] = InferredPath(total, last)
            if len(best) > BEAM_WIDTH:
                break
            level = next_level
        return best

    def _weighted_steps(self, state: Hashable) -> list[tuple[int, str, PackedArgs, Hashable]]:
        """Return (cost, action, arguments, successor) for every step that changes `state`."""
        if state not in self._step_cache:
            self._step_cache[state] = [
                (cost, str(event.action), arguments, after)
                for event, cost in self.actions
                for arguments, after in self.engine.steps(state, event)
                if after != state
            ]
        return self._step_cache[state]

    def _build_explanation(self, beam: dict[Hashable, InferredPath], count: int, stuck: Event | None) -> LogExplanation:
        path = min(beam.values(), key=lambda candidate: candidate.cost)
        steps = deque[UnreportedStep]()
        while path.last is not None:
            path, lines, action, arguments, old, new = path.last
            step = replay_step(self.dfa.model, self.engine, old, action, arguments, new)
            steps.appendleft(UnreportedStep(step, *lines))
        return LogExplanation(tuple(steps), count, None if stuck is None else stuck.line)
