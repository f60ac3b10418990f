"""Milestones: the step from which each part of a violation holds for the rest of a counterexample."""

import functools
import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import NamedTuple

from quorate.data.trace import Trace
from quorate.execution.explanation.reason import Reason
from quorate.execution.explanation.violation_parts import ViolationPart
from quorate.language.model import Model

MAX_MILESTONES = 4
MAX_DERIVED_CHARS = 48
"""A part without a declared name is marked only if its text is at most this long."""
RAW_CODE = re.compile(r"\[[^\]]*:|\w\(.*\[| if |[=<>] .*\(")
"""Matches a slice, a call on a subscript, a conditional or a comparison with a call, which do not read as a label."""

DatedPart = tuple[int, ViolationPart]


class NamedCauses(NamedTuple):
    """The named parts of a violation with their steps: its whole `cause`, or else `context` for its conditions."""

    cause: str = ""
    context: str = ""


def with_milestones(trace: Trace, reason: Reason | None, view_at: Callable[[int], Model]) -> tuple[Trace, NamedCauses]:
    """Mark the steps at which the parts of `reason` become true for good.

    `view_at` returns the model bound to the state after a step.
    """
    parts = [] if reason is None else _distinct_parts(reason.evidence.parts)
    view_at, last = functools.cache(view_at), len(trace.steps) - 1
    if trace.kind == "step_invariant":
        # Its conditions relate two states, so they hold only for the last step.
        dated = [(last, part) for part in parts if part.is_declared]
    else:
        dated = [(step, part) for part in parts if (step := _first_lasting_step(part, trace, view_at)) is not None]
    dated.sort(key=lambda pair: pair[0])
    marked = _select_milestones(dated, trace)
    steps = tuple(
        replace(step, milestones=texts) if texts != step.milestones else step
        for number, step in enumerate(trace.steps)
        for texts in [tuple(part.text for at, part in marked if at == number)]
    )
    trace = replace(trace, steps=steps)
    if reason is None or not marked:
        return trace, NamedCauses()
    if reason.is_forbidden_conjunction() and len(dated) == len(parts) > 1 and all(part.is_declared for part in parts):
        return trace, NamedCauses(cause=_join_dated(dated))
    stated = " ".join(condition.text for condition in reason.conditions)
    declared = [(step, part) for step, part in dated if part.is_declared and part.text not in stated]
    return trace, NamedCauses(context=_join_dated(declared) if declared else "")


def _distinct_parts(parts: Sequence[ViolationPart]) -> list[ViolationPart]:
    """Return the parts that depend on the state, replacing each by its terms if there are few."""
    terms = (term for part in parts for term in (part.terms if 0 < len(part.terms) <= MAX_MILESTONES else [part]))
    return list({part.text: part for part in terms if not part.is_constant}.values())


def _first_lasting_step(part: ViolationPart, trace: Trace, view_at: Callable[[int], Model]) -> int | None:
    """Return the first step from which a part always holds, including a lasso's loop, or None if there is none."""
    first = len(trace.steps)
    while first and part.holds(view_at(first - 1)):
        first -= 1
    return first if first <= (len(trace.steps) - 1 if trace.loop is None else trace.loop) else None


def _select_milestones(dated: Sequence[DatedPart], trace: Trace) -> list[DatedPart]:
    """Choose a few short parts that are not true from the start, preferring those with names."""
    short = [(step, part) for step, part in dated if step and _is_label(part)]
    if len(short) == 1 and short[0][0] == len(trace.steps) - 1 and not short[0][1].is_declared:
        # It would only repeat the explanation that follows the last step.
        return []
    return sorted(short, key=lambda pair: (not pair[1].is_declared, not pair[1].is_named))[:MAX_MILESTONES]


def _is_label(part: ViolationPart) -> bool:
    return part.is_declared or (len(part.text) <= MAX_DERIVED_CHARS and not RAW_CODE.search(part.text))


def _join_dated(dated: Sequence[DatedPart]) -> str:
    *others, last = (f"{part.text} ({f'step {step}' if step else 'from the start'})" for step, part in dated)
    return f"{', '.join(others)}, and {last}" if others else last
