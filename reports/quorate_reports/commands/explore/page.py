"""The explorer's HTML pages: the current state, the path to it, the next steps and the values of the properties."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import urlencode

from markupsafe import Markup

from quorate.data.errors import QuorateError, UsageError
from quorate.data.property_kinds import PropertyKind
from quorate.data.results import CheckResult
from quorate.data.trace import Fault, Trace
from quorate.execution.conditions import ConditionError, condition_holds
from quorate.execution.explanation.explain_property import explain_expression, explain_property
from quorate.execution.state_expression import StateExpression
from quorate.execution.state_milestones import state_milestones
from quorate.language.model import Model
from quorate.language.state import State
from quorate_reports.html.interactive_walk import (
    ChoicePath,
    ModelExplorer,
    format_path,
    is_positional,
    varying_variables,
)
from quorate_reports.html.jinja_env import embedded_json, load_template, render_page
from quorate_reports.html.state_table import build_state_tables
from quorate_reports.html.trace_drawing import walk_to_inline_svg
from quorate_reports.text.result import format_headline
from quorate_reports.text.values import format_step, format_value, printable
from quorate_reports.text.wording import CSS_CLASSES, WITNESS_KINDS, trace_headline, verdict_style

CONTENT_SECURITY_POLICY = "default-src 'none'; base-uri 'none'; form-action 'self'; connect-src 'self'"
MAX_EXPR_CHARS = 1000


@dataclass(frozen=True)
class PropertyValue:
    """A property's value in one state ("true", "false" or "undefined"), with an explanation."""

    name: str
    kind: str
    value: str
    tone: str
    explanation: str = ""


@dataclass(frozen=True)
class EvalResult:
    """The value of a user's expression with an explanation, or an error message if `is_error` is set."""

    text: str
    explanation: str = ""
    is_error: bool = False


@dataclass(frozen=True)
class TraceLink:
    """A link to the final state of a counterexample or witness that the background check found."""

    claim: str
    is_good: bool
    href: str
    path: str


@dataclass(frozen=True)
class CheckStatus:
    """The status of the background check. `traces` holds its counterexamples and witnesses, in report order."""

    is_running: bool
    message: str
    tone: str = "quiet"
    traces: tuple[Trace, ...] = ()

    @staticmethod
    def from_result(result: CheckResult, traces: Sequence[Trace]) -> CheckStatus:
        return CheckStatus(False, format_headline(result), CSS_CLASSES[verdict_style(result.verdict)], tuple(traces))


@dataclass(frozen=True)
class PageRequest:
    """A parsed explorer URL: a request for the state at `path` or, unless `is_page`, for the check's status only."""

    is_page: bool
    path: str
    expression: str
    status: CheckStatus | None
    edited_files: tuple[str, ...] = ()
    """The model's files that have changed since it was loaded."""


def handle_request(explorer: ModelExplorer, request: PageRequest) -> tuple[int, str]:
    """Return the HTTP status code and the HTML body for a request."""
    try:
        if not request.is_page:
            return 200, render_check_status(explorer, request)
        if not request.path and len(explorer.starts) != 1:
            return 200, render_start_page(explorer, request)
        return 200, render_state_page(explorer, request)
    except QuorateError as error:
        return 404, render_error_page(explorer, error, request)


def render_state_page(explorer: ModelExplorer, request: PageRequest) -> str:
    """Render the page for the state at the end of a path. Raises UsageError if the model has no such path."""
    expression, status = request.expression, request.status
    path = explorer.parse_path(request.path or "start")
    run = explorer.follow_path(path)
    trace = explorer.trace(run)
    last = len(run.steps)
    state, before = trace.shown(last), trace.shown(last - 1) if last else None
    values = evaluate_properties(explorer.model, run.states)
    traces = () if status is None else (trace for trace in status.traces if trace.kind not in WITNESS_KINDS)
    failures = [route for route in map(explorer.find_path, traces) if route is not None]
    reached = [value.name for value in values if (value.kind, value.value) == ("reachable", "true")]
    calls = ["start", *map(format_step, trace.steps[1:])]
    return _render_html(
        "explore.html",
        explorer.model,
        path=format_path(path),
        named_url=explorer_url(path, expression) if is_positional(request.path) else None,
        length=len(path) - 1,
        taken=explorer.describe_step(path, run.states[-2], run.steps[-1]) if last else None,
        milestones=[*map(printable, state_milestones(explorer.model, run.last_state)), *reached],
        trail=[(index, call, explorer_url(path[: index + 1], expression)) for index, call in enumerate(calls)],
        back=explorer_url(path[:-1], expression) if len(path) > 1 else None,
        start=explorer_url((), expression),
        starts=len(explorer.initial_states),
        tables=build_state_tables(state, before),
        next=explorer.next(path, run.last_state),
        link=lambda target: explorer_url(target, expression),
        format_path=format_path,
        properties=values,
        expression=expression,
        answer=evaluate_expression(explorer.model, run.last_state, expression) if expression else None,
        drawing=walk_to_inline_svg(trace, is_violation=any(value.tone == "bad" for value in values)),
        data=embedded_json(state),
        status=render_check_status(explorer, request),
        leads_to_violation=lambda target: any(route[: len(target)] == target for route in failures),
    )


def render_start_page(explorer: ModelExplorer, request: PageRequest) -> str:
    varying = varying_variables(explorer.initial_states)
    choices = []
    for (name, _), state in zip(explorer.starts, explorer.initial_states, strict=True):
        values = (f"{printable(variable)} = {format_value(state.to_data()[variable])}" for variable in varying)
        choices.append((explorer_url((name,), request.expression), ", ".join(values)))
    return _render_html("start.html", explorer.model, starts=choices, status=render_check_status(explorer, request))


def render_error_page(explorer: ModelExplorer, error: QuorateError, request: PageRequest) -> str:
    # The server process renders this page too, where following the check's traces would have no time limit.
    status = render_check_status(explorer, replace(request, status=None))
    message, hint = printable(error.message), printable(error.hint or "")
    return _render_html("error.html", explorer.model, message=message, hint=hint, status=status)


def render_check_status(explorer: ModelExplorer, request: PageRequest) -> Markup:
    """Render the HTML fragment with the edited files, the background check's status and links to its traces."""
    links = []
    for trace in request.status.traces if request.status else ():
        if path := explorer.find_path(trace):
            url = explorer_url(path, request.expression)
            links.append(TraceLink(trace_headline(trace), trace.kind in WITNESS_KINDS, url, format_path(path)))
    edited = printable(", ".join(request.edited_files))
    return Markup(load_template("check_status.html").render(status=request.status, links=links, edited=edited))


def explorer_url(path: ChoicePath, expression: str = "") -> str:
    """Return the URL of the page for `path`, preserving the expression being evaluated."""
    query = {name: text for name, text in (("path", format_path(path)), ("eval", expression)) if text}
    return f"/?{urlencode(query, safe='(),=')}" if query else "/"


def evaluate_expression(model: Model, state: State, text: str) -> EvalResult:
    """Evaluate a user's expression in a state. If it is invalid or fails, return a result with `is_error` set."""
    if len(text) > MAX_EXPR_CHARS:
        return EvalResult(f"the expression is longer than {MAX_EXPR_CHARS:,} characters", is_error=True)
    try:
        expression = StateExpression(model, text)
        value = expression.evaluate(state)
    except UsageError as error:
        return EvalResult(printable(f"{error.message}{f' ({error.hint})' if error.hint else ''}"), is_error=True)
    if isinstance(value, Fault):
        return EvalResult(printable(f"the expression is undefined in this state: {value.message}"), is_error=True)
    explanation = explain_expression(expression, state).line() if isinstance(value, bool) else ""
    return EvalResult(format_value(value), printable(explanation))


def evaluate_properties(model: Model, states: Sequence[State]) -> list[PropertyValue]:
    """Evaluate the state properties in the last of `states`, and the step invariants on the last step."""
    values = []
    for prop in model._meta.model_properties():
        views = [model._interpreter.at(state) for state in (states[-2:] if prop.is_step_invariant else states[-1:])]
        if prop.is_step_invariant and len(views) < 2:
            continue
        if prop.kind == "refines":
            # Refinement relates steps to another model, so it has no value in a single state.
            continue
        # For a temporal property, show the current value of each of its conditions.
        if prop.goal is None:
            values.append(_evaluate_condition(prop.kind, prop.name, prop, prop, views))
        else:
            named = ((f"{prop.name}: {condition.__name__}", condition) for condition in prop.conditions)
            values += [_evaluate_condition(prop.kind, name, None, condition, views) for name, condition in named]
    return values


def _evaluate_condition(kind: PropertyKind, name: str, prop: Any, condition: Any, views: list[Any]) -> PropertyValue:
    label = kind.replace("_", " ")
    try:
        value = condition_holds(condition, *views)
    except ConditionError as failure:
        cause = f"{type(failure.error).__name__}: {failure.error}"
        return PropertyValue(printable(name), label, "undefined", "bad", printable(cause))
    reason = None if prop is None else explain_property(prop, *views)
    is_invariant = kind in ("invariant", "step_invariant")
    tone = "good" if value else "bad" if is_invariant else "quiet"
    explanation = "" if reason is None or (value and is_invariant) else printable(reason.line())
    return PropertyValue(printable(name), label, "true" if value else "false", tone, explanation)


def _render_html(template: str, model: Model, **values: Any) -> str:
    name = printable(type(model).__name__)
    parameters = [(printable(key), format_value(value)) for key, value in model._meta.parameter_values.items()]
    values |= {"title": f"{name}: explore", "model": name, "parameters": parameters}
    return render_page(template, script="explore.js", policy=CONTENT_SECURITY_POLICY, **values)
