"""The values and the skipped writes that led to a violation, found by a backward slice of its run.

The slice starts at the deciding cells. The last write of a cell adds its *inputs*: the cells in which another value
makes the step write something else, or disables it. A received message leads to the step that sent it. Every input
is confirmed by a replay of the step, so the slice may be incomplete, but has no cell without an effect.

A step between the last write and the use of a cell may have left it stale. Such a step gets a remark, as does one
that restores an old value, if the run with the other value would not end in the same violation.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from typing import Any

from quorate.data.trace import StatePath, StepCause, Trace
from quorate.execution.explanation.causes.alternatives import ValuePool
from quorate.execution.explanation.causes.cells import TypedCell, edits_toward, variable_cell
from quorate.execution.explanation.causes.line_budget import LineBudget, LinesExhausted
from quorate.execution.explanation.causes.value_lines import cell_content, cell_name, cells_along
from quorate.execution.expressions.expression_values import show_value
from quorate.execution.native_run import Execution
from quorate.execution.step_replay import StepReplay
from quorate.execution.trace_building.step_causes.branches import branch_facts, facts_text, other_branches
from quorate.execution.trace_building.step_causes.step_inputs import accessed_cells, other_results
from quorate.host.interrupt import abort_if_overdue
from quorate.language.model import Model
from quorate.language.state import State
from quorate.language.types import NetworkType

MAX_USES = 60
MAX_LINES, MAX_LINES_PER_STEP = 60_000, 5_000
MAX_REMARKS = 3
MAX_REMARK_CHARS = 240


class BackwardSlice:
    def __init__(self, trace: Trace, model: Model, run: Execution) -> None:
        self._trace = trace
        self._model = model
        self._run = run
        self._kinds = model._meta.variables
        self._roots = list(dict.fromkeys((*trace.decided_by, *(path for step in trace.blocked for path in step.cells))))
        self._lines = LineBudget(MAX_LINES, MAX_LINES_PER_STEP)
        pool = ValuePool(self._variable(state, name) for state in run.states for name in self._kinds)
        self._replay = cache(lambda number: StepReplay.of_step(model, run.states[number - 1], run.steps[number - 1]))
        self._other_results = cache(lambda replay, cell: list(other_results(replay, cell, pool, self._lines)))
        self._other_branches = cache(lambda replay: list(other_branches(replay)))

    def causes(self) -> tuple[StepCause, ...]:
        """Return the steps with a remark, and then the others, each group nearest to the violation first."""
        last = len(self._run.steps)
        # A step invariant also reads the state before the last step.
        moments = (last, last - 1) if self._trace.kind == "step_invariant" else (last,)
        uses = deque((path, moment, True) for moment in moments for path in self._roots)
        visited: set[tuple[StatePath, int]] = set()
        remarks: dict[int, StepCause] = {}
        writes: list[StepCause] = []
        while uses and len(visited) < MAX_USES and self._lines.remaining > 0:
            abort_if_overdue()
            path, moment, is_direct = uses.popleft()
            if (path, moment) in visited:
                continue
            visited.add((path, moment))
            write = self._last_change(path, moment)
            stale = (self._remark(number, path) for number in range(max(write, 1), moment + 1))
            if len(remarks) < MAX_REMARKS and (cause := next(filter(None, stale), None)):
                remarks.setdefault(cause.step, cause)
                uses += ((cell, cause.step - 1, False) for cell in cause.cells)
            if write and (replay := self._replay(write)) is not None:
                cells = accessed_cells(replay, replay.accesses)
                inputs = [cell.path for cell in cells if self._alternatives(write, cell, path)]
                uses += ((cell, write - 1, False) for cell in inputs)
                uses += ((message, write - 1, is_direct) for message in self._received(replay))
                # Far from the violation, a constant is mostly configuration.
                shown = [cell for cell in inputs if is_direct or self._last_change(cell, last)]
                writes += [StepCause(write, tuple(shown))] if shown else []
        return tuple(dict.fromkeys((*remarks.values(), *writes)))

    def _variable(self, state: State, name: str) -> TypedCell:
        return variable_cell(name, self._kinds[name], state[name])

    def _content(self, state: State, path: StatePath) -> Any:
        return cell_content(self._variable(state, path[0]), path)

    def _cell(self, state: State, path: StatePath) -> TypedCell:
        """Return the cell at a path, or the set or sequence that lacks it as a component."""
        *_, cell = cells_along(self._variable(state, path[0]), path)
        return cell

    def _last_change(self, path: StatePath, moment: int) -> int:
        """Return the last step up to `moment` that changed a cell, or 0."""
        content = self._content(self._run.states[moment], path)
        numbers = range(moment, 0, -1)
        return next((number for number in numbers if self._content(self._run.states[number - 1], path) != content), 0)

    def _received(self, replay: StepReplay) -> list[StatePath]:
        if replay.action.message is None:
            return []
        message = show_value(replay.arguments[replay.action.arg_names[0]])
        return [(name, message) for name, kind in self._kinds.items() if isinstance(kind, NetworkType)]

    def _alternatives(self, number: int, source: TypedCell, path: StatePath) -> list[State | None]:
        """Return the results of a step for other values of `source`, except those with the run's value at `path`."""
        content = self._content(self._run.states[number], path)
        results = self._other_results(self._replay(number), source)
        return [state for state in results if state is None or self._content(state, path) != content]

    def _remark(self, number: int, path: StatePath) -> StepCause | None:
        """Explain how a step skips a write of a cell, keeps its value or restores an old one, if it does."""
        replay = self._replay(number)
        is_shown = path[0] not in self._trace.hidden and not isinstance(self._kinds[path[0]], NetworkType)
        if replay is None or replay.error is not None or not is_shown:
            return None
        *earlier, before, after = (self._content(state, path) for state in self._run.states[: number + 1])
        if after != before and after not in earlier:
            return None
        causes = (
            *self._old_values(number, replay, path),
            *self._skips(number, replay, path if after == before else ()),
        )
        return next((cause for cause in causes if len(cause.remark) <= MAX_REMARK_CHARS), None)

    def _old_values(self, number: int, replay: StepReplay, path: StatePath) -> Iterator[StepCause]:
        """Yield the inputs of a step's assignments that are older than the value that it keeps or overwrites."""
        old, new = (self._cell(state, path) for state in self._run.states[number - 1 : number + 1])
        target = min(old, new, key=lambda cell: len(cell.path)).path
        old, new = (self._cell(state, target) for state in self._run.states[number - 1 : number + 1])
        for source in accessed_cells(replay, (access for part in replay.data_accesses() for access in part)):
            since = self._last_change(source.path, number - 1)
            is_same_cell = source.path[: len(path)] == path[: len(source.path)]
            if is_same_cell or source.path[0] in self._trace.hidden or since >= self._last_change(path, number - 1):
                continue
            if any(self._averts(number, target, state) for state in self._alternatives(number, source, path) if state):
                name, value = cell_name(new), show_value(new.value)
                effect = f"leaves {name} at {value}" if old.value == new.value else f"sets {name} to {value}"
                age = f"since step {since}" if since else "from the start"
                remark = f"{effect} because {cell_name(source)} = {show_value(source.value)} ({age})"
                yield StepCause(number, (source.path,), remark)

    def _skips(self, number: int, replay: StepReplay, path: StatePath) -> Iterator[StepCause]:
        """Yield the conditions of a step whose other branch would have changed a cell."""
        after = self._run.states[number]
        for index, state in self._other_branches(replay) if path else ():
            if self._content(state, path) == self._content(after, path):
                continue
            target = min(self._cell(state, path).path, self._cell(after, path).path, key=len)
            facts = branch_facts(replay, index) if self._averts(number, target, state) else []
            if condition := facts_text(facts):
                cell = self._cell(state, target)
                remark = f"skips {cell_name(cell)} = {show_value(cell.value)} because {condition}"
                yield StepCause(number, (target, *(place for fact in facts for place in fact.places())), remark)

    def _averts(self, number: int, path: StatePath, other: State) -> bool:
        """Give a cell its value in `other` after a step. Return True if the run then stops or ends differently."""
        variables = dict(self._run.states[number])
        # Model code may raise anything in an unreachable state.
        with suppress(Exception, LinesExhausted):
            for edit in edits_toward(self._cell(self._run.states[number], path), self._cell(other, path).value):
                variables[path[0]] = edit.apply(variables[path[0]])
            state = self._model._interpreter.make_state(variables)
            for step in self._run.steps[number:]:
                steps = self._lines.call(list, self._model._interpreter.transitions(state, only=step.action))
                same = next((other for other in steps if other.arguments == step.arguments), None)
                if same is None or same.state is None:
                    # A bound or an error says nothing about the violation.
                    return same is None
                state = same.state
            return any(self._content(state, root) != self._content(self._run.last_state, root) for root in self._roots)
        return False
