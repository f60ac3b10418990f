"""The execution of code that does not compile. It runs on plain objects, and records what it does to them."""

import ast
import functools
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from quorate.data.errors import Span
from quorate.language.actions import Action
from quorate.language.after_step import reject_unobserved_changes
from quorate.language.code_analysis.call_graph import function_tree, named_functions
from quorate.language.objects.cells import Cell, SharedCells
from quorate.language.objects.findings import ObjectEffects, SharedObjectError, combined
from quorate.language.objects.shared_objects import sharing_errors
from quorate.language.objects.sharing import ACTIVE_HISTORY, ObjectHistory, shared_cells, walk_objects
from quorate.language.objects.step import ObjectStep
from quorate.language.source.locations import node_span
from quorate.language.source.writes import written_variable
from quorate.language.types import ModelFault

Body = Callable[..., Any]


def run_step(action: Action, body: Body, view: Any, arguments: Mapping[str, Any]) -> None:
    """Run the `body` of an action on plain objects, and save them in the view.

    After an exception the view keeps its objects, so that an explanation can evaluate expressions on them.
    """
    interpreter = view._interpreter
    # This saves the constants before any step can change one.
    constants = interpreter.constants
    history = ObjectHistory()
    step = ObjectStep(view, is_lazy=True, history=history)
    pairs: list[tuple[Cell, Cell | None]] = []
    moves: list[tuple[Cell, Cell]] = []
    token = ACTIVE_HISTORY.set(history)
    try:
        body(view, **step.arguments(action, arguments))
        try:
            changes = step.changes()
            placed = list(walk_objects(step.objects))
            pairs += shared_cells(placed, constants.objects)
        except ModelFault as fault:
            # The run on values has no objects.
            ACTIVE_HISTORY.set(None)
            raise _located(fault, lambda: body(interpreter.restart(view), **arguments)) from None
        moves += history.moves(placed)
    finally:
        ACTIVE_HISTORY.reset(token)
        # A change also counts if a guard then disables the step, since that guard may have read the other copy.
        changed = [*history.changed_cells(), *constants.restore_stored(step.objects)]
        _record(interpreter.model, action, pairs, changed, moves)
    step.close()
    view._working.update(changes)
    reject_unobserved_changes(action, arguments, view)


def _record(
    model: Any,
    action: Action,
    pairs: list[tuple[Cell, Cell | None]],
    changed: list[Cell],
    moves: list[tuple[Cell, Cell]],
) -> None:
    """Add the effects of a step to those of its action. Raise SharedObjectError if the model must now be refused."""
    findings = model._object_findings
    known = findings.observed.get(action.name) or ObjectEffects()
    pairs = [pair for pair in pairs if all(pair != shared[:2] for shared in known.shared)]
    known_cells = dict(known.changed) if changed else ()
    changed = [cell for cell in changed if cell not in known_cells]
    if pairs or changed or not set(moves) <= set(known.moved):
        shared = tuple(SharedCells(*pair, _write_span(model, action, pair)) for pair in pairs)
        writes = tuple((cell, _write_span(model, action, [cell])) for cell in changed)
        findings.observed[action.name] = combined(known, ObjectEffects(shared, writes, tuple(moves)))
        findings.sharing_errors = tuple(sharing_errors(model))
    if findings.sharing_errors:
        raise SharedObjectError(f"{type(model).__name__} shares an object", diagnostics=findings.sharing_errors)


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


@functools.lru_cache(maxsize=256)
def _statements(model: Any, body: Body) -> list[tuple[Span, set[str | None]]]:
    """Return each statement of an action and its helpers that writes variables, with those variables."""
    return [
        (node_span(node, function.__code__.co_filename), written)
        for function in named_functions(model, [body])
        for node in ast.walk(function_tree(function) or ast.Pass())
        if isinstance(node, ast.Assign | ast.AugAssign | ast.Expr | ast.Delete)
        and (written := set(map(written_variable, ast.iter_child_nodes(node))) - {None})
    ]


def _write_span(model: Any, action: Action, cells: Sequence[Cell | None]) -> Span:
    """Return the only statement of an action that writes the variables of some cells, or else the action's name."""
    variables = {cell[0] for cell in cells if cell is not None}
    spans = [span for span, written in _statements(model.__class__, action.body) if not variables.isdisjoint(written)]
    if len(spans) == 1:
        return spans[0]
    code = action.body.__code__
    tree = function_tree(action.body)  # type: ignore[arg-type]
    line, column = (code.co_firstlineno, 0) if tree is None else (tree.lineno, tree.col_offset + len("def "))
    return Span(code.co_filename, line, column, line, column + len(action.name))
