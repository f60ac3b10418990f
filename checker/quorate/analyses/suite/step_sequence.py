"""Sequences of steps that somebody writes down: this must be possible, that must not."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace

from quorate.compiler.build import Build
from quorate.data.errors import NothingCheckedError, ParameterError
from quorate.data.reasons.inconclusive import StoppedAtFault
from quorate.data.results import Progress
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Violated
from quorate.execution.explain_step import Attempt, why
from quorate.host.interrupt import Interrupt
from quorate.language.model import Model, each_initial_state
from quorate.search.exploration import Exploration, Narrator
from quorate.search.limits import Limits, memory_to_use
from quorate.search.scenario_search import Along


@dataclass(frozen=True)
class SequenceResult:
    """How far a model can follow a sequence of some `length`: `steps` were followed. If that is all, `run` shows how.

    If it is not, `blocked` is the next step, and `nearest` what keeps it from happening in one of the states that were
    come to; None if nothing like it is there. If a limit ended the search, `stopped` says so.
    """

    length: int
    steps: int
    run: Trace | None = None
    blocked: str | None = None
    nearest: Attempt | None = None
    stopped: Inconclusive | None = None

    @property
    def is_possible(self) -> bool:
        """True if the whole sequence can happen."""
        return self.run is not None

    @property
    def is_forbidden(self) -> bool:
        """True if the last step cannot happen after the others; where one of those is blocked, it was never tried."""
        return self.run is None and self.stopped is None and self.steps + 1 == self.length


def follow_sequence(
    model: Model,
    text: str,
    *,
    max_states: int | None = None,
    max_depth: int | None = None,
    max_time: float | None = None,
    max_memory: int | None = None,
    interrupted: Callable[[], bool] | None = None,
    on_progress: Callable[[Progress], None] | None = None,
    threads: int | None = None,
) -> SequenceResult:
    """Search for a run that takes the steps of a sequence, which is written as `Along` has it. The rest is as in
    `quorate.check`. Raises ParameterError for a sequence that the model does not have."""
    limits = Limits(max_states, max_depth, max_time, memory_to_use() if max_memory is None else max_memory)
    kept = Along(model, text)
    chosen = (*kept.taken[:-1], kept.unfinished)
    with (
        Interrupt() if interrupted is None else nullcontext(interrupted) as asked,
        Exploration(Build(kept.model), chosen, limits, asked, threads=threads) as exploration,
    ):
        if on_progress is not None:
            exploration.search.on_progress = Narrator(exploration.search, on_progress)
        result = exploration.result()
    texts, verdict = kept.steps.texts, result.verdict
    if isinstance(verdict, Violated) and verdict.trace.property == kept.unfinished.name:
        run = replace(kept.trace(verdict.trace), kind="run", property=None, reasons=())
        return SequenceResult(len(texts), len(texts), run)
    witnesses = [item.witness for item in result.properties if item.witness is not None]
    stopped = verdict if isinstance(verdict, Inconclusive) else None
    if isinstance(verdict, Violated) and verdict.trace.fault is not None:
        stopped = Inconclusive(StoppedAtFault(verdict.trace.fault.action))
    blocked = texts[len(witnesses)]
    nearest = None if stopped is not None else _nearest(model, kept, witnesses, blocked)
    return SequenceResult(len(texts), len(witnesses), None, blocked, nearest, stopped)


def _nearest(model: Model, kept: Along, witnesses: Sequence[Trace], step: str) -> Attempt | None:
    """A step like the one that is asked for, where it is blocked behind those that were taken."""
    state = next(each_initial_state(model), None)
    if witnesses:
        state = model.state_from_data(kept.trace(witnesses[-1]).steps[-1].state)
    if state is None:
        raise NothingCheckedError(f"{type(model).__name__} has no initial state")
    try:
        return next((attempt for attempt in why(model, state, step) if attempt.state is None), None)
    except ParameterError:
        return None
