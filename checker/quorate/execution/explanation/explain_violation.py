"""The explanation of a counterexample: for which values the property fails, by which condition, and on which cells."""

import functools
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from quorate.data.fairness_notes import FairnessNote
from quorate.data.reasons.trace_notes import TraceNote, describe_note
from quorate.data.trace import DETAIL_PREFIX, NO_EXPLANATION, VIOLATED_HEADING, StatePath, Trace
from quorate.execution.explanation.causes.alternatives import MAX_ALTERNATIVES
from quorate.execution.explanation.causes.cells import TypedCell, variable_cell
from quorate.execution.explanation.causes.conditions import Bindings, condition_lines, format_bindings
from quorate.execution.explanation.causes.deciding_cells import CorrectionSearch
from quorate.execution.explanation.causes.value_lines import ValueLine, cells_along, value_lines
from quorate.execution.explanation.milestones import with_milestones
from quorate.execution.explanation.property_read_set import variables_read
from quorate.execution.explanation.reason import Reason
from quorate.host.optional_step import OptionalStep
from quorate.language.model import Model
from quorate.language.state import State
from quorate.language.types import NetworkType

MAX_HISTORY = 30
"""The number of recent states, besides the initial one, from which other values for a cell are taken."""
MAX_VALUE_LINES = 8
MAX_ALIGNED_CHARS = 56


def with_explanation(trace: Trace, reason: Reason | None, model: Model, states: Sequence[State]) -> Trace:
    """Return the trace with its explanation, deciding cells and milestones. `states` are those of its steps."""
    errors: list[str] = []
    with OptionalStep(NO_EXPLANATION, errors.append):
        return _explained(trace, reason, model, states)
    return replace(trace, reasons=tuple(errors), summary="", decided_by=())


def _explained(trace: Trace, reason: Reason | None, model: Model, states: Sequence[State]) -> Trace:
    trace, named = with_milestones(trace, reason, lambda number: model._interpreter.at(states[number]))
    if reason is None:
        return replace(trace, reasons=(), summary="", decided_by=())
    violation = _ViolatingStates(reason, model, states)
    cells = violation.deciding_cells()
    bindings, lines = condition_lines(reason.conditions)
    last = violation.steps[-1]
    moment = "" if last == len(states) - 1 else f" after step {last}" if last else " in the initial state"
    heading = f"{VIOLATED_HEADING}{moment}{format_bindings(bindings)}:"
    if named.cause:
        heading = f"{VIOLATED_HEADING} because {named.cause}:"
        bindings, lines = (), []
    elif named.context:
        lines.append(f"{DETAIL_PREFIX}where {named.context}")
    differing = [path for condition in reason.conditions for path in condition.differing]
    compared = [path for condition in reason.conditions for path in condition.compared]
    values = violation.describe([*differing, *cells, *violation.other_operands(cells)], bindings)
    lines = [_abbreviate(line, bindings) for line in lines]
    lines += dated_lines(values, preferred=violation.describe([*differing, *compared], bindings))
    if violation.search.is_exhausted:
        lines.append("other values may also decide: the search for them reached its limit")
    return replace(
        trace,
        reasons=(heading, *(DETAIL_PREFIX + line for line in lines)),
        summary=reason.line() if lines else "",
        decided_by=tuple(dict.fromkeys((*cells, *violation.cells_in_loop()))),
        positions=tuple(dict.fromkeys(place for condition in reason.conditions for place in condition.positions)),
    )


def with_notes(trace: Trace, *notes: TraceNote) -> Trace:
    fairness_notes = (*trace.fairness_notes, *(note for note in notes if isinstance(note, FairnessNote)))
    return replace(trace, reasons=(*trace.reasons, *map(describe_note, notes)), fairness_notes=fairness_notes)


def without_fairness_notes(trace: Trace) -> Trace:
    texts = set(map(describe_note, trace.fairness_notes))
    return replace(trace, reasons=tuple(text for text in trace.reasons if text not in texts), fairness_notes=())


class _ViolatingStates:
    """The states of a trace in which the condition of a `Reason` was evaluated. `steps` are their numbers."""

    def __init__(self, reason: Reason, model: Model, states: Sequence[State]) -> None:
        assert reason.subject is not None
        self._reason = reason
        self._kinds = model._meta.variables
        self._states = states
        last = reason.positions[0] if reason.positions else len(states) - 1
        if states[last]._is_identical(states[-1]):
            last = len(states) - 1
        self.steps = [last - 1, last] if reason.subject.is_step_invariant else [last]
        read = {*variables_read(reason.subject, model), *(path[0] for path in reason.places())}
        self._names = [name for name in self._kinds if name in read]
        recent = (states[last], *reversed(states[-MAX_HISTORY:]), states[0])
        distinct = dict.fromkeys(map(self._projection, recent))
        history = [dict(zip(self._names, values, strict=True)) for values in distinct]
        self.search = CorrectionSearch(reason.subject, model, history)
        self.variable_at = functools.cache(self._variable_at)

    def _projection(self, state: State) -> tuple[object, ...]:
        return tuple(state[name] for name in self._names)

    def _variable_at(self, name: str, step: int) -> TypedCell:
        return variable_cell(name, self._kinds[name], self._states[step][name])

    def describe(self, paths: Sequence[StatePath], bindings: Bindings) -> list[ValueLine]:
        """Return the lines for the cells, except for those of generated variables."""
        visible = [path for path in paths if not path[0].startswith("_")]
        values = value_lines(visible, self.variable_at, self.steps)
        return [value._replace(text=_abbreviate(value.text, bindings)) for value in values]

    def deciding_cells(self) -> list[StatePath]:
        """Return the cells that the search finds, and those of each condition for which it finds none."""
        found = self.search.deciding_cells(*(dict(self._states[step]) for step in self.steps))
        cells = list(found)
        for condition in self._reason.conditions:
            reads = list(map(self._existing_part, condition.reads))
            if not any(_overlaps(read, found) for read in reads):
                cells += (read for read in reads if not found or not self._was_tried_fully(read))
        cells = cells or [(name,) for name in self._names]
        return sorted(set(cells), key=lambda path: (self._names.index(path[0]), _natural_order(path)))

    def _was_tried_fully(self, path: StatePath) -> bool:
        *_, cell = cells_along(self.variable_at(path[0], self.steps[-1]), path)
        return not self.search.is_exhausted and cell.kind.is_scalar and cell.kind.cardinality <= MAX_ALTERNATIVES

    def other_operands(self, cells: Sequence[StatePath]) -> list[StatePath]:
        """Return the cells that a reader needs to follow a comparison, although no other value would correct it."""
        compared = (path for condition in self._reason.conditions for path in condition.compared)
        paths = [path for path in map(self._existing_part, compared) if not _overlaps(path, cells)]
        return [path for path in paths if not isinstance(self._kinds[path[0]], NetworkType)]

    def _existing_part(self, path: StatePath) -> StatePath:
        """Cut off the end of a path that is no cell, such as a `@property` of a dataclass."""
        *_, cell = cells_along(self.variable_at(path[0], self.steps[-1]), path)
        return path[: len(cell.keys) + 1] if cell.has_members else cell.path

    def cells_in_loop(self) -> Iterator[StatePath]:
        """Yield the cells that keep a goal false in the other states of a loop."""
        distinct = {self._projection(self._states[step]): self._states[step] for step in self._reason.positions}
        for state in list(distinct.values())[1:]:
            if not self.search.is_exhausted:
                yield from self.search.deciding_cells(dict(state))


def _overlaps(path: StatePath, others: Sequence[StatePath]) -> bool:
    return any(path[: len(other)] == other[: len(path)] for other in others)


def _natural_order(path: StatePath) -> list[str]:
    return [re.sub(r"\d+", lambda number: number[0].zfill(8), key) for key in path]


def _abbreviate(text: str, bindings: Bindings) -> str:
    """Replace each record that the heading shows by its name there."""
    for name, value in bindings:
        if "=" in value:
            text = re.sub(rf"(?<!\w){re.escape(value)}", name, text)
    return text


def dated_lines(values: Sequence[ValueLine], preferred: Sequence[ValueLine] = ()) -> list[str]:
    """Format the values with their steps in a column. Of too many, keep the `preferred`, then those changed last."""
    latest = sorted(values, key=lambda value: -value.step)
    ranked = dict.fromkeys(value for value in (*preferred, *latest) if value in values)
    kept = list(ranked)[:MAX_VALUE_LINES]
    shown = [value for value in values if value in kept or len(values) == MAX_VALUE_LINES + 1]
    width = max((len(value.text) for value in shown if len(value.text) <= MAX_ALIGNED_CHARS), default=0)
    lines = [f"{text:{width}}  ({f'step {step}' if step else 'from the start'})" for text, step in shown]
    return lines if len(shown) == len(values) else [*lines, f"and {len(values) - len(shown)} more values"]
