"""The execution of code that does not compile. It runs on plain objects, and records what the user must be told."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from quorate.data.errors import Span
from quorate.language.actions import Action, StepDisabled, StepPruned
from quorate.language.code_analysis.call_graph import function_tree
from quorate.language.objects.cells import Cell, SharedCells
from quorate.language.objects.findings import ObjectEffects, combined
from quorate.language.objects.sharing import shared_cells
from quorate.language.objects.step import ObjectStep
from quorate.language.types import ModelFault

Body = Callable[..., Any]


def run_step(action: Action, body: Body, view: Any, arguments: Mapping[str, Any]) -> None:
    """Run the `body` of an action on plain objects, and save them in the view.

    After an exception the view keeps its objects, so that an explanation can evaluate expressions on them.
    """
    interpreter = view._interpreter
    # This saves the constants before any step can change one.
    constants = interpreter.constants
    step = ObjectStep(view, is_lazy=True)
    try:
        changes, pairs = _run_body(step, view, lambda: body(view, **step.arguments(action, arguments)))
    except _UnsavedState as error:
        raise _located(error.fault, lambda: body(interpreter.restart(view), **arguments)) from None
    finally:
        vars(view)["_has_changed_constants"] = constants.restore_stored(step.objects)
    step.close()
    view._working.update(changes)
    if pairs:
        shared = tuple(SharedCells(one, other, _definition_span(action)) for one, other in pairs)
        record(view, action, ObjectEffects(shared=shared))


class _UnsavedState(Exception):  # noqa: N818 - control flow, not an error
    def __init__(self, fault: ModelFault) -> None:
        super().__init__(fault)
        self.fault = fault


def _run_body(step: ObjectStep, view: Any, run: Callable[[], Any]) -> tuple[dict[str, Any], list[tuple[Cell, Cell]]]:
    """Return the variables that a step changes, and the pairs of cells that it leaves with one object."""
    try:
        run()
    except (StepDisabled, StepPruned):
        vars(view)["_has_changed_objects"] = _has_changes(step) or None
        raise
    except Exception:
        vars(view)["_has_changed_objects"] = True
        raise
    try:
        changes = step.changes()
        pairs = list(shared_cells(step.objects))
    except ModelFault as fault:
        raise _UnsavedState(fault) from None
    vars(view)["_has_changed_objects"] = bool(changes) if step.objects else None
    return changes, pairs


def evaluate_condition(condition: Body, views: Sequence[Any]) -> bool:
    """Evaluate a property on plain objects. Raise ModelFault if it changes one."""
    steps = [ObjectStep(view, is_lazy=True) for view in views]
    try:
        holds = bool(condition(*views))
    finally:
        for step in steps:
            step.close()
    if any(map(_has_changes, steps)):
        raise _located(ModelFault("frozen", "a property must not change the state"), lambda: condition(*views))
    return holds


def _has_changes(step: ObjectStep) -> bool:
    try:
        return bool(step.changes())
    except ModelFault:
        return True


def _located(fault: ModelFault, run_on_values: Callable[[], Any]) -> ModelFault:
    """Return the same fault from the line that causes it, if a run on values has it. That run checks every write."""
    try:
        run_on_values()
    except ModelFault as earlier:
        return earlier if earlier.kind == fault.kind else fault
    except Exception:  # noqa: BLE001 - the two runs differ, so this one says nothing about the fault
        return fault
    return fault


def record(model: Any, action: Action, effects: ObjectEffects) -> None:
    observed = model._object_findings.observed
    observed[action.name] = combined(observed.get(action.name, effects), effects)


def _definition_span(action: Action) -> Span:
    """Return the span of the name of an action's method."""
    code = action.body.__code__
    tree = function_tree(action.body)  # type: ignore[arg-type]
    line, column = (code.co_firstlineno, 0) if tree is None else (tree.lineno, tree.col_offset + len("def "))
    return Span(code.co_filename, line, column, line, column + len(action.name))
