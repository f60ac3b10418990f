"""The values and the skipped writes that led to a violation, found by a backward slice of its run.

A *cell* is a variable or a part of one, such as `term[s1]`. The slice starts at the cells that decide the violation.
The last write of a cell adds its *inputs*: the cells in which another value makes the step write something else, or
disables it. Every input is confirmed by a replay of the step, so the slice may be incomplete, but shows no cell without
an effect. A received message also leads to the step that sent it.

A step between the last write and the use of a cell may have left it stale. Such a step gets a remark, as does one
that restores an old value, if the run with the other value would not end in the same violation. Remarks are
heuristic, and affect no verdict. Step `n` leads from state `n - 1` to state `n`, and a `moment` is a state's number.
"""

from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from itertools import islice
from typing import Any

from quorate.data.trace import SKIPS, StatePath, StepCause, Trace
from quorate.execution.explanation.causes.alternatives import ValuePool
from quorate.execution.explanation.causes.cells import TypedCell, edits_toward, variable_cell
from quorate.execution.explanation.causes.line_budget import LineBudget, LinesExhausted
from quorate.execution.explanation.causes.value_lines import cell_content, cell_name
from quorate.execution.expressions.expression_values import show_value
from quorate.execution.native_run import Execution
from quorate.execution.step_replay import StepReplay
from quorate.execution.trace_building.step_causes.branches import branch_facts, facts_text, other_branches
from quorate.host.interrupt import abort_if_overdue
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import NetworkType

MAX_USES, MAX_EDITS_PER_CELL = 60, 6
MAX_LINES, MAX_LINES_PER_STEP = 60_000, 5_000
"""The budgets for the lines of model code that the replays execute."""
MAX_REMARKS, MAX_VALUE_CHARS = 3, 80


class BackwardSlice:
    def __init__(self, trace: Trace, model: Model, run: Execution) -> None:
        self._trace = trace
        self._model = model
        self._run = run
        self._kinds = model._meta.variables
        self._roots = list(dict.fromkeys((*trace.decided_by, *(path for step in trace.blocked for path in step.cells))))
        self._lines = LineBudget(MAX_LINES, MAX_LINES_PER_STEP)
        self._pool = ValuePool(self._variable(state, name) for state in run.states for name in self._kinds)
        self._history = cache(lambda path: [self._content(state, path) for state in run.states])
        self._replay = cache(lambda number: StepReplay.of_step(model, run.states[number - 1], run.steps[number - 1]))
        self._other_results = cache(lambda replay, cell: list(self._vary(replay, cell)))
        self._other_branches = cache(lambda replay, number: list(other_branches(replay, run.states[number])))

    def causes(self) -> tuple[StepCause, ...]:
        """Return the steps with a remark, and then the others, each group nearest to the violation first."""
        last = len(self._run.steps)
        networks = [name for name, kind in self._kinds.items() if isinstance(kind, NetworkType)]
        # A use is a cell after a step, and its distance from the violation. The source of a remark counts as nearer.
        uses = deque((path, last, 0) for path in self._roots)
        visited: set[tuple[StatePath, int]] = set()
        remarks: dict[str, tuple[int, StepCause]] = {}
        writes: list[StepCause] = []
        while uses and len(visited) < MAX_USES and self._lines.remaining > 0:
            abort_if_overdue()
            path, moment, distance = uses.popleft()
            if (path, moment) in visited:
                continue
            visited.add((path, moment))
            write = self._last_change(path, moment)
            stale = (
                cause for number in range(max(write, 1), moment + 1) for cause in self._remarks(number, path, moment)
            )
            if path[0] not in remarks and (cause := next(stale, None)):
                # Most runs skip some write by design, but few use an old value. Such a remark therefore ranks first.
                rank = distance if cause.remark.startswith(SKIPS) else -MAX_USES
                remarks[path[0]] = rank, cause
                uses.extendleft((cell, cause.step - 1, rank + 1) for cell in cause.cells if cell != path)
            if write and (replay := self._replay(write)) is not None:
                inputs = [cell.path for cell in replay.cells(replay.accesses) if self._alternatives(write, cell, path)]
                uses += ((cell, write - 1, distance + 1) for cell in inputs)
                received = [replay.arguments[replay.action.arg_names[0]]] if replay.action.message is not None else []
                uses += (((name, show_value(item)), write - 1, distance) for item in received for name in networks)
                # Far from the violation, a constant is mostly configuration.
                shown = [cell for cell in inputs if distance == 0 or self._last_change(cell, last)]
                writes += [StepCause(write, tuple(shown))] if shown else []
        nearest = [cause for _, cause in sorted(remarks.values(), key=lambda entry: entry[0])]
        return tuple(dict.fromkeys((*nearest[:MAX_REMARKS], *writes)))

    def _variable(self, state: State, name: str) -> TypedCell:
        return variable_cell(name, self._kinds[name], state[name])

    def _content(self, state: State, path: StatePath) -> Any:
        return cell_content(self._variable(state, path[0]), path)

    def _last_change(self, path: StatePath, moment: int) -> int:
        """Return the last step up to `moment` that changed a cell, or 0."""
        history = self._history(path)
        return next((number for number in range(moment, 0, -1) if history[number - 1] != history[moment]), 0)

    def _vary(self, replay: StepReplay, cell: TypedCell) -> Iterator[State | None]:
        """Yield the successor of a step for a few other values of one cell, or None for one that disables the step."""
        interpreter, name = self._model._interpreter, cell.path[0]
        edits = (edit for part in reversed(list(cell.walk())) for edit in self._pool.single_edits(part))
        for edit in islice(edits, MAX_EDITS_PER_CELL):
            # Model code may raise anything in an unreachable state.
            with suppress(Exception, SystemExit, LinesExhausted):
                before = interpreter.make_state({**replay.before, name: edit.apply(replay.before[name])})
                step = self._lines.call(interpreter.run_action, replay.action, replay.arguments, before)
                if step is None or step.state is not None:
                    yield None if step is None else step.state

    def _alternatives(self, number: int, source: TypedCell, path: StatePath) -> list[State | None]:
        """Return the results of a step for other values of `source`, except those with the run's value at `path`."""
        content = self._content(self._run.states[number], path)
        results = self._other_results(self._replay(number), source)
        return [state for state in results if state is None or self._content(state, path) != content]

    def _remarks(self, number: int, path: StatePath, moment: int) -> Iterator[StepCause]:
        """Explain how a step keeps the value of a cell, restores an old one or skips a write, if it does."""
        replay = self._replay(number)
        is_hidden = path[0] in self._trace.hidden or isinstance(self._kinds[path[0]], NetworkType)
        *earlier, before, after = self._history(path)[: number + 1]
        if replay is None or replay.error is not None or is_hidden or after not in (*earlier, before):
            return
        # An element of a sequence comes and goes with the sequence.
        leaves = self._variable(self._run.states[number], path[0]).leaves()
        cell = next((leaf for leaf in leaves if leaf.path == path[: len(leaf.path)]), None)
        if cell is None or len(value := show_value(cell.value)) > MAX_VALUE_CHARS:
            return
        for source, is_in_write in self._assigned_from(replay, cell):
            since = self._last_change(source.path, number - 1)
            # A value that a step only computes with, such as a term to compare, is seldom stale.
            is_copied = source.value == cell.value and type(source.value) is type(cell.value)
            # A peer is the same field under another key, such as another node's term.
            is_peer = source.column == cell.column
            # A kept value must equal its source, and not be a peer's. A restored one may also be computed from it.
            if before == after:
                is_origin = is_copied and not is_peer
            else:
                is_origin = is_copied or (is_in_write and not is_peer)
            is_old = is_origin and since < self._last_change(path, number - 1)
            others = self._alternatives(number, source, path) if is_old else []
            if any(self._averts(number, cell, state) for state in others if state is not None):
                effect = f"leaves {cell_name(cell)} at" if before == after else f"sets {cell_name(cell)} to"
                age = f"since step {since}" if since else "from the start"
                remark = f"{effect} {value} because {cell_name(source)} = {show_value(source.value)} ({age})"
                yield StepCause(number, (source.path,), remark)
        # `state` is the successor if the `if` at the step's statement number `index` takes its other branch.
        for index, state in self._other_branches(replay, number) if before == after else ():
            # A write that the next reader of the cell makes anyway, as at a quorum's last vote, was only early.
            actual = self._history(path)[moment : moment + 2]
            skipped = self._content(state, path)
            # The step may have made the write before the branch, which then undid it.
            is_skipped = skipped not in actual and skipped != self._content(replay.state_at(index), path)
            is_cause = is_skipped and self._averts(number, cell, state)
            facts = branch_facts(replay, index) if is_cause else []
            places = [place for fact in facts for place in fact.places()]
            # A test such as `m.term > term` is there to prevent the return to an earlier value.
            is_protective = cell.path in places and skipped in earlier
            # Likewise, `if pending is not None` is there to prevent a copy of None.
            is_protective |= skipped is None and any(self._content(replay.before, place) is None for place in places)
            if not is_protective and (condition := facts_text(facts)):
                remark = (
                    f"{SKIPS} {cell_name(cell)} = {show_value(self._content(state, cell.path))} because {condition}"
                )
                yield StepCause(number, (cell.path, *places), remark)

    def _assigned_from(self, replay: StepReplay, target: TypedCell) -> Iterator[tuple[TypedCell, bool]]:
        """Yield the other visible cells that a step reads outside its conditions, each with True if the same statement
        accesses `target`."""
        for cells in map(replay.cells, replay.data_accesses()):
            paths = [cell.path for cell in cells]
            others = (cell for cell in cells if cell.path != target.path and cell.path[0] not in self._trace.hidden)
            yield from ((cell, target.path in paths) for cell in others)

    def _averts(self, number: int, cell: TypedCell, other: State) -> bool:
        """Give a cell its value in `other` after a step. Return True if the run then stops or ends differently."""
        variables = dict(self._run.states[number])
        if (value := self._content(other, cell.path)) is ...:  # the cell is absent
            return False
        with suppress(Exception, SystemExit, LinesExhausted):
            for edit in edits_toward(cell, value):
                variables[cell.path[0]] = edit.apply(variables[cell.path[0]])
            state = self._model._interpreter.make_state(variables)
            for step in self._run.steps[number:]:
                steps = self._lines.call(
                    list[Transition], self._model._interpreter.transitions(state, only=step.action)
                )
                same = next((other for other in steps if other.arguments == step.arguments), None)
                if same is None or same.state is None:
                    # A bound or an error says nothing about the violation.
                    return same is None
                state = same.state
            return any(self._content(state, root) != self._content(self._run.last_state, root) for root in self._roots)
        return False
