"""Tests from the state graph of a model: what it allows is done to the code, and what it forbids is tried."""

from __future__ import annotations

import copy
from collections.abc import Callable

import pytest

from quorate.analyses.conformance.adapter import Adapter, NotAsTheModel, arguments_of, driven_by
from quorate.analyses.conformance.adapter_driver import DrivenCode
from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.format_steps import last_steps
from quorate.analyses.conformance.monitor import Judge, Rules
from quorate.analyses.conformance.transition_tours import Tour, TourGraph, call
from quorate.data.errors import NothingCheckedError, UsageError
from quorate.data.reasons.conformance import in_words
from quorate.language.model import instance


def covers(adapter: type[Adapter]) -> Callable[..., None]:
    """Make tests of an adapter: `test_jobs = covers(Jobs)`.

    For each two actions that can follow each other there is a test: the shortest run that ends with them, such as
    `test_jobs[charge(w2) after take(w1)]`. So there is for each kind of outcome that an action has. For each action
    that is forbidden behind another there is one that tries it, and one for each `require` that alone forbids it: the
    code has to raise an exception, or stay as it is. What can be seen of the code is compared after each step. Where
    the model allows several outcomes, any of them is right.

    An action that the adapter neither has a method for nor hides is a test that is skipped. Raises UsageError for an
    adapter that has no method for any, or no `state`.
    """
    driven = driven_by(adapter)
    rules = Rules(instance(adapter.model), adapter.hidden)
    tours = list(TourGraph(rules.model, driven).tours())
    if not any(tour.is_allowed for tour in tours):
        raise NothingCheckedError(f"{type(rules.model).__name__} begins with no step that the adapter has a method for")
    known = {*driven, *adapter.hidden}
    never = [action.name for action in rules.model.actions if action.kind != "init" and action.name not in known]
    tests = [pytest.param(tour, id=tour.name) for tour in tours]
    for name in never:
        skipped = pytest.mark.skip(reason=f"{adapter.__name__} has no method {name}, and does not hide it")
        tests.append(pytest.param(None, id=name, marks=skipped))

    @pytest.mark.parametrize("tour", tests)
    def test(tour: Tour) -> None:
        __tracebackhide__ = True
        take(tour, adapter, rules)

    return test


def take(tour: Tour, adapter: type[Adapter], rules: Rules) -> None:
    """Do the steps of a tour to the code, and compare after each. Raises NotAsTheModel where it is unlike the model."""
    __tracebackhide__ = True
    code, judge = DrivenCode(adapter), Judge(rules)
    try:
        seen = code.state()
        if not seen:
            raise UsageError("the adapter's state() tells nothing, so that nothing would be compared")
        judge.hear(Event(0, None, {}, seen))
        if judge.failure is not None:
            raise NotAsTheModel(f"at the start {in_words(judge.failure.why)}")
        for number, step in enumerate(tour.steps, start=1):
            event = Event(number, step.action, arguments_of(step, adapter))
            if judge.allows(event):
                _do(code, event, judge)
            elif step.state is None:
                _try(code, event, judge)
            else:
                pytest.skip(
                    f"the code went another way, which the model allows, and {call(step)} is not possible there"
                )
            if judge.failure is not None:
                raise NotAsTheModel(str(judge.run()))
    finally:
        code.teardown()


def _do(code: DrivenCode, event: Event, judge: Judge) -> None:
    """Take a step that is allowed."""
    assert event.action is not None
    try:
        code.do(event.action, event.arguments)
        seen = code.state()
    except Exception as error:
        before = "".join(f"\n{line}" for line in last_steps(judge))
        error.add_note(f"The code fails in {event.action}{', after these steps:' if before else ''}{before}")
        raise
    judge.hear(Event(event.line, event.action, event.arguments, seen))


def _try(code: DrivenCode, event: Event, judge: Judge) -> None:
    """Try a step that is forbidden. The code may refuse it, or do nothing."""
    assert event.action is not None
    before = copy.deepcopy(code.state())
    try:
        code.do(event.action, event.arguments)
    except Exception:  # noqa: BLE001 - it may refuse in any way
        return
    seen = code.state()
    if seen != before:
        judge.hear(Event(event.line, event.action, event.arguments, seen))
