"""The page of the explorer: a state, how one came there, what can happen next, and what holds there."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from markupsafe import Markup

from quorate.data.errors import QuorateError, UsageError
from quorate.data.trace import Fault, Trace
from quorate.execution.explain_property import explain_expression, explain_property
from quorate.execution.state_expression import StateExpression
from quorate.language.model import Model
from quorate.language.state import State
from quorate_reports.html.interactive_walk import ModelExplorer, Path, written
from quorate_reports.html.jinja_env import embedded_json, render, template
from quorate_reports.html.state_table import state_tables
from quorate_reports.html.trace_drawing import way
from quorate_reports.text.values import printable, show, show_step
from quorate_reports.text.wording import GOOD_KINDS, claim

POLICY = "default-src 'none'; base-uri 'none'; form-action 'self'; connect-src 'self'"
LONGEST = 1000
"""Characters of an expression."""


@dataclass(frozen=True)
class Truth:
    """What a property is in a state: "true", "false" or "undefined", and why."""

    name: str
    kind: str
    value: str
    tone: str
    why: str = ""


@dataclass(frozen=True)
class Evaluated:
    """What came of an expression: its value, and why; or why it was refused."""

    expression: str
    text: str
    why: str = ""
    is_refused: bool = False


@dataclass(frozen=True)
class FoundTrace:
    """A trace that the check beside has found: what it shows, and the way to its end."""

    claim: str
    is_good: bool
    href: str
    path: str


@dataclass(frozen=True)
class Background:
    """How the check beside stands. `found` are its traces, in the order of the report."""

    is_running: bool
    sentence: str
    tone: str = "quiet"
    found: tuple[Trace, ...] = ()


@dataclass(frozen=True)
class PageRequest:
    """What an address asks for: the `page` at the end of a path, or without it only how the check beside stands."""

    is_page: bool
    path: str
    expression: str
    background: Background | None


def answered(walker: ModelExplorer, asked: PageRequest) -> tuple[int, str]:
    """The status and the text of an answer."""
    try:
        if not asked.is_page:
            return 200, beside_html(walker, asked.background, asked.expression)
        if not asked.path and len(walker.initial) != 1:
            return 200, start_html(walker, asked.expression, asked.background)
        path = walker.parsed(asked.path) if asked.path else (0,)
        return 200, explorer_html(walker, path, asked.expression, asked.background)
    except QuorateError as error:
        return 404, refusal_html(walker, error)


def explorer_html(walker: ModelExplorer, path: Path, expression: str, background: Background | None) -> str:
    """The page at the end of a path. Raises UsageError for a path that the model does not have."""
    run = walker.follow(path)
    trace = walker.trace(run)
    last = len(run.steps)
    state, before = trace.shown(last), trace.shown(last - 1) if last else None
    known = truths(walker.model, run.states)
    found = () if background is None else (one for one in background.found if one.kind not in GOOD_KINDS)
    failures = [way for way in map(walker.path_of, found) if way is not None]
    calls = ["start" if len(walker.initial) == 1 else f"start {path[0] + 1}"]
    calls += [show_step(step) for step in trace.steps[1:]]
    return render(
        "explore.html",
        script="explore.js",
        policy=POLICY,
        **_subject(walker.model),
        path=written(path),
        length=len(path) - 1,
        trail=[(number, call, address(path[: number + 1], expression)) for number, call in enumerate(calls)],
        back=address(path[:-1], expression) if len(path) > 1 else None,
        start=address((), expression),
        starts=len(walker.initial),
        tables=state_tables(state, before),
        next=walker.next(path, run.last),
        link=lambda to: address(to, expression),
        written=written,
        truths=known,
        expression=expression,
        answer=answer(walker.model, run.last, expression) if expression else None,
        drawing=way(trace, is_bad=any(truth.tone == "bad" for truth in known)),
        data=embedded_json(state),
        beside=beside_html(walker, background, expression),
        leads=lambda to: any(way[: len(to)] == to for way in failures),
    )


def start_html(walker: ModelExplorer, expression: str, background: Background | None) -> str:
    """The page where one chooses an initial state."""
    states = [state.to_data() for state in walker.initial]
    telling = [name for name in walker.model.variables if any(state[name] != states[0][name] for state in states)]
    shown = [
        (
            number + 1,
            address((number,), expression),
            ", ".join(f"{printable(name)} = {show(state[name])}" for name in telling),
        )
        for number, state in enumerate(states)
    ]
    return render(
        "start.html",
        script="explore.js",
        policy=POLICY,
        **_subject(walker.model),
        starts=shown,
        beside=beside_html(walker, background, expression),
    )


def refusal_html(walker: ModelExplorer, error: QuorateError) -> str:
    """The page for an address without an answer."""
    return render(
        "refusal.html",
        script="explore.js",
        policy=POLICY,
        **_subject(walker.model),
        message=printable(error.message),
        hint=printable(error.hint or ""),
    )


def beside_html(walker: ModelExplorer, background: Background | None, expression: str = "") -> Markup:
    """How the check beside stands, with ways to what it found; a part of a page."""
    if background is None:
        return Markup("")
    found = []
    for trace in background.found:
        path = walker.path_of(trace)
        if path is not None:
            is_good = trace.kind in GOOD_KINDS
            found.append(FoundTrace(claim(trace), is_good, address(path, expression), written(path)))
    return Markup(template("beside.html").render(background=background, found=found))


def address(path: Path, expression: str = "") -> str:
    """The address of a path, which keeps the expression that is looked at."""
    asked = {name: text for name, text in (("path", written(path)), ("eval", expression)) if text}
    return f"/?{urlencode(asked)}" if asked else "/"


def answer(model: Model, state: State, text: str) -> Evaluated:
    """What comes of an expression in a state."""
    if len(text) > LONGEST:
        return Evaluated(text[:LONGEST], f"an expression here has at most {LONGEST:,} characters", is_refused=True)
    try:
        expression = StateExpression(model, text)
        value = expression.value(state)
    except UsageError as error:
        return Evaluated(text, printable(f"{error.message}{f' ({error.hint})' if error.hint else ''}"), is_refused=True)
    if isinstance(value, Fault):
        return Evaluated(text, printable(f"it has no value in this state: {value.message}"), is_refused=True)
    why = explain_expression(expression, state).line() if isinstance(value, bool) else ""
    return Evaluated(text, show(value), printable(why))


def truths(model: Model, states: Sequence[State]) -> list[Truth]:
    """What each property of states is in the last of some states, and each of steps in the last step."""
    found = []
    for prop in model.model_properties():
        views = [model.at(state) for state in (states[-2:] if prop.kind == "step_invariant" else states[-1:])]
        if prop.kind == "step_invariant" and len(views) < 2:
            continue
        if prop.kind == "refines":
            # it speaks of steps that another model has
            continue
        # of a property of runs, whether its condition is true just now
        if prop.goal is None:
            found.append(_truth(prop.kind, prop.name, prop, prop, views))
        else:
            named = ((f"{prop.name}: {condition.__name__}", condition) for condition in prop.conditions)
            found += [_truth(prop.kind, name, None, condition, views) for name, condition in named]
    return found


def _truth(kind: str, name: str, prop: Any, condition: Any, views: list[Any]) -> Truth:
    said = kind.replace("_", " ")
    try:
        value = bool(condition(*views))
        reason = None if prop is None else explain_property(prop, *views)
    except Exception as error:  # noqa: BLE001 - whatever the model's own text raises is what is shown
        return Truth(printable(name), said, "undefined", "bad", printable(f"{type(error).__name__}: {error}"))
    must = kind in ("invariant", "step_invariant")
    tone = "good" if value else "bad" if must else "quiet"
    why = "" if reason is None or (value and must) else printable(reason.line())
    return Truth(printable(name), said, "true" if value else "false", tone, why)


def _subject(model: Model) -> dict[str, Any]:
    name = printable(type(model).__name__)
    parameters = [(printable(key), show(value)) for key, value in model.parameter_values.items()]
    return {"title": f"{name}: explore", "model": name, "parameters": parameters}
