"""The cells that decide the value of a condition, found from its behavior alone.

A *correction* is a set of edits that gives the condition the other truth value. A cell decides if it belongs to a
correction from which no edit can be dropped. The search treats the condition as a black box, so equivalent conditions
have the same deciding cells, and each of them demonstrably affects the result.

Single edits find most cells. If the violation has several independent causes, they must be corrected together, so
the search goes on with likely combinations. It is incomplete, and ends at a fixed amount of work.
"""

import math
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import combinations, islice, product
from typing import Any

from quorate.data.trace import StatePath
from quorate.execution.explanation.causes.alternatives import ValuePool
from quorate.execution.explanation.causes.cells import CellEdit, TypedCell, edits_toward, variable_cell
from quorate.execution.explanation.causes.line_budget import LineBudget, LinesExhausted
from quorate.host.interrupt import abort_if_overdue
from quorate.language.model import Model
from quorate.language.types import NetworkType

MAX_EVALUATIONS = 1_500
MAX_LINES = 150_000
MAX_LINES_PER_EVALUATION = 20_000
MAX_COMBINATIONS = 16
MAX_PAIRED_EDITS = 16
"""All pairs of edits are tried if at most this many concern unmarked cells."""
MAX_ABSENT_MEMBERS = 4
"""If a collection lacks more deciding members than this, its size decides, and it is marked as a whole."""


class CorrectionSearch:
    """A search for the deciding cells of one condition. All its calls share one limit on work.

    `history` holds the variables that the condition reads in some states of the trace, latest first.
    """

    def __init__(self, condition: Callable[..., Any], model: Model, history: Sequence[Mapping[str, Any]]) -> None:
        self._condition = condition
        self._model = model
        self._history = history
        self._pool = ValuePool(cell for state in history for cell in self._variables(state))
        self._lines = LineBudget(MAX_LINES, MAX_LINES_PER_EVALUATION)
        self._evaluations = 0
        self._states: Sequence[Mapping[str, Any]] = ()
        self._results: dict[tuple[Any, ...], bool | None] = {}
        self._marked: dict[StatePath, CellEdit] = {}
        self._containers: set[StatePath] = set()

    @property
    def is_exhausted(self) -> bool:
        return self._evaluations >= MAX_EVALUATIONS or self._lines.remaining <= 0

    def deciding_cells(self, *states: Mapping[str, Any]) -> list[StatePath]:
        """Return the cells that decide the condition in one state, or in the two states of a step."""
        self._states = states
        self._marked = {}
        self._containers = set()
        # An error counts as a violation.
        wanted = not self._evaluate(())
        roots = [cell for side, state in enumerate(states) for cell in self._variables(state, side)]
        for edits in self._candidates(roots):
            abort_if_overdue()
            if self.is_exhausted:
                break
            unmarked = [edit for edit in edits if self._is_unmarked(edit)]
            if unmarked and self._evaluate(unmarked) is wanted:
                self._mark(self._without_bystanders(self._minimize(unmarked, wanted)))
        return self._marked_paths()

    def _variables(self, state: Mapping[str, Any], side: int = 0) -> list[TypedCell]:
        kinds = self._model._meta.variables
        return [variable_cell(name, kinds[name], state[name], side) for name in self._history[0]]

    def _candidates(self, roots: Sequence[TypedCell]) -> Iterator[Iterable[CellEdit]]:
        """Yield the sets of edits to try, the smallest and the most likely first."""
        rollbacks = [
            [edit for root in roots for edit in edits_toward(root, state[root.keys[0]])] for state in self._history
        ]
        # In a large state, the work may suffice only for the cells that changed.
        changed = {edit.cell.keys for edits in rollbacks for edit in edits}
        cells = [cell for root in roots for cell in root.walk()]
        cells.sort(key=lambda cell: not any(cell.keys[:end] in changed for end in range(1, len(cell.keys) + 1)))
        singles = list(islice((edit for cell in cells for edit in self._pool.single_edits(cell)), 4 * MAX_EVALUATIONS))
        yield from ([edit] for edit in singles)
        # The same edit on every node.
        yield from _grouped(singles, lambda edit: (edit.cell.column, edit.operation, edit.operand))
        # Filling or emptying collections.
        yield from _grouped(
            (edit for edit in singles if edit.cell.has_members), lambda edit: (edit.cell.column, edit.operation)
        )
        # Another record, sequence or map of the trace, in one cell and then on every node.
        compounds = [cell for cell in cells if not cell.kind.is_scalar]
        for group in (*([cell] for cell in compounds), *_grouped(compounds, lambda cell: (cell.column, cell.kind))):
            for value in self._pool.seen(group[0].kind):
                yield (edit for cell in group for edit in edits_toward(cell, value))
        yield from rollbacks
        # Unrelated cells, each with its lowest and highest other value.
        choices = [_extremes(edits) for edits in _grouped(filter(self._is_unmarked, singles), lambda edit: edit.path)]
        if math.prod(map(len, choices)) <= MAX_COMBINATIONS:
            yield from product(*choices)
        if sum(map(len, choices)) <= MAX_PAIRED_EDITS:
            yield from (pair for first, second in combinations(choices, 2) for pair in product(first, second))

    def _is_unmarked(self, edit: CellEdit) -> bool:
        """Return True if an edit leaves the known deciding cells alone, so that it can only reveal another cause."""
        path = edit.path
        return path not in self._containers and not any(path[:end] in self._marked for end in range(1, len(path) + 1))

    def _without_bystanders(self, edits: list[CellEdit]) -> list[CellEdit]:
        """Keep the part of a correction that concerns the nodes and keys of the known cells, if it has such a part.

        If one of two caches is stale, rolling back the memory corrects that only together with the other cache. The
        memory decides, and the other cache does not.
        """
        known = {key for path in self._marked for key in path[1:]}
        columns = {edit.cell.column for edit in edits if known.issuperset(edit.cell.indices)}
        return [edit for edit in edits if edit.cell.column in columns] if known and columns else edits

    def _mark(self, edits: Iterable[CellEdit]) -> None:
        for edit in edits:
            path = edit.path
            self._marked[path] = edit
            self._containers.update(path[:end] for end in range(1, len(path)))

    def _minimize(self, edits: list[CellEdit], wanted: bool) -> list[CellEdit]:
        """Drop edits from a correction until each is necessary. Return none if the work does not suffice."""
        size = 0
        while len(edits) not in (1, size):
            size = len(edits)
            for index in reversed(range(size)):
                rest = edits[:index] + edits[index + 1 :]
                if self._evaluate(rest) is wanted:
                    edits = rest
                if self.is_exhausted:
                    return []
        return edits

    def _evaluate(self, edits: Iterable[CellEdit]) -> bool | None:
        """Return the condition's value after the edits, or None if they do not fit or it has no value."""
        states = [dict(state) for state in self._states]
        interpreter = self._model._interpreter
        try:
            for edit in edits:
                state = states[edit.cell.side]
                name = edit.cell.keys[0]
                state[name] = edit.apply(state[name])
            key = tuple(value for state in states for value in state.values())
            if key not in self._results:
                self._evaluations += 1
                self._results[key] = None
                views = [interpreter.at(interpreter.make_state(state)) for state in states]
                self._results[key] = bool(self._lines.call(self._condition, *views))
            return self._results[key]
        except Exception, LinesExhausted:  # noqa: BLE001 - model code may raise anything in an unreachable state
            return None

    def _marked_paths(self) -> list[StatePath]:
        paths: list[StatePath] = []
        for edits in _grouped(self._marked.values(), lambda edit: edit.cell.path):
            cell = edits[0].cell
            absent = [edit for edit in edits if edit.operation in ("add", "append")]
            present = [edit for edit in edits if edit not in absent]
            inner = sum(path[: len(cell.path)] == cell.path for path in self._marked)
            is_network = isinstance(cell.kind, NetworkType)
            if inner > len(absent) and (is_network or not cell.has_members):
                # A further element or message would only hide the ones that decide.
                absent = []
            if len(absent) > (min(1, len(cell.members())) if is_network else MAX_ABSENT_MEMBERS):
                paths += [edit.path for edit in present] or [cell.path]
            else:
                paths += (edit.path for edit in (*present, *absent))
        return paths


def _extremes(edits: list[CellEdit]) -> list[CellEdit]:
    if len(edits) <= 2 or not all(isinstance(edit.operand, int) for edit in edits):
        return edits
    ordered = sorted(edits, key=lambda edit: edit.operand)
    return [ordered[0], ordered[-1]]


def _grouped[T](items: Iterable[T], key: Callable[[T], Any]) -> list[list[T]]:
    groups: dict[Any, list[T]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return list(groups.values())
