"""Explanation of why a step is enabled, blocked or failing, read from the traceback of its native execution."""

import ast
import dataclasses
import itertools
import types
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import ParameterError, Span
from quorate.data.trace import Fault
from quorate.execution.explanation.explain_property import Explainer
from quorate.execution.explanation.missing_guard_hints import with_hint
from quorate.execution.explanation.reason import Reason
from quorate.execution.expressions.expression_text import SourcePrinter
from quorate.execution.expressions.expression_values import EvalFailure, show_value, try_eval
from quorate.execution.partial_state_match import mismatched_names
from quorate.execution.step_patterns import parse_step_patterns, resolve_step
from quorate.language.actions import Action, StepDisabled, StepPruned
from quorate.language.display_hints import recorded_step_title
from quorate.language.late_messages import DeliveryPending, guard_span
from quorate.language.model import Model, as_model_instance, iter_initial_states
from quorate.language.networks import QueueFull
from quorate.language.parsing.steps import ParsedCall
from quorate.language.processes.declarations import Process
from quorate.language.runtime.runtime_errors import fault_from_exception
from quorate.language.source.locations import exception_span
from quorate.language.source.parse_cache import parse_file
from quorate.language.state import State, value_to_data
from quorate.language.transform.generated_steps import client_positions, step_label, step_labels, transaction_of


@dataclass(frozen=True)
class Attempt:
    """The result of attempting a step. Exactly one of `state` (the successor), `blocked` (why the guard at `span` is
    false) and `fault` is set. `cut` is True if that guard is a `within` rather than a `require`."""

    action: str
    arguments: tuple[tuple[str, str], ...]
    state: State | None = None
    blocked: Reason | None = None
    span: Span | None = None
    cut: bool = False
    fault: Fault | None = None

    def __str__(self) -> str:
        return f"{self.action}({', '.join(f'{name}={value}' for name, value in self.arguments)})"


def attempt_step(model: Model, action: Action, arguments: Mapping[str, Any], before: State) -> Attempt:
    """Execute one step natively. `arguments` and `before` come from `Interpreter.choices`."""
    shown = tuple((name, show_value(value)) for name, value in arguments.items())
    working = model._interpreter.begin_step(before, arguments)
    try:
        model._interpreter.run_body(action, working, arguments)
    except (StepDisabled, StepPruned) as stop:
        reason = _explain_guard(stop)
        return Attempt(action.name, shown, blocked=reason, span=guard_span(stop), cut=isinstance(stop, StepPruned))
    except Exception as error:  # noqa: BLE001 - any error in model code is reported as a fault
        fault = explain_error(error, action.name, model._interpreter.arguments_data(action, arguments))
        fault = with_hint(dataclasses.replace(fault, title=recorded_step_title(working)), model)
        return Attempt(action.name, shown, fault=fault)
    return Attempt(action.name, shown, state=model._interpreter.make_state(working._working))


def explain_error(error: Exception, name: str, arguments: Mapping[str, Any]) -> Fault:
    """Convert an exception in the named action or property to a `Fault` with the values that its statement read."""
    return dataclasses.replace(fault_from_exception(error, name, arguments), values=_error_values(error))


def why(model: Model | type[Model], state: State, step: str) -> list[Attempt]:
    """Attempt every step from `state` that matches `step`, a pattern such as `on_vote(s1)` or `take(c=c2)`.

    Arguments are positional or named, written as reports print them; omitted ones and `...` match any value. Raises
    ParameterError if `model` has no such action, or if no choice of arguments matches. The name of a database
    transaction denotes each client's next step in it.
    """
    model = as_model_instance(model)
    steps = parse_step_patterns(step)
    if len(steps) != 1:
        raise ParameterError(f"{step} is not a single step", hint="write one step as traces print it: take(c=c1)")
    if names := [name for name in step_labels(model) if transaction_of(model, name) == steps[0].name]:
        return _attempt_transaction(model, state, steps[0], names)
    return _attempt_matching(model, state, steps[0])


def _attempt_transaction(model: Model, state: State, call: ParsedCall, names: list[str]) -> list[Attempt]:
    """Attempt the next step of the transaction `call` for each matching client. `names` lists its steps in order."""
    starts = _attempt_matching(model, state, dataclasses.replace(call, name=names[0]))
    positions = {show_value(client): position for client, position in client_positions(model, state).items()}
    attempts = []
    for client in dict.fromkeys(attempt.arguments[0] for attempt in starts):
        position = positions[client[1]]
        name = position.removesuffix("_waits")
        if position == "idle":
            own = [attempt for attempt in starts if attempt.arguments[0] == client]
        elif name in names:
            own = [step for step in _attempt_matching(model, state, ParsedCall(name)) if step.arguments[0] == client]
            # A resumed step is enabled only for the arguments that the transaction started with.
            enabled = [step for step in own if step.state is not None or step.fault is not None or step.cut]
            waits = Reason("it waits for a lock that another client holds")
            own = enabled or [dataclasses.replace(own[0], blocked=waits) if name != position else own[0]]
        else:
            busy = Reason(f"{client[1]} is running {transaction_of(model, name)}")
            own = [Attempt(call.name, (client,), blocked=busy)]
        attempts += [dataclasses.replace(attempt, action=step_label(model, attempt.action)) for attempt in own]
    return attempts


def _attempt_matching(model: Model, state: State, step: ParsedCall) -> list[Attempt]:
    action, pattern = resolve_step(model, step)
    attempts, seen = [], []
    for arguments, before in model._interpreter.choices(action, state):
        seen.append(f"{action.name}({', '.join(f'{key}={show_value(value)}' for key, value in arguments.items())})")
        if not any(mismatched_names({key: value_to_data(value) for key, value in arguments.items()}, pattern)):
            attempts.append(attempt_step(model, action, arguments, before))
    if not attempts:
        no_message = action.message is not None and not seen
        hint = "no such message is in flight" if no_message else f"try, for example, {seen[0]}" if seen else None
        raise ParameterError(f"no choice of arguments matches {step} in this state", hint=hint)
    return attempts


def explain_initially_blocked(model: Model) -> tuple[tuple[str, str], ...]:
    """Return (action, reason) for each action with a step that a guard blocks in the first initial state."""
    reasons = {}
    for start in itertools.islice(iter_initial_states(model), 1):
        for action in model._meta.actions:
            if action.kind != "init":
                attempts = (
                    attempt_step(model, action, *choice) for choice in model._interpreter.choices(action, start)
                )
                reasons[action.name] = next((step.blocked.line() for step in attempts if step.blocked is not None), "")
    return tuple((name, reason) for name, reason in reasons.items() if reason)


# -- traceback inspection


def _model_frames(error: BaseException) -> Iterator[tuple[types.FrameType, Span]]:
    """Yield the traceback's frames in the model's source file, innermost first, each with its current span."""
    frames = []
    trace = error.__traceback__
    while trace is not None:
        positions = list(trace.tb_frame.f_code.co_positions())[trace.tb_lasti // 2]
        line, end_line, column, end_column = positions
        if line is not None and column is not None:
            path = trace.tb_frame.f_code.co_filename
            frames.append((trace.tb_frame, Span(path, line, column, end_line or line, end_column or column)))
        trace = trace.tb_next
    origin = exception_span(error)
    inner = [(frame, span) for frame, span in frames if origin is not None and span.path == origin.path]
    return reversed(inner)


def _node_at(span: Span, kind: type[ast.Call | ast.stmt]) -> ast.Call | ast.stmt | None:
    """Return the innermost call or statement that covers a span."""
    try:
        nodes = parse_file(span.path).nodes_by_type[kind]
    except SyntaxError:
        return None
    start, end = (span.line, span.column), (span.end_line, span.end_column)
    covering = [node for node in nodes if _start_pos(node) <= start and end <= _end_pos(node)]
    return covering[-1] if covering else None


def _start_pos(node: Any) -> tuple[int, int]:
    return node.lineno, node.col_offset


def _end_pos(node: Any) -> tuple[int, int]:
    return node.end_lineno, node.end_col_offset


def _explain_guard(stop: BaseException) -> Reason:
    """Explain the false condition of the `require` or `within` that raised `stop`."""
    if isinstance(stop, DeliveryPending):
        return Reason(f"len(self.{stop.bound.network}) <= {stop.bound.limit}", "late= requires a delivery first")
    if isinstance(stop, QueueFull) and stop.span is not None:
        return Reason("room in the network", 'with when_full="prune", capacity= bounds the search')
    if isinstance(stop, QueueFull):
        return Reason("the queue is full", "with duplicates=True, capacity= bounds the search")
    for frame, span in _model_frames(stop):
        node = _node_at(span, ast.Call)
        if isinstance(node, ast.Call) and node.args:
            env = {**frame.f_globals, **frame.f_locals}
            return Explainer().explain(node.args[0], env, SourcePrinter(span.path, _inlined_values(frame, span)))
        if (reason := _explain_blocked_process(frame)) is not None:
            return reason
    # The source is unavailable, or has changed since it was loaded.
    return Reason("a guard is false")


def _explain_blocked_process(frame: types.FrameType) -> Reason | None:
    """Explain why a process cannot resume: it waits at a different `yield`, or the message is not addressed to it."""
    code = frame.f_code
    args = [frame.f_locals.get(name) for name in code.co_varnames[: code.co_argcount]]
    model = next(iter(args), None)
    for name, process in model._declared.items() if isinstance(model, Model) else ():
        if isinstance(process, Process) and code.co_name in process.steps:
            nodes = [frame.f_locals[argument] for argument in process.arguments]
            label = getattr(model, name)[nodes[0]] if nodes else getattr(model, name)
            if label != code.co_name:
                index = "".join(f"[{show_value(node)}]" for node in nodes)
                return Reason(f'{code.co_varnames[0]}.{name}{index} == "{code.co_name}"', f"it is {show_value(label)}")
            return Reason(f"{code.co_varnames[1]}.dst == {show_value(nodes[0])}", f"it is {show_value(args[1].dst)}")  # type: ignore[union-attr]
    return None


def _inlined_values(frame: types.FrameType, span: Span) -> dict[str, str]:
    """Return the short values that an explanation prints in place of argument and loop variable names.

    The model and other locals keep their names, because `None is not None` would explain nothing.
    """
    code = frame.f_code
    names = {*code.co_varnames[: code.co_argcount]}
    for node in parse_file(span.path).nodes_by_type[ast.stmt]:
        if isinstance(node, ast.For) and _start_pos(node) <= (span.line, span.column) < _end_pos(node):
            names.update(part.id for part in ast.walk(node.target) if isinstance(part, ast.Name))
    return {
        name: show_value(value)
        for name, value in frame.f_locals.items()
        if name in names and not isinstance(value, Model) and len(show_value(value)) <= 12
    }


def _error_values(error: BaseException) -> tuple[tuple[str, str], ...]:
    """Return (source, value) for each distinct expression that the failing statement reads, in order."""
    for frame, span in _model_frames(error):
        statement = _node_at(span, ast.stmt)
        if statement is None:
            return ()
        env = {**frame.f_globals, **frame.f_locals}
        printer = SourcePrinter(span.path, {})
        values: dict[str, str] = {}
        for node in _expressions_read(statement):
            # Reparse the node, because an assignment target has a Store context and cannot be evaluated.
            value = try_eval(ast.parse(ast.unparse(node), mode="eval").body, env)
            if not callable(value) and not isinstance(value, Model | types.ModuleType | EvalFailure):
                values.setdefault(printer.format(node), show_value(value))
        return tuple(values.items())
    return ()


def _expressions_read(node: ast.AST) -> Iterator[ast.expr]:
    """Yield each outermost name, attribute or subscript that a node reads, followed by those in its indices."""
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        # `self.log.append(x)` reads `self.log`, not the method.
        for part in (node.func.value, *node.args, *(keyword.value for keyword in node.keywords)):
            yield from _expressions_read(part)
        return
    if isinstance(node, ast.Attribute | ast.Subscript | ast.Name):
        yield node
        while isinstance(node, ast.Attribute | ast.Subscript):
            if isinstance(node, ast.Subscript):
                yield from _expressions_read(node.slice)
            node = node.value
        return
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.stmt):
            yield from _expressions_read(child)
