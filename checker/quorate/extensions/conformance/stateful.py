"""Stateful property-based testing: Hypothesis draws steps that the model allows and shrinks failing runs."""

import copy
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from hypothesis import Phase, Verbosity, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, rule

from quorate.data.errors import NothingCheckedError, UsageError
from quorate.extensions.conformance.adapter import Adapter, NotAsTheModel, adapter_arguments, implemented_actions
from quorate.extensions.conformance.adapter_driver import AdapterDriver
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.configurations import Position
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.conformance.reasons import describe_rejection
from quorate.language.model import as_model_instance

MAX_CACHED_POSITIONS = 10_000
"""Enabled calls are cached per position because Hypothesis replays a run many times with small changes."""


def stateful(adapter: type[Adapter]) -> type[RuleBasedStateMachine]:
    """Return a Hypothesis state machine that drives an adapter through long random runs; `covers` makes short ones.

        TestLock = stateful(LockAdapter).TestCase

    The machine takes the actions that the adapter implements and compares the observable state after each step,
    allowing for hidden actions in between. Raises UsageError if the adapter implements no action or has no `state`
    method, or during the test if `state` returns nothing. A test fails with `NotAsTheModel` or with the code's own
    exception, and either lists the shortest failing sequence of steps found.
    """
    enabled, best_failures = EnabledCalls(adapter), dict[type, FailingRun]()

    class BoundMachine(LockstepMachine):
        """The state machine bound to this adapter. Hypothesis creates one instance per run."""

        def __init__(self) -> None:
            super().__init__(adapter, enabled, best_failures)

    BoundMachine.__name__ = BoundMachine.__qualname__ = f"{type(enabled.dfa.model).__name__}Machine"
    defaults = BoundMachine.TestCase.settings
    if defaults.verbosity == Verbosity.normal:
        # Our failure lists the steps. Hypothesis would print a longer list and explain Quorate's own lines.
        phases = [phase for phase in defaults.phases if phase is not Phase.explain]
        BoundMachine.TestCase.settings = settings(defaults, verbosity=Verbosity.quiet, phases=phases)
    return BoundMachine


@dataclass(frozen=True)
class AdapterCall:
    """A model step expressed as a call of an adapter method."""

    action: str
    arguments: dict[str, Any]

    def __repr__(self) -> str:
        return f"{self.action}({', '.join(f'{name}={value!r}' for name, value in self.arguments.items())})"


class EnabledCalls:
    """A cache of the adapter calls that the model allows in each state of the conformance monitor."""

    def __init__(self, adapter: type[Adapter]) -> None:
        self.implemented = implemented_actions(adapter)
        self.dfa = MonitorAutomaton(as_model_instance(adapter.model), adapter.hidden)
        self._cache: dict[Position, list[AdapterCall]] = {}

    def calls(self, monitor: RuntimeMonitor) -> list[AdapterCall]:
        """Return the calls that are enabled at the monitor's current position."""
        if monitor.position not in self._cache:
            if len(self._cache) >= MAX_CACHED_POSITIONS:
                self._cache.clear()
            model = self.dfa.model
            steps = (step for state in monitor.possible_states() for step in model._interpreter.successors(state))
            calls = [
                AdapterCall(step.action, adapter_arguments(step)) for step in steps if step.action in self.implemented
            ]
            # Deduplicate, because several possible states may enable the same call.
            self._cache[monitor.position] = list({repr(call): call for call in calls}.values())
        return self._cache[monitor.position]


@dataclass(frozen=True)
class FailingRun:
    """The calls of a failing run, and the mismatch description or exception (`problem`) that the last one caused."""

    calls: tuple[AdapterCall, ...]
    problem: str | Exception

    @property
    def rank(self) -> tuple[int, str]:
        """The sort key that prefers fewer steps and breaks ties alphabetically."""
        return len(self.calls), str(self.calls)


class LockstepRun:
    """One run of a fresh program instance, with a monitor that checks each step against the model."""

    def __init__(self, adapter: type[Adapter], enabled: EnabledCalls) -> None:
        self.driver, self.monitor = AdapterDriver(adapter), RuntimeMonitor(enabled.dfa)
        self.initial_state = copy.deepcopy(self.driver.state())
        if self.initial_state:
            self.monitor.observe(Event(0, None, {}, self.initial_state))

    def take(self, call: AdapterCall) -> str | Exception | None:
        """Take a step in both program and model. Return the mismatch, the program's exception, or None."""
        try:
            self.driver.call_action(call.action, call.arguments)
            observed = self.driver.state()
        except Exception as error:  # noqa: BLE001 - any exception fails the test
            return error
        self.monitor.observe_with_polled_state(Event(self.monitor.event_count, call.action, call.arguments, observed))
        return None if self.monitor.failure is None else describe_rejection(self.monitor.failure.reason)


class LockstepMachine(RuleBasedStateMachine):
    """The Hypothesis state machine that runs a program in lockstep with its model.

    All actions share one rule. This allows arbitrary action names, and stops Hypothesis, which disables some rules in
    each run, from disabling an action. When the model has no enabled step, a fresh program starts from the beginning.
    """

    def __init__(self, adapter: type[Adapter], enabled: EnabledCalls, best_failures: dict[type, FailingRun]) -> None:
        super().__init__()
        self.adapter, self.enabled, self.best_failures = adapter, enabled, best_failures
        self.run = LockstepRun(adapter, enabled)
        self.calls: list[AdapterCall] = []

    @initialize()
    def begin(self) -> None:
        """Check that the program starts in an initial state of the model and that some call is enabled."""
        name = type(self.enabled.dfa.model).__name__
        if not self.run.initial_state:
            raise UsageError("the adapter's state() returns no variables, so nothing would be compared")
        if self.run.monitor.failure is not None:
            raise NotAsTheModel(f"no initial state of {name} matches {self.run.initial_state}")
        if not self.enabled_calls():
            raise NothingCheckedError(f"the adapter implements no action that {name} enables initially")

    def enabled_calls(self) -> Sequence[AdapterCall]:
        return self.enabled.calls(self.run.monitor)

    @rule(call=st.runner().flatmap(lambda machine: st.sampled_from(machine.enabled_calls())))
    def step(self, call: AdapterCall) -> None:
        """Take a step in both program and model, and raise the shortest known failure if they disagree."""
        __tracebackhide__ = True
        self.calls.append(call)
        problem = self.run.take(call)
        if problem is not None:
            shortest = self.shortest_known(FailingRun(tuple(self.calls), problem))
            count = f"{len(shortest.calls)} step{'s' * (len(shortest.calls) > 1)}"
            steps = "".join(f"\n{number:4}  {taken}" for number, taken in enumerate(shortest.calls, start=1))
            if isinstance(problem, Exception):
                problem.add_note(f"The program fails in the last of {count}:{steps}")
                raise problem
            raise NotAsTheModel(f"after {count}, {shortest.problem}{steps}")
        if not self.enabled_calls():
            self.restart()

    def shortest_known(self, failure: FailingRun) -> FailingRun:
        """Record a failure and return the shortest one of the same type that shrinking has produced so far."""
        kind = type(failure.problem)
        if kind not in self.best_failures or failure.rank < self.best_failures[kind].rank:
            self.best_failures[kind] = self.shrink(failure)
        return self.best_failures[kind]

    def shrink(self, failure: FailingRun) -> FailingRun:
        """Shrink a failure by deleting contiguous ranges of calls while a fresh program still fails in the same way.

        Hypothesis deletes one step at a time, but some steps can only be deleted together, such as a step and its undo.
        """
        calls = failure.calls
        for length in range(len(calls) - 1, 0, -1):
            for start in range(len(calls) - length):
                shorter = (*calls[:start], *calls[start + length :])
                problem = self.replay(shorter)
                if type(problem) is type(failure.problem):
                    return self.shrink(FailingRun(shorter, problem))
        return failure

    def replay(self, calls: Sequence[AdapterCall]) -> str | Exception | None:
        """Replay calls on a fresh program and return the failure of the last call. Return None if that call succeeds,
        an earlier call fails, or the model does not enable one of the calls."""
        run = LockstepRun(self.adapter, self.enabled)
        try:
            for number, call in enumerate(calls, start=1):
                if all(repr(call) != repr(other) for other in self.enabled.calls(run.monitor)):
                    return None
                problem = run.take(call)
                if problem is not None:
                    return problem if number == len(calls) else None
            return None
        finally:
            run.driver.teardown()

    def restart(self) -> None:
        """Restart with a fresh program, which must begin in the same state as the previous one."""
        previous = self.run
        previous.driver.teardown()
        self.run, self.calls = LockstepRun(self.adapter, self.enabled), []
        if self.run.initial_state != previous.initial_state:
            raise NotAsTheModel("two fresh instances of the program start in different states")

    def teardown(self) -> None:
        self.run.driver.teardown()
