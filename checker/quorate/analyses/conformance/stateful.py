"""A program and its model driven side by side by Hypothesis: it draws steps that the model allows, and shrinks what
fails."""

from __future__ import annotations

import copy
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, cast

from hypothesis import Phase, Verbosity, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, rule

from quorate.analyses.conformance.adapter import Adapter, NotAsTheModel, arguments_of, driven_by
from quorate.analyses.conformance.adapter_driver import DrivenCode
from quorate.analyses.conformance.configurations import Position
from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.legacy_adapters import adapter_of
from quorate.analyses.conformance.monitor import Judge, Rules
from quorate.data.errors import NothingCheckedError, UsageError
from quorate.data.reasons.conformance import in_words
from quorate.language.model import Model, instance

MOST_KEPT = 10_000
"""The moments whose calls are kept in mind: a run is drawn again and again, with small changes."""


def stateful(adapter: type[Adapter] | Model | type[Model], program: type | None = None) -> type[RuleBasedStateMachine]:
    """A Hypothesis state machine that drives an adapter: long random runs, where `covers` has the shortest ones.

        TestLock = stateful(LockAdapter).TestCase

    Its rules are the actions of the model that the adapter has a method for. After each step it compares what can be
    seen; hidden actions may have happened meanwhile. Raises UsageError for an adapter that has no method for an action,
    or no `state`; and while it runs, if that tells nothing. What fails is a `NotAsTheModel`, or an exception of the
    code; both tell the fewest steps that lead there.

    `stateful(model, program)` takes a class that is no adapter, as earlier releases did.
    """
    driven = cast("type[Adapter]", adapter) if program is None else adapter_of(cast("Model", adapter), program)
    allowed, known = Allowed(driven), dict[type, ProgramFailure]()

    class DrivenProgram(SideBySide):
        """Hypothesis makes one for each run."""

        def __init__(self) -> None:
            super().__init__(driven, allowed, known)

    DrivenProgram.__name__ = DrivenProgram.__qualname__ = f"{type(allowed.rules.model).__name__}Machine"
    chosen = DrivenProgram.TestCase.settings
    if chosen.verbosity == Verbosity.normal:
        # the failure tells the steps; Hypothesis would tell them again with detours, and explain our lines
        phases = [phase for phase in chosen.phases if phase is not Phase.explain]
        DrivenProgram.TestCase.settings = settings(chosen, verbosity=Verbosity.quiet, phases=phases)
    return DrivenProgram


@dataclass(frozen=True)
class ProgramCall:
    """A step of the model, as the adapter is asked for it."""

    action: str
    arguments: dict[str, Any]

    def __repr__(self) -> str:
        return f"{self.action}({', '.join(f'{name}={value!r}' for name, value in self.arguments.items())})"


class Allowed:
    """The calls that the model allows at a moment."""

    def __init__(self, adapter: type[Adapter]) -> None:
        self.adapter, self.driven = adapter, driven_by(adapter)
        self.rules = Rules(instance(adapter.model), adapter.hidden)
        self._known: dict[Position, list[ProgramCall]] = {}

    def calls(self, judge: Judge) -> list[ProgramCall]:
        """Those at the moment that a judge has come to."""
        if judge.position not in self._known:
            if len(self._known) >= MOST_KEPT:
                self._known.clear()
            model = self.rules.model
            steps = (step for state in judge.possible() for step in model.successors(state))
            calls = [
                ProgramCall(step.action, arguments_of(step, self.adapter))
                for step in steps
                if step.action in self.driven
            ]
            # several states may allow the same one
            self._known[judge.position] = list({repr(call): call for call in calls}.values())
        return self._known[judge.position]


@dataclass(frozen=True)
class ProgramFailure:
    """Steps from the start, and how the program differs from the model after the last of them, or what it raises."""

    calls: tuple[ProgramCall, ...]
    wrong: str | Exception

    @property
    def rank(self) -> tuple[int, str]:
        """The fewer steps, the better it tells; of as many, the first in the order of their names."""
        return len(self.calls), str(self.calls)


class ProgramRun:
    """A fresh program, followed by its model."""

    def __init__(self, adapter: type[Adapter], allowed: Allowed) -> None:
        self.program, self.judge = DrivenCode(adapter), Judge(allowed.rules)
        self.seen = copy.deepcopy(self.program.state())
        if self.seen:
            self.judge.hear(Event(0, None, {}, self.seen))

    def take(self, call: ProgramCall) -> str | Exception | None:
        """Take a step on both sides: how they differ behind it, or what the program raises."""
        try:
            self.program.do(call.action, call.arguments)
            seen = self.program.state()
        except Exception as error:  # noqa: BLE001 - whatever it raises, the test fails with it
            return error
        self.judge.hear(Event(self.judge.events, call.action, call.arguments, seen))
        return None if self.judge.failure is None else in_words(self.judge.failure.why)


class SideBySide(RuleBasedStateMachine):
    """A program, and its model as the judge.

    All actions are one rule, so that they may have any names, and Hypothesis, which leaves some rules out of each run,
    leaves out no action. Where the model has no further step, a fresh program goes on from the start.
    """

    def __init__(self, adapter: type[Adapter], allowed: Allowed, known: dict[type, ProgramFailure]) -> None:
        super().__init__()
        self.adapter, self.allowed, self.known = adapter, allowed, known
        self.run = ProgramRun(adapter, allowed)
        self.calls: list[ProgramCall] = []

    @initialize()
    def begin(self) -> None:
        """Start where the program says that it starts."""
        name = type(self.allowed.rules.model).__name__
        if not self.run.seen:
            raise UsageError("the adapter's state() tells nothing, so that nothing would be compared")
        if self.run.judge.failure is not None:
            raise NotAsTheModel(f"no initial state of {name} is like {self.run.seen}")
        if not self.possible():
            raise NothingCheckedError(f"{name} begins with no step that the adapter has a method for")

    def possible(self) -> Sequence[ProgramCall]:
        """The calls that the model allows now."""
        return self.allowed.calls(self.run.judge)

    @rule(call=st.runner().flatmap(lambda machine: st.sampled_from(machine.possible())))
    def step(self, call: ProgramCall) -> None:
        """Take a step on both sides, and compare."""
        __tracebackhide__ = True
        self.calls.append(call)
        wrong = self.run.take(call)
        if wrong is not None:
            told = self.told_best(ProgramFailure(tuple(self.calls), wrong))
            count = f"{len(told.calls)} step{'s' * (len(told.calls) > 1)}"
            steps = "".join(f"\n{number:4}  {one}" for number, one in enumerate(told.calls, start=1))
            if isinstance(wrong, Exception):
                wrong.add_note(f"The program fails in the last of {count}:{steps}")
                raise wrong
            raise NotAsTheModel(f"after {count}, {told.wrong}{steps}")
        if not self.possible():
            self.begin_again()

    def told_best(self, failure: ProgramFailure) -> ProgramFailure:
        """The failure of that kind with the fewest steps, of all that Hypothesis has come upon while it shrinks one."""
        kind = type(failure.wrong)
        if kind not in self.known or failure.rank < self.known[kind].rank:
            self.known[kind] = self.shortened(failure)
        return self.known[kind]

    def shortened(self, failure: ProgramFailure) -> ProgramFailure:
        """A failure without the steps that the model can do without, if a fresh program goes wrong all the same.

        Hypothesis takes out one step at a time, and some go only together: one way there and one back.
        """
        calls = failure.calls
        for length in range(len(calls) - 1, 0, -1):
            for first in range(len(calls) - length):
                shorter = (*calls[:first], *calls[first + length :])
                wrong = self.tried(shorter)
                if type(wrong) is type(failure.wrong):
                    return self.shortened(ProgramFailure(shorter, wrong))
        return failure

    def tried(self, calls: Sequence[ProgramCall]) -> str | Exception | None:
        """How a fresh program goes wrong at the last of these steps; None if it does not, or goes wrong before, or if
        the model does not allow them."""
        run = ProgramRun(self.adapter, self.allowed)
        try:
            for number, call in enumerate(calls, start=1):
                if all(repr(call) != repr(one) for one in self.allowed.calls(run.judge)):
                    return None
                wrong = run.take(call)
                if wrong is not None:
                    return wrong if number == len(calls) else None
            return None
        finally:
            run.program.teardown()

    def begin_again(self) -> None:
        """Go on with a fresh program."""
        before = self.run
        before.program.teardown()
        self.run, self.calls = ProgramRun(self.adapter, self.allowed), []
        if self.run.seen != before.seen:
            raise NotAsTheModel("a fresh program is in another state than the one before it was at its start")

    def teardown(self) -> None:
        """End the program."""
        self.run.program.teardown()
