"""Reconstruction of one model execution that explains a program's events, working backward from the end."""

from collections.abc import Callable, Iterator

from quorate.execution.native_run import Execution
from quorate.extensions.conformance.configurations import (
    ConfigEdge,
    Configuration,
    Position,
    SilentClosure,
    configs_after,
)
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.linearization_search import PathNode
from quorate.extensions.conformance.matching_steps import StepEngine, replay_step
from quorate.language.model import Model
from quorate.language.state import Transition

type EventHistory = Iterator[tuple[Position, Event, int | None]]
"""Triples of preceding position, event, and slot of the returning call, most recent first."""


class WitnessBuilder:
    """A builder that walks the monitor's history backward and collects the steps of one consistent execution."""

    def __init__(
        self,
        model: Model,
        engine: StepEngine,
        closure_of: Callable[[Position], SilentClosure],
        is_read_only: Callable[[Event, int | None], bool],
        max_steps: int | None,
    ) -> None:
        """`closure_of` and `is_read_only` must be the functions that the monitor used on the way forward. The execution
        goes back about `max_steps` steps, if set."""
        self.max_steps = max_steps
        self.model, self.engine, self.closure_of, self.is_read_only = model, engine, closure_of, is_read_only
        self.reversed_steps: list[tuple[Transition, bool]] = []
        """Pairs of a step and a flag that is True if the step was inferred instead of reported when it happened."""
        self.unplaced_reads: list[Event] = []

    def from_closure(self, closure: SilentClosure, end: Configuration, past: EventHistory) -> Execution:
        """Return an execution that ends in `end`, a member of `closure`."""
        return self._walk_history(self._walk_to_root(closure, end), past)

    def along_path(self, node: PathNode, past: EventHistory) -> Execution:
        """Return an execution that ends with the path to `node`, which covers the most recent events of `past`."""
        while node.parent is not None and not self._has_enough_steps():
            self._linearize_reads(node.config)
            seen = node.observation
            if node.edge is not None:
                self._record_step(node.edge, node.config, is_guess=seen is None)
            elif seen is not None:
                self._defer_if_read(seen.event, seen.slot, node.parent.config)
            if seen is not None:
                next(past, None)
            node = node.parent
        self._linearize_reads(node.config)
        return self._walk_history(node.config, past)

    def _has_enough_steps(self) -> bool:
        return self.max_steps is not None and len(self.reversed_steps) >= self.max_steps

    def _defer_if_read(self, event: Event, slot: int | None, before: Configuration) -> None:
        """Remember a returning call that changed nothing, and took effect in some earlier state."""
        if slot is None or event.is_cancellation:
            return
        if all(number != slot for number, _ in before.linearized):
            self.unplaced_reads.append(event)

    def _walk_history(self, before: Configuration, past: EventHistory) -> Execution:
        for position, event, slot in past:
            if self._has_enough_steps():
                break
            closure = self.closure_of(position)
            link = configs_after(closure, event, slot, read_only=self.is_read_only(event, slot))[before]
            if isinstance(link, ConfigEdge):
                self._record_step(link, before, is_guess=False)
                link = link.source
            else:
                self._defer_if_read(event, slot, link)
            before = self._walk_to_root(closure, link)
        steps = self.reversed_steps[::-1]
        guesses = frozenset(number for number, (_, is_guess) in enumerate(steps, 1) if is_guess)
        return Execution(self.engine.unpack(before.state), [step for step, _ in steps], guesses)

    def _walk_to_root(self, closure: SilentClosure, config: Configuration) -> Configuration:
        """Record the unobserved steps that led to `config`, and return the configuration that they started from."""
        while True:
            self._linearize_reads(config)
            edge = closure.parents[config]
            if edge is None:
                return closure.roots[config]
            self._record_step(edge, config, is_guess=True)
            config = edge.source

    def _linearize_reads(self, config: Configuration) -> None:
        """Record each remaining read-only call that can occur at `config`, so that it runs as late as possible."""
        for event in list(self.unplaced_reads):
            for arguments, after in self.engine.steps(config.state, event):
                if after == config.state:
                    self._record_step(ConfigEdge(config, arguments, event), config, is_guess=False)
                    self.unplaced_reads.remove(event)
                    break

    def _record_step(self, edge: ConfigEdge, after: Configuration, *, is_guess: bool) -> None:
        assert edge.event.action is not None
        step = replay_step(self.model, self.engine, edge.source.state, edge.event.action, edge.arguments, after.state)
        self.reversed_steps.append((step, is_guess))
