"""The cells that a step reads, and the results that it would have had with other values in them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice

from quorate.execution.explanation.causes.alternatives import ValuePool
from quorate.execution.explanation.causes.cells import TypedCell, variable_cell
from quorate.execution.explanation.causes.line_budget import LineBudget, LinesExhausted
from quorate.execution.state_accesses import Access
from quorate.execution.step_replay import StepReplay
from quorate.language.state import State
from quorate.language.types import NetworkType, SeqValue

MAX_EDITS_PER_CELL = 6


def accessed_cells(replay: StepReplay, accesses: Iterable[Access]) -> list[TypedCell]:
    """Return the scalars, sets and sequences that some accesses of a step reach, with their values before it."""
    paths = dict.fromkeys(accesses)
    # The access to an entry follows one to its map.
    innermost = paths.keys() - {path[:-1] for path in paths}
    kinds = replay.model._meta.variables
    names = [name for name in dict.fromkeys(path[0] for path in paths) if not isinstance(kinds[name], NetworkType)]
    cells = (cell for name in names for cell in _whole_values(variable_cell(name, kinds[name], replay.before[name])))
    return [cell for cell in cells if any(cell.keys[: len(path)] == path[: len(cell.keys)] for path in innermost)]


def _whole_values(cell: TypedCell) -> list[TypedCell]:
    children = () if isinstance(cell.value, SeqValue) else cell.children()
    return [part for child in children for part in _whole_values(child)] or [cell]


def other_results(replay: StepReplay, cell: TypedCell, pool: ValuePool, lines: LineBudget) -> Iterator[State | None]:
    """Yield the successor of a step for a few other values of one cell, or None if such a value disables the step."""
    interpreter = replay.model._interpreter
    name = cell.keys[0]
    edits = (edit for part in reversed(list(cell.walk())) for edit in pool.single_edits(part))
    for edit in islice(edits, MAX_EDITS_PER_CELL):
        # Model code may raise anything in an unreachable state.
        with suppress(Exception, LinesExhausted):
            before = interpreter.make_state({**replay.before, name: edit.apply(replay.before[name])})
            step = lines.call(interpreter.run_action, replay.action, replay.arguments, before)
            if step is None or step.state is not None:
                yield None if step is None else step.state
