"""Async pytest fixtures and their dependents, set up once per run because they are bound to its event loop."""

import inspect
from collections.abc import Callable, Coroutine, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from typing import Any

SCHEDULES_TEST_ATTR = "quorate_in_schedules"
"""The attribute by which the pytest plugin recognizes a test decorated with `schedules`."""
DEFERRED_FIXTURES_ATTR = "quorate_fixtures_of_runs"
"""The attribute of a pytest item that lists its deferred fixtures."""


def isolate_monkeypatch(fixtures: Mapping[str, Any]) -> tuple[dict[str, Any], Callable[[], None]]:
    """Replace `monkeypatch` fixtures with a private instance, and return the fixtures and its undo function.

    pytest undoes patches only after the test, which would reinstall the simulated clocks and locks.
    """
    if not fixtures:
        return {}, lambda: None
    import pytest

    scoped = pytest.MonkeyPatch()
    return {name: scoped if isinstance(arg, pytest.MonkeyPatch) else arg for name, arg in fixtures.items()}, scoped.undo


class DeferredFixture:
    """A fixture function and its arguments, to be set up in each run instead of by pytest."""

    def __init__(self, function: Callable[..., Any], arguments: Mapping[str, Any]) -> None:
        self._function, self._arguments = function, arguments

    async def set_up(self, teardown: AsyncExitStack, cache: dict[DeferredFixture, Any]) -> Any:
        """Return the fixture's value for this run, memoized in `cache`, and register its cleanup with `teardown`."""
        if self not in cache:
            kwargs = {
                name: await argument.set_up(teardown, cache) if isinstance(argument, DeferredFixture) else argument
                for name, argument in self._arguments.items()
            }
            function = self._function
            if inspect.isasyncgenfunction(function):
                cache[self] = await teardown.enter_async_context(asynccontextmanager(function)(**kwargs))
            elif inspect.isgeneratorfunction(function):
                cache[self] = teardown.enter_context(contextmanager(function)(**kwargs))
            else:
                value = function(**kwargs)
                cache[self] = await value if inspect.isawaitable(value) else value
        return cache[self]


def bind_fixtures(
    scenario: Callable[..., Any], fixtures: Mapping[str, Any], deferred: Sequence[DeferredFixture]
) -> Callable[..., Coroutine[Any, Any, Any]]:
    """Wrap `scenario` in a coroutine function that sets up the `deferred` fixtures and tears them down afterward."""

    async def run(*args: Any) -> None:
        cache = dict[DeferredFixture, Any]()
        async with AsyncExitStack() as teardown:
            for arg in deferred:
                await arg.set_up(teardown, cache)
            kwargs = {name: cache[arg] if isinstance(arg, DeferredFixture) else arg for name, arg in fixtures.items()}
            result = scenario(*args, **kwargs)
            if inspect.isawaitable(result):
                await result

    return run
