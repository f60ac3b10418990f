"""Fixtures that are coroutines, or need one. They are made in each run, on its event loop: what is made on another loop
cannot be used there."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Coroutine, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from typing import Any

IN_SCHEDULES = "quorate_in_schedules"
"""The attribute of a test that runs in schedules. The plugin for pytest looks for it."""
OF_RUNS = "quorate_fixtures_of_runs"
"""The attribute of pytest's item with the fixtures that each run makes."""


def with_own_patches(given: Mapping[str, Any]) -> tuple[dict[str, Any], Callable[[], None]]:
    """The same fixtures, whose patches are undone by what comes back. Pytest does so after the test, and would put back
    the clocks and locks of a run.
    """
    if not given:
        return {}, lambda: None
    import pytest

    own = pytest.MonkeyPatch()
    return {name: own if isinstance(one, pytest.MonkeyPatch) else one for name, one in given.items()}, own.undo


class FixtureOfRun:
    """A fixture that pytest has left to the runs: its function, and what that is given."""

    def __init__(self, function: Callable[..., Any], given: Mapping[str, Any]) -> None:
        self._function, self._given = function, given

    async def made(self, ends: AsyncExitStack, known: dict[FixtureOfRun, Any]) -> Any:
        """The fixture in a run. `ends` is told what is to be done at its end, and `known` has those that are made."""
        if self not in known:
            given = {
                name: await one.made(ends, known) if isinstance(one, FixtureOfRun) else one
                for name, one in self._given.items()
            }
            function = self._function
            if inspect.isasyncgenfunction(function):
                known[self] = await ends.enter_async_context(asynccontextmanager(function)(**given))
            elif inspect.isgeneratorfunction(function):
                known[self] = ends.enter_context(contextmanager(function)(**given))
            else:
                found = function(**given)
                known[self] = await found if inspect.isawaitable(found) else found
        return known[self]


def with_fixtures(
    scenario: Callable[..., Any], given: Mapping[str, Any], others: Sequence[FixtureOfRun]
) -> Callable[..., Coroutine[Any, Any, Any]]:
    """A scenario that makes its fixtures, and `others` that only have to be there."""

    async def run(*arguments: Any) -> None:
        known = dict[FixtureOfRun, Any]()
        async with AsyncExitStack() as ends:
            for one in others:
                await one.made(ends, known)
            named = {name: known[one] if isinstance(one, FixtureOfRun) else one for name, one in given.items()}
            ended = scenario(*arguments, **named)
            if inspect.isawaitable(ended):
                await ended

    return run
