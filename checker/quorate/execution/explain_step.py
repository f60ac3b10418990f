"""Why a step happens, does not happen, or fails: native Python takes it, and what stops it is read off the frame."""

from __future__ import annotations

import ast
import dataclasses
import itertools
import types
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import ParameterError, Span
from quorate.data.trace import Fault
from quorate.execution.explain_property import Explainer, FailedPart, Reason, show
from quorate.execution.expression_text import ExplainedText
from quorate.execution.missing_guard_hints import with_cure
from quorate.execution.partial_state_match import mismatches
from quorate.execution.step_patterns import read_steps, step_meant
from quorate.language.actions import Action, CutOff, Disabled
from quorate.language.display_hints import title_of
from quorate.language.model import Model, each_initial_state, instance
from quorate.language.processes.declarations import Process
from quorate.language.runtime_errors import fault_of, place_of
from quorate.language.source.parse_cache import text_of
from quorate.language.state import State, data_of


@dataclass(frozen=True)
class Attempt:
    """What came of a step: exactly one of `state` (it leads there), `blocked` (a `require` or `within` at `span` is
    false, for this reason) and `fault` is set."""

    action: str
    arguments: tuple[tuple[str, str], ...]
    state: State | None = None
    blocked: Reason | None = None
    span: Span | None = None
    cut: bool = False
    fault: Fault | None = None

    def __str__(self) -> str:
        return f"{self.action}({', '.join(f'{name}={value}' for name, value in self.arguments)})"


def attempt(model: Model, action: Action, arguments: Mapping[str, Any], before: State) -> Attempt:
    """Take a step natively. `arguments` and `before` are as `Model.choices` gives them."""
    shown = tuple((name, show(value)) for name, value in arguments.items())
    working = model._begun(before, arguments)
    try:
        action.body(working, **arguments)
    except (Disabled, CutOff) as stop:
        reason = _blocked_by(stop)
        return Attempt(action.name, shown, blocked=reason, span=place_of(stop), cut=isinstance(stop, CutOff))
    except Exception as error:  # noqa: BLE001 - whatever the model's own text raises is what is reported
        fault = fault_of(error, action.name, model.arguments_data(action, arguments))
        fault = with_cure(dataclasses.replace(fault, values=values_at(error), title=title_of(working)), model)
        return Attempt(action.name, shown, fault=fault)
    return Attempt(action.name, shown, state=model._state(working._working))


def why(model: Model | type[Model], state: State, step: str) -> list[Attempt]:
    """What comes of the steps that a text such as `on_vote(s1)` or `take(c=c2)` means, taken from a state.

    Arguments are given by position or by name, as they are printed; those left out, and `...`, match any. Raises
    ParameterError for a text that means no action of the model, or arguments that none of its choices has.
    """
    model = instance(model)
    steps = read_steps(step)
    if len(steps) != 1:
        raise ParameterError(f"{step} is not one step", hint="write it as it is printed: take(c=c1)")
    action, wanted = step_meant(model, steps[0])
    found, seen = [], []
    for arguments, before in model.choices(action, state):
        seen.append(f"{action.name}({', '.join(f'{key}={show(value)}' for key, value in arguments.items())})")
        if not any(mismatches({key: data_of(value) for key, value in arguments.items()}, wanted)):
            found.append(attempt(model, action, arguments, before))
    if not found:
        message = action.message is not None and not seen
        known = "no such message is on its way" if message else f"there is, for example, {seen[0]}" if seen else None
        raise ParameterError(f"in this state there is no choice of arguments like {step}", hint=known)
    return found


def blocked_at_the_start(model: Model) -> tuple[tuple[str, str], ...]:
    """Why each action is not possible in the first initial state, for those of which that is known."""
    found = {}
    for start in itertools.islice(each_initial_state(model), 1):
        for action in model.actions:
            if action.kind != "init":
                tried = (attempt(model, action, *choice) for choice in model.choices(action, start))
                found[action.name] = next((one.blocked.line() for one in tried if one.blocked is not None), "")
    return tuple((name, reason) for name, reason in found.items() if reason)


# -- reading frames


def _frames(error: BaseException) -> Iterator[tuple[types.FrameType, Span]]:
    """The frames of the model's own text that an exception passed through, the innermost first, and where in them."""
    found = []
    trace = error.__traceback__
    while trace is not None:
        positions = list(trace.tb_frame.f_code.co_positions())[trace.tb_lasti // 2]
        line, end_line, column, end_column = positions
        if line is not None and column is not None:
            path = trace.tb_frame.f_code.co_filename
            found.append((trace.tb_frame, Span(path, line, column, end_line or line, end_column or column)))
        trace = trace.tb_next
    place = place_of(error)
    inner = [(frame, span) for frame, span in found if place is not None and span.path == place.path]
    return reversed(inner)


def _node_at(span: Span, kind: type[ast.Call | ast.stmt]) -> ast.Call | ast.stmt | None:
    """The call or statement at a place: the smallest that covers it."""
    try:
        nodes = text_of(span.path).parts[kind]
    except SyntaxError:
        return None
    start, end = (span.line, span.column), (span.end_line, span.end_column)
    covering = [node for node in nodes if _start(node) <= start and end <= _stop(node)]
    return covering[-1] if covering else None


def _start(node: Any) -> tuple[int, int]:
    return node.lineno, node.col_offset


def _stop(node: Any) -> tuple[int, int]:
    return node.end_lineno, node.end_col_offset


def _blocked_by(stop: BaseException) -> Reason | None:
    """The condition of the `require` or `within` that was false, and what made it so."""
    for frame, span in _frames(stop):
        node = _node_at(span, ast.Call)
        if isinstance(node, ast.Call) and node.args:
            space = {**frame.f_globals, **frame.f_locals}
            return Explainer().reason(node.args[0], space, ExplainedText(span.path, _shown_by_value(frame, span)))
        if (reason := _waits_elsewhere(frame)) is not None:
            return reason
    return None


def _waits_elsewhere(frame: types.FrameType) -> Reason | None:
    """The reason why a process cannot take a step at its `yield`: it waits at another one, or a message is for another
    process."""
    code = frame.f_code
    given = [frame.f_locals.get(name) for name in code.co_varnames[: code.co_argcount]]
    model = next(iter(given), None)
    for name, process in model._declared.items() if isinstance(model, Model) else ():
        if isinstance(process, Process) and code.co_name in process.steps:
            nodes = [frame.f_locals[argument] for argument in process.arguments]
            here = getattr(model, name)[nodes[0]] if nodes else getattr(model, name)
            if here != code.co_name:
                of = "".join(f"[{show(node)}]" for node in nodes)
                return Reason(f'{code.co_varnames[0]}.{name}{of} == "{code.co_name}"', f"it is {show(here)}")
            return Reason(f"{code.co_varnames[1]}.dst == {show(nodes[0])}", f"it is {show(given[1].dst)}")  # type: ignore[union-attr]
    return None


def _shown_by_value(frame: types.FrameType, span: Span) -> dict[str, str]:
    """The names that read better as their values: arguments and the variables of the loops around a place, not the
    model. What the step itself has put under a name keeps it: `None is not None` would say nothing."""
    code = frame.f_code
    names = {*code.co_varnames[: code.co_argcount]}
    for node in text_of(span.path).parts[ast.stmt]:
        if isinstance(node, ast.For) and _start(node) <= (span.line, span.column) < _stop(node):
            names.update(part.id for part in ast.walk(node.target) if isinstance(part, ast.Name))
    return {
        name: show(value)
        for name, value in frame.f_locals.items()
        if name in names and not isinstance(value, Model) and len(show(value)) <= 12
    }


def values_at(error: BaseException) -> tuple[tuple[str, str], ...]:
    """The values of what is read in the statement that failed: source and value, in order, each once."""
    for frame, span in _frames(error):
        statement = _node_at(span, ast.stmt)
        if statement is None:
            return ()
        space = {**frame.f_globals, **frame.f_locals}
        texts = ExplainedText(span.path, {})
        found: dict[str, str] = {}
        for node in _read_in(statement):
            # parsed anew, because the target of an assignment cannot be evaluated as it stands
            value = Explainer().value(ast.parse(ast.unparse(node), mode="eval").body, space)
            if not callable(value) and not isinstance(value, Model | types.ModuleType | FailedPart):
                found.setdefault(texts.of(node), show(value))
        return tuple(found.items())
    return ()


def _read_in(node: ast.AST) -> Iterator[ast.expr]:
    """The names, attributes and elements that a piece of code reads, each as a whole, with the indices it takes."""
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        # of `self.log.append(x)` what is read is self.log, not its method
        for part in (node.func.value, *node.args, *(keyword.value for keyword in node.keywords)):
            yield from _read_in(part)
        return
    if isinstance(node, ast.Attribute | ast.Subscript | ast.Name):
        yield node
        while isinstance(node, ast.Attribute | ast.Subscript):
            if isinstance(node, ast.Subscript):
                yield from _read_in(node.slice)
            node = node.value
        return
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.stmt):
            yield from _read_in(child)
