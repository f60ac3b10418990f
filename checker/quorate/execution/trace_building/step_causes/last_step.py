"""The explanation of a violation that its last step detects itself, by setting a flag or failing an assertion."""

from dataclasses import replace

from quorate.data.trace import DETAIL_PREFIX, VIOLATED_HEADING, Fault, StatePath, Trace
from quorate.execution.explanation.causes.cells import TypedCell, variable_cell
from quorate.execution.explanation.causes.value_lines import cell_name, cells_along, value_lines
from quorate.execution.explanation.explain_violation import dated_lines
from quorate.execution.explanation.reason import Reason
from quorate.execution.native_run import Execution
from quorate.execution.step_replay import StepReplay
from quorate.execution.trace_building.step_causes.branches import facts_text, why_assertion_fails, why_assigned
from quorate.language.model import Model
from quorate.language.types import NetworkType


def with_flag_cause(trace: Trace, model: Model, run: Execution) -> Trace:
    """Add the condition that set the flag, if the property reads only one Boolean, which the last step changed."""
    [path] = trace.decided_by
    last = len(run.steps)
    before, flag = (_cell(model, run, path, number) for number in (last - 1, last))
    if not isinstance(flag.value, bool) or flag.value == before.value:
        return trace
    replay = StepReplay.of_step(model, run.states[-2], run.steps[-1])
    name = next(field for field in reversed(flag.column) if field)
    facts = [] if replay is None else why_assigned(replay, name, flag.value)
    if not (text := facts_text(facts)):
        return trace
    # The last row shows the state after the step, so a cell that the step changed no longer has the deciding value.
    cells = [
        cell
        for cell in _cells_read(model, run, facts)
        if cell != path and _cell(model, run, cell, last - 1).value == _cell(model, run, cell, last).value
    ]
    return _with_lines(trace, model, run, f"step {last} set {cell_name(flag)} because {text}", cells)


def with_assertion_cause(trace: Trace, model: Model, run: Execution, fault: Fault) -> Trace:
    """Add the condition that contradicts a failed assertion, and the cells that it reads."""
    interpreter = model._interpreter
    choices = (
        StepReplay(model, action, arguments, before)
        for action in model._meta.actions
        if action.name == fault.action
        for arguments, before in interpreter.choices(action, run.last_state)
        if interpreter.arguments_data(action, arguments) == fault.arguments
    )
    replay = next((replay for replay in choices if isinstance(replay.error, AssertionError)), None)
    facts = [] if replay is None else why_assertion_fails(replay)
    if replay is None or not (text := facts_text(facts)):
        return trace
    # The failing step has no successor, so the values that it has already changed appear nowhere in the trace.
    # The assertion may be in a function without `self`, so the scopes of its callers count too.
    scopes = map(replay.scope_at, reversed(range(len(replay.visits))))
    view = next(value for scope in scopes for value in scope.values() if isinstance(value, Model))
    cells = []
    for path in _cells_read(model, run, facts):
        kind = model._meta.variables[path[0]]
        *_, current = cells_along(variable_cell(path[0], kind, kind.check(getattr(view, path[0]))), path)
        if current.value == _cell(model, run, path, len(run.steps)).value:
            cells.append(path)
    cause = f"the assertion fails because {text}"
    return _with_lines(replace(trace, reasons=(f"{VIOLATED_HEADING}:",), summary=cause), model, run, cause, cells)


def _cells_read(model: Model, run: Execution, facts: list[Reason]) -> list[StatePath]:
    """Return the innermost visible cells that the conditions read, except networks."""
    paths = (path for fact in facts for path in fact.places() if not path[0].startswith("_"))
    cells = (_cell(model, run, path, len(run.steps)) for path in paths)
    existing = dict.fromkeys(cell.path for cell in cells if not isinstance(cell.kind, NetworkType))
    return [path for path in existing if not any(other != path == other[: len(path)] for other in existing)]


def _cell(model: Model, run: Execution, path: StatePath, number: int) -> TypedCell:
    name = path[0]
    *_, cell = cells_along(variable_cell(name, model._meta.variables[name], run.states[number][name]), path)
    return cell


def _with_lines(trace: Trace, model: Model, run: Execution, cause: str, cells: list[StatePath]) -> Trace:
    values = value_lines(cells, lambda name, number: _cell(model, run, (name,), number), [len(run.steps)])
    return replace(
        trace,
        reasons=(*trace.reasons, *(DETAIL_PREFIX + line for line in (cause, *dated_lines(values)))),
        decided_by=(*trace.decided_by, *cells),
        reads=tuple(dict.fromkeys((*trace.reads, *(path[0] for path in cells)))),
    )
