"""Tests that run real code again and again, with other accidents each time, and its model as the judge."""

from __future__ import annotations

import functools
import inspect
import warnings
from collections.abc import Callable, Collection
from typing import Any

from quorate.analyses.conformance.adapter import Adapter, refuse_other
from quorate.analyses.conformance.simulation.choice_sequence import PAUSES
from quorate.analyses.conformance.simulation.clock import controlled
from quorate.analyses.conformance.simulation.fixtures import IN_SCHEDULES, with_fixtures, with_own_patches
from quorate.analyses.conformance.simulation.network.streams import FAULTS as OF_MESSAGES
from quorate.analyses.conformance.simulation.pytest_context import RunningTest
from quorate.analyses.conformance.simulation.schedule_search import ScheduleSearch
from quorate.analyses.conformance.simulation.sqlite_snapshots import with_open_databases
from quorate.analyses.conformance.simulation.threads.existing_locks import with_locks_put_away
from quorate.analyses.conformance.simulation.threads.scheduler import WITHIN
from quorate.analyses.conformance.simulation.unsupported_apis import stand_ins, watch_the_system
from quorate.data.errors import UsageError, listed, nearest

REQUEST = "request"
"""The fixture by which pytest says what it knows of a test."""

FAULTS = (*OF_MESSAGES, "crash")
"""What may go wrong beside things that take longer, if the test wants it."""

Scenario = Callable[..., Any]


def schedules(
    adapter: type[Adapter],
    *,
    runs: int = 300,
    seed: int = 1,
    longest: float = PAUSES[-1],
    within: float = WITHIN,
    faults: Collection[str] = (),
) -> Callable[[Scenario], Callable[..., None]]:
    """Make a test of a coroutine, or of a plain function with threads: it runs again and again, under virtual time, and
    the model judges what it reports.

        @schedules(Jobs)
        async def test_a_deploy():
            ...

    Each run has other accidents: what takes time takes longer. The first has none. A failure tells the fewest accidents
    that cause it, the steps that the code took, and how to see it again. Each run begins afresh, so make in the test
    whatever it changes.

    Something takes at most `longest` seconds longer, and a run that has not ended `within` some seconds never does.
    With `faults` more goes wrong than in a world of reliable connections and machines: messages know "loss",
    "duplication", "reordering" and "disconnection", and a `Machine` a "crash".

    The test fails with `NotAsTheModel` for a step that the model forbids, `NeverEnds` for a run that does not end, and
    whatever the code itself raises; with NothingCheckedError if no run reports a step.
    """
    refuse_other(adapter)
    faults = [faults] if isinstance(faults, str) else faults
    for fault in faults:
        if fault not in FAULTS:
            hint = nearest(fault, FAULTS) or f"there is {listed(FAULTS)}"
            raise UsageError(f"{fault!r} is no fault of a schedule", hint=hint)
    if runs < 1:
        raise UsageError(f"runs={runs} checks nothing", hint="give it at least 1")

    def decorate(scenario: Scenario) -> Callable[..., None]:
        @functools.wraps(scenario)
        def test(*arguments: Any, **fixtures: Any) -> None:
            __tracebackhide__ = True
            running = RunningTest(fixtures.get(REQUEST) if REQUEST in wanted else fixtures.pop(REQUEST, None))
            of_runs = running.fixtures
            fixtures, undo_patches = with_own_patches(fixtures)
            whole = with_fixtures(scenario, fixtures, of_runs) if of_runs else functools.partial(scenario, **fixtures)
            program = functools.partial(whole, *arguments)
            search = ScheduleSearch(adapter, program, running, longest, within, faults, after_run=undo_patches)
            watch_the_system()
            # a run ends wherever it is, and leaves connections open
            calm = warnings.catch_warnings(action="ignore", category=ResourceWarning)
            with calm, with_locks_put_away(), with_open_databases(), controlled(search.clock, stand_ins()) as reach:
                failure = search.failure(runs, running.outside_seed or seed, reach)
            if failure is not None:
                raise failure
            noted = None if search.noted is None else search.noted.to_data(search.rules)
            running.report(search.rules.never, noted)

        # pytest gives it what the scenario asks for, and itself
        signature = inspect.signature(scenario)
        wanted = signature.parameters
        more = [] if REQUEST in wanted else [inspect.Parameter(REQUEST, inspect.Parameter.KEYWORD_ONLY)]
        setattr(test, IN_SCHEDULES, True)
        test.__signature__ = signature.replace(parameters=sorted([*wanted.values(), *more], key=lambda one: one.kind))  # type: ignore[attr-defined]
        return test

    return decorate
